// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.mirror.MirrorTable;
import dev.almadia.broker.partition.core.queue.QueueTable;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.partition.core.retention.LogGrowth;
import dev.almadia.broker.partition.core.segment.SegmentTable;
import dev.almadia.broker.partition.core.transaction.KafkaTransactionTable;
import dev.almadia.broker.partition.core.transaction.PendingStaging;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.PartitionMemoryState;
import dev.almadia.internal.v1.ProducerDeletion;
import dev.almadia.internal.v1.QueueStep;
import dev.almadia.internal.v1.Release;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.StateEviction;
import dev.almadia.internal.v1.StateOwners;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The state machine of a partition. It derives producers, record ids, transactions, segments,
 * queues, log time and log size from the log. One instance per opened replica. Shard thread only.
 */
public final class PartitionMachine implements StateMachine {
  private final Consumer<GroupView> views;
  private final KafkaTransactionTable kafka = new KafkaTransactionTable();
  private final PartitionProducers producers =
      new PartitionProducers(FrozenLimits.TRANSIENT_PRODUCERS_MAX, id -> kafka.openOf(id) != null);
  private final PartitionRecordIds recordIds = new PartitionRecordIds();

  private final StagedTable staged = new StagedTable();
  private final PendingStaging pendingStaging = new PendingStaging(staged);
  private final GrowthSeals seals = new GrowthSeals();
  private final SegmentTable segments = new SegmentTable();
  private final QueueTable queues = new QueueTable();
  private final MirrorTable mirror = new MirrorTable();
  private final LogGrowth growth;
  private Consumer<Entry> entryListener = entry -> {};
  private StateOwners owners = StateOwners.getDefaultInstance();
  private Runnable memoryListener = () -> {};

  // Written by the shard thread, read by whoever counts.
  private volatile int producerCount;
  private volatile int recordIdCount;
  private volatile long loggedBytes;
  private volatile long appliedIndex;

  // Written after all that an entry changes.
  private volatile long appliedEnd;

  /**
   * Creates an empty machine.
   *
   * @param views receives each new view
   * @param steadyTime whether the clock has run without a jump for a long time; see {@link
   *     LogGrowth}
   */
  public PartitionMachine(Consumer<GroupView> views, BooleanSupplier steadyTime) {
    this.views = views;
    this.growth = new LogGrowth(steadyTime);
  }

  /** The listener runs whenever the owners or their bytes may have changed. */
  public void onMemoryChange(Runnable listener) {
    memoryListener = listener;
  }

  /** The listener gets each entry after it was applied. */
  public void onApplied(Consumer<Entry> listener) {
    entryListener = listener;
  }

  public StateOwners owners() {
    return owners;
  }

  /** The heap of producers and record ids. */
  public long producerBytes() {
    return producers.table().heapBytes()
        + seals.heapBytes()
        + recordIds.heapBytes(staged.recordIds());
  }

  /** The heap of both kinds of transactions. */
  public long transactionBytes() {
    return staged.heapBytes() + kafka.heapBytes();
  }

  PartitionMemoryState memoryState() {
    PartitionMemoryState.Builder state = producers.table().memoryState();
    return (owners.getSerializedSize() == 0 ? state : state.setOwners(owners)).build();
  }

  /** The producers; shard thread only. */
  public PartitionProducers producers() {
    return producers;
  }

  /** How many producers it knows. Any thread. */
  public int producerCount() {
    return producerCount;
  }

  /** How many ids of records it remembers. Any thread. */
  public int recordIdCount() {
    return recordIdCount;
  }

  /** The ids of records; shard thread only. */
  public PartitionRecordIds recordIds() {
    return recordIds;
  }

  /** The clock and the size of the log; shard thread only. */
  public LogGrowth growth() {
    return growth;
  }

  /** Bytes of all applied batches since the partition's beginning. Any thread. */
  public long loggedBytes() {
    return loggedBytes;
  }

  /** The last entry that was applied since the last restore; 0 if there is none. Any thread. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** The seals of a topic that has grown; shard thread only. */
  public GrowthSeals seals() {
    return seals;
  }

  /** The applied state of transactions. */
  public StagedTable staged() {
    return staged;
  }

  /** The leader's unapplied entries about transactions; shard thread only. */
  public PendingStaging pendingStaging() {
    return pendingStaging;
  }

  /** The applied state of Kafka's transactions. */
  public KafkaTransactionTable kafka() {
    return kafka;
  }

  /** The offset after the applied entries of a view. Any thread. */
  public long appliedEnd(GroupView view) {
    return view.appliedIndex() >= view.commitIndex()
        ? view.highWatermark()
        : Math.min(view.highWatermark(), appliedEnd);
  }

  /** Kafka's last stable offset: the fate of all earlier records is known. Any thread. */
  public long stableEnd(GroupView view) {
    return Math.max(view.logStartOffset(), Math.min(appliedEnd(view), kafka.firstOpenOffset()));
  }

