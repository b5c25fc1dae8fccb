// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import dev.almadia.kafka.ScramClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** The sequences that manage ACLs, and those in which a user with few ACLs calls every API. */
final class AclSequences {
  private static final String CLUSTER_NAME = "kafka-cluster";
  private static final byte ANY = 1;
  private static final byte MATCH = PatternType.MATCH.code();
  private static final byte LITERAL = PatternType.LITERAL.code();
  private static final byte PREFIXED = PatternType.PREFIXED.code();
  private static final byte DENY = AclPermissionType.DENY.code();

  /** These come last, because they remove what the others ask about. */
  private static final List<ApiKeys> LAST = List.of(ApiKeys.DELETE_GROUPS, ApiKeys.DELETE_TOPICS);

  private static final Set<ApiKeys> LOGIN =
      EnumSet.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  /** These leave out what the caller may not see. */
  private static final Set<ApiKeys> LISTS =
      EnumSet.of(ApiKeys.LIST_GROUPS, ApiKeys.LIST_TRANSACTIONS, ApiKeys.DESCRIBE_LOG_DIRS);

  private static final Map<ResourceType, List<AclOperation>> OPERATIONS =
      new TreeMap<>(
          Map.of(
              TOPIC,
                  List.of(
                      ALL,
                      READ,
                      WRITE,
                      CREATE,
                      DELETE,
                      ALTER,
                      DESCRIBE,
                      DESCRIBE_CONFIGS,
                      ALTER_CONFIGS),
              GROUP, List.of(ALL, READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS),
              TRANSACTIONAL_ID, List.of(ALL, WRITE, DESCRIBE),
              CLUSTER,
                  List.of(
                      ALL,
                      CREATE,
                      ALTER,
                      DESCRIBE,
                      CLUSTER_ACTION,
                      DESCRIBE_CONFIGS,
                      ALTER_CONFIGS,
                      IDEMPOTENT_WRITE)));

  private final Round round;
  private final String user;
  private final String name;

  private AclSequences(Round round) {
    this.round = round;
    user = round.name("ann");
    name = round.name("a");
  }

  static List<Sequence> all(Set<ApiKeys> announced) {
    ApiKeys[] apis = announced.stream().filter(api -> !LOGIN.contains(api)).toArray(ApiKeys[]::new);
    // Without a Kafka to compare with, one round shows that each API answers.
    boolean hasKafka = Integer.getInteger("twin.secured") != null;
    ApiKeys[] inEachVersion = hasKafka ? apis : new ApiKeys[0];
    List<Sequence> all =
        new ArrayList<>(
            List.of(
                Sequence.of(
                    "acls",
                    round -> new AclSequences(round).manage(),
                    ApiKeys.CREATE_ACLS,
                    ApiKeys.DESCRIBE_ACLS,
                    ApiKeys.DELETE_ACLS),
                Sequence.of("acls-none", callingAll(apis, own -> List.of()), inEachVersion),
                Sequence.of("acls-few", callingAll(apis, AclSequences::drawSome), inEachVersion)));
    if (hasKafka) {
      OPERATIONS.forEach((type, operations) ->
          operations.forEach(denied ->
              all.add(
                  Sequence.of(
                      "acls-but-" + type + "-" + denied,
                      callingAll(apis, own -> own.allBut(type, denied))))));
    }
    return all;
  }

  private static Sequence.Script callingAll(
      ApiKeys[] apis, Function<AclSequences, List<AclCreation>> acls) {
    return round -> {
      var own = new AclSequences(round);
      own.callAll(apis, acls.apply(own));
    };
  }

  private void manage() {
    String subject = "User:CN=" + user + ",OU=shop,O=Example";
    round.call("none", describe(filter()));
    round.call(
        "create",
        create(
            acl(TOPIC, name, READ),
            acl(TOPIC, name, WRITE).setPermissionType(DENY),
            acl(TOPIC, round.name(""), DESCRIBE).setResourcePatternType(PREFIXED),
            acl(TOPIC, "*", ALTER).setHost(round.oneOf("127.0.0.1", "0:0:0:0:0:0:0:1")),
            acl(GROUP, name, round.oneOf(READ, DELETE, ALL)),
            acl(TRANSACTIONAL_ID, name, WRITE),
            acl(CLUSTER, CLUSTER_NAME, round.oneOf(ALL, ALTER, CLUSTER_ACTION, ALTER_CONFIGS)),
            acl(TOPIC, name, READ).setPrincipal(subject),
            acl(TOPIC, name, READ).setPrincipal("User:*")));
    refusedAcls();
    SecuritySequences.settle(round);
    for (int i = 0; i < 8; i++) {
      round.call("describe", describe(randomFilter()));
    }
    var onName = filter().setPrincipalFilter(null).setResourceNameFilter(name);
    round.inAnyOrder(
        () -> round.call("of-user", describe(filter())),
        () -> round.call("of-subject", describe(filter().setPrincipalFilter(subject))),
        () -> round.call("of-name", describe(onName)),
        () -> round.call("of-nobody", describe(filter().setPrincipalFilter(round.oneOf("", "x")))),
        () -> round.call("describe-unknown", describe(filter().setOperation((byte) 0))),
        () -> round.call("delete-unknown", delete(filter().setPermissionType((byte) 0))),
        () -> round.call("delete-nothing", delete()));
    round.call("delete", delete(randomFilter()));
    round.call("delete-overlapping", delete(onName, filter()));
    SecuritySequences.settle(round);
    round.call("deleted", describe(filter()));
    round.call("delete-again", delete(filter()));
    oddAcls();
  }

