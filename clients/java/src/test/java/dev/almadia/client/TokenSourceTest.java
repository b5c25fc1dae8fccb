// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.WhoAmIRequest;
import dev.almadia.v1.WhoAmIResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenSourceTest {
  @TempDir Path folder;
  private final List<String> seen = new CopyOnWriteArrayList<>();

  @Test
  void readsFilesAsPeopleSaveThem() throws IOException {
    for (String text :
        List.of(
            "a_b.c-d=",
            "\uFEFFa_b.c-d=\r\n\r\n",
            "\n a_b.c-d=\u00A0\n",
            "\"a_b.c-d=\" \r\n",
            "Authorization: Bearer a_b.c-d=")) {
      assertThat(TokenSource.file(save(text)).token()).isEqualTo("a_b.c-d=");
    }
    Path wide =
        Files.writeString(folder.resolve("wide"), "\uFEFFabc\r\n", StandardCharsets.UTF_16LE);
    assertThat(TokenSource.file(wide).token()).isEqualTo("abc");
  }

  @Test
  void refusesOtherTextWithoutQuotingIt() {
    Map.of(
            "\n",
            "is empty",
            "canary\ncanary",
            "several lines",
            "{\"token\":\"canary\"}",
            "JSON",
            "TOKEN=canary",
            "characters",
            "canary".repeat(11_000),
            "65536")
        .forEach((text, problem) ->
            assertThatThrownBy(() -> TokenSource.file(save(text)))
                .hasMessageContainingAll(problem, folder.toString())
                .hasMessageNotContaining("canary"));
  }

  @Test
  void sendsTheNewestValidTokenOfAFile() throws IOException {
    try (ScriptedServer server = server();
        AlmadiaClient client = connect(server, TokenSource.file(save("one")))) {
      for (String text : List.of("one", "", "second")) {
        save(text);
        client.access().whoAmI();
      }
    }
    assertThat(seen).containsExactly("Bearer one", "Bearer one", "Bearer second");
  }

  @Test
  void retriesAnUnavailableSourceButNotARefusingOne() throws IOException {
    AtomicInteger asked = new AtomicInteger();
    TokenSource source =
        () ->
            switch (asked.incrementAndGet()) {
              case 1 -> throw new IOException("the issuer is down");
              // The version check is a call too.
              case 2, 3 -> "token";
              default -> throw new IllegalStateException("logged out");
            };
    try (ScriptedServer server = server();
        AlmadiaClient client = connect(server, source)) {
      client.access().whoAmI();
      assertThatThrownBy(() -> client.access().deleteQuota("a"))
          .hasMessage("no token: logged out")
          .isInstanceOfSatisfying(
              AlmadiaException.class,
              e -> {
                assertThat(e.code()).isEqualTo(Status.Code.UNAUTHENTICATED);
                assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
              });
    }
    assertThat(asked).hasValue(4);
  }

  /** No channel is used, so nothing is resolved or connected. */
  @Test
  void needsTlsBeyondLoopbackAlsoForBrokersThatOthersName() {
    assertThatThrownBy(() ->
            new ChannelFactory(ClientOptions.of("localhost:1,broker.invalid:1").withToken("t")))
        .hasMessageContaining("broker.invalid:1 without TLS");
    ChannelFactory local =
        new ChannelFactory(ClientOptions.of("localhost:1,127.0.0.2:1,[::1]:1").withToken("t"));
    assertThatThrownBy(() -> local.open(new HostAndPort("127.0.0.1.invalid", 1)))
        .hasMessageContaining("without TLS");
  }

  private Path save(String text) throws IOException {
    return Files.writeString(folder.resolve("token"), text);
  }

  private static AlmadiaClient connect(ScriptedServer server, TokenSource source) {
    return new AlmadiaClient(ManualClock.options(server).token(source).build(), new ManualClock());
  }

  private ScriptedServer server() throws IOException {
    ServerCallHandler<WhoAmIRequest, WhoAmIResponse> handler =
        (call, headers) -> {
          seen.add(headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER)));
          call.sendHeaders(new Metadata());
          call.sendMessage(WhoAmIResponse.getDefaultInstance());
          call.close(Status.OK, new Metadata());
          return new ServerCall.Listener<>() {};
        };
    return new ScriptedServer(() ->
        ServerServiceDefinition.builder(AccessServiceGrpc.SERVICE_NAME)
            .addMethod(AccessServiceGrpc.getWhoAmIMethod(), handler)
            .build());
  }
}
