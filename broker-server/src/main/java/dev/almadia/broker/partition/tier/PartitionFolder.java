// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.core.segment.Ownership;
import dev.almadia.broker.partition.core.segment.RebuiltList;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentSummary;
import dev.almadia.broker.partition.core.segment.Stamp;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.core.segment.TieringRules.Manifest;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStore.Item;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.RestoreGap;
import dev.almadia.v1.StoreHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One look at a partition's folder for a restore. It lists each folder once. What is missing or
 * damaged becomes a gap, so only a store that fails makes it throw. One thread; calls block.
 */
final class PartitionFolder {
  private final ObjectStore store;
  private final ObjectKeys keys;
  private final long raftGroupId;

  /** Whether an object of this size may be read whole, to check its index. */
  private final LongPredicate mayReadWhole;

  private final Map<String, Map<String, Item>> listings = new HashMap<>();
  private final List<RestoreGap> gaps = new ArrayList<>();
  private final Set<RestoreWarning> warnings = EnumSet.noneOf(RestoreWarning.class);

  /** The object of a segment that a list does not show as uploaded. */
  private record Unlisted(String name, Stamp stamp, Item item) {}

  PartitionFolder(
      ObjectStore store, ObjectKeys keys, long raftGroupId, LongPredicate mayReadWhole) {
    this.store = store;
    this.keys = keys;
    this.raftGroupId = raftGroupId;
    this.mayReadWhole = mayReadWhole;
  }

  /** The heads of the histories among these manifests. */
  List<TimelineHead<SegmentList>> headsOf(List<Document> manifests) {
    return TimelineHead.<SegmentList>of(
        manifests,
        document -> {
          SegmentList list = Documents.readManifest(store, document);
          return list == null ? null : new TimelineHead.Intact<>(document, list, list.lineage());
        },
        Ownership::canFollow);
  }

  SavedPartition read(List<History> histories, int number) {
    List<Document> manifests = Documents.list(store, keys.manifests(raftGroupId));
    List<TimelineHead<SegmentList>> all = headsOf(manifests);
    List<Optional<TimelineHead<SegmentList>>> numbered = new ArrayList<>();
    for (History history : histories) {
      List<Document> possible =
          manifests.stream().filter(one -> history.mayHave(one, histories)).toList();
      numbered.add(
          (possible.size() == manifests.size() ? all : headsOf(possible))
              .stream().min(Comparator.comparing(TimelineHead::newest, history.preference())));
    }
    Set<Document> taken =
        numbered.stream()
            .flatMap(Optional::stream)
            .map(TimelineHead::newest)
            .collect(Collectors.toSet());
    all.stream()
        .filter(head -> !taken.contains(head.newest()))
        .sorted(Comparator.comparingLong(head -> -head.newest().writtenMs()))
        .forEach(head -> numbered.add(Optional.of(head)));

    TimelineHead<SegmentList> head =
        numbered.get(number <= numbered.size() ? number - 1 : 0).orElse(null);
    TimelineHead.Intact<SegmentList> intact =
        head == null || head.isNewestLost() ? null : head.intact();
    Manifest manifest =
        intact == null
            ? new Manifest(keys, raftGroupId, "", rebuild(head, all))
            : new Manifest(keys, raftGroupId, intact.document().key(), intact.content());
    boolean isRebuilt =
        intact == null && !manifest.list().state().equals(SegmentList.EMPTY.state());
    Set<String> lost = checkObjects(manifest.list());
    // With several histories, later records are expected, and the report names the histories.
    if (intact != null && numbered.size() == 1 && hasRecordsAfter(manifest.list())) {
      warnings.add(RestoreWarning.UNLISTED_RECORDS);
    }
    if (manifest.list().mayRestoreWithoutKeys()) {
      doubt(0, "may lack keys, because compaction had used records that were not uploaded");
    }
    List<StoreHistory> found = new ArrayList<>();
    for (Optional<TimelineHead<SegmentList>> one : numbered) {
      found.add(
          StoreHistory.newBuilder()
              .setNumber(found.size() + 1)
              .setLastWriteMs(one.map(some -> some.newest().writtenMs()).orElse(0L))
              .build());
    }
    return new SavedPartition(manifest, isRebuilt, lost, gaps, found, warnings);
  }

