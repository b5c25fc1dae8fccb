// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.check;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Adoption;
import dev.almadia.internal.v1.CompactionState;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.v1.Record;
import dev.almadia.v1.TopicConfig;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the committed entries of one partition with a list of segments of its own, and checks
 * each change of the list against all committed records and against the disks.
 */
public final class SegmentLedger {
  private final Violations violations;
  private final long groupId;
  private final SegmentChecks.@Nullable Restores restores;
  private final RecordLedger records = new RecordLedger();

  /** By end offset. */
  private final NavigableMap<Long, Segment> listed = new TreeMap<>();

  private final BitSet givenUp = new BitSet();
  private final Set<String> everListed = new HashSet<>();
  private final Map<String, byte[]> contents = new HashMap<>();

  /** The brokers that have ever finished each file. A lost disk is no fault of theirs. */
  private final Map<String, Set<Integer>> makers = new HashMap<>();

  /** The lowest version of the list at which a replica has deleted each file. */
  private final Map<String, Long> deletedAt = new HashMap<>();

  /** The newest revision of each broker's metadata in which tiering was off. */
  private final Map<Integer, Long> untieredAt = new HashMap<>();

  /** The segments that are in the object store. */
  private final Set<String> objects = new HashSet<>();

  /**
   * The records of a restored partition are not in its log. Unless restores are followed, only a
   * reader compares them with their source.
   */
  private boolean isRestored;

  private CompactionState compaction = CompactionState.getDefaultInstance();
  private GroupConfig config = GroupConfig.UNKNOWN;
  private long version;
  private long startOffset;
  private boolean mayBeCompacted;
  private boolean wasCompacted;
  private Adoption adoption = Adoption.getDefaultInstance();

  SegmentLedger(Violations violations, long groupId, SegmentChecks.@Nullable Restores restores) {
    this.restores = restores;
    this.violations = violations;
    this.groupId = groupId;
  }

  public RecordLedger records() {
    return records;
  }

  /** The records before this offset were trimmed. */
  public long startOffset() {
    return startOffset;
  }

  public long version() {
    return version;
  }

  public Collection<Segment> segments() {
    return listed.values();
  }

  /** Whether a pass has removed a record. */
  public boolean wasCompacted() {
    return wasCompacted;
  }

  /** The last step of its restore, if restores are followed. */
  public Adoption adoption() {
    return adoption;
  }

  /** An operator may give up these offsets, because no copy of them is intact. */
  public void mayLose(long fromOffset, long toOffset) {
    givenUp.set((int) fromOffset, (int) toOffset);
  }

  /** The topic has compaction on. */
  public void mayBeCompacted() {
    mayBeCompacted = true;
  }

  /** A broker has applied metadata with these settings of the topic. */
  public void configured(int brokerId, long revision, TopicConfig topic) {
    mayBeCompacted |= TopicCompaction.isOn(topic);
    if (!TopicTiering.isOn(topic)) {
      untieredAt.put(brokerId, revision);
    }
  }

  /** It changes whenever a broker sees tiering off, however briefly. */
  public long untieredAt(int brokerId) {
    return untieredAt.getOrDefault(brokerId, 0L);
  }

  public void finished(int brokerId, String name, byte[] bytes) {
    if (!Arrays.equals(bytes, contents.computeIfAbsent(name, _ -> bytes))) {
      broken(
          "G2", "a segment has the same bytes everywhere", name + " differs on broker " + brokerId);
    }
    makers.computeIfAbsent(name, _ -> new TreeSet<>()).add(brokerId);
  }

  /** A replica with this list has deleted a file. This ledger may lag behind it. */
  public void deleted(int brokerId, String name, SegmentList own) {
    deletedAt.merge(name, own.version(), Math::min);
    boolean isKnown = version >= own.version() && startOffset >= own.state().getStartOffset();
    if (isKnown
        && !objects.contains(name)
        && listed.values().stream().anyMatch(segment -> segment.getName().equals(name))) {
      broken("G1", "no listed segment is deleted", "broker " + brokerId + " deleted " + name);
    }
  }

  /**
   * Takes the next committed entry.
   *
   * @param first the configuration that the group was created with, if it is known and still in
   *     force
   */
  void commit(Entry entry, GroupConfig first) {
    if (isRestored) {
      return;
    }
    config = config.voters().isEmpty() ? first : config;
    switch (entry.kind()) {
      case DATA, STAGED -> {
        records.commit(entry);
        MirrorStamp mirrored = StoredBatches.read(entry.payload()).mirrored();
        if (mirrored != null) {
          trim(mirrored.getState().getStartOffset());
        }
      }
      case CONTROL -> control(entry);
      case CONFIG -> {
        config = GroupConfigCodec.decode(entry.payload());
        checkVoters();
      }
      case LOG_START -> {
        long offset = LogStart.decode(entry.payload()).nextOffset();
        trim(offset > endOffset() ? offset : 0);
      }
      case LOST -> records.skipTo(entry.nextOffset());
      case NOOP -> {}
    }
  }

