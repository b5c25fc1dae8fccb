// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Sequences for the configs of topics, groups and brokers. */
final class ConfigSequences {
  private static final byte TOPIC = 2;
  private static final byte BROKER = 4;
  private static final byte LOGGER = 8;
  private static final byte METRICS = 16;
  private static final byte GROUP = 32;
  private static final int SET = 0;
  private static final int DELETE = 1;
  private static final int APPEND = 2;
  private static final int SUBTRACT = 3;
  private static final String THROTTLED = "leader.replication.throttled.replicas";
  private static final String SESSION = "consumer.session.timeout.ms";
  private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";

  private final Round round;
  private final byte type;
  private final String name;

  /** The requests go to one resource. */
  private ConfigSequences(Round round, byte type, String name) {
    this.round = round;
    this.type = type;
    this.name = name;
  }

  static List<Sequence> all() {
    ApiKeys[] apis = {
      ApiKeys.DESCRIBE_CONFIGS,
      ApiKeys.ALTER_CONFIGS,
      ApiKeys.INCREMENTAL_ALTER_CONFIGS,
      ApiKeys.LIST_CONFIG_RESOURCES
    };
    return List.of(
        Sequence.of("configs-topic", ConfigSequences::topics, apis),
        Sequence.of("configs-group", ConfigSequences::groups, apis),
        Sequence.of("configs-broker", ConfigSequences::brokers, apis));
  }

  private static void topics(Round round) {
    var topic = new ConfigSequences(round, TOPIC, round.topic("t", 1).name());
    topic.describe("new");
    topic.replace(
        "replace",
        false,
        "retention.ms",
        round.oneOf("0", " 100", "-1", "604800000", "9223372036854775807"),
        "cleanup.policy",
        round.oneOf("", "delete", "delete, compact", "compact,compact"),
        "max.compaction.lag.ms",
        round.oneOf("1", "100", "9223372036854775807"),
        "min.cleanable.dirty.ratio",
        round.oneOf("1e-2", "1", "0.50"),
        "preallocate",
        round.oneOf("TRUE", "false"),
        "max.message.bytes",
        round.oneOf("1024", "1048588", "10485760"),
        THROTTLED,
        IntStream.range(0, 100).mapToObj(n -> n + ":1").collect(Collectors.joining(",")));
    round.inAnyOrder(
        () -> topic.edit("append", false, APPEND, THROTTLED, round.oneOf("0:1", "200:1,201:1")),
        () -> topic.edit("subtract", false, SUBTRACT, THROTTLED, round.oneOf("5:1", "7:1,900:1")),
        () ->
            topic.edit(
                "delete", false, DELETE, round.oneOf("preallocate", "segment.ms", "no.such"), null),
        () -> topic.edit("dry", true, SET, "flush.ms", "5"),
        () -> topic.edit("no-list", false, APPEND, round.oneOf("segment.ms", "no.such"), "1"),
        () -> topic.edit("wrong", false, SET, "segment.ms", round.oneOf("0", "soon", "", null)),
        () -> topic.edit("unknown-key", false, SET, "no.such", "1"),
        () -> topic.edit("twice", false, SET, "flush.ms", "1", "flush.ms", "2"),
        () -> topic.replace("replace-wrong", false, "flush.ms", round.oneOf("-1", null)),
        () ->
            topic.edit(
                "lenient",
                true,
                SET,
                round.oneOf(
                    new String[] {"segment.bytes", "1000"},
                    new String[] {THROTTLED, "x"},
                    new String[] {"compression.gzip.level", "0"},
                    new String[] {"message.format.version", "2.8"})),
        () -> {
          var other = new ConfigSequences(round, TOPIC, round.oneOf(round.name("none"), "a b", ""));
          other.edit("edit-unknown", false, SET, "segment.ms", "1");
          other.describe("describe-unknown");
        });
    topic.edit("set", false, SET, "retention.bytes", round.oneOf("0", "500000", "-5"));
    topic.awaitSet("retention.bytes");
    topic.describe("changed");
    round.call(
        "repeated",
        new DescribeConfigsRequestData()
            .setResources(
                List.of(topic.asking("retention.ms"), topic.asking("retention.bytes", "no.such"))));
    topic.list();
  }

  private static void groups(Round round) {
    round.awaitCoordinator(0);
    var group = new ConfigSequences(round, GROUP, round.name("g"));
    group.describe("new");
    group.edit("set", false, SET, HEARTBEAT, "6000", "share.auto.offset.reset", "earliest");
    group.replace("replace", false, SESSION, round.oneOf("45000", " 50000"));
    round.inAnyOrder(
        () -> group.edit("delete", false, DELETE, round.oneOf(HEARTBEAT, "no.such"), null),
        () -> group.edit("wrong", false, SET, SESSION, round.oneOf("-1", "soon", null)),
        () -> group.edit("unknown-key", false, SET, "no.such", "1"),
        () -> group.edit("twice", false, SET, SESSION, "50000", SESSION, "51000"),
        () -> group.edit("no-list", false, APPEND, SESSION, "50000"),
        () -> group.edit("dry", true, SET, HEARTBEAT, round.oneOf("7000", "55000")),
        () -> group.edit("lenient", true, SET, HEARTBEAT, "100"));
    group.edit(
        "set-share", false, SET, "share.record.lock.duration.ms", round.oneOf("30000", "20000"));
    group.awaitSet("share.record.lock.duration.ms");
    group.describe("changed");
    group.list();
    group.replace("reset", false);
  }

