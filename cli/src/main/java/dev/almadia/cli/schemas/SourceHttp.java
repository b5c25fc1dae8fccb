// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.schemas;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.HostAndPort;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.codec.tls.Pem;
import dev.almadia.codec.tls.Trust;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends GET requests to another registry, whose answers are bounded in size and time. Any thread.
 * Each failure is a {@link CliException} without the credentials.
 */
final class SourceHttp {
  static final int BODY_BYTES_MAX = 32 << 20;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final int REDIRECTS_MAX = 3;
  private static final int ATTEMPTS = 3;

  /** A hosted registry limits the rate of requests, and an import reaches that limit. */
  private static final int THROTTLED_ATTEMPTS = 12;

  private static final long PAUSE_MS_MIN = 100;
  private static final long PAUSE_MS_MAX = 5_000;
  private static final int EXCERPT_CHARS = 200;

  private final URI base;
  private final SourceLogin login;
  private final Duration timeout;
  private final HttpClient client;

  /**
   * An answer.
   *
   * @param json null if the body is no JSON, or is too large
   */
  record Answer(String path, int status, @Nullable JsonElement json, boolean isTooLarge) {
    boolean isOk() {
      return status == 200 && json != null;
    }
  }

  /** The timeout is for one request with its whole answer. */
  SourceHttp(String url, SourceLogin login, @Nullable Path caFile, Duration timeout)
      throws IOException {
    this.base = parse(url);
    this.login = login;
    this.timeout = timeout;
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(CONNECT_TIMEOUT);
    if (caFile != null) {
      if (!isHttps(base)) {
        throw CliException.usage("--from-ca needs a URL that begins with https://");
      }
      builder.sslContext(trusting(caFile));
    }
    this.client = builder.build();
  }

  /** No message quotes the text, because it may hold a password. */
  private static URI parse(String url) {
    if (url.contains("@")) {
      throw CliException.usage(
          "--from takes no password, because other users can see arguments; use --from-credentials FILE");
    }
    URI uri = uriOrNull(url.strip().replaceFirst("/+$", ""));
    if (uri == null
        || uri.getHost() == null
        || uri.getPort() == 0
        || uri.getPort() > 65_535
        || !String.valueOf(uri.getScheme()).matches("(?i)https?")
        || uri.getRawQuery() != null
        || uri.getRawFragment() != null) {
      throw CliException.usage(
          "--from must be one URL without a query, such as https://registry:8081");
    }
    return uri;
  }

  private static @Nullable URI uriOrNull(String text) {
    try {
      return new URI(text);
    } catch (URISyntaxException e) {
      return null;
    }
  }

