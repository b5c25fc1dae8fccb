// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_ADMIN;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OPERATOR;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OWNER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_READER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_VIEWER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_WRITER;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_ENFORCED;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_OBSERVE;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_OFF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.util.concurrent.Futures;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.Binding;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.DeleteQuotaRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetSecurityReportRequest;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.GetSecurityRequest;
import dev.almadia.v1.GetSecurityResponse;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.GrantRoleResponse;
import dev.almadia.v1.ListBindingsRequest;
import dev.almadia.v1.ListBindingsResponse;
import dev.almadia.v1.ListQuotasRequest;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.RefusedCalls;
import dev.almadia.v1.RevokeRoleRequest;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.SetSecurityModeRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WhoAmIRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** AccessService on three brokers with certificates. Each test leaves the cluster enforced. */
@Tag("integration")
class AccessServiceTest {
  private static final List<Integer> BROKERS = List.of(1, 2, 3);
  private static final WhoAmIRequest WHO = WhoAmIRequest.getDefaultInstance();

  @TempDir static Path folder;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new TestCluster(folder, 3).secured().startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void everyBrokerHasAChangeWhenItIsAnswered() {
    for (int through : BROKERS) {
      String name = "app-" + through;
      String token = createKey(through, name);
      // The response names a broker that is too slow; the same grant again waits for it anew.
      GrantRoleResponse granted =
          await()
              .until(
                  () ->
                      admin(through).grantRole(grant("key:" + name, ACCESS_ROLE_READER, "orders")),
                  response -> response.getUnconfirmedBrokerIdsCount() == 0);
      for (int id : BROKERS) {
        assertThat(stub(withKey(id, token)).whoAmI(WHO).getBindingsList())
            .containsExactly(granted.getBinding());
      }

      var deleted =
          cluster.confirmed(
              admin(through).deleteApiKey(DeleteApiKeyRequest.newBuilder().setName(name).build()));

      assertThat(deleted.getKeysList()).map(ApiKey::getName).containsExactly(name);
      assertThat(BROKERS)
          .map(id -> errorOf(() -> stub(withKey(id, token)).whoAmI(WHO)).reason())
          .containsOnly(ErrorReason.ERROR_REASON_UNAUTHENTICATED);
    }
  }

  @Test
  void concurrentGrantsAllCountAndRepeatedOnesChangeNothing() throws Exception {
    List<Future<GrantRoleResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      calls.add(
          AccessServiceGrpc.newFutureStub(cluster.channel(1 + i % 3))
              .grantRole(grant("busy", ACCESS_ROLE_WRITER, "t" + i / 2)));
    }
    int changed = 0;
    for (Future<GrantRoleResponse> call : calls) {
      changed += cluster.confirmed(call.get()).getChanged() ? 1 : 0;
    }

