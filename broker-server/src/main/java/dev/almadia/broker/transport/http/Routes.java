// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.security.auth.Authenticator;
import dev.almadia.broker.transport.grpc.GrpcServers;
import io.grpc.ServerServiceDefinition;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the handler of a request. All paths but health pass the {@link OriginPolicy}. Any thread.
 */
final class Routes {
  /**
   * Routes without credentials take small bodies only, so strangers cannot fill the buffer for
   * requests.
   */
  private static final int OPEN_BODY_BYTES_MAX = Authenticator.HEADER_BYTES_MAX;

  /**
   * How to serve a request.
   *
   * @param admission the body is read only after it has succeeded
   * @param handler runs on the event loop once the body is complete
   */
  record Route(CompletableFuture<?> admission, Runnable handler) {}

  private final OriginPolicy origins;
  private final HttpSecurity security;
  private final MonitoringRoutes monitoring;
  private final Supplier<List<ServerServiceDefinition>> services;

  // Both are built at their first request, so that the broker's start does not pay for them.
  // Only workers build them; event loops read the first without the lock.
  private volatile @Nullable Rpcs rpcs;
  private @Nullable ConsoleFiles console;

  /** The admissions that a stop must answer. */
  private final Map<Exchange, CompletableFuture<?>> waiting = new ConcurrentHashMap<>();

  // Set by the thread that stops the broker.
  private volatile @Nullable BrokerError refusal;

  Routes(OriginPolicy origins, MonitoringRoutes monitoring, HttpFront.Content content) {
    this.security = content.security();
    this.origins = origins;
    this.monitoring = monitoring;
    this.services = content.services();
  }

  /** Decides by the headers alone, so that the body of a refused request is never stored. */
  Route find(Exchange exchange) {
    String path = exchange.request().path();
    boolean isRegistry = RegistryRoutes.covers(path);
    boolean isCall = isRegistry || path.startsWith(ConnectRoute.PREFIX) || path.startsWith("/v1/");
    boolean isPreflight = exchange.request().is("OPTIONS");
    if (!isCall || isPreflight) {
      exchange.limitBody(OPEN_BODY_BYTES_MAX);
    } else if (isRegistry
        || (!path.startsWith("/v1/") && !GrpcServers.takesRecords(path.substring(1)))) {
      exchange.limitBody(GrpcServers.PUBLIC_MESSAGE_BYTES_MAX);
    }
    String transfer = exchange.request().token("transfer-encoding");
    if (!transfer.matches("(identity *, *)?chunked|identity|")) {
      // The decoder undoes only the chunks, and the rest would be taken for the content.
      throw HttpFailure.invalid(
          "transfer-encoding", transfer, "must be chunked; compress with content-encoding");
    }
    Route page = monitoring.find(exchange, origins);
    if (page != null) {
      exchange.requireMethod("GET", "HEAD");
      return page;
    }
    boolean isRegistryRoot =
        origins.registryMode() != HttpAccess.Mode.OFF
            && RegistryRoutes.wantsRoot(exchange.request(), origins.mode() != HttpAccess.Mode.OFF);
    Runnable handler =
        isRegistryRoot ? () -> RegistryRoutes.serveRoot(exchange) : apiHandler(exchange);
    origins.requireOpen(isRegistry || isRegistryRoot);
    origins.admit(exchange.request(), exchange.headers(), exchange.connection().session() != null);
    if (isPreflight) {
      return new Route(
          HttpSecurity.ADMITTED, () -> exchange.respond(HttpResponseStatus.NO_CONTENT));
    }
    return new Route(
        isCall
            ? untilStop(
                exchange, security.admitCall(exchange).thenCompose(known -> awaitQuota(exchange)))
            : HttpSecurity.ADMITTED,
        () -> start(exchange, handler));
  }

  private CompletableFuture<?> untilStop(Exchange exchange, CompletableFuture<?> admission) {
    if (!admission.isDone()) {
      waiting.put(exchange, admission);
      exchange.context().addListener(ended -> waiting.keySet().remove(exchange), Runnable::run);
      BrokerError error = refusal;
      if (error != null) {
        admission.completeExceptionally(HttpFailure.of(error));
      }
    }
    return admission;
  }

  private CompletableFuture<?> awaitQuota(Exchange exchange) {
    if (!QuotaWait.appliesTo(exchange, security.access())) {
      return HttpSecurity.ADMITTED;
    }
    Rpcs built = rpcs;
    return built != null
        ? QuotaWait.begin(exchange, security.quotas(), built)
        : CompletableFuture.supplyAsync(this::rpcs, exchange)
            .thenCompose(api -> QuotaWait.begin(exchange, security.quotas(), api));
  }

  private void start(Exchange exchange, Runnable handler) {
    // In this order: a stop either sees the call and waits for it, or the call sees the stop.
    exchange.hold(exchange.capacity().calls, "pool of HTTP calls");
    BrokerError error = refusal;
    if (error != null) {
      throw HttpFailure.of(error);
    }
    exchange.execute(handler);
  }

  private Runnable apiHandler(Exchange exchange) {
    String path = exchange.request().path();
    if (path.equals("/console/access.json")) {
      return () -> new LoginRoutes(exchange, security).describe(origins.mode());
    }
    if (path.startsWith(LoginRoutes.PREFIX)) {
      return () -> new LoginRoutes(exchange, security).serve();
    }
    if (path.equals("/") || path.startsWith("/console/")) {
      return () -> console().serve(exchange);
    }
    if (path.startsWith(ConnectRoute.PREFIX)) {
      return () -> ConnectRoute.serve(exchange, rpcs());
    }
    if (RegistryRoutes.covers(path)) {
      return () -> RegistryRoutes.serve(exchange, rpcs());
    }
    if (QueueRoutes.covers(path)) {
      return () -> QueueRoutes.serve(exchange, rpcs());
    }
    if (path.startsWith("/v1/")) {
      return () -> RecordRoutes.serve(exchange, rpcs());
    }
    throw HttpFailure.unknownPath(
        path,
        "its paths are /, /metrics, /health/ready, /subjects, /v1/topics/TOPIC/records and /almadia.v1.SERVICE/METHOD");
  }

  void refuseCalls(BrokerError error) {
    refusal = error;
    waiting.values().forEach(admission -> admission.completeExceptionally(HttpFailure.of(error)));
  }

  private synchronized Rpcs rpcs() {
    if (rpcs == null) {
      rpcs = new Rpcs(services.get(), origins);
    }
    return rpcs;
  }

  private synchronized ConsoleFiles console() {
    if (console == null) {
      console = new ConsoleFiles(origins.mode(), this::rpcs);
    }
    return console;
  }
}
