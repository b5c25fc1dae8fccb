// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.BackupAge;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.TopicConfig;
import io.grpc.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the object store in line with one partition's list, in one term of its leader. Its requests
 * run beside the partition's jobs, so a slow store holds up no roll. Thread of the segments only.
 *
 * <p>It begins with an inspection, because it must know of another history before it writes. It
 * inspects again when the marker was gone, and once in {@code object-keep-ms}. A sweep that is due
 * goes by that inspection, because the listing of a large folder takes many requests.
 *
 * <p>A restore without a manifest takes the objects as it finds them. It would adopt a rewrite that
 * was never listed, and take a trim for a loss. So rewrites, and uploads after a trim or a restore,
 * wait for a manifest.
 */
final class PartitionBackup {
  private final SegmentWork work;
  private final BrokerContext broker;
  private final Bucket bucket;
  private final Partition partition;
  private final long term;
  private final Inspector inspector;
  private final Manifests manifests;
  private final ObjectSweep sweep;
  private final ObjectScrub.Rotation scrub;
  final Uploads uploads;

  private final PacedRequest describing;
  private final PacedRequest inspecting;
  private final PacedRequest scrubbing;

  /** Keeps a check of the newest manifest from running while the next one is written. */
  private final Turns manifestTurns;

  /** When periodic checks begin. They wait, so that an election does not cause a burst of reads. */
  private final Deadline checksBegin;

  private BackupAge age = new BackupAge();
  private long ageMs;

  /** How often the marker had gone missing at the last inspection; -1 before the first. */
  private int inspectedAfter = -1;

  PartitionBackup(SegmentJobs jobs, Partition partition, long term, Runnable onUploaded) {
    this.work = jobs.work;
    this.broker = work.broker;
    this.bucket = work.bucket;
    this.partition = partition;
    this.term = term;
    this.inspector = new Inspector(work, partition, term);
    this.manifests = new Manifests(work, partition, inspector);
    this.sweep = new ObjectSweep(work, partition, inspector, jobs.sources());
    this.scrub = jobs.scrub.new Rotation(partition, this::isReady, manifests::noteScrubbed);
    this.uploads =
        new Uploads(
            work,
            partition,
            () -> {
              onUploaded.run();
              advance();
            });
    this.describing = new PacedRequest(work, this::advance);
    this.inspecting = new PacedRequest(work, this::advance);
    this.scrubbing = new PacedRequest(work, () -> {});
    this.checksBegin = broker.deadlineAfter(bucket.config().keepMs());
    this.manifestTurns = work.newTurns(1);
  }

  private SegmentList list() {
    return partition.segments().list();
  }

  /** Null unless the topic may have objects. */
  private @Nullable TopicConfig config() {
    PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    return placed == null || !TopicTiering.wasEverOn(placed.topic().config())
        ? null
        : placed.topic().config();
  }

  /** Whether the list has all committed changes, and is whole. */
  boolean isReady() {
    GroupView view = partition.view();
    return view != null
        && view.leadsIn(term)
        && partition.segments().appliedTerm() == term
        && partition.restoring() == null
        && !broker.isShuttingDown();
  }

  /** Starts what is due. */
  void advance() {
    TopicConfig config = config();
    if (config == null || !isReady()) {
      return;
    }
    if (inspectedAfter != bucket.markerLosses()) {
      if (describing.isFree()) {
        describing.start(inspect(false), 0);
      }
      return;
    }
    if (describing.isFree() && manifests.isDue(list())) {
      describing.start(manifestTurns.run(this::describe), bucket.config().manifestMs());
    } else if (describing.isFree()) {
      describing.clearProblem();
    }
    if (inspecting.isFree() && sweep.isDue() && !broker.isCutOff()) {
      inspecting.start(sweep.run(() -> inspect(false)), bucket.config().keepMs());
    } else if (inspecting.isFree() && checksBegin.isExpired()) {
      inspecting.start(inspect(false), bucket.config().keepMs());
    } else if (inspecting.isFree()) {
      inspecting.clearProblem();
    }
    if (scrubbing.isFree() && scrub.isDue()) {
      scrubbing.clearProblem();
      scrubbing.start(scrub.run(), 0);
    } else if (scrubbing.isFree() && !scrub.hasUnfinished()) {
      scrubbing.clearProblem();
    }
    if (manifests.isSaved() || !Manifests.isTrimmedOrRestored(list())) {
      uploads.advance(TopicTiering.isOn(config));
    }
  }

  /** Lists the folder, and checks the newest manifest. */
  private CompletableFuture<Inspection> inspect(boolean readsAllPages) {
    return manifestTurns.run(() -> {
      int losses = bucket.markerLosses();
      return inspector
          .inspect()
          .thenCompose(found -> {
            if (inspectedAfter < 0) {
              found.manifests().forEach(one -> sweep.noteManifest(one.writtenMs()));
            }
            return manifests.check(found, readsAllPages).thenApply(ok -> found);
          })
          .thenApply(found -> {
            inspectedAfter = losses;
            return found;
          });
    });
  }

