// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.partition.kafka.FetchMemory;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.routing.Async;
import dev.almadia.kafka.api.RequestContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Shares the memory for fetched records between connections. A fetch reserves its part before it
 * reads, and holds it until the response has left. Any thread.
 *
 * <p>A response gets an eighth of what its principal can spare, and never less than a floor. A
 * connection that reads slowly gets only what it takes in a second, so it cannot keep much memory
 * from the others.
 */
final class ResponseMemory {
  private static final int SHARE = 8;

  /** The default of most clients for one partition. */
  static final int FLOOR_BYTES = 1 << 20;

  /** Floors shrink to this part of the principal's room. */
  private static final int FLOOR_SHARE = 16;

  private static final long RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final FairShares shares;
  private final LongSupplier nanoTime;
  private long heldBytes;

  ResponseMemory(FairShares shares, LongSupplier nanoTime) {
    this.shares = shares;
    this.nanoTime = nanoTime;
  }

  synchronized long heldBytes() {
    return heldBytes;
  }

  /** The account of a request's connection. It is released when the request ends. */
  Account accountOf(RequestContext context) {
    Account account = context.connectionState(Account.class, Account::new);
    account.begin(context.caller().principal(), context.responseMemory());
    Async.detach(context.finished().thenRun(account::release).toCompletableFuture());
    return account;
  }

  /** The part of one connection. It has one fetch at a time. */
  final class Account implements FetchMemory {
    private String principal = Caller.NOBODY;
    private FairShares.Holding holding = shares.open(principal);
    private long ownBytes;
    private long paceBytes = Integer.MAX_VALUE;
    private long readyNanos;
    private List<PooledBuffers> buffers = List.of();
    private boolean takesFiles;

    void begin(String caller, FairShares.Holding ofResponse) {
      synchronized (ResponseMemory.this) {
        principal = caller;
        holding = ofResponse;
      }
    }

    void setTakesFiles(boolean forNextResponse) {
      synchronized (ResponseMemory.this) {
        takesFiles = forNextResponse;
      }
    }

    @Override
    public boolean takesFiles() {
      synchronized (ResponseMemory.this) {
        return takesFiles;
      }
    }

    @Override
    public void own(List<PooledBuffers> ofResponse) {
      synchronized (ResponseMemory.this) {
        buffers = ofResponse;
      }
    }

    @Override
    public int floorBytes() {
      return (int) Math.max(1, Math.min(FLOOR_BYTES, shares.room(principal) / FLOOR_SHARE));
    }

    @Override
    public int reserve(int wantedBytes) {
      synchronized (ResponseMemory.this) {
        hold(0);
        long allowedBytes =
            Math.max(floorBytes(), Math.min(paceBytes, shares.spare(principal) / SHARE));
        hold(Math.min(wantedBytes, allowedBytes));
        return (int) ownBytes;
      }
    }

    /**
     * Replaces the reservation by what was read, which is at least one batch of any size.
     *
     * @return false if the principal's share is used up, so that the records must be dropped
     */
    boolean tryHold(long readBytes) {
      synchronized (ResponseMemory.this) {
        // Converted records lie beside the arrays that they were read into.
        long heapBytes = readBytes + buffers.stream().mapToLong(PooledBuffers::bytes).sum();
        boolean fits = holding.trySet(heapBytes) || readBytes == 0;
        if (fits) {
          count(readBytes);
        } else {
          hold(0);
          releaseBuffers();
        }
        readyNanos = nanoTime.getAsLong();
        return fits;
      }
    }

    /** The response has left or was dropped, so its arrays go back to the pool. */
    void release() {
      synchronized (ResponseMemory.this) {
        releaseBuffers();
        long tookNanos = nanoTime.getAsLong() - readyNanos;
        if (ownBytes > 0) {
          paceBytes =
              tookNanos > RESPONSE_NANOS
                  ? ownBytes * RESPONSE_NANOS / tookNanos
                  : Math.max(paceBytes, 2 * ownBytes);
        }
        hold(0);
      }
    }

    private void releaseBuffers() {
      buffers.forEach(PooledBuffers::release);
      buffers = List.of();
    }

    private void hold(long bytes) {
      count(bytes);
      holding.set(bytes);
    }

    private void count(long bytes) {
      heldBytes += bytes - ownBytes;
      ownBytes = bytes;
    }
  }
}
