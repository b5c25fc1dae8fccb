// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.transaction;

import com.google.common.primitives.Ints;
import dev.almadia.broker.core.ProducerDeletions;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.PageRules;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.Visibility;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.DecideRequest;
import dev.almadia.internal.v1.DecideResponse;
import dev.almadia.v1.DeleteTransactionalProducersRequest;
import dev.almadia.v1.DeleteTransactionalProducersResponse;
import dev.almadia.v1.ListTransactionalProducersRequest;
import dev.almadia.v1.ListTransactionalProducersResponse;
import dev.almadia.v1.ProducerToDelete;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Lists and deletes the named producers of transactions. Any thread; nothing blocks. */
record ProducerAdministration(BrokerContext broker, DecisionCalls calls) {
  /** A page has the producers of one coordinator. */
  CompletableFuture<ListTransactionalProducersResponse> list(
      ListTransactionalProducersRequest request, CallContext call) {
    String token = request.getPageToken();
    Integer first = Ints.tryParse(token.isEmpty() ? "0" : token);
    if (first == null || first < 0) {
      return Async.refused(PageRules.badToken(token));
    }
    return broker.metadataBarrier(call.deadline()).thenCompose(ok -> pageFrom(first, call));
  }

  private CompletableFuture<ListTransactionalProducersResponse> pageFrom(
      int number, CallContext call) {
    var page = ListTransactionalProducersResponse.newBuilder();
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    if (topic == null || number >= topic.partitions().size()) {
      return CompletableFuture.completedFuture(page.build());
    }
    var request = DecideRequest.newBuilder().setLog(topic.partitions().get(number).raftGroupId());
    return calls
        .decide(request.setProducers(true).build(), call)
        .thenCompose(answer -> {
          Visibility visible = broker.access().visibleTo(call.caller());
          answer.getProducersList().stream()
              .filter(one -> visible.seesProducer(one.getProducerId()))
              .forEach(page::addProducers);
          return page.getProducersCount() == 0
              ? pageFrom(number + 1, call)
              : CompletableFuture.completedFuture(
                  page.setNextPageToken(String.valueOf(number + 1)).build());
        });
  }

  CompletableFuture<DeleteTransactionalProducersResponse> delete(
      DeleteTransactionalProducersRequest request, CallContext call) {
    ProducerDeletions.check(request.getProducersList()).require();
    return broker
        .metadataBarrier(call.deadline())
        .thenCompose(ok -> deleteInCoordinators(request.getProducersList(), call))
        .thenApply(answers -> {
          var response = DeleteTransactionalProducersResponse.newBuilder();
          answers.forEach(answer -> response.mergeFrom(answer.getDeletion()));
          return response.build();
        });
  }

  private CompletableFuture<List<DecideResponse>> deleteInCoordinators(
      List<ProducerToDelete> producers, CallContext call) {
    TopicImage topic = broker.image().topic(TopicNames.GROUPS);
    if (topic == null) {
      return CompletableFuture.completedFuture(List.of());
    }
    Map<Long, List<ProducerToDelete>> byCoordinator =
        producers.stream()
            .collect(
                Collectors.groupingBy(
                    one -> DecisionCalls.coordinatorOf(topic, one.getProducerId()),
                    TreeMap::new,
                    Collectors.toList()));
    return Async.all(
        byCoordinator.entrySet().stream()
            .map(part -> {
              var request = DecideRequest.newBuilder().setLog(part.getKey());
              request.getDeleteProducersBuilder().addAllProducers(part.getValue());
              return calls.decide(request.build(), call);
            })
            .toList());
  }
}
