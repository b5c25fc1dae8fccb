// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.access;

import static dev.almadia.kafka.access.KafkaForms.IN;
import static dev.almadia.kafka.access.KafkaForms.OUT;
import static dev.almadia.kafka.access.KafkaForms.principalOf;

import com.google.common.math.DoubleMath;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.access.Acls;
import dev.almadia.broker.metadata.core.access.Principals;
import dev.almadia.kafka.admin.AdminRequests;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.DeleteQuotaRequest;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.SetQuotaRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;

/**
 * Answers DescribeClientQuotas and AlterClientQuotas: the byte rates of a user, or of the default
 * user.
 */
record QuotaHandlers(ClusterView cluster) {
  private static final String USER = "user";

  CompletableFuture<DescribeClientQuotasResponseData> describe(
      RequestContext context, DescribeClientQuotasRequestData request) {
    checkFilters(request.components());
    var response =
        new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(new ArrayList<>());
    for (PrincipalQuota quota : cluster.image().access().quotas()) {
      String name =
          quota.getPrincipal().equals(Principals.DEFAULT)
              ? null
              : Acls.userOf(quota.getPrincipal()).substring(Acls.USER.length());
      boolean matches =
          request.components().isEmpty()
              ? !request.strict()
              : request.components().stream().allMatch(one -> matches(one, quota));
      var entry =
          new DescribeClientQuotasResponseData.EntryData()
              .setEntity(
                  List.of(
                      new DescribeClientQuotasResponseData.EntityData()
                          .setEntityType(USER)
                          .setEntityName(name)));
      addRate(entry, OUT, quota.getOutBytesPerSecond());
      addRate(entry, IN, quota.getInBytesPerSecond());
      if (matches && !entry.values().isEmpty()) {
        response.entries().add(entry);
      }
    }
    return CompletableFuture.completedFuture(response);
  }

  private static void checkFilters(List<DescribeClientQuotasRequestData.ComponentData> filters) {
    Set<String> types = new HashSet<>();
    for (var filter : filters) {
      if (filter.entityType().isEmpty() || !types.add(filter.entityType())) {
        throw Errors.INVALID_REQUEST.exception("Each filter needs an entity type of its own.");
      }
      if (!ClientQuotaEntity.isValidEntityType(filter.entityType())) {
        throw Errors.UNSUPPORTED_VERSION.exception("The entity types are user, client-id and ip.");
      }
      boolean isValid =
          switch (filter.matchType()) {
            case DescribeClientQuotasRequest.MATCH_TYPE_EXACT -> filter.match() != null;
            case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT,
                DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED ->
                filter.match() == null;
            default -> false;
          };
      if (!isValid) {
        throw Errors.INVALID_REQUEST.exception(
            "A filter needs the match type 0 with a name, or 1 or 2 without one.");
      }
    }
    if (types.contains(ClientQuotaEntity.IP) && types.size() > 1) {
      throw Errors.INVALID_REQUEST.exception("A filter for addresses must be the only one.");
    }
  }

  private static boolean matches(
      DescribeClientQuotasRequestData.ComponentData filter, PrincipalQuota quota) {
    return filter.entityType().equals(USER)
        && (filter.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED
            || quota.getPrincipal().equals(principalOf(filter.match())));
  }

  private static void addRate(
      DescribeClientQuotasResponseData.EntryData entry, String key, long rate) {
    if (rate > 0) {
      entry
          .values()
          .add(
              new DescribeClientQuotasResponseData.ValueData().setKey(key).setValue((double) rate));
    }
  }

  CompletableFuture<AlterClientQuotasResponseData> alter(
      RequestContext context, AlterClientQuotasRequestData request) {
    return AdminRequests.eachPart(
            context,
            request.entries(),
            entry ->
                alter(context, entry, request.validateOnly())
                    .thenApply(done -> resultOf(entry, ApiError.NONE)),
            (entry, error) -> resultOf(entry, AccessApis.refusal(error)))
        .thenApply(new AlterClientQuotasResponseData()::setEntries);
  }

  /** The principal's other limits stay. A new quota inherits them from the default user. */
  private CompletableFuture<?> alter(
      RequestContext context, AlterClientQuotasRequestData.EntryData entry, boolean validateOnly) {
    if (entry.entity().size() != 1 || !entry.entity().get(0).entityType().equals(USER)) {
      throw Errors.INVALID_REQUEST.exception(
          "Quotas are for a user or the default user; client ids and addresses have none.");
    }
    String principal = principalOf(entry.entity().get(0).entityName());
    Decision<?> valid = Principals.parse("user", principal);
    if (valid.isRefused() && entry.entity().get(0).entityName() != null) {
      throw Errors.INVALID_REQUEST.exception(valid.error().message());
    }
    PrincipalQuota none = PrincipalQuota.newBuilder().setPrincipal(principal).build();
    PrincipalQuota own = cluster.image().access().ownQuotaOf(principal);
    PrincipalQuota.Builder quota =
        own != null
            ? own.toBuilder()
            : none.toBuilder().setInheritsDefault(!principal.equals(Principals.DEFAULT));
    for (var change : entry.ops()) {
      boolean isKnown = Set.of(IN, OUT).contains(change.key());
      if (!isKnown && change.remove()) {
        // A tool may remove each key that it does not set, and Kafka accepts that.
        continue;
      }
      if (!isKnown || (!change.remove() && !isRate(change.value()))) {
        throw Errors.INVALID_REQUEST.exception(
            "The quotas are "
                + IN
                + " and "
                + OUT
                + ", in whole bytes per second; see 'almadia quotas set' for others.");
      }
      KafkaForms.setRate(quota, change.key(), change.remove() ? 0 : (long) change.value());
    }
    boolean isEmpty = quota.clone().clearInheritsDefault().build().equals(none);
    if (own == null && !isEmpty) {
      Principals.checkNoSubject("user", principal).require();
    }
    if (validateOnly) {
      return CompletableFuture.completedFuture(quota);
    }
    return isEmpty
        ? context.invoke(
            AccessServiceGrpc.getDeleteQuotaMethod(),
            DeleteQuotaRequest.newBuilder().setPrincipal(principal).build())
        : context.invoke(
            AccessServiceGrpc.getSetQuotaMethod(),
            SetQuotaRequest.newBuilder().setQuota(quota).build());
  }

  private static boolean isRate(double value) {
    return value >= 1
        && value <= (double) Long.MAX_VALUE
        && DoubleMath.isMathematicalInteger(value);
  }

  private static AlterClientQuotasResponseData.EntryData resultOf(
      AlterClientQuotasRequestData.EntryData entry, ApiError error) {
    return new AlterClientQuotasResponseData.EntryData()
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message())
        .setEntity(
            entry.entity().stream()
                .map(one ->
                    new AlterClientQuotasResponseData.EntityData()
                        .setEntityType(one.entityType())
                        .setEntityName(one.entityName()))
                .toList());
  }
}