  private void refusedAcls() {
    Supplier<AclCreation> valid = () -> acl(TOPIC, name, READ);
    round.inAnyOrder(
        () -> round.call("nothing", create()),
        () -> round.call("again", create(valid.get(), valid.get())),
        () -> round.call("no-name", create(acl(TOPIC, "", READ), acl(TOPIC, name, DELETE))),
        () -> round.call("cluster-name", create(acl(CLUSTER, name, DESCRIBE))),
        () -> round.call("principal", create(valid.get().setPrincipal(round.oneOf("", user)))),
        () -> round.call("any-type", create(valid.get().setResourceType(ANY))),
        () -> round.call("any-operation", create(valid.get().setOperation(ANY))),
        () -> round.call("any-permission", create(valid.get().setPermissionType(ANY))),
        () -> round.call("any-pattern", create(valid.get().setResourcePatternType(MATCH))),
        () -> round.call("unknown", create(valid.get().setOperation((byte) 0))));
  }

  /** Kafka stores these, although most of them can never apply. */
  private void oddAcls() {
    round.inAnyOrder(
        () -> round.call("odd-operation", create(acl(GROUP, name, WRITE))),
        () -> round.call("odd-name", create(acl(TOPIC, name + "*", READ))),
        () -> round.call("odd-host", create(acl(TOPIC, name, READ).setHost("example.org"))),
        () -> round.call("odd-type", create(acl(ResourceType.DELEGATION_TOKEN, name, DESCRIBE))),
        () ->
            round.call(
                "odd-principal", create(acl(TOPIC, name, READ).setPrincipal("Team:" + user))));
  }

  private AclCreation acl(ResourceType type, String resource, AclOperation operation) {
    return new AclCreation()
        .setPrincipal("User:" + user)
        .setHost("*")
        .setResourceType(type.code())
        .setResourceName(resource)
        .setResourcePatternType(LITERAL)
        .setOperation(operation.code())
        .setPermissionType(AclPermissionType.ALLOW.code());
  }

  /** All ACLs of the user. */
  private DeleteAclsFilter filter() {
    return new DeleteAclsFilter()
        .setPrincipalFilter("User:" + user)
        .setHostFilter(null)
        .setResourceTypeFilter(ANY)
        .setResourceNameFilter(null)
        .setPatternTypeFilter(ANY)
        .setOperation(ANY)
        .setPermissionType(ANY);
  }

  private DeleteAclsFilter randomFilter() {
    return filter()
        .setHostFilter(round.oneOf(null, null, null, "*", "127.0.0.1"))
        .setResourceTypeFilter(round.oneOf(ANY, ANY, TOPIC.code(), CLUSTER.code()))
        .setResourceNameFilter(round.oneOf(null, null, name, name, "*", ""))
        .setPatternTypeFilter(round.oneOf(ANY, MATCH, MATCH, LITERAL, PREFIXED))
        .setOperation(round.oneOf(ANY, ANY, ANY, READ.code(), ALL.code()))
        .setPermissionType(round.oneOf(ANY, ANY, ANY, DENY));
  }

  private static CreateAclsRequestData create(AclCreation... acls) {
    return new CreateAclsRequestData().setCreations(List.of(acls));
  }

  private static DeleteAclsRequestData delete(DeleteAclsFilter... filters) {
    return new DeleteAclsRequestData().setFilters(List.of(filters));
  }

