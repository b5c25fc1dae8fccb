// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the three idempotent clients share: a producer id, its sequences in each topic, and the
 * unary Produce call.
 */
final class IdempotentProducer {
  private static final List<Long> DEADLINES_MILLIS = List.of(50L, 300L, 2_000L, 10_000L);

  final String id;
  final long session;
  private final Caller caller;
  private final String kind;
  private final InFlightBatch.Choice choice;
  private final boolean requiresAllParts;
  private final RecordMaker maker;

  /** By topic id. */
  final SortedMap<Long, SequenceTracker> numberings = new TreeMap<>();

  /** Creates a producer whose operations are counted under this kind. */
  IdempotentProducer(Caller caller, String kind, InFlightBatch.Choice choice) {
    this(caller, kind, choice, false);
  }

  IdempotentProducer(
      Caller caller, String kind, InFlightBatch.Choice choice, boolean requiresAllParts) {
    this.caller = caller;
    this.kind = kind;
    this.choice = choice;
    this.requiresAllParts = requiresAllParts;
    this.maker = new RecordMaker(caller.process(), caller.client());
    this.session = caller.world().newSession();
    this.id = "producer-" + caller.client();
  }

  SequenceTracker numbering(KnownTopic topic) {
    return numberings.computeIfAbsent(
        topic.topicId(), _ -> new SequenceTracker(caller, topic, id, choice));
  }

  InFlightBatch newBatch(SequenceTracker numbering) {
    return newBatch(numbering, numbering.anyPartition());
  }

  InFlightBatch newBatch(SequenceTracker numbering, int partition) {
    return numbering.begin(maker, kind, partition, session);
  }

  /**
   * Sends a batch once.
   *
   * @param done gets the problem, or null if the batch was acknowledged, and a description of the
   *     call
   */
  void produce(
      InFlightBatch batch,
      long epoch,
      IntSupplier broker,
      BiConsumer<@Nullable CallError, String> done) {
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder()
            .setTopic(batch.topic().name())
            .setBatch(batch.batch())
            .setProducerId(id)
            .setProducerEpoch(epoch)
            .setFirstSequence(batch.firstSequence());
    if (!requiresAllParts) {
      request.setRequireAllParts(false);
    }
    Integer named = batch.namedPartition();
    if (named != null) {
      request.setPartition(named);
    }
    long deadlineMillis = caller.random().pick(DEADLINES_MILLIS);
    Caller.Ask ask = new Caller.Ask("Produce", broker.getAsInt(), deadlineMillis, false);
    String where = caller.where(ask.method(), ask.broker());
    caller.<ProducerServiceGrpc.ProducerServiceStub, ProduceResponse>call(
        ask,
        ProducerServiceGrpc::newStub,
        (stub, out) -> stub.produce(request.build(), out),
        response -> {
          CallError ofPart = batch.answered(response.getResultsList(), where);
          // A caller that trusts the success goes on with its next batch, and this part is lost.
          if (ofPart != null && (requiresAllParts || ofPart.asksForResend())) {
            caller
                .world()
                .responseChecks()
                .broken(
                    "G1",
                    "an acknowledged batch is stored in all its parts",
                    where + ": " + ofPart);
          }
          done.accept(ofPart, where);
        },
        problem -> {
          batch.failed(problem);
          done.accept(problem, where);
        });
  }
}
