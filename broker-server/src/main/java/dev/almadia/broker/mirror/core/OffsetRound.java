// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BEHIND;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;
import static dev.almadia.v1.MirrorGroupState.MIRROR_GROUP_STATE_MOVED;
import static dev.almadia.v1.MirrorGroupState.MIRROR_GROUP_STATE_NOT_COPIED;
import static dev.almadia.v1.MirrorGroupState.MIRROR_GROUP_STATE_READY;
import static dev.almadia.v1.MirrorGroupState.MIRROR_GROUP_STATE_WAITING;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import dev.almadia.broker.coordinator.core.CopiedOffsets;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.GroupNames;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.CopiedSettings;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Mirror;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorGapKind;
import dev.almadia.v1.MirrorGroup;
import dev.almadia.v1.MirrorGroupState;
import dev.almadia.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one round copies of a source's consumer groups, and what they lack afterwards. One
 * thread.
 *
 * <p>A copy passes neither the copied records nor a newer commit of this cluster. If waiting cannot
 * help a group, it is left out, and so blocks no promotion.
 */
public final class OffsetRound {
  /** Kafka's default for offset.metadata.max.bytes, and the limit of the Kafka port. */
  private static final int NOTE_CHARS_MAX = 4_096;

  /** Keeps a command far below the size of an entry. */
  private static final int COMMAND_OFFSETS_MAX = 200;

  private static final int NAMED_GROUPS_MAX = 5;

  /** Twice the default interval of Kafka's automatic commits, and a margin. */
  private static final long QUIET_MS = 12_000;

  private static final String ON_BOTH_SIDES =
      "it has run here, and still has members on the source; stop those";

  private static final String NOT_WHOLE = "; to copy that, run 'almadia mirrors alter --whole'";

  /** Refusals that another round would get again. */
  private static final Set<ErrorReason> LASTING =
      Set.of(
          ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
          ErrorReason.ERROR_REASON_GROUP_LIMIT,
          ErrorReason.ERROR_REASON_FEATURE_NOT_ENABLED);

  private final Map<String, TopicImage> topics = new TreeMap<>();
  private final MirrorReports reports;
  private final CopyOffsets template;
  private final boolean isWhole;
  private final Map<SourcePartition, SourceRange> ranges;
  private final Map<String, SourceTopic> sourceTopics;
  private final long nowMs;
  private final Map<String, Idle> idleBefore;
  private final Map<String, Idle> idle = new HashMap<>();
  private final Set<String> shrunkBefore;
  private final Set<String> shrunk = new HashSet<>();
  private final Map<String, Set<String>> following = new HashMap<>();
  private final Map<String, Set<String>> kept = new HashMap<>();
  private final Map<String, Verdict> verdicts = new TreeMap<>();

  /**
   * The topics on both sides. They are read after the offsets, so none belongs to a newer topic.
   */
  public record Logs(
      Map<String, SourceTopic> source,
      Map<SourcePartition, SourceRange> ranges,
      MirrorReports reports,
      long monotonicMs) {}

  /** A group without members on the source, and the time from which it counts as stopped. */
  private record Idle(long offsetSum, long quietMs) {}

  /** What the round has found out about one group. */
  private static final class Verdict {
    final String name;
    final Set<String> topics = new TreeSet<>();

    /** The first gap of each kind, by topic. */
    final Map<MirrorGapKind, Map<String, String>> gaps = new EnumMap<>(MirrorGapKind.class);

    MirrorGroupState state = MIRROR_GROUP_STATE_READY;
    String reason = "it has no members on the source, and continues here where it was";

    Verdict(String name) {
      this.name = name;
    }

    void addGap(MirrorGapKind kind, String topic, String why) {
      gaps.computeIfAbsent(kind, same -> new TreeMap<>()).putIfAbsent(topic, why);
    }

    void lacks(MirrorGapKind kind, String topic, String why) {
      topics.add(topic);
      addGap(kind, topic, why);
      if (state != MIRROR_GROUP_STATE_NOT_COPIED) {
        is(
            kind == MIRROR_GAP_KIND_BEHIND
                ? MIRROR_GROUP_STATE_WAITING
                : MIRROR_GROUP_STATE_NOT_COPIED,
            why);
      }
    }

    void lacksEverywhere(MirrorGapKind kind, String why) {
      List.copyOf(topics).forEach(topic -> lacks(kind, topic, why));
    }

    void is(MirrorGroupState next, String why) {
      state = next;
      reason = why;
    }
  }

