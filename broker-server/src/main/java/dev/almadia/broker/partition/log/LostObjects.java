// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.internal.v1.Segment;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listed segments of one replica whose objects are known to be missing or damaged. Each stays
 * here until its object is seen intact, or it leaves the list. Any thread.
 */
public final class LostObjects {
  private static final Logger LOG = LoggerFactory.getLogger(LostObjects.class);

  /** An emptied store must not flood the log. */
  private static final int LOGGED_MAX = 10;

  private record Lost(Segment segment, String problem) {}

  private final long raftGroupId;
  private final Runnable onFound;
  private final Supplier<SegmentList> list;

  /** By the end of the segment. */
  private final NavigableMap<Long, Lost> lost = new TreeMap<>();

  private SegmentList prunedBy = SegmentList.EMPTY;

  LostObjects(long raftGroupId, Runnable onFound, Supplier<SegmentList> list) {
    this.raftGroupId = raftGroupId;
    this.onFound = onFound;
    this.list = list;
  }

  /** Notes a loss, unless the list has changed so that the segment is read elsewhere. */
  public synchronized void add(Segment segment, String why) {
    if (!isCurrent(segment, list.get()) || contains(segment)) {
      return;
    }
    String problem =
        "offsets " + segment.getFirstOffset() + " to " + (segment.getEndOffset() - 1) + ": " + why;
    lost.put(segment.getEndOffset(), new Lost(segment, problem));
    onFound.run();
    if (lost.size() <= LOGGED_MAX) {
      LOG.error("Raft group {} has lost {}", raftGroupId, problem);
    }
  }

  public synchronized void remove(Segment segment) {
    if (contains(segment)) {
      lost.remove(segment.getEndOffset());
      LOG.info("Raft group {} has the object of segment {} again", raftGroupId, segment.getName());
    }
  }

  public synchronized boolean contains(Segment segment) {
    Lost known = lost.get(segment.getEndOffset());
    return known != null && known.segment().equals(segment);
  }

  public synchronized int count() {
    return pruned().size();
  }

  /** By offset. */
  public synchronized List<Segment> segments() {
    return pruned().stream().map(Lost::segment).toList();
  }

  /** What is wrong with the first one; empty if there is none. */
  public synchronized String problem() {
    return pruned().stream().map(Lost::problem).findFirst().orElse("");
  }

  private Collection<Lost> pruned() {
    SegmentList now = list.get();
    if (!now.equals(prunedBy)) {
      lost.values().removeIf(one -> !isCurrent(one.segment(), now));
      // An empty map keeps no old list in memory.
      prunedBy = lost.isEmpty() ? SegmentList.EMPTY : now;
    }
    return lost.values();
  }

  private static boolean isCurrent(Segment segment, SegmentList list) {
    return segment.getUploaded() && list.contains(segment) && list.current(segment).equals(segment);
  }
}
