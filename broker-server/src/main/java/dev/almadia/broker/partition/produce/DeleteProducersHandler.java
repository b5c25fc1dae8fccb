// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.ProducerDeletions;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.DeleteInPartitionsRequest;
import dev.almadia.internal.v1.DeleteInPartitionsResponse;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.PartitionDeletion;
import dev.almadia.v1.DeleteProducersRequest;
import dev.almadia.v1.DeleteProducersResponse;
import dev.almadia.v1.ProducerToDelete;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Handles DeleteProducers in two rounds over all partitions. Any thread; nothing blocks.
 *
 * <p>The first round only checks. A producer that has written to one partition since it was listed
 * must stay in all of them, or it would repeat records when it resumes. The second round deletes
 * the others, and checks again.
 */
public final class DeleteProducersHandler {
  /** What any partition has done, by the producers' positions in a request. */
  private record Results(BitSet deleted, BitSet kept) {}

  private final Leaders leaders;
  private final LocalPartitions replicas;
  private final TopicLookup topics;

  public DeleteProducersHandler(Leaders leaders, LocalPartitions replicas, TopicLookup topics) {
    this.leaders = leaders;
    this.replicas = replicas;
    this.topics = topics;
  }

  /** Handles a client's call. */
  public CompletableFuture<DeleteProducersResponse> delete(
      DeleteProducersRequest request, CallContext call) {
    List<ProducerToDelete> asked = request.getProducersList();
    return Async.ifAccepted(
        check(asked),
        ok ->
            topics
                .find(request.getTopic(), call)
                .thenCompose(topic ->
                    new Round(topic, asked, true, call)
                        .run()
                        .thenCompose(checked -> deleteChecked(topic, asked, checked, call))));
  }

  private Decision<Ok> check(List<ProducerToDelete> producers) {
    Decision<Ok> verdict = ProducerDeletions.check(producers);
    for (ProducerToDelete one : producers) {
      verdict = verdict.then(ok -> checkName(one.getProducerId()));
    }
    return verdict;
  }

  private static Decision<Ok> checkName(String id) {
    return id.startsWith(ProducerClaim.TRANSIENT)
        ? Decision.refuse(
            Errors.invalid(
                "producer_id", id, "must not be transient; partitions forget those by themselves"))
        : ProducerClaim.checkId(id);
  }

  private CompletableFuture<DeleteProducersResponse> deleteChecked(
      TopicImage topic, List<ProducerToDelete> asked, Results checked, CallContext call) {
    DeleteProducersResponse.Builder response = DeleteProducersResponse.newBuilder();
    checked.kept.stream().forEach(item -> response.addKeptIds(asked.get(item).getProducerId()));
    List<ProducerToDelete> idle =
        checked.deleted.stream()
            .filter(item -> !checked.kept.get(item))
            .mapToObj(asked::get)
            .toList();
    if (idle.isEmpty()) {
      return CompletableFuture.completedFuture(response.build());
    }
    return new Round(topic, idle, false, call)
        .run()
        .thenApply(results -> {
          for (int item = 0; item < idle.size(); item++) {
            String id = idle.get(item).getProducerId();
            if (!results.kept.get(item)) {
              response.addDeletedIds(id);
            } else if (results.deleted.get(item)) {
              response.addPartlyDeletedIds(id);
            } else {
              response.addKeptIds(id);
            }
          }
          return response.build();
        });
  }

  /** Handles another broker's call for partitions that this broker leads. */
  public CompletableFuture<DeleteInPartitionsResponse> deleteHere(
      DeleteInPartitionsRequest request, CallContext call) {
    if (call.hop() != Hop.FORWARDED) {
      return Async.refused(Errors.invalid("partitions", "", "must be named by a broker"));
    }
    return Async.ifAccepted(
        ProducerDeletions.check(request.getProducersList()),
        ok ->
            deleteIn(request.getPartitionsList(), request)
                .thenApply(
                    all -> DeleteInPartitionsResponse.newBuilder().addAllResults(all).build()));
  }

  private CompletableFuture<List<PartitionDeletion>> deleteIn(
      List<Integer> partitions, DeleteInPartitionsRequest request) {
    return Async.all(partitions.stream().map(partition -> deleteIn(partition, request)).toList());
  }

  /**
   * The answer is empty if the partition is not led here or the proposal fails. The caller retries.
   */
  private CompletableFuture<PartitionDeletion> deleteIn(
      int partition, DeleteInPartitionsRequest request) {
    PartitionDeletion none = PartitionDeletion.getDefaultInstance();
    return leaders.router().route(request.getTopic(), partition, Hop.FORWARDED)
            instanceof Route.Local local
        ? Async.orElse(replicas.get(local.raftGroupId()).deleteProducers(request), none)
        : CompletableFuture.completedFuture(none);
  }

  /** One request to all partitions. */
  private final class Round implements LeaderFanOut.Steps<PartitionDeletion> {
    private final TopicImage topic;
    private final DeleteInPartitionsRequest request;
    private final CallContext call;

    Round(TopicImage topic, List<ProducerToDelete> producers, boolean isCheck, CallContext call) {
      this.topic = topic;
      this.call = call;
      request =
          DeleteInPartitionsRequest.newBuilder()
              .setTopic(topic.name())
              .addAllProducers(producers)
              .setCheckOnly(isCheck)
              .build();
    }

    /** Fails if a partition does not answer. */
    CompletableFuture<Results> run() {
      return LeaderFanOut.start(
              new LeaderFanOut.Asker(
                  leaders.broker(), Hop.PROXY, call.context(), leaders.budget(call.deadline())),
              topic.partitions().size(),
              this)
          .thenApply(answers -> {
            Results all = new Results(new BitSet(), new BitSet());
            for (Decision<PartitionDeletion> answer : answers) {
              all.deleted.or(BitSet.valueOf(answer.value().getDeleted().toByteArray()));
              all.kept.or(BitSet.valueOf(answer.value().getKept().toByteArray()));
            }
            return all;
          });
    }

    @Override
    public Route route(int partition) {
      return leaders.route(topic, partition, Hop.PROXY);
    }

    @Override
    public CompletableFuture<List<Decision<PartitionDeletion>>> runLocally(
        List<Integer> partitions) {
      return deleteIn(partitions, request).thenApply(all -> decisionsOf(partitions, all));
    }

    @Override
    public CompletableFuture<List<Decision<PartitionDeletion>>> forward(
        int brokerId, List<Integer> partitions) {
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic).onBehalfOf(call.caller()),
              OpeningServiceGrpc.getDeleteInPartitionsMethod(),
              request.toBuilder().addAllPartitions(partitions).build(),
              Forwarder.Effect.READ, // It is safe to repeat after a lost answer.
              call.deadline())
          .thenApply(answer -> decisionsOf(partitions, answer.getResultsList()));
    }

    private List<Decision<PartitionDeletion>> decisionsOf(
        List<Integer> partitions, List<PartitionDeletion> results) {
      return IntStream.range(0, Math.min(partitions.size(), results.size()))
          .<Decision<PartitionDeletion>>mapToObj(i ->
              results.get(i).getDone()
                  ? Decision.accept(results.get(i))
                  : Decision.refuse(noAnswer(partitions.get(i))))
          .toList();
    }

    @Override
    public BrokerError noAnswer(int partition) {
      return Errors.noLeader(topic.name(), partition);
    }
  }
}
