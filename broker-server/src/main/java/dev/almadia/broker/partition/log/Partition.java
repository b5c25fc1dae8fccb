// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.mirror.MirrorEntry;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.segment.KeyDigest;
import dev.almadia.broker.partition.tier.NotLoaded;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.LongPoll;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.DeleteInPartitionsRequest;
import dev.almadia.internal.v1.KnownProducers;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.OpenInPartitionsRequest;
import dev.almadia.internal.v1.PartitionDeletion;
import dev.almadia.internal.v1.PartitionOpening;
import dev.almadia.internal.v1.PartitionToSeal;
import dev.almadia.internal.v1.SealPartitionsRequest;
import dev.almadia.internal.v1.SealedPartition;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local replica of one partition. Every read, write and trim of its log goes through this
 * class.
 *
 * <p>A {@link GroupView} holds the partition's bounds and leadership at one moment. A caller takes
 * one from {@link #view} or {@link #confirmLeader}, and passes it to the methods that read. Those
 * marked "blocks" may use the store, so they must run in {@link #read}. They throw a {@link
 * StoreException}: NOT_FOUND if the log was trimmed since the view. Any thread may call the others.
 */
public final class Partition {
  private static final Logger LOG = LoggerFactory.getLogger(Partition.class);

  private static final long HIDDEN_PAGE_BYTES = 16 << 10;

  /** A report waits this long for the object store. Its caller waits two seconds. */
  private static final long REFINE_MS = 1000;

  /** Fewer aborted ranges are not worth a segment, even if memory is short. */
  private static final int ROLLED_ABORTS_MIN = 32;

  final PartitionMachine machine;
  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final long raftGroupId;
  private final LogReader reader;
  private final UnreadableEntries unreadable;
  private final BatchLookup batches;
  private final LogHead head;
  private final TrimSearch trimSearch;
  private final LogTrims trims;
  private final TrimmedSpace space;
  private final PartitionSegments segments;
  private final KeyLookup keys;
  private final PartitionMemory memory;
  private final PartitionQueues queues;
  private final AppliedEntries applied;

  // The logged bytes when the rules for open segments last judged the log, and that time.
  private long judgedBytes;
  private long judgedNanos;

  Partition(LocalPartitions shared, long raftGroupId, PartitionMachine machine) {
    this.shared = shared;
    this.broker = shared.broker;
    this.raftGroupId = raftGroupId;
    this.machine = machine;
    this.segments = new PartitionSegments(shared, raftGroupId, machine.segments());
    this.unreadable = new UnreadableEntries(shared, raftGroupId);
    this.reader = new LogReader(shared, raftGroupId, machine, segments, unreadable);
    this.batches = new BatchLookup(shared, raftGroupId, machine, segments, unreadable);
    this.head = new LogHead(broker, machine, segments, batches);
    this.trimSearch = new TrimSearch(shared, machine, segments, batches, head);
    this.trims = new LogTrims(shared, raftGroupId, machine, batches, head);
    this.space = new TrimmedSpace(shared, raftGroupId, batches, head, segments);
    this.queues = new PartitionQueues(shared, raftGroupId, machine.queues());
    this.memory = new PartitionMemory(shared, raftGroupId);
    this.applied = new AppliedEntries(shared.segments().applied(), raftGroupId);
    this.keys = new KeyLookup(this, reader, shared.segments());
    this.judgedNanos = broker.nanoTime();
  }

  public long raftGroupId() {
    return raftGroupId;
  }

  public TrimmedSpace space() {
    return space;
  }

  /**
   * The latest view, which lags by up to one turn of the shard; null if the replica does not run.
   */
  public @Nullable GroupView view() {
    return broker.raft().view(raftGroupId);
  }

  /**
   * A view that includes everything acknowledged before the call. It fails with NO_LEADER unless
   * this replica leads.
   */
  public CompletableFuture<GroupView> confirmLeader() {
    MetadataImage.PartitionOfTopic restoring = restoring();
    return restoring != null
        ? Async.refused(
            TopicErrors.restoring(restoring.topic().name(), restoring.partition().partition()))
        : LeaderReads.read(broker, raftGroupId, view -> view);
  }

  /**
   * The partition while this replica has not applied its whole restore; otherwise null. It serves
   * nothing until then.
   */
  public MetadataImage.@Nullable PartitionOfTopic restoring() {
    MetadataImage.PartitionOfTopic placed =
        segments.list().state().getRestore().getLast()
            ? null
            : broker.image().partitionOf(raftGroupId);
    return placed != null
            && TopicTiering.adopts(placed.topic().config(), placed.partition().partition())
        ? placed
        : null;
  }

  /** The end for readers of committed records: before the oldest open Kafka transaction. */
  public long stableEnd(GroupView view) {
    return machine.stableEnd(view);
  }

  /** The end of the entries that this replica has applied. */
  public long appliedEnd(GroupView view) {
    return machine.appliedEnd(view);
  }

  /** The offsets from the oldest open Kafka transaction to the end of the log. */
  public long unstableOffsets(GroupView view) {
    return Math.max(
        0,
        view.highWatermark() - Math.max(view.logStartOffset(), machine.kafka().firstOpenOffset()));
  }

  /**
   * Runs a step once, when a view meets the condition, time is up, or the call ends. The step must
   * not block.
   */
  public void await(Predicate<GroupView> condition, Deadline until, Context call, Runnable next) {
    LongPoll.await(broker, raftGroupId, condition, until, call, next);
  }

  /**
   * Runs work that blocks on the read pool or one of its lanes. The work runs again after each wait
   * for the object store.
   */
  public <T> CompletableFuture<T> read(ReadPool pool, Supplier<T> work) {
    return read(pool, work, broker.nanoTime());
  }

  private <T> CompletableFuture<T> read(ReadPool pool, Supplier<T> work, long startNanos) {
    return readOnce(pool, work)
        .exceptionallyCompose(thrown -> {
          if (!(Statuses.unwrap(thrown) instanceof NotLoaded waiting)) {
            return CompletableFuture.failedFuture(thrown);
          }
          return shared
              .segments()
              .ranges
              .await(waiting, startNanos)
              .thenCompose(isInTime ->
                  isInTime ? read(pool, work, startNanos) : Async.refused(stillLoading()));
        });
  }

  /** A slow link is no failure of the store, so callers simply try again. */
  private BrokerError stillLoading() {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    return known == null
        ? LeaderReads.noLeader(broker, raftGroupId)
        : BrokerError.of(
            ErrorReason.ERROR_REASON_SEGMENT_PENDING,
            "The records are still arriving from the object store, whose link is slow; try again",
            "topic",
            known.topic().name(),
            "partition",
            known.partition().partition());
  }

  private <T> CompletableFuture<T> readOnce(ReadPool pool, Supplier<T> work) {
    return pool.supply(() -> {
      try {
        return work.get();
      } catch (StoreException e) {
        throw new BrokerException(errorOf(e));
      }
    });
  }

  /**
   * Replaces a report's estimate by a figure that needs the object store. Reports matter most while
   * that fails, so the estimate stands if the store does not answer soon.
   */
  public <T> CompletableFuture<T> refine(ReadPool pool, T estimate, Supplier<T> exact) {
    return Async.orElse(read(pool, exact), estimate)
        .applyToEither(Async.pause(broker, REFINE_MS).thenApply(over -> estimate), best -> best);
  }

  /** The client's error for a failed read of the store. Blocks if an entry is damaged. */
  public BrokerError errorOf(StoreException failure) {
    // The damage was logged when it was reported; retrying readers would flood the log.
    LOG.debug("Raft group {} cannot be read", raftGroupId, failure);
    if (failure.reason() == StoreException.Reason.INACCESSIBLE) {
      // Raft marks nothing, and logs the reason at a bounded rate.
      broker.raft().report(raftGroupId, failure);
    }
    GroupView view = view();
    if (view != null && UnreadableEntries.isDamage(failure)) {
      long index = failure.index();
      return unreadable.errorOf(failure, view, unreadable.offsetBefore(view, index), index).error();
    }
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    return known == null
        ? LeaderReads.noLeader(broker, raftGroupId)
        : StoreFailures.errorOf(
            failure, known.topic().name(), known.partition().partition(), broker.brokerId());
  }

  /**
   * Passes the committed batches of a range to a sink. Blocks. It finds no records if a filter or
   * compaction has removed them all.
   *
   * @param range starts at the log start or later, and below the high watermark
   */
  public Scan scan(GroupView view, Scan.Range range, Scan.Sink sink) {
    return segments.withList(list -> reader.scan(view, list, range, sink));
  }

  /** As {@link #scan}, into pooled memory. The caller owns the scan's {@link Scan#buffers}. */
  public Scan scanPooled(GroupView view, Scan.Range range, Scan.Sink sink) {
    Scan scan =
        segments.withList(list -> reader.scan(view, list, range, sink, shared.newBuffers()));
    scan.shrink();
    return scan;
  }

  /** Scans only the tail cache, and converts nothing. Returns null if that gives no batch. */
  public @Nullable Scan scanCached(GroupView view, Scan.Range range, Scan.Sink sink) {
    return reader.scanMemory(view, range, sink, this::cached);
  }

  /** As {@link #scanCached}, and it also finds the entries that wait for the open segment. */
  public @Nullable Scan scanApplied(GroupView view, Scan.Range range, Scan.Sink sink) {
    return reader.scanMemory(
        view,
        range,
        sink,
        (from, to, bytesMax) -> {
          List<Entry> waiting = applied.from(from, bytesMax);
          return waiting.isEmpty() ? cached(from, to, bytesMax) : waiting;
        });
  }

  private List<Entry> cached(long fromIndex, long toIndex, long bytesMax) {
    return broker.raft().cached(raftGroupId, fromIndex, bytesMax);
  }

  /**
   * The offset of the first record at or after a time; the high watermark if there is none. Blocks.
   */
  public long offsetOfTime(GroupView view, long timestampMs) {
    return segments.withList(list -> reader.offsetOfTime(view, list, timestampMs));
  }

  /** The newest record of a key, as a plain batch of one record. */
  public record Latest(StoredBatches.Stored batch, boolean isTombstone) {}

  /** The newest record or tombstone of a key; null if there is none. Blocks. */
  public @Nullable Latest latest(ByteString key) {
    KeyDigest digest = KeyDigest.of(key.asReadOnlyByteBuffer());
    return segments.withList(list -> Optional.ofNullable(keys.latest(list, digest))).orElse(null);
  }

  /**
   * After {@link #latest}: how many records from an offset on it lacked, because they were given
   * up.
   */
  public long lostFrom(long offset) {
    return keys.lostFrom(segments.list(), offset);
  }

  /** The highest timestamp that was ever committed, even if its record was trimmed. Blocks. */
  public long highestTimestampMs(GroupView view) {
    // The log's headers do not know the records of a restore.
    return segments.list().segments().stream()
        .mapToLong(Segment::getHighestTimestampMs)
        .reduce(reader.committedHeader(view, view.commitIndex()).maxTimestampMs(), Math::max);
  }

  /** The first offset of a term above this one; the high watermark if there is none. Blocks. */
  public long endOfTerm(GroupView view, long term) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(raftGroupId);
    // The terms before a restore in place end with the restored records, whatever was rolled since.
    boolean isRestored =
        placed != null
            && term > 0
            && term
                < TopicTiering.restoreInPlace(
                        placed.topic().config(), placed.partition().partition())
                    .getStartTerm();
    return isRestored
        ? Math.max(view.logStartOffset(), segments.list().state().getRestore().getEndOffset())
        : segments.withList(list -> reader.endOfTerm(view, list, term));
  }

  /**
   * The first offset from this one on that is neither aborted nor a marker, or the stable end. A
   * long search stops early. Blocks.
   */
  public long firstVisible(GroupView view, long offset) {
    if (!(machine.kafka().isUsed() || machine.mirror().isUsed()) || offset >= stableEnd(view)) {
      return offset;
    }
    Scan.Sink hiding =
        (batch, scan) -> {
          if (!scan.maybeHide(batch)) {
            scan.add(ByteString.EMPTY, 0);
            scan.stop();
          }
        };
    return scan(view, new Scan.Range(offset, 0, HIDDEN_PAGE_BYTES).until(stableEnd(view)), hiding)
        .nextOffset();
  }

  /** Measures the records from an offset on, which must be readable. Blocks. */
  public Backlog backlog(GroupView view, long offset) {
    return backlog(view, offset, true);
  }

  /** As {@link #backlog}, but it reads no object. It is exact unless the offset is only in one. */
  public Backlog estimatedBacklog(GroupView view, long offset) {
    return backlog(view, offset, false);
  }

  private Backlog backlog(GroupView view, long offset, boolean mayLoad) {
    return segments.withList(list ->
        Backlog.of(
            offset >= list.endOffset()
                ? Backlog.batchAt(view, offset, reader, batches)
                : segments.batchAt(list, offset, segment -> mayLoad),
            offset,
            loggedBytes()));
  }

  /** The bytes of the batches that are kept, as retention counts them. Blocks. */
  public long sizeBytes(GroupView view) {
    return head.keptBytes(view);
  }

  /** The bytes of all batches that were applied since the partition's beginning. */
  public long loggedBytes() {
    return machine.loggedBytes();
  }

  /** The index up to which {@link #loggedBytes} counts. The view may be a shard's turn older. */
  public long loggedIndex(GroupView view) {
    return Math.max(view.appliedIndex(), machine.appliedIndex());
  }

  /** The bytes logged since the last segment and the last verdict. Thread of the segments only. */
  public long unjudgedBytes() {
    return loggedBytes() - Math.max(judgedBytes, segments.list().state().getEndBytes());
  }

  /** The time since the last verdict, or since the replica was opened. */
  public long unjudgedMs() {
    return TimeUnit.NANOSECONDS.toMillis(broker.nanoTime() - judgedNanos);
  }

  /** Notes a verdict on the log up to these logged bytes. Thread of the segments only. */
  public void setJudged(long loggedBytes) {
    judgedBytes = loggedBytes;
    judgedNanos = broker.nanoTime();
  }

  /** See {@link dev.almadia.raft.store.LogStore#packedBytes}. */
  public long packedBytes() {
    return shared.parts.store().packedBytes(raftGroupId);
  }

  public AppliedEntries applied() {
    return applied;
  }

  public UnreadableEntries unreadable() {
    return unreadable;
  }

  public PartitionQueues queues() {
    return queues;
  }

  public PartitionMemory memory() {
    return memory;
  }

  public PartitionSegments segments() {
    return segments;
  }

  /** Whether look-ups of keys want the log rolled, because its keys do not fit into memory. */
  public boolean needsRoll() {
    return keys.needsRoll();
  }

  /**
   * Whether the log should roll, so that it can forget its aborted ranges or the entries of its
   * queues.
   */
  public boolean needsCut() {
    int aborted = machine.kafka().aborted().size();
    return aborted >= shared.segments().limits().abortedMax() / 2
        || (aborted >= ROLLED_ABORTS_MIN && memory.isShortOfTransactions())
        || hasManyQueueEntries();
  }

  /** The bytes of the queue entries that no roll has passed. */
  public long queueBytes() {
    return machine.queues().unrolledBytes();
  }

  /** A roll writes the records again, so it waits until it frees at least half as many bytes. */
  private boolean hasManyQueueEntries() {
    long queueBytes = queueBytes();
    GroupView view = queueBytes < shared.segments().limits().bytes() / 8 ? null : view();
    LoggedBatch first = view == null ? null : head.knownFirst(view);
    return first != null
        && 2 * queueBytes
            >= loggedBytes() - Math.max(first.startBytes(), segments.list().state().getEndBytes());
  }

  public BatchLookup batches() {
    return batches;
  }

  public LogHead head() {
    return head;
  }

  public TrimSearch trimSearch() {
    return trimSearch;
  }

  public LogTrims trims() {
    return trims;
  }

  /**
   * Validates a batch and appends it, if this replica leads. It gets its offset in {@link
   * BatchProposal#draft}.
   */
  public CompletableFuture<AppendOutcome> append(Append append) {
    BatchProposal proposal = new BatchProposal(shared, raftGroupId, append, memory);
    broker.raft().propose(raftGroupId, proposal);
    return proposal.outcome;
  }

  /** The applied state of the partition's mirror; empty if it never had one. */
  public MirrorState mirrorState() {
    return machine.mirror().state();
  }

  /** Whether a transaction of either kind has records here and has not ended. */
  public boolean hasOpenTransactions() {
    return machine.hasOpenTransactions();
  }

  /**
   * Appends a mirror's entry, if this replica leads in this term and the entry continues the log.
   */
  public CompletableFuture<Decision.Ok> append(MirrorEntry entry, long term, long topicId) {
    var proposal = new MirrorProposal(broker, raftGroupId, entry, term, topicId);
    broker.raft().propose(raftGroupId, proposal);
    return proposal.done;
  }

  /** Frees the memory of a replica that is closed. */
  void closed() {
    keys.forget();
    applied.setOn(false);
    memory.close();
  }

  /** Opens an epoch of a producer. An answer without content asks for another try. */
  public CompletableFuture<PartitionOpening> openProducer(
      String topic, int partition, OpenInPartitionsRequest request) {
    var proposal =
        new ProducerEpochProposal(topic, partition, request, shared.limits.producersMax(), memory);
    broker.raft().propose(raftGroupId, proposal);
    return proposal.reply;
  }

  /** Reads the state of producers; linearizable. An answer without content asks for another try. */
  public CompletableFuture<KnownProducers> producers(
      int partition, ProducerStateQuery.Question question) {
    var query = new ProducerStateQuery(partition, question);
    broker.raft().propose(raftGroupId, query);
    return query.reply;
  }

  /** Deletes named producers, or only tells which ones it would delete. */
  public CompletableFuture<PartitionDeletion> deleteProducers(DeleteInPartitionsRequest request) {
    return new ProducerDeletionStep(request).start(shared, raftGroupId);
  }

  /** Seals the partition of a topic that has grown, and reports what it held before. */
  public CompletableFuture<SealedPartition> seal(
      TopicImage topic, SealPartitionsRequest request, PartitionToSeal asked) {
    var proposal = new SealProposal(shared, topic, request, asked);
    broker.raft().propose(raftGroupId, proposal);
    return proposal.reply;
  }
}
