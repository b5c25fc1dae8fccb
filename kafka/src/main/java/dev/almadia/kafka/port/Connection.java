// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.routing.SharedBarrier;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.kafka.api.Api;
import io.grpc.Context;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.FileRegion;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection. Its event loop only.
 *
 * <p>Every event ends in {@link #advance}, which sends finished responses in order, starts the
 * requests whose turn has come, and decides whether to read on. Consecutive Produce requests
 * overlap, because each waits for a synced majority. So do consecutive OffsetCommits. Any other
 * request runs alone. The connection reads at most one request ahead.
 */
final class Connection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** The limit until a client of a secured cluster has authenticated. */
  private static final int HANDSHAKE_BYTES_MAX = 16 << 10;

  /**
   * Kafka's limit. Clients retry after a disconnect, so a token that is too long is read and
   * refused.
   */
  private static final int SASL_BYTES_MAX = 512 << 10;

  private static final int OVERLAPPING_MAX = 64;

  /** Bounds what one connection can queue ahead of others. */
  private static final int OVERLAPPING_BYTES_MAX = 4 << 20;

  /**
   * A connection stalls during a tick in which it transfers less than this fraction of what it
   * holds.
   */
  private static final int PROGRESS_DIVISOR = 16;

  /** While memory is short, a connection that has stalled for this long is closed. */
  private static final int STALLED_TICKS_MAX = 5;

  /** A client that takes nothing of a response for this long is closed in any case. */
  private static final int UNREAD_TICKS_MAX = 60;

  /** A throttled request asks again this often, because other calls end and quotas change. */
  private static final long THROTTLE_POLL_MS = 50;

  private final KafkaPort port;
  private final PortHost host;
  private final ApiTable apis;
  private final PortMemory memory;
  private final FairShares.Holding holding;
  private final FairShares.Holding tokenMemory;
  private final Channel channel;
  private final Session session;
  private final Sasl sasl;
  private final String clientHost;
  private final Future<?> ticker;
  private final FrameReader input = new FrameReader();
  private final Deque<Exchange> running = new ArrayDeque<>(2);
  private final Map<Class<?>, Object> states = new HashMap<>();

  /** Its identity is the connection's place in the memory's queue. */
  private final Runnable resume = this::advanceLater;

  /** The request that waits for its turn. */
  private RequestParser.@Nullable Parsed next;

  /** Its place in the queue for the quotas. */
  private @Nullable Charge nextCharge;

  private String principal = Caller.NOBODY;
  private long runningBytes;
  private long responseBytes;

  /** This connection's part of {@link PortMemory}. */
  private long heldBytes;

  /**
   * Its part of {@link LargeRequests}: the size of its one large request, until that is answered.
   */
  private int largeBytes;

  /** All that it holds, of requests and responses. */
  private long allBytes;

  private long transferredBytes;

  private int idleTicks;
  private int stalledTicks;
  private boolean isEstablished;
  private boolean isQueued;
  private boolean isPolling;
  private boolean isThrottled;

  /** No more requests start, and the connection closes after the last response. */
  private boolean isDraining;

  private boolean isClosed;

  Connection(KafkaPort port, PortHost host, ApiTable apis, Channel channel) {
    this.port = port;
    this.host = host;
    this.apis = apis;
    this.channel = channel;
    channel.config().setMessageSizeEstimator(() -> Connection::bytesOf);
    memory = port.memory();
    holding = port.limits().memory().of(Bound.REQUESTS).open(principal);
    tokenMemory = port.limits().memory().of(Bound.CALLS).open(principal);
    session = host.open(channel);
    sasl = new Sasl(session);
    clientHost = "/" + ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress();
    long tickMs = port.limits().tickMs();
    ticker =
        executor()
            .scheduleWithFixedDelay(() -> step(this::tick), tickMs, tickMs, TimeUnit.MILLISECONDS);
  }

  /**
   * Netty would count no bytes for a file, and queue any number of them for a client that does not
   * read.
   */
  private static int bytesOf(Object message) {
    return message instanceof FileRegion region
        ? (int) region.count()
        : ((ByteBuf) message).readableBytes();
  }

  /**
   * TLS needs the bytes. A file takes a descriptor while it is sent, for which a half-empty port
   * has room.
   */
  boolean takesFiles() {
    return channel.pipeline().get(SslHandler.class) == null
        && port.connections() <= port.limits().connectionsMax() / 2;
  }

  FairShares responses() {
    return port.limits().memory().of(Bound.RESPONSES);
  }

  PortHost host() {
    return host;
  }

  String clientHost() {
    return clientHost;
  }

  ScheduledExecutorService executor() {
    return channel.eventLoop();
  }

  <T> T state(Class<T> type, Supplier<T> create) {
    return type.cast(states.computeIfAbsent(type, absent -> create.get()));
  }

  /** Closes the connection once its running requests are answered. Any thread. */
  void drain() {
    execute(() -> isDraining = true);
  }

  /** Closes the connection at once. Any thread. */
  void evict(Refusal refusal) {
    execute(() -> fail(refusal));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf received = (ByteBuf) message;
    transferredBytes += received.readableBytes();
    step(() -> input.add(received));
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (channel.isWritable()) {
      advanceLater();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    step(this::close);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    execute(() -> {
      switch (cause) {
        // Netty opens the file of a response only when it sends it.
        case FileNotFoundException missing ->
            fail(new Refusal(Refusal.Reason.NOT_SERVING, "cannot send " + missing.getMessage()));
        // Only an exception from the socket means that the client has left.
        case IOException _ -> close();
        case DecoderException _ -> fail(new Refusal(Refusal.Reason.UNAUTHENTICATED, "TLS failed"));
        default -> fail(cause);
      }
    });
  }

  private void advanceLater() {
    execute(() -> {});
  }

  private void execute(Runnable event) {
    try {
      executor().execute(() -> step(event));
    } catch (RejectedExecutionException e) {
      LOG.debug("the Kafka port has closed", e);
    }
  }

  private void step(Runnable event) {
    try {
      event.run();
      if (!isClosed) {
        advance();
      }
    } catch (Throwable e) {
      fail(e);
    }
    if (isClosed) {
      releaseAnswered();
    }
  }

  private void advance() {
    sendResponses();
    startRequests();
    long before = heldBytes;
    account();
    if (heldBytes > Math.max(before, PortMemory.FREE_BYTES) && memory.isOverdrawn(principal)) {
      throw new Refusal(
          Refusal.Reason.MEMORY,
          port.limits().memory().throttled(Bound.REQUESTS, principal).message());
    }
    if (isDraining && running.isEmpty()) {
      channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
    channel
        .config()
        .setAutoRead(hasMemory() && next == null && !isDraining && input.largeBytes() == 0);
  }

  private void account() {
    long now = input.heldBytes() + runningBytes + (next == null ? 0 : next.heapBytes());
    if (now != heldBytes && Math.max(now, heldBytes) > PortMemory.FREE_BYTES) {
      holding.set(Math.max(0, now - PortMemory.FREE_BYTES));
    }
    heldBytes = now;
    port.addHeldBytes(now + largeBytes + responseBytes - allBytes);
    allBytes = now + largeBytes + responseBytes;
  }

  /** A certificate or a SASL exchange changes the principal. */
  private void followPrincipal() {
    String known = session.caller().principal();
    if (!known.equals(principal)) {
      leaveQueue();
      if (largeBytes == 0) {
        releaseLarge();
      }
      holding.moveTo(known);
      tokenMemory.moveTo(known);
      principal = known;
    }
  }

  private boolean hasMemory() {
    if (heldBytes <= PortMemory.FREE_BYTES || !memory.isFull(principal)) {
      leaveQueue();
      return true;
    }
    isQueued = true;
    boolean isFirst = memory.enqueue(principal, resume);
    if (isFirst && !isPolling) {
      isPolling = true;
      schedule(() -> isPolling = false, THROTTLE_POLL_MS);
    }
    return isFirst && running.isEmpty();
  }

  private void schedule(Runnable event, long delayMs) {
    var _ = executor().schedule(() -> step(event), delayMs, TimeUnit.MILLISECONDS);
  }

  private void leaveQueue() {
    if (isQueued) {
      isQueued = false;
      memory.dequeue(principal, resume);
    }
  }

  private void startRequests() {
    while (!isDraining) {
      if (next == null) {
        next = readRequest();
      }
      RequestParser.Parsed request = next;
      if (request == null || isThrottled || !hasTurn(request)) {
        return;
      }
      ApiKeys key = request.body().apiKey();
      Api api = apis.get(key);
      admit(key, api == null);
      Charge charge = api == null ? Charge.FREE : takeDueCharge(key);
      if (charge == null) {
        return;
      }
      next = null;
      start(request, api, charge);
    }
  }

  private RequestParser.@Nullable Parsed readRequest() {
    int strangerBytesMax = sasl.awaitsToken() ? SASL_BYTES_MAX : HANDSHAKE_BYTES_MAX;
    ByteBuffer frame =
        input.poll(session.needsCredentials() ? strangerBytesMax : port.limits().requestBytesMax());
    followPrincipal();
    int announcedBytes = input.largeBytes();
    if (announcedBytes > 0
        && largeBytes == 0
        && isLargeDue()
        && port.largeRequests().tryTake(principal, announcedBytes, resume)) {
      largeBytes = announcedBytes;
      stalledTicks = 0;
      input.admitLarge();
      frame = input.poll(announcedBytes);
    }
    if (frame == null) {
      return null;
    }
    return sasl.awaitsToken() && sasl.isBare()
        ? Sasl.wrap(frame)
        : RequestParser.parse(frame, apis::isServed);
  }

  /**
   * A large request waits for its quota and its turn before it takes memory. Only Produce may be
   * large.
   */
  private boolean isLargeDue() {
    if (isThrottled || !running.stream().allMatch(Exchange::isWrite)) {
      return false;
    }
    Charge due = takeDueCharge(ApiKeys.PRODUCE);
    if (due == null) {
      releaseLarge();
    } else {
      nextCharge = due;
    }
    return due != null;
  }

  private boolean hasTurn(RequestParser.Parsed request) {
    return running.isEmpty()
        || (running.element().isWrite()
            && running.element().api() == request.body().apiKey()
            && running.size() < OVERLAPPING_MAX
            && runningBytes + responseBytes < OVERLAPPING_BYTES_MAX
            && !memory.isFull(principal));
  }

  /** Returns null if the quotas make the next request wait. */
  private @Nullable Charge takeDueCharge(ApiKeys api) {
    Charge charge = nextCharge == null ? session.beginCharge(api) : nextCharge;
    long pauseMs = charge == null ? THROTTLE_POLL_MS : Math.min(THROTTLE_POLL_MS, charge.waitMs());
    isThrottled = pauseMs > 0;
    nextCharge = isThrottled ? charge : null;
    if (isThrottled) {
      schedule(() -> isThrottled = false, pauseMs);
    }
    return isThrottled ? null : charge;
  }

  private void start(RequestParser.Parsed request, @Nullable Api api, Charge charge) {
    charge.onRequest(request.frameBytes());
    var exchange =
        new Exchange(this, session, request, api == null ? Set.of() : api.permissions(), charge);
    running.add(exchange);
    runningBytes += exchange.heldBytes();
    CompletableFuture<? extends ApiMessage> response;
    Context named = Context.current().withValue(SharedBarrier.PRINCIPAL, principal);
    Context outer = named.attach();
    try {
      request.checkSize();
      response =
          api == null
              ? handshake(request.body())
              : api.handler().handle(exchange, request.body().data());
    } catch (Exception e) {
      // The JDK's native methods can throw an undeclared IOException, and it needs an answer too.
      response = CompletableFuture.failedFuture(e);
    } finally {
      named.detach(outer);
    }
    if (response.isDone() && !response.isCompletedExceptionally()) {
      // Encoded at once, so that the objects of large responses do not pile up uncounted.
      answer(exchange, response.join(), null);
      advanceLater();
    } else {
      Defects.whenDone(
          "a Kafka request",
          response,
          (body, thrown) -> execute(() -> answer(exchange, body, thrown)));
    }
  }

  private void admit(ApiKeys api, boolean isHandshake) {
    Decision<?> serving = host.checkServing();
    if (serving.isRefused()) {
      throw new Refusal(Refusal.Reason.NOT_SERVING, serving.error().message());
    }
    if (sasl.awaitsToken() && api != ApiKeys.SASL_AUTHENTICATE) {
      throw new Refusal(
          Refusal.Reason.UNAUTHENTICATED, api.name + " arrived during the SASL exchange");
    }
    session.admit(api, isHandshake);
    if (!isEstablished && !isHandshake) {
      isEstablished = true;
      port.onEstablished(channel, session.caller().principal());
    }
  }

  private CompletableFuture<? extends ApiMessage> handshake(AbstractRequest request) {
    if (request.data() instanceof SaslAuthenticateRequestData token) {
      return sasl.authenticate(token);
    }
    return CompletableFuture.completedFuture(
        request.data() instanceof SaslHandshakeRequestData offer
            ? sasl.handshake(offer, request.version())
            : apis.versions((ApiVersionsRequest) request));
  }

  private void answer(Exchange exchange, @Nullable ApiMessage result, @Nullable Throwable thrown) {
    exchange.markAnswered();
    if (isClosed) {
      return;
    }
    if (thrown instanceof Refusal refusal) {
      throw refusal;
    }
    if (thrown != null && Statuses.unwrap(thrown) instanceof DisconnectException asked) {
      throw new Refusal(Refusal.Reason.NOT_SERVING, String.valueOf(asked.getMessage()));
    }
    ApiKeys api = exchange.api();
    ApiMessage body = thrown == null ? result : exchange.responseTo(thrown);
    Errors error = body == null ? Errors.UNKNOWN_SERVER_ERROR : Responses.errorOf(body);
    host.onAnswered(api, error, exchange.ageNanos());
    if (exchange.isOversized() && (body == null || error == Errors.NONE)) {
      throw new Refusal(
          Refusal.Reason.TOO_LARGE,
          "a request is too large, and its response has no place for that error");
    }
    exchange.checkStillAllowed();
    if (api == ApiKeys.SASL_AUTHENTICATE && error.exception() instanceof RetriableException) {
      // Clients take any error of this API as final, but they retry after a disconnect.
      throw new Refusal(Refusal.Reason.NOT_SERVING, "credentials cannot be checked now");
    }
    if (api == ApiKeys.SASL_AUTHENTICATE && error == Errors.NONE) {
      countToken();
    }
    if (api == ApiKeys.SASL_AUTHENTICATE && sasl.isBare()) {
      if (error == Errors.NONE && body instanceof SaslAuthenticateResponseData reply) {
        exchange.setBareResponse(reply.authBytes());
      }
    } else if (body != null && exchange.expectsResponse()) {

      exchange.encode(body);
      responseBytes += exchange.responseBytes();
      if (!exchange.tryHoldResponse()) {
        throw new Refusal(
            Refusal.Reason.MEMORY,
            port.limits().memory().throttled(Bound.RESPONSES, principal).message());
      }
    }
    isDraining |= endsConnection(exchange, error);
  }

  private void countToken() {
    followPrincipal();
    if (!tokenMemory.trySet(sasl.keptBytes())) {
      throw new Refusal(
          Refusal.Reason.MEMORY,
          port.limits().memory().throttled(Bound.CALLS, principal).message());
    }
  }

  private boolean endsConnection(Exchange exchange, Errors error) {
    return switch (exchange.api()) {
      case SASL_HANDSHAKE, SASL_AUTHENTICATE -> error != Errors.NONE;
      // Only the end of the connection makes a producer with acks=0 look for the leader again.
      case PRODUCE -> error != Errors.NONE && !exchange.expectsResponse();
      // Clients prefer open connections, and would keep asking a broker that knows no leaders.
      case METADATA -> host.isCutOff();
      default -> false;
    };
  }

  private void sendResponses() {
    boolean hasWritten = false;
    while (!running.isEmpty() && running.element().isAnswered() && channel.isWritable()) {
      ResponseFrame response = running.element().response();
      if (response == null || response.unsentBytes() == 0) {
        finish(running.remove());
      } else {
        int before = response.unsentBytes();
        var _ = channel.write(response.nextChunk(channel.alloc()), channel.voidPromise());
        transferredBytes += before - response.unsentBytes();
        hasWritten = true;
      }
    }
    if (hasWritten) {
      channel.flush();
    }
  }

  private void finish(Exchange exchange) {
    runningBytes -= exchange.heldBytes();
    responseBytes -= exchange.responseBytes();
    exchange.finish();
    leaveQueue();
    if (exchange.isLarge()) {
      releaseLarge();
    }
  }

  private void releaseLarge() {
    port.largeRequests().release(principal, resume);
    largeBytes = 0;
  }

  private void tick() {
    Exchange oldest = running.peek();
    boolean awaitsBroker = oldest != null && !oldest.isAnswered();
    if (oldest != null && awaitsBroker) {
      oldest.checkStillAllowed();
    }
    // Closing the connection would not free the bytes of a running write.
    boolean isWriting = oldest != null && awaitsBroker && oldest.isWrite();

    boolean isStalled =
        allBytes > PortMemory.FREE_BYTES
            && !isWriting
            && transferredBytes < allBytes / PROGRESS_DIVISOR;
    stalledTicks = isStalled ? stalledTicks + 1 : 0;
    idleTicks = transferredBytes > 0 || awaitsBroker ? 0 : idleTicks + 1;
    transferredBytes = 0;
    if ((stalledTicks >= STALLED_TICKS_MAX && isMemoryShort())
        || (oldest != null && idleTicks >= UNREAD_TICKS_MAX)) {
      throw new Refusal(
          Refusal.Reason.STALLED, "it holds " + allBytes + " bytes and makes no progress");
    }
    if (idleTicks >= port.limits().idleTicksMax()) {
      close();
    }
  }

  /** Only a principal that holds much loses connections. */
  private boolean isMemoryShort() {
    return isQueued
        || (responseBytes > 0 && responses().isShort(principal))
        || (largeBytes > 0 && port.largeRequests().isWanted(principal, resume));
  }

  private void fail(Throwable cause) {
    Defects.current().report("a Kafka connection", cause);
    if (isClosed) {
      return;
    }
    if (cause instanceof Refusal refusal) {
      port.onRefused(this, refusal);
    } else if (Defects.isExpected(cause)) {
      Defects.current().reportLost("a Kafka connection", cause);
    }
    close();
  }

  private void close() {
    if (!isClosed) {
      isClosed = true;
      ticker.cancel(false);
      tokenMemory.close();
      leaveQueue();
      if (nextCharge != null) {
        nextCharge.close();
      }
      port.onClosed(this);
      var _ = channel.close();
    }
  }

  /** After the close, requests stay counted until their handlers let go of them. */
  private void releaseAnswered() {
    next = null;
    input.release();
    while (!running.isEmpty() && running.element().isAnswered()) {
      finish(running.remove());
    }
    if (running.stream().noneMatch(Exchange::isLarge)) {
      releaseLarge();
    }
    account();
    // A producer with acks=0 may disconnect right after its last request, which must still be
    // written.
    if (running.isEmpty() || running.element().api() != ApiKeys.PRODUCE) {
      session.close();
    }
  }
}
