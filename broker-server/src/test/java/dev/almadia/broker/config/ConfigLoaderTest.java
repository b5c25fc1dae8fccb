// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.storage.objects.S3Options;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigLoaderTest {
  private static final Map<String, String> LEAST =
      Map.of("broker-id", "1", "data", "d", "initial-brokers", "1=127.0.0.1:9401");

  @TempDir Path folder;

  @Test
  void threeKeysAreEnough() throws Exception {
    BrokerConfig config = ConfigLoader.load(null, LEAST, Map.of());

    assertThat(config.network().listen()).isEqualTo(new Endpoint("127.0.0.1", 9400));
    assertThat(config.timing().electionTimeoutMs()).isEqualTo(1000);
    assertThat(config.memory().tailCacheBytes()).isEqualTo(16L << 20);
    assertThat(config.initialBrokers()).containsOnlyKeys(1);
  }

  @Test
  void kafkasRetentionOfOffsetsSetsTheExpiryOfGroups() throws Exception {
    Path file = Files.writeString(folder.resolve("a.yaml"), "offsets.retention.minutes: 10080\n");

    assertThat(ConfigLoader.load(null, LEAST, Map.of()).limits().groupExpiryMs()).isZero();
    assertThat(ConfigLoader.load(file, LEAST, Map.of()).limits().groupExpiryMs())
        .isEqualTo(604_800_000);
    assertThat(
            ConfigLoader.load(file, with("group-expiry-ms", "0"), Map.of())
                .limits()
                .groupExpiryMs())
        .isZero();
    assertThatThrownBy(
            () -> ConfigLoader.load(null, with("offsets.retention.minutes", "-1"), Map.of()))
        .hasMessageContaining("offsets.retention.minutes in command line must be a number");
    Files.writeString(file, "offsets.retention.minutes: 1\ngroup-expiry-ms: 0\n");
    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .hasMessageContaining("has both");
  }

  @Test
  void aBrokerThatInitialBrokersDoesNotNameJoinsThem() throws Exception {
    BrokerConfig config = ConfigLoader.load(null, with("initial-brokers", "2=b:1,3=c:1"), Map.of());

    assertThat(config.initialBrokers()).isEmpty();
    assertThat(config.join()).containsExactly(new Endpoint("b", 1), new Endpoint("c", 1));
  }

  @Test
  void theCommandLineIsStrongerThanTheEnvironmentAndThatThanTheFile() throws Exception {
    Path file = folder.resolve("almadia.yaml");
    Files.writeString(file, "tick-ms: 10\nheartbeat-ms: 20\nelection-timeout-ms: 300\n");

    BrokerConfig config =
        ConfigLoader.load(
            file,
            with("tick-ms", "30"),
            Map.of("ALMADIA_TICK_MS", "20", "ALMADIA_HEARTBEAT_MS", "40"));

    assertThat(config.timing()).isEqualTo(new BrokerConfig.Timing(30, 300, 40, 5000, 60_000, 0));
  }

  @Test
  void anUnknownKeyOfTheFileIsRefusedWithTheFileAndTheNearKey() throws Exception {
    Path file = folder.resolve("almadia.yaml");
    Files.writeString(file, "brokerid: 1\n");

    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .isInstanceOf(ConfigException.class)
        .hasMessage("unknown key brokerid in " + file + "; did you mean broker-id?");
  }

  /** Without this rule an older version would take a newer setting for a typo, and not start. */
  @Test
  void noSettingLooksLikeATypoOfAnother() {
    for (Setting one : Setting.values()) {
      for (Setting other : Setting.values()) {
        if (one != other) {
          assertThat(Setting.distance(one.key(), other.key()))
              .as("%s and %s", one.key(), other.key())
              .isGreaterThan(Setting.TYPO_CHARS);
          assertThat(one.key()).doesNotStartWith(other.key());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Broker_Id", "zon", "election-timeout", "hearbeat-ms", "memtable"})
  void aTypoOfTheFileIsRefused(String key) throws Exception {
    Path file = Files.writeString(folder.resolve("almadia.yaml"), key + ": 1\n");

    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .hasMessageStartingWith("unknown key " + key)
        .hasMessageContaining("; did you mean ");
  }

  @Test
  void theOptionsOfABucketReachItsAddressAndItsCaIsCheckedAtTheStart() throws Exception {
    Map<String, String> settings = new HashMap<>(with("object-store", "s3://streams"));
    settings.put("object-endpoint", "https://s3.test");
    settings.put("object-credentials", "container");
    settings.put("object-addressing", "virtual-host");
    settings.put("object-encryption", "kms:alias/streams");
    assertThat(ConfigLoader.load(null, settings, Map.of()).objects().address().options())
        .isEqualTo(new S3Options("virtual-host", "kms:alias/streams", ""));

    settings.put("object-tls-ca", folder.resolve("absent.crt").toString());
    assertThatThrownBy(() -> ConfigLoader.load(null, settings, Map.of()))
        .hasMessageContainingAll("object-tls-ca", "is unusable");
  }

  @Test
  void theStoreTakesLessMemoryWhereThereIsLittle() throws Exception {
    BrokerConfig.Memory small =
        ConfigLoader.load(null, LEAST, Map.of(), 512L << 20, warning -> {}).memory();
    BrokerConfig.Memory usual =
        ConfigLoader.load(null, LEAST, Map.of(), 4L << 30, warning -> {}).memory();
    BrokerConfig.Memory asked =
        ConfigLoader.load(
                null, with("memtable-bytes", "32MiB"), Map.of(), 512L << 20, warning -> {})
            .memory();

    assertThat(small.memtableBytes()).isEqualTo(8 << 20);
    assertThat(small.blockCacheBytes()).isEqualTo(16 << 20);
    assertThat(usual.memtableBytes()).isEqualTo(32 << 20);
    assertThat(usual.blockCacheBytes()).isEqualTo(64 << 20);
    assertThat(asked.memtableBytes()).isEqualTo(32 << 20);
  }

  /** YAML itself takes them for truth values, numbers, times or nothing. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "no",
        "NO",
        "off",
        "yes",
        "true",
        "y",
        "0123",
        "0x1F",
        "1_000",
        "1e3",
        "2026-12-23"
      })
  void wordsAndNumbersOfTheFileAreTextAsWritten(String word) throws Exception {
    Path file = Files.writeString(folder.resolve("almadia.yaml"), "zone: " + word + "\n");

    assertThat(ConfigLoader.load(file, LEAST, Map.of()).zone()).isEqualTo(word);
  }

  @Test
  void httpCanBeOffInTheFile() throws Exception {
    Path file = Files.writeString(folder.resolve("almadia.yaml"), "http-listen: off\n");

    assertThat(ConfigLoader.load(file, LEAST, Map.of()).network().httpListen()).isNull();
  }

  /** A host named 9 with port 30; to YAML 570 seconds. */
  @Test
  void anAddressIsNoTime() throws Exception {
    Path file = Files.writeString(folder.resolve("almadia.yaml"), "advertise: 9:30\n");

    assertThat(ConfigLoader.load(file, LEAST, Map.of()).network().advertise())
        .isEqualTo(new Endpoint("9", 30));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "~", "null"})
  void aKeyWithoutAValueHasItsDefault(String nothing) throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("almadia.yaml"), "zone: " + nothing + "\ntick-ms: " + nothing + "\n");

    BrokerConfig config = ConfigLoader.load(file, LEAST, Map.of());

    assertThat(config.zone()).isEmpty();
    assertThat(config.timing().tickMs()).isEqualTo(50);
  }

  @Test
  void addressesMayBeAListOfTheFile() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("almadia.yaml"), "initial-brokers:\n  - 1=a:9401\n  - 2=b:9401\n");

    BrokerConfig config = ConfigLoader.load(file, Map.of("broker-id", "1", "data", "d"), Map.of());

    assertThat(config.initialBrokers()).containsOnlyKeys(1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aFileSavedByWindowsIsRead(String charset) throws Exception {
    byte[] saved = "\uFEFFzone: keller\r\n".getBytes(Charset.forName(charset));
    Path file = Files.write(folder.resolve("almadia.yaml"), saved);

    assertThat(ConfigLoader.load(file, LEAST, Map.of()).zone()).isEqualTo("keller");
  }

  @Test
  void otherFilesAreRefusedInOneLine() throws Exception {
    Path file = Files.write(folder.resolve("almadia.yaml"), new byte[] {'#', (byte) 0xFC, '\n'});
    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .hasMessage("configuration file " + file + " is not in UTF-8: save it in that encoding");

    Files.writeString(file, "broker-id=1\n");
    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .hasMessage("configuration file " + file + " has no settings such as 'broker-id: 1'");
  }

  @Test
  void onlyVariablesOfAlmadiaAreSettings() throws Exception {
    Map<String, String> environment =
        Map.of(
            "zone", "a", "join", "b:1", "tick-ms", "7", "ALMADIA_STOP_MS", "9", "HOME", "/home/a");
    Path file = Files.writeString(folder.resolve("almadia.yaml"), "data: ${HOME}/data\n");

    BrokerConfig config =
        ConfigLoader.load(
            file, Map.of("broker-id", "1", "initial-brokers", "1=a:9401"), environment);

    assertThat(config.zone()).isEmpty();
    assertThat(config.join()).isEmpty();
    assertThat(config.timing().tickMs()).isEqualTo(50);
    assertThat(config.timing().stopMs()).isEqualTo(9);
    assertThat(config.data()).isEqualTo(Path.of("/home/a/data"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tick-ms:\u00a050         | has a no-break space in line 2: type that line again",
        "zone: a\u200b            | has an invisible space in line 2: type that line again",
        "tick-ms:\t50             | has a tab in line 2, where YAML takes spaces only",
        "tick-ms:50;zone: a       | lacks a space after 'tick-ms:' in line 2",
        "zone: a;# b;zone: b       | has zone twice, in lines 2 and 4: delete one of them",
      })
  void whatEyesPassOverIsNamedWithItsLine(String lines, String problem) throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("almadia.yaml"), "stop-ms: 5000\n" + lines.replace(';', '\n'));
    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .hasMessage("configuration file " + file + " " + problem);
  }

  @Test
  void commentsMayHaveWhatTheyLikeAndTheSameTwiceIsNoContradiction() throws Exception {
    Path file =
        Files.writeString(
            folder.resolve("almadia.yaml"), "# a\u00a0b\tc\nzone: a # d\u00a0e\nzone: a\n");
    assertThat(ConfigLoader.load(file, LEAST, Map.of()).zone()).isEqualTo("a");
  }

  @Test
  void brokenYamlIsOneLine() throws Exception {
    Path file = folder.resolve("almadia.yaml");
    Files.writeString(file, "a: [1\nb: {");

    assertThatThrownBy(() -> ConfigLoader.load(file, LEAST, Map.of()))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith("configuration file " + file + " is not valid YAML")
        .message()
        .doesNotContain("\n");
  }

  @Test
  void aMistypedVariableIsRefusedAndThoseOfTheLauncherAreNot() throws Exception {
    Map<String, String> launcher =
        Map.of("ALMADIA_HEAP_OPTS", "-Xmx1g", "ALMADIA_SERVER", "x:1", "ALMADIA_LOG_LEVEL", "info");
    assertThat(ConfigLoader.load(null, LEAST, launcher).brokerId()).isEqualTo(1);

    assertThatThrownBy(() -> ConfigLoader.load(null, LEAST, Map.of("ALMADIA_HTTP_LISTN", "off")))
        .hasMessage(
            "unknown environment variable ALMADIA_HTTP_LISTN; did you mean ALMADIA_HTTP_LISTEN?");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          broker-id           | 0            | is not between 1 and 65535
          broker-id           | 65536        | is not between 1 and 65535
          broker-id           | one          | is not a whole number
          listen              | 9400         | is wrong: not of the form host:port
          listen              | h:99999      | the port is not between 0 and 65535
          listen              | 0.0.0.0:9400 | set advertise to one that others can reach
          initial-brokers     | 2=127.0.0.1:9401 | does not name this broker (broker-id 1)
          initial-brokers     | h:1          | is not of the form 1=host:port,2=host:port
          initial-brokers     | 65536=h:1    | names broker id 65536 twice or out of range
          zone                | a b          | is not 1 to 64 of letters, digits, point, hyphen and underscore
          heartbeat-ms        | 20           | is below tick-ms (50)
          election-timeout-ms | 400          | is below 5 times heartbeat-ms (100)
          tail-cache-bytes    | lots         | is not a size such as 64MiB
          log-format          | xml          | is neither text nor json
          catch-up-rate       | 1KiB         | is below 65536 bytes (0 is no limit)
          """)
  void aWrongValueIsOneLineThatNamesKeyAndSource(String key, String value, String problem) {
    assertThatThrownBy(() -> ConfigLoader.load(null, with(key, value), Map.of()))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(key + " = " + value + " in command line ")
        .hasMessageEndingWith(problem);
  }

  @Test
  void aFounderMayNameFurtherBrokersToAsk() throws Exception {
    Map<String, String> settings = new HashMap<>(LEAST);
    settings.put("join", "d:1");
    BrokerConfig config = ConfigLoader.load(null, settings);
    assertThat(config.initialBrokers()).isNotEmpty();
    assertThat(config.join()).containsExactly(new Endpoint("d", 1));
  }

  @Test
  void aBrokerThatJoinsNamesBrokersOfTheClusterInsteadOfThoseThatFormIt() throws Exception {
    Map<String, String> joins = new HashMap<>(LEAST);
    joins.remove("initial-brokers");
    joins.put("join", "a:9401, [::1]:9411");
    joins.put("zone", "rack-7");

    BrokerConfig config = ConfigLoader.load(null, joins, Map.of());

    assertThat(config.initialBrokers()).isEmpty();
    assertThat(config.join()).containsExactly(new Endpoint("a", 9401), new Endpoint("::1", 9411));
    assertThat(config.zone()).isEqualTo("rack-7");
    assertThat(ConfigLoader.load(null, LEAST, Map.of()).zone()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a        | is not of the form host:port,host:port: not of the form host:port
          a:1,     | is not of the form host:port,host:port: not of the form host:port
          a:0      | names a:0, to which nobody can connect
          0.0.0.0:1| names 0.0.0.0:1, to which nobody can connect
          a:70000  | is not of the form host:port,host:port: the port is not between 0 and 65535
          """)
  void addressesToJoinThatLeadNowhereAreRefused(String join, String problem) {
    Map<String, String> joins = new HashMap<>(LEAST);
    joins.remove("initial-brokers");
    joins.put("join", join);

    assertThatThrownBy(() -> ConfigLoader.load(null, joins, Map.of()))
        .hasMessage("join = " + join + " in command line " + problem);
  }

  @Test
  void whatIsMissingIsNamed() {
    assertThatThrownBy(
            () -> ConfigLoader.load(null, Map.of("broker-id", "1", "data", "d"), Map.of()))
        .hasMessageStartingWith("neither initial-brokers nor join is set");
    assertThatThrownBy(() -> ConfigLoader.load(null, Map.of(), Map.of()))
        .hasMessage("broker-id is not set (id of this broker in the cluster, above 0)");
  }

  private static Map<String, String> with(String key, String value) {
    Map<String, String> map = new HashMap<>(LEAST);
    map.put(key, value);
    return map;
  }

  @Test
  void securitySettingsThatWouldBeUnsafeAreRefused() {
    Map.of(
            Map.of("broker-names", "*"), "broker-names = *",
            Map.of("jwt-issuer", "https://login.test"), "jwt-audience is not set",
            Map.of("jwt-audience", "a"), "jwt-issuer is not set",
            Map.of("jwt-issuer", "http://login.test"), "so jwt-keys must be set",
            Map.of("jwt-issuer", "i", "jwt-keys", "http://localhost.test/keys"),
                "neither a file nor an https URL")
        .forEach((security, message) -> {
          Map<String, String> settings = new HashMap<>(security);
          settings.putAll(
              Map.of("broker-id", "1", "data", "d", "initial-brokers", "1=127.0.0.1:9401"));
          assertThatThrownBy(() -> ConfigLoader.load(null, settings, Map.of()))
              .hasMessageContaining(message);
        });
  }

  @Test
  void theKafkaPortIsOffByDefaultAndNeedsAnAddressThatClientsCanReach() throws Exception {
    assertThat(ConfigLoader.load(null, LEAST, Map.of()).kafka()).isEqualTo(KafkaConfig.OFF);
    assertThat(ConfigLoader.load(null, with("kafka-listen", "a:0"), Map.of()).kafka().advertised(7))
        .isEqualTo(new Endpoint("a", 7));
    assertThatThrownBy(
            () -> ConfigLoader.load(null, with("kafka-listen", "0.0.0.0:9092"), Map.of()))
        .hasMessageContaining("set kafka-advertise");
    assertThatThrownBy(() -> ConfigLoader.load(null, with("kafka-route", "any"), Map.of()))
        .hasMessageContaining("neither leaders nor proxy");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PLAINTEXT://host:9092|the scheme PLAINTEXT://",
        "SASL_SSL://:9093|the scheme SASL_SSL://",
        "a:9092,b:9092|is a list",
        "INSIDE://a:1,OUTSIDE://b:2|without a scheme"
      })
  void anAddressInKafkasFormGetsAMessageThatFits(String address, String words) {
    assertThatThrownBy(() -> ConfigLoader.load(null, with("kafka-listen", address), Map.of()))
        .hasMessageContaining(words)
        .hasMessageNotContaining("IPv6");
  }
}
