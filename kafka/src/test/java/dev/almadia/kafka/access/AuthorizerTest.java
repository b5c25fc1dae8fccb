// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.InetAddresses;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.AclOp;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Action;
import dev.almadia.broker.metadata.core.access.Actions;
import dev.almadia.broker.metadata.core.access.ResourceKind;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.Acl;
import dev.almadia.v1.Permission;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares decisions with those of Kafka's own authorizer, on random ACLs and requests. A bare
 * common name appears only as a whole subject, because it matches more here.
 */
class AuthorizerTest {
  private static final int SEEDS = Integer.getInteger("authorizer.seeds", 300);
  private static final int ACLS_MAX = 60;
  private static final int REQUESTS = 100;

  private static final List<Caller> CALLERS =
      List.of(
          new Caller(Caller.Kind.API_KEY, "key:ann", List.of(), "", Caller.NEVER),
          certificate("cn:solo", "CN=solo"),
          certificate("cn:app", "CN=app,O=Shop"),
          certificate("cn:app", "O=Shop,CN=app"),
          certificate("spiffe://shop/a", "CN=a:b\\, c,OU=x+O=y"));
  private static final List<String> ADDRESSES =
      List.of("10.0.0.7", "10.0.1.0", "192.168.0.255", "::1", "2001:db8::5");
  private static final List<String> HOSTS =
      List.of(
          "10.0.0.7",
          "0:0:0:0:0:0:0:1",
          "::1",
          "localhost",
          "10.0.0.9/24",
          "10.0.0.0/23",
          "192.168.0.255/32",
          "0.0.0.0/0",
          "2001:db8::/32",
          "::/0",
          "::1/128");
  private static final List<String> NAMES = List.of("a", "ab", "abc", "b", "a*", "*");
  private static final Map<ResourceKind, ResourceType> TYPES =
      Map.of(
          ResourceKind.TOPIC, ResourceType.TOPIC,
          ResourceKind.GROUP, ResourceType.GROUP,
          ResourceKind.PRODUCER, ResourceType.TRANSACTIONAL_ID,
          ResourceKind.CLUSTER, ResourceType.CLUSTER);

  private Random random;
  private int allowed;

  private record Client(
      KafkaPrincipal principal,
      InetAddress clientAddress,
      String listenerName,
      SecurityProtocol securityProtocol,
      int requestType,
      int requestVersion,
      String clientId,
      int correlationId)
      implements AuthorizableRequestContext {}

  private static Caller certificate(String principal, String subject) {
    return new Caller(Caller.Kind.CERTIFICATE, principal, List.of(), "", Caller.NEVER)
        .withSubject(subject);
  }

  private static String userOf(Caller caller) {
    return caller.subject().isEmpty()
        ? caller.principal().substring("key:".length())
        : caller.subject();
  }

  private <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private AclOp anyOperation() {
    return oneOf(
        random.nextBoolean()
            ? List.of(AclOp.values())
            : List.of(AclOp.ALL, AclOp.WRITE, AclOp.DESCRIBE));
  }

  private String anyName(ResourceKind kind) {
    return kind == ResourceKind.CLUSTER ? Acls.CLUSTER_NAME : oneOf(NAMES);
  }

  private Acl anyAcl() {
    ResourceKind kind = oneOf(List.of(ResourceKind.values()));
    return Acl.newBuilder()
        .setPrincipal(Acls.USER + (random.nextInt(3) == 0 ? "*" : userOf(oneOf(CALLERS))))
        .setResourceType(TYPES.get(kind).name())
        .setResourceName(anyName(kind))
        .setPrefixed(random.nextBoolean())
        .setOperation(anyOperation().name())
        .setHost(random.nextBoolean() ? "*" : oneOf(HOSTS))
        .setDeny(random.nextInt(4) == 0)
        .build();
  }

  private static StandardAcl standardOf(Acl acl) {
    return new StandardAcl(
        ResourceType.valueOf(acl.getResourceType()),
        acl.getResourceName(),
        acl.getPrefixed() ? PatternType.PREFIXED : PatternType.LITERAL,
        acl.getPrincipal(),
        acl.getHost(),
        AclOperation.valueOf(acl.getOperation()),
        acl.getDeny() ? AclPermissionType.DENY : AclPermissionType.ALLOW);
  }

  @Test
  @Tag("integration")
  void randomRequestsGetKafkasAnswer() throws IOException {
    compareAnswers(SEEDS);
  }

