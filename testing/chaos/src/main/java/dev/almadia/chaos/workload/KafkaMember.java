// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.history.AssignmentId;
import dev.almadia.history.Commit;
import dev.almadia.history.Outcome;
import dev.almadia.history.Ownership;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Read;
import dev.almadia.history.Recorder;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.jspecify.annotations.Nullable;

/**
 * One life of a Kafka consumer in a group. Each generation assigns all partitions anew, so it is
 * the tenure in the history. One thread.
 *
 * <p>Kafka's commits may move an offset back, so a late one could undo a later one of the same
 * generation. The member therefore has one commit in flight, never repeats it, and leaves after an
 * unknown outcome.
 */
final class KafkaMember implements ConsumerRebalanceListener {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration CALL = Duration.ofSeconds(5);
  private static final long COMMIT_PAUSE_NANOS = 300_000_000;
  private static final Ownership.Terms AT_LEAST_ONCE = new Ownership.Terms(false, true);

  /**
   * The members of a group share this state.
   *
   * @param partitions those of the group's topic, in order
   * @param committed by partition, the highest offset that a member knows to be committed
   */
  record Group(String name, List<PartitionId> partitions, AtomicLongArray committed) {}

  /** An assigned partition. */
  private static final class Assigned {
    private final PartitionId partition;
    private final AssignmentId tenure;
    private final long session;
    private long nextOffset;

    private Assigned(PartitionId partition, AssignmentId tenure, long session, long nextOffset) {
      this.partition = partition;
      this.tenure = tenure;
      this.session = session;
      this.nextOffset = nextOffset;
    }
  }

  private final ClientThreads threads;
  private final int client;
  private final Group group;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<TopicPartition, Assigned> assigned = new HashMap<>();
  private long lastCommitNanos = System.nanoTime();
  private boolean isCommitting;
  private boolean mustLeave;

  KafkaMember(WorkloadContext context, ClientThreads threads, int client, Group group) {
    this.threads = threads;
    this.client = client;
    this.group = group;
    this.consumer = KafkaClients.consumer(context, group.name());
  }

  /** Joins, reads and commits for at most so long, and leaves. */
  void live(Duration life) {
    long endNanos = System.nanoTime() + life.toNanos();
    try {
      consumer.subscribe(List.of(group.partitions().get(0).topic()), this);
      // A member that left in the middle of its join would hold up the group until it expired.
      while (!threads.isStopping()
          && !mustLeave
          && (assigned.isEmpty() || System.nanoTime() - endNanos < 0)) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        records.partitions().forEach(source -> read(source, records.records(source)));
        commitIfDue();
      }
    } catch (KafkaException e) {
      failed(e);
      ClientThreads.pause(POLL.toMillis());
    } finally {
      consumer.close(CloseOptions.timeout(CALL));
    }
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> sources) {
    AssignmentId tenure =
        new AssignmentId(group.name(), consumer.groupMetadata().generationId(), 0);
    long joinedNanos = System.nanoTime();
    for (TopicPartition source : sources) {
      PartitionId partition = group.partitions().get(source.partition());
      long start = consumer.position(source, CALL);
      long session = threads.newSession();
      threads
          .recorder()
          .begin(
              client,
              session,
              call -> new Ownership(call, partition, tenure, joinedNanos, start, AT_LEAST_ONCE))
          .complete(ownership -> ownership);
      // An empty read, which tells the checkers where the session's records must begin.
      Assigned mine = new Assigned(partition, tenure, session, start);
      record(mine, start, List.of());
      assigned.put(source, mine);
      group.committed().accumulateAndGet(source.partition(), start, Math::max);
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> sources) {
    sources.forEach(assigned::remove);
  }

  private void read(TopicPartition source, List<ConsumerRecord<byte[], byte[]>> records) {
    Assigned mine = Objects.requireNonNull(assigned.get(source), "records without an assignment");
    mine.nextOffset = records.get(records.size() - 1).offset() + 1;
    record(
        mine,
        Read.ON,
        records.stream()
            .map(record -> new Seen(record.offset(), Value.decode(record.value())))
            .toList());
  }

  private void record(Assigned mine, long from, List<Seen> records) {
    threads
        .recorder()
        .begin(
            client,
            mine.session,
            call -> Read.begun(call, mine.partition, Read.Kind.SUBSCRIBE, from))
        .complete(read -> read.answered(new Read.Answer(records, mine.nextOffset, -1, -1, 0)));
  }

  private void commitIfDue() {
    if (isCommitting
        || mustLeave
        || assigned.isEmpty()
        || System.nanoTime() - lastCommitNanos < COMMIT_PAUSE_NANOS) {
      return;
    }
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    List<Recorder.Begun<Commit>> begun = new ArrayList<>();
    assigned.forEach((source, mine) -> {
      offsets.put(source, new OffsetAndMetadata(mine.nextOffset));
      begun.add(
          threads
              .recorder()
              .begin(
                  client,
                  mine.session,
                  call ->
                      Commit.begun(
                          call, mine.partition, mine.tenure, Commit.Kind.COMMIT, mine.nextOffset)));
    });
    isCommitting = true;
    lastCommitNanos = System.nanoTime();
    consumer.commitAsync(offsets, (_, error) -> committed(begun, error));
  }

  private void committed(List<Recorder.Begun<Commit>> begun, @Nullable Exception error) {
    isCommitting = false;
    if (error == null) {
      begun.forEach(one -> one.complete(this::applied));
    } else if (error instanceof CommitFailedException
        || error instanceof RebalanceInProgressException) {
      begun.forEach(one -> one.complete(commit -> commit.failed(Outcome.NOT_APPLIED)));
    } else {
      begun.forEach(one -> one.complete(commit -> commit.failed(Outcome.UNKNOWN)));
      failed(error);
    }
  }

  private Commit applied(Commit commit) {
    group.committed().accumulateAndGet(commit.partition().partition(), commit.offset(), Math::max);
    return commit.applied(commit.offset());
  }

  private void failed(Exception error) {
    mustLeave = true;
    if (!KafkaClients.mayPass(error)) {
      threads.broken(
          "G12",
          "Kafka's consumer gets only retriable errors",
          error + ", caused by " + error.getCause());
    }
  }
}
