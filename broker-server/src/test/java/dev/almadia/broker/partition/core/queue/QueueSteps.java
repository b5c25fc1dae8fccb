// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.ChangeLaneJob;
import dev.almadia.internal.v1.ListLaneJobs;
import dev.almadia.internal.v1.QueueChange;
import dev.almadia.internal.v1.QueueOrigin;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Record;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.SettleResult;
import dev.almadia.v1.Settlement;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Runs the steps of one queue in one partition, in virtual time. */
abstract class QueueSteps {
  static final long PARTITION = 1024;
  static final TransactionHandle TRANSACTION =
      TransactionHandle.newBuilder().setId(TransactionId.of(9, 16, 1).toString()).build();

  final QueueTable table = new QueueTable();
  final QueueConfig.Builder config = QueueConfig.newBuilder().setLeaseMs(1_000);
  final NavigableMap<Long, LeasedRecord> log = new TreeMap<>();
  QueueLeader leader;
  long nowMs = 1;
  final TopicConfig.Builder topicConfig = TopicConfig.newBuilder();
  long startOffset;
  long index;
  boolean isUpgraded = true;
  int parkedMax = QueueLeader.PARKED_MAX;

  void failOver() {
    table.restore(table.state());
    leader = null;
  }

  List<OpenJob> list(ListJobsRequest.Builder request) {
    ListLaneJobs call = ListLaneJobs.newBuilder().setRequest(request.setPageSize(9)).build();
    return step(draft -> new JobListing(draft.queue, draft.facts).page(call).getJobsList());
  }

  /** Returns the state before, or the error's message. */
  String change(long offset, JobChange change) {
    ChangeLaneJob.Builder call = ChangeLaneJob.newBuilder().setPrincipal("key:ann");
    call.getRequestBuilder().setOffset(offset).setChange(change);
    Decision<OpenJob> before = step(draft -> draft.change(call.build()));
    return before.isRefused() ? before.error().message() : before.value().getState().name();
  }

  void produce(String... keys) {
    Stream.of(keys)
        .forEach(key -> append(Record.newBuilder().setKey(ByteString.copyFromUtf8(key))));
  }

  void append(Record.Builder record) {
    log.put(
        (long) log.size(),
        LeasedRecord.newBuilder().setOffset(log.size()).setRecord(record).build());
  }

  List<Long> offsetsAfter(long passedMs) {
    nowMs += passedMs;
    return receive(9).stream().map(LeasedRecord::getOffset).toList();
  }

  List<LeasedRecord> receive(int most) {
    return receive(ReceiveRequest.newBuilder().setMaxRecords(most)).getRecordsList();
  }

  ReceiveResponse receive(ReceiveRequest.Builder call) {
    return step(draft -> {
      draft.expire();
      return new Leasing(draft, offset -> log.ceilingEntry(offset).getValue())
          .lease(call.setMaxBytes(1 << 20).build());
    });
  }

  String settle(LeasedRecord record, SettleAction action) {
    return settle(record, action, null);
  }

  /** Returns the outcome, or the cause of a lost lease. */
  String settle(LeasedRecord record, SettleAction action, TransactionHandle transaction) {
    return settleWith(record, Settlement.newBuilder().setAction(action), transaction);
  }

  String settleWith(
      LeasedRecord record, Settlement.Builder settlement, TransactionHandle transaction) {
    LeaseToken token = LeaseToken.decode(record.getLease(), LeaseToken.scopeOf("g", "t")).value();
    SettleResult result = step(draft -> draft.settle(token, settlement.build(), transaction));
    return result
        .getFailure()
        .getMetadataOrDefault("cause", result.getOutcome().name().replace("WRITE_OUTCOME_", ""));
  }

  QueueStats stats() {
    return step(StepDraft::report).getStats();
  }

  <R> R step(Function<StepDraft, R> work) {
    var partition =
        new PartitionImage(
            0, PARTITION, List.of(1), List.of(), new TreeMap<>(), List.of(), List.of(1), 0, true);
    var queue =
        new QueueImage(
            StoredQueueGroup.newBuilder().setGroup("g").setConfig(config).build(),
            StoredQueue.newBuilder()
                .setId(7)
                .setOrigin(QueueOrigin.newBuilder().setCopied(topicConfig.hasMirroredFrom()))
                .build(),
            new TopicImage(
                "t",
                1,
                1,
                topicConfig.build(),
                Map.of(),
                List.of(partition),
                1,
                1,
                0,
                "",
                List.of()));
    var facts =
        new QueueFacts(
            queue,
            0,
            queue.config(),
            queue.config().getMaxOpen(),
            isUpgraded ? parkedMax : 0,
            isUpgraded,
            isUpgraded,
            startOffset,
            log.lastKey() + 1,
            nowMs,
            nowMs);
    leader = leader == null ? new QueueLeader(table, facts) : leader;
    StepDraft draft = new StepDraft(leader, table, facts, id -> Decision.ok());
    R result = work.apply(draft);
    QueueChange change = draft.end();
    if (change != null) {
      table.reached(++index, facts.endOffset());
      table.apply(change);
    }
    return result;
  }
}