  /** Whether an applied transaction of either kind has not ended. Any thread. */
  public boolean hasOpenTransactions() {
    return kafka.firstOpenOffset() != Long.MAX_VALUE || staged.summary().entries() > 0;
  }

  public MirrorTable mirror() {
    return mirror;
  }

  public QueueTable queues() {
    return queues;
  }

  public SegmentTable segments() {
    return segments;
  }

  @Override
  public long firstOffset(long logStartOffset) {
    return Math.max(staged.readFrom(), segments.firstOffset(logStartOffset));
  }

  @Override
  public long checkpointIndexMin() {
    return segments.firstChangeIndex();
  }

  @Override
  public boolean isComplete(int replicaId, long term) {
    return segments.isComplete(replicaId, term);
  }

  @Override
  public boolean hasCopied(int replicaId, long term) {
    return segments.hasCopied(replicaId, term);
  }

  // hot path
  @Override
  public void apply(Entry entry) {
    staged.reached(entry);
    segments.reached(entry);
    kafka.reached(entry);
    queues.reached(entry.index(), entry.nextOffset());
    switch (entry.kind()) {
      case CONTROL -> {
        applyControl(entry, controlOf(entry));
        memoryListener.run();
      }
      case STAGED -> {
        staged.stage(entry);
        memoryListener.run();
      }
      case DATA -> {
        StoredBatches.Marks marks = StoredBatches.marks(entry.payload());
        growth.applied(marks, entry.payload().length);
        if (marks.stamped()) {
          applyStamps(entry);
          memoryListener.run();
        }
        loggedBytes = growth.appliedBytes();
      }
      case LOST -> {
        kafka.allowGaps();
        queues.allowGaps();
      }
      default -> {}
    }
    appliedIndex = entry.index();
    entryListener.accept(entry);
    appliedEnd = entry.nextOffset();
  }

  private void applyControl(Entry entry, PartitionControl control) {
    switch (control.getContentCase()) {
      case PRODUCER_OPENING -> {
        ProducerEpochEntry opening = ProducerEpochEntry.of(control.getProducerOpening());
        producers.applyOpening(
            entry.term(), opening.producerId(), opening.epoch(), opening.session());
        producerCount = producers.size();
      }
      case SKIPPED_SEQUENCES -> {
        ProducerStamp stamp =
            ProducerStamps.decode(ByteSlice.of(control.getSkippedSequences().toByteArray()));
        producers.apply(entry.term(), stamp, entry.nextOffset(), 0);
        producerCount = producers.size();
      }
      case SEAL -> seals.apply(control.getSeal(), entry.nextOffset(), producers);
      case DROP -> {
        growth.dropped(staged.drop(control.getDrop()));
        queues.drop(control.getDrop());
      }
      case READ_FROM -> {
        staged.trim(control.getReadFrom());
        segments.trim(control.getReadFrom());
      }
      case SEGMENTS -> applyChange(PartitionCheckpoint.known(control.getSegments()), entry);
      case MIRROR -> applyMirror(control.getMirror());
      case OWNERS -> owners = PartitionCheckpoint.known(control.getOwners());
      case EVICTION -> evict(PartitionCheckpoint.known(control.getEviction()));
      case DELETION -> delete(PartitionCheckpoint.known(control.getDeletion()));
      case CLOSE -> staged.close(control.getClose());
      case RELEASE -> {
        staged.release(control.getRelease());
        queues.release(control.getRelease());
        growth.dropped(control.getRelease().getStagedBytes());
      }
      case QUEUES -> {
        // These entries do not count toward the log's size, or retries could push records out.
        queues.apply(control.getQueues());
        for (QueueStep step : control.getQueues().getStepsList()) {
          step.getHoldersList().forEach(handle -> staged.hold(handle, entry));
        }
      }
      case CONTENT_NOT_SET -> throw new IllegalStateException("a control entry without content");
    }
    kafka.forgetBefore(Math.max(staged.readFrom(), segments.list().endOffset()));
    loggedBytes = growth.appliedBytes();
  }

  /**
   * Parses a control entry.
   *
   * @throws NewerVersionException if its content is unknown: skipping it could admit what it fences
   * @throws IllegalStateException if it is malformed: the checksum held, so its leader had a defect
   */
  static PartitionControl controlOf(Entry entry) {
    try {
      PartitionControl control = PartitionControl.parseFrom(entry.payload());
      if (!control.getUnknownFields().isEmpty()) {
        throw new NewerVersionException(
            "a control entry with content " + control.getUnknownFields().asMap().keySet());
      }
      return control;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("not a control entry: " + e.getMessage(), e);
    }
  }

  private void delete(ProducerDeletion deletion) {
    producers.table().delete(deletion.getProducerIdsList());
    seals.forget(deletion.getProducerIdsList());
    producerCount = producers.size();
  }