  private CompletableFuture<Ok> describe() {
    SegmentList list = list();
    return manifests.isDue(list)
        ? manifests
            .write(list)
            .thenApply(ok -> {
              sweep.noteManifest(broker.wallMillis());
              return ok;
            })
        : CompletableFuture.completedFuture(Ok.OK);
  }

  /** Reads the newest manifest and all pages now, and writes again what is lost. */
  CompletableFuture<Ok> verify() {
    return config() == null || !isReady()
        ? CompletableFuture.completedFuture(Ok.OK)
        : inspect(true).thenCompose(found -> manifestTurns.run(this::describe));
  }

  CompletableFuture<DiscardObjectsResponse> discard() {
    PartitionOfTopic restoring = partition.restoring();
    if (restoring != null) {
      // A restoring partition discards nothing: if its source is gone, the other history has the
      // last copy.
      return Async.refused(
          TopicErrors.restoring(restoring.topic().name(), restoring.partition().partition())
              .withAdvice(
                  "wait for it. If 'almadia doctor' says that the restore waits for a missing object, restore the topic from the other timeline, and delete this one"));
    }
    return isReady()
        ? sweep.discard().thenCompose(response -> verify().thenApply(ok -> response))
        : Async.refused(LeaderReads.noLeader(broker, partition.raftGroupId()));
  }

  /** Uploads a rewrite of uploaded segments, before it is listed. */
  CompletableFuture<Ok> upload(Segment segment) {
    return (inspectedAfter < 0
            ? inspect(false).thenApply(found -> Ok.OK)
            : CompletableFuture.completedFuture(Ok.OK))
        .thenCompose(ok ->
            manifests.isSaved()
                ? CompletableFuture.completedFuture(ok)
                : manifestTurns.run(this::describe))
        .thenCompose(ok -> work.objects.upload(partition, segment));
  }

  /**
   * Measures the backup's age. Called about every second.
   *
   * @param unrolledMs gives the append time of the first record that is in no segment
   */
  void measure(GroupView view, LongSupplier unrolledMs) {
    TopicConfig config = config();
    if (config == null || !TopicTiering.isOn(config) || partition.restoring() != null) {
      age = new BackupAge();
      ageMs = 0;
      return;
    }
    SegmentList list = list();
    // Before the first inspection, the list's uploads are taken as the end of the backup.
    long offset =
        Math.max(
            view.logStartOffset(),
            inspectedAfter < 0 ? TieringRules.restoredEnd(list) : manifests.savedEnd());
    age.observe(view.highWatermark(), offset, broker.nanoTime());
    LongSupplier appendMs =
        offset < list.endOffset()
            ? list.segments().get(list.numberOf(offset))::getFirstAppendMs
            : unrolledMs;
    // The age is at least 1, because 0 means that the backup is complete.
    ageMs = offset < view.highWatermark() ? Math.max(1, ageMs(config, offset, appendMs)) : 0;
  }

  /** How long a batch has waited for the backup: the longer of wall-clock and monotonic time. */
  long ageMs(LoggedBatch batch) {
    TopicConfig config = config();
    return Math.max(
        broker.wallMillis() - batch.appendTimeMs(),
        config == null ? 0 : ageMs(config, batch.firstOffset(), batch::appendTimeMs));
  }

  private long ageMs(TopicConfig config, long offset, LongSupplier appendMs) {
    return age.ageMs(
        offset, appendMs, config.getTieringLagMs(), broker.wallMillis(), broker.nanoTime());
  }

  /** Whether an upload waits, or the store fails. */
  boolean isBehind() {
    return list().uploadedCount() < list().segments().size() || !problem().isEmpty();
  }

  /** Whether a request runs, or a record is not in the backup. */
  boolean hasWork() {
    return ageMs > 0
        || uploads.hasWork()
        || describing.isBusy()
        || !problem().isEmpty()
        || (inspectedAfter >= 0 && manifests.isDue(list()));
  }

  private String problem() {
    return Stream.of(
            uploads.problem(), describing.problem(), inspecting.problem(), scrubbing.problem())
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }

  SegmentReport.Builder report() {
    TopicConfig config = config();
    long usualMs = config == null ? 0 : config.getTieringLagMs() + bucket.config().manifestMs();
    return SegmentReport.newBuilder()
        .setBackupAgeMs(ageMs)
        .setUploadLateMs(Math.max(0, ageMs - usualMs))
        .setCopyBytes(manifests.copyBytes(list()))
        .setForeignObjects(inspector.foreignCount())
        .setSweepWaits(sweep.isWaiting())
        .setStoreProblem(problem());
  }
}
