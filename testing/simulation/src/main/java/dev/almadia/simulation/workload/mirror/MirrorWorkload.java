// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.ResolveKafkaRequest;
import dev.almadia.raft.core.Entry;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.VerifyMirrorRequest;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A mirror follows a {@link SourceModel}. Clients read its topics, try to write to them, and commit
 * offsets, while an operator promotes some: as planned, too early, or by force.
 */
public final class MirrorWorkload implements Workload {
  private static final String NAME = "old";
  private static final String OWN_NOTE = "committed here";
  private static final long CALL_MILLIS = 2_000;
  private static final long PROMOTE_MILLIS = 8_000;
  private static final long WAIT_MILLIS_MAX = 60_000;

  private final ClientWorld world;
  private final SimCluster cluster;
  private final Caller caller;
  private final SimRandom random;
  private final SourceModel source;

  /** By Raft group. */
  private final Map<Long, CopyLedger> copies = new TreeMap<>();

  /** The ends of the source's logs when their planned promotion was first asked for. */
  private final Map<SourceLog, Long> promisedEnds = new HashMap<>();

  /** The topics in which the second group was seen with its own offset. */
  private final Set<String> moved = new HashSet<>();

  /** The first group's offset that was last seen in each topic. */
  private final Map<String, Long> followed = new HashMap<>();

  /** The partitions that a promoted topic had before a client added some. */
  private final Map<String, Integer> mirroredPartitions = new HashMap<>();

  private MirrorWorkload(ClientWorld world, SimCluster cluster) {
    this.world = world;
    this.cluster = cluster;
    caller = world.newCaller().asAdmin();
    random = caller.random();
    source = new SourceModel(random.split("source"));
  }

  /** See {@link Workload.Kind#start}. */
  public static @Nullable MirrorWorkload start(ClientWorld world, @Nullable SimCluster cluster) {
    MirrorWorkload workload = new MirrorWorkload(world, Objects.requireNonNull(cluster));
    return workload.begin() ? workload : null;
  }

  /** As {@link #start}, with trims that other workloads on the same topics would not expect. */
  public static @Nullable MirrorWorkload startAlone(
      ClientWorld world, @Nullable SimCluster cluster) {
    MirrorWorkload workload = start(world, cluster);
    if (workload != null) {
      new Pace(workload.caller, 50, workload::trimEarly).start();
    }
    return workload;
  }

  private boolean begin() {
    cluster.world().sources().provide(broker -> new ModelSource(source, broker));
    cluster.world().invariants().onCommit(this::committed);
    var create =
        CreateMirrorRequest.newBuilder()
            .setMirror(Mirror.newBuilder().setMirror(NAME).setBootstrapServers("source:9092"))
            .build();
    boolean isReady =
        cluster.createCoordinators(1, WAIT_MILLIS_MAX)
            && await(
                "a mirror creates its topics",
                () ->
                    call(
                        MirrorServiceGrpc.getCreateMirrorMethod(),
                        create,
                        PROMOTE_MILLIS,
                        created -> {}),
                () -> copies.size() == SourceModel.TOPICS.size());
    if (isReady) {
      new Pace(caller, 30, source::step).start();
      new Pace(caller, 150, () -> read(anyCopy())).start();
      new Pace(caller, 200, () -> write(anyCopy())).start();
      new Pace(caller, 500, this::useGroups).start();
      new Pace(caller, random.pick(List.of(3_000L, 8_000L, 30_000L)), () -> promote(anyTopic()))
          .start();
    }
    return isReady;
  }

  public String anyTopic() {
    return random.pick(SourceModel.TOPICS);
  }

  /** Must be called before a client adds partitions to a promoted topic. */
  public void beforeGrowth(TopicImage topic) {
    mirroredPartitions.putIfAbsent(topic.name(), topic.partitions().size());
  }

  private CopyLedger anyCopy() {
    return random.pick(List.copyOf(copies.values()));
  }

  private TopicImage topic(String name) {
    return Objects.requireNonNull(cluster.image().topic(name));
  }

  private void committed(long raftGroupId, Entry entry) {
    MetadataImage.PartitionOfTopic placed = cluster.image().partitionOf(raftGroupId);
    if (placed != null && placed.topic().config().hasMirroredFrom()) {
      List<SourceLog> logs = source.logsOfId(placed.topic().origin().getSourceUuid());
      int partition = placed.partition().partition();
      // A partition that is added after the promotion copies nothing.
      if (partition < mirroredPartitions.getOrDefault(placed.topic().name(), Integer.MAX_VALUE)) {
        copies.computeIfAbsent(
            raftGroupId,
            id ->
                new CopyLedger(
                    world,
                    placed,
                    logs.get(partition),
                    cluster.world().invariants().segments().of(id)));
      }
    }
    Optional.ofNullable(copies.get(raftGroupId)).ifPresent(copy -> copy.commit(entry));
  }