  @Test
  void randomRequestsGetKafkasAnswerForAFewSeeds() throws IOException {
    compareAnswers(10);
  }

  private void compareAnswers(int seeds) throws IOException {
    for (int seed = 1; seed <= seeds; seed++) {
      random = new Random(seed);
      try (var kafka = new StandardAuthorizer();
          var metrics = new Metrics()) {
        start(kafka, metrics);
        var change = ChangeAccess.newBuilder();
        for (Acl acl :
            random.ints(random.nextInt(ACLS_MAX)).mapToObj(one -> anyAcl()).distinct().toList()) {
          assertThat(Acls.check(acl).isRefused()).as("%s", acl).isFalse();
          kafka.addAcl(new Uuid(seed, change.getPutAclsCount()), standardOf(acl));
          change.addPutAcls(acl);
        }
        AccessImage access = AccessImage.EMPTY.apply(1, change.build());
        for (int i = 0; i < REQUESTS; i++) {
          compare(kafka, access, seed);
        }
      }
    }
    assertThat(allowed)
        .as("both answers are common")
        .isBetween(seeds * REQUESTS / 10, seeds * REQUESTS * 9 / 10);
  }

  /** Kafka's search skips the wildcard for such a name, and so also skips a deny of all names. */
  @Test
  void theWildcardCoversANameThatBeginsWithAStarUnlikeInKafka() throws IOException {
    Acl acl =
        Acl.newBuilder()
            .setPrincipal("User:ann")
            .setResourceType("GROUP")
            .setResourceName("*")
            .setOperation("READ")
            .setHost("*")
            .build();
    AccessImage access =
        AccessImage.EMPTY.apply(1, ChangeAccess.newBuilder().addPutAcls(acl).build());
    var ann = clientOf(CALLERS.get(0), InetAddress.getLoopbackAddress());
    try (var kafka = new StandardAuthorizer();
        var metrics = new Metrics()) {
      start(kafka, metrics);
      kafka.addAcl(Uuid.ONE_UUID, standardOf(acl));

      assertThat(allows(kafka, ann, ResourceKind.GROUP, AclOp.READ, "g")).isTrue();
      assertThat(allows(kafka, ann, ResourceKind.GROUP, AclOp.READ, "*g")).isFalse();
      assertThat(access.allows(CALLERS.get(0), Permission.PERMISSION_GROUP_USE, "*g")).isTrue();
    }
  }

  private static void start(StandardAuthorizer kafka, Metrics metrics) {
    kafka.configure(Map.of());
    kafka.withPluginMetrics(new PluginMetricsImpl(metrics, Map.of()));
    kafka.completeInitialLoad();
  }

  private static Client clientOf(Caller caller, InetAddress address) {
    return new Client(
        new KafkaPrincipal("User", userOf(caller)), address, "", SecurityProtocol.SSL, 0, 0, "", 0);
  }

  private static boolean allows(
      StandardAuthorizer kafka, Client client, ResourceKind kind, AclOp operation, String name) {
    var asked =
        new org.apache.kafka.server.authorizer.Action(
            AclOperation.valueOf(operation.name()),
            new ResourcePattern(TYPES.get(kind), name, PatternType.LITERAL),
            1,
            false,
            false);
    return kafka.authorize(client, List.of(asked)).get(0) == AuthorizationResult.ALLOWED;
  }

  private void compare(StandardAuthorizer kafka, AccessImage access, int seed) {
    InetAddress address = InetAddresses.forString(oneOf(ADDRESSES));
    Caller caller = oneOf(CALLERS).at(address.getHostAddress());
    Client client = clientOf(caller, address);
    ResourceKind kind = oneOf(List.of(ResourceKind.values()));
    AclOp operation = anyOperation();
    String name = anyName(kind);

    boolean isAllowed = access.allows(caller, Action.ofAcl(kind, operation), name);

    assertThat(isAllowed)
        .as("seed %d: %s asks for %s on %s %s", seed, caller, operation, kind, name)
        .isEqualTo(allows(kafka, client, kind, operation, name));
    assertThat(access.allowsAny(caller, Actions.of(Permission.PERMISSION_TOPIC_WRITE)))
        .as("seed %d: %s writes to any topic", seed, caller)
        .isEqualTo(
            kafka.authorizeByResourceType(client, AclOperation.WRITE, ResourceType.TOPIC)
                == AuthorizationResult.ALLOWED);
    allowed += isAllowed ? 1 : 0;
  }
}
