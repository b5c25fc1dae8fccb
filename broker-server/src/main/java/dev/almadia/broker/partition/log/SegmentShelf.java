// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.segment.KeptFiles;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentSalvage;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows which segment files of one partition are on this disk, and which are damaged. Any thread.
 */
public final class SegmentShelf {
  /** The size of each file, by name. */
  private final Map<String, Long> sizes = new TreeMap<>();

  /** What is wrong with each damaged file. */
  private final Map<String, String> damaged = new TreeMap<>();

  /** By a damaged segment's name, a file with those of its batches that some copy had. */
  private final Map<String, SegmentSalvage.Result> standIns = new TreeMap<>();

  /** Segments that no replica could give to this one. */
  private final Set<String> lost = new HashSet<>();

  // The results for this list and term; a change of the shelf drops them.
  private @Nullable SegmentList knownList;
  private List<Segment> missing = List.of();
  private List<Segment> uploaded = List.of();
  private List<Segment> absent = List.of();
  private long sweptTerm = -1;

  private KeptFiles.Eviction lastEviction = KeptFiles.Eviction.NONE;

  /** How many attempts in a row have failed to copy the files that local retention keeps. */
  private int failedRefills;

  /** The segment that a reader has missed last. */
  private @Nullable Segment wanted;

  /** Notes a whole and synced file. */
  public synchronized void add(String name, long bytes) {
    remove(name);
    sizes.put(name, bytes);
  }

  public synchronized void remove(String name) {
    sizes.remove(name);
    damaged.remove(name);
    standIns.remove(name);
    lost.remove(name);
    knownList = null;
  }

  /** Notes damage, and returns whether that is news. The file stays, for its intact blocks. */
  public synchronized boolean markDamaged(String name, String why) {
    knownList = null;
    return sizes.containsKey(name) && damaged.putIfAbsent(name, why) == null;
  }

  /** What is wrong with a segment's file, which the text names. */
  synchronized String causeOf(Segment segment) {
    return "the file "
        + segment.getName()
        + ".segment: "
        + damaged.getOrDefault(
            segment.getName(), has(segment.getName()) ? "its size is wrong" : "it is missing");
  }

  public synchronized SegmentSalvage.@Nullable Result standIn(Segment segment) {
    return standIns.get(segment.getName());
  }

  public synchronized void setStandIn(Segment segment, SegmentSalvage.Result standIn) {
    standIns.put(segment.getName(), standIn);
    knownList = null;
  }

  /** Makes the file of a stand-in garbage. */
  synchronized void dropStandIn(Segment segment) {
    if (standIns.remove(segment.getName()) != null) {
      knownList = null;
    }
  }

  /** The offsets of a damaged segment that cannot be read; all of them until more is known. */
  synchronized List<LostRange> unreadable(Segment segment) {
    SegmentSalvage.Result known = standIn(segment);
    return known != null
        ? known.unreadable()
        : List.of(LostRanges.of(segment.getFirstOffset(), segment.getEndOffset(), 0));
  }

  public synchronized void markLost(Segment segment) {
    lost.add(segment.getName());
  }

  public synchronized boolean isLost(Segment segment) {
    return lost.contains(segment.getName());
  }

  /** Whether there is a file of this name, even a damaged one. */
  public synchronized boolean has(String name) {
    return sizes.containsKey(name);
  }

  /** The size of a file that is not known to be damaged; 0 if there is none. */
  public synchronized long intactBytes(String name) {
    return damaged.containsKey(name) ? 0 : sizes.getOrDefault(name, 0L);
  }

  public boolean holds(Segment segment) {
    return intactBytes(segment.getName()) == segment.getFileBytes();
  }

  /** Whether a read of a segment must go to the object store. */
  public boolean isOnlyUploaded(Segment segment) {
    return segment.getUploaded() && !holds(segment);
  }

  /** The listed segments that are both here and in the object store, by offset. */
  public synchronized List<Segment> uploaded(SegmentList list) {
    List<Segment> _ = missing(list);
    return uploaded;
  }

  /** The listed segments that are only in the object store, by offset. */
  public synchronized List<Segment> absent(SegmentList list) {
    List<Segment> _ = missing(list);
    return absent;
  }

  public synchronized KeptFiles.Eviction lastEviction() {
    return lastEviction;
  }

  public synchronized void setLastEviction(KeptFiles.Eviction eviction) {
    lastEviction = eviction;
  }

  public synchronized int failedRefills() {
    return failedRefills;
  }

  public synchronized void setFailedRefills(int count) {
    failedRefills = count;
  }

  synchronized void want(Segment segment) {
    wanted = segment;
  }

  /** The listed segments that have to be copied, because they are not uploaded. */
  public synchronized List<Segment> missing(SegmentList list) {
    if (!list.equals(knownList)) {
      knownList = list;
      missing =
          list.segments().stream()
              .filter(segment -> !segment.getUploaded() && !holds(segment))
              .toList();
      uploaded =
          list.segments().subList(0, list.uploadedCount()).stream()
              .filter(segment -> has(segment.getName()))
              .toList();
      absent = list.segments().stream().filter(this::isOnlyUploaded).toList();
      sweptTerm = -1;
    }
    return missing;
  }

  /** The missing segment to copy next; null if none. One that a reader waits for goes first. */
  public synchronized @Nullable Segment nextMissing(SegmentList list, Predicate<Segment> mayTry) {
    List<Segment> all = missing(list);
    if (wanted != null && all.contains(wanted) && mayTry.test(wanted)) {
      return wanted;
    }
    return all.stream().filter(mayTry).findFirst().orElse(null);
  }

  /**
   * The segment to upload next; null if none. Uploads wait for a file that a replica may still
   * have, because a restore without a manifest would find a hole in its place.
   *
   * @param stored the names of the segments that are uploaded, and not marked yet
   */
  public synchronized @Nullable Segment nextUpload(SegmentList list, Set<String> stored) {
    return list.segments().subList(list.uploadedCount(), list.segments().size()).stream()
        .filter(segment -> !stored.contains(segment.getName()))
        .filter(segment -> holds(segment) || !isLost(segment))
        .findFirst()
        .filter(this::holds)
        .orElse(null);
  }

  /** The files that no list will name again, unless nothing has changed since the last call. */
  synchronized List<String> garbage(SegmentTable table, Supplier<List<Segment>> lostObjects) {
    if (!standIns.isEmpty()) {
      Set<String> needed =
          Stream.concat(missing(table.list()).stream(), lostObjects.get().stream())
              .map(Segment::getName)
              .collect(Collectors.toSet());
      sweptTerm = standIns.keySet().retainAll(needed) ? -1 : sweptTerm;
    }
    long term = table.appliedTerm();
    List<Segment> _ = missing(table.list());
    if (sweptTerm == term) {
      return List.of();
    }
    sweptTerm = term;
    lost.retainAll(missing.stream().map(Segment::getName).collect(Collectors.toSet()));
    Set<String> names = new TreeSet<>(sizes.keySet());
    standIns.values().forEach(standIn -> names.remove(standIn.segment().getName()));
    return table.garbage(names);
  }

  public synchronized List<String> names() {
    return List.copyOf(sizes.keySet());
  }

  synchronized int size() {
    return sizes.size();
  }

  synchronized long bytes() {
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }
}
