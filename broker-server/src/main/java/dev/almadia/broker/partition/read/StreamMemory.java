// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.config.ReaderMemory;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.function.BooleanSupplier;

/**
 * Counts the partitions and the buffered records of one Subscribe or Consume stream. Stream
 * executor only.
 *
 * <p>Buffered records can be read again. So a stream drops what does not fit its principal's share,
 * and all that it has if it sends nothing while memory gets scarce. It reads again when it can
 * send.
 */
public final class StreamMemory {
  /** The heap of a partition's reader with its long poll. */
  private static final int PARTITION_BYTES = 3 << 10;

  /** A stream plans its reads for its principal's room divided by this. */
  private static final int ROOM_DIVISOR = 4;

  private static final int STALLED_TICKS_MAX = 10;

  private final MemoryBounds memory;
  private final FairShares shares;
  private final String principal;
  private final ReaderMemory partitions;
  private final FairShares.Holding records;

  private int partitionCount;
  private long heldBytes;
  private int stalledTicks;

  /** The room that the next read waits for; 0 if the stream may read. */
  private long neededBytes;

  /** Everything is released when the call ends. */
  public StreamMemory(MemoryBounds memory, CallContext call) {
    this.memory = memory;
    shares = memory.of(Bound.RESPONSES);
    principal = call.caller().principal();
    partitions = memory.openReader(principal);
    records = shares.open(principal);
    call.context()
        .addListener(
            ended -> {
              partitions.close();
              records.close();
            },
            Runnable::run);
  }

  /** Counts the stream's partitions, or refuses more of them. */
  public Decision<Ok> countPartitions(int count) {
    if (count != partitionCount && !partitions.trySet((long) count * PARTITION_BYTES)) {
      return Decision.refuse(memory.throttled(Bound.CALLS, principal));
    }
    partitionCount = count;
    return Decision.ok();
  }

  /** The size of the buffer for {@link ReadTurns}. */
  public long bufferBytes() {
    return (shares.room(principal) + heldBytes) / ROOM_DIVISOR;
  }

  public boolean mayRead() {
    return neededBytes == 0;
  }

  /** Counts a read. If it does not fit, the caller drops it and waits for {@link #mayRead}. */
  public boolean tryHold(long bytes) {
    if (bytes > 0 && !records.tryGrow(bytes)) {
      neededBytes = bytes;
      return false;
    }
    heldBytes += bytes;
    return true;
  }

  /** A read was sent or dropped. */
  public void release(long bytes) {
    if (bytes > 0) {
      heldBytes -= bytes;
      records.set(heldBytes);
      stalledTicks = 0;
    }
  }

  /** Called about ten times a second. */
  public void tick(BooleanSupplier maySend, Runnable dropAll, Runnable readAgain) {
    if (heldBytes > 0 && ++stalledTicks > STALLED_TICKS_MAX && shares.spare(principal) <= 0) {
      neededBytes = 1;
      dropAll.run();
    } else if (neededBytes > 0 && shares.admits(principal, neededBytes) && maySend.getAsBoolean()) {
      neededBytes = 0;
      readAgain.run();
    }
  }
}
