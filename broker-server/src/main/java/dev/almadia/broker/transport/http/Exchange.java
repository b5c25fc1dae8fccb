// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.quota.Pace;
import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.broker.transport.grpc.QuotaGate;
import io.grpc.Attributes;
import io.grpc.Context;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One request and its response. The event loop owns it until the request is complete. An API call
 * then continues in steps that {@link #execute} runs one after the other on the workers.
 */
final class Exchange implements Executor {
  static final String JSON = "application/json";

  private final HttpConnection connection;
  private final Capacity capacity;
  private final Request request;
  private final HttpHeaders headers = new DefaultHttpHeaders();
  private final Context.CancellableContext context = Context.ROOT.withCancellation();

  /** The slots that are released at the end. */
  private final Set<FairShares> held = ConcurrentHashMap.newKeySet();

  private final HeapUse requestHeap;
  private final HeapUse responseHeap;

  /** The bytes of a stream's messages that wait for the client. */
  private final AtomicLong unsentBytes = new AtomicLong();

  // The thread that authenticates sets both, before the body is read.
  private volatile Caller caller = Caller.ANONYMOUS;
  private volatile Quotas.@Nullable Usage usage;

  // A worker sets it, and the event loop reads it.
  private volatile boolean needsReader;

  /** Guarded by this. */
  private CompletableFuture<?> lastStep = CompletableFuture.completedFuture(true);

  private Consumer<HttpFailure> onFailure = this::respondWithFailure;
  private ByteString body = ByteString.EMPTY;
  private int bodyBytesMax;
  private boolean keepAlive;
  private boolean isAnswered;

  Exchange(HttpConnection connection, Capacity capacity, Request request) {
    this.connection = connection;
    this.capacity = capacity;
    this.request = request;
    keepAlive = request.isKeepAlive();
    bodyBytesMax = capacity.limits.bodyBytesMax();
    requestHeap = new HeapUse(capacity, Bound.REQUESTS);
    responseHeap = new HeapUse(capacity, Bound.RESPONSES);
    headers.set("cache-control", "no-store").set("x-content-type-options", "nosniff");
  }

  Request request() {
    return request;
  }

  HttpConnection connection() {
    return connection;
  }

  Capacity capacity() {
    return capacity;
  }

  HttpHeaders headers() {
    return headers;
  }

  /** The context is cancelled when the response has left or the connection has closed. */
  Context context() {
    return context;
  }

  void requireMethod(String... methods) {
    if (!List.of(methods).contains(request.method())) {
      headers.set("allow", String.join(", ", methods));
      throw HttpFailure.invalid(
              "method", request.method(), "must be " + String.join(" or ", methods))
          .withStatus(HttpResponseStatus.METHOD_NOT_ALLOWED);
    }
  }

  Caller caller() {
    return caller;
  }

  /** All that the request holds from now on counts for this caller. */
  void identify(Caller known) {
    caller = known;
    requestHeap.moveTo(known.principal());
    responseHeap.moveTo(known.principal());
    connection.countFor(known.principal());
    capacity.assign(connection, known.principal());
  }

  /** Lets all RPCs of the request share one call of the quota. */
  void chargeTo(Quotas.Usage admitted) {
    usage = admitted;
    context.addListener(ended -> admitted.close(), Runnable::run);
  }

  /** The rate of writes; empty if no quota applies. */
  Optional<Pace> writePace() {
    return Optional.ofNullable(usage).map(admitted -> admitted.in);
  }

  Attributes attributes() {
    return connection.attributes().toBuilder().set(QuotaGate.ADMITTED, usage).build();
  }

  HeapUse requestHeap() {
    return requestHeap;
  }

  HeapUse responseHeap() {
    return responseHeap;
  }

  AtomicLong unsentBytes() {
    return unsentBytes;
  }

  /** Takes one slot until the exchange ends, or throws THROTTLED. */
  void hold(FairShares slots, String name) {
    capacity.takeSlot(slots, caller.principal(), name);
    held.add(slots);
  }

  /** Any thread may call it. */
  boolean holds(FairShares slots) {
    return held.contains(slots);
  }

  /** Lets the request end as soon as the client has closed its side of the connection. */
  void endWithReader() {
    needsReader = true;
    connection.onLoop(connection::closeIfReaderLeft);
  }

  /** Any thread may call it. */
  boolean needsReader() {
    return needsReader;
  }

  /** The authorization header, or else the console's login; null without both. */
  @Nullable String authorization() {
    String header = request.header("authorization");
    if (!header.isEmpty()) {
      return BasicCredentials.toBearer(header);
    }
    String token = connection.session() == null ? "" : LoginCookies.token(request);
    return token.isEmpty() ? null : "Bearer " + token;
  }

  /** Lowers the limit for a route that takes no records. */
  void limitBody(int bytesMax) {
    bodyBytesMax = Math.min(bodyBytesMax, bytesMax);
  }

  void checkBodySize(long bytes) {
    if (bytes > bodyBytesMax) {
      throw HttpFailure.of(Errors.messageTooLarge(bytes, bodyBytesMax))
          .withStatus(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
    }
  }

  /** Only bytes that have arrived count, so a declared length reserves nothing. */
  void addToBody(byte[] bytes) {
    checkBodySize((long) body.size() + bytes.length);
    requestHeap.keep(bytes.length);
    body = body.concat(UnsafeByteOperations.unsafeWrap(bytes));
  }

  ByteString body() {
    return decompress(body, request.token("content-encoding"));
  }

  /** Decompresses within the limits for bodies. */
  ByteString decompress(ByteString bytes, String encoding) {
    if (bytes.isEmpty() || ContentEncodings.isPlain(encoding)) {
      return bytes;
    }
    ByteString plain = ContentEncodings.decode(bytes, encoding, bodyBytesMax + 1, requestHeap);
    checkBodySize(plain.size());
    return plain;
  }

  /**
   * Runs a step after all earlier ones; an exception fails the request. Each step queues behind
   * those of other requests, so a busy stream cannot keep a worker. Any thread.
   */
  @Override
  public synchronized void execute(Runnable step) {
    lastStep =
        lastStep.whenCompleteAsync(
            (result, thrown) -> {
              try {
                step.run();
              } catch (Throwable e) {
                fail(e);
              } finally {
                requestHeap.endStep();
                responseHeap.endStep();
              }
            },
            capacity.workers.of(caller.principal()));
  }

  /** Lets a stream report failures in its own format. */
  void onFailure(Consumer<HttpFailure> handler) {
    onFailure = handler;
  }

  /** Audits a refusal that the port makes in every security mode. */
  HttpFailure audited(HttpFailure refusal) {
    if (!capacity.access.isOff()) {
      capacity.access.auditRefusal(
          Objects.requireNonNull(refusal.error()), caller, HttpSecurity.originOf(this));
    }
    return refusal;
  }

  void fail(Throwable thrown) {
    if (!context.isCancelled()) {
      HttpFailure failure = HttpFailure.of(thrown);
      onFailure.accept(OriginPolicy.hasDenied(failure) ? audited(failure) : failure);
    } else {
      Defects.current().report("HTTP", thrown);
    }
  }

  /** Sends a failure as the whole response. */
  void respondWithFailure(HttpFailure failure) {
    boolean isRegistry = RegistryRoutes.covers(request.path());
    StreamFormat format = isRegistry ? StreamFormat.LINES : StreamFormat.of(request);
    // Connect's streams report errors with status 200. A browser's EventSource reconnects only
    // after that status.
    if (format.isFramed()
        ? failure.isOfCall()
        : format == StreamFormat.EVENTS && request.is("GET") && failure.isTransient()) {
      respond(HttpResponseStatus.OK, format.contentType(), format.failure(failure).toByteArray());
      return;
    }
    failure.retryAfterSeconds().ifPresent(seconds -> headers.set("retry-after", seconds));
    if (failure.status().equals(HttpResponseStatus.UNAUTHORIZED)) {
      headers.set("www-authenticate", "Bearer");
      // Some senders use a URL's password only when asked. A browser would open a dialog.
      if ((isRegistry || request.path().startsWith("/v1/"))
          && request.header("sec-fetch-site").isEmpty()) {
        headers.add("www-authenticate", "Basic realm=\"almadia\"");
      }
    }
    if (isRegistry) {
      respond(
          RegistryErrors.status(failure),
          RegistryRequest.CONTENT_TYPE,
          RegistryErrors.toJson(failure).toString().getBytes(StandardCharsets.UTF_8));
    } else {
      respondJson(failure.status(), failure.toJson().toString());
    }
  }

  void closeAfterResponse() {
    keepAlive = false;
  }

  void respondJson(HttpResponseStatus status, String json) {
    respond(status, JSON, (json + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Responds with a status that has no body. */
  void respond(HttpResponseStatus status) {
    finish(head(status), new byte[0]);
  }

  void respond(HttpResponseStatus status, String contentType, byte[] content) {
    if (!isAnswered) {
      headers.set("content-type", contentType).setInt("content-length", content.length);
      finish(head(status), request.is("HEAD") ? new byte[0] : content);
    }
  }

  boolean isAnswered() {
    return isAnswered;
  }

  /** Sends a piece of a stream. The next one must wait for {@code written}. */
  void stream(byte[] piece, Runnable written) {
    connection.write(streamHead(), piece, false, () -> execute(written));
  }

  void endStream(byte[] lastPiece) {
    finish(streamHead(), lastPiece);
  }

  private @Nullable HttpResponse streamHead() {
    if (isAnswered) {
      return null;
    }
    if (!headers.contains("content-type")) {
      headers.set("content-type", StreamFormat.of(request).contentType());
    }
    // Otherwise nginx holds messages back until its buffer is full.
    headers.set("x-accel-buffering", "no");
    if (request.isHttp11()) {
      headers.set("transfer-encoding", "chunked");
    }
    return head(HttpResponseStatus.OK);
  }

  private HttpResponse head(HttpResponseStatus status) {
    isAnswered = true;
    if (!keepAlive) {
      headers.set("connection", "close");
    }
    return new DefaultHttpResponse(HttpVersion.HTTP_1_1, status, headers.copy());
  }

  private void finish(@Nullable HttpResponse head, byte[] bytes) {
    // The quota's call is free before the client hears of its end.
    Optional.ofNullable(usage).ifPresent(Quotas.Usage::close);
    connection.write(head, bytes, true, () -> connection.next(keepAlive));
  }

  /** Cancels the remaining work. Event loop, once. */
  void end() {
    context.cancel(null);
    Runnable release =
        () -> {
          requestHeap.close();
          responseHeap.close();
          held.forEach(slots -> slots.release(caller.principal(), 1));
        };
    // Queued steps still refer to the body, so its memory is released after them.
    if (holds(capacity.calls)) {
      execute(release);
    } else {
      release.run();
    }
  }
}
