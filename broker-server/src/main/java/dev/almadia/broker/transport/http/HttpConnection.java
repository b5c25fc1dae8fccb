// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.transport.grpc.QuotaGate;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.CodecException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection. Its event loop only, unless a method says otherwise.
 *
 * <p>It serves one request at a time. If a client pipelines, reading pauses until the previous
 * response has left, so at most one socket read is queued. A timer runs whenever the connection
 * waits for the client.
 */
final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
  private static final String WHERE = "an HTTP connection";

  /** A request passes these in order. A refusal skips BODY; RESPONSE leads to IDLE or CLOSING. */
  private enum State {
    IDLE,
    HEADERS,
    ADMISSION,
    BODY,
    RESPONSE,
    CLOSING
  }

  private final SocketChannel channel;
  private final Routes routes;
  private final Capacity capacity;
  private final HttpLimits.Times times;
  private final Queue<HttpObject> received = new ArrayDeque<>();
  private final Quotas.Connection quota = new Quotas.Connection();
  private final InetSocketAddress address;
  private final FairShares.Holding headerMemory;
  private State state = State.IDLE;
  private @Nullable Future<?> timer;
  private Runnable handler = () -> {};
  private CompletableFuture<?> admission = CompletableFuture.completedFuture(true);
  private boolean isInputEnded;
  private boolean isBodyDropped;

  // Other event loops read it when they look for a connection to evict.
  private volatile @Nullable Exchange exchange;

  // Set before each request; the workers read it.
  private volatile @Nullable SSLSession session;

  private HttpConnection(SocketChannel channel, Routes routes, Capacity capacity) {
    this.channel = channel;
    this.routes = routes;
    this.address = channel.remoteAddress();
    this.capacity = capacity;
    this.times = capacity.limits.times();
    this.headerMemory = capacity.memory.of(Bound.REQUESTS).open(Caller.NOBODY);
  }

  /** Serves HTTP on a channel, behind the handlers that its pipeline already has. */
  static void serve(SocketChannel channel, Routes routes, Capacity capacity) {
    HttpConnection connection = new HttpConnection(channel, routes, capacity);
    // Tools such as nc close their sending side and then wait for the response.
    channel.config().setAllowHalfClosure(true);
    channel
        .pipeline()
        .addLast(
            connection.new FirstByte(),
            new RequestDecoder(connection.headerMemory),
            new HttpResponseEncoder(),
            connection);
    connection.enter(State.IDLE);
    capacity.touch(connection);
  }

  private void enter(State next) {
    state = next;
    closeAfter(
        switch (next) {
          case IDLE -> times.idleMs();
          case HEADERS, CLOSING -> times.headersMs();
          case ADMISSION, BODY -> times.bodyMs();
          case RESPONSE -> 0;
        });
  }

  /** Replaces the timer; 0 stops it. */
  private void closeAfter(int millis) {
    if (timer != null) {
      timer.cancel(false);
    }
    capacity.endStall(this);
    int graceMs = Math.min(millis, times.graceMs());
    timer =
        millis == 0 || !channel.isOpen() ? null : schedule(() -> stall(millis - graceMs), graceMs);
  }

  /** The loop polls its sockets before it runs a timer, so its own delay stalls no connection. */
  private void stall(int remainingMs) {
    timer = schedule(this::close, remainingMs);
    if (!isInCall()) {
      capacity.beginStall(this);
    }
  }

  private Future<?> schedule(Runnable task, int millis) {
    return channel
        .eventLoop()
        .schedule(Defects.guarded(WHERE, task), millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    received.add((HttpObject) message);
    process();
  }

  private void process() {
    while (!isBusy() && !received.isEmpty()) {
      HttpObject part = received.remove();
      try {
        if (state != State.CLOSING) {
          accept(part);
        }
      } finally {
        ReferenceCountUtil.release(part);
      }
    }
    channel.config().setAutoRead(received.isEmpty());
    if (isInputEnded && !isBusy()) {
      close();
    }
  }

  /** Whether the connection waits for the broker rather than for the client. */
  private boolean isBusy() {
    return state == State.ADMISSION || state == State.RESPONSE;
  }

  private void accept(HttpObject part) {
    if (part instanceof HttpRequest head) {
      capacity.touch(this);
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      session = tls == null ? null : tls.engine().getSession();
      exchange = new Exchange(this, capacity, new Request(head));
    }
    Exchange current = Objects.requireNonNull(exchange);
    try {
      if (part.decoderResult().isFailure()) {
        throw malformed(part.decoderResult().cause());
      }
      if (part instanceof HttpRequest head) {
        admit(current, head);
      }
      if (part instanceof HttpContent content && !isBodyDropped) {
        current.addToBody(ByteBufUtil.getBytes(content.content()));
      }
      if (part instanceof LastHttpContent) {
        enter(State.RESPONSE);
        handler.run();
      }
    } catch (RuntimeException e) {
      refuse(current, e);
    }
  }

  /** Reading pauses while credentials are verified, and while the request waits for its quota. */
  private void admit(Exchange current, HttpRequest head) {
    Routes.Route route = routes.find(current);
    if (route.admission().isDone()) {
      beginBody(current, head, route);
      return;
    }
    enter(State.ADMISSION);
    Runnable resume =
        () -> {
          if (state == State.ADMISSION) {
            beginBody(current, head, route);
            process();
          }
        };
    admission = route.admission();
    var _ = admission.whenComplete((result, thrown) -> onLoop(resume));
  }

  private void beginBody(Exchange current, HttpRequest head, Routes.Route route) {
    handler = route.handler();
    isBodyDropped = false;
    try {
      route.admission().join();
      current.checkBodySize(current.request().declaredBytes());
    } catch (RuntimeException e) {
      HttpFailure failure = HttpFailure.of(e);
      if (!failure.status().equals(HttpResponseStatus.TOO_MANY_REQUESTS)
          || HttpUtil.is100ContinueExpected(head)) {
        refuse(current, failure);
        return;
      }
      // A throttled client keeps its connection, or each retry would cost a TLS handshake.
      isBodyDropped = true;
      handler = () -> current.fail(failure);
    }
    enter(State.BODY);
    if (HttpUtil.is100ContinueExpected(head)) {
      var _ =
          channel.writeAndFlush(
              new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  /** The rest of the request is not read, so the connection cannot serve another. */
  private void refuse(Exchange current, RuntimeException cause) {
    enter(State.RESPONSE);
    current.closeAfterResponse();
    current.fail(cause);
  }

  private static HttpFailure malformed(Throwable cause) {
    return cause instanceof TooLongFrameException
        ? HttpFailure.invalid("request", "too long", RequestDecoder.LIMITS)
            .withStatus(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE)
        : HttpFailure.invalid(
            "request",
            "malformed",
            "this port serves HTTP/1.1, and TLS only with the setting certs");
  }

  /**
   * Sends a response or a piece of one. Any thread; one write at a time.
   *
   * @param head the status and headers to send first; null if they were sent
   * @param written runs on the event loop once the socket has taken all bytes
   */
  void write(@Nullable HttpResponse head, byte[] bytes, boolean isLast, Runnable written) {
    Exchange current = exchange;
    capacity.beginWrite(this, bytes.length + (current == null ? 0 : current.unsentBytes().get()));
    onLoop(() -> {
      closeIfReaderLeft();
      closeAfter(times.unreadMs());
      if (head != null) {
        var _ = channel.write(head);
      }
      ByteBuf content = Unpooled.wrappedBuffer(bytes);
      var _ =
          channel
              .writeAndFlush(
                  isLast ? new DefaultLastHttpContent(content) : new DefaultHttpContent(content))
              .addListener(result -> {
                capacity.endWrite(this);
                closeAfter(0);
                if (result.isSuccess()) {
                  written.run();
                } else {
                  close();
                }
              });
    });
  }

  /** Goes on after a response has left. */
  void next(boolean keepAlive) {
    endExchange();
    enter(keepAlive ? State.IDLE : State.CLOSING);
    if (!keepAlive) {
      // A close with unread input resets the connection, and the client may lose the response.
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      var _ = tls == null ? channel.shutdownOutput() : tls.closeOutbound();
    }
    process();
  }

  private void endExchange() {
    Exchange ended = exchange;
    exchange = null;
    handler = () -> {};
    if (ended != null) {
      ended.end();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      isInputEnded = true;
      closeIfReaderLeft();
      process();
    }
  }

  /**
   * A half-close looks like a hang-up. Unary calls finish anyway, but a stream might never end, and
   * a long poll would take jobs for nobody.
   */
  void closeIfReaderLeft() {
    Exchange current = exchange;
    if (isInputEnded
        && current != null
        && (current.holds(capacity.streams) || current.needsReader())) {
      close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    enter(State.CLOSING);
    process();
    endExchange();
    capacity.remove(this);
    quota.close();
    // A check of credentials keeps its request beyond the connection's end.
    var _ = admission.whenComplete((result, thrown) -> headerMemory.close());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof CodecException) {
      LOG.debug("HTTP connection from {} failed", channel.remoteAddress(), cause);
    } else {
      Defects.current().report(WHERE, cause);
    }
    close();
  }

  void close() {
    var _ = channel.close();
  }

  /** Runs a task on the event loop, unless the port is closed. Any thread. */
  void onLoop(Runnable task) {
    try {
      channel.eventLoop().execute(Defects.guarded(WHERE, task));
    } catch (RejectedExecutionException e) {
      LOG.debug("the HTTP port is closed", e);
    }
  }

  /** Any thread may call it. */
  boolean isInCall() {
    Exchange current = exchange;
    return current != null && current.holds(capacity.calls);
  }

  /** Any thread may call it. */
  ScheduledExecutorService timers() {
    return channel.eventLoop();
  }

  /** Any thread may call it. */
  Quotas.Connection quota() {
    return quota;
  }

  /** Lets the memory of long headers count for a principal. Any thread. */
  void countFor(String principal) {
    headerMemory.moveTo(principal);
  }

  /** The client's address. Any thread. */
  InetSocketAddress address() {
    return address;
  }

  /** Null on a plain connection. Any thread. */
  @Nullable SSLSession session() {
    return session;
  }

  /** The transport's attributes, as gRPC interceptors expect them. Any thread. */
  Attributes attributes() {
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, address)
        .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session)
        .set(QuotaGate.CONNECTION, quota)
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
        .build();
  }

  /** Starts the time limit for headers; the decoder reports nothing until they are complete. */
  private final class FirstByte extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      if (state == State.IDLE) {
        enter(State.HEADERS);
      }
      context.fireChannelRead(bytes);
    }
  }
}
