// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.kafka.access.KafkaForms;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.ListAclsRequest;
import dev.almadia.v1.ListAclsResponse;
import dev.almadia.v1.ListApiKeysRequest;
import dev.almadia.v1.ListApiKeysResponse;
import dev.almadia.v1.ListBindingsRequest;
import dev.almadia.v1.ListBindingsResponse;
import dev.almadia.v1.ListQuotasRequest;
import dev.almadia.v1.ListQuotasResponse;
import dev.almadia.v1.Mirror;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;

/** Reads the rights and limits of a mirror's source. It blocks, so only commands use it. */
public final class AccessListing {
  /** Far more than the longest list that a cluster can have. */
  private static final int PAGES_MAX = 10_000;

  /** The source has refused, so another attempt would not help. */
  public static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    Refused(String why) {
      super(why);
    }
  }

  private final SourceCalls calls;

  private AccessListing(SourceCalls calls) {
    this.calls = calls;
  }

  /** Fails if the settings lead to another cluster than the mirror's source. */
  public static SourceAccess read(
      Mirror mirror, Map<String, String> settings, boolean acceptsCommonNames) throws IOException {
    try (var calls =
        new SourceCalls(new SourceClient(mirror, "almadia-copy-access", () -> settings))) {
      AccessListing listing = new AccessListing(calls);
      return await(new AlmadiaCalls(calls).kind()) == MirrorSource.Kind.KAFKA
          ? listing.ofKafka(acceptsCommonNames)
          : listing.ofAlmadia();
    }
  }

  private SourceAccess ofKafka(boolean acceptsCommonNames) throws IOException {
    AccessTranslation found = new AccessTranslation();
    var acls =
        ask(new DescribeAclsRequest.Builder(AclBindingFilter.ANY), DescribeAclsResponse.class);
    if (acls.error().is(Errors.SECURITY_DISABLED)) {
      found.leaveOut(
          "the permission of all users to do everything",
          "the source has no ACLs; see: almadia access grant --help");
    } else {
      demandNoError(acls.data().errorCode());
      found.addAcls(
          DescribeAclsResponse.aclBindings(acls.acls()).stream()
              .map(CreateAclsRequest::aclCreation)
              .map(KafkaForms::aclOf)
              .toList(),
          acceptsCommonNames);
    }
    try {
      var request = new DescribeClientQuotasRequest.Builder(ClientQuotaFilter.all());
      var quotas = ask(request, DescribeClientQuotasResponse.class).data();
      demandNoError(quotas.errorCode());
      quotas.entries().forEach(found::addQuota);
    } catch (Refused e) {
      found.leaveOut("all quotas, which Kafka lists since 2.6", String.valueOf(e.getMessage()));
    }
    try {
      var request =
          new DescribeUserScramCredentialsRequest.Builder(
              new DescribeUserScramCredentialsRequestData().setUsers(null));
      var users = ask(request, DescribeUserScramCredentialsResponse.class).data();
      demandNoError(users.errorCode());
      users.results().forEach(one -> found.addUser(one.user()));
    } catch (Refused e) {
      found.leaveOut(
          "users without ACLs, which Kafka lists since 2.7", String.valueOf(e.getMessage()));
    }
    return found.result();
  }

  private SourceAccess ofAlmadia() throws IOException {
    var roles =
        pages(
            AccessServiceGrpc.getListBindingsMethod(),
            token -> ListBindingsRequest.newBuilder().setPageToken(token).build(),
            ListBindingsResponse::getNextPageToken);
    var acls =
        pages(
            AccessServiceGrpc.getListAclsMethod(),
            token -> ListAclsRequest.newBuilder().setPageToken(token).build(),
            ListAclsResponse::getNextPageToken);
    var quotas =
        pages(
            AccessServiceGrpc.getListQuotasMethod(),
            token -> ListQuotasRequest.newBuilder().setPageToken(token).build(),
            ListQuotasResponse::getNextPageToken);
    var keys =
        pages(
            AccessServiceGrpc.getListApiKeysMethod(),
            token -> ListApiKeysRequest.newBuilder().setPageToken(token).build(),
            ListApiKeysResponse::getNextPageToken);
    List<String> keyNames =
        keys.stream()
            .flatMap(page -> page.getKeysList().stream())
            .map(ApiKey::getName)
            .distinct()
            .toList();
    return new SourceAccess(
        true,
        acls.stream().flatMap(page -> page.getAclsList().stream()).toList(),
        roles.stream().flatMap(page -> page.getBindingsList().stream()).toList(),
        quotas.stream().flatMap(page -> page.getQuotasList().stream()).toList(),
        new TreeSet<>(keys.get(0).getPasswordNamesList()),
        List.of(),
        keyNames.isEmpty()
            ? List.of()
            : List.of(
                "API keys are not copied; each of these needs 'almadia keys create' here once: "
                    + String.join(", ", keyNames)));
  }

  private <Q, R> List<R> pages(
      MethodDescriptor<Q, R> method, Function<String, Q> request, Function<R, String> nextToken)
      throws IOException {
    List<R> pages = new ArrayList<>();
    String token = "";
    while (pages.size() < PAGES_MAX) {
      Decision<R> page = await(new AlmadiaCalls(calls).call(method, request.apply(token)));
      if (page.isRefused()) {
        throw new Refused(page.error().message());
      }
      pages.add(page.value());
      token = nextToken.apply(page.value());
      if (token.isEmpty()) {
        return pages;
      }
    }
    throw new IOException("the source's list has more than " + PAGES_MAX + " pages");
  }

  private <R> R ask(AbstractRequest.Builder<?> request, Class<R> type) throws IOException {
    return await(calls.callAny(request, type));
  }

  private static void demandNoError(short code) throws Refused {
    if (code != 0) {
      throw new Refused(
          "the source answers "
              + Errors.forCode(code).name()
              + "; the user of --command-config needs Describe and DescribeConfigs on the cluster");
    }
  }

  private static <T> T await(CompletableFuture<T> call) throws IOException {
    try {
      return SourceCalls.guarded(call).join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof BrokerException failure)) {
        throw e;
      }
      String why = failure.error().message().replace("(--source)", "(--command-config)");
      var note = MirrorErrors.noteOf(failure.error(), MirrorCode.SOURCE_UNREACHABLE);
      throw !MirrorCode.SOURCE_UNREACHABLE.isOf(note)
          ? new Refused(why)
          : new IOException(why, failure);
    }
  }
}
