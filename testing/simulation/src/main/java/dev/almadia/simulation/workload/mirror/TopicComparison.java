// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.mirror;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.simulation.check.RecordLedger;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.SchemaVersion;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Compares a topic with the source's by brute force: each setting, group, queue, schema and record.
 * One use.
 */
final class TopicComparison {
  /** For a difference that the mirror learns of only with a later fetch. */
  private static final long NEVER = Long.MAX_VALUE;

  /**
   * One way in which the copy differs.
   *
   * @param dueMs a question from after this time must not get the answer "complete"
   * @param lasts whether it stays until a person acts
   */
  record Difference(String text, long dueMs, boolean lasts) {}

  /** What clients have read of the simulated cluster. */
  record Seen(Map<String, List<CommittedOffset>> groups, List<SchemaVersion> schemas) {}

  private final CopySite site;
  private final String name;
  private final ModelTopic original;
  private final long lagMs;
  private final List<Difference> found = new ArrayList<>();

  /** A complete copy may lack the records of the last {@code lagMs}. */
  TopicComparison(CopySite site, String name, long lagMs) {
    this.site = site;
    this.name = name;
    this.lagMs = lagMs;
    original = site.source.topic(name);
  }

  private static boolean hasSettings(TopicImage topic, SourceModel source) {
    return SourceSettings.shown(topic.config(), source.kind)
        .equals(SourceSettings.shown(source.topic(topic.name()).config, source.kind));
  }

  /**
   * Compares.
   *
   * @param named the codes with which the mirror names what it leaves out. Those excuse only what
   *     no mirror can know: whether the source ever had an adopted queue
   */
  List<Difference> run(Seen seen, Predicate<MirrorCode> named) {
    TopicImage topic = site.cluster.image().topic(name);
    if (topic == null || !topic.origin().getSourceUuid().equals(original.id)) {
      add("is no copy of the source's topic", original.changedMs, true);
      return found;
    }
    if (topic.partitions().size() != original.logs.size()) {
      add("lacks partitions", original.changedMs, !site.canPlace(topic.replicationFactor()));
    }
    if (!hasSettings(topic, site.source)) {
      add("has other settings", original.changedMs, false);
    }
    seen.groups.forEach(this::compareGroup);
    compareSchemas(seen.schemas);
    QueueImage queue = QueueImage.find(site.cluster.image(), SourceModel.JOBS, name);
    if (original.offsetOf(SourceModel.JOBS) != null
        || topic.origin().getAdoptedMs() == 0
        || !named.test(MirrorCode.QUEUES_NOT_COPIED)) {
      comparePosition(
          SourceModel.JOBS, Optional.ofNullable(queue).map(one -> one.start(0).getOffset()));
    }
    for (PartitionImage partition : topic.partitions()) {
      CopyLedger copy = site.copyOf(partition.raftGroupId());
      if (copy == null || !copy.original.equals(original)) {
        add("has a log that does not follow yet", NEVER, false);
      } else {
        compareLog(copy);
      }
    }
    return found;
  }

  private void add(String text, long dueMs, boolean lasts) {
    found.add(new Difference(name + " " + text, dueMs, lasts));
  }

  private void compareSchemas(List<SchemaVersion> here) {
    // A record may use the schema of any subject.
    if (!site.source.registry.versions.isEmpty()
        && site.cluster.image().topic(TopicNames.SCHEMAS) == null) {
      add(
          "lacks the whole registry",
          NEVER,
          !site.canPlace(Math.min(3, site.cluster.world().options().brokers())));
    }
    for (SourceRegistry.Registered there : site.source.registry.versions) {
      if (there.subject().equals(SourceRegistry.subjectOf(name))
          && here.stream()
              .noneMatch(one ->
                  one.getSubject().equals(there.subject())
                      && one.getSchema().getId() == there.id()
                      && one.getSchema().getText().equals(there.text()))) {
        add("lacks schema " + there.id(), there.timeMs(), false);
      }
    }
  }

  private void compareGroup(String group, List<CommittedOffset> offsets) {
    Optional<CommittedOffset> here =
        offsets.stream().filter(one -> one.getSource().getTopic().equals(name)).findAny();
    if (here.filter(one -> one.getNote().equals(CopySite.OWN_NOTE)).isEmpty()) {
      comparePosition(group, here.map(CommittedOffset::getOffset));
    }
  }

  private void comparePosition(String group, Optional<Long> got) {
    ModelTopic.Commit there = original.commits.get(group);
    if (there == null) {
      return;
    }
    // After a truncation, a commit may lie beyond the end.
    Optional<Long> wanted =
        Optional.ofNullable(there.offset())
            .map(offset -> Math.min(offset, original.logs.get(0).end()));

    if (!got.equals(wanted)) {
      add(
          "has " + group + " at " + got + ", not at " + wanted,
          original.logs.get(0).wasTruncated
              ? NEVER
              : there.timeMs() + (wanted.isPresent() ? lagMs : 0),
          false);
    }
  }

  private void compareLog(CopyLedger copy) {
    SourceLog source = copy.source;
    RecordLedger records = copy.log.records();
    long end = copy.state.getCopiedOffset();
    String where = " of partition " + copy.partition;
    if (copy.copiedStart > source.start) {
      add("lacks the offsets " + source.start + ":" + copy.copiedStart + where, 0, true);
    }
    if (end < source.start) {
      add(
          "ends at " + end + ", before the source's start" + where,
          NEVER,
          copy.state.getDiverged());
    }
    Set<Long> equal = new HashSet<>();

    SourceLog.Item missing = null;
    for (SourceLog.Item item :
        source.newestFirst().takeWhile(one -> one.offset >= source.start).toList()) {
      if (item.offset < end
          && records.at(item.offset).record().getTimestampMs() == item.record.getTimestampMs()) {
        equal.add(item.offset);
      } else if (!item.isCompacted) {
        missing = item;
      } else if (!item.isMarker()
          && !item.isAborted()
          && !item.record.hasValue()
          && end == source.end()
          && hasOlderValue(copy, item)) {
        add("keeps the key that was deleted at offset " + item.offset + where, NEVER, true);
      }
    }
    if (missing != null) {
      add(
          "lacks offset " + missing.offset + where,
          missing.writtenMs + lagMs,
          copy.state.getDiverged());
    }
    LongStream.range(Math.max(source.start, copy.copiedStart), end)
        .filter(offset ->
            !equal.contains(offset)
                && !records.isRemoved(offset)
                && !SourceLog.isFiller(records.at(offset).record()))
        .findFirst()
        .ifPresent(offset -> add("has another history at offset " + offset + where, NEVER, true));
  }

  /** Whether a reader of the whole copy still gets a value that this tombstone has deleted. */
  private static boolean hasOlderValue(CopyLedger copy, SourceLog.Item tombstone) {
    RecordLedger records = copy.log.records();
    Long newest = records.offsetsOf(tombstone.record.getKey()).lower(copy.state.getCopiedOffset());
    return newest != null
        && newest >= copy.copiedStart
        && newest < tombstone.offset
        && records.at(newest).record().hasValue();
  }
}
