// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.base.Strings;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.TransactionalIdRecord;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Serves Kafka's transactional producers at the coordinators that this broker leads. It holds an
 * answer back until the markers that it rests on are written. Any thread; nothing blocks.
 */
final class KafkaDecider {
  private final BrokerContext broker;
  private final DecidingCoordinators coordinators;

  /**
   * By transactional id: its last transaction with confirmed markers. The log hears of that later.
   */
  private final Cache<String, String> delivered =
      CacheBuilder.newBuilder().maximumSize(FrozenLimits.TRANSACTIONAL_IDS_MAX).build();

  KafkaDecider(BrokerContext broker, DecidingCoordinators coordinators) {
    this.broker = broker;
    this.coordinators = coordinators;
  }

  CompletableFuture<KafkaTransactionResponse> decide(
      long log, KafkaTransactionRequest request, String principal, long waitMs) {
    if (!request.hasInit() && !request.hasAdd() && !request.hasEnd()) {
      return coordinators
          .readTable(log, table -> table.kafka().read(request))
          .thenApply(this::withDeliveries);
    }
    KafkaTransactionRequest command =
        request.toBuilder()
            .setLog(log)
            .setDeliveredId(Strings.nullToEmpty(delivered.getIfPresent(request.getName())))
            .build();
    return coordinators
        .actingFor(principal)
        .append(log, command)
        .thenCompose(response -> afterMarkers(command, response, broker.deadlineAfter(waitMs)));
  }

  private CompletableFuture<KafkaTransactionResponse> afterMarkers(
      KafkaTransactionRequest command, KafkaTransactionResponse response, Deadline until) {
    TransactionalIdRecord id = response.getId();
    GroupCode waiting = command.hasAdd() ? GroupCode.CONCURRENT_TRANSACTIONS : GroupCode.NONE;
    if (!id.getUndelivered()
        || response.getError() != waiting.number()
        || id.getTransactionId().equals(command.getDeliveredId())) {
      return CompletableFuture.completedFuture(response);
    }
    return coordinators
        .awaitApplied(
            command.getLog(), id.getTransactionId(), until.timeRemaining(TimeUnit.MILLISECONDS))
        .thenCompose(progress -> {
          if (progress.getPendingCount() > 0) {
            return CompletableFuture.completedFuture(
                response.toBuilder().setError(GroupCode.CONCURRENT_TRANSACTIONS.number()).build());
          }
          delivered.put(id.getName(), id.getTransactionId());
          return command.hasAdd()
              ? coordinators.append(
                  command.getLog(),
                  command.toBuilder().setDeliveredId(id.getTransactionId()).build())
              : CompletableFuture.completedFuture(response);
        });
  }

  private KafkaTransactionResponse withDeliveries(KafkaTransactionResponse response) {
    KafkaTransactionResponse.Builder known = response.toBuilder();
    for (TransactionalIdRecord.Builder id :
        response.hasId() ? List.of(known.getIdBuilder()) : known.getListedBuilderList()) {
      id.setUndelivered(
          id.getUndelivered()
              && !id.getTransactionId().equals(delivered.getIfPresent(id.getName())));
    }
    return known.build();
  }
}
