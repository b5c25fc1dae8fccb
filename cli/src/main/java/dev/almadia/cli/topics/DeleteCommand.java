// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Partition;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Deletes topics. All are checked and confirmed before the first is deleted. */
@Command(
    name = "delete",
    description = "Delete topics and all their records.",
    footer = {
      "  almadia topics delete orders --yes",
      "  almadia topics delete old-1 old-2 --if-exists --yes",
      ""
    })
final class DeleteCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "TOPIC", description = "Name of the topic")
  private String first;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "TOPIC",
      description = "More topics; if one is missing, none is deleted")
  private List<String> more = new ArrayList<>();

  @Mixin private IfExistsOption ifExists;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Option(
      names = {"--dry-run", "--validate-only"},
      description = "Only check, delete nothing")
  private boolean validateOnly;

  /** The etag of each topic whose deletion the user has confirmed. */
  private final Map<String, String> confirmed = new HashMap<>();

  @Override
  public Integer call() {
    List<String> topics = Stream.concat(Stream.of(first), more.stream()).distinct().toList();
    boolean asks = !yes && !validateOnly;
    try (AlmadiaClient client = global.connect()) {
      if (asks && !console.inIsTerminal()) {
        throw CliException.usage(needsYes(topics));
      }
      Admin admin = client.admin();
      if (asks || validateOnly || topics.size() > 1) {
        topics = topics.stream().filter(topic -> maybeDelete(admin, topic, true)).toList();
      }
      if (validateOnly) {
        topics.forEach(topic ->
            report(
                topic,
                "valid; nothing was deleted"
                    + FreedSpace.ofDeletion(admin, topic)
                    + "\nIt has "
                    + records(admin, topic)
                    + "."
                    + AffectedGroups.describe(admin, topic)
                    + AffectedQueues.describe(admin, topic)));
        return ExitCode.OK;
      }
      if (asks) {
        topics.forEach(topic -> confirm(admin, topic));
      }
      return deleteAll(admin, topics);
    }
  }

  private int deleteAll(Admin admin, List<String> topics) {
    boolean isBegun = false;
    for (String topic : topics) {
      try {
        if (maybeDelete(admin, topic, false)) {
          report(topic, "deleted");
          isBegun = true;
        }
      } catch (AlmadiaException e) {
        if (!isBegun) {
          throw e;
        }
        console.say(Errors.line("topics delete " + topic, e));
        console.say("to delete the rest, run it again with --if-exists");
        return ExitCode.PARTLY_DONE;
      }
    }
    return ExitCode.OK;
  }

  private boolean maybeDelete(Admin admin, String topic, boolean onlyChecks) {
    DeleteTopicRequest request =
        DeleteTopicRequest.newBuilder()
            .setTopic(topic)
            .setEtag(confirmed.getOrDefault(topic, ""))
            .setValidateOnly(onlyChecks)
            .build();
    return ifExists
        .attempt(
            topic,
            console,
            () -> {
              admin.deleteTopic(request);
              return topic;
            })
        .isPresent();
  }

  private void report(String topic, String result) {
    console.say(more.isEmpty() ? result : topic + ": " + result);
  }

  private void confirm(Admin admin, String topic) {
    Topic found = admin.getTopic(topic);
    String partitions = Units.count(found.getPartitions(), "partition");
    Confirmation.ask(
        console,
        "This deletes topic '"
            + topic
            + "' with "
            + partitions
            + " and all records. It has "
            + records(admin, topic)
            + "."
            + AffectedGroups.describe(admin, topic)
            + AffectedQueues.describe(admin, topic),
        topic,
        needsYes(List.of(topic)));
    confirmed.put(topic, found.getEtag());
  }

  private static String records(Admin admin, String topic) {
    List<Partition> partitions = admin.listPartitions(topic);
    String known =
        OffsetCounts.records(
            partitions.stream().mapToLong(p -> p.getHighWatermark() - p.getLogStartOffset()).sum());
    return partitions.stream().allMatch(p -> p.getLeaderBrokerId() != 0)
        ? known
        : known + ", and an unknown number in partitions without a leader";
  }

  private static String needsYes(List<String> topics) {
    return topics.size() == 1
        ? "deleting topic '" + topics.get(0) + "' and all its records needs --yes"
        : "deleting " + topics.size() + " topics and all their records needs --yes";
  }
}