  private <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, long millis, Consumer<R> answered) {
    String kind = "mirror's " + method.getBareMethodName();
    caller.call(
        method,
        request,
        new Caller.Ask(
            String.valueOf(method.getBareMethodName()), caller.anyBroker(), millis, false),
        answer -> {
          world.counts().add(kind, "answered");
          answered.accept(answer);
        },
        problem -> world.counts().add(kind, "refused"));
  }

  private void read(CopyLedger copy) {
    long offset = random.between(copy.log.startOffset(), copy.log.records().endOffset());
    var request =
        FetchRequest.newBuilder()
            .setTopic(copy.topic)
            .setPartition(copy.partition)
            .setPosition(Position.newBuilder().setOffset(offset))
            .setMaxRecords(random.between(1, 50));
    call(
        ConsumerServiceGrpc.getFetchMethod(),
        request.build(),
        CALL_MILLIS,
        answer -> copy.read(offset, answer));
  }

  private void write(CopyLedger copy) {
    var request = ProduceRequest.newBuilder().setTopic(copy.topic).setPartition(copy.partition);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecordsBuilder()
        .setKey(ByteString.copyFromUtf8("own"))
        .setValue(ByteString.EMPTY);
    call(ProducerServiceGrpc.getProduceMethod(), request.build(), CALL_MILLIS, written -> {});
  }

  /** Trims a partition whose topic is promoted, before its log knows that. It uses both ports. */
  private void trimEarly() {
    CopyLedger copy = anyCopy();
    if (copy.isPromoted() || topic(copy.topic).isMirrored()) {
      return;
    }
    if (random.chance(0.5)) {
      var request = ResolveKafkaRequest.newBuilder();
      request
          .addQueriesBuilder()
          .setGroupId(topic(copy.topic).partitions().get(copy.partition).raftGroupId())
          .setTrimBefore(copy.state.getCopiedOffset());
      call(
          KafkaDataServiceGrpc.getResolveKafkaMethod(),
          request.build(),
          CALL_MILLIS,
          trimmed -> {});
    } else {
      var request =
          TrimPartitionRequest.newBuilder()
              .setTopic(copy.topic)
              .setPartition(copy.partition)
              .setBeforeOffset(copy.state.getCopiedOffset());
      call(TopicServiceGrpc.getTrimPartitionMethod(), request.build(), CALL_MILLIS, trimmed -> {});
    }
  }

  private void useGroups() {
    CopyLedger copy = anyCopy();
    if (copy.partition == 0 && random.chance(0.1)) {
      var commit = CommitOffsetsRequest.newBuilder().setGroup(SourceModel.GROUPS.get(1));
      commit
          .addOffsetsBuilder()
          .setOffset(copy.state.getCopiedOffset())
          .setNote(OWN_NOTE)
          .getSourceBuilder()
          .setTopic(copy.topic);
      call(GroupServiceGrpc.getCommitOffsetsMethod(), commit.build(), CALL_MILLIS, done -> {});
    }
    SourceModel.GROUPS.forEach(this::readOffsets);
  }

  private void readOffsets(String group) {
    boolean moves = group.equals(SourceModel.GROUPS.get(1));
    Set<String> own = moves ? Set.copyOf(moved) : Set.of();
    call(
        GroupServiceGrpc.getGetCommittedOffsetsMethod(),
        GetCommittedOffsetsRequest.newBuilder().setGroup(group).build(),
        CALL_MILLIS,
        answer -> {
          for (CommittedOffset offset : answer.getOffsetsList()) {
            CopyLedger copy =
                copies.values().stream()
                    .filter(
                        one ->
                            one.partition == 0 && one.topic.equals(offset.getSource().getTopic()))
                    .findAny()
                    .orElseThrow();
            boolean isOwn = offset.getNote().equals(OWN_NOTE);
            copy.demand(
                offset.getOffset() <= copy.state.getCopiedOffset(),
                "a copied offset never passes the copy",
                offset.getOffset());
            copy.demand(
                isOwn || !own.contains(copy.topic),
                "a copied offset never replaces a local one",
                offset.getOffset());
            if (isOwn) {
              moved.add(copy.topic);
            } else if (!moves) {
              followed.put(copy.topic, offset.getOffset());
            }
          }
        });
  }

  /** A planned promotion may find the source still written, or with a transaction that hangs. */
  public void promote(String name) {
    var request =
        PromoteTopicsRequest.newBuilder().setMirror(NAME).addTopics(name).setWaitMs(PROMOTE_MILLIS);
    if (random.chance(0.4)) {
      request.setForce(true).setSkipOffsets(random.pick(List.of(0, 0, 7)));
    } else {
      if (random.chance(0.8) && source.quiet.add(name) && random.chance(0.6)) {
        source.logsOf(name).forEach(SourceLog::decideAll);
      }
      source.logsOf(name).forEach(log -> promisedEnds.putIfAbsent(log, log.end()));
    }
    call(
        MirrorServiceGrpc.getPromoteTopicsMethod(),
        request.build(),
        2 * PROMOTE_MILLIS,
        promoted -> world.counts().add("promotion", request.getForce() ? "forced" : "planned"));
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    source.heal();
    if (!await(
        "a healed mirror catches up",
        () -> readOffsets(SourceModel.GROUPS.get(0)),
        () -> SourceModel.TOPICS.stream().map(this::topic).allMatch(this::isSettled))) {
      return false;
    }
    for (CopyLedger copy : List.copyOf(copies.values())) {
      TopicImage topic = topic(copy.topic);
      if (copy.isPromoted() && !topic.origin().getForced() && !copy.source.wasTruncated) {
        long promised = promisedEnds.getOrDefault(copy.source, 0L);
        copy.demand(
            copy.state.getCopiedOffset() >= promised,
            "a planned promotion lacks nothing",
            "the source ended at " + promised);
      }
      if (follows(topic) && !copy.source.wasTruncated && !verify(copy)) {
        return false;
      }
    }
    return cluster.world().violations().first() == null;
  }

  private boolean follows(TopicImage topic) {
    return topic.isMirrored() && source.ids.containsValue(topic.origin().getSourceUuid());
  }

  private boolean isSettled(TopicImage topic) {
    List<CopyLedger> known =
        copies.values().stream().filter(copy -> copy.topic.equals(topic.name())).toList();
    if (!follows(topic)) {
      return topic.isMirrored() || known.stream().allMatch(CopyLedger::isPromoted);
    }
    List<SourceLog> logs = source.logsOf(topic.name());
    // No topic can grow while the operator has left it too few active brokers.
    boolean canGrow =
        ReplicaPlacement.activeBrokers(cluster.image()).size() >= topic.replicationFactor();
    return known.size() == (canGrow ? logs.size() : topic.partitions().size())
        && known.stream()
            .allMatch(
                copy ->
                    copy.state.getDiverged()
                        || (copy.state.getCopiedOffset() == copy.source.end()
                            && copy.log.startOffset() == copy.source.start))
        && (logs.get(0).wasTruncated
            || Objects.equals(followed.get(topic.name()), source.committed.get(topic.name())));
  }

  private boolean verify(CopyLedger copy) {
    var request =
        VerifyMirrorRequest.newBuilder()
            .setMirror(NAME)
            .setTopic(copy.topic)
            .setPartition(copy.partition);
    return await(
        "a healed mirror can be verified",
        () ->
            call(
                MirrorServiceGrpc.getVerifyMirrorMethod(),
                request.build(),
                CALL_MILLIS,
                page -> {
                  copy.demand(
                      page.getDifference().isEmpty(),
                      "verify finds no difference in a whole copy",
                      page.getDifference());
                  request.setFromOffset(Math.max(request.getFromOffset(), page.getNextOffset()));
                }),
        () -> request.getFromOffset() >= copy.state.getCopiedOffset());
  }

  /** Repeats a step until a condition holds. */
  private boolean await(String rule, Runnable step, BooleanSupplier holds) {
    for (long waited = 0;
        waited < WAIT_MILLIS_MAX && cluster.world().violations().first() == null;
        waited += 200) {
      step.run();
      if (world.environment().runUntil(200, holds)) {
        return true;
      }
    }
    world
        .responseChecks()
        .broken(
            "G11",
            rule,
            "not within "
                + WAIT_MILLIS_MAX
                + " ms: "
                + copies.values()
                + "; the group has "
                + new TreeMap<>(followed)
                + " of "
                + source.committed);
    return false;
  }
}
