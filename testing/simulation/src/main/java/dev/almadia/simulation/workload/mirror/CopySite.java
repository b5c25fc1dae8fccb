// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.mirror.MirrorSource;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.simulation.check.SegmentLedger;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateMirrorRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorServiceGrpc;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The simulated cluster as the site of a mirror: the ledgers of its copies, and calls to it. */
final class CopySite {
  static final String OWN_NOTE = "committed here";
  static final long CALL_MILLIS = 2_000;
  static final long WAIT_MILLIS_MAX = 60_000;

  final ClientWorld world;
  final SimCluster cluster;
  final Caller caller;
  final SourceModel source;
  private final SimRandom random;

  /** By Raft group. */
  private final Map<Long, CopyLedger> copies = new TreeMap<>();

  /** The partitions that a promoted topic had before a client added some. */
  private final Map<String, Integer> mirroredPartitions = new HashMap<>();

  /** Draws the kind of its source from a list. */
  CopySite(ClientWorld world, SimCluster cluster, List<MirrorSource.Kind> kinds) {
    this.world = world;
    this.cluster = cluster;
    caller = world.newCaller().asAdmin();
    random = caller.random();
    source = new SourceModel(caller, random.pick(kinds));
    cluster.world().sources().provide(broker -> new ModelSource(source, broker));
    cluster.world().invariants().onCommit(this::committed);
  }

  static CreateMirrorRequest.Builder creation(String mirror) {
    return CreateMirrorRequest.newBuilder()
        .setMirror(Mirror.newBuilder().setMirror(mirror).setBootstrapServers("source:9092"));
  }

  /** Creates the first mirror, before any fault. Returns false after a violation. */
  boolean begin(String mirror) {
    return cluster.createCoordinators(1, WAIT_MILLIS_MAX)
        && await(
            "a mirror creates its topics",
            () ->
                call(
                    MirrorServiceGrpc.getCreateMirrorMethod(),
                    creation(mirror).build(),
                    4 * CALL_MILLIS,
                    created -> {}),
            () -> copies.size() == source.topics.size(),
            () -> mirror);
  }

  void beforeGrowth(TopicImage topic) {
    mirroredPartitions.putIfAbsent(topic.name(), topic.partitions().size());
  }

  private void committed(long raftGroupId, Entry entry) {
    MetadataImage.PartitionOfTopic placed = cluster.image().partitionOf(raftGroupId);
    if (placed == null
        || !placed.topic().config().hasMirroredFrom()
        // A partition that is added after the promotion copies nothing.
        || placed.partition().partition()
            >= mirroredPartitions.getOrDefault(placed.topic().name(), Integer.MAX_VALUE)) {
      return;
    }
    ModelTopic original = source.topicOfId(placed.topic().origin().getSourceUuid());
    CopyLedger copy = copies.get(raftGroupId);
    if (copy == null
        || (!copy.original.equals(original)
            && entry.kind() == EntryKind.CONTROL
            && SegmentLedger.controlOf(entry).getMirror().getOn())) {
      world.counts().add("mirrored log", copy == null ? "created" : "adopted");
      copy =
          new CopyLedger(
              world, placed, original, cluster.world().invariants().segments().of(raftGroupId));
      copies.put(raftGroupId, copy);
    }
    copy.commit(entry);
  }

  @Nullable CopyLedger copyOf(long raftGroupId) {
    return copies.get(raftGroupId);
  }

  /** The ledgers of the partitions that exist, and have committed an entry. */
  List<CopyLedger> copies() {
    MetadataImage image = cluster.image();
    copies.keySet().removeIf(raftGroupId -> image.partitionOf(raftGroupId) == null);
    return List.copyOf(copies.values());
  }

  List<CopyLedger> copiesOf(String topic) {
    return copies().stream().filter(copy -> copy.topic.equals(topic)).toList();
  }

  TopicImage topic(String name) {
    return Objects.requireNonNull(cluster.image().topic(name));
  }

  /** No topic can get a partition while the operator has left it too few active brokers. */
  boolean canPlace(int replicas) {
    return ReplicaPlacement.activeBrokers(cluster.image()).size() >= replicas;
  }

  <Q, R> void call(MethodDescriptor<Q, R> method, Q request, long millis, Consumer<R> answered) {
    call(method, request, millis, answered, problem -> {});
  }

  <Q, R> void call(
      MethodDescriptor<Q, R> method,
      Q request,
      long millis,
      Consumer<R> answered,
      Consumer<CallError> failed) {
    String name = String.valueOf(method.getBareMethodName());
    caller.call(
        method,
        request,
        new Caller.Ask(name, caller.anyBroker(), millis, false),
        answer -> {
          world.counts().add("mirror's " + name, "ok");
          answered.accept(answer);
        },
        problem -> {
          world.counts().add("mirror's " + name, "refused");
          failed.accept(problem);
        });
  }

  void read(CopyLedger copy) {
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

  void write(CopyLedger copy, int records) {
    var request = ProduceRequest.newBuilder().setTopic(copy.topic).setPartition(copy.partition);
    for (int i = 0; i < records; i++) {
      request
          .getBatchBuilder()
          .getRecordsBuilder()
          .addRecordsBuilder()
          .setTimestampMs(source.clock.nextTimestampMs())
          .setKey(ByteString.copyFromUtf8("own"))
          .setValue(ByteString.EMPTY);
    }
    call(ProducerServiceGrpc.getProduceMethod(), request.build(), CALL_MILLIS, written -> {});
  }

  /** Repeats a step until a condition holds. Returns false after a violation. */
  boolean await(String rule, Runnable step, BooleanSupplier holds, Supplier<Object> detail) {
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
            "not within " + WAIT_MILLIS_MAX + " ms: " + copies() + "; " + detail.get());
    return false;
  }
}