  private void doubt(long fromOffset, String message) {
    gaps.add(SavedPartition.doubt(fromOffset, message));
  }

  private Map<String, Item> listing(String folder) {
    return listings.computeIfAbsent(
        folder,
        _ -> {
          Map<String, Item> items = new LinkedHashMap<>();
          store.list(folder).forEach(item -> items.put(folder + item.name(), item));
          return items;
        });
  }

  /** Returns the names of the lost segments. Neighbours make one gap. */
  private Set<String> checkObjects(SegmentList list) {
    Set<String> lost = new HashSet<>();
    List<Segment> run = new ArrayList<>();
    for (Segment segment : list.uploadedPart().segments()) {
      if (problemOf(segment).isEmpty()) {
        endRun(run, list);
      } else {
        lost.add(segment.getName());
        run.add(segment);
      }
    }
    endRun(run, list);
    return lost;
  }

  private void endRun(List<Segment> run, SegmentList list) {
    if (!run.isEmpty()) {
      Segment first = run.get(0);
      gaps.add(
          SavedPartition.gap(
              Math.max(first.getFirstOffset(), list.state().getStartOffset()),
              run.get(run.size() - 1).getEndOffset(),
              problemOf(first)
                  + (run.size() == 1 ? "" : " (first of " + run.size() + " lost objects)")
                  + (first.hasKeys()
                      ? "; older values of their keys are no longer superseded"
                      : "")));
      run.clear();
    }
  }

  private String problemOf(Segment segment) {
    String key = keys.objectOf(raftGroupId, segment);
    Item item = listing(ObjectKeys.folderOf(key)).get(key);
    if (item != null && item.bytes() == segment.getFileBytes()) {
      return "";
    }
    return String.valueOf(
        (item == null
                ? ObjectStoreException.notFound(key)
                : ObjectStoreException.damaged(
                    key, "it has " + item.bytes() + " bytes, not " + segment.getFileBytes()))
            .getMessage());
  }

  /**
   * Takes the newest readable manifest of a history, and adds the objects that follow it.
   *
   * @param head null if the history has no manifest
   */
  private SegmentList rebuild(
      @Nullable TimelineHead<SegmentList> head, List<TimelineHead<SegmentList>> all) {
    TimelineHead.Intact<SegmentList> older = head == null ? null : head.intact();
    SegmentList base = older == null ? SegmentList.EMPTY : older.content();
    List<SegmentList> others =
        all.stream()
            .filter(other -> head == null || !other.newest().equals(head.newest()))
            .flatMap(other -> Optional.ofNullable(other.intact()).stream())
            .map(TimelineHead.Intact::content)
            .toList();
    List<String> damaged = new ArrayList<>();
    List<RebuiltList.Found> objects =
        objectsAfter(
            base, head == null ? Lineage.NONE : head.newest().parsed().epoch(), others, damaged);
    if (objects.stream().anyMatch(one -> !one.summary().isIndexChecked())) {
      warnings.add(RestoreWarning.UNCHECKED_INDEX);
    }
    RebuiltList rebuilt =
        RebuiltList.of(
            base,
            head == null ? "" : head.newest().name(),
            objects.stream().filter(one -> one.summary().segment().getRecords() > 0).toList());
    long end = TieringRules.restoredEnd(rebuilt.list());
    if (base.compactedBefore() > 0 || objects.stream().anyMatch(one -> one.summary().hasKeys())) {
      // The holes are not reported as gaps, because compaction leaves holes too. And no object says
      // which tombstones have expired.
      doubt(0, "is compacted and lacks its manifest, so it may lack keys, or have deleted ones");
    } else {
      for (RebuiltList.Hole hole : rebuilt.holes()) {
        String why =
            head == null ? "they were trimmed, or are lost" : "no readable object has them";
        gaps.add(SavedPartition.gap(hole.fromOffset(), hole.toOffset(), why));
      }
    }
    if (rebuilt.forkOffset() >= 0) {
      doubt(
          rebuilt.forkOffset(),
          "may have records of a diverged timeline from offset " + rebuilt.forkOffset() + " on");
    }
    String tail = "may lack offsets from " + end + " on: ";
    if (!damaged.isEmpty()) {
      doubt(end, tail + damaged.get(0) + " (unreadable objects: " + damaged.size() + ")");
    }
    if (head != null) {
      doubt(end, tail + "its newest manifest " + head.newest().key() + " cannot be read");
    } else if (!all.isEmpty()) {
      doubt(end, tail + "its folder has only manifests of a diverged timeline");
    }
    return rebuilt.list();
  }