  /**
   * Begins a round.
   *
   * @param template has the round's number and the metadata's revision
   * @param before the previous round of this metadata leader
   */
  public OffsetRound(
      Mirror mirror,
      List<TopicImage> topics,
      Logs logs,
      CopyOffsets template,
      @Nullable OffsetRound before) {
    topics.stream()
        .filter(topic -> SourceTopic.mismatch(topic, logs.source.get(topic.name())) == null)
        .forEach(topic -> this.topics.put(topic.name(), topic));
    this.template = template;
    reports = logs.reports;
    ranges = logs.ranges;
    sourceTopics = logs.source;
    nowMs = logs.monotonicMs;
    idleBefore = before == null ? Map.of() : before.idle;
    isWhole = mirror.getWhole();
    shrunkBefore = before == null ? Set.of() : before.shrunk;
  }

  /** After a planned promotion, a group may still finish its backlog on the source. */
  public static boolean follows(TopicImage topic) {
    return !topic.origin().getForced();
  }

  /** Judges a group, and returns the commands that copy as much as it takes. */
  public List<GroupCommand> commands(GroupSides group) {
    Verdict verdict = verdicts.computeIfAbsent(group.name(), Verdict::new);
    Map<GroupSource, PartitionRecord> known = new LinkedHashMap<>();
    for (PartitionRecord one : group.here().getPartitionsList()) {
      TopicImage topic = topics.get(one.getSource().getTopic());
      if (topic != null && topic.topicId() == one.getSource().getTopicId()) {
        known.put(one.getSource(), one);
      }
    }
    String refusal = group.source().unreadable().get(group.name());
    if (refusal != null) {
      verdict.lacks(
          MIRROR_GAP_KIND_LEFT_OUT,
          "",
          "the source answers " + refusal + "; let the mirror describe the group");
      return List.of();
    }
    boolean hasMoved = group.runsHere() || known.values().stream().anyMatch(this::isOwn);
    if (hasMoved) {
      verdict.is(
          MIRROR_GROUP_STATE_MOVED,
          group.runsThere() ? ON_BOTH_SIDES : "it has members or commits here");
    } else if (group.runsThere()) {
      verdict.is(MIRROR_GROUP_STATE_WAITING, "it has members on the source; stop them first");
    } else if (commitsWithoutMembers(group)) {
      verdict.is(
          MIRROR_GROUP_STATE_WAITING,
          "it has just committed on the source without members; stop its consumers first");
    }
    List<OffsetToCommit> changed = changes(group, known, verdict);
    if (hasMoved && group.runsThere()) {
      verdict.topics.forEach(
          topic -> verdict.addGap(MIRROR_GAP_KIND_LEFT_OUT, topic, ON_BOTH_SIDES));
    }
    CopyOffsets.Builder rest = template.toBuilder();
    // The source's side of a group that has moved expires, or is cleaned up.
    if (!hasMoved) {
      rest.addAllRemoved(removals(group, known.values(), verdict));
      CopiedSettings settings = group.changedSettings();
      if (settings != null && verdict.topics.stream().anyMatch(name -> topic(name).isMirrored())) {
        if (isWhole) {
          rest.setSettings(settings);
        } else {
          verdict.lacksEverywhere(
              MIRROR_GAP_KIND_LEFT_OUT,
              "its pause or its configs differ from the source's" + NOT_WHOLE);
        }
      }
    }
    return split(group.name(), changed, rest.build());
  }

  /** Consumers that assign their own partitions show only by their commits. */
  private boolean commitsWithoutMembers(GroupSides group) {
    long sum = group.sourceOffsets().stream().mapToLong(OffsetToCommit::getOffset).sum();
    Idle before = idleBefore.getOrDefault(group.name(), new Idle(sum, nowMs));
    Idle now = before.offsetSum == sum ? before : new Idle(sum, nowMs + QUIET_MS);
    idle.put(group.name(), now);
    return nowMs < now.quietMs;
  }

  private List<GroupCommand> split(String group, List<OffsetToCommit> changed, CopyOffsets rest) {
    List<CopyOffsets.Builder> copies = new ArrayList<>();
    for (List<OffsetToCommit> some : Lists.partition(changed, COMMAND_OFFSETS_MAX)) {
      CopyOffsets.Builder copy = template.toBuilder().addAllOffsets(some);
      some.forEach(
          one -> copy.putAdoptedMs(one.getSource().getTopicId(), adoptedMs(one.getSource())));
      copies.add(copy);
    }
    if (rest.hasSettings()) {
      copies.add(rest.toBuilder().clearRemoved());
    }
    Lists.partition(rest.getRemovedList(), COMMAND_OFFSETS_MAX)
        .forEach(some -> copies.add(template.toBuilder().addAllRemoved(some)));
    return copies.stream()
        .map(copy -> GroupCommand.newBuilder().setGroup(group).setCopy(copy).build())
        .toList();
  }