    assertThat(changed).isEqualTo(15);
    assertThat(
            admin(1)
                .listBindings(ListBindingsRequest.newBuilder().setPrincipal("busy").build())
                .getBindings(0)
                .getTopicPatternsList())
        .hasSize(15);
  }

  @Test
  void listsInPages() {
    for (String principal : List.of("cn:p", "cn:p q")) {
      admin(1).grantRole(grant(principal, ACCESS_ROLE_OPERATOR));
      cluster.confirmed(admin(1).grantRole(grant(principal, ACCESS_ROLE_VIEWER)));
    }
    ListBindingsRequest.Builder request = ListBindingsRequest.newBuilder().setPageSize(1);
    List<Binding> paged = new ArrayList<>();
    do {
      ListBindingsResponse page = admin(2).listBindings(request.build());
      paged.add(page.getBindings(0));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());

    assertThat(paged)
        .isEqualTo(
            admin(3).listBindings(ListBindingsRequest.getDefaultInstance()).getBindingsList())
        .isSortedAccordingTo(
            Comparator.comparing(Binding::getPrincipal).thenComparing(Binding::getRole));
    assertThat(errorOf(() -> admin(1).listBindings(request.setPageToken("?").build())).metadata())
        .containsEntry("field", "page_token");
  }

  @Test
  void oneOfTwoAdministratorsThatRevokeEachOtherRemains() throws Exception {
    String ann = createKey(1, "ann");
    String bob = createKey(1, "bob");
    admin(1).grantRole(grant("key:ann", ACCESS_ROLE_ADMIN));
    cluster.confirmed(admin(1).grantRole(grant("key:bob", ACCESS_ROLE_ADMIN)));
    assertThat(errorOf(() -> stub(withKey(2, ann)).revokeRole(revoke("key:ann"))).metadata())
        .containsEntry("cause", "lockout");

    var byAnn = AccessServiceGrpc.newFutureStub(withKey(1, ann)).revokeRole(revoke("key:bob"));
    var byBob = AccessServiceGrpc.newFutureStub(withKey(2, bob)).revokeRole(revoke("key:ann"));

    assertThat(Futures.successfulAsList(byAnn, byBob).get())
        .filteredOn(Objects::nonNull)
        .hasSize(1);
  }

  @Test
  void changesNeedAnAdministratorInEveryModeAndTheReportGuardsEnforcing() {
    String token = createKey(1, "guest");
    try {
      for (SecurityMode mode : List.of(SECURITY_MODE_OFF, SECURITY_MODE_OBSERVE)) {
        setMode(mode, false);
        for (int id : BROKERS) {
          Channel plain = cluster.channel(id, InsecureChannelCredentials.create());
          GrantRoleRequest backdoor = grant("key:guest", ACCESS_ROLE_ADMIN);
          assertThat(errorOf(() -> stub(plain).grantRole(backdoor)).reason())
              .isEqualTo(ErrorReason.ERROR_REASON_UNAUTHENTICATED);
          assertThat(errorOf(() -> stub(withKey(id, token)).grantRole(backdoor)).reason())
              .isEqualTo(ErrorReason.ERROR_REASON_ACCESS_DENIED);
          admin(id).grantRole(grant("key:guest", ACCESS_ROLE_VIEWER));
          stub(plain).whoAmI(WHO);
        }
      }

      assertThat(reportWithout().getCallsList())
          .filteredOn(
              row -> row.getMethod().endsWith("WhoAmI") && row.getReason().equals("TLS_REQUIRED"))
          .map(RefusedCalls::getCount)
          .containsExactly(3L);
      assertThat(errorOf(() -> setMode(SECURITY_MODE_ENFORCED, false)).metadata())
          .containsEntry("cause", "report");
      assertThat(advisories()).contains("SECURITY_NOT_ENFORCED");
    } finally {
      setMode(SECURITY_MODE_ENFORCED, true);
    }
    assertThat(advisories()).doesNotContain("SECURITY_NOT_ENFORCED");
  }

  @Test
  void aQuotaCountsTopicsCreatedThroughAnyBroker() {
    String token = createKey(1, "team");
    admin(1).grantRole(grant("key:team", ACCESS_ROLE_OWNER, "team.*"));
    PrincipalQuota quota =
        PrincipalQuota.newBuilder().setPrincipal("key:team").setMaxTopics(3).build();
    cluster.confirmed(admin(1).setQuota(SetQuotaRequest.newBuilder().setQuota(quota).build()));
    assertThat(admin(2).listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotasList())
        .containsExactly(quota);
    BROKERS.forEach(id -> createTopic(withKey(id, token), "team." + id, false));

    assertThat(List.of(true, false))
        .map(validateOnly ->
            errorOf(() -> createTopic(withKey(1, token), "team.4", validateOnly)).reason())
        .containsOnly(ErrorReason.ERROR_REASON_QUOTA_EXCEEDED);

    cluster.confirmed(
        admin(3).deleteQuota(DeleteQuotaRequest.newBuilder().setPrincipal("key:team").build()));
    createTopic(withKey(1, token), "team.4", false);
  }

  @Test
  void namesABrokerThatIsDownAndKeepsTheMajorityOfTheOthers() throws Exception {
    cluster.stop(3);
    try {
      cluster.awaitSettled();
      await()
          .until(
              () ->
                  admin(1)
                      .grantRole(grant("late", ACCESS_ROLE_VIEWER))
                      .getUnconfirmedBrokerIdsList(),
              List.of(3)::equals);
      reportWithout(3);
      GetSecurityResponse security =
          await()
              .until(
                  () -> admin(1).getSecurity(GetSecurityRequest.getDefaultInstance()),
                  seen -> !seen.getBrokers(1).getFingerprint().isEmpty());
      assertThat(security.getBrokersList())
          .allMatch(BrokerCertificate::getTls)
          .map(one -> one.getFingerprint().length())
          .containsExactly(64, 64, 0);
      var request =
          RefuseCertificateRequest.newBuilder()
              .setFingerprint(security.getBrokers(1).getFingerprint())
              .build();
      assertThat(errorOf(() -> admin(1).refuseCertificate(request)).metadata())
          .containsEntry("cause", "quorum");
    } finally {
      cluster.start(3);
      cluster.awaitSettled();
    }
    await()
        .until(() ->
            admin(1).grantRole(grant("late", ACCESS_ROLE_VIEWER)).getUnconfirmedBrokerIdsCount()
                    == 0
                && admin(1)
                        .getSecurityReport(GetSecurityReportRequest.getDefaultInstance())
                        .getUnreachableBrokerIdsCount()
                    == 0);
  }

  /** Waits for a report that lacks exactly these brokers. One that answers late is left out too. */
  private static GetSecurityReportResponse reportWithout(Integer... brokerIds) {
    return await()
        .until(
            () -> admin(1).getSecurityReport(GetSecurityReportRequest.getDefaultInstance()),
            report -> report.getUnreachableBrokerIdsList().equals(List.of(brokerIds)));
  }

  private static List<String> advisories() {
    var health =
        ClusterServiceGrpc.newBlockingStub(cluster.channel(1))
            .getClusterHealth(GetClusterHealthRequest.newBuilder().setAllChecks(true).build());
    return health.getAdvisoriesList().stream().map(Finding::getCode).toList();
  }

  private static void createTopic(Channel channel, String name, boolean validateOnly) {
    TopicServiceGrpc.newBlockingStub(channel)
        .createTopic(
            CreateTopicRequest.newBuilder()
                .setTopic(Topic.newBuilder().setTopic(name).setPartitions(1))
                .setValidateOnly(validateOnly)
                .build());
  }

  private static void setMode(SecurityMode mode, boolean despiteReport) {
    cluster.confirmed(
        admin(2)
            .setSecurityMode(
                SetSecurityModeRequest.newBuilder()
                    .setMode(mode)
                    .setDespiteReport(despiteReport)
                    .build()));
  }

  private static String createKey(int id, String name) {
    return cluster
        .confirmed(admin(id).createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
        .getToken();
  }

  private static GrantRoleRequest grant(String principal, AccessRole role, String... topics) {
    return GrantRoleRequest.newBuilder()
        .setBinding(
            Binding.newBuilder()
                .setPrincipal(principal)
                .setRole(role)
                .addAllTopicPatterns(List.of(topics)))
        .build();
  }

  private static RevokeRoleRequest revoke(String principal) {
    return RevokeRoleRequest.newBuilder()
        .setBinding(Binding.newBuilder().setPrincipal(principal))
        .build();
  }

  /** A token takes precedence over the channel's certificate. */
  private static Channel withKey(int id, String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(
        cluster.channel(id), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static AccessServiceBlockingStub admin(int id) {
    return stub(cluster.channel(id));
  }

  private static AccessServiceBlockingStub stub(Channel channel) {
    return AccessServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }

  private static BrokerError errorOf(Executable call) {
    return Statuses.errorOf(assertThrows(StatusRuntimeException.class, call));
  }
}
