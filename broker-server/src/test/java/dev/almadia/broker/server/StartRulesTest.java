// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ConfigException;
import dev.almadia.broker.config.ConfigLoader;
import dev.almadia.broker.core.StartupException;
import dev.almadia.storage.DataDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The starts that a broker refuses before it opens its data directory. No port is opened. */
class StartRulesTest {
  private static final String OPEN = "listen=broker.test:9400";

  @TempDir Path folder;
  private Path data;
  private Path marker;

  @BeforeEach
  void choosePaths() {
    data = folder.resolve("data");
    marker = folder.resolve("has-data");
  }

  private BrokerConfig config(String... more) throws ConfigException {
    Map<String, String> settings = new HashMap<>();
    settings.put("broker-id", "1");
    settings.put("initial-brokers", "1=127.0.0.1:9401");
    settings.put("data", data.toString());
    settings.put("volume-marker", marker.toString());
    for (String setting : more) {
      String[] parts = setting.split("=", 2);
      settings.put(parts[0], parts[1]);
    }
    return ConfigLoader.load(null, settings);
  }

  private void assertStarts(String... settings) throws Exception {
    assertThat(StartRules.check(config(settings))).isTrue();
  }

  private void assertRefused(String advice, String... settings) {
    assertThatThrownBy(() -> StartRules.check(config(settings)))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(advice);
  }

  private void enterCluster(boolean isEnforced) throws ConfigException {
    try (DataDirectory directory = DataDirectory.open(data, 1)) {
      StartRules.markVolume(config());
      directory.setClusterId("c");
      directory.setSecuredRevision(isEnforced ? 7 : 0);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        OPEN,
        "internal-listen=192.0.2.1:9401",
        "http-listen=0.0.0.0:9402",
        "kafka-listen=a=127.0.0.1:9092,b=192.0.2.1:9093"
      })
  void eachPortBeyondLoopbackNeedsCertificatesOrInsecure(String port) throws Exception {
    assertRefused(port.substring(0, port.indexOf('=')), port);
    assertStarts(port, "certs=c");
    assertStarts(port, "insecure=true");
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void anOpenClusterNeedsInsecureDespiteCertificates() throws Exception {
    enterCluster(false);

    assertStarts();
    assertRefused("security enforce", "certs=c");
    assertRefused("security enforce", "certs=c", OPEN);
    assertStarts("certs=c", OPEN, "insecure=true");
  }

  @Test
  void aSecuredClusterNeedsCertificatesDespiteInsecure() throws Exception {
    enterCluster(true);

    assertStarts("certs=c", OPEN);
    assertRefused("enforces security: set certs", "insecure=true");
  }

  @Test
  void theCopyOfADamagedIdentityCountsAndIsNotWrittenBack() throws Exception {
    enterCluster(false);
    Path identity = Files.writeString(data.resolve("almadia-broker.properties"), "damaged");

    assertRefused("security enforce", "certs=c");
    assertThat(identity).hasContent("damaged");
  }

  @Test
  void aBrokerThatHasRunRefusesADirectoryWithoutItsData() throws Exception {
    assertStarts();
    enterCluster(false);
    assertStarts();
    assertRefused("correct the setting data", "data=" + folder.resolve("mistyped"));

    Files.move(data, folder.resolve("unmounted"));
    assertRefused("mount its volume");
    Files.createDirectories(data.resolve("lost+found"));
    assertRefused("delete " + marker);

    Files.delete(marker);
    assertStarts();
  }

  @Test
  void aBrokerThatHasSetItsDataAsideStillHasItsVolume() throws Exception {
    enterCluster(false);
    try (DataDirectory directory = DataDirectory.open(data, 1)) {
      Path _ = directory.setAside("1");
    }

    assertStarts();
  }

  @Test
  void aMarkerInTheDataDirectoryIsRefused() {
    assertThatThrownBy(() -> config("volume-marker=" + data.resolve("marker")))
        .hasMessageContaining("is in the data directory");
  }
}