  private static DescribeAclsRequestData describe(DeleteAclsFilter filter) {
    return new DescribeAclsRequestData()
        .setPrincipalFilter(filter.principalFilter())
        .setHostFilter(filter.hostFilter())
        .setResourceTypeFilter(filter.resourceTypeFilter())
        .setResourceNameFilter(filter.resourceNameFilter())
        .setPatternTypeFilter(filter.patternTypeFilter())
        .setOperation(filter.operation())
        .setPermissionType(filter.permissionType());
  }

  /** Without ACLs the whole answers are compared. With some, only what they decide. */
  private void callAll(ApiKeys[] apis, List<AclCreation> granted) throws Exception {
    boolean hasAcls = !granted.isEmpty();
    var samples = new SampleRequests(round.topic("a", 1), name, name, round.name("other"));
    for (ApiKeys api : List.of(ApiKeys.OFFSET_COMMIT, ApiKeys.INIT_PRODUCER_ID)) {
      round.awaitCoordinator(api == ApiKeys.OFFSET_COMMIT ? 0 : 1);
      round.quiet(samples.of(api, api.latestVersion(false)));
    }
    String acls = hasAcls ? grant(granted) : "";
    String scram = "SCRAM-SHA-256";
    SecuritySequences.createUser(round, user, scram);
    var login = new ScramClient(scram, user, SecuredSide.PASSWORD, "");
    new SaslSequences(round, 1).scram("login", scram, login, nonce -> nonce);

    // The resource of configs is the topic, the broker or the group.
    int type = round.oneOf(2, 2, 4, 32);
    for (String api : List.of("DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs")) {
      samples.put(type, api + ".resource_type").put(type == 4 ? "1" : name, api + ".resource_name");
    }
    samples.put(round.oneOf(0, 1), "key_type");
    samples.put(round.oneOf(name, null), "InitProducerId.transactional_id");
    List<ApiKeys> order = new ArrayList<>(List.of(apis));
    Collections.shuffle(order, round.random());
    order.sort(Comparator.comparing(LAST::indexOf));
    for (ApiKeys api : order) {
      short version = round.version(api);
      // A closed connection would be replaced by one of the administrator.
      Objects.requireNonNull(
          round.callOn(SaslSequences.OWN, api.name, samples.of(api, version), version), api.name);
      if (TokenSequences.APIS.contains(api)) {
        TokenSequences.maskToken(round);
      }
      if (hasAcls) {
        keepDecisions(api, acls + " and configs of type " + type);
      }
    }
  }

  private AclCreation onSamples(ResourceType type, AclOperation operation) {
    return acl(type, type == CLUSTER ? CLUSTER_NAME : name, operation)
        .setResourcePatternType(type == GROUP ? PREFIXED : LITERAL);
  }

  /** Rights on the cluster would hide a deny on a name. */
  private List<AclCreation> allBut(ResourceType type, AclOperation denied) {
    List<AclCreation> acls = new ArrayList<>();
    EnumSet.of(TOPIC, GROUP, TRANSACTIONAL_ID, type)
        .forEach(each -> acls.add(onSamples(each, ALL)));
    acls.add(onSamples(type, denied).setPermissionType(DENY));
    return acls;
  }

  private List<AclCreation> drawSome() {
    List<AclCreation> acls = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      OPERATIONS.forEach(
          (type, all) -> acls.add(onSamples(type, all.get(round.random().nextInt(all.size())))));
    }
    Collections.shuffle(acls, round.random());
    List<AclCreation> some = acls.subList(0, round.oneOf(2, 4, 6, 8));
    some.get(0).setPermissionType(round.oneOf(DENY, AclPermissionType.ALLOW.code()));
    return some;
  }

  /** Returns a description of the ACLs. */
  private String grant(List<AclCreation> some) {
    round.call("grant", new CreateAclsRequestData().setCreations(some));
    return some.stream()
        .map(acl ->
            (acl.permissionType() == DENY ? "no " : "")
                + (ResourceType.fromCode(acl.resourceType()) + ":")
                + AclOperation.fromCode(acl.operation()))
        .sorted()
        .toList()
        .toString();
  }

  /** Reduces the last answer. The circumstances are the same on both sides, and explain it. */
  private void keepDecisions(ApiKeys api, String circumstances) {
    Map<String, String> fields = round.answers().get(round.answers().size() - 1).fields();
    Map<String, String> kept = new TreeMap<>();
    fields.forEach((path, value) -> {
      if (value.endsWith("AUTHORIZATION_FAILED")
          || (path.endsWith("uthorizedOperations") && !value.startsWith("-"))
          || (LISTS.contains(api) && value.equals("a"))) {
        kept.put(
            LISTS.contains(api) ? path.replaceAll("\\d", "") : path,
            value + " with " + circumstances);
      }
    });
    fields.clear();
    fields.putAll(kept);
  }
}
