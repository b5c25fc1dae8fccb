// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.peer;

import dev.almadia.internal.v1.PeerFrame;
import io.grpc.ClientCall;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One outbound stream to a peer. Each new stream gets a new lane, so frames for the old stream are
 * never sent on it. Any thread may offer frames.
 *
 * <p>Only one thread at a time may use a gRPC call. The first offering thread sends while the
 * transport is ready; other threads queue their frames and return. The queue is bounded in bytes.
 *
 * @param <Q> type of the stream's messages
 */
final class OutboundLane<Q> {
  private final ClientCall<Q, ?> call;
  private final Function<PeerFrame, Q> wrap;
  private final long queueBytesMax;
  private final ConcurrentLinkedQueue<PeerFrame> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicInteger turns = new AtomicInteger();
  // Set when the hello was accepted; read by senders.
  private volatile boolean open;
  // Set by whoever ends the lane; the thread that has the turn cancels the call.
  private volatile boolean ended;
  private boolean cancelled;

  // Set once by the thread that starts the call; the thread that has the turn sends it.
  private volatile @Nullable Q hello;

  OutboundLane(ClientCall<Q, ?> call, Function<PeerFrame, Q> wrap, long queueBytesMax) {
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
    if (!open || ended) {
      return false;
    }
    long before = queuedBytes.getAndAdd(bytes);
    // A batch larger than the bound goes if nothing waits, else it could never go.
    if (before > 0 && before + bytes > queueBytesMax) {
      queuedBytes.addAndGet(-bytes);
      return false;
    }
    queue.addAll(frames);
    drain();
    return true;
  }

  long queuedBytes() {
    return queuedBytes.get();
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
        queuedBytes.addAndGet(-frame.getSerializedSize());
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
    drain();
  }

  /** Sends the first message, unless the call has failed as it started. */
  void begin(Q first) {
    hello = first;
    drain();
  }
}
