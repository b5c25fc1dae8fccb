// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.history.Admin;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.QueueCall;
import dev.almadia.history.QueueCall.Change;
import dev.almadia.history.QueueCall.Figures;
import dev.almadia.history.QueueCall.Redrive;
import dev.almadia.history.QueueCall.Result;
import dev.almadia.history.QueueCall.Totals;
import dev.almadia.history.Recorder;
import dev.almadia.history.Value;
import dev.almadia.internal.v1.QueueStart;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.produce.RecordMaker;
import dev.almadia.v1.ChangeJobRequest;
import dev.almadia.v1.DeadLetter;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.JobChange;
import dev.almadia.v1.Latest;
import dev.almadia.v1.ListDeadLettersRequest;
import dev.almadia.v1.ListJobsRequest;
import dev.almadia.v1.OpenJob;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.Record;
import dev.almadia.v1.RedriveOutcome;
import dev.almadia.v1.RedriveRequest;
import dev.almadia.v1.ResetQueueRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateQueueGroupRequest;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes jobs, reads figures, changes jobs, and redrives, trims, resets, pauses and grows the
 * queues.
 */
final class QueueOperator {
  private static final long STEP_MILLIS = 400;
  private static final int PARTITIONS_MAX = 3;
  private static final int DUE_MILLIS_MAX = 2_500;

  /** Writes wait beyond this backlog, so that a queue with a tiny max_open drains in time. */
  private static final int BACKLOG_MAX = 60;

  /** Redrives, trims and resets choose among so many of the newest records. */
  private static final int RECENT = 25;

  private final QueueWorld world;
  private final Caller caller;
  private final SimRandom random;
  private final RecordMaker maker;
  private final int keys;
  private final Map<String, Long> backlogs = new TreeMap<>();

  QueueOperator(QueueWorld world, Caller caller) {
    this.world = world;
    this.caller = caller;
    this.random = caller.random();
    this.maker = new RecordMaker(caller.process(), caller.client());
    this.keys = random.pick(List.of(2, 5, 20));
  }

  void start() {
    new Pace(caller, world.options.pauseMillis(), this::write).start();
    new Pace(caller, STEP_MILLIS, this::step).start();
  }

  private void write() {
    if (backlogs.values().stream().anyMatch(backlog -> backlog > BACKLOG_MAX)) {
      return;
    }
    PartitionId partition = anyPartition();
    List<Value> values =
        Stream.generate(() -> maker.next(world.jobs)).limit(random.between(1, 4)).toList();
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(partition.topic()).setPartition(partition.partition());
    values.forEach(value -> request.getBatchBuilder().getRecordsBuilder().addRecords(job(value)));
    var begun =
        world.recorder.begin(
            caller.client(),
            0,
            call -> Produce.begun(call, partition, values, Produce.Sending.ONCE));
    call(
        ProducerServiceGrpc.getProduceMethod(),
        request.build(),
        answer -> {
          PartitionResult result = answer.getResults(0);
          if (!result.hasFailure()) {
            // The figures of a queue end at the oldest open Kafka transaction.
            if (world.shared == null
                || result.getFirstOffset()
                    < world.shared.topic.log(partition.partition()).records().stableEnd()) {
              begun.complete(sent -> sent.applied(result.getFirstOffset()));
            }
            world.clients.acknowledged(partition, result.getFirstOffset(), values.size());
            world.count("produce", Result.APPLIED);
          }
        });
  }

  private Record.Builder job(Value value) {
    Record.Builder record = maker.record(value, world.jobs);
    if (random.chance(0.8)) {
      record.setKey(ByteString.copyFromUtf8("key-" + random.below(keys)));
    }
    if (random.chance(0.15)) {
      long dueMillis = caller.process().wallMillis() + random.below(DUE_MILLIS_MAX);
      record
          .addHeadersBuilder()
          .setKey(QueueWorld.DELIVER_AT)
          .setValue(ByteString.copyFromUtf8(Long.toString(dueMillis)));
    }
    return world.shared == null ? record : world.shared.topic.withSchema(record);
  }

  private PartitionId anyPartition() {
    return world.jobs.partition(random.below(world.jobs.partitions()));
  }

