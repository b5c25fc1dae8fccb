// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.config.BrokerConfig.LogFormat;
import dev.almadia.broker.metadata.core.placement.CatchUpThrottles;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.codec.tls.Pem;
import dev.almadia.storage.objects.S3Options;
import dev.almadia.storage.objects.StoreAddress;
import dev.almadia.v1.BrokerSetting;
import io.smallrye.config.SmallRyeConfig;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.microprofile.config.ConfigValue;
import org.jspecify.annotations.Nullable;

/** Parses and validates the settings. An error is one line that names the key and its source. */
final class ConfigValues {
  private static final Pattern BYTES = Pattern.compile("(\\d{1,15})\\s*(|B|KiB|MiB|GiB|TiB)");

  /** How the library writes the names that we give to sources. */
  private static final Pattern WRAPPED_NAME = Pattern.compile("\\w+\\[source=(.*)]");

  private static final long KIB = 1024;
  private static final long MIB = KIB * KIB;
  private static final long GIB = MIB * KIB;

  /** Replica ids have room for so many. */
  private static final int BROKER_ID_MAX = 65_535;

  private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{0,64}");
  private static final Pattern BROKER_NAME = Pattern.compile("[a-z][a-z0-9+.-]*:[^*]+\\*?");

  /** Keys must not be fetched in plain text over a network. */
  private static final Pattern KEYS_URL =
      Pattern.compile(
          "https://\\S+|http://(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?(/\\S*)?");

  private static final int JOIN_MAX = 100;
  private static final int INITIAL_BROKERS_MAX = 7;

  /** Leaderships move first. */
  private static final int STALL_LIMIT_MS_MIN = 10_000;

  private static final int HEARTBEATS_PER_ELECTION = 5;

  private final SmallRyeConfig config;

  private ConfigValues(SmallRyeConfig config) {
    this.config = config;
  }

  static BrokerConfig read(SmallRyeConfig config) throws ConfigException {
    return new ConfigValues(config).read();
  }

  private BrokerConfig read() throws ConfigException {
    int brokerId = (int) number(Setting.BROKER_ID, 1, BROKER_ID_MAX);
    BrokerConfig.Timing timing = timing();
    Path data = path(Setting.DATA);
    BrokerConfig.Network network = network();
    SortedMap<Integer, Endpoint> initial = initialBrokers();
    boolean joinsInitial = !initial.isEmpty() && !initial.containsKey(brokerId);
    return new BrokerConfig(
        brokerId,
        data,
        network,
        kafka(),
        joinsInitial ? new TreeMap<>() : initial,
        joinsInitial ? joinInitial(initial, brokerId, network) : join(),
        zone(),
        logFormat(),
        timing,
        memory(),
        threads(),
        limits(),
        security(),
        Arrays.stream(Setting.values()).map(this::describe).toList(),
        objects(data),
        scrub(),
        text(Setting.MIRROR_SOURCES).isEmpty() ? null : path(Setting.MIRROR_SOURCES),
        volumeMarker(data));
  }

  private @Nullable Path volumeMarker(Path data) throws ConfigException {
    if (text(Setting.VOLUME_MARKER).isEmpty()) {
      return null;
    }
    Path marker = path(Setting.VOLUME_MARKER);
    if (marker.normalize().startsWith(data.normalize())) {
      throw wrong(Setting.VOLUME_MARKER, "is in the data directory, and would vanish with it");
    }
    return marker;
  }

  private BrokerConfig.Scrub scrub() throws ConfigException {
    long intervalMs = number(Setting.SCRUB_INTERVAL_MS, 0, TopicConfigs.RETENTION_TIME_MS_MAX);
    if (intervalMs > 0 && intervalMs < 1_000) {
      throw wrong(Setting.SCRUB_INTERVAL_MS, "is below 1000 (0 turns the scrub off)");
    }
    return new BrokerConfig.Scrub(intervalMs, bytes(Setting.SCRUB_RATE, 64 * KIB, 64 * GIB));
  }

