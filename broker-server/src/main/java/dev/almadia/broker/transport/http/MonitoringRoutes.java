// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Errors;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Serves health and metrics. They need no API worker. Any thread. */
final class MonitoringRoutes {
  private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";

  private final HttpFront.Content content;
  private final Executor scraper;
  private final FairShares scrapes;

  MonitoringRoutes(HttpFront.Content content, Executor scraper, FairShares scrapes) {
    this.content = content;
    this.scraper = scraper;
    this.scrapes = scrapes;
  }

  /** The route, or null for another path. Paths match by prefix. */
  Routes.@Nullable Route find(Exchange exchange, OriginPolicy origins) {
    String path = exchange.request().path();
    for (var page : content.health().entrySet()) {
      if (path.startsWith("/health/" + page.getKey())) {
        return new Routes.Route(HttpSecurity.ADMITTED, () -> health(exchange, page.getValue()));
      }
    }
    if (!path.startsWith("/metrics")) {
      return null;
    }
    origins.admitScrape(exchange.request(), exchange.connection().session() != null);
    return new Routes.Route(content.security().admitScrape(exchange), () -> metrics(exchange));
  }

  private static void health(Exchange exchange, Map<String, BooleanSupplier> checks) {
    boolean isUp = true;
    StringJoiner results = new StringJoiner(",", ",\"checks\":{", "}").setEmptyValue("");
    for (var check : new TreeMap<>(checks).entrySet()) {
      boolean holds = check.getValue().getAsBoolean();
      isUp &= holds;
      results.add("\"" + check.getKey() + "\":" + holds);
    }
    exchange.respondJson(
        isUp ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
        "{\"status\":\"" + (isUp ? "UP" : "DOWN") + "\"" + results + "}");
  }

  private void metrics(Exchange exchange) {
    String principal = exchange.caller().principal();
    if (!scrapes.tryTake(principal, 1)) {
      throw HttpFailure.of(Errors.throttled("queue of scrapes", scrapes.limit()));
    }
    scraper.execute(() -> {
      scrapes.release(principal, 1);
      try {
        exchange.respond(
            HttpResponseStatus.OK,
            PROMETHEUS_TEXT,
            content.metrics().get().getBytes(StandardCharsets.UTF_8));
      } catch (RuntimeException e) {
        exchange.fail(e);
      }
    });
  }
}