  private void step() {
    QueueWorld.Group group = random.pick(world.groups);
    PartitionId partition = anyPartition();
    long offset = Math.max(0, world.clients.acknowledgedEnd(partition) - random.below(RECENT));
    if (random.chance(0.35)) {
      inspect(group, isDrained -> {});
    } else if (world.shared == null
        && random.chance(0.04)
        && world.jobs.partitions() < PARTITIONS_MAX) {
      grow(world.jobs.partitions() + 1);
    } else if (random.chance(0.03)) {
      setPaused(group, true);
      caller.process().afterMillis(STEP_MILLIS, () -> setPaused(group, false));
    } else if (world.options.trims() && random.chance(0.25)) {
      trim(partition, offset);
    } else if (!group.isReset() && random.chance(0.4)) {
      call(
          QueueServiceGrpc.getListJobsMethod(),
          ListJobsRequest.newBuilder()
              .setGroup(group.name())
              .setTopic(world.jobs.name())
              .setPartition(partition.partition())
              .setPageSize(RECENT)
              .build(),
          page -> {
            if (page.getJobsCount() > 0 && !world.clients.isStopping()) {
              // The history takes a release for no redrive, and any job may be kept by then.
              change(
                  group,
                  random.pick(page.getJobsList()),
                  random.chance(0.3) || QueueImage.keepsDead(group.config()));
            }
          });
    } else if (!group.isReset()) {
      redrive(group, partition.partition(), offset, result -> {});
    } else if (random.chance(0.4)) {
      reset(group, partition.partition(), offset);
    }
  }

  /** Without an answer, the new partition gets no records. */
  private void grow(int partitions) {
    call(
        TopicServiceGrpc.getUpdateTopicMethod(),
        UpdateTopicRequest.newBuilder()
            .setTopic(Topic.newBuilder().setTopic(world.jobs.name()).setPartitions(partitions))
            .setUpdateMask(FieldMask.newBuilder().addPaths("partitions"))
            .build(),
        grown -> {
          if (grown.getTopic().getPartitions() > world.jobs.partitions()) {
            world.jobs = new KnownTopic(grown.getTopic());
            world.count("growth", Result.APPLIED);
          }
        });
  }

  private void setPaused(QueueWorld.Group group, boolean isPaused) {
    call(
        QueueServiceGrpc.getUpdateQueueGroupMethod(),
        UpdateQueueGroupRequest.newBuilder()
            .setGroup(group.name())
            .setConfig(QueueConfig.newBuilder().setPaused(isPaused))
            .build(),
        answer -> world.count("update", Result.APPLIED));
  }

  private void trim(PartitionId partition, long offset) {
    var _ = world.recorder.begin(caller.client(), 0, call -> Admin.trim(call, partition, offset));
    call(
        TopicServiceGrpc.getTrimPartitionMethod(),
        TrimPartitionRequest.newBuilder()
            .setTopic(partition.topic())
            .setPartition(partition.partition())
            .setBeforeOffset(offset)
            .build(),
        answer -> world.count("trim", Result.APPLIED));
  }

  private void reset(QueueWorld.Group group, int partition, long offset) {
    ResetQueueRequest.Builder request =
        ResetQueueRequest.newBuilder().setGroup(group.name()).setTopic(world.jobs.name());
    if (random.chance(0.5)) {
      request.putOffsets(partition, offset);
    } else {
      request.getPositionBuilder().setLatest(Latest.getDefaultInstance());
    }
    call(
        QueueServiceGrpc.getResetQueueMethod(),
        request.build(),
        answer -> world.count("reset", Result.APPLIED));
  }

  private void change(QueueWorld.Group group, OpenJob job, boolean rejects) {
    int partition = job.getPartition();
    var begun =
        world.begin(
            caller,
            queueOf(group, partition),
            partition,
            new Change(job.getOffset(), rejects, Result.UNKNOWN));
    Consumer<Result> ended =
        result -> {
          begun.complete(call -> call.answered(new Change(job.getOffset(), rejects, result)));
          world.count("change", result);
        };
    world.call(
        caller,
        QueueServiceGrpc.getChangeJobMethod(),
        ChangeJobRequest.newBuilder()
            .setGroup(group.name())
            .setTopic(world.jobs.name())
            .setPartition(partition)
            .setOffset(job.getOffset())
            .setChange(rejects ? JobChange.JOB_CHANGE_REJECT : JobChange.JOB_CHANGE_RELEASE)
            .build(),
        answer -> ended.accept(Result.APPLIED),
        problem -> ended.accept(QueueWorld.resultOf(problem)));
  }

  private void redrive(QueueWorld.Group group, int partition, long offset, Consumer<Result> then) {
    var begun =
        world.begin(
            caller, queueOf(group, partition), partition, new Redrive(offset, Result.UNKNOWN));
    Consumer<Result> ended =
        result -> {
          // A kept job is in no total, so its redrive adds nothing to their sum.
          boolean mayBeKept = result == Result.APPLIED && QueueImage.keepsDead(group.config());
          begun.complete(
              call -> call.answered(new Redrive(offset, mayBeKept ? Result.UNKNOWN : result)));
          world.count("redrive", result);
          then.accept(result);
        };
    world.call(
        caller,
        QueueServiceGrpc.getRedriveMethod(),
        RedriveRequest.newBuilder()
            .setGroup(group.name())
            .setTopic(world.jobs.name())
            .setPartition(partition)
            .addOffsets(offset)
            .build(),
        answer ->
            ended.accept(
                answer.getOutcomes(0) == RedriveOutcome.REDRIVE_OUTCOME_REOPENED
                    ? Result.APPLIED
                    : Result.NOT_APPLIED),
        problem -> ended.accept(QueueWorld.resultOf(problem)));
  }

