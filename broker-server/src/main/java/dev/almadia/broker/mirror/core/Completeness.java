// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BEHIND;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_BLOCKED;
import static dev.almadia.v1.MirrorGapKind.MIRROR_GAP_KIND_LEFT_OUT;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Sets;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.NamePattern;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.v1.MirrorCompleteness;
import dev.almadia.v1.MirrorGap;
import dev.almadia.v1.MirrorNote;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what a copy lacks, starting from what its source has. Nothing else judges a copy. What was
 * not compared is a gap too, so a copy is never complete for want of an answer.
 *
 * @param topics all of the mirror, also the promoted ones
 * @param compared the other kinds of state, by the code of their failure
 */
public record Completeness(
    StoredMirror stored, List<TopicImage> topics, Facts facts, Map<MirrorCode, Compared> compared) {
  /** A copy that follows may lack what the source has taken in this time. */
  public static final long RECENT_MS = 5_000;

  private static final int NAMED_TOPICS_MAX = 100;

  /** How closely the copy must follow. */
  public enum Standard {
    /** The source may take writes. */
    RECENT,
    /** The source stands still, so each offset and each open transaction counts. */
    EXACT
  }

  /**
   * Both sides' logs. The ranges are the newest part.
   *
   * @param transactions by topic, an open one whose records have no offsets yet. The empty name has
   *     the reason if the source does not show them
   * @param failure why nothing is known; null if the source has answered
   */
  public record Facts(
      Map<String, SourceTopic> source,
      Map<SourcePartition, SourceRange> ranges,
      Map<String, String> transactions,
      MirrorReports reports,
      @Nullable MirrorNote failure) {
    public static Facts unknown(MirrorNote why) {
      return new Facts(Map.of(), Map.of(), Map.of(), new MirrorReports(List.of()), why);
    }
  }

  /** Judges the named topics, or for no names the whole mirror. */
  public MirrorCompleteness of(Set<String> names, Standard standard) {
    Predicate<String> isAsked =
        topic -> names.isEmpty() || topic.isEmpty() || names.contains(topic);
    List<TopicImage> asked = topics.stream().filter(topic -> isAsked.test(topic.name())).toList();
    List<MirrorGap> gaps = new ArrayList<>();
    if (facts.failure != null) {
      gaps.add(MirrorGaps.of("", facts.failure));
    } else {
      asked.forEach(topic -> gaps.addAll(ofLogs(topic, standard)));
      if (names.isEmpty()) {
        gaps.addAll(ofPatterns(stored, topics, facts.source.keySet()));
      }
    }
    if (facts.transactions.containsKey("")) {
      gaps.add(
          MirrorCode.NOT_COMPARED.gap(
              MIRROR_GAP_KIND_LEFT_OUT,
              "",
              "a promotion cannot wait for open gRPC transactions, so check 'almadia transactions list' on the source: "
                  + facts.transactions.get("")));
    }
    compared.values().forEach(part -> gaps.addAll(part.gaps()));
    gaps.addAll(notCompared(names, gaps));
    // The source may be gone once its topics are promoted.
    boolean hasEnded =
        asked.size() >= Math.max(1, names.size())
            && asked.stream().noneMatch(TopicImage::isMirrored);
    List<MirrorGap> found =
        gaps.stream()
            .filter(gap -> isAsked.test(gap.getTopic()))
            .map(gap ->
                hasEnded && gap.getTopic().isEmpty()
                    ? gap.toBuilder().setKind(MIRROR_GAP_KIND_LEFT_OUT).build()
                    : gap)
            .distinct()
            .sorted(MirrorGaps.MOST_SERIOUS_FIRST)
            .toList();
    return MirrorGaps.sumOf(found);
  }

  /** Whether the gap is that of a wanted topic which the mirror cannot create or find. */
  public Predicate<MirrorGap> isSkipped() {
    Set<String> here = topics.stream().map(TopicImage::name).collect(Collectors.toSet());
    return gap ->
        MirrorGaps.isBlocked(gap) && !gap.getTopic().isEmpty() && !here.contains(gap.getTopic());
  }

  /** The wanted topics that some comparison has passed over, unless a gap says why. */
  private List<MirrorGap> notCompared(Set<String> names, List<MirrorGap> gaps) {
    Set<String> explained =
        gaps.stream()
            .filter(MirrorGaps::counts)
            .map(MirrorGap::getTopic)
            .collect(Collectors.toSet());
    Set<String> open = new TreeSet<>(facts.source.keySet());
    open.removeIf(MirrorSpecs.selection(stored.getMirror()).negate());
    stored.getPromotedTopicsList().forEach(open::remove);
    open.addAll(names);
    for (TopicImage topic : topics) {
      if (!topic.isMirrored()
          || explained.contains("")
          || compared.values().stream().allMatch(part -> part.topics().contains(topic.name()))) {
        open.remove(topic.name());
      } else {
        open.add(topic.name());
      }
    }
    open.removeAll(explained);
    return open.stream()
        .map(topic ->
            MirrorCode.NOT_COMPARED.gap(
                MIRROR_GAP_KIND_BEHIND,
                topic,
                "its settings, groups or schemas are not compared yet"))
        .toList();
  }

  /** The patterns that select nothing, and the source's topics that are not selected. */
  public static List<MirrorGap> ofPatterns(
      StoredMirror stored, List<TopicImage> topics, Set<String> ofSource) {
    Predicate<String> isSelected = MirrorSpecs.selection(stored.getMirror());
    Set<String> here = topics.stream().map(TopicImage::name).collect(Collectors.toSet());
    Set<String> promoted = Set.copyOf(stored.getPromotedTopicsList());
    Set<String> known = Sets.union(ofSource, Sets.union(here, promoted));
    String remedy =
        "; change that with: almadia mirrors alter "
            + stored.getMirror().getMirror()
            + " --topics PATTERNS";
    List<MirrorGap> gaps = new ArrayList<>();
    for (String pattern : MirrorSpecs.selectors(stored.getMirror())) {
      if (!known.contains(pattern)
          && known.stream().noneMatch(topic -> MirrorSpecs.selects(pattern, topic))) {
        String message =
            "'" + pattern + "' selects none of the topics that the source shows now" + remedy;
        // A pattern may be meant for later topics. A name is misspelt, or the source hides it.
        gaps.add(
            NamePattern.isPattern(pattern) || !isSelected.test(pattern)
                ? MirrorCode.NO_TOPICS.gap(MIRROR_GAP_KIND_LEFT_OUT, "", message)
                : MirrorCode.NO_TOPICS.gap(MIRROR_GAP_KIND_BLOCKED, pattern, message));
      }
    }
    ListMultimap<String, String> byReason = LinkedListMultimap.create();
    for (String topic : new TreeSet<>(Sets.difference(ofSource, here))) {
      if (promoted.contains(topic)) {
        byReason.put("a promoted name is never mirrored again", SafeText.of(topic));
      } else if (!isSelected.test(topic)) {
        byReason.put(
            (topic.startsWith("__")
                    ? "only a pattern that starts with two underscores selects them"
                    : "the patterns do not select them")
                + remedy,
            SafeText.of(topic));
      }
    }
    byReason
        .asMap()
        .forEach((reason, left) ->
            gaps.add(
                MirrorCode.NOT_MIRRORED.gap(
                    MIRROR_GAP_KIND_LEFT_OUT,
                    "",
                    "the topics "
                        + MirrorStatus.listOf(left, NAMED_TOPICS_MAX, ", ")
                        + " are left out, because "
                        + reason)));
    if (here.isEmpty() && byReason.size() == ofSource.size()) {
      gaps.add(
          MirrorCode.NO_TOPICS.gap(
              MIRROR_GAP_KIND_BLOCKED,
              "",
              "the mirror has no topic; check its patterns, and its permission Describe on the source"));
    }
    return gaps;
  }

  /** What a topic's logs lack: the first gap of each code. */
  public List<MirrorGap> ofLogs(TopicImage topic, Standard standard) {
    String name = topic.name();
    SourceTopic source = facts.source.get(name);
    if (!topic.isMirrored()) {
      MirrorNote written =
          source == null ? null : MirrorStatus.written(topic, source, facts.reports, facts.ranges);
      return Stream.of(written, MirrorStatus.cutOff(topic, facts.reports))
          .filter(Objects::nonNull)
          .map(note ->
              MirrorGaps.of(name, note).toBuilder().setKind(MIRROR_GAP_KIND_LEFT_OUT).build())
          .toList();
    }
    MirrorNote mismatch = SourceTopic.mismatch(topic, source);
    if (mismatch != null) {
      return List.of(MirrorGaps.of(name, mismatch));
    }
    Map<String, MirrorNote> notes = new LinkedHashMap<>();
    Consumer<MirrorNote> add = note -> notes.putIfAbsent(note.getCode(), note);
    int count = Objects.requireNonNull(source).partitions().size();
    if (count != topic.partitions().size()) {
      add.accept(
          MirrorCode.SETTINGS_NOT_COPIED.note(
              "the number of partitions is "
                  + count
                  + " on the source, and "
                  + topic.partitions().size()
                  + " here"));
    }
    boolean needsVerify = false;
    for (int number = 0; number < topic.partitions().size(); number++) {
      MirrorReport report = facts.reports.current(topic, number);
      MirrorNote lack =
          report == null
              ? facts.reports.whyMissing(topic, number)
              : lackOf(facts.ranges.get(source.partition(number)), report, standard);
      if (lack != null) {
        add.accept(MirrorStatus.ofPartition(number, lack));
      }
      if (report != null) {
        needsVerify |= report.getState().getMayLackTombstones() && report.getClearsTombstoneRisk();
        for (MirrorNote loss : MirrorStatus.lossesOf(report)) {
          add.accept(MirrorStatus.ofPartition(number, loss));
        }
      }
    }
    String transaction = facts.transactions.get(name);
    if (transaction != null && standard == Standard.EXACT) {
      add.accept(MirrorCode.OPEN_TRANSACTION.note(transaction));
    }
    return gapsOf(name, notes.values(), needsVerify);
  }

  /** Tombstones that may be missing block only a copy that a comparison can clear. */
  private static List<MirrorGap> gapsOf(
      String topic, Collection<MirrorNote> notes, boolean needsVerify) {
    return notes.stream()
        .map(note ->
            needsVerify && MirrorCode.TOMBSTONES_AT_RISK.isOf(note)
                ? MirrorCode.TOMBSTONES_AT_RISK.gap(
                    MIRROR_GAP_KIND_BLOCKED, topic, note.getMessage())
                : MirrorGaps.of(topic, note))
        .toList();
  }

  private static @Nullable MirrorNote lackOf(
      @Nullable SourceRange range, MirrorReport report, Standard standard) {
    MirrorState state = report.getState();
    MirrorNote note = report.getNote();
    if (MirrorCode.stops(note)) {
      return note;
    }
    if (range == null) {
      return MirrorCode.SOURCE_UNREACHABLE.note("its leader on the source does not answer");
    }
    if (state.getStartOffset() > range.start()) {
      return MirrorCode.START_MISSING.note(startsLater(range.start(), state.getStartOffset()));
    }
    if (state.getCopiedOffset() > range.end()) {
      return MirrorCode.SOURCE_BEHIND.note(
          "the source ends at offset "
              + range.end()
              + ", and this copy at "
              + state.getCopiedOffset());
    }
    boolean isRecent = isRecent(report);
    if (standard == Standard.RECENT && isRecent) {
      return null;
    }
    if (range.stableEnd() < range.end() && state.getCopiedOffset() >= range.stableEnd()) {
      return MirrorCode.OPEN_TRANSACTION.note(
          "a transaction is open on the source at offset "
              + range.stableEnd()
              + "; if it stays open, commit or abort it");
    }
    if (!note.getCode().isEmpty()) {
      return note;
    }
    if (state.getCopiedOffset() != range.end() || state.getStartOffset() < range.start()) {
      return MirrorCode.RECORDS_NOT_COPIED.note(
          "the source has the offsets "
              + range.start()
              + ":"
              + range.end()
              + ", and this copy "
              + state.getStartOffset()
              + ":"
              + state.getCopiedOffset());
    }
    return isRecent
        ? null
        : MirrorCode.NOT_COMPARED.note("its leader here has not heard from the source lately");
  }

  /**
   * Whether a log lacks only the source's newest records. A busy group is often among those, which
   * makes it wait, but is no gap.
   */
  static boolean isRecent(@Nullable MirrorReport report) {
    return report != null
        && report.getVerified()
        && report.hasLagMs()
        && report.getLagMs() < RECENT_MS;
  }

  /** Describes a copy that starts later than its source. */
  public static String startsLater(long sourceStart, long start) {
    return "this copy lacks the source's oldest offsets "
        + sourceStart
        + ":"
        + start
        + "; wait until the source has removed them too, or get them with 'almadia mirrors alter --copy-anew'";
  }
}