  private static SSLContext trusting(Path caFile) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, Trust.managers(Pem.certificates(caFile)).getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("TLS cannot use '" + caFile + "': " + e.getMessage(), e);
    }
  }

  /** Whether others on the network cannot read the requests. */
  boolean isPrivate() {
    return isHttps(base) || new HostAndPort(base.getHost(), portOf(base)).isLoopback();
  }

  /** A name as a part of a path or query. */
  static String escape(String name) {
    String escaped = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    return name.matches("\\.\\.?") ? escaped.replace(".", "%2E") : escaped;
  }

  /** Returns the answer with any status. Failures that may pass are tried again first. */
  Answer get(String path) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      long pauseMs = PAUSE_MS_MIN << (attempt - 1);
      try {
        HttpResponse<Optional<byte[]>> response = follow(path);
        int status = response.statusCode();
        boolean mayPass = status == 429 || status == 408 || (status >= 500 && status != 501);
        if (!mayPass || attempt >= (status == 429 ? THROTTLED_ATTEMPTS : ATTEMPTS)) {
          Optional<byte[]> body = response.body();
          return new Answer(path, status, body.map(SourceHttp::json).orElse(null), body.isEmpty());
        }
        String seconds = response.headers().firstValue("Retry-After").orElse("");
        pauseMs =
            Math.max(pauseMs, seconds.matches("[0-9]{1,6}") ? Long.parseLong(seconds) * 1_000 : 0);
      } catch (IOException e) {
        if (e instanceof SSLException || attempt >= ATTEMPTS) {
          throw unreachable(e);
        }
      }
      TimeUnit.MILLISECONDS.sleep(Math.min(pauseMs, PAUSE_MS_MAX));
    }
  }

  private static @Nullable JsonElement json(byte[] body) {
    return RecordJson.utf8(ByteString.copyFrom(body)).map(RecordJson::strict).orElse(null);
  }

  /** Follows redirects only within the origin, so no other server gets a request. */
  private HttpResponse<Optional<byte[]>> follow(String path)
      throws IOException, InterruptedException {
    URI uri = URI.create(base + path);
    for (int redirects = 0; ; redirects++) {
      HttpResponse<Optional<byte[]>> response = send(uri);
      Optional<String> location = response.headers().firstValue("Location");
      if (response.statusCode() / 100 != 3 || location.isEmpty()) {
        return response;
      }
      URI target = location.map(SourceHttp::uriOrNull).map(uri::resolve).orElse(null);
      if (target == null || target.getHost() == null || redirects == REDIRECTS_MAX) {
        throw failure(
            ExitCode.FAILED, "redirects " + path + " too often, or to no URL; check --from");
      }
      if (!originOf(target).equalsIgnoreCase(originOf(base))) {
        throw failure(
            ExitCode.FAILED,
            "redirects to " + originOf(target) + "; if the registry is there, name it in --from");
      }
      uri = target;
    }
  }

  private HttpResponse<Optional<byte[]>> send(URI uri) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .header("Accept", "application/vnd.schemaregistry.v1+json, application/json");
    if (!login.header().isEmpty()) {
      request.header("Authorization", login.header());
    }
    CompletableFuture<HttpResponse<Optional<byte[]>>> response =
        client.sendAsync(request.build(), head -> new BoundedBody(BODY_BYTES_MAX));
    try {
      return response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IOException(
          "no complete response within " + Units.exactTime(timeout.toMillis()), e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } finally {
      response.cancel(true);
    }
  }

  private static boolean isHttps(URI uri) {
    return "https".equalsIgnoreCase(uri.getScheme());
  }

  private static int portOf(URI uri) {
    return uri.getPort() >= 0 ? uri.getPort() : isHttps(uri) ? 443 : 80;
  }

  private static String originOf(URI uri) {
    return uri.getScheme() + "://" + uri.getHost() + ":" + portOf(uri);
  }

  private CliException unreachable(IOException e) {
    if (e instanceof SSLException) {
      String cause = Errors.why(e).replaceFirst(".*Exception: ", "");
      return failure(
          ExitCode.FAILED,
          "cannot be reached with TLS: " + cause + "; if it has a private CA, add --from-ca FILE");
    }
    if (e instanceof ProtocolException || Errors.why(e).contains("HTTP/1.1 status line")) {
      return failure(
          ExitCode.FAILED, "does not speak HTTP/1.1; check the scheme and port in --from");
    }
    // The HTTP client gives this exception no message.
    String why = e instanceof ConnectException ? "unknown host, or no connection" : Errors.why(e);
    return failure(
        ExitCode.UNAVAILABLE, "does not answer (" + why + "); check --from, or raise --timeout");
  }

  /** Says why an answer is not the wanted one. */
  String describe(Answer answer) {
    String message =
        answer.json() instanceof JsonObject error
                && error.get("message") instanceof JsonPrimitive text
            ? login.hiddenIn(text.getAsString())
            : "";
    return "answers GET "
        + answer.path()
        + " with "
        + (answer.isTooLarge()
            ? "more than " + Units.bytes(BODY_BYTES_MAX)
            : answer.status() == 200
                ? "something else than Confluent's API has"
                : "status " + answer.status())
        + (message.isEmpty()
            ? ""
            : " (" + message.substring(0, Math.min(message.length(), EXCERPT_CHARS)) + ")");
  }

  /** Ends the command because of an answer. */
  CliException refusal(Answer answer) {
    int status = answer.status();
    if (status == 401 || status == 403) {
      return failure(
          ExitCode.AUTH,
          describe(answer)
              + (login.header().isEmpty()
                  ? "; log in with --from-credentials FILE"
                  : "; --from-credentials must allow reading all subjects and settings"));
    }
    return status == 429 || status >= 500
        ? failure(ExitCode.UNAVAILABLE, describe(answer) + "; try again later")
        : failure(
            ExitCode.FAILED,
            describe(answer) + "; check --from, which for Apicurio ends in /apis/ccompat/v7");
  }

  CliException failure(int exitCode, String what) {
    return new CliException(
        exitCode, "nothing was written: the registry at " + base + " " + login.hiddenIn(what));
  }
}
