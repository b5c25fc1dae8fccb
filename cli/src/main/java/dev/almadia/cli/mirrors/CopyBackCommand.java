// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.kafka.mirror.KafkaTarget;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "copy-back",
    description = {
      "Roll back a migration: append promoted topics' new records to the source, at the same offsets.",
      "Stop their clients, and name all topics of an application at once. It also moves consumer groups and share groups forward there, even before a promotion. If it is interrupted, run it again to resume. If new offsets have a gap, it writes nothing and exits with 4."
    },
    footer = {
      "  almadia mirrors copy-back old --all --to kafka-1:9092",
      "  almadia mirrors copy-back old orders invoices --to kafka-1:9092",
      "  almadia mirrors copy-back old orders --to kafka-1:9092 --without-groups",
      ""
    })
final class CopyBackCommand extends MirrorCommand {
  @Parameters(
      index = "1..*",
      arity = "1..*",
      defaultValue = Parameters.NULL_VALUE,
      paramLabel = "TOPIC",
      description = "Names of topics")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--all", description = "All topics of the mirror")
  private boolean all;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Kafka ports of the mirror's source")
  private String servers = "";

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description = "Settings for Kafka's clients, such as credentials")
  private @Nullable Path settings;

  @Option(
      names = "--without-groups",
      description = "Leave the groups' offsets, so that they read the new records again on Kafka")
  private boolean withoutGroups;

  @Mixin private DryRunOption dry;

  @Override
  public Integer call() {
    topics = Objects.requireNonNullElse(topics, List.of());
    if (all != topics.isEmpty()) {
      throw CliException.usage("name the topics, or give --all");
    }
    Map<String, String> config = readSettings(settings);
    try (AlmadiaClient client = connect()) {
      DescribeMirrorResponse described = describe(client, topics, true);
      try (KafkaTarget kafka = KafkaTarget.open(described.getMirror(), servers, config)) {
        List<TopicReturn> planned = new ArrayList<>();
        for (MirrorTopic topic : described.getTopicsList()) {
          if (all && !GroupReturn.isCopy(topic)) {
            console.say(topic.getTopic() + " is left out: the mirror has skipped it");
            continue;
          }
          if (topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_FOLLOWING) {
            continue; // Only its groups return.
          }
          planned.add(new TopicReturn(client, kafka, topic));
          if ("LogAppendTime"
              .equals(
                  client
                      .admin()
                      .getTopic(topic.getTopic())
                      .getLabelsMap()
                      .get("kafka.message.timestamp.type"))) {
            console.say(
                "warning: "
                    + topic.getTopic()
                    + " has LogAppendTime, so Kafka gives its records new times");
          }
        }
        return copy(
            kafka,
            planned,
            withoutGroups ? List.of() : GroupReturn.of(client, described, console::say),
            behind(client));
      } catch (IOException e) {
        throw new CliException(
            ExitCode.UNAVAILABLE,
            "nothing was written: " + Errors.oneLine(String.valueOf(e.getMessage())));
      }
    }
  }

  /** The promoted topics that are not named. */
  private Set<String> behind(AlmadiaClient client) {
    return describe(client, List.of(), false).getTopicsList().stream()
        .filter(MirrorView::isPromoted)
        .map(MirrorTopic::getTopic)
        .filter(topic -> !all && !topics.contains(topic))
        .collect(Collectors.toSet());
  }

  private int copy(
      KafkaTarget kafka, List<TopicReturn> planned, List<GroupReturn> groups, Set<String> behind) {
    try {
      for (TopicReturn topic : dry.dryRun ? List.<TopicReturn>of() : planned) {
        topic.copy();
      }
    } catch (IOException | AlmadiaException e) {
      throw incomplete(String.valueOf(e.getMessage()));
    }
    List<String> moved = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (GroupReturn group : groups) {
      try {
        if (group.maybeCopy(kafka, behind, dry.dryRun, console::say)) {
          moved.add(group.name());
        }
      } catch (IOException e) {
        failures.add("group '" + group.name() + "': " + e.getMessage());
      }
    }
    if (dry.dryRun) {
      failures.forEach(failure -> console.say("warning: " + Errors.oneLine(failure)));
      console.say("it would copy " + summary(planned, moved) + "; nothing was changed");
      return ExitCode.OK;
    }
    console.say("copied " + summary(planned, moved));
    console.say(
        planned.isEmpty()
            ? "a group that has moved back to the source is mirrored again after 'almadia groups delete' here"
            : "the mirror reports these records as SOURCE_WRITTEN until you delete it or the topics here");
    if (!failures.isEmpty()) {
      throw incomplete(String.join("; ", failures));
    }
    return ExitCode.OK;
  }

  private static CliException incomplete(String why) {
    return new CliException(
        ExitCode.PARTLY_DONE,
        "the copy is incomplete, and resumes when you run it again: " + Errors.oneLine(why));
  }

  private static String summary(List<TopicReturn> planned, List<String> groups) {
    return Units.records(planned.stream().mapToLong(TopicReturn::records).sum())
        + " and the offsets of "
        + (groups.isEmpty() ? "no group" : Errors.oneLine(String.join(", ", groups)));
  }
}
