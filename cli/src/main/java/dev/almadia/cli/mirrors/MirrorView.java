// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.mirrors;

import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.Terminal;
import dev.almadia.v1.DescribeMirrorResponse;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorTopic;
import dev.almadia.v1.MirrorTopicState;
import java.util.List;
import java.util.Locale;
import java.util.Set;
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

  /** Whether the source has records behind those that were promoted. */
  static boolean endsEarly(MirrorTopic topic) {
    return isPromoted(topic)
        && (topic.getLagRecords() > 0
            || topic.getNotesList().stream()
                .anyMatch(note -> note.getCode().equals("SOURCE_WRITTEN")));
  }

  static String state(MirrorTopic topic) {
    return topic.getState().name().replace("MIRROR_TOPIC_STATE_", "").toLowerCase(Locale.ROOT);
  }

  static Table mirrors(List<Mirror> mirrors) {
    Table table = new Table("MIRROR", "SOURCE", "TOPICS", "RATE");
    mirrors.forEach(one ->
        table.row(
            one.getMirror(),
            one.getSource().isEmpty() ? one.getBootstrapServers() : one.getSource() + ".properties",
            one.getTopicsCount() == 0 ? "*" : String.join(",", one.getTopicsList()),
            one.getBytesPerSecond() == 0
                ? "default"
                : Units.exactSize(one.getBytesPerSecond()) + "/s"));
    return table;
  }

  static String plan(List<MirrorTopic> topics, List<MirrorNote> differences) {
    Table table = new Table("TOPIC", "STATE", "PARTITIONS");
    topics.forEach(one ->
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
          .forEach(part ->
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
        + groups(described.getGroupsList())
        + notesAndGaps(described);
  }

  private static String groups(List<MirrorGroup> groups) {
    Table table = new Table("GROUP", "KIND", "STATE", "REASON");
    groups.forEach(one ->
        table.row(
            one.getGroup().isEmpty() ? "''" : one.getGroup(),
            one.getQueue() ? "queue" : "consumer",
            one.getState()
                .name()
                .replace("MIRROR_GROUP_STATE_", "")
                .replace('_', ' ')
                .toLowerCase(Locale.ROOT),
            one.getReason()));
    return groups.isEmpty() ? "" : "\n" + table.render();
  }

  /** A note that is also a gap stands once. */
  private static String notesAndGaps(DescribeMirrorResponse described) {
    Set<String> gaps =
        described.getCompleteness().getGapsList().stream()
            .map(MirrorView::line)
            .collect(Collectors.toSet());
    String notes =
        notes(described.getTopicsList(), described.getNotesList())
            .lines()
            .map(line -> line + "\n")
            .filter(line -> !gaps.contains(line))
            .collect(Collectors.joining());
    // A promoted topic waits for nothing, but may lack what its source had.
    boolean isComplete =
        described.getCompleteness().getComplete()
            && !described.getTopicsList().stream().allMatch(MirrorView::isPromoted)
            && described.getTopicsList().stream().noneMatch(MirrorView::endsEarly);
    return (notes.isBlank() ? "" : notes)
        + gaps(described)
        + (isComplete ? "\nThe copy is complete.\n" : "");
  }

  static String gaps(DescribeMirrorResponse described) {
    MirrorCompleteness all = described.getCompleteness();
    return gaps(all, MirrorGapKind.MIRROR_GAP_KIND_BLOCKED, "Not copied until you act")
        + gaps(all, MirrorGapKind.MIRROR_GAP_KIND_BEHIND, "Not copied yet")
        + gaps(all, MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT, "Left out")
        + (all.getOmitted() == 0
            ? ""
            : "\n" + all.getOmitted() + " more lines are not shown; name fewer topics.\n");
  }

  private static String gaps(MirrorCompleteness all, MirrorGapKind kind, String heading) {
    String lines =
        all.getGapsList().stream()
            .filter(gap -> gap.getKind() == kind)
            .map(gap -> "  " + line(gap))
            .collect(Collectors.joining());
    return lines.isEmpty() ? "" : "\n" + heading + ":\n" + lines;
  }

  static String incomplete(List<MirrorGap> gaps) {
    return "the copy is not complete: " + line(gaps.get(0)).strip();
  }

  private static String line(MirrorGap gap) {
    return line(gap.getTopic().isEmpty() ? "" : gap.getTopic() + ": ", gap.getNote());
  }

  private static String time(long millis) {
    return millis < 10_000
        ? String.format(Locale.ROOT, "%.1fs", millis / 1000.0)
        : Units.seconds(millis / 1000);
  }

  static String notes(List<MirrorTopic> topics, List<MirrorNote> general) {
    StringBuilder text = new StringBuilder();
    topics.forEach(topic ->
        topic.getNotesList().forEach(note -> text.append(line(topic.getTopic() + ": ", note))));
    general.forEach(note -> text.append(line("", note)));
    return text.isEmpty() ? "" : "\n" + text;
  }

  private static String line(String subject, MirrorNote note) {
    return Terminal.escape(subject + note.getCode() + ": " + note.getMessage()) + "\n";
  }
}
