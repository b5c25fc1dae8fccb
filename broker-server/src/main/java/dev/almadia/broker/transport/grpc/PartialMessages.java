// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.security.tls.CallStream;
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
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts in {@link Bound#REQUESTS} the bytes that gRPC has received and not yet delivered: partial
 * messages, and those that wait, for example for a quota. gRPC has no limit for their sum. Any
 * thread.
 *
 * <p>If bytes do not fit, a call of the largest user is refused. Its oldest message goes first if
 * it has stalled. Otherwise the newest goes, so that the others can finish.
 */
final class PartialMessages extends ServerStreamTracer.Factory implements ServerInterceptor {
  /** A call itself takes about as much, so small messages are not counted and take no lock. */
  private static final int FREE_BYTES = 4 << 10;

  static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final Context.Key<Arrival> ARRIVAL = Context.key("almadia-arrival");

  /** Bytes that nobody has asked for lie outside the heap, so they count as this fraction. */
  private static final int WAITING_DIVISOR = 4;

  private static final int MESSAGE_HEADER_BYTES = 5;

  private final MemoryBounds memory;
  private final FairShares shares;
  private final LongSupplier nanoTime;

  // Under this object's lock. Each principal has a map whose keys rise with each message.
  private final Map<String, TreeMap<Long, Arrival>> partial = new HashMap<>();
  private long lastNumber;

  PartialMessages(MemoryBounds memory, LongSupplier nanoTime) {
    this.memory = memory;
    this.shares = memory.of(Bound.REQUESTS);
    this.nanoTime = nanoTime;
  }

  /**
   * Lets the current call's bytes count for a principal. Returns its stream; null unless it came to
   * the public port.
   */
  static @Nullable CallStream assign(String principal) {
    Arrival arrival = ARRIVAL.get();
    if (arrival == null) {
      return null;
    }
    arrival.moveTo(principal);
    return arrival.stream;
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
                Statuses.toException(memory.throttled(Bound.REQUESTS, arrival.principal)));
    return refusable.guard(next.startCall(refusable, headers));
  }

  /** Counts a message, and returns the calls that must be refused for it. */
  private synchronized List<Arrival> count(Arrival arrival, long bytes) {
    if (arrival.isOver) {
      return List.of();
    }
    if (bytes <= FREE_BYTES) {
      release(arrival);
      return List.of();
    }
    enter(arrival);
    List<Arrival> refused = new ArrayList<>(0);
    while (!arrival.isRefused && !arrival.holding.trySet(bytes)) {
      TreeMap<Long, Arrival> ofLargest =
          Collections.max(
                  partial.entrySet(), Comparator.comparingLong(one -> shares.heldBy(one.getKey())))
              .getValue();
      Arrival oldest = ofLargest.firstEntry().getValue();
      boolean isStalled =
          oldest.isRequested && nanoTime.getAsLong() - oldest.startNanos >= STALLED_NANOS;
      Arrival victim = isStalled ? oldest : ofLargest.lastEntry().getValue();
      victim.isOver = true;
      victim.isRefused = true;
      release(victim);
      refused.add(victim);
    }
    return Collections.unmodifiableList(refused);
  }

  private void enter(Arrival arrival) {
    if (arrival.number == 0) {
      arrival.number = ++lastNumber;
      partial
          .computeIfAbsent(arrival.principal, absent -> new TreeMap<>())
          .put(arrival.number, arrival);
    }
  }

  private synchronized void release(Arrival arrival) {
    TreeMap<Long, Arrival> own = partial.get(arrival.principal);
    if (own != null && own.remove(arrival.number) != null && own.isEmpty()) {
      partial.remove(arrival.principal);
    }
    arrival.number = 0;
    arrival.holding.set(0);
  }

  /** The undelivered bytes of one call. */
  private final class Arrival extends ServerStreamTracer {
    private final @Nullable CallStream stream = CallStream.attach(this::onData);
    private final FairShares.Holding holding = shares.open(Caller.NOBODY);

    // The call's event loop only: the bytes of the requested message, and those behind it.
    private long bytes;
    private long waitingBytes;

    /** Under the outer lock; 0 while nothing is counted. */
    private long number;

    // Other calls read and write these.
    private volatile String principal = Caller.NOBODY;
    private volatile long startNanos;
    private volatile boolean isRequested;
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
      if (bytes <= FREE_BYTES && bytes + more > FREE_BYTES) {
        startNanos = nanoTime.getAsLong();
        isRequested = true;
      }
      bytes += more;
      waitingBytes -= more;
      recount();
    }

    @Override
    public void inboundMessageRead(int sequence, long wireBytes, long plainBytes) {
      bytes = 0;
      waitingBytes -= MESSAGE_HEADER_BYTES;
      isRequested = false;
      recount();
    }

    private void onData(int more) {
      waitingBytes += more;
      if (waitingBytes > FREE_BYTES) {
        recount();
      }
    }

    private void recount() {
      long total = bytes + Math.max(0, waitingBytes) / WAITING_DIVISOR;
      if (isCounted || total > FREE_BYTES) {
        isCounted = true;
        count(this, total).forEach(refused -> refused.refuse.run());
      }
    }

    private void moveTo(String next) {
      if (next.equals(principal)) {
        return;
      }
      synchronized (PartialMessages.this) {
        long countedBytes = holding.amount();
        release(this);
        principal = next;
        holding.moveTo(next);
        if (countedBytes > 0) {
          // The access gate has not started the handler yet, so it can still refuse the call.
          if (!holding.trySet(countedBytes)) {
            throw new BrokerException(memory.throttled(Bound.REQUESTS, next));
          }
          enter(this);
        }
      }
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