  /** It only validates changes, because a Kafka may serve several tests. */
  private static void brokers(Round round) {
    var broker = new ConfigSequences(round, BROKER, "1");
    round.inAnyOrder(
        () ->
            broker.describe(
                "describe",
                "log.cleanup.policy",
                "log.retention.bytes",
                "log.segment.bytes",
                "log.cleaner.delete.retention.ms",
                "no.such"),
        () -> broker.edit("static", true, SET, "node.id", "5"),
        () -> broker.edit("dynamic", true, SET, "log.retention.ms", "5000"),
        () -> broker.edit("delete", true, DELETE, "leader.replication.throttled.rate", null),
        () -> broker.replace("replace", true),
        () -> new ConfigSequences(round, BROKER, "").describe("defaults", "log.retention.ms"),
        () -> new ConfigSequences(round, BROKER, round.oneOf("2", "x", "-1")).describe("other"),
        () ->
            new ConfigSequences(round, round.oneOf(LOGGER, METRICS), "1")
                .describe("left-out", "no.such"),
        () -> new ConfigSequences(round, round.oneOf(LOGGER, METRICS), "").describe("unnamed"),
        () -> new ConfigSequences(round, LOGGER, "2").describe("other-logger"),
        () -> new ConfigSequences(round, (byte) 3, "1").describe("unknown-type"),
        () ->
            new ConfigSequences(round, (byte) 3, "1")
                .edit("edit-unknown-type", true, SET, "a", "b"),
        () ->
            round.call(
                "list-unknown-type",
                new ListConfigResourcesRequestData().setResourceTypes(List.of((byte) 3)),
                1),
        broker::list);
  }

  /** The texts are pairs of name and value. */
  private void edit(String step, boolean validateOnly, int operation, String... texts) {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type)
            .setResourceName(name);
    for (int i = 0; i < texts.length; i += 2) {
      resource
          .configs()
          .add(
              new IncrementalAlterConfigsRequestData.AlterableConfig()
                  .setName(texts[i])
                  .setConfigOperation((byte) operation)
                  .setValue(texts[i + 1]));
    }
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
    request.resources().add(resource);
    round.call(step, request);
  }

  private void replace(String step, boolean validateOnly, String... texts) {
    var resource =
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(type)
            .setResourceName(name);
    for (int i = 0; i < texts.length; i += 2) {
      resource
          .configs()
          .add(
              new AlterConfigsRequestData.AlterableConfig()
                  .setName(texts[i])
                  .setValue(texts[i + 1]));
    }
    var request = new AlterConfigsRequestData().setValidateOnly(validateOnly);
    request.resources().add(resource);
    round.call(step, request);
  }

  private DescribeConfigsResource asking(String... keys) {
    return new DescribeConfigsResource()
        .setResourceType(type)
        .setResourceName(name)
        .setConfigurationKeys(
            keys.length == 0 ? round.<List<String>>oneOf(null, List.of()) : List.of(keys));
  }

  /** A Kafka broker learns of a change after the controller has answered. */
  private void awaitSet(String key) {
    var request = new DescribeConfigsRequestData().setResources(List.of(asking(key)));
    round.until(() ->
        round.<DescribeConfigsResponseData>quiet(request).results().get(0).configs().stream()
            .anyMatch(one -> one.configSource() != ConfigSource.DEFAULT_CONFIG.id()));
  }

  /**
   * The fields are listed by the config's name, so that a missing config does not shift the others.
   */
  private void describe(String step, String... keys) {
    DescribeConfigsResponseData seen =
        round.call(
            step,
            new DescribeConfigsRequestData()
                .setResources(List.of(asking(keys)))
                .setIncludeSynonyms(round.oneOf(true, true, false)));
    var configs = seen.results().get(0).configs();
    seen.results().get(0).setConfigs(List.of());
    round.relist(seen);
    Map<String, String> fields = round.answers().get(round.answers().size() - 1).fields();
    for (var config : configs) {
      fields.put(config.name() + ":value", config.value());
      fields.put(config.name() + ":source", String.valueOf(config.configSource()));
      fields.put(config.name() + ":type", config.configType() + " " + config.isSensitive());
      fields.put(config.name() + ":readOnly", String.valueOf(config.readOnly()));
      fields.put(
          config.name() + ":synonyms",
          config.synonyms().stream()
              .map(one -> one.name() + "=" + one.value() + "/" + one.source())
              .toList()
              .toString());
    }
  }

  private void list() {
    boolean hasTypes = round.version(ApiKeys.LIST_CONFIG_RESOURCES) > 0;
    ListConfigResourcesResponseData seen =
        round.call(
            "list",
            new ListConfigResourcesRequestData()
                .setResourceTypes(hasTypes ? List.of(type) : List.of()));
    seen.configResources().removeIf(one -> !one.resourceName().equals(name));
    round.relist(seen);
  }
}
