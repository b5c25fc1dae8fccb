// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

class OutsideProxyTest {
  @Test
  void aRequestGoesThroughTheProxyWithItsLogin() throws IOException {
    List<String> requests = new CopyOnWriteArrayList<>();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String login = exchange.getRequestHeaders().getFirst("Proxy-Authorization");
            requests.add(exchange.getRequestURI() + " " + login);
            exchange.getResponseHeaders().add("Proxy-Authenticate", "Basic realm=\"office\"");
            exchange.sendResponseHeaders(login == null ? 407 : 204, -1);
          }
        });
    server.start();
    try {
      var settings = at(server.getAddress().getPort()).username("ann").password("secret");
      var connection = new OutsideProxy(settings, "").open(URI.create("http://id.invalid/keys"));

      assertThat(connection.getResponseCode()).isEqualTo(204);
      assertThat(requests).last().isEqualTo("http://id.invalid/keys Basic YW5uOnNlY3JldA==");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void loopbackAndTheNamesOfNoProxyAreReachedDirectly() {
    var proxy = new OutsideProxy(at(1), "a.test:8443, .b.test,*.C.test");

    assertThat(
            List.of(
                "localhost", "127.0.0.2", "[::1]", "a.test", "x.a.test", "x.b.test", "X.c.test"))
        .allMatch(host -> proxy.isDirect(URI.create("https://" + host)));
    assertThat(List.of("xa.test", "a-test", "a.test.invalid", "127.invalid"))
        .noneMatch(host -> proxy.isDirect(URI.create("https://" + host)));
  }

  private static ProxyConfiguration.Builder at(int port) {
    return ProxyConfiguration.builder()
        .useEnvironmentVariableValues(false)
        .useSystemPropertyValues(false)
        .endpoint(URI.create("http://127.0.0.1:" + port));
  }
}
