// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.HttpAccess;
import dev.almadia.broker.config.Setting;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ErrorReason;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which requests may use the API, the console and the metrics. Any thread.
 *
 * <p>Any web page can make a browser send requests to localhost or into a private network. The
 * Origin check refuses those. A site can also point its own name at the broker (DNS rebinding), so
 * that Origin and Host agree. The Host check refuses that. Over TLS the browser's check of the
 * certificate does.
 */
final class OriginPolicy {
  private static final Pattern HOST = Pattern.compile("([\\w.-]*|\\[[0-9a-f:.]+])(:\\d*)?");
  private static final int PREFLIGHT_SECONDS = 600;

  private final HttpAccess access;
  private final BooleanSupplier isEnforced;

  OriginPolicy(HttpAccess access, BooleanSupplier isEnforced) {
    this.isEnforced = isEnforced;
    this.access = access;
  }

  HttpAccess.Mode mode() {
    return access.mode(isEnforced.getAsBoolean());
  }

  HttpAccess.Mode registryMode() {
    return access.registryMode(isEnforced.getAsBoolean());
  }

  /** Throws if the setting for the registry's routes, or for all others, is off. */
  void requireOpen(boolean isRegistry) {
    if (isRegistry && registryMode() == HttpAccess.Mode.OFF) {
      throw denied(
          Setting.SCHEMA_REGISTRY,
          "The schema registry's routes are off; to open them to all who reach this port, set schema-registry to read or on");
    }
    if (!isRegistry && mode() == HttpAccess.Mode.OFF) {
      throw denied(
          Setting.HTTP_API,
          "The console and the HTTP API are off; to open them to all who reach this port, set http-api to read or on");
    }
  }

  static HttpFailure readOnlyRegistry() {
    return denied(
        Setting.SCHEMA_REGISTRY,
        "The schema registry's routes are read-only; make this change with 'almadia schemas', or set schema-registry to on");
  }

  /** Throws unless the request may pass. Adds the CORS headers for a listed origin. */
  void admit(Request request, HttpHeaders response, boolean isTls) {
    String host = request.token("host");
    requireKnown(host, isTls);
    String origin = request.token("origin");
    response.set("vary", "origin");
    if (access.origins().contains(origin)) {
      allowCors(request, response);
    } else if (origin.isEmpty()
        ? isEmbeddedElsewhere(request)
        : !isOwn(origin, host, isTls) && !mayBeProxied(request)) {
      throw denied(
          Setting.HTTP_ORIGINS,
          "Pages of "
              + (origin.isEmpty() ? "other sites" : SafeText.of(origin))
              + " may not call this broker; add the origin to http-origins, or let your proxy pass the Host header on");
    }
  }

  /** Throws if a request for the metrics, which name all topics, may come from DNS rebinding. */
  void admitScrape(Request request, boolean isTls) {
    if (!isPrometheus(request)) {
      requireKnown(request.token("host"), isTls);
    }
  }

  /**
   * Prometheus may use any name that its service discovery finds. A page can add the first of these
   * headers, but only the browser sets the second, and it names deflate there unless it asks for a
   * range.
   */
  private static boolean isPrometheus(Request request) {
    return !request.token("x-prometheus-scrape-timeout-seconds").isEmpty()
        && !request.token("accept-encoding").contains("deflate")
        && !request.hasHeader("range");
  }

  private void requireKnown(String host, boolean isTls) {
    if (!(isTls && isEnforced.getAsBoolean()) && !isKnown(host)) {
      throw denied(
          Setting.HTTP_HOSTS,
          "The broker does not know the host '"
              + SafeText.of(host)
              + "'; use its IP address, or add the name to http-hosts");
    }
  }

  /** Throws if the method has side effects and the API is read-only. */
  void admit(Rpc rpc) {
    if (mode() != HttpAccess.Mode.ON && !rpc.isReadOnly()) {
      throw denied(
          Setting.HTTP_API,
          "The HTTP API is read-only; to allow " + rpc.schema().getName() + ", set http-api to on");
    }
  }

  /**
   * A plain page can be forged on the network, so it must not use the browser's client certificate.
   */
  private static boolean isOwn(String origin, String host, boolean isTls) {
    return origin.equals("https://" + host) || (!isTls && origin.equals("http://" + host));
  }

  /**
   * A proxy may have changed Host. Browsers then still vouch for the origin, but only to https and
   * localhost. Elsewhere the console's scripts pass, so that it can show why its calls do not.
   */
  private static boolean mayBeProxied(Request request) {
    String site = request.token("sec-fetch-site");
    return site.equals("same-origin")
        || (site.isEmpty()
            && request.is("GET")
            && request.path().matches("/console/[\\w/.-]+\\.js"));
  }

  private boolean isKnown(String host) {
    Matcher parts = HOST.matcher(host);
    if (!parts.matches()) {
      return false;
    }
    String name = parts.group(1);
    return !name.contains(".")
        || name.startsWith("[")
        || NetUtil.isValidIpV4Address(name)
        || access.hosts().stream()
            .anyMatch(known ->
                known.startsWith("*.") ? name.endsWith(known.substring(1)) : name.equals(known));
  }

  /** Images, scripts and frames are requested without Origin. Links from other sites may pass. */
  private static boolean isEmbeddedElsewhere(Request request) {
    return request.token("sec-fetch-site").endsWith("-site")
        && !(request.is("GET") && request.token("sec-fetch-dest").equals("document"));
  }

  private static void allowCors(Request request, HttpHeaders response) {
    response
        .set("access-control-allow-origin", request.header("origin"))
        .set("access-control-expose-headers", "retry-after, warning");
    if (request.is("OPTIONS")) {
      response
          .set(
              "access-control-allow-methods",
              RegistryRoutes.covers(request.path()) ? "GET, POST, PUT, DELETE" : "GET, POST")
          .set("access-control-allow-headers", request.header("access-control-request-headers"))
          .setInt("access-control-max-age", PREFLIGHT_SECONDS);
    }
  }

  static boolean hasDenied(HttpFailure failure) {
    BrokerError error = failure.error();
    return error != null && error.reason() == ErrorReason.ERROR_REASON_HTTP_ACCESS_DENIED;
  }

  private static HttpFailure denied(Setting setting, String message) {
    return HttpFailure.of(
        BrokerError.of(
            ErrorReason.ERROR_REASON_HTTP_ACCESS_DENIED, message, "setting", setting.key()));
  }
}
