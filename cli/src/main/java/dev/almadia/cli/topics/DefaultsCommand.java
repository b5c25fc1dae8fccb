// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import com.google.common.primitives.Ints;
import dev.almadia.cli.common.AdminCommand;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.kafka.admin.KafkaTopicConfigs;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicDefaults;
import dev.almadia.v1.UpdateTopicDefaultsRequest;
import dev.almadia.v1.UpdateTopicDefaultsResponse;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows and changes the cluster's defaults for new topics. */
@Command(
    name = "defaults",
    description = {
      "Show or change the defaults of new topics.",
      "A topic takes them when it is created. Existing topics stay as they are."
    },
    footer = {
      "  almadia topics defaults",
      "  almadia topics defaults --config retention.time=forever --partitions 6",
      "  almadia topics defaults --config retention.time=default",
      ""
    })
final class DefaultsCommand extends AdminCommand {
  private static final List<String> ALL_PATHS =
      List.of("partitions", "replication_factor", "config", "kafka_configs");

  @Option(
      names = {"--config", "--set"},
      paramLabel = "KEY=VALUE",
      description = TopicConfigs.HELP)
  private Map<String, String> config = new LinkedHashMap<>();

  @Option(
      names = {"-p", "--partitions"},
      paramLabel = "N",
      description = "Number of partitions; 'default' resets")
  private @Nullable String partitions;

  @Option(
      names = {"-r", "--replication-factor"},
      paramLabel = "N",
      description = "Replicas of each partition; 'default' resets")
  private @Nullable String replicationFactor;

  @Option(
      names = {"--dry-run", "--validate-only"},
      description = "Only check and print the result, change nothing")
  private boolean validateOnly;

  /** The cluster's defaults, or none if the caller may not read them. */
  static TopicDefaults readOrNone(Admin admin) {
    try {
      return admin.topicDefaults();
    } catch (AlmadiaException e) {
      // A caller who may only create topics still gets their defaults from the brokers.
      if (e.code() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return TopicDefaults.getDefaultInstance();
    }
  }

  @Override
  protected int run(Admin admin) {
    if (config.isEmpty() && partitions == null && replicationFactor == null) {
      show(admin.topicDefaults());
      return ExitCode.OK;
    }
    UpdateTopicDefaultsResponse response = admin.updateTopicDefaults(request(admin));
    show(response.getDefaults());
    response
        .getWarningsList()
        .forEach(text -> console.say("almadia: warning: " + Errors.oneLine(text)));
    console.say(
        validateOnly ? "valid; nothing was changed" : "changed; existing topics stay as they are");
    return ExitCode.OK;
  }

  /** Where our name and Kafka's set the same default, ours wins. */
  private UpdateTopicDefaultsRequest request(Admin admin) {
    Map<String, String> own = new LinkedHashMap<>();
    Map<String, String> kafka = new LinkedHashMap<>();
    config.forEach((key, value) -> {
      Optional<String> name = KafkaTopicConfigs.clusterNameOf(key);
      if (name.isPresent() && (!TopicConfigs.KEYS.contains(key) || value.matches("-[12]"))) {
        kafka.put(name.get(), value);
      } else if (!TopicConfigs.KEYS.contains(key) && KafkaTopicConfigs.isKnown(key)) {
        throw CliException.usage(
            "--config: "
                + key
                + " has no cluster-wide default. "
                + KafkaTopicConfigs.effectOf(key));
      } else {
        own.put(key, value);
      }
    });
    TopicConfig settings = TopicConfigs.parse(own);
    var request = UpdateTopicDefaultsRequest.newBuilder().setValidateOnly(validateOnly);
    if (!kafka.isEmpty()) {
      TopicDefaults now = admin.topicDefaults();
      long batchBytesMax = admin.serverInfo().getLimits().getMaxBatchBytes();
      try {
        request.setDefaults(KafkaTopicConfigs.apply(now, kafka, batchBytesMax));
      } catch (IllegalArgumentException e) {
        throw CliException.usage("--config: " + e.getMessage());
      }
      request.setEtag(now.getEtag()).getUpdateMaskBuilder().addAllPaths(ALL_PATHS);
    }
    TopicDefaults.Builder defaults = request.getDefaultsBuilder();
    for (String key : own.keySet()) {
      TopicConfigs.copy(key, settings, defaults.getConfigBuilder());
      request.getUpdateMaskBuilder().addPaths(TopicConfigs.field(key));
    }
    if (partitions != null) {
      defaults.setPartitions(count("--partitions", partitions));
      request.getUpdateMaskBuilder().addPaths("partitions");
    }
    if (replicationFactor != null) {
      defaults.setReplicationFactor(count("--replication-factor", replicationFactor));
      request.getUpdateMaskBuilder().addPaths("replication_factor");
    }
    return request.build();
  }

  private static int count(String option, String text) {
    if (text.equals(TopicConfigs.DEFAULT)) {
      return 0;
    }
    Integer count = Ints.tryParse(text);
    if (count == null || count < 1) {
      throw CliException.usage(
          option + " is a whole number above 0 or 'default', not '" + text + "'");
    }
    return count;
  }

  private void show(TopicDefaults defaults) {
    Map<String, Object> rows = new LinkedHashMap<>();
    if (defaults.getPartitions() > 0) {
      rows.put("partitions", defaults.getPartitions());
    }
    if (defaults.getReplicationFactor() > 0) {
      rows.put("replication factor", defaults.getReplicationFactor());
    }
    TopicConfigs.KEYS.stream()
        .filter(key -> TopicConfigs.isSet(key, defaults.getConfig()))
        .sorted()
        .forEach(key -> rows.put(key, TopicConfigs.value(defaults.getConfig(), key)));
    new TreeMap<>(defaults.getKafkaConfigsMap())
        .forEach((name, value) -> rows.put("label kafka." + name, value));
    Table table = new Table("FIELD", "DEFAULT");
    rows.forEach(table::row);
    output().one(defaults, table);
    if (rows.isEmpty()) {
      console.hint("the cluster has no defaults, so new topics get the built-in values");
    }
  }
}
