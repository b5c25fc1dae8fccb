// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.broker.config.FairShares;
import dev.almadia.internal.v1.PeerFrame;
import io.grpc.ClientCall;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One outbound stream to a peer. Each new stream gets a new lane, so frames for the old stream are
 * never sent on it. Any thread may offer frames.
 *
 * <p>Only one thread at a time may use a gRPC call. The first offering thread sends while the
 * transport is ready; other threads queue their frames and return. The queue is bounded in bytes,
 * alone and together with those of the other streams.
 *
 * @param <Q> type of the stream's messages
 */
final class OutboundLane<Q> {
  private final ClientCall<Q, ?> call;
  private final Function<PeerFrame, Q> wrap;
  private final long queueBytesMax;
  private final ConcurrentLinkedQueue<PeerFrame> queue = new ConcurrentLinkedQueue<>();
  private final FairShares queues;
  private final String name;
  private final FairShares.Holding memory;
  private final AtomicInteger turns = new AtomicInteger();
  // Set when the hello was accepted; read by senders.
  private volatile boolean open;
  // Set by whoever ends the lane; the thread that has the turn cancels the call.
  private volatile boolean ended;
  private boolean cancelled;

  // Under this object's lock.
  private long queuedBytes;

  // Set once by the thread that starts the call; the thread that has the turn sends it.
  private volatile @Nullable Q hello;

  OutboundLane(
      ClientCall<Q, ?> call,
      Function<PeerFrame, Q> wrap,
      long queueBytesMax,
      FairShares queues,
      String name) {
    this.queues = queues;
    this.name = name;
    this.memory = queues.open(name);
    this.call = call;
    this.wrap = wrap;
    this.queueBytesMax = queueBytesMax;
  }

  /** The peer accepted the hello. */
  void opened() {
    open = true;
  }

  boolean isOpen() {
    return open;
  }

  /** Takes the frames, or none of them if the lane is not open or its queue is full. */
  boolean offer(List<PeerFrame> frames, long bytes) {
    if (!open || ended || !reserve(bytes)) {
      return false;
    }
    queue.addAll(frames);
    drain();
    return true;
  }

  /**
   * A batch always goes if nothing waits. So one that is larger than the bound is sent, and stalled
   * peers cannot stop the others.
   */
  private synchronized boolean reserve(long bytes) {
    boolean fits =
        queuedBytes == 0 || (queuedBytes + bytes <= queueBytesMax && queues.admits(name, bytes));
    if (fits) {
      count(bytes);
    }
    return fits;
  }

  private synchronized void count(long bytes) {
    queuedBytes += bytes;
    memory.set(queuedBytes);
  }

  synchronized long queuedBytes() {
    return queuedBytes;
  }

  /** Sends what waits as long as the transport is ready. */
  void drain() {
    if (turns.getAndIncrement() != 0) {
      return;
    }
    int missed = 1;
    do {
      Q first = hello;
      if (first != null && !ended) {
        hello = null;
        call.sendMessage(first);
      }
      while (open && !ended && call.isReady()) {
        PeerFrame frame = queue.poll();
        if (frame == null) {
          break;
        }
        call.sendMessage(wrap.apply(frame));
        count(-frame.getSerializedSize());
      }
      if (ended && !cancelled) {
        cancelled = true;
        call.cancel("the link is closed", null);
      }
      missed = turns.addAndGet(-missed);
    } while (missed != 0);
  }

  void end() {
    ended = true;
    memory.close();
    drain();
  }

  /** Sends the first message, unless the call has failed as it started. */
  void begin(Q first) {
    hello = first;
    drain();
  }
}
