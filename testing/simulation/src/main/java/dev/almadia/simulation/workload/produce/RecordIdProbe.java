// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.WriteOutcome;
import java.util.List;

/**
 * Checks on a healed cluster that a record id is deduplicated during its window and free
 * afterwards. The check applies only while the same healthy broker leads, since other clocks may
 * stay wrong. A failed step ends the probe.
 */
public final class RecordIdProbe {
  private static final String TOPIC = "fresh-ids";
  private static final long DEADLINE_MILLIS = 5_000;
  private static final long WINDOW_MILLIS = 3_000;

  /** Clocks of client and broker differ by a few percent. */
  private static final long OVER_MILLIS = 2 * WINDOW_MILLIS;

  private static final int REPLICAS_MAX = 3;

  private final Caller caller;
  private final List<Integer> brokers;
  private boolean done;

  /**
   * Creates the probe.
   *
   * @param brokers healthy ones
   */
  public RecordIdProbe(Caller caller, List<Integer> brokers) {
    this.caller = caller;
    this.brokers = List.copyOf(brokers);
  }

  public boolean isDone() {
    return done;
  }

  private Caller.Ask ask(String method) {
    return new Caller.Ask(method, caller.random().pick(brokers), DEADLINE_MILLIS, false);
  }

  public void start() {
    Topic wanted =
        Topic.newBuilder()
            .setTopic(TOPIC)
            .setPartitions(1)
            .setReplicationFactor(Math.min(REPLICAS_MAX, caller.world().activeBrokers()))
            .setConfig(TopicConfig.newBuilder().setDedupWindowMs(WINDOW_MILLIS))
            .build();
    caller.<TopicServiceGrpc.TopicServiceStub, CreateTopicResponse>call(
        ask("CreateTopic"),
        TopicServiceGrpc::newStub,
        (stub, out) ->
            stub.createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build(), out),
        response -> send(this::sendAgain),
        problem -> done = true);
  }

  /** Hears what became of the record. */
  private interface Step {
    void got(PartitionResult result);
  }

  private void send(Step next) {
    ByteString text = ByteString.copyFromUtf8("fresh");
    Record record = Record.newBuilder().setValue(text).setRecordId(text).build();
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(TOPIC)
            .setBatch(
                RecordBatch.newBuilder().setRecords(RecordSet.newBuilder().addRecords(record)))
            .build();
    caller.<ProducerServiceGrpc.ProducerServiceStub, ProduceResponse>call(
        ask("Produce"),
        ProducerServiceGrpc::newStub,
        (stub, out) -> stub.produce(request, out),
        response -> next.got(response.getResults(0)),
        problem -> done = true);
  }

  private void sendAgain(PartitionResult first) {
    send(second -> {
      boolean isKnown =
          second.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE
              && second.getFirstOffset() == first.getFirstOffset();
      if (!isKnown) {
        judge("an id is known while its window lasts", first, second);
      }
      var _ = caller.process().afterMillis(OVER_MILLIS, () -> sendLater(first));
    });
  }

  private void sendLater(PartitionResult first) {
    send(third -> {
      if (third.getOutcome() != WriteOutcome.WRITE_OUTCOME_APPLIED) {
        judge("an id is free when its window is over", first, third);
      }
      done = true;
    });
  }

  private void judge(String rule, PartitionResult first, PartitionResult later) {
    int leader = first.getHint().getLeaderBrokerId();
    if (leader == later.getHint().getLeaderBrokerId() && brokers.contains(leader)) {
      String text = later.getOutcome() + " at " + later.getFirstOffset();
      String before = ", first " + first.getOutcome() + " at " + first.getFirstOffset();
      caller
          .world()
          .responseChecks()
          .broken("G6", rule, "broker " + leader + " said " + text + before);
    }
  }
}
