// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A pool of connections to one broker, for streams and long polls. Thread-safe.
 *
 * <p>A broker limits the concurrent calls on a connection. gRPC silently queues further calls until
 * one ends, and a stream may never end. The pool therefore grows as needed, and short calls use a
 * separate connection.
 */
final class StreamConnections extends Channel {
  /** Streams on a connection: HTTP/2 recommends that a server takes at least so many. */
  private static final int STREAMS_MAX = 100;

  /** A connection and how many calls are under way on it. */
  private static final class Connection {
    private final ManagedChannel channel;
    private int calls;

    private Connection(ManagedChannel channel) {
      this.channel = channel;
    }
  }

  private final String authority;
  private final Supplier<ManagedChannel> opener;
  private final IntSupplier callsMax;
  private final List<Connection> connections = new ArrayList<>();
  private boolean closed;

  /**
   * Starts without connections.
   *
   * @param opener makes a connection
   * @param callsMax calls that the broker takes on a connection; 0 if it did not say
   */
  StreamConnections(String authority, Supplier<ManagedChannel> opener, IntSupplier callsMax) {
    this.authority = authority;
    this.opener = opener;
    this.callsMax = callsMax;
  }

  @Override
  public String authority() {
    return authority;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    Connection connection = take();
    return new SimpleForwardingClientCall<>(connection.channel.newCall(method, options)) {
      private final AtomicBoolean isOver = new AtomicBoolean();

      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                over();
                super.onClose(status, trailers);
              }
            },
            headers);
      }

      // gRPC reports no end if the connection broke while the call had unread messages.
      @Override
      public void cancel(@Nullable String message, @Nullable Throwable cause) {
        super.cancel(message, cause);
        over();
      }

      private void over() {
        if (!isOver.getAndSet(true)) {
          giveBack(connection);
        }
      }
    };
  }

  /** The fullest connection that has room, so that those that are not needed any more run empty. */
  private synchronized Connection take() {
    int told = callsMax.getAsInt();
    int max = told == 0 ? STREAMS_MAX : Math.min(told, STREAMS_MAX);
    Connection chosen = null;
    for (Connection each : connections) {
      if (each.calls < max && (chosen == null || each.calls > chosen.calls)) {
        chosen = each;
      }
    }
    if (chosen == null) {
      chosen = new Connection(opener.get());
      if (closed) {
        chosen.channel.shutdownNow();
      } else {
        connections.add(chosen);
      }
    }
    chosen.calls++;
    return chosen;
  }

  /** One connection stays, for the next stream. */
  private synchronized void giveBack(Connection connection) {
    connection.calls--;
    if (connection.calls == 0 && connections.size() > 1 && connections.remove(connection)) {
      connection.channel.shutdown();
    }
  }

  /** Wakes connections that are in back-off. */
  synchronized void awake() {
    for (Connection each : connections) {
      if (each.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
        each.channel.resetConnectBackoff();
      }
    }
  }

  /** Ends all calls; those that begin later fail. Returns the connections, which are closing. */
  synchronized List<ManagedChannel> close() {
    closed = true;
    List<ManagedChannel> closing = connections.stream().map(each -> each.channel).toList();
    closing.forEach(ManagedChannel::shutdownNow);
    connections.clear();
    return closing;
  }
}
