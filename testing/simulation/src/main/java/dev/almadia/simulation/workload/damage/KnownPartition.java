// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.damage;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.internal.v1.Segment;
import dev.almadia.simulation.cluster.ClusterOptions;
import dev.almadia.simulation.cluster.Convergence;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.disk.Flaw;
import dev.almadia.simulation.disk.SimDisk;
import dev.almadia.simulation.disk.SimSegments;
import dev.almadia.simulation.disk.StoredGroup;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Calls;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.VerifyPartitionRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A new partition for one script, which knows each acknowledged record and where it is stored. */
final class KnownPartition {
  static final String TOPIC = "damaged";
  private static final long ROLL_MILLIS = 6_000;

  private final SimCluster cluster;
  private final SimRandom random;
  private final Calls calls;
  private final List<Integer> brokers;
  private final long groupId;
  private final int paddingBytes;
  private final NavigableMap<Long, ByteString> values = new TreeMap<>();

  /**
   * A stored batch, in the log or in a segment.
   *
   * @param place the entry's index, or a position in the segment's file
   */
  record Piece(long fromOffset, long toOffset, @Nullable String segment, long place) {}

  /** Creates it. The first broker is its preferred leader. */
  KnownPartition(SimCluster cluster, SimRandom random, Calls calls, List<Integer> brokers) {
    this.cluster = cluster;
    this.random = random;
    this.calls = calls;
    this.brokers = brokers;
    var _ = calls.createTopic(TOPIC, List.of(brokers));
    this.groupId =
        Objects.requireNonNull(cluster.image().topic(TOPIC)).partitions().get(0).raftGroupId();
    ClusterOptions options = cluster.world().options();
    this.paddingBytes = options.rolls() ? (int) options.segments().bytes() / 10 : 0;
  }

  long groupId() {
    return groupId;
  }

  List<Integer> brokers() {
    return brokers;
  }

  /** The acknowledged values by offset. */
  NavigableMap<Long, ByteString> values() {
    return values;
  }

  /** Writes so many batches of a few records. */
  void write(int batches) {
    for (int batch = 0; batch < batches; batch++) {
      ProduceRequest.Builder request = ProduceRequest.newBuilder().setTopic(TOPIC).setPartition(0);
      RecordSet.Builder records = request.getBatchBuilder().getRecordsBuilder();
      for (int left = random.between(1, 3); left > 0; left--) {
        records
            .addRecordsBuilder()
            .setValue(ByteString.copyFromUtf8(random.nextLong() + "x".repeat(paddingBytes)));
      }
      long offset = calls.write(request.build());
      for (int i = 0; i < records.getRecordsCount(); i++) {
        values.put(offset + i, records.getRecords(i).getValue());
      }
    }
  }

  /** Waits until the running brokers have equal logs, and have rolled what is due. */
  void rest() {
    cluster.runFor(paddingBytes > 0 ? ROLL_MILLIS : 0);
    List<Integer> up = cluster.deployed().stream().filter(id -> cluster.broker(id).isUp()).toList();
    calls.awaitNone("logs become equal at rest", Convergence.atRest(cluster, up)::missing);
  }

  StoredGroup log(int broker) {
    return Objects.requireNonNull(cluster.broker(broker).disk().find(groupId));
  }

  /** The pieces of an undamaged replica, in random order. No broker has a second copy of one. */
  List<Piece> pieces(int broker) {
    List<Piece> pieces = new ArrayList<>();
    StoredGroup log = log(broker);
    long offset = log.origin().start().nextOffset();
    long rolledOffset = 0;
    for (Segment segment : cluster.world().invariants().segments().of(groupId).segments()) {
      if (segment.getEndOffset() <= offset) {
        addBatches(cluster.broker(broker).disk().segments(), segment, pieces);
      }
      rolledOffset = segment.getEndOffset();
    }
    for (long index = log.firstIndex(); index <= log.lastIndex(); index++) {
      long next = log.entry(index).nextOffset();
      if (next > offset && offset >= rolledOffset && !isCached(index)) {
        add(new Piece(offset, next, null, index), pieces);
      }
      offset = next;
    }
    return pieces;
  }

  private boolean isCached(long index) {
    return brokers.stream()
        .flatMap(id -> Stream.ofNullable(cluster.broker(id).running()))
        .anyMatch(running -> !running.raft().cached(groupId, index, 1).isEmpty());
  }

  private void addBatches(SimSegments files, Segment segment, List<Piece> pieces) {
    byte[] bytes = files.read(groupId, segment.getName(), 0, segment.getFileBytes());
    SegmentReader.Source file =
        (at, length) -> Arrays.copyOfRange(bytes, (int) at, (int) at + length);
    long offset = segment.getFirstOffset();
    // The batches are slices of one read from the start of the file.
    for (SegmentReader.Batch batch :
        new SegmentReader(segment, SegmentIndex.read(segment, file), file)
            .read(0, Long.MAX_VALUE)) {
      int middle = batch.bytes().offset() + batch.bytes().length() / 2;
      add(new Piece(offset, batch.nextOffset(), segment.getName(), middle), pieces);
      offset = batch.nextOffset();
    }
  }

  private void add(Piece piece, List<Piece> pieces) {
    pieces.add(random.between(0, pieces.size()), piece);
  }

  /** Damages a broker's copy for good, if it has one. */
  void damage(int broker, Piece piece) {
    SimDisk disk = cluster.broker(broker).disk();
    String segment = piece.segment();
    // In a segment, a bad sector would take the neighbouring batches too.
    Flaw flaw = segment == null && random.chance(0.5) ? Flaw.BAD_SECTOR : Flaw.WRONG_BYTES;
    cluster
        .world()
        .trace()
        .note(broker, "is damaged:", "group " + groupId + ", " + piece + ", " + flaw);
    if (segment == null && log(broker).holds(piece.place())) {
      disk.damagePayload(groupId, piece.place(), flaw);
    } else if (segment != null
        && disk.segments().names().contains(new SimSegments.Name(groupId, segment))) {
      disk.segments().damage(groupId, segment, (int) piece.place(), flaw);
    }
  }

  /** Has all replicas read all that they store, so that no script waits for the scrub. */
  void verify() {
    var _ =
        calls.once(
            TopicServiceGrpc.getVerifyPartitionMethod(),
            VerifyPartitionRequest.newBuilder().setTopic(TOPIC).build());
  }

  /** The highest term on any disk. */
  long term() {
    return cluster.brokers().stream()
        .flatMap(broker -> Stream.ofNullable(broker.disk().find(groupId)))
        .mapToLong(log -> log.hardState().term())
        .max()
        .orElse(0);
  }
}