  /** The offsets that a group should have here. None is beyond the copied records. */
  private List<OffsetToCommit> wanted(GroupSides group, Verdict verdict) {
    List<OffsetToCommit> wanted = new ArrayList<>();
    for (OffsetToCommit offset : group.sourceOffsets()) {
      TopicImage topic = topics.get(offset.getSource().getTopic());
      int number = offset.getSource().getPartition();
      if (topic == null) {
        continue;
      }
      verdict.topics.add(topic.name());
      MirrorReport report = reports.current(topic, number);
      // Without a verified report, the offset may belong to another history.
      boolean isSure = report != null && (!report.getState().getOn() || report.getVerified());
      if (report == null || !isSure || offset.getOffset() > report.getState().getCopiedOffset()) {
        boolean waits = mayReach(topic, number, isSure ? report : null);
        if (waits && Completeness.isRecent(report)) {
          if (verdict.state == MIRROR_GROUP_STATE_READY) {
            verdict.is(MIRROR_GROUP_STATE_WAITING, "its " + place(offset) + " is not copied yet");
          }
        } else {
          verdict.lacks(
              waits ? MIRROR_GAP_KIND_BEHIND : MIRROR_GAP_KIND_LEFT_OUT,
              topic.name(),
              "its "
                  + place(offset)
                  + (waits
                      ? " is not copied yet"
                      : " lies beyond all that the mirror copies, so it continues at the copy's end"));
        }
      }
      if (report == null || !isSure) {
        continue;
      }
      OffsetToCommit.Builder copy =
          offset.toBuilder()
              .setOffset(Math.min(offset.getOffset(), report.getState().getCopiedOffset()));
      copy.getSourceBuilder().setTopicId(topic.topicId());
      wanted.add((offset.getNote().length() > NOTE_CHARS_MAX ? copy.clearNote() : copy).build());
    }
    return wanted;
  }

  /** Whether a later round may get further in a partition. Kafka takes commits beyond the end. */
  private boolean mayReach(TopicImage topic, int number, @Nullable MirrorReport report) {
    SourceTopic source = Objects.requireNonNull(sourceTopics.get(topic.name()));
    if (report == null) {
      return number >= 0
          && number < (topic.isMirrored() ? source.partitions() : topic.partitions()).size();
    }
    SourceRange range = ranges.get(source.partition(number));
    return topic.isMirrored()
        && (range == null || range.end() > report.getState().getCopiedOffset());
  }

  private List<OffsetToCommit> changes(
      GroupSides group, Map<GroupSource, PartitionRecord> known, Verdict verdict) {
    BiPredicate<OffsetToCommit, PartitionRecord> supersedes = group.supersedes();
    List<OffsetToCommit> changed = new ArrayList<>();
    for (OffsetToCommit offset : wanted(group, verdict)) {
      String topic = offset.getSource().getTopic();
      PartitionRecord here =
          known.getOrDefault(
              offset.getSource(),
              PartitionRecord.newBuilder().setSource(offset.getSource()).build());
      boolean isSame =
          here.hasCommittedOffset()
              && here.getCommittedOffset() == offset.getOffset()
              && here.getNote().equals(offset.getNote());
      boolean isCommit = CopiedOffsets.isLocal(here, 0);
      boolean isKept =
          isOwn(here)
              || (!isSame && (group.runsHere() || (isCommit && !supersedes.test(offset, here))));
      (isKept ? kept : following).computeIfAbsent(topic, name -> new TreeSet<>()).add(group.name());
      // An equal commit from before an adoption becomes a copy, so that a deletion reaches it.
      if (!isKept && !group.runsHere() && (!isSame || isCommit)) {
        changed.add(offset);
      }
      if (isKept
          && offset.getOffset() > here.getCommittedOffset()
          && (group.runsThere() || !group.runsHere())) {
        verdict.lacks(
            MIRROR_GAP_KIND_LEFT_OUT,
            topic,
            "it has run here, so it is no longer mirrored, but has reached "
                + place(offset)
                + " on the source; run 'almadia groups delete' here to mirror it again, or delete it there");
      }
    }
    return changed;
  }

