// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.ApiTokens;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.broker.metadata.core.access.StoredKey;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.HashedApiKey;
import dev.almadia.v1.ApiKey;
import dev.almadia.v1.BrokerCertificate;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.DeleteApiKeyRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GetSecurityReportResponse;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.RefuseCertificateRequest;
import dev.almadia.v1.RefusedCalls;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.SetSecurityModeRequest;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Turns requests about API keys, quotas, certificates and the mode into metadata commands. A
 * command is empty if nothing changes.
 */
public final class AccessPlanner {
  /** One in use and one that replaces it. */
  private static final int KEYS_OF_NAME_MAX = 2;

  private static final long LIFETIME_MS_MAX = TimeUnit.DAYS.toMillis(36_500);
  private static final Pattern FINGERPRINT = Pattern.compile("[0-9a-f]{64}");
  private static final Decision<ChangeAccess> UNCHANGED =
      Decision.accept(ChangeAccess.getDefaultInstance());

  private AccessPlanner() {}

  /** Stores the hash of a new token. If the name has no room, its expired keys are removed. */
  public static Decision<ChangeAccess> createKey(
      AccessImage access, CreateApiKeyRequest request, String token, long nowMs) {
    long lifetimeMs = request.getLifetimeMs();
    if (lifetimeMs < 0 || lifetimeMs > LIFETIME_MS_MAX) {
      return Decision.refuse(
          Errors.invalid("lifetime_ms", String.valueOf(lifetimeMs), "must be from 0 to 100 years"));
    }
    ApiKey.Builder key =
        ApiKey.newBuilder()
            .setName(request.getName())
            .setId(Objects.requireNonNull(ApiTokens.idOf(token)))
            .setCreateTimeMs(nowMs)
            .setExpireTimeMs(lifetimeMs == 0 ? 0 : nowMs + lifetimeMs);
    ChangeAccess.Builder change =
        ChangeAccess.newBuilder()
            .addPutKeys(HashedApiKey.newBuilder().setKey(key).setSha256(ApiTokens.hash(token)));
    List<StoredKey> all = access.keys();
    List<StoredKey> named = all.stream().filter(old -> old.name().equals(key.getName())).toList();
    if (named.size() >= KEYS_OF_NAME_MAX) {
      named.stream()
          .filter(old -> old.expireTimeMs() <= nowMs)
          .forEach(old -> change.addRemoveKeyIds(old.id()));
    }
    int growth = 1 - change.getRemoveKeyIdsCount();
    return TopicNames.checkId("name", request.getName())
        .then(ok ->
            AccessRules.checkLimit(
                "API keys with one name", named.size() + growth, KEYS_OF_NAME_MAX))
        .then(ok -> AccessRules.checkLimit("API keys", all.size() + growth, AccessRules.ITEMS_MAX))
        .map(ok -> change.build());
  }

  /** Removes the keys that {@link #selectKeys} returns. */
  public static Decision<ChangeAccess> deleteKeys(AccessImage access, DeleteApiKeyRequest request) {
    List<String> ids = selectKeys(access, request).stream().map(ApiKey::getId).toList();
    return TopicNames.checkId("name", request.getName())
        .map(ok -> ChangeAccess.newBuilder().addAllRemoveKeyIds(ids).build());
  }

  /** The keys with the request's name, and with its id if it has one. */
  public static List<ApiKey> selectKeys(AccessImage access, DeleteApiKeyRequest request) {
    return access.keys().stream()
        .filter(key -> key.name().equals(request.getName()))
        .filter(key -> request.getId().isEmpty() || key.id().equals(request.getId()))
        .map(StoredKey::toProto)
        .toList();
  }

  public static Decision<ChangeAccess> setQuota(AccessImage access, PrincipalQuota requested) {
    for (var field : requested.getAllFields().entrySet()) {
      if (field.getValue() instanceof Number limit && limit.longValue() < 0) {
        return Decision.refuse(
            Errors.invalid(
                "quota." + field.getKey().getName(), limit.toString(), "must not be negative"));
      }
    }
    return AccessRules.checkKnownFields("quota", requested)
        .then(ok -> parseQuotaHolder("quota.principal", requested.getPrincipal()))
        .then(principal -> putQuota(access, requested.toBuilder().setPrincipal(principal).build()));
  }

  private static Decision<ChangeAccess> putQuota(AccessImage access, PrincipalQuota quota) {
    PrincipalQuota old = access.ownQuotaOf(quota.getPrincipal());
    if (quota.equals(old)) {
      return UNCHANGED;
    }
    int count = access.quotas().size() + (old == null ? 1 : 0);
    // Kafka's tools delete a stored quota one limit at a time.
    Decision<Ok> holder =
        old == null
            ? Principals.checkNoSubject("quota.principal", quota.getPrincipal())
            : Decision.ok();
    return holder
        .then(ok -> AccessRules.checkLimit("quotas", count, AccessRules.ITEMS_MAX))
        .map(ok -> ChangeAccess.newBuilder().addPutQuotas(quota).build());
  }

