// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WrongClientsTest {
  private static final Map<WrongClients.Protocol, String> FIRST_BYTES =
      Map.of(
          WrongClients.Protocol.GRPC,
          "PRI * HT",
          WrongClients.Protocol.HTTP,
          "GET / HT",
          WrongClients.Protocol.KAFKA,
          "\0\0\0\n\0\22\0\3",
          WrongClients.Protocol.TLS,
          "\26\3\1\2\0\1\0\1");

  @Test
  void eachPortNamesEachOtherProtocolOnceAMinute() {
    for (WrongClients.Protocol served : WrongClients.Protocol.values()) {
      WrongClients port = new WrongClients(served);
      FIRST_BYTES.forEach((spoken, bytes) -> {
        assertThat(port.mistakeIn(bytes, 0).isPresent()).isEqualTo(spoken != served);
        assertThat(port.mistakeIn(bytes, TimeUnit.SECONDS.toNanos(59))).isEmpty();
        assertThat(port.mistakeIn(bytes, TimeUnit.SECONDS.toNanos(60)).isPresent())
            .isEqualTo(spoken != served);
      });
    }
  }

  @Test
  void theLineNamesTheSettingOfTheRightPort() {
    assertThat(
            new WrongClients(WrongClients.Protocol.GRPC)
                .mistakeIn(FIRST_BYTES.get(WrongClients.Protocol.KAFKA), 0)
                .orElseThrow())
        .startsWith("speaks Kafka at the gRPC port")
        .contains("kafka-listen");
  }

  @Test
  void aPartOfAFirstMessageIsNoMistake() {
    assertThat(new WrongClients(WrongClients.Protocol.GRPC).mistakeIn("PRI", 0)).isEmpty();
  }
}