  private void evict(StateEviction eviction) {
    producers.table().evict(eviction);
    producerCount = producers.size();
    if (eviction.getIdsExpiredMs() > 0) {
      recordIds.evict(eviction.getIdsExpiredMs());
      recordIdCount = recordIds.size();
    }
    if (eviction.getOutcomesTimeMs() > 0) {
      staged.evictOutcomes(eviction.getOutcomesTimeMs());
    }
    if (eviction.getMarkers()) {
      kafka.markers().evict();
    }
  }

  private void applyMirror(MirrorState state) {
    if (state.getStartOffset() > staged.readFrom()) {
      staged.trim(state.getStartOffset());
      segments.trim(state.getStartOffset());
    }
    mirror.apply(PartitionCheckpoint.known(state));
  }

  private void applyStamps(Entry entry) {
    StoredBatches.Stored batch = StoredBatches.read(entry.payload());
    MirrorStamp mirrored = batch.mirrored();
    if (mirrored != null) {
      // Its transactions are decided, and its producers belong to another cluster.
      applyMirror(mirrored.getState());
      return;
    }
    if (batch.transaction().isRelease()) {
      Release release = batch.transaction().release();
      staged.release(release);
      queues.release(release);
      growth.released(release.getStagedBytes());
    }
    if (KafkaBatches.isTransactional(batch) || KafkaBatches.isMarker(batch)) {
      applyKafka(entry.index(), batch);
    }
    if (batch.producer().length() > 0) {
      ProducerStamp stamp = ProducerStamps.decode(batch.producer());
      producers.apply(entry.term(), stamp, batch.firstOffset(), batch.appendTimeMs());
      producerCount = producers.size();
    }
    if (batch.recordIds().length() > 0) {
      RecordIdStamp stamp = RecordIdStamp.decode(batch.recordIds());
      recordIds.apply(entry.term(), stamp, batch.firstOffset(), batch.appendTimeMs());
      recordIdCount = recordIds.size();
    }
  }

  private void applyKafka(long index, StoredBatches.Stored batch) {
    if (!kafka.isUsed()) {
      // From now on each trim is an entry, at which all replicas forget the same ranges.
      staged.trim(0);
    }
    if (KafkaBatches.isTransactional(batch)) {
      kafka.add(index, batch);
      return;
    }
    long offset = batch.firstOffset();
    for (DecisionPart part : batch.transaction().stamp().getMarkersList()) {
      KafkaMarker marker = part.getMarker();
      kafka.abortOther(marker.getProducerId(), part.getId(), offset);
      kafka.end(index, marker, offset++);
      producers.applyMarker(marker.getProducerId(), marker.getEpoch(), batch.appendTimeMs());
      // One entry of a coordinator may have decided several transactions.
      if (part.getDecisionTerm() > 0 && !staged.isReleased(part)) {
        staged.release(Release.newBuilder().addParts(part).build());
      }
    }
    producerCount = producers.size();
  }

  @Override
  public byte[] checkpoint() {
    return PartitionCheckpoint.join(this);
  }

  @Override
  public boolean canRestore(byte[] state) {
    PartitionCheckpoint parts = PartitionCheckpoint.of(state);
    return parts != null
        && PartitionProducers.canRestore(parts.producers())
        && PartitionRecordIds.canRestore(state, parts.recordIdsStart());
  }

  @Override
  public void restore(byte[] state) {
    PartitionCheckpoint parts = PartitionCheckpoint.of(state);
    if (parts == null) {
      throw new IllegalStateException("no state of a partition in " + state.length + " bytes");
    }
    seals.restore(parts.seals());
    segments.restore(parts.segments());
    kafka.restore(parts.kafka());
    queues.restore(parts.queues());
    mirror.apply(parts.mirror());
    appliedEnd = 0;
    appliedIndex = 0;
    owners = parts.memory().getOwners();
    producers.restore(parts.producers(), parts.memory());
    staged.restore(parts.staging());
    recordIds.restore(state, parts.recordIdsStart());
    growth.restore(parts.timeMs(), parts.logBytes());
    loggedBytes = growth.appliedBytes();
    producerCount = producers.size();
    recordIdCount = recordIds.size();
    memoryListener.run();
  }

  @Override
  public void viewChanged(GroupView view) {
    if (view.role() != Role.LEADER) {
      producers.clearPending();
      recordIds.clearPending();
    }
    views.accept(view);
  }

  private void applyChange(SegmentChange change, Entry entry) {
    long endOffset = segments.list().endOffset();
    if (queues.hasGaps()) {
      segments.trimFor(change);
    }
    segments.change(change, entry, staged.readFrom());
    if (segments.list().endOffset() > endOffset) {
      queues.rolled(change.getQueueBytes());
    }
    if (change.hasAdoption()) {
      growth.restore(
          change.getAdoption().getSegmentsList().stream()
              .mapToLong(Segment::getLastAppendMs)
              .reduce(growth.appliedTimeMs(), Math::max),
          change.getEndBytes());
    }
  }
}