  /** After a promotion, an offset stays: the source may have let it expire. */
  private List<GroupSource> removals(
      GroupSides group, Collection<PartitionRecord> known, Verdict verdict) {
    Set<GroupSource> present =
        group.sourceOffsets().stream().map(OffsetToCommit::getSource).collect(Collectors.toSet());
    List<GroupSource> removed = new ArrayList<>();
    for (PartitionRecord here : known) {
      String topic = here.getSource().getTopic();
      if (!here.hasCommittedOffset()
          || !topic(topic).isMirrored()
          || present.contains(here.getSource().toBuilder().clearTopicId().build())) {
        continue;
      }
      shrunk.add(group.name());
      if (here.getCopiedRound() == 0) {
        verdict.lacks(
            MIRROR_GAP_KIND_LEFT_OUT,
            topic,
            "it keeps offsets from before the adoption, which the source has deleted or never got; if it must start over, run 'almadia groups delete' here");
      } else if (!isWhole) {
        verdict.lacks(
            MIRROR_GAP_KIND_LEFT_OUT, topic, "the source has deleted its offsets" + NOT_WHOLE);
      } else if (shrunkBefore.contains(group.name())) {
        verdict.topics.add(topic);
        removed.add(here.getSource());
      } else {
        // A deleted topic may lose its offsets before all brokers know. Its copy must keep them.
        verdict.lacks(
            MIRROR_GAP_KIND_BEHIND, topic, "the deletion of its offsets is not copied yet");
      }
    }
    return removed;
  }

  private static String place(OffsetToCommit offset) {
    return "offset "
        + offset.getOffset()
        + " of "
        + offset.getSource().getTopic()
        + "/"
        + offset.getSource().getPartition();
  }

  private boolean isOwn(PartitionRecord here) {
    return CopiedOffsets.isLocal(here, adoptedMs(here.getSource()));
  }

  private long adoptedMs(GroupSource source) {
    return topic(source.getTopic()).origin().getAdoptedMs();
  }

  private TopicImage topic(String name) {
    return Objects.requireNonNull(topics.get(name));
  }

  /** Notes that a group could not be read or changed. */
  public void failed(String group, List<OffsetToCommit> ofSource, BrokerError error) {
    Verdict verdict = verdicts.computeIfAbsent(group, Verdict::new);
    ofSource.forEach(offset -> verdict.topics.add(offset.getSource().getTopic()));
    if (verdict.topics.isEmpty()) {
      verdict.topics.add("");
    }
    following.values().forEach(groups -> groups.remove(group));
    verdict.lacksEverywhere(
        LASTING.contains(error.reason()) ? MIRROR_GAP_KIND_LEFT_OUT : MIRROR_GAP_KIND_BEHIND,
        "it cannot be copied: " + error.message());
  }

  /** The outcome, with gaps that concern no single group. */
  public Compared compared(List<MirrorGap> general) {
    List<MirrorGap> gaps = new ArrayList<>(general);
    List<MirrorGroup> groups = new ArrayList<>();
    for (Verdict one : verdicts.values()) {
      String shown = SafeText.of(one.name);
      String name = GroupNames.isValid(one.name) ? one.name : shown;
      for (var ofKind : one.gaps.entrySet()) {
        for (var why : ofKind.getValue().entrySet()) {
          MirrorGap gap =
              MirrorCode.GROUPS_NOT_COPIED.gap(
                  ofKind.getKey(), why.getKey(), "group '" + shown + "': " + why.getValue());
          gaps.add(gap.toBuilder().setGroup(name).build());
        }
      }
      if (!one.topics.isEmpty()) {
        groups.add(
            MirrorGroup.newBuilder()
                .setGroup(name)
                .setState(one.state)
                .setReason(one.reason)
                .addAllTopics(Sets.difference(one.topics, Set.of("")))
                .build());
      }
    }
    return new Compared(topics.keySet(), gaps, groups);
  }

  /**
   * Adds the number of a topic's groups to its status, and optionally names those that no longer
   * follow.
   */
  public void describe(MirrorTopic.Builder status, boolean namesKept) {
    Set<String> own = kept.getOrDefault(status.getTopic(), Set.of());
    status.setGroups(
        Sets.difference(following.getOrDefault(status.getTopic(), Set.of()), own).size());
    if (namesKept && !own.isEmpty()) {
      status.addNotes(
          MirrorCode.GROUPS_NOT_COPIED.note(
              "groups that have members or commits here keep their own offsets: "
                  + MirrorStatus.listOf(
                      own.stream().map(SafeText::of).toList(), NAMED_GROUPS_MAX, ", ")));
    }
  }
}
