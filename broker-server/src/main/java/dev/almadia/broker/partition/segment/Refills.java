// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.segment.KeptFiles;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the files of uploaded segments that {@link KeptFiles} wants, from another replica or else
 * from the object store. Such a file is never missing or lost, because reads go to its object
 * meanwhile. Thread of the segments only.
 */
final class Refills {
  private static final Logger LOG = LoggerFactory.getLogger(Refills.class);
  private static final int FILES_AT_ONCE = 2;

  /** The pause after a failed round doubles this often, because a download may be billed. */
  private static final int DOUBLINGS_MAX = 8;

  private final SegmentWork work;
  private final SegmentBuilds builds;
  private final BiPredicate<Partition, Segment> isInWork;
  private final Turns copies;

  /** Downloads have their own turns, so that a store that hangs stops no copy from a replica. */
  private final Turns downloads;

  /** The Raft groups that are in a round, or which pause after a failed one. */
  private final Set<Long> busy = new HashSet<>();

  /** The predicate says whether another job is writing a segment's file. */
  Refills(SegmentWork work, SegmentBuilds builds, BiPredicate<Partition, Segment> isInWork) {
    this.work = work;
    this.builds = builds;
    this.isInWork = isInWork;
    this.copies = work.newTurns(FILES_AT_ONCE);
    this.downloads = work.newTurns(FILES_AT_ONCE);
  }

  /** Lost objects are left out, because {@link ObjectRepairs} looks for their files. */
  private static List<Segment> wanted(SegmentWork work, Partition partition) {
    PartitionSegments segments = partition.segments();
    SegmentList list = segments.list();
    List<Segment> absent = segments.shelf().absent(list);
    KeptFiles kept = absent.isEmpty() ? null : work.keptFiles(partition);
    return kept == null
        ? List.of()
        : kept.wanted(list, absent).stream().filter(one -> !segments.isLost(one)).toList();
  }

  /** Whether a replica is to copy an uploaded segment, which may not be listed yet. */
  boolean wants(Partition partition, Segment segment) {
    KeptFiles kept = work.keptFiles(partition);
    SegmentList list = partition.segments().list();
    return kept != null
        && (kept.wants(list, segment)
            || kept.keepsInPause(list, segment, partition.segments().shelf()::holds));
  }

  /** Whether a move waits for a replica's files. It stops waiting when a round has failed. */
  static boolean areAwaited(SegmentWork work, Partition partition) {
    return work.keptFiles(partition) == null
        || (partition.segments().shelf().failedRefills() == 0
            && !wanted(work, partition).isEmpty());
  }

  /** Starts a round that tries each wanted file once, if one is due. Says whether any is left. */
  boolean turn(Partition partition) {
    if (busy.contains(partition.raftGroupId())) {
      return true;
    }
    List<Segment> wanted = wanted(work, partition);
    GroupView view = partition.view();
    // Nothing is copied while the log is replayed, because the files of older lists are gone.
    if (!wanted.isEmpty() && view != null && view.appliedIndex() >= view.commitIndex()) {
      busy.add(partition.raftGroupId());
      new Round(partition).run(wanted.iterator());
    }
    return !wanted.isEmpty();
  }

  private final class Round {
    private final Partition partition;
    private String problem = "";

    /** Once it is set, the rest of the round asks only replicas. */
    private boolean isStoreDown;

    Round(Partition partition) {
      this.partition = partition;
    }

    void run(Iterator<Segment> left) {
      Async.whenDone(
          work.repeat(() -> refill(left.next()).thenApply(any -> left.hasNext())),
          (ok, thrown) -> end(thrown == null ? problem : work.causeOf(thrown).toString()));
    }

    private void end(String why) {
      long raftGroupId = partition.raftGroupId();
      if (why.isEmpty()) {
        partition.segments().shelf().setFailedRefills(0);
        busy.remove(raftGroupId);
        return;
      }
      int failed = partition.segments().shelf().failedRefills();
      partition.segments().shelf().setFailedRefills(Math.min(DOUBLINGS_MAX, failed + 1));
      if (failed == 0 && !work.broker.isStopping()) {
        LOG.warn("Raft group {} copies a file for its local retention later: {}", raftGroupId, why);
      }
      work.after(
          TimeUnit.MILLISECONDS.toNanos(work.limits.retryMs() << failed),
          () -> busy.remove(raftGroupId));
    }

    /** It is asked before each attempt, because a round can take hours. */
    private boolean lacks(Segment segment) {
      return partition.view() != null
          && partition.segments().list().contains(segment)
          && !partition.segments().shelf().holds(segment)
          && !partition.segments().isLost(segment)
          && !isInWork.test(partition, segment)
          && wants(partition, segment);
    }

    private CompletableFuture<?> refill(Segment segment) {
      return copies
          .run(() -> copy(segment))
          .thenCompose(any ->
              isStoreDown || !lacks(segment)
                  ? CompletableFuture.completedFuture(false)
                  : downloads.run(() -> download(segment)));
    }

    private CompletableFuture<?> copy(Segment segment) {
      GroupView view = partition.view();
      Iterator<Integer> left =
          (view == null ? List.<Integer>of() : SegmentCopies.sourcesOf(work, view, segment))
              .stream().filter(work.broker::isReachable).toList().iterator();
      return work.repeat(() ->
          left.hasNext() && lacks(segment)
              ? builds
                  .copy(partition, segment, left.next(), true)
                  .handle((held, thrown) -> {
                    if (thrown != null) {
                      LOG.debug("{} is not copied", segment.getName(), work.causeOf(thrown));
                    }
                    return thrown != null;
                  })
              : CompletableFuture.completedFuture(false));
    }

    /** A failure is no loss, because a lagging follower still lists objects that were swept. */
    private CompletableFuture<Boolean> download(Segment segment) {
      if (!lacks(segment)) {
        return CompletableFuture.completedFuture(false);
      }
      return builds
          .download(partition, segment)
          .handle((held, thrown) -> {
            if (thrown != null) {
              Throwable cause = work.causeOf(thrown);
              isStoreDown = cause instanceof BrokerException;
              problem = String.valueOf(cause.getMessage());
            }
            return thrown == null;
          });
    }
  }
}
