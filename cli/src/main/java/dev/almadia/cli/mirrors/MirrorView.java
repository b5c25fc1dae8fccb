// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Shows mirrors to people. Notes stand below the tables, so that a narrow terminal cuts none. */
final class MirrorView {
  private MirrorView() {}

  static boolean isSkipped(MirrorTopic topic) {
    return topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_SKIPPED;
  }

  static boolean isPromoted(MirrorTopic topic) {
    return topic.getState() == MirrorTopicState.MIRROR_TOPIC_STATE_PROMOTED;
  }

  static String state(MirrorTopic topic) {
    return topic.getState().name().replace("MIRROR_TOPIC_STATE_", "").toLowerCase(Locale.ROOT);
  }

  static Table mirrors(List<Mirror> mirrors) {
    Table table = new Table("MIRROR", "SOURCE", "TOPICS", "RATE");
    mirrors.forEach(
        one ->
            table.row(
                one.getMirror(),
                one.getSource().isEmpty()
                    ? one.getBootstrapServers()
                    : one.getSource() + ".properties",
                one.getTopicsCount() == 0 ? "*" : String.join(",", one.getTopicsList()),
                one.getBytesPerSecond() == 0
                    ? "default"
                    : Units.exactSize(one.getBytesPerSecond()) + "/s"));
    return table;
  }

  static String plan(List<MirrorTopic> topics, List<MirrorNote> differences) {
    Table table = new Table("TOPIC", "STATE", "PARTITIONS");
    topics.forEach(
        one ->
            table.row(one.getTopic(), state(one), isSkipped(one) ? "-" : one.getPartitionCount()));
    return table.render() + notes(topics, differences);
  }

  static String status(DescribeMirrorResponse described) {
    Table table =
        new Table("TOPIC", "STATE", OffsetCounts.heading("BEHIND"), "BY", "GROUPS", "NOTE");
    Table partitions = new Table("PARTITION", "COPIED TO", "KNOWN END", "OWN FROM");
    for (MirrorTopic one : described.getTopicsList()) {
      table.row(
          one.getTopic(),
          state(one),
          isSkipped(one) ? "-" : Units.count(one.getLagRecords()),
          one.hasLagMs() ? time(one.getLagMs()) : "-",
          one.getGroups(),
          one.getNotesList().stream().map(MirrorNote::getCode).collect(Collectors.joining(", ")));
      one.getPartitionsList()
          .forEach(
              part ->
                  partitions.row(
                      one.getTopic() + "/" + part.getPartition(),
                      part.getCopiedOffset(),
                      part.getSourceEndOffset(),
                      isPromoted(one) ? part.getWriteOffset() : "-"));
    }
    boolean hasPartitions =
        described.getTopicsList().stream().anyMatch(one -> one.getPartitionsCount() > 0);
    return table.render()
        + (hasPartitions ? "\n" + partitions.render() : "")
        + notes(described.getTopicsList(), described.getNotesList());
  }

  private static String time(long millis) {
    return millis < 10_000
        ? String.format(Locale.ROOT, "%.1fs", millis / 1000.0)
        : Units.seconds(millis / 1000);
  }

  static String notes(List<MirrorTopic> topics, List<MirrorNote> general) {
    StringBuilder text = new StringBuilder();
    topics.forEach(
        topic ->
            topic.getNotesList().forEach(note -> text.append(line(topic.getTopic() + ": ", note))));
    general.forEach(note -> text.append(line("", note)));
    return text.isEmpty() ? "" : "\n" + text;
  }

  private static String line(String subject, MirrorNote note) {
    return (subject + note.getCode() + ": " + note.getMessage()).replaceAll("\\p{Cc}", " ") + "\n";
  }
}
