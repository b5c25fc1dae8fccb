// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.almadia.broker.cluster.core.DiskRollbackDetector;
import dev.almadia.broker.routing.BrokerIdentity;
import dev.almadia.internal.v1.DiskPosition;
import dev.almadia.internal.v1.DiskPositions;
import dev.almadia.internal.v1.DiskRun;
import dev.almadia.internal.v1.DiskRuns;
import dev.almadia.raft.store.LogStore;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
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

  private final int self;
  private final BrokerIdentity identity;
  private final LogStore store;
  private final Executor writer;
  private final DiskRuns runs;
  private final Map<Integer, DiskPosition> known = new ConcurrentHashMap<>();

  /** Completes with the write that follows the current one; null if none is pending. */
  private @Nullable CompletableFuture<Void> next;

  private boolean isWriting;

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
    DiskRuns before = read(RUNS, DiskRuns.parser(), DiskRuns.getDefaultInstance());
    runs = DiskRollbackDetector.started(before, runId, store.openedRound());
    // Before anybody is told of this run.
    identity.keepNote(RUNS, sealed(runs));
    read(PEERS, DiskPositions.parser(), DiskPositions.getDefaultInstance())
        .getPositionsList()
        .forEach(position -> known.put(position.getBrokerId(), position));
  }

  private <T extends MessageLite> T read(String name, Parser<T> parser, T none) {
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

  private static byte[] sealed(MessageLite note) {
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

  /** This disk's last synced round. */
  DiskPosition position() {
    DiskRun run = runs.getRuns(runs.getRunsCount() - 1);
    return DiskPosition.newBuilder()
        .setBrokerId(self)
        .setIncarnation(identity.incarnation())
        .setRunId(run.getId())
        .setSyncedRound(store.syncedRound())
        .build();
  }

  /**
   * Checks a peer's disk for a rollback against the position stored here.
   *
   * @param disk the runs that the peer reports
   * @return the last round that the disk had confirmed and now lacks; 0 if it lacks none
   */
  public long forgottenRound(int brokerId, String incarnation, DiskRuns disk) {
    DiskPosition position = known.get(brokerId);
    return position != null
            && position.getIncarnation().equals(incarnation)
            && DiskRollbackDetector.hasForgotten(disk, position)
        ? position.getSyncedRound()
        : 0;
  }

  /** Stores a peer's position; completes when it is synced. */
  public CompletableFuture<Void> remember(DiskPosition told) {
    known.merge(told.getBrokerId(), told, DiskRollbackDetector::newest);
    return keep();
  }

  /** One write at a time, however many brokers tell something meanwhile. */
  private synchronized CompletableFuture<Void> keep() {
    CompletableFuture<Void> wanted = next;
    if (wanted == null) {
      wanted = new CompletableFuture<>();
      next = wanted;
      beginIfFree();
    }
    return wanted;
  }

  private synchronized void beginIfFree() {
    CompletableFuture<Void> wanted = next;
    if (isWriting || wanted == null) {
      return;
    }
    isWriting = true;
    next = null;
    try {
      writer.execute(() -> write(wanted));
    } catch (RejectedExecutionException e) {
      isWriting = false;
      wanted.completeExceptionally(e);
    }
  }

  private void write(CompletableFuture<Void> wanted) {
    RuntimeException failure = null;
    try {
      DiskPositions all =
          DiskPositions.newBuilder().addAllPositions(new TreeMap<>(known).values()).build();
      identity.keepNote(PEERS, sealed(all));
    } catch (RuntimeException e) {
      failure = e;
    }
    synchronized (this) {
      isWriting = false;
      beginIfFree();
    }
    if (failure == null) {
      wanted.complete(null);
    } else {
      wanted.completeExceptionally(failure);
    }
  }
}
