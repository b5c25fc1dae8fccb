// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Confirmation;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.MirrorPartition;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.PromoteTopicsRequest;
import dev.almadia.v1.PromoteTopicsResponse;
import dev.almadia.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "promote",
    description = {
      "Make mirrored topics writable.",
      "It waits until the source has been quiet for 5s and nothing is missing. Meanwhile producers can move here; they retry until it ends."
    },
    footer = {
      "  almadia mirrors promote old orders",
      "  almadia mirrors promote old --all --wait-at-most 5m",
      "  almadia mirrors promote site-a --all --force --skip 1000000 --yes",
      ""
    })
final class PromoteCommand extends MirrorCommand {
  /** With these notes, equal offsets do not prove equal records. */
  private static final Set<String> DOUBTS = Set.of("TOMBSTONES_AT_RISK", "WAS_COMPACTED");

  @Parameters(index = "1..*", paramLabel = "TOPIC", description = "Names of topics")
  private List<String> topics = new ArrayList<>();

  @Option(names = "--all", description = "All topics of the mirror")
  private boolean all;

  @Option(names = "--force", description = "Do not wait for the source, and list what is missing")
  private boolean force;

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "With --force: leave N offsets unused after the source's last known end")
  private long skip;

  @Option(
      names = "--wait-at-most",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "After this time, give up with exit code 6, and promote nothing; from 6s to 1h (default 1m)")
  private Duration limit = Duration.ofMinutes(1);

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  @Override
  public Integer call() {
    if (all != topics.isEmpty()) {
      throw CliException.usage("name the topics, or else give --all");
    }
    if (skip != 0 && !force) {
      throw CliException.usage("--skip needs --force");
    }
    if (force && !yes) {
      Confirmation.ask(
          console,
          "Records that are not copied yet will be missing for good.",
          name,
          "--force needs --yes, because records that are not copied yet stay missing");
    }
    var request =
        PromoteTopicsRequest.newBuilder()
            .setMirror(name)
            .addAllTopics(topics)
            .setAll(all)
            .setForce(force)
            .setSkipOffsets(skip)
            .setWaitMs(Math.max(1, limit.toMillis()));
    try (AlmadiaClient client = connectForSource()) {
      for (MirrorTopic topic : describe(client, topics, false).getTopicsList()) {
        if (MirrorView.isPromoted(topic)) {
          console.say("'" + topic.getTopic() + "' was promoted before, and stays as it is");
        } else if (!force
            && topic.getNotesList().stream().anyMatch(note -> DOUBTS.contains(note.getCode()))) {
          requireEqual(client, topic);
        }
      }
      if (!force) {
        console.hint(
            "waiting until the source has been quiet for 5s; after Ctrl-C, 'mirrors describe' shows the outcome");
      }
      PromoteTopicsResponse promoted = client.mirrors().promote(request.build());
      List<MirrorTopic> done = promoted.getTopicsList();
      output()
          .tree(
              Json.of(promoted),
              () ->
                  done.stream()
                          .map(topic -> report(topic, client.admin()))
                          .collect(Collectors.joining())
                      + MirrorView.notes(done, List.of()));
      if (done.isEmpty()) {
        throw new CliException(
            ExitCode.PRECONDITION,
            "the mirror has no topics, so nothing was promoted; see: almadia mirrors describe "
                + name);
      }
      promoted.getWarningsList().forEach(warning -> console.say(Errors.oneLine(warning)));
      return done.stream().allMatch(MirrorView::isPromoted) ? ExitCode.OK : ExitCode.PARTLY_DONE;
    }
  }

  private void requireEqual(AlmadiaClient client, MirrorTopic topic) {
    console.hint(
        "comparing '" + topic.getTopic() + "' first, because compaction may have changed it");
    for (int partition = 0; partition < topic.getPartitionCount(); partition++) {
      VerifyMirrorResponse compared = client.mirrors().verify(name, topic.getTopic(), partition);
      String where = "nothing was promoted: " + topic.getTopic() + "/" + partition + ": ";
      if (!compared.getDifference().isEmpty()) {
        throw new CliException(
            ExitCode.UNAVAILABLE,
            where
                + Errors.oneLine(compared.getDifference())
                + "; run: almadia mirrors alter "
                + name
                + " --copy-anew "
                + topic.getTopic());
      }
      if (compared.getUndecidedRecords() > 0) {
        throw new CliException(
            ExitCode.UNAVAILABLE,
            where + "it may keep deleted keys; try again when the mirror has caught up");
      }
    }
  }

  /** An earlier call may have forced the topic, so its origin says what was proven. */
  private static String report(MirrorTopic topic, Admin admin) {
    String name = topic.getTopic();
    if (topic.getPartitionCount() == 0) {
      return "'" + name + "' was not mirrored.\n";
    }
    StringBuilder text =
        new StringBuilder(
            "'"
                + name
                + "' is "
                + (MirrorView.isPromoted(topic)
                    ? "writable."
                    : "promoted; each partition takes writes once it has a leader."));
    if (topic.getLagRecords() == 0
        && !admin.getTopic(name).getConfig().getMirroredFrom().getForced()) {
      return text
          + " Each partition ends where the source ended, which had no writes for 5s. The offsets of "
          + Units.count(topic.getGroups(), "group")
          + " are copied.\n";
    }
    text.append(" Transactions may be incomplete.\n");
    for (MirrorPartition one : topic.getPartitionsList()) {
      text.append("  " + name + "/" + one.getPartition() + " lacks ")
          .append(
              one.getCopiedOffset() < one.getSourceEndOffset()
                  ? one.getCopiedOffset() + ":" + one.getSourceEndOffset() + ", and "
                  : "")
          .append(
              one.getSeenMs() == 0
                  ? "whatever the source has"
                  : "whatever the source took after " + Units.instant(one.getSeenMs()))
          .append(". Writes go on at " + one.getWriteOffset() + ".\n");
    }
    return text.toString();
  }
}
