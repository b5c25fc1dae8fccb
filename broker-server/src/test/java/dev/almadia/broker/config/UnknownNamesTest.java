// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A key and a variable are obeyed or refused. */
class UnknownNamesTest {
  private final List<String> warnings = new ArrayList<>();

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          log.retention.ms: -1                 | almadia topics defaults
          tls: {enabled: true}                 | use the setting certs
          log.dirs: /var/lib/kafka             | use the setting data
          unclean.leader.election.enable: true | remove it
          mqtt: on                             | remove it
          """)
  void aKeyThatWouldNotBeObeyedIsRefusedWithAdvice(String line, String advice) {
    assertThatThrownBy(() -> load(line, Map.of()))
        .hasMessageStartingWith("unknown key ")
        .hasMessageContaining(advice);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "num.io.threads: 8",
        "unclean.leader.election.enable: false",
        "log.retention.ms:",
        "x-site: {zone: a}"
      })
  void aValueThatCannotChangeAResultIsAccepted(String line) throws Exception {
    load(line, Map.of("ALMADIA_EMPTY", ""));

    assertThat(warnings).isEmpty();
  }

  @Test
  void allUnknownNamesAreListedAtOnceAndTheDataDirectoryIsNotTouched() {
    Map<String, String> environment = Map.of("ALMADIA_PORT", "9500", "ALMADIA_HTTP_HOST", "a");

    assertThatThrownBy(() -> load("log.retention.ms: -1\ntls.enabled: true", environment))
        .hasMessageStartingWith("4 settings are refused: (1) unknown key log.retention.ms")
        .hasMessageContainingAll("tls.enabled", "ALMADIA_PORT", "mean ALMADIA_HTTP_HOSTS?");
    assertThat(data()).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "ALMADIA_SERVICE_HOST, 10.0.0.1",
    "ALMADIA_SERVICE_PORT, 9400",
    "ALMADIA_SERVICE_PORT_KAFKA_INSIDE, 9093",
    "ALMADIA_PORT, tcp://10.0.0.1:9400",
    "ALMADIA_PORT_9400_TCP, tcp://10.0.0.1:9400",
    "ALMADIA_PORT_9400_TCP_ADDR, 10.0.0.1",
    "ALMADIA_KAFKA_0_PORT, tcp://10.0.0.2:9092",
    "ALMADIA_KAFKA_0_PORT_9092_TCP_PROTO, tcp",
    "ALMADIA_JOB_KEY_BASE64, AA==",
    "ALMADIA_TEST_SERVER, a:1"
  })
  void variablesOfKubernetesJobsAndTestsAreAccepted(String name, String value) throws Exception {
    load("", Map.of(name, value));

    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "almadia",
        "cli/src/main/java/dev/almadia/cli/common/ConnectionSettings.java",
        "deploy/compose.yaml",
        "deploy/helm/templates/statefulset.yaml",
        "deploy/src/dist/bin/almadia",
        "deploy/src/dist/conf/log4j2.xml",
        "deploy/systemd/almadia.service"
      })
  void everyVariableThatWeShipIsAccepted(String file) throws IOException {
    String text = Files.readString(Path.of("..", file));

    assertThat(Pattern.compile("ALMADIA_[A-Z_]+").matcher(text).results().map(MatchResult::group))
        .allMatch(name -> UnknownNames.isAccepted(name, "value"));
  }

  @Test
  void aVariableThatASettingExpandsIsObeyed() throws Exception {
    assertThat(load("zone: ${ALMADIA_SITE:b}", Map.of("ALMADIA_SITE", "a")).zone()).isEqualTo("a");
  }

  @Test
  void theBrokerOfATestLeavesTheApplicationsVariablesAlone() {
    assertThat(ConfigLoader.acceptedOf(Map.of("ALMADIA_TOPIC", "orders", "ALMADIA_ZONE", "a")))
        .containsOnlyKeys("ALMADIA_ZONE");
  }

  @Test
  void aRollBackPassesOverTheNamesOfTheNewerVersionAndNoOthers() throws Exception {
    runBroker();
    Files.writeString(
        data().resolve("almadia-settings.note"),
        "mqtt-listen\nALMADIA_MQTT_LISTEN\n",
        StandardOpenOption.APPEND);
    runBroker();

    load("mqtt-listen: a:1", Map.of("ALMADIA_MQTT_LISTEN", "a:1"));

    assertThat(warnings).hasSize(2).allMatch(line -> line.contains("belongs to a newer version"));
    assertThatThrownBy(() -> load("mqtt-listen: a:1\nlog.retention.ms: -1", Map.of()))
        .hasMessageStartingWith("unknown key log.retention.ms");
  }

  @Test
  void aBrokerRecordsItsNamesForOlderVersions() {
    runBroker();

    assertThat(KnownNames.in(data())).contains("zone", "ALMADIA_ZONE", "ALMADIA_HEAP_OPTS");
  }

  private void runBroker() {
    try (DataDirectory directory = DataDirectory.open(data(), 1)) {
      KnownNames.keep(directory);
    }
  }

  private Path data() {
    return folder.resolve("data");
  }

  private BrokerConfig load(String text, Map<String, String> environment)
      throws IOException, ConfigException {
    return ConfigLoader.load(
        Files.writeString(folder.resolve("almadia.yaml"), text),
        Map.of("broker-id", "1", "data", data().toString(), "initial-brokers", "1=127.0.0.1:9401"),
        environment,
        Long.MAX_VALUE,
        warnings::add);
  }
}