  private ObjectStoreConfig objects(Path data) throws ConfigException {
    String location = text(Setting.OBJECT_STORE);
    StoreAddress address;
    try {
      address =
          new StoreAddress(
              location.isEmpty() ? ObjectStoreConfig.in(data).address().location() : location,
              text(Setting.OBJECT_ENDPOINT),
              text(Setting.OBJECT_REGION),
              text(Setting.OBJECT_CREDENTIALS),
              new S3Options(
                  text(Setting.OBJECT_ADDRESSING),
                  text(Setting.OBJECT_ENCRYPTION),
                  text(Setting.OBJECT_TLS_CA)));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
    var _ = certificates(Setting.OBJECT_TLS_CA);
    return new ObjectStoreConfig(
        address,
        bytes(Setting.OBJECT_CACHE_BYTES, 32 * MIB, 64 * GIB),
        number(Setting.OBJECT_KEEP_MS, 1_000, TopicConfigs.RETENTION_TIME_MS_MAX),
        number(Setting.OBJECT_KEEP_DELETED_MS, 1_000, TopicConfigs.RETENTION_TIME_MS_MAX));
  }

  private BrokerSetting describe(Setting setting) {
    ConfigValue value = config.getConfigValue(setting.key());
    return BrokerSetting.newBuilder()
        .setName(setting.key())
        .setValue(Objects.requireNonNullElse(value.getValue(), ""))
        .setDefaultValue(setting.defaultValue())
        .setSource(sourceOf(value))
        .setDescription(setting.description())
        .build();
  }

  private static String sourceOf(ConfigValue value) {
    String name = Objects.requireNonNullElse(value.getSourceName(), "default");
    Matcher wrapped = WRAPPED_NAME.matcher(name);
    return wrapped.matches() ? wrapped.group(1) : name;
  }

  private BrokerConfig.Network network() throws ConfigException {
    Endpoint http =
        required(Setting.HTTP_LISTEN).equalsIgnoreCase("off")
            ? null
            : endpoint(Setting.HTTP_LISTEN);
    BrokerConfig.Network network =
        new BrokerConfig.Network(
            endpoint(Setting.LISTEN),
            endpoint(Setting.INTERNAL_LISTEN),
            http,
            optionalEndpoint(Setting.ADVERTISE),
            optionalEndpoint(Setting.INTERNAL_ADVERTISE),
            http == null ? HttpAccess.NONE : httpAccess(http),
            isOn(Setting.GRPC_REFLECTION));
    demandAddress(Setting.LISTEN, network.listen(), Setting.ADVERTISE, network.advertise());
    demandAddress(
        Setting.INTERNAL_LISTEN,
        network.internalListen(),
        Setting.INTERNAL_ADVERTISE,
        network.internalAdvertise());
    return network;
  }

  private KafkaConfig kafka() throws ConfigException {
    List<KafkaConfig.Listener> listeners = new KafkaListenerSettings(this).read();
    int partitions = (int) number(Setting.KAFKA_AUTO_CREATE_PARTITIONS, 0, 1_000);
    int firstNodeId = (int) number(Setting.KAFKA_FIRST_NODE_ID, 0, 1);
    int sessionMs = (int) number(Setting.KAFKA_SESSION_TIMEOUT_MIN_MS, 0, 1_800_000);
    int transactionMs =
        (int) number(Setting.KAFKA_TRANSACTION_TIMEOUT_MAX_MS, 1_000, Integer.MAX_VALUE);
    boolean usesSendfile = isOn(Setting.KAFKA_SENDFILE);
    if (listeners.isEmpty()) {
      return KafkaConfig.OFF;
    }
    KafkaConfig.Listener first = listeners.get(0);
    return new KafkaConfig(
        first.listen(),
        first.advertise(),
        first.isProxy(),
        partitions,
        firstNodeId,
        sessionMs,
        transactionMs,
        usesSendfile,
        listeners);
  }

  private HttpAccess httpAccess(Endpoint listen) throws ConfigException {
    HttpAccess.Mode mode = httpMode(Setting.HTTP_API);
    Set<String> hosts =
        names(
            Setting.HTTP_HOSTS,
            "(\\*\\.)?[\\w-][\\w.-]*",
            "a host name such as almadia.example.org or *.example.org, without scheme and port");
    Endpoint advertised = optionalEndpoint(Setting.ADVERTISE);
    for (Endpoint own :
        List.of(listen, advertised == null ? endpoint(Setting.LISTEN) : advertised)) {
      hosts.add(own.host().toLowerCase(Locale.ROOT));
    }
    Set<String> origins = new HashSet<>();
    for (String origin :
        names(
            Setting.HTTP_ORIGINS,
            "[a-z][a-z-]*://([\\w.-]+|\\[[0-9a-f:]+])(:\\d{1,5})?/?",
            "an origin such as https://app.example.org or http://localhost:3000")) {
      // Browsers send neither a final slash nor a default port.
      origins.add(
          origin.replaceFirst("/$", "").replaceFirst("^(http:.*):80$|^(https:.*):443$", "$1$2"));
    }
    HttpAccess.Mode auto = listen.isLoopback() ? HttpAccess.Mode.ON : HttpAccess.Mode.OFF;
    return new HttpAccess(
        mode == null ? auto : mode,
        mode == null ? HttpAccess.Mode.ON : mode,
        origins,
        hosts,
        httpMode(Setting.SCHEMA_REGISTRY));
  }

  /** Null for auto. */
  private HttpAccess.@Nullable Mode httpMode(Setting setting) throws ConfigException {
    return switch (required(setting).toLowerCase(Locale.ROOT)) {
      case "auto" -> null;
      case "on" -> HttpAccess.Mode.ON;
      case "read" -> HttpAccess.Mode.READ;
      case "off" -> HttpAccess.Mode.OFF;
      default -> throw wrong(setting, "is not auto, on, read or off");
    };
  }

  /** The items of a comma-separated list, in lower case. */
  Set<String> names(Setting setting, String pattern, String expected) throws ConfigException {
    Set<String> names = new HashSet<>();
    for (String part : text(setting).split(",", -1)) {
      String name = part.strip().toLowerCase(Locale.ROOT);
      if (name.matches(pattern)) {
        names.add(name);
      } else if (!name.isEmpty()) {
        throw wrong(setting, "has '" + name + "', which is not " + expected);
      }
    }
    return names;
  }

  void demandAddress(Setting listen, Endpoint bound, Setting advertise, @Nullable Endpoint told)
      throws ConfigException {
    if (told == null && bound.isWildcard()) {
      throw wrong(
          listen,
          "stands for all addresses; set " + advertise.key() + " to one that others can reach");
    }
    if (told != null && told.isWildcard()) {
      throw wrong(advertise, "stands for all addresses; nobody can connect to it");
    }
  }

  private SecurityConfig security() throws ConfigException {
    List<String> brokerNames = items(required(Setting.BROKER_NAMES));
    if (!brokerNames.stream().allMatch(BROKER_NAME.asMatchPredicate())) {
      throw wrong(
          Setting.BROKER_NAMES,
          "is not a list of URIs or cn:NAME, each with an optional * at its end");
    }
    return new SecurityConfig(
        text(Setting.CERTS).isEmpty() ? null : path(Setting.CERTS),
        isOn(Setting.INSECURE),
        items(text(Setting.ADMINS)),
        brokerNames,
        jwt(),
        isOn(Setting.METRICS_OPEN));
  }

  private SecurityConfig.@Nullable Jwt jwt() throws ConfigException {
    String keys = text(Setting.JWT_KEYS);
    String consoleClient = text(Setting.JWT_CONSOLE_CLIENT);
    if ((text(Setting.JWT_ISSUER) + text(Setting.JWT_AUDIENCE) + keys + consoleClient).isEmpty()) {
      return null;
    }
    String issuer = required(Setting.JWT_ISSUER);
    if (keys.isEmpty() && !KEYS_URL.matcher(issuer).matches()) {
      throw wrong(Setting.JWT_ISSUER, "is not an https URL, so jwt-keys must be set");
    }
    if (keys.contains("://") && !KEYS_URL.matcher(keys).matches()) {
      throw wrong(Setting.JWT_KEYS, "is neither a file nor an https URL");
    }
    return new SecurityConfig.Jwt(
        issuer,
        required(Setting.JWT_AUDIENCE),
        keys,
        consoleClient,
        String.join(" ", required(Setting.JWT_SCOPE).split("[,\\s]+", -1)),
        required(Setting.JWT_GROUPS_CLAIM),
        certificates(Setting.JWT_CA));
  }

  private List<X509Certificate> certificates(Setting setting) throws ConfigException {
    try {
      return text(setting).isEmpty() ? List.of() : Pem.certificates(path(setting));
    } catch (IOException e) {
      throw wrong(setting, "is unusable: " + e.getMessage());
    }
  }

  static List<String> items(String list) {
    return Arrays.stream(list.split(",", -1))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }

  private BrokerConfig.Timing timing() throws ConfigException {
    int tickMs = (int) number(Setting.TICK_MS, 5, 1000);
    int heartbeatMs = (int) number(Setting.HEARTBEAT_MS, 5, 10_000);
    int electionMs = (int) number(Setting.ELECTION_TIMEOUT_MS, 50, 60_000);
    if (heartbeatMs < tickMs) {
      throw wrong(Setting.HEARTBEAT_MS, "is below tick-ms (" + tickMs + ")");
    }
    if (electionMs < HEARTBEATS_PER_ELECTION * heartbeatMs) {
      throw wrong(
          Setting.ELECTION_TIMEOUT_MS, "is below 5 times heartbeat-ms (" + heartbeatMs + ")");
    }
    int stallMs = (int) number(Setting.DISK_STALL_LIMIT_MS, 0, 86_400_000);
    if (stallMs != 0 && stallMs < STALL_LIMIT_MS_MIN) {
      throw wrong(Setting.DISK_STALL_LIMIT_MS, "is neither 0 nor at least " + STALL_LIMIT_MS_MIN);
    }
    return new BrokerConfig.Timing(
        tickMs,
        electionMs,
        heartbeatMs,
        (int) number(Setting.STOP_MS, 0, 600_000),
        stallMs,
        number(Setting.REBUILD_AFTER_MS, 0, TopicConfigs.RETENTION_TIME_MS_MAX));
  }

  private BrokerConfig.Memory memory() throws ConfigException {
    Map<String, Long> bounds = new HashMap<>();
    for (Bound bound : Bound.values()) {
      if (bound != Bound.SCHEMAS && !required(bound.setting()).equalsIgnoreCase("auto")) {
        bounds.put(bound.setting().key(), bytes(bound.setting(), MIB, 1024 * GIB));
      }
    }
    return new BrokerConfig.Memory(
        bytes(Setting.TAIL_CACHE_BYTES, MIB, 64 * GIB),
        bytes(Setting.INFLIGHT_BYTES, 8 * MIB, 16 * GIB),
        bytes(Setting.PEER_QUEUE_BYTES, 8 * MIB, GIB),
        bytes(Setting.MEMTABLE_BYTES, MIB, 4 * GIB),
        bytes(Setting.BLOCK_CACHE_BYTES, MIB, 64 * GIB),
        bytes(Setting.SCHEMA_MEMORY_BYTES, MIB, GIB),
        Runtime.getRuntime().maxMemory(),
        bounds);
  }

  private BrokerConfig.Threads threads() throws ConfigException {
    int shards = (int) number(Setting.SHARDS, 0, 64);
    return new BrokerConfig.Threads(
        shards == 0 ? Math.max(1, Runtime.getRuntime().availableProcessors() / 2) : shards,
        (int) number(Setting.READ_THREADS, 1, 64),
        (int) number(Setting.READ_QUEUE_MAX, 1, 100_000));
  }

  private BrokerConfig.Limits limits() throws ConfigException {
    return new BrokerConfig.Limits(
        (int) number(Setting.MAX_PARTITIONS, 1, 1_000_000),
        (int) bytes(Setting.MAX_BATCH_BYTES, KIB, TopicConfigs.MAX_BATCH_BYTES_MAX),
        (int) number(Setting.MAX_CALLS_PER_CONNECTION, 10, 100_000),
        (int) number(Setting.DEFAULT_REPLICATION_FACTOR, 0, INITIAL_BROKERS_MAX),
        required(Setting.DISK_RESERVE_BYTES).equals("auto")
            ? BrokerConfig.Limits.DISK_RESERVE_AUTO
            : bytes(Setting.DISK_RESERVE_BYTES, 0, 1024 * GIB),
        rate(Setting.CATCH_UP_RATE),
        (int) number(Setting.MAX_PRODUCERS_PER_PARTITION, 1, 200_000),
        (int) number(Setting.MAX_RECORD_IDS_PER_PARTITION, 1, 300_000),
        (int) number(Setting.TRANSACTION_TIMEOUT_MAX_MS, 1_000, 86_400_000),
        (int) number(Setting.MAX_CLIENT_CONNECTIONS, 0, 10_000_000),
        (int) number(Setting.MAX_CONNECTIONS_PER_ADDRESS, 0, 10_000_000),
        rate(Setting.SEGMENT_RATE),
        (int) number(Setting.AUTO_CREATE_PARTITIONS, 0, 1_000),
        groupExpiryMs());
  }

  private long groupExpiryMs() throws ConfigException {
    long expiryMs =
        number(Setting.GROUP_EXPIRY_MS, 0, TimeUnit.MINUTES.toMillis(Integer.MAX_VALUE));
    if (expiryMs > 0 && expiryMs < 1_000) {
      throw wrong(Setting.GROUP_EXPIRY_MS, "is below 1000 (0 keeps groups for ever)");
    }
    return expiryMs;
  }

  /** A rate so small that a single entry takes minutes would look like a replica that hangs. */
  private long rate(Setting setting) throws ConfigException {
    long rate = bytes(setting, 0, 1024 * GIB);
    if (rate > 0 && rate < CatchUpThrottles.BYTES_PER_SECOND_MIN) {
      throw wrong(
          setting, "is below " + CatchUpThrottles.BYTES_PER_SECOND_MIN + " bytes (0 is no limit)");
    }
    return rate;
  }

  private SortedMap<Integer, Endpoint> initialBrokers() throws ConfigException {
    SortedMap<Integer, Endpoint> brokers = new TreeMap<>();
    if (text(Setting.INITIAL_BROKERS).isEmpty()) {
      if (text(Setting.JOIN).isEmpty()) {
        throw new ConfigException(
            "neither initial-brokers nor join is set; a broker needs "
                + "the brokers to form a cluster with, or those of a cluster to join");
      }
      return brokers;
    }

    for (String part : required(Setting.INITIAL_BROKERS).split(",", -1)) {
      int equals = part.indexOf('=');
      if (equals < 0) {
        throw wrong(
            Setting.INITIAL_BROKERS,
            "is not of the form 1=host:port,2=host:port"
                + (part.contains("@") ? "; write = in place of @" : ""));
      }
      String number = part.substring(0, equals).strip();
      if (!number.matches("[+-]?[0-9]{1,9}")) {
        throw wrong(Setting.INITIAL_BROKERS, "is not of the form 1=host:port,2=host:port");
      }
      int id = Integer.parseInt(number);
      if (id < 1 || id > BROKER_ID_MAX || brokers.containsKey(id)) {
        throw wrong(Setting.INITIAL_BROKERS, "names broker id " + id + " twice or out of range");
      }
      try {
        brokers.put(id, Endpoint.parse(part.substring(equals + 1).strip()));
      } catch (IllegalArgumentException e) {
        throw wrong(
            Setting.INITIAL_BROKERS,
            "is not of the form 1=host:port,2=host:port: " + e.getMessage());
      }
    }
    if (brokers.size() > INITIAL_BROKERS_MAX) {
      throw wrong(Setting.INITIAL_BROKERS, "names more than 7 brokers");
    }
    return brokers;
  }

  /**
   * A broker that initial-brokers does not name joins them, so that all brokers can share their
   * settings. If the list has its address under another id, one of the ids is a typo.
   */
  private List<Endpoint> joinInitial(
      SortedMap<Integer, Endpoint> initial, int brokerId, BrokerConfig.Network network)
      throws ConfigException {
    Endpoint own =
        Objects.requireNonNullElse(network.internalAdvertise(), network.internalListen());
    if (initial.containsValue(own)) {
      throw wrong(
          Setting.INITIAL_BROKERS,
          "has this broker's address, but does not name this broker (broker-id " + brokerId + ")");
    }
    return Stream.concat(initial.values().stream(), join().stream()).distinct().toList();
  }

  private List<Endpoint> join() throws ConfigException {
    List<Endpoint> brokers = new ArrayList<>();
    if (text(Setting.JOIN).isEmpty()) {
      return brokers;
    }
    for (String part : text(Setting.JOIN).split(",", -1)) {
      Endpoint broker;
      try {
        broker = Endpoint.parse(part.strip());
      } catch (IllegalArgumentException e) {
        throw wrong(Setting.JOIN, "is not of the form host:port,host:port: " + e.getMessage());
      }
      if (broker.port() == 0 || broker.isWildcard()) {
        throw wrong(Setting.JOIN, "names " + broker + ", to which nobody can connect");
      }
      brokers.add(broker);
    }
    if (brokers.size() > JOIN_MAX) {
      throw wrong(Setting.JOIN, "names more than " + JOIN_MAX + " brokers");
    }
    return brokers;
  }

  private String zone() throws ConfigException {
    String zone = text(Setting.ZONE);
    if (!ZONE.matcher(zone).matches()) {
      throw wrong(Setting.ZONE, "is not 1 to 64 of letters, digits, point, hyphen and underscore");
    }
    return zone;
  }

  private LogFormat logFormat() throws ConfigException {
    return switch (required(Setting.LOG_FORMAT).toLowerCase(Locale.ROOT)) {
      case "text" -> LogFormat.TEXT;
      case "json" -> LogFormat.JSON;
      default -> throw wrong(Setting.LOG_FORMAT, "is neither text nor json");
    };
  }

  private Path path(Setting setting) throws ConfigException {
    try {
      return Path.of(required(setting)).toAbsolutePath();
    } catch (InvalidPathException e) {
      throw wrong(setting, "is not a valid path");
    }
  }

  private Endpoint endpoint(Setting setting) throws ConfigException {
    try {
      return Endpoint.parse(required(setting));
    } catch (IllegalArgumentException e) {
      throw wrong(setting, "is wrong: " + e.getMessage());
    }
  }

  private @Nullable Endpoint optionalEndpoint(Setting setting) throws ConfigException {
    return text(setting).isEmpty() ? null : endpoint(setting);
  }

  private long number(Setting setting, long min, long max) throws ConfigException {
    long value;
    try {
      value = Long.parseLong(required(setting));
    } catch (NumberFormatException e) {
      throw wrong(setting, "is not a whole number");
    }
    if (value < min || value > max) {
      throw wrong(setting, "is not between " + min + " and " + max);
    }
    return value;
  }

  private long bytes(Setting setting, long min, long max) throws ConfigException {
    Matcher matcher = BYTES.matcher(required(setting));
    if (!matcher.matches()) {
      throw wrong(setting, "is not a size such as 64MiB");
    }
    long unit =
        switch (matcher.group(2)) {
          case "KiB" -> KIB;
          case "MiB" -> MIB;
          case "GiB" -> GIB;
          case "TiB" -> GIB * KIB;
          default -> 1;
        };
    long value = Long.parseLong(matcher.group(1));
    if (value < (min + unit - 1) / unit || value > max / unit) {
      throw wrong(setting, "is not between " + min + " and " + max + " bytes");
    }
    return value * unit;
  }

  String required(Setting setting) throws ConfigException {
    String text = text(setting);
    if (text.isEmpty()) {
      throw new ConfigException(setting.key() + " is not set (" + setting.description() + ")");
    }
    return text;
  }

  String text(Setting setting) {
    String value = config.getConfigValue(setting.key()).getValue();
    return value == null ? "" : value.strip();
  }

  ConfigException wrong(Setting setting, String problem) {
    ConfigValue value = config.getConfigValue(setting.key());

    return new ConfigException(
        ConfigLoader.oneLine(
            (setting.key() + " = " + value.getValue())
                + (" in " + sourceOf(value) + " " + problem)));
  }

  private boolean isOn(Setting setting) throws ConfigException {
    return switch (required(setting).toLowerCase(Locale.ROOT)) {
      case "on", "true" -> true;
      case "off", "false" -> false;
      default -> throw wrong(setting, "is not on or off");
    };
  }
}
