// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;

/** A server on loopback. It notes each request, and answers as the test says. */
final class ScriptedS3 implements AutoCloseable {
  interface Script {
    void answer(HttpExchange exchange) throws Exception;
  }

  record Request(String method, String path, Headers headers) {
    String header(String name) {
      return headers.getFirst(name);
    }
  }

  final List<Request> requests = new CopyOnWriteArrayList<>();
  volatile Script script = ScriptedS3::succeed;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  /** Serves plain HTTP if there is no context. */
  ScriptedS3(SSLContext tls) throws IOException {
    var loopback = new InetSocketAddress("127.0.0.1", 0);
    server = tls == null ? HttpServer.create(loopback, 0) : HttpsServer.create(loopback, 0);
    if (server instanceof HttpsServer secure) {
      secure.setHttpsConfigurator(new HttpsConfigurator(tls));
    }
    server.setExecutor(threads);
    server.createContext(
        "/",
        exchange -> {
          requests.add(
              new Request(
                  exchange.getRequestMethod(),
                  exchange.getRequestURI().getPath(),
                  exchange.getRequestHeaders()));
          try (exchange) {
            script.answer(exchange);
          } catch (Exception e) {
            throw new IOException(e);
          }
        });
    server.start();
  }

  String url() {
    return (server instanceof HttpsServer ? "https" : "http") + "://127.0.0.1:" + port();
  }

  int port() {
    return server.getAddress().getPort();
  }

  Request last() {
    return requests.get(requests.size() - 1);
  }

  /** Every object has one byte. As with a KMS key, an ETag is no MD5. */
  static void succeed(HttpExchange exchange) throws IOException {
    exchange.getResponseHeaders().add("ETag", "\"" + "0".repeat(32) + "\"");
    if (exchange.getRequestMethod().equals("GET")) {
      reply(exchange, 206, "x");
    } else {
      boolean isCopy = exchange.getRequestHeaders().containsKey("x-amz-copy-source");
      reply(exchange, 200, isCopy ? "<CopyObjectResult/>" : "");
    }
  }

  static String error(String code, String message) {
    return "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
  }

  static void reply(HttpExchange exchange, int status, String body) throws IOException {
    exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }
}
