// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.routing.Async;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Mirror;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A source's address or file is wrong. */
class SourceClientTest {
  private static final String SASL =
      """
      security.protocol=SASL_PLAINTEXT
      sasl.mechanism=PLAIN
      sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="s\u00e9same";
      """;

  @TempDir Path folder;

  private String refusalWith(String settings) throws Exception {
    Files.writeString(folder.resolve("prod.properties"), settings);
    Mirror mirror = Mirror.newBuilder().setSource("prod").build();
    try (SourceCalls calls =
        new SourceCalls(
            new SourceClient(mirror, "source", () -> ClientSettings.of(mirror, folder)))) {
      BrokerError error = Async.decided(calls.metadata(null)).get().error();
      assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_MIRROR_SOURCE_UNAVAILABLE);
      return error.message();
    }
  }

  /**
   * No array can have the length that the first answer claims, so an unbounded client would die of
   * it.
   */
  @ParameterizedTest
  @CsvSource({
    "7fffffff, false",
    "7fffffff, true",
    "0000000400000000, false",
    "00000008ffffffffffffffff, true"
  })
  void aPortOfAnotherProtocolIsNamed(String answer, boolean withSasl) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getByName("127.0.0.1"))) {
      var serving =
          new FutureTask<>(() -> {
            try (Socket client = server.accept()) {
              client.getInputStream().read();
              client.getOutputStream().write(HexFormat.of().parseHex(answer));
              return client.getInputStream().readAllBytes();
            }
          });
      new Thread(serving).start();

      assertThat(
              refusalWith(
                  (withSasl ? SASL : "") + "bootstrap.servers=127.0.0.1:" + server.getLocalPort()))
          .containsPattern("no Kafka broker answers|is a Kafka port");
    }
  }

  @Test
  void aMistakeInTheFileIsNamedWithoutItsValue() throws Exception {
    assertThat(refusalWith(SASL)).contains("lacks bootstrap.servers");
    assertThat(refusalWith("bootstrap.servers=nowhere")).contains("not HOST:PORT");
    assertThat(refusalWith(SASL.replace("password=", "") + "bootstrap.servers=nowhere"))
        .contains("sasl.jaas.config")
        .doesNotContain("same");
    assertThat(refusalWith("security.protocol=sesame"))
        .contains("invalid value for security.protocol")
        .doesNotContain("sesame");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "ISO-8859-1"})
  void aFileFromWindowsMeansTheSame(String charset) throws Exception {
    String text = (charset.startsWith("UTF") ? "\ufeff" : "") + SASL.replace("\n", " \r\n");
    assertThat(ClientSettings.read(Files.write(folder.resolve("saved"), text.getBytes(charset))))
        .hasSize(3)
        .isEqualTo(ClientSettings.read(Files.writeString(folder.resolve("clean"), SASL)));
  }
}