  /**
   * Reads the summaries of the objects that may follow a list, empty ones included.
   *
   * @param epoch of the lost manifest
   * @param damaged gets the problem of each that cannot be read
   */
  private List<RebuiltList.Found> objectsAfter(
      SegmentList base, int epoch, List<SegmentList> others, List<String> damaged) {
    Set<String> waiting = waitingIn(base);
    Set<String> ofOthers = new HashSet<>();
    others.forEach(other -> ofOthers.addAll(namesOf(other.segments())));
    List<RebuiltList.Found> found = new ArrayList<>();
    for (Unlisted object : uploadedAfter(base)) {
      Stamp stamp = object.stamp;
      String name = object.name;
      if (found.size() + base.uploadedCount() >= SegmentList.SEGMENTS_MAX) {
        damaged.add("its folder has more objects than a partition can list");
        break;
      }
      boolean isOfOther =
          !waiting.contains(name)
              && (stamp.epoch() == Lineage.NONE
                  ? ofOthers.contains(name)
                  : stamp.epoch() != epoch
                      && others.stream()
                          .anyMatch(one -> one.lineage().indexOf(stamp.epoch()) >= 0));
      SegmentSummary summary = summaryOf(object, mayReadWhole, damaged);
      if (summary != null) {
        found.add(new RebuiltList.Found(summary, stamp, object.item.writtenMs(), isOfOther));
      }
    }
    return found;
  }

  /**
   * Whether the folder has records beyond the list's end. Their manifest is not written yet, or was
   * deleted; the store does not show which.
   */
  private boolean hasRecordsAfter(SegmentList list) {
    return uploadedAfter(list).stream()
        .map(object -> summaryOf(object, bytes -> false, new ArrayList<>()))
        .anyMatch(
            one -> one != null && one.segment().getEndOffset() > TieringRules.restoredEnd(list));
  }

  private List<Unlisted> uploadedAfter(SegmentList list) {
    Set<String> waiting = waitingIn(list);
    List<Unlisted> later = new ArrayList<>();
    for (Item item : listing(keys.folder(raftGroupId)).values()) {
      Stamp stamp = item.name().endsWith(ObjectKeys.SEGMENT) ? Stamp.of(item.name()) : null;
      String name = item.name().replace(ObjectKeys.SEGMENT, "");
      if (stamp != null && (stamp.version() >= list.version() || waiting.contains(name))) {
        later.add(new Unlisted(name, stamp, item));
      }
    }
    return later;
  }

  private static Set<String> waitingIn(SegmentList list) {
    return namesOf(list.segments().subList(list.uploadedCount(), list.segments().size()));
  }

  private static Set<String> namesOf(List<Segment> segments) {
    return segments.stream().map(Segment::getName).collect(Collectors.toSet());
  }

  private @Nullable SegmentSummary summaryOf(
      Unlisted object, LongPredicate readsWhole, List<String> damaged) {
    String key = keys.folder(raftGroupId) + object.item.name();
    long bytes = object.item.bytes();
    try {
      return SegmentSummary.read(
          object.name,
          bytes,
          (position, length) -> store.get(key, position, length),
          () -> readsWhole.test(bytes));
    } catch (StoreException e) {
      damaged.add("the object " + key + " cannot be read: " + e.getMessage());
    } catch (ObjectStoreException e) {
      if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
        throw e;
      }
      damaged.add(String.valueOf(e.getMessage()));
    }
    return null;
  }
}
