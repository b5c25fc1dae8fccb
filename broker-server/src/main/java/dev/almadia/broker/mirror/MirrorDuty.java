// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.partition.core.mirror.EqualPages;
import dev.almadia.broker.partition.core.mirror.FetchPlan;
import dev.almadia.broker.partition.core.mirror.MirrorEntry;
import dev.almadia.broker.partition.core.mirror.RecordPrint;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.internal.v1.MirrorReport;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.MirrorNote;
import dev.almadia.v1.MirrorOrigin;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the log of one mirrored partition in one term. It switches the log on and off as the
 * metadata says, and in between appends what its {@link FetchPlan} makes. Timer thread only.
 */
final class MirrorDuty implements LeaderDuties.Duty {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorDuty.class);
  private static final long RETRY_MS = 500;

  /** One answer commits while the next is fetched. */
  private static final int PENDING_STEPS_MAX = 2;

  final long raftGroupId;
  final long term;
  final EqualPages equalPages = new EqualPages();
  private final BrokerContext broker;
  private final Partition partition;
  private final MirrorFetchers fetchers;
  private MetadataImage.PartitionOfTopic placed;

  /** Null until it is made from the log, and again after a failed entry. */
  private @Nullable FetchPlan plan;

  /** Completes when all entries so far are committed, or have failed. */
  private CompletableFuture<?> committed = CompletableFuture.completedFuture(Decision.Ok.OK);

  private int pendingSteps;
  private boolean isFetching;
  private boolean isClosed;
  private long notBeforeNanos;
  private long sourceEnd;
  private long seenMs;
  private long caughtUpMs;
  private boolean isVerified;
  private MirrorNote note = MirrorNote.getDefaultInstance();

  MirrorDuty(
      BrokerContext broker,
      Partition partition,
      MirrorFetchers fetchers,
      MetadataImage.PartitionOfTopic placed,
      long term) {
    this.broker = broker;
    this.partition = partition;
    this.fetchers = fetchers;
    this.placed = placed;
    this.term = term;
    raftGroupId = partition.raftGroupId();
    notBeforeNanos = broker.nanoTime();
  }

  TopicImage topic() {
    return placed.topic();
  }

  int number() {
    return placed.partition().partition();
  }

  private boolean needsSwitch() {
    return topic().originOf(number()).getRevision() > partition.mirrorState().getRevision();
  }

  @Override
  public void turn(GroupView view) {
    placed = Objects.requireNonNullElse(broker.image().partitionOf(raftGroupId), placed);
    if (needsSwitch() && plan != null) {
      restart(0);
    }
    if (plan == null && pendingSteps == 0 && hasWork() && isDue()) {
      pendingSteps++;
      Async.onTimer(
          broker,
          partition.confirmLeader().thenCompose(this::stateOf),
          state -> {
            pendingSteps--;
            if (state.isRefused()) {
              failed(state.error());
            } else if (!isClosed) {
              begin(state.value());
            }
          });
    }
  }

  /**
   * An adoption, a restore or an unsafe recovery leaves a log that the applied state does not
   * describe.
   */
  private CompletableFuture<MirrorState> stateOf(GroupView view) {
    MirrorState applied = partition.mirrorState();
    long end = view.highWatermark();
    if (applied.getOn() && applied.getCopiedOffset() == end) {
      return CompletableFuture.completedFuture(applied);
    }
    return partition.read(
        broker.readPool(),
        () -> {
          var state =
              applied.toBuilder()
                  .setCopiedOffset(end)
                  .clearLastOffset()
                  .clearLastDigest()
                  .clearCaughtUpMs();
          RecordPrint last =
              end > view.logStartOffset() ? LocalBatches.printFrom(partition, view, end - 1) : null;
          if (last != null) {
            state.setLastOffset(last.offset()).setLastDigest(last.digest());
            if (!applied.getOn()) {
              state.setCaughtUpMs(upToDateMs(applied, view));
            }
          }
          return state.build();
        });
  }

  /** An adopted log has lagged since its last write, and may have missed tombstones. Blocks. */
  private long upToDateMs(MirrorState applied, GroupView view) {
    return applied.getWriteOffset() == view.highWatermark() && applied.getCaughtUpMs() > 0
        ? applied.getCaughtUpMs()
        : partition.batches().log(view).batches().at(view.highWatermark() - 1).appendTimeMs();
  }

  private void begin(MirrorState state) {
    MirrorOrigin origin = topic().origin();
    committed = CompletableFuture.completedFuture(Decision.Ok.OK);
    if (!needsSwitch()) {
      plan = new FetchPlan(state);
      caughtUpMs = Math.max(caughtUpMs, state.getCaughtUpMs());
      fetchers.follow(this);
      return;
    }
    MirrorState seen =
        state.toBuilder()
            .setSourceEndOffset(Math.max(sourceEnd, state.getSourceEndOffset()))
            .setSeenMs(Math.max(seenMs, state.getSeenMs()))
            .build();
    append(
        List.of(
            origin.getPromoted()
                ? MirrorEntry.switchOff(seen, origin)
                : MirrorEntry.switchOn(state, origin)),
        () -> {
          sourceEnd = 0;
          seenMs = 0;
          caughtUpMs = 0;
          note = MirrorNote.getDefaultInstance();
        });
  }

  @Override
  public boolean hasWork() {
    return needsSwitch() || partition.mirrorState().getOn();
  }

  @Override
  public void close() {
    isClosed = true;
    restart(0);
    fetchers.closed(this);
  }

  private boolean isDue() {
    return broker.nanoTime() - notBeforeNanos >= 0;
  }

  /** Whether the next fetch waits for a commit. */
  boolean isCommitting() {
    return pendingSteps >= PENDING_STEPS_MAX;
  }

  boolean mayFetch() {
    return plan != null && !isFetching && isDue();
  }

  /** Lends the plan to one fetch. The duty does not touch it before {@link #endFetch}. */
  FetchPlan beginFetch() {
    isFetching = true;
    Objects.requireNonNull(plan).noteEqual(equalPages.provenEnd());
    return plan;
  }

  /** Appends a step's entries, unless the plan was dropped meanwhile. */
  void endFetch(FetchPlan lent, Decision<FetchPlan.Step> taken) {
    isFetching = false;
    if (!lent.equals(plan)) {
      return;
    }
    if (taken.isRefused()) {
      failed(taken.error());
      return;
    }
    FetchPlan.Step step = taken.value();
    MirrorState state = step.state();
    if (MirrorCode.stops(step.note()) && !step.note().getCode().equals(note.getCode())) {
      LOG.warn(
          "The mirror of {}/{} has stopped: {}",
          topic().name(),
          number(),
          step.note().getMessage());
    }
    note = step.note();
    isVerified = step.isVerified();
    sourceEnd = Math.max(sourceEnd, state.getSourceEndOffset());
    seenMs = state.getSeenMs();
    pause(step.pauseMs());
    if (!step.entries().isEmpty()) {
      append(step.entries(), () -> caughtUpMs = Math.max(caughtUpMs, state.getCaughtUpMs()));
    } else if (pendingSteps == 0) {
      caughtUpMs = Math.max(caughtUpMs, state.getCaughtUpMs());
    }
  }

  private void append(List<MirrorEntry> entries, Runnable onCommit) {
    long bytes = entries.stream().mapToLong(MirrorEntry::recordBytes).sum();
    long records = entries.stream().mapToLong(MirrorEntry::count).sum();
    pendingSteps++;
    fetchers.hold(bytes);
    CompletableFuture<Decision.Ok> all =
        Async.all(
                entries.stream()
                    .map(entry -> partition.append(entry, term, topic().topicId()))
                    .toList())
            .thenCombine(committed, (these, earlier) -> Decision.Ok.OK);
    committed = all;
    Async.onTimer(
        broker,
        all,
        outcome -> {
          pendingSteps--;
          if (outcome.isRefused()) {
            failed(outcome.error());
          } else {
            onCommit.run();
            fetchers.count(topic(), records, bytes);
          }
          fetchers.release(bytes);
        });
  }

  private void failed(BrokerError error) {
    note =
        MirrorCode.NOT_STORED.note(
            partition.hasOpenTransactions()
                ? "it waits for a transaction that is open here"
                : error.message());
    restart(RETRY_MS);
  }

  private void restart(long pauseMs) {
    plan = null;
    isVerified = false;
    pause(pauseMs);
    fetchers.unfollow(this);
  }

  private void pause(long millis) {
    notBeforeNanos = broker.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** The applied state, and what only this leader knows. */
  MirrorReport report() {
    MirrorState.Builder state = partition.mirrorState().toBuilder();
    GroupView view = partition.view();
    state.setStartOffset(
        Math.max(Math.abs(state.getStartOffset()), view == null ? 0 : view.logStartOffset()));
    var report =
        MirrorReport.newBuilder()
            .setGroupId(raftGroupId)
            .setTerm(term)
            .setState(state)
            .setVerified(isVerified)
            .setClearsTombstoneRisk(true)
            .setWasCompacted(
                topic().isMirrored()
                    && !TopicCompaction.isOn(topic().config())
                    && partition.segments().list().thinnedBefore() > state.getStartOffset())
            .setNote(note);
    return (caughtUpMs == 0
            ? report
            : report.setLagMs(Math.max(0, broker.wallMillis() - caughtUpMs)))
        .build();
  }
}
