// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/2 stream below a client's call. It offers what gRPC's API hides: the bytes that arrive
 * before a handler asks for them, and an end that does not wait behind unread responses. Any
 * thread.
 */
public final class CallStream {
  private static final ThreadLocal<CallStream> OPENING = new ThreadLocal<>();

  private final Frames frames;
  private final ChannelHandlerContext context;
  private final int id;

  /** Event loop only. */
  private IntConsumer dataListener = bytes -> {};

  private CallStream(Frames frames, ChannelHandlerContext context, int id) {
    this.frames = frames;
    this.context = context;
    this.id = id;
  }

  static void track(GrpcHttp2ConnectionHandler grpc, ConnectionLimits limits) {
    grpc.decoder().frameListener(new Frames(grpc, limits));
  }

  /**
   * Returns the stream for which gRPC is creating tracers on this thread; null on other transports.
   *
   * @param dataListener gets the size of each data frame, after gRPC has taken it
   */
  public static @Nullable CallStream attach(IntConsumer dataListener) {
    CallStream stream = OPENING.get();
    if (stream != null) {
      stream.dataListener = dataListener;
    }
    return stream;
  }

  /** Counts the connection for its first principal, or refuses the call. */
  public Decision<Ok> claimConnection(String principal) {
    if (!frames.isClaimed) {
      if (!frames.limits.tryClaim(context.channel(), principal)) {
        return Decision.refuse(
            Errors.throttled(
                "principal's share of the connections", frames.limits.connectionsMax()));
      }
      frames.isClaimed = true;
    }
    return Decision.ok();
  }

  /** Drops the unsent responses. The handler sees a cancellation, and the client UNAVAILABLE. */
  public void reset() {
    try {
      context.executor().execute(() -> frames.reset(context, id));
    } catch (RejectedExecutionException portClosed) {
      // The stream has ended with its port.
    }
  }

  private static final class Frames extends Http2FrameListenerDecorator {
    private final GrpcHttp2ConnectionHandler grpc;
    private final ConnectionLimits limits;
    private final Http2Connection.PropertyKey key;

    // A call may be authenticated on any thread.
    private volatile boolean isClaimed;

    Frames(GrpcHttp2ConnectionHandler grpc, ConnectionLimits limits) {
      super(grpc.decoder().frameListener());
      this.grpc = grpc;
      this.limits = limits;
      key = grpc.connection().newKey();
    }

    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int id,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean isExclusive,
        int padding,
        boolean isLast)
        throws Http2Exception {
      CallStream stream = new CallStream(this, context, id);
      grpc.connection().stream(id).setProperty(key, stream);
      OPENING.set(stream);
      try {
        super.onHeadersRead(context, id, headers, dependency, weight, isExclusive, padding, isLast);
      } finally {
        OPENING.remove();
      }
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean isLast)
        throws Http2Exception {
      CallStream stream = grpc.connection().stream(id).getProperty(key);
      int bytes = data.readableBytes();
      int consumedBytes = super.onDataRead(context, id, data, padding, isLast);
      if (stream != null) {
        stream.dataListener.accept(bytes);
      }
      return consumedBytes;
    }

    /**
     * Only this code gives a status that clients retry. gRPC does not repeat the call by itself,
     * because the response's headers were sent.
     */
    void reset(ChannelHandlerContext context, int id) {
      long code = Http2Error.REFUSED_STREAM.code();
      try {
        if (grpc.connection().stream(id) != null) {
          onRstStreamRead(context, id, code);
          var _ = grpc.resetStream(context, id, code, context.newPromise());
          context.channel().flush();
        }
      } catch (Http2Exception e) {
        grpc.onError(context, false, e);
      }
    }
  }
}