  /** The offsets that an entry without records takes. Only a step of a restore has any. */
  static long adoptedBy(Entry entry, long firstOffset) {
    return entry.kind() == EntryKind.CONTROL && entry.nextOffset() != firstOffset
        ? controlOf(entry).getSegments().getAdoption().getEndOffset() - firstOffset
        : 0;
  }

  public static PartitionControl controlOf(Entry entry) {
    try {
      return PartitionControl.parseFrom(entry.payload());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  private void control(Entry entry) {
    PartitionControl control = controlOf(entry);
    trim(Math.max(control.getReadFrom(), control.getMirror().getStartOffset()));
    if (control.hasSegments()) {
      SegmentChange change = control.getSegments();
      if (change.hasAdoption()) {
        if (restores == null) {
          isRestored = true;
          return;
        }
        adopt(change.getAdoption(), restores);
      }
      if (change.getVersion() != version) {
        broken(
            "G2",
            "a change is made for the list that it changes",
            "version " + change.getVersion() + " meets " + version);
      }
      if (change.hasSegment() && isMark(change.getSegment())) {
        checkUploaded(change.getSegment().getName());
        listed.replace(change.getSegment().getEndOffset(), change.getSegment());
      } else if (change.hasSegment()) {
        checkStored(change.getSegment(), entry);
        list(change);
      }
      markUploaded(change.getUploadedBefore());
      compaction = change.hasCompaction() ? change.getCompaction() : compaction;
      version++;
      checkMark();
    }
  }

  /**
   * Behind a restored segment that is not copied yet, a segment is marked as uploaded by listing it
   * again.
   */
  private boolean isMark(Segment segment) {
    return adoption.getLast() && segment.getUploaded() && everListed.contains(segment.getName());
  }

  private void adopt(Adoption step, SegmentChecks.Restores from) {
    RecordLedger source = from.sourceOf(groupId).records();
    for (Segment segment : step.getSegmentsList()) {
      for (RecordLedger.Placed one : recordsOf(segment, from.object(segment.getSource()))) {
        if (one.offset() >= source.stableEnd() || !one.equals(source.at(one.offset()))) {
          broken("G4", "a restore brings back only its source's records", "offset " + one.offset());
        }
        records.adopt(one, source.fateOf(one.offset()));
      }
      objects.add(segment.getName());
      listed.put(segment.getEndOffset(), segment);
      everListed.add(segment.getName());
    }
    records.skipTo(step.getEndOffset());
    trim(step.getStartOffset());
    adoption = step;
  }

  private static List<RecordLedger.Placed> recordsOf(Segment segment, byte[] file) {
    return RecordLedger.recordsOf(
        segment, (at, length) -> Arrays.copyOfRange(file, (int) at, (int) at + length));
  }

  private long endOffset() {
    return listed.isEmpty() ? 0 : listed.lastKey();
  }

  private void trim(long offset) {
    startOffset = Math.max(startOffset, offset);
    listed.headMap(startOffset, true).clear();
  }

  private void checkStored(Segment segment, Entry entry) {
    String name = segment.getName();
    if (!name.startsWith(entry.term() + "-" + version + "-")) {
      broken(
          "G1",
          "a segment is listed only with its own stamp",
          name + " in term " + entry.term() + " for version " + version);
    }
    if (deletedAt.getOrDefault(name, Long.MAX_VALUE) <= version) {
      broken("G1", "no listed segment is deleted", name + " was deleted before it was listed");
    }

    if (segment.getUploaded()) {
      checkUploaded(name);
    } else if (!config.voters().isEmpty()
        && !(isOnMajority(name, config.voters())
            && (!config.isJoint() || isOnMajority(name, config.outgoing())))) {
      broken(
          "G1",
          "a segment is listed only when a majority has it",
          name + " is on " + makers.get(name) + ", of " + config);
    }
  }

  private void markUploaded(long endOffset) {
    listed
        .headMap(endOffset, true)
        .replaceAll((end, segment) -> {
          checkUploaded(segment.getName());
          return segment.toBuilder().setUploaded(true).build();
        });
  }

  private void checkUploaded(String name) {
    if (!objects.contains(name)) {
      broken("G1", "an uploaded segment is in the object store", name + " is not");
    }
  }

  /** The object store has got a segment. */
  public void uploaded(String name) {
    objects.add(name);
  }

  /** Whether any committed list has named a segment. */
  public boolean wasListed(String name) {
    return everListed.contains(name);
  }

  /** The object store has deleted a segment. */
  public void swept(String name) {
    objects.remove(name);
    listed.values().stream()
        .filter(segment -> segment.getUploaded() && segment.getName().equals(name))
        .forEach(segment -> checkUploaded(name));
  }

  private boolean isOnMajority(String name, List<Integer> voters) {
    Set<Integer> brokers = makers.getOrDefault(name, Set.of());
    return voters.stream().filter(voter -> brokers.contains(ReplicaId.broker(voter))).count()
        > voters.size() / 2;
  }

  private void checkVoters() {
    for (Segment segment : listed.values()) {
      if (config.isJoint()
          && !segment.getUploaded()
          && !isOnMajority(segment.getName(), config.voters())) {
        broken(
            "G1",
            "new voters have all segments",
            segment.getName() + " is on " + makers.get(segment.getName()) + ", of " + config);
      }
    }
  }

  private void list(SegmentChange change) {
    Segment segment = change.getSegment();
    byte[] file = Objects.requireNonNull(contents.get(segment.getName()));
    if (segment.getFirstOffset() > Math.max(startOffset, endOffset())) {
      broken(
          "G1",
          "segments are adjacent",
          segment.getName() + " begins at " + segment.getFirstOffset());
    }
    if (segment.getEndOffset() > records.stableEnd()) {
      broken(
          "G9",
          "a segment has no record of an open transaction",
          segment.getName() + " ends at " + segment.getEndOffset());
    }
    listed.subMap(segment.getFirstOffset(), false, segment.getEndOffset(), true).clear();
    listed.put(segment.getEndOffset(), segment);
    everListed.add(segment.getName());
    Set<Long> kept = new HashSet<>();
    for (RecordLedger.Placed one : recordsOf(segment, file)) {
      kept.add(one.offset());
      if (one.offset() >= records.endOffset()
          || !one.equals(records.at(one.offset()))
          || records.isRemoved(one.offset())) {
        broken(
            "G4",
            "a segment has only committed records",
            segment.getName() + " has another at offset " + one.offset());
      }
    }
    List<Long> gone =
        LongStream.range(segment.getFirstOffset(), segment.getEndOffset())
            .filter(offset -> !kept.contains(offset) && !records.isRemoved(offset))
            .boxed()
            .toList();
    gone.forEach(records::remove);
    wasCompacted |= gone.stream().anyMatch(offset -> offset >= startOffset);
    gone.stream()
        .filter(offset -> offset >= startOffset && !givenUp.get(offset.intValue()))
        .forEach(offset -> checkRemoved(records.at(offset), change));
    trim(startOffset);
  }

  private void checkRemoved(RecordLedger.Placed one, SegmentChange change) {
    long offset = one.offset();
    NavigableSet<Long> sameKey = records.offsetsOf(one.record().getKey());
    Long next = sameKey.higher(offset);
    if (mayBeCompacted && records.fateOf(offset) != RecordLedger.Fate.COMMITTED) {
      if (records.abortedBy(offset).stream()
          .anyMatch(aborted -> aborted >= startOffset && !records.isRemoved(aborted))) {
        broken("G9", "a marker outlives its aborted records", "offset " + offset + " is gone");
      }
    } else if (!mayBeCompacted || !one.record().hasKey() || offset == endOffset() - 1) {
      broken(
          "G15",
          "compaction keeps what has no key, and the last record",
          "offset " + offset + " is gone");
    } else if (next != null && next < endOffset()) {
      return;
    } else if (one.record().hasValue()) {
      broken("G15", "the newest value of a key stays", "offset " + offset + " is gone");
    } else if (offset >= compactedBefore() || hasKept(sameKey.headSet(offset, false))) {
      broken(
          "G15",
          "a tombstone outlives the values that it deleted",
          "offset " + offset + " is gone");
    } else if (offset >= change.getCompaction().getDeletesRemovedBefore()) {
      broken("G15", "readers can tell that a tombstone is gone", "offset " + offset + " is gone");
    }
  }

  /** Whether a value among these records can still be read. */
  private boolean hasKept(Set<Long> offsets) {
    return offsets.stream()
        .anyMatch(offset ->
            offset >= startOffset
                && !records.isRemoved(offset)
                && records.at(offset).record().hasValue());
  }

  private long compactedBefore() {
    return compaction.getMarksCount() == 0
        ? 0
        : compaction.getMarks(compaction.getMarksCount() - 1).getOffset();
  }

  /** A key whose last record before the mark is a tombstone has no value there any more. */
  private void checkMark() {
    for (long offset = startOffset; offset < compactedBefore(); offset++) {
      Record record = records.at(offset).record();
      if (record.hasKey()
          && record.hasValue()
          && !records.isRemoved(offset)
          && records.fateOf(offset) == RecordLedger.Fate.COMMITTED) {
        long last =
            Objects.requireNonNull(records.offsetsOf(record.getKey()).lower(compactedBefore()));
        if (!records.at(last).record().hasValue()) {
          broken(
              "G15",
              "a pass removes the values of deleted keys",
              "offset " + offset + " was deleted at " + last);
        }
      }
    }
  }

  private void broken(String guarantee, String rule, String text) {
    violations.add(guarantee, rule, "group " + groupId + ": " + text);
  }
}
