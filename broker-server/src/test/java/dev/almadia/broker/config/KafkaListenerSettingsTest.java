// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.KafkaConfig.Listener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KafkaListenerSettingsTest {
  /** The further settings alternate between names and values. */
  private static KafkaConfig load(String listen, String... more) throws ConfigException {
    Map<String, String> settings =
        new HashMap<>(Map.of("broker-id", "1", "data", "d", "initial-brokers", "1=a:1"));
    settings.put("kafka-listen", listen);
    for (int i = 0; i < more.length; i += 2) {
      settings.put(more[i], more[i + 1]);
    }
    return ConfigLoader.load(null, settings, Map.of()).kafka();
  }

  @Test
  void eachListenerHasItsOwnAddressRouteAndSecurity() throws ConfigException {
    KafkaConfig config =
        load(
            "Inside=127.0.0.1:1, out_2=[::]:2",
            "kafka-advertise",
            "OUT_2=far:3",
            "kafka-route",
            "out_2=proxy",
            "kafka-plaintext-listeners",
            "INSIDE");

    assertThat(config.listeners())
        .containsExactly(
            new Listener("inside", new Endpoint("127.0.0.1", 1), null, false, true),
            new Listener("out_2", new Endpoint("::", 2), new Endpoint("far", 3), true, false));
    assertThat(config.listen()).isEqualTo(new Endpoint("127.0.0.1", 1));
    assertThat(config.isBeyondLoopback()).isTrue();
  }

  @Test
  void oneAddressIsAListenerNamedDefault() throws ConfigException {
    KafkaConfig config = load("a:1", "kafka-advertise", "b:2", "kafka-route", "proxy");

    assertThat(config)
        .isEqualTo(
            new KafkaConfig(
                new Endpoint("a", 1),
                new Endpoint("b", 2),
                true,
                0,
                1,
                config.sessionTimeoutMsMin(),
                config.transactionTimeoutMsMax(),
                true,
                List.of(
                    new Listener(
                        Listener.DEFAULT_NAME,
                        new Endpoint("a", 1),
                        new Endpoint("b", 2),
                        true,
                        false))));
    assertThat(config.hasNames()).isFalse();
    assertThat(load("a:1", "kafka-plaintext-listeners", "default").listeners())
        .allMatch(Listener::allowsPlaintext);
  }

  @Test
  void oneRouteHoldsForAllListeners() throws ConfigException {
    assertThat(load("a=h:1,b=h:2", "kafka-route", "proxy").listeners()).allMatch(Listener::isProxy);
  }

  @Test
  void aPortThatIsOffIgnoresTheNamesInOtherSettings() throws ConfigException {
    assertThat(load("off", "kafka-route", "a=proxy", "kafka-plaintext-listeners", "a"))
        .isEqualTo(KafkaConfig.OFF);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          kafka-listen              | h:1,h:2           | several listeners need names
          kafka-listen              | a=h:1,h:2         | has 'h:2', which is not NAME=VALUE
          kafka-listen              | a.b=h:1           | 1 to 32 letters, digits, - and _
          kafka-listen              | a=h:1,A=h:2       | names a twice
          kafka-listen              | a=h:1,b=          | is wrong for b
          kafka-listen              | a=h:1,b=0.0.0.0:2 | add b=HOST:PORT to kafka-advertise
          kafka-advertise           | h:3               | names no listener
          kafka-advertise           | c=h:3             | names c, but kafka-listen has only a, b
          kafka-advertise           | a=0.0.0.0:3       | nobody can connect to it
          kafka-route               | c=proxy           | names c, but
          kafka-route               | a=any             | is neither leaders nor proxy
          kafka-plaintext-listeners | default           | names default, but
          """)
  void aMistakeIsRefusedWithItsSetting(String key, String value, String message) {
    assertThatThrownBy(() -> load("a=h:1,b=h:2", key, value))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(key + " = " + value, message);
  }

  @Test
  void theNumberOfListenersIsBounded() {
    String many =
        IntStream.rangeClosed(1, 17)
            .mapToObj(number -> number + "=h:" + number)
            .collect(Collectors.joining(","));

    assertThatThrownBy(() -> load(many)).hasMessageContaining("more than 16 listeners");
  }
}