  /**
   * Redrives the job of the oldest pending letter by its offset, and checks that the letter is
   * done. The cluster must be healed, because two brokers that cannot reach each other overwrite
   * marks.
   */
  void redriveFirstLetter(QueueWorld.Group group, Consumer<Boolean> ended) {
    firstLetter(
        group,
        ended,
        letter ->
            redrive(
                group,
                letter.getPartition(),
                letter.getOffset(),
                result -> {
                  if (result != Result.APPLIED) {
                    ended.accept(result == Result.NOT_APPLIED);
                    return;
                  }
                  firstLetter(
                      group,
                      ended,
                      next -> {
                        if (next.getId().equals(letter.getId())) {
                          world
                              .clients
                              .responseChecks()
                              .broken(
                                  "G16",
                                  "a redriven job has no pending letter",
                                  "letter " + next.getId().getOffset() + " stays");
                        }
                        ended.accept(true);
                      });
                }));
  }

  /** Ends the attempt if the list has no letter, or cannot be read. */
  private void firstLetter(
      QueueWorld.Group group, Consumer<Boolean> ended, Consumer<DeadLetter> found) {
    world.call(
        caller,
        QueueServiceGrpc.getListDeadLettersMethod(),
        ListDeadLettersRequest.newBuilder().setGroup(group.name()).setPageSize(1).build(),
        page ->
            page.getDeadLettersList().stream()
                .findFirst()
                .ifPresentOrElse(found, () -> ended.accept(true)),
        problem -> ended.accept(false));
  }

  /** Records a group's figures, ends its pause, and tells whether it is drained. */
  void inspect(QueueWorld.Group group, Consumer<Boolean> ended) {
    boolean isLast = world.isOver;
    if (world.shared != null) {
      world.jobs = world.shared.known();
    }
    // Figures do not say which reset they follow.
    List<Recorder.Begun<QueueCall>> begun =
        IntStream.range(0, group.isReset() && !isLast ? 0 : world.jobs.partitions())
            .mapToObj(partition ->
                world.begin(caller, queueOf(group, partition), partition, Figures.NONE))
            .toList();
    world.call(
        caller,
        QueueServiceGrpc.getGetQueueGroupMethod(),
        GetQueueGroupRequest.newBuilder().setGroup(group.name()).build(),
        answer -> {
          QueueInfo queue = answer.getGroup().getQueues(0);
          for (QueuePartition one : queue.getPartitionsList()) {
            if (!one.hasFailure() && one.getPartition() < begun.size()) {
              begun.get(one.getPartition()).complete(call -> call.answered(figuresOf(one, isLast)));
              world.clients.counts().add("queue figures", "ok");
            }
          }
          if (answer.getGroup().getConfig().getPaused()) {
            setPaused(group, false);
          }
          backlogs.put(group.name(), queue.getStats().getBacklog());
          if (!world.healthy.isEmpty()) {
            world.lastProblem = answer.toString().replaceAll("\\s+", " ");
          }
          ended.accept(
              queue.getStats().getBacklog() == 0
                  && queue.getUnavailablePartitions() == 0
                  && queue.getPartitionsCount() >= world.jobs.partitions());
        },
        problem -> ended.accept(false));
  }

  private String queueOf(QueueWorld.Group group, int partition) {
    QueueStart start = QueueStart.getDefaultInstance();
    String queue = group.name();
    if (group.isReset() || world.shared != null) {
      MetadataImage image = Objects.requireNonNull(world.cluster).image();
      start =
          Objects.requireNonNull(QueueImage.find(image, group.name(), world.jobs.name()))
              .start(partition);
      queue = group.isReset() ? group.queue(start.getId()) : queue;
    }
    world.lanes.put(new QueueWorld.Lane(group, queue, partition), start.getOffset());
    return queue;
  }

  private static Figures figuresOf(QueuePartition partition, boolean isLast) {
    QueueStats stats = partition.getStats();
    return new Figures(
        partition.getEndOffset(),
        stats.getBacklog(),
        new Totals(
            stats.getAccepted(),
            stats.getDeadLettered(),
            stats.getDiscarded() + stats.getKept(),
            stats.getLost()),
        isLast && stats.getBacklog() == 0);
  }

  private <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Consumer<R> got) {
    world.call(caller, method, request, got, problem -> {});
  }
}
