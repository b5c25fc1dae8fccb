// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import static dev.almadia.v1.AccessRole.ACCESS_ROLE_ADMIN;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OPERATOR;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_OWNER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_READER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_UNSPECIFIED;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_VIEWER;
import static dev.almadia.v1.AccessRole.ACCESS_ROLE_WRITER;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_ENFORCED;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_OBSERVE;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_OFF;
import static dev.almadia.v1.SecurityMode.SECURITY_MODE_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.Binding;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ExplainAccessRequest;
import dev.almadia.v1.ExplainAccessResponse;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.Permission;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.RefusedCalls;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetSecurityModeRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AccessPlannersTest {
  private static final ChangeAccess NOTHING = ChangeAccess.getDefaultInstance();
  private static final GetSecurityReportResponse CLEAN =
      GetSecurityReportResponse.getDefaultInstance();
  private static final Administrators ADMINS = new Administrators(Set.of("cn:root"));

  private MetadataImage image = Images.secured(3);
  private byte tokens;

  @Test
  void grantsAddPatternsAndRevocationsRemoveThem() {
    commit(grant(binding(ACCESS_ROLE_READER, "b", "a*", "b")));
    commit(grant(binding(ACCESS_ROLE_READER, "c")));
    commit(grant(binding(ACCESS_ROLE_WRITER, "c")));
    commit(grant(binding(ACCESS_ROLE_OPERATOR)));
    assertThat(grant(binding(ACCESS_ROLE_READER, "b")).value()).isEqualTo(NOTHING);
    assertThat(revoke(binding(ACCESS_ROLE_READER, "ab")).value()).isEqualTo(NOTHING);

    commit(revoke(binding(ACCESS_ROLE_UNSPECIFIED, "c")));
    assertThat(access().bindings())
        .containsExactly(
            binding(ACCESS_ROLE_READER, "a*", "b").build(), binding(ACCESS_ROLE_OPERATOR).build());
    commit(revoke(binding(ACCESS_ROLE_READER)));
    assertThat(access().bindings()).containsExactly(binding(ACCESS_ROLE_OPERATOR).build());
    commit(revoke(binding(ACCESS_ROLE_UNSPECIFIED)));
    assertThat(access().bindings()).isEmpty();
  }

  @Test
  void subjectPatternsAreRevokedAsOthersAre() {
    Binding.Builder subjects = binding(ACCESS_ROLE_WRITER).addSubjectPatterns("common/*");
    commit(grant(subjects));
    commit(grant(binding(ACCESS_ROLE_WRITER, "a")));
    commit(revoke(binding(ACCESS_ROLE_WRITER, "a")));
    assertThat(access().bindings()).containsExactly(subjects.build());
    commit(revoke(subjects));
    assertThat(access().bindings()).isEmpty();
  }

  @Test
  void refusesGrantsThatWouldNotMeanWhatTheySay() {
    UnknownFieldSet newer = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();

    assertThat(
            List.of(
                binding(ACCESS_ROLE_ADMIN, "orders"),
                binding(ACCESS_ROLE_READER),
                binding(ACCESS_ROLE_UNSPECIFIED, "a"),
                binding(ACCESS_ROLE_READER, ""),
                binding(ACCESS_ROLE_READER, "*.eu"),
                binding(ACCESS_ROLE_READER, "a**"),
                binding(ACCESS_ROLE_READER, "a?"),
                binding(ACCESS_ROLE_READER).addGroupPatterns("*.eu"),
                binding(ACCESS_ROLE_WRITER, "a").addGroupPatterns("g"),
                binding(ACCESS_ROLE_READER).addSubjectPatterns("common/*"),
                binding(ACCESS_ROLE_WRITER).addSubjectPatterns("*.proto"),
                binding(ACCESS_ROLE_WRITER).addSubjectPatterns("orders-value"),
                binding(ACCESS_ROLE_VIEWER).setRoleValue(99),
                binding(ACCESS_ROLE_VIEWER).setPrincipal(""),
                binding(ACCESS_ROLE_VIEWER).setUnknownFields(newer)))
        .map(bad -> causeOf(grant(bad)))
        .containsOnly("INVALID_ARGUMENT");
  }

  @Test
  @Tag("integration")
  void limitsBindingsAndPatterns() {
    String[] names =
        IntStream.range(0, BindingPlanner.PATTERNS_OF_BINDING_MAX)
            .mapToObj(i -> "t" + i)
            .toArray(String[]::new);
    commit(grant(binding(ACCESS_ROLE_READER, names)));
    assertThat(causeOf(grant(binding(ACCESS_ROLE_READER, "more")))).isEqualTo("limit");

    for (int i = 1; i < AccessRules.ITEMS_MAX; i++) {
      image =
          Images.change(
              image,
              ChangeAccess.newBuilder()
                  .addPutBindings(binding(ACCESS_ROLE_VIEWER).setPrincipal("key:" + i)));
    }
    assertThat(causeOf(grant(binding(ACCESS_ROLE_VIEWER)))).isEqualTo("limit");
    commit(grant(binding(ACCESS_ROLE_VIEWER, "more").setPrincipal("key:1")));
  }

  @Test
  void aNameHasTwoKeysAndExpiredOnesMakeRoom() {
    commit(createKey(0, 1_000));
    commit(createKey(500, 1_000));
    assertThat(causeOf(createKey(0, 1_499))).isEqualTo("limit");
    assertThat(causeOf(createKey(Long.MAX_VALUE, 1_500))).isEqualTo("INVALID_ARGUMENT");

    commit(createKey(0, 1_500));
    commit(
        AccessPlanner.deleteKeys(
            access(),
            DeleteApiKeyRequest.newBuilder()
                .setName("ci")
                .setId(access().keys().get(0).id())
                .build()));

    assertThat(access().keys()).map(StoredKey::createTimeMs).containsExactly(1_500L);
  }

  @Test
  void onlyAQuotaThatInheritsFollowsTheDefault() {
    var own = PrincipalQuota.newBuilder().setInBytesPerSecond(1);
    commit(AccessPlanner.setQuota(access(), own.setPrincipal("key:whole").build()));
    commit(
        AccessPlanner.setQuota(
            access(), own.setPrincipal("key:heir").setInheritsDefault(true).build()));

    for (int limit : List.of(5, 9)) {
      var usual =
          PrincipalQuota.newBuilder()
              .setPrincipal("*")
              .setInBytesPerSecond(limit)
              .setMaxTopics(limit);
      commit(AccessPlanner.setQuota(access(), usual.build()));
      assertThat(access().quotaOf("key:heir")).isEqualTo(own.setMaxTopics(limit).build());
      assertThat(access().quotaOf("key:whole").getMaxTopics()).isZero();
    }
  }

  @Test
  void aStoredQuotaOfAWholeSubjectCanBeDeleted() {
    String subject = "key:CN=app,O=Shop";
    commit(
        Decision.accept(
            ChangeAccess.newBuilder()
                .addPutQuotas(PrincipalQuota.newBuilder().setPrincipal(subject))
                .build()));

    commit(AccessPlanner.deleteQuota(access(), subject));

    assertThat(access().quotas()).isEmpty();
  }

  @Test
  void validatesQuotas() {
    PrincipalQuota quota = PrincipalQuota.newBuilder().setPrincipal("*").setMaxCalls(1).build();
    commit(AccessPlanner.setQuota(access(), quota));

    assertThat(AccessPlanner.setQuota(access(), quota).value()).isEqualTo(NOTHING);
    assertThat(AccessPlanner.deleteQuota(access(), "billing").value()).isEqualTo(NOTHING);
    assertThat(
            List.of(
                quota.toBuilder().setInBytesPerSecond(-1),
                quota.toBuilder().setPrincipal("key:CN=app,O=Shop"),
                quota.toBuilder().setPrincipal("CN=app,O=Shop"),
                quota.toBuilder().setPrincipal("group:ops")))
        .map(bad -> causeOf(AccessPlanner.setQuota(access(), bad.build())))
        .containsOnly("INVALID_ARGUMENT");
  }

  @Test
  void enforcingNeedsCertificatesAndACompleteEmptyReport() {
    commit(setMode(SECURITY_MODE_OFF, false, CLEAN));
    assertThat(causeOf(setMode(SECURITY_MODE_ENFORCED, false, CLEAN))).isEqualTo("not_observed");
    assertThat(causeOf(setMode(SECURITY_MODE_UNSPECIFIED, false, CLEAN)))
        .isEqualTo("INVALID_ARGUMENT");
    commit(setMode(SECURITY_MODE_OBSERVE, false, CLEAN));
    var reports =
        List.of(
            CLEAN,
            CLEAN.toBuilder().addCalls(row("a", 1, 1)).build(),
            CLEAN.toBuilder().setOmittedCalls(1).build(),
            CLEAN.toBuilder().addUnreachableBrokerIds(2).build());

    assertThat(reports)
        .map(report -> causeOf(setMode(SECURITY_MODE_ENFORCED, false, report)))
        .containsExactly("", "report", "report", "report_incomplete");
    assertThat(reports)
        .map(report -> causeOf(setMode(SECURITY_MODE_ENFORCED, true, report)))
        .containsOnly("");
    image = Images.formed(3);
    assertThat(causeOf(setMode(SECURITY_MODE_ENFORCED, true, CLEAN))).isEqualTo("no_certs");
  }

  @Test
  void aRefusedCertificateMustLeaveTheMetadataAMajority() {
    var request =
        RefuseCertificateRequest.newBuilder().setFingerprint("AB:".repeat(31) + "AB").build();
    BrokerCertificate stolen =
        BrokerCertificate.newBuilder().setFingerprint("ab".repeat(32)).build();
    BrokerCertificate other = BrokerCertificate.newBuilder().setFingerprint("other").build();

    assertThat(
            List.of(
                Map.of(1, stolen, 2, other, 3, other),
                Map.of(1, stolen, 2, stolen, 3, other),
                Map.of(1, stolen, 2, other)))
        .map(inUse -> causeOf(AccessPlanner.refuseCertificate(image, request, inUse)))
        .containsExactly("", "quorum", "quorum");
  }

  @Test
  void aSilentVoterMayUseTheRefusedCertificate() {
    var request = RefuseCertificateRequest.newBuilder().setFingerprint("ab".repeat(32)).build();
    BrokerCertificate other = BrokerCertificate.newBuilder().setFingerprint("other").build();

    assertThat(AccessPlanner.refuseCertificate(image, request, Map.of(1, other)).error().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_QUORUM_LOST);
    assertThat(
            AccessPlanner.refuseCertificate(image, request, Map.of(1, other, 2, other)).isRefused())
        .isFalse();
  }

  @Test
  void anAdministratorCannotEndItsOwnAccess() {
    commit(createKey(0, 0));
    Caller key = access().keys().get(0).caller();
    Caller root = new Caller(Caller.Kind.CERTIFICATE, "cn:root", List.of(), "f", Caller.NEVER);
    Caller member = new Caller(Caller.Kind.JWT, "jwt:ann", List.of("group:ops"), "", Caller.NEVER);
    commit(grant(binding(ACCESS_ROLE_ADMIN)));
    commit(grant(binding(ACCESS_ROLE_ADMIN).setPrincipal("group:ops")));
    Map<ChangeAccess, Caller> victims =
        Map.of(
            revoke(binding(ACCESS_ROLE_ADMIN)).value(), key,
            ChangeAccess.newBuilder().addRemoveKeyIds(key.credentialId()).build(), key,
            revoke(binding(ACCESS_ROLE_ADMIN).setPrincipal("group:ops")).value(), member,
            ChangeAccess.newBuilder().addRefuseFingerprints("f").build(), root);

    victims.forEach((change, victim) ->
        assertThat(List.of(key, root, member))
            .filteredOn(caller -> ADMINS.checkNoLockout(access(), caller, change).isRefused())
            .containsExactly(victim));
  }

  @Test
  void explainsByTheBindingOrTheMissingGrant() {
    commit(grant(binding(ACCESS_ROLE_OWNER, "a", "orders.*")));

    assertThat(explain("key:ci", "orders.eu"))
        .isEqualTo("true: key:ci has the role owner on the topic pattern 'orders.*'");
    assertThat(explain("key:ci", "orders"))
        .startsWith("false")
        .endsWith("almadia access grant 'key:ci' writer --topic orders");
    assertThat(explain("cn:root", "orders")).startsWith("true").contains("'admins'");
  }

  @Test
  void mergesReportsAndCountsWhatDoesNotFit() {
    GetSecurityReportResponse.Builder full = CLEAN.toBuilder();
    IntStream.range(0, AccessQueries.REPORT_ROWS_MAX)
        .forEach(i -> full.addCalls(row("p" + i, 2, 10)));
    var other =
        CLEAN.toBuilder().addCalls(row("p7", 3, 11)).addCalls(row("old", 40, 9)).setOmittedCalls(1);

    var merged =
        AccessQueries.mergeReports(Set.of(1, 2, 3), Map.of(1, full.build(), 3, other.build()));

    assertThat(merged.getCallsList())
        .hasSize(AccessQueries.REPORT_ROWS_MAX)
        .startsWith(row("p7", 5, 11));
    assertThat(merged.getOmittedCalls()).isEqualTo(41);
    assertThat(merged.getUnreachableBrokerIdsList()).containsExactly(2);
  }

  private static RefusedCalls row(String principal, long count, long timeMs) {
    return RefusedCalls.newBuilder()
        .setPrincipal(principal)
        .setCount(count)
        .setLastTimeMs(timeMs)
        .build();
  }

  private String explain(String principal, String topic) {
    var request =
        ExplainAccessRequest.newBuilder()
            .setPrincipal(principal)
            .setPermission(Permission.PERMISSION_TOPIC_WRITE)
            .setResource(topic);
    ExplainAccessResponse answer = AccessQueries.explain(access(), ADMINS, request.build()).value();
    return answer.getAllowed() + ": " + answer.getExplanation();
  }

  private static Binding.Builder binding(AccessRole role, String... topics) {
    return Binding.newBuilder()
        .setPrincipal("key:ci")
        .setRole(role)
        .addAllTopicPatterns(List.of(topics));
  }

  private Decision<ChangeAccess> grant(Binding.Builder binding) {
    return BindingPlanner.grant(access(), binding.build());
  }

  private Decision<ChangeAccess> revoke(Binding.Builder binding) {
    return BindingPlanner.revoke(access(), binding.build());
  }

  private Decision<ChangeAccess> createKey(long lifetimeMs, long nowMs) {
    byte[] random = new byte[ApiTokens.RANDOM_BYTES];
    random[0] = ++tokens;
    return AccessPlanner.createKey(
        access(),
        CreateApiKeyRequest.newBuilder().setName("ci").setLifetimeMs(lifetimeMs).build(),
        ApiTokens.format(random),
        nowMs);
  }

  private Decision<ChangeAccess> setMode(
      SecurityMode mode, boolean despiteReport, GetSecurityReportResponse report) {
    return AccessPlanner.setMode(
        image,
        SetSecurityModeRequest.newBuilder().setMode(mode).setDespiteReport(despiteReport).build(),
        report);
  }

  private AccessImage access() {
    return image.access();
  }

  private void commit(Decision<ChangeAccess> planned) {
    image = Images.change(image, planned.value().toBuilder());
  }

  private static String causeOf(Decision<?> decision) {
    return decision.isRefused()
        ? decision
            .error()
            .metadata()
            .getOrDefault("cause", decision.error().reason().name().replace("ERROR_REASON_", ""))
        : "";
  }
}