  public static Decision<ChangeAccess> deleteQuota(AccessImage access, String name) {
    return parseQuotaHolder("principal", name)
        .then(principal ->
            access.ownQuotaOf(principal) == null
                ? UNCHANGED
                : Decision.accept(ChangeAccess.newBuilder().addRemoveQuotas(principal).build()));
  }

  private static Decision<String> parseQuotaHolder(String field, String name) {
    if (name.startsWith("group:")) {
      return Decision.refuse(
          Errors.invalid(field, name, "must name a caller or *; groups have no quotas"));
    }
    return name.equals(Principals.DEFAULT) ? Decision.accept(name) : Principals.parse(field, name);
  }

  /**
   * Refuses a certificate, or accepts it again. The metadata must keep its majority, or nobody
   * could undo the change.
   *
   * @param inUse the certificates of the brokers that respond, by broker id
   */
  public static Decision<ChangeAccess> refuseCertificate(
      MetadataImage image,
      RefuseCertificateRequest request,
      Map<Integer, BrokerCertificate> inUse) {
    String fingerprint = request.getFingerprint().replace(":", "").toLowerCase(Locale.ROOT);
    if (!FINGERPRINT.matcher(fingerprint).matches()) {
      return Decision.refuse(
          Errors.invalid(
              "fingerprint",
              request.getFingerprint(),
              "must be a SHA-256 in 64 hexadecimal digits"));
    }
    AccessImage access = image.access();
    if (access.isRefused(fingerprint) != request.getUndo()) {
      return UNCHANGED;
    }
    if (request.getUndo()) {
      return Decision.accept(ChangeAccess.newBuilder().addAcceptFingerprints(fingerprint).build());
    }
    List<Integer> voters = image.metadataGroup().voterBrokers();
    List<String> ofVoters =
        voters.stream()
            .map(inUse::get)
            .filter(Objects::nonNull)
            .map(BrokerCertificate::getFingerprint)
            .toList();
    long remaining =
        ofVoters.stream()
            .filter(used -> !used.equals(fingerprint) && !access.isRefused(used))
            .count();
    if (ofVoters.contains(fingerprint) && remaining * 2 <= voters.size()) {
      return AccessRules.refuse(
          "quorum",
          "The metadata would lose its majority without the brokers that use this certificate; give them a new one first");
    }
    if (ofVoters.size() < voters.size() && remaining * 2 <= voters.size()) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_QUORUM_LOST,
              "Too few brokers have said which certificate they use, so the metadata might lose its majority; retry",
              "topic",
              Router.METADATA,
              "partition",
              0));
    }
    return AccessRules.checkLimit(
            "refused certificates", access.refusedFingerprints().size() + 1, AccessRules.ITEMS_MAX)
        .map(ok -> ChangeAccess.newBuilder().addRefuseFingerprints(fingerprint).build());
  }

  /**
   * Changes the mode.
   *
   * @param report the report of all brokers
   */
  public static Decision<ChangeAccess> setMode(
      MetadataImage image, SetSecurityModeRequest request, GetSecurityReportResponse report) {
    if (request.getMode() == image.access().mode()) {
      return UNCHANGED;
    }
    Decision<Ok> checked =
        switch (request.getMode()) {
          case SECURITY_MODE_OFF, SECURITY_MODE_OBSERVE -> Decision.ok();
          case SECURITY_MODE_ENFORCED ->
              checkCertificates(image)
                  .then(ok ->
                      request.getDespiteReport() ? Decision.ok() : checkReport(image, report));
          case SECURITY_MODE_UNSPECIFIED, UNRECOGNIZED ->
              Decision.refuse(
                  Errors.invalid(
                      "mode",
                      String.valueOf(request.getModeValue()),
                      "must be off, observe or enforced"));
        };
    return checked.map(ok -> ChangeAccess.newBuilder().setMode(request.getMode()).build());
  }

  private static Decision<Ok> checkCertificates(MetadataImage image) {
    List<Integer> plain = image.brokersWithoutTls();
    return plain.isEmpty()
        ? Decision.ok()
        : AccessRules.refuse(
            "no_certs",
            ClusterErrors.named(plain)
                + " must be restarted with 'certs' before security is enforced");
  }

  /** An empty report proves nothing if no call was observed, or if a broker's part is missing. */
  private static Decision<Ok> checkReport(MetadataImage image, GetSecurityReportResponse report) {
    String anyway = ", or enforce with --despite-report";
    if (image.access().mode() == SecurityMode.SECURITY_MODE_OFF) {
      return AccessRules.refuse(
          "not_observed",
          "The mode is off, so no report shows which clients would be refused; run 'almadia security observe' first"
              + anyway);
    }
    long calls =
        report.getOmittedCalls()
            + report.getCallsList().stream().mapToLong(RefusedCalls::getCount).sum();
    if (calls > 0) {
      return AccessRules.refuse(
          "report",
          Quantities.count(calls, "call")
              + " of the last hour would have been refused; see 'almadia security report'"
              + anyway);
    }
    List<Integer> missing = report.getUnreachableBrokerIdsList();
    return missing.isEmpty()
        ? Decision.ok()
        : AccessRules.refuse(
            "report_incomplete",
            ClusterErrors.named(missing)
                + " sent no report; try again when all brokers respond"
                + anyway);
  }
}
