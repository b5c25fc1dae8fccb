// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.core.Errors;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the memory of all messages that have only partly arrived. gRPC collects each one whole,
 * and has no limit for their sum. Any thread.
 *
 * <p>At the limit a call is refused. The oldest message goes first if it has stalled. Otherwise the
 * newest goes, so that the others can finish.
 */
final class PartialMessages extends ServerStreamTracer.Factory implements ServerInterceptor {
  /** A call itself takes about as much, so small messages are not counted and take no lock. */
  private static final int FREE_BYTES = 4 << 10;

  static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Context.Key<Arrival> ARRIVAL = Context.key("almadia-arrival");

  private final long bytesMax;
  private final LongSupplier nanoTime;

  // All under this object's lock. The map's keys rise with each message.
  private final TreeMap<Long, Arrival> partial = new TreeMap<>();
  private long heldBytes;
  private long lastNumber;

  PartialMessages(long bytesMax, LongSupplier nanoTime) {
    this.bytesMax = bytesMax;
    this.nanoTime = nanoTime;
  }

  synchronized long heldBytes() {
    return heldBytes;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new Arrival();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Arrival arrival = ARRIVAL.get();
    RefusableCall<Q, R> refusable = new RefusableCall<>(call, arrival);
    arrival.refuse =
        () ->
            refusable.refuse(
                Statuses.toException(
                    Errors.throttled("buffer for partly received messages", bytesMax)));
    return refusable.guard(next.startCall(refusable, headers));
  }

  /** Counts a message, and returns the calls that must be refused for it. */
  private synchronized List<Arrival> count(Arrival arrival, long bytes) {
    if (arrival.isOver) {
      return List.of();
    }
    if (arrival.countedBytes == 0) {
      arrival.number = ++lastNumber;
      arrival.startNanos = nanoTime.getAsLong();
      partial.put(arrival.number, arrival);
    }
    heldBytes += bytes - arrival.countedBytes;
    arrival.countedBytes = bytes;
    List<Arrival> refused = new ArrayList<>(0);
    while (heldBytes > bytesMax) {
      Arrival oldest = partial.firstEntry().getValue();
      boolean isStalled = nanoTime.getAsLong() - oldest.startNanos >= STALLED_NANOS;
      Arrival victim = isStalled ? oldest : partial.lastEntry().getValue();
      victim.isOver = true;
      victim.isRefused = true;
      release(victim);
      refused.add(victim);
    }
    return refused;
  }

  private synchronized void release(Arrival arrival) {
    partial.remove(arrival.number);
    heldBytes -= arrival.countedBytes;
    arrival.countedBytes = 0;
  }

  /** The current message of one call. */
  private final class Arrival extends ServerStreamTracer {
    /** The call's event loop only. */
    private long bytes;

    // These three are under the outer lock.
    private long number;
    private long countedBytes;
    private long startNanos;

    // Other calls read and write these.
    private volatile boolean isCounted;
    private volatile boolean isOver;
    private volatile boolean isRefused;
    private volatile Runnable refuse = () -> {};

    @Override
    public Context filterContext(Context context) {
      return context.withValue(ARRIVAL, this);
    }

    @Override
    public void inboundWireSize(long more) {
      bytes += more;
      if (bytes > FREE_BYTES) {
        isCounted = true;
        count(this, bytes).forEach(refused -> refused.refuse.run());
      }
    }

    @Override
    public void inboundMessageRead(int sequence, long wireBytes, long plainBytes) {
      if (bytes > FREE_BYTES) {
        release(this);
      }
      bytes = 0;
    }

    @Override
    public void streamClosed(Status status) {
      // The handler's thread calls this, perhaps while the event loop counts.
      isOver = true;
      if (isCounted) {
        release(this);
      }
    }
  }

  /** A call that another thread may end. Its handler then sees a cancellation. */
  private static final class RefusableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Arrival arrival;
    private boolean isClosed;

    RefusableCall(ServerCall<Q, R> call, Arrival arrival) {
      super(call);
      this.arrival = arrival;
    }

    /**
     * A stream's earlier messages may have had an effect, so it gets no reason that denies that.
     */
    void refuse(StatusRuntimeException throttled) {
      if (getMethodDescriptor().getType().clientSendsOneMessage()) {
        end(throttled.getStatus(), Objects.requireNonNull(throttled.getTrailers()));
      } else {
        end(
            Status.UNAVAILABLE.withDescription(throttled.getStatus().getDescription()),
            new Metadata());
      }
    }

    private synchronized void end(Status status, Metadata trailers) {
      if (!isClosed) {
        isClosed = true;
        super.close(status, trailers);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!arrival.isRefused) {
        isClosed = true;
        super.close(status, trailers);
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!arrival.isRefused) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!arrival.isRefused) {
        super.sendMessage(message);
      }
    }

    Listener<Q> guard(Listener<Q> handler) {
      return new SimpleForwardingServerCallListener<>(handler) {
        @Override
        public void onMessage(Q message) {
          if (!arrival.isRefused) {
            super.onMessage(message);
          }
        }

        @Override
        public void onHalfClose() {
          if (!arrival.isRefused) {
            super.onHalfClose();
          }
        }

        @Override
        public void onComplete() {
          if (arrival.isRefused) {
            super.onCancel();
          } else {
            super.onComplete();
          }
        }
      };
    }
  }
}
