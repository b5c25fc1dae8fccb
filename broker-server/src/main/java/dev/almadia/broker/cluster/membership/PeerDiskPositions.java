// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.almadia.broker.cluster.core.DiskRollbackDetector;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.DiskPositions;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.raft.link.PeerBatch;
import dev.almadia.raft.link.PeerLinks;
import dev.almadia.raft.store.LogStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the disk positions of other brokers and the runs of this broker's disk, for {@link
 * DiskRollbackDetector}. Both are small files beside the store. A damaged file counts as missing.
 * Any thread.
 */
public final class PeerDiskPositions {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDiskPositions.class);
  private static final String RUNS = "runs";
  private static final String PEERS = "peers";

  /** Earlier disks of each broker whose positions are kept, since those disks may return. */
  private static final int EARLIER_MAX = 8;

  private final int self;
  private final BrokerIdentity identity;
  private final LogStore store;
  private final Executor writer;
  private final long runId;
  private final DiskRuns runs;
  private final Map<Integer, DiskPosition> known = new ConcurrentHashMap<>();

  /** The last positions of disks that other ones have followed, oldest first. */
  private final List<DiskPosition> earlier = new CopyOnWriteArrayList<>();

  /** The positions in the file. */
  private Map<Integer, DiskPosition> saved = Map.of();

  private boolean isWriting;

  /** Whether a save was requested during the current write. */
  private boolean savesAgain;

  /**
   * Notes that a broker has started on its disk. Blocks.
   *
   * @param runId drawn for this start
   * @param writer runs what blocks
   */
  public PeerDiskPositions(
      int self, BrokerIdentity identity, LogStore store, long runId, Executor writer) {
    this.self = self;
    this.identity = identity;
    this.store = store;
    this.writer = writer;
    this.runId = runId;
    DiskRuns before = read(identity, RUNS, DiskRuns.parser(), DiskRuns.getDefaultInstance());
    runs = DiskRollbackDetector.started(before, runId, store.openedRound());
    // Before anybody is told of this run.
    identity.keepNote(RUNS, sealed(runs));
    storedOn(identity).forEach(this::note);
  }

  /** The other brokers' disks that this disk has met. */
  static List<DiskPosition> storedOn(BrokerIdentity identity) {
    return read(identity, PEERS, DiskPositions.parser(), DiskPositions.getDefaultInstance())
        .getPositionsList();
  }

  static <T extends MessageLite> T read(
      BrokerIdentity identity, String name, Parser<T> parser, T none) {
    byte[] content = identity.note(name);
    if (content == null) {
      return none;
    }
    try {
      ByteBuffer in = ByteBuffer.wrap(content);
      if (content.length >= Integer.BYTES && in.getInt() == crc(in.slice())) {
        return parser.parseFrom(in);
      }
    } catch (InvalidProtocolBufferException e) {
      LOG.debug("not a note", e);
    }
    LOG.warn("ignoring the damaged note file '{}'", name);
    return none;
  }

  static byte[] sealed(MessageLite note) {
    byte[] content = note.toByteArray();
    return ByteBuffer.allocate(Integer.BYTES + content.length)
        .putInt(crc(ByteBuffer.wrap(content)))
        .put(content)
        .array();
  }

  private static int crc(ByteBuffer content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return (int) crc.getValue();
  }

  /** The runs of this broker's disk. */
  public DiskRuns runs() {
    return runs;
  }

  int brokerId() {
    return self;
  }

  /** This disk's last synced round. */
  PeerBatch.Synced synced() {
    return new PeerBatch.Synced(runId, store.syncedRound());
  }

  /**
   * Links that add this disk's position to each batch. A peer that counts a vote or an
   * acknowledgement then knows a position that covers it.
   */
  public PeerLinks through(PeerLinks links) {
    return (toBroker, lane, batch) -> links.send(toBroker, lane, batch.with(synced()));
  }

  /** Notes the position in a peer's frame. The next {@link #save} stores it. */
  public void heard(int brokerId, PeerBatch.Synced synced) {
    known.computeIfPresent(
        brokerId,
        (id, before) -> DiskRollbackDetector.advanced(before, synced.runId(), synced.round()));
  }

  /**
   * Checks a peer's disk for a rollback against the position stored here.
   *
   * @param disk the runs that the peer reports
   * @return the last round that the disk had confirmed and now lacks; 0 if it lacks none
   */
  public long forgottenRound(int brokerId, String incarnation, DiskRuns disk) {
    return Stream.concat(Stream.ofNullable(known.get(brokerId)), earlier.stream())
        .filter(position ->
            position.getBrokerId() == brokerId && position.getIncarnation().equals(incarnation))
        .filter(position -> DiskRollbackDetector.hasForgotten(disk, position))
        .mapToLong(DiskPosition::getSyncedRound)
        .max()
        .orElse(0);
  }

  /** Stores the position in a peer's hello. */
  void remember(DiskPosition told) {
    note(told);
    save();
  }

  private synchronized void note(DiskPosition told) {
    DiskPosition last = known.get(told.getBrokerId());
    if (last != null && !last.getIncarnation().equals(told.getIncarnation())) {
      earlier.add(last);
      List<DiskPosition> own =
          earlier.stream().filter(one -> one.getBrokerId() == told.getBrokerId()).toList();
      own.stream()
          .filter(one -> one.getIncarnation().equals(told.getIncarnation()))
          .forEach(earlier::remove);
      if (own.size() > EARLIER_MAX) {
        // The oldest stays: it is the real disk if each start has had an empty directory since.
        earlier.remove(own.get(1));
      }
    }
    known.merge(told.getBrokerId(), told, DiskRollbackDetector::newest);
  }

  /** Writes the positions in the background if they have changed, one write at a time. */
  public synchronized void save() {
    savesAgain = isWriting;
    if (isWriting || saved.equals(known)) {
      return;
    }
    isWriting = true;
    try {
      writer.execute(this::write);
    } catch (RejectedExecutionException e) {
      // The next turn tries again.
      isWriting = false;
    }
  }

  private void write() {
    Map<Integer, DiskPosition> positions = new TreeMap<>(known);
    try {
      identity.keepNote(
          PEERS,
          sealed(
              DiskPositions.newBuilder()
                  .addAllPositions(earlier)
                  .addAllPositions(positions.values())
                  .build()));
      written(positions);
    } catch (RuntimeException e) {
      Defects.current().report("the note of disk positions", e);
      LOG.debug("cannot store the peers' disk positions; the next turn tries again", e);
      written(Map.of());
    }
  }

  private synchronized void written(Map<Integer, DiskPosition> positions) {
    saved = positions;
    isWriting = false;
    if (savesAgain) {
      save();
    }
  }
}
