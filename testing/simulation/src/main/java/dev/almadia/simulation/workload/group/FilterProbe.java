// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import com.google.protobuf.ByteString;
import dev.almadia.history.Seen;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.Records;
import dev.almadia.v1.CommitResult;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.CreateTopicResponse;
import dev.almadia.v1.Earliest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.SessionOffset;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks commits behind a filter. A member commits the offset after its last record, as clients do.
 * The commit must also cover the filtered records that follow, because some clients release a
 * partition only when all of it is committed.
 */
public final class FilterProbe implements ConsumeCall.Listener {
  private static final String TOPIC = "fresh-filter";
  private static final String WANTED = "a";
  private static final List<Filter> FILTERS =
      List.of(
          Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8(WANTED)).build(),
          Filter.newBuilder().setText(WANTED).build());
  private static final long DEADLINE_MILLIS = 5_000;

  /** Other probes check that groups serve, so this one gives up after this time. */
  private static final long PATIENCE_MILLIS = 15_000;

  private final Caller caller;
  private final List<Integer> brokers;
  private @Nullable ConsumeCall call;
  private long wantedOffset;
  private boolean done;

  /**
   * Creates the probe.
   *
   * @param brokers healthy ones
   */
  public FilterProbe(Caller caller, List<Integer> brokers) {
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
        Topic.newBuilder().setTopic(TOPIC).setPartitions(1).setReplicationFactor(1).build();
    caller.<TopicServiceGrpc.TopicServiceStub, CreateTopicResponse>call(
        ask("CreateTopic"),
        TopicServiceGrpc::newStub,
        (stub, out) ->
            stub.createTopic(CreateTopicRequest.newBuilder().setTopic(wanted).build(), out),
        response -> write(),
        problem -> done = true);
  }

  private void write() {
    RecordSet.Builder records = RecordSet.newBuilder();
    for (String key : List.of("b", WANTED, "b", "b")) {
      records.addRecords(Record.newBuilder().setKey(ByteString.copyFromUtf8(key)));
    }
    ProduceRequest request =
        ProduceRequest.newBuilder()
            .setTopic(TOPIC)
            .setPartition(0)
            .setBatch(RecordBatch.newBuilder().setRecords(records))
            .build();
    caller.<ProducerServiceGrpc.ProducerServiceStub, ProduceResponse>call(
        ask("Produce"),
        ProducerServiceGrpc::newStub,
        (stub, out) -> stub.produce(request, out),
        response -> join(),
        problem -> done = true);
  }

  private void join() {
    ConsumeCall opened = new ConsumeCall(caller, caller.random().pick(brokers), 0, this);
    call = opened;
    opened.open(
        ConsumeOpen.newBuilder()
            .setGroup(TOPIC)
            .addTopics(TOPIC)
            .setInitialPosition(Position.newBuilder().setEarliest(Earliest.getDefaultInstance()))
            .setFilter(caller.random().pick(FILTERS))
            .setProgressIntervalMs(1_000)
            // A paced member's first message would end at the wanted record.
            .setPartitionCreditBytes(1 << 20)
            .build());
    opened.grant(ConsumeCredit.newBuilder().setRecords(10));
    var _ = caller.process().afterMillis(PATIENCE_MILLIS, this::leave);
  }

  private void leave() {
    ConsumeCall open = call;
    if (open != null && !done) {
      done = true;
      open.leave();
    }
  }

  @Override
  public void received(ConsumeResponse message, String where) {
    if (message.hasRecords()) {
      commit(message.getRecords());
    } else if (message.hasCommitted()) {
      CommitResult result = message.getCommitted().getResults(0);
      if (!result.hasFailure() && result.getCommittedOffset() < wantedOffset) {
        caller
            .world()
            .responseChecks()
            .broken(
                "G8",
                "who has processed what a filter let pass is behind what it left out",
                where + ": committed " + result.getCommittedOffset() + " of " + wantedOffset);
      }
      leave();
    }
  }

  private void commit(ConsumeRecords message) {
    ConsumeCall open = call;
    List<Seen> records = Records.seen(message.getBatchesList(), 0);
    if (open == null || records.isEmpty()) {
      return;
    }
    wantedOffset = message.getNextOffset();
    long last = message.getBatches(message.getBatchesCount() - 1).getFirstOffset();
    open.commit(
        ConsumeCommit.newBuilder()
            .setCommitId(1)
            .addOffsets(
                SessionOffset.newBuilder()
                    .setPartitionSessionId(message.getPartitionSessionId())
                    .setNextOffset(last + 1))
            .build());
  }

  @Override
  public void ended(@Nullable CallError problem) {
    done = true;
  }
}
