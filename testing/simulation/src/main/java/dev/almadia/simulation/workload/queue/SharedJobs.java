// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.history.Admin;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Recorder;
import dev.almadia.history.check.Checks;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The jobs of a topic that other clients write too. The history does not know their records, so the
 * committed logs say what a queue must deliver.
 */
final class SharedJobs {
  /** With key order and slow links, each job takes several round trips. */
  private static final long JOB_MILLIS = 300;

  final WorkloadTopic topic;
  final Recorder recorder;
  private final List<LeasedRecord> deliveries = new ArrayList<>();

  SharedJobs(WorkloadTopic topic) {
    this.topic = topic;
    this.recorder = new Recorder(topic.world()::nowNanos);
  }

  KnownTopic known() {
    TopicImage image = topic.image();
    return new KnownTopic(
        Topic.newBuilder()
            .setTopic(image.name())
            .setTopicId(image.topicId())
            .setPartitions(image.partitions().size())
            .build());
  }

  /** The other writers do not wait for the workers, so the backlog can be the whole log. */
  long drainMillis() {
    return JOB_MILLIS * topic.logs().stream().mapToLong(log -> log.records().endOffset()).sum();
  }

  void delivered(LeasedRecord leased) {
    deliveries.add(leased);
  }

  void deadLettered(int partition, long offset, Record letter) {
    SegmentLedger log = topic.log(partition);
    boolean isRight =
        QueueWorld.header(letter, "almadia-record-omitted").isEmpty()
            ? isAt(partition, offset, letter)
            : offset < log.startOffset() || !log.records().isReadable(offset);
    demand(isRight, "a dead letter has its record", partition, offset);
  }

  private boolean isAt(int partition, long offset, Record got) {
    RecordLedger log = topic.log(partition).records();
    return offset < log.endOffset()
        && log.fateOf(offset) == RecordLedger.Fate.COMMITTED
        && log.at(offset).record().getKey().equals(got.getKey())
        && log.at(offset).record().getValue().equals(got.getValue());
  }

  private void demand(boolean holds, String rule, int partition, long offset) {
    if (!holds) {
      topic
          .world()
          .responseChecks()
          .broken("G16", rule, topic.name() + "/" + partition + " offset " + offset);
    }
  }

  /** Returns false after a violation. */
  boolean judge(Caller caller) {
    topic.noteIf(!deliveries.isEmpty(), Trait.QUEUES);
    for (LeasedRecord one : deliveries) {
      demand(
          isAt(one.getPartition(), one.getOffset(), one.getRecord()),
          "a queue delivers only committed records",
          one.getPartition(),
          one.getOffset());
    }
    for (PartitionImage image : topic.image().partitions()) {
      int number = image.partition();
      var _ =
          recorder.begin(
              caller.client(),
              0,
              call -> Admin.trim(call, known().partition(number), topic.log(number).startOffset()));
    }
    Checks.ofQueues(recorder.history(), this::gaps)
        .forEach(
            one -> topic.world().responseChecks().broken(one.guarantee(), one.name(), one.text()));
    return topic.cluster().world().violations().first() == null;
  }

  private Set<Long> gaps(PartitionId partition) {
    RecordLedger log = topic.log(partition.partition()).records();
    return LongStream.range(0, log.endOffset())
        .filter(offset -> !log.isReadable(offset))
        .boxed()
        .collect(Collectors.toSet());
  }
}
