// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.Codec;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.Record;
import dev.almadia.v1.WriteOutcome;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A batch from its first record until its acknowledgement or failure. Under the producer's lock,
 * except for {@link #make}, and for {@link #acknowledge} and {@link #fail}, which run once the
 * producer has released the batch.
 */
final class PendingBatch {
  /** Partition that all records go to; null if the server chooses. */
  final @Nullable Integer partition;

  /** When its first record was added, or when it was sealed in a transaction; System.nanoTime. */
  long createdNanos;

  /** The start of its linger, which leaves out a wait for room; System.nanoTime. */
  final long openedNanos = System.nanoTime();

  /** The transaction that it is staged for; null if none. */
  @Nullable Receipts transaction;

  private final List<Record> building = new ArrayList<>();
  private final List<SendFuture<Acknowledged>> futures = new ArrayList<>();
  private @Nullable OpaqueRecordBatch sealed;
  private @Nullable SendFuture<ProduceStreamAck> whole;
  private int wholeCount;
  private long bytes;
  private int setBytes;
  private int largestRecordBytes;

  private boolean hasKeyless;

  /** The places of the records that have an id; null if none has. Empty if it came ready made. */
  private @Nullable BitSet withIds;

  /** Number on the stream that it was last sent on. */
  long batchId;

  /** When it was last sent; System.nanoTime. Meaningless before. */
  long sentNanos;

  /** How often it was sent. */
  int sends;

  /** Whether an earlier attempt got no response, so the batch may be in the log. */
  boolean maybeApplied;

  /**
   * Whether its only attempt without a response came behind a batch that found the topic deleted.
   * If the topic is a new one by now, nothing is in doubt.
   */
  boolean outlivedTopic;

  /** Whether a broker has refused it once because the topic was missing. */
  boolean missedTopic;

  /** Sequence of its first record; 0 until an idempotent producer assigns it. */
  long firstSequence;

  /** Whether its outcome can no longer be determined. It must not be resent then. */
  boolean unsettled;

  /** The partition count that the producer routed it with; 0 if the caller chose the partition. */
  int routedAmong;

  /** The id of the topic that had this count; 0 if it was unknown. */
  long routedFor;

  /** Whether the producer did not choose the partition of some record. */
  boolean hasPlacedRecords;

  private final Codec codec;

  /** A broker's refusal of the records at these places; null if there was none. */
  private @Nullable AlmadiaException mismatch;

  private Set<Integer> mismatched = Set.of();

  // Written by one thread outside of the lock, read under it when that thread took it again.
  private volatile boolean made;
  private @Nullable RuntimeException problem;

  PendingBatch(@Nullable Integer partition, long createdNanos, Codec codec) {
    this.partition = partition;
    this.createdNanos = createdNanos;
    this.codec = codec;
  }

  /** A batch that came ready made; its future gets the acknowledgement as it is. */
  static PendingBatch ofReady(
      @Nullable Integer partition,
      PreparedBatch prepared,
      long sinceNanos,
      SendFuture<ProduceStreamAck> future) {
    OpaqueRecordBatch batch = prepared.opaque();
    PendingBatch made = new PendingBatch(partition, sinceNanos, Codec.CODEC_UNSPECIFIED);
    made.withIds = prepared.hasIds() ? new BitSet() : null;
    made.sealed = batch;
    made.made = true;
    made.bytes = Batches.bytesOf(batch);
    made.whole = future;
    made.wholeCount = batch.getRecordCount();
    return made;
  }

  /** Bytes of its serialized records, before compression unless it came ready made. */
  long bytes() {
    return bytes;
  }

  /** Bytes of its largest record; 0 if it came ready made. */
  long largestRecordBytes() {
    return largestRecordBytes;
  }

  /** Bytes of a set with only that record; 0 if it came ready made. */
  long largestSetBytes() {
    return whole == null ? BatchLimits.setBytes(largestRecordBytes) : 0;
  }

  /** Whether a record lacks a key; false if it came ready made. */
  boolean hasKeyless() {
    return hasKeyless;
  }

  boolean hasIds() {
    return withIds != null;
  }

  /** Whether its records may be routed anew, because the producer chose their partition. */
  boolean isReroutable() {
    return routedAmong > 0 && !hasPlacedRecords && !unsettled;
  }

  /** Its records as their callers gave them. Another thread may be in {@link #make}. */
  synchronized List<EarlyRecords.Early> unpack() {
    List<Record> records = sealed == null ? building : Batches.recordsOf(sealed);
    List<EarlyRecords.Early> given = new ArrayList<>();
    for (int i = 0; i < records.size(); i++) {
      long recordBytes = (long) records.get(i).getSerializedSize() + Producer.SET_FRAME_BYTES;
      given.add(
          new EarlyRecords.Early(records.get(i), null, recordBytes, createdNanos, futures.get(i)));
    }
    return given;
  }

  /** Notes the records that a SCHEMA_MISMATCH names, so that they fail alone. */
  void refuseRecords(AlmadiaException refusal) {
    String places = refusal.metadata().getOrDefault("records", "");
    mismatched =
        Arrays.stream(places.split(",", -1))
            .filter(place -> place.matches("[0-9]{1,9}"))
            .map(Integer::valueOf)
            .filter(place -> place < futures.size())
            .collect(Collectors.toSet());
    mismatch = mismatched.isEmpty() ? null : refusal;
  }

  /** Why a broker has refused some of its records; null if none has. */
  @Nullable AlmadiaException mismatch() {
    return mismatch;
  }

  /** Whether it can be sent as several batches. */
  boolean isDivisible() {
    return whole == null && futures.size() > 1;
  }

  /** Whether the broker may choose its partitions again, to find record ids after a growth. */
  boolean isByKey() {
    return routedAmong > 0 && !hasPlacedRecords && firstSequence == 0 && transaction == null;
  }

  /** Number of records. */
  int count() {
    return whole == null ? futures.size() : wholeCount;
  }

  /** Adds a record that takes so many bytes in the set. */
  void add(Record record, long recordBytes, SendFuture<Acknowledged> future) {
    int size = record.getSerializedSize();
    building.add(record);
    bytes += recordBytes;
    largestRecordBytes = Math.max(largestRecordBytes, size);
    setBytes += BatchLimits.setBytes(size);
    hasKeyless |= !record.hasKey();
    if (!record.getRecordId().isEmpty()) {
      withIds = withIds == null ? new BitSet() : withIds;
      withIds.set(futures.size());
    }
    futures.add(future);
  }

  /**
   * Splits it into unserialized batches with the same order and sequences. The log cannot tell the
   * difference, even if it already has the records. A record that the topic refuses gets a batch of
   * its own.
   */
  List<PendingBatch> divide(BatchLimits limits) {
    List<PendingBatch> parts = new ArrayList<>();
    PendingBatch part = null;
    boolean wasRefused = false;
    List<Record> records = Batches.recordsOf(wire());
    for (int i = 0; i < records.size(); i++) {
      long recordBytes = (long) records.get(i).getSerializedSize() + Producer.SET_FRAME_BYTES;
      boolean isRefused = mismatched.contains(i) || limits.refusalOf(records.get(i)) != null;
      boolean isFull = part != null && part.bytes + recordBytes > limits.batchBytes();
      if (part == null || isFull || isRefused || wasRefused) {
        part = new PendingBatch(partition, createdNanos, codec);
        part.firstSequence = firstSequence == 0 ? 0 : firstSequence + i;
        part.maybeApplied = maybeApplied;
        part.unsettled = unsettled;
        part.transaction = transaction;
        part.routedAmong = routedAmong;
        part.routedFor = routedFor;
        part.hasPlacedRecords = hasPlacedRecords;
        part.mismatch = mismatched.contains(i) ? mismatch : null;
        parts.add(part);
      }
      part.add(records.get(i), recordBytes, futures.get(i));
      wasRefused = isRefused;
    }
    return parts;
  }

  /**
   * Serializes and compresses the batch. The thread that completed it calls this outside the lock,
   * and no record may be added afterwards.
   */
  synchronized void make() {
    try {
      sealed = Batches.opaque(Batches.serialize(building, setBytes), count(), codec);
      building.clear();
    } catch (RuntimeException e) {
      problem = e;
    }
    made = true;
  }

  /** Whether {@link #wire} or {@link #misfit} can be asked. */
  boolean isMade() {
    return made;
  }

  /** Its wire form. */
  OpaqueRecordBatch wire() {
    if (sealed == null) {
      throw new IllegalStateException("the batch is not made");
    }
    return sealed;
  }

  /** Why it cannot be sent to a topic with so many partitions; null if it can. */
  @Nullable AlmadiaException misfit(long topicId, int partitions) {
    if (problem != null) {
      return ProducerErrors.notMade(problem);
    }
    if (transaction != null && transaction.failure() != null) {
      return transaction.failure();
    }
    // A batch keeps its partition when the topic grows, because its first copy may be there.
    boolean isSameTopic = topicId != 0 && (routedFor == 0 || routedFor == topicId);
    return routedAmong == 0 || isSameTopic || routedAmong == partitions
        ? null
        : ProducerErrors.otherPartitions(routedAmong, partitions);
  }

  BatchReport report(String topic, ProduceStreamAck ack) {
    int applied = 0;
    int notApplied = 0;
    for (PartitionResult result : ack.getResultsList()) {
      int named = result.getRecordIndexesCount();
      int part = named == 0 ? count() : named;
      switch (result.getOutcome()) {
        case WRITE_OUTCOME_APPLIED, WRITE_OUTCOME_DUPLICATE, WRITE_OUTCOME_STAGED ->
            applied += part;
        case WRITE_OUTCOME_NOT_APPLIED -> notApplied += part;
        case WRITE_OUTCOME_UNKNOWN, WRITE_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> {
          // All that is left.
        }
      }
    }
    return report(topic, notApplied, Math.max(0, count() - applied - notApplied), null);
  }

  BatchReport report(String topic, AlmadiaException error) {
    return error.outcome() == Outcome.NOT_APPLIED
        ? report(topic, count(), 0, error)
        : report(topic, 0, count(), error);
  }

  private BatchReport report(
      String topic, int notApplied, int unknown, @Nullable AlmadiaException failure) {
    long nowNanos = System.nanoTime();
    return new BatchReport(
        topic,
        count(),
        notApplied,
        unknown,
        bytes,
        sends == 0 || sealed == null ? 0 : Batches.bytesOf(sealed),
        sends,
        nowNanos - createdNanos,
        sends == 0 ? 0 : nowNanos - sentNanos,
        failure);
  }

  /**
   * Completes each record's future with its place; staged records have none. Runs the callers'
   * code.
   */
  void acknowledge(ProduceStreamAck ack, String where) {
    if (transaction != null) {
      return;
    }
    if (whole != null) {
      completeWhole(whole, ack, where);
      settle();
      return;
    }
    // A resend of a stored batch has only duplicates, by its sequences and whatever its ids say.
    boolean mayBeResend =
        maybeApplied
            && ack.getResultsList().stream()
                .noneMatch(one -> one.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED);
    for (PartitionResult result : ack.getResultsList()) {
      boolean isWhole = result.getRecordIndexesCount() == 0;
      int parts = isWhole ? count() : result.getRecordIndexesCount();
      for (int i = 0; i < parts; i++) {
        int index = isWhole ? i : result.getRecordIndexes(i);
        if (index >= 0 && index < count()) {
          boolean isById =
              firstSequence == 0 || (withIds != null && withIds.get(index) && !mayBeResend);
          complete(futures.get(index), result, i, isById, where);
        }
      }
    }
    // Never hang: a record that the answer left out has an unknown outcome.
    for (SendFuture<Acknowledged> future : futures) {
      if (!future.isDone()) {
        future.fail(
            AlmadiaException.local(
                Status.Code.INTERNAL,
                "the acknowledgement does not name this record",
                Outcome.UNKNOWN,
                "ProduceStream",
                where));
      }
    }
    settle();
  }

  /** The acknowledgement reports the failure of a part, and the program must check it. */
  private static void completeWhole(
      SendFuture<ProduceStreamAck> future, ProduceStreamAck ack, String where) {
    for (PartitionResult result : ack.getResultsList()) {
      if (result.hasFailure()) {
        future.countFailure(failureOf(result, where));
      }
    }
    future.complete(ack);
  }

  private void complete(
      SendFuture<Acknowledged> future,
      PartitionResult result,
      int place,
      boolean isById,
      String where) {
    if (result.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED
        || result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE) {
      // A duplicate from long ago: nobody knows where it is.
      long dense = result.getFirstOffset() < 0 ? -1 : result.getFirstOffset() + place;
      boolean isScattered = place < result.getRecordOffsetsCount();
      future.complete(
          new Acknowledged(
              result.getPartition(),
              isScattered ? result.getRecordOffsets(place) : dense,
              result.getDurability(),
              isById && result.getOutcome() == WriteOutcome.WRITE_OUTCOME_DUPLICATE,
              maybeApplied && firstSequence == 0));
      return;
    }
    future.fail(failureOf(result, where));
  }

  private static AlmadiaException failureOf(PartitionResult result, String where) {
    Outcome outcome =
        result.getOutcome() == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED
            ? Outcome.NOT_APPLIED
            : Outcome.UNKNOWN;
    return AlmadiaException.ofPart(result.getFailure(), outcome, "ProduceStream", where);
  }

  /** The error of every record. A batch that was sent before without an answer stays unknown. */
  AlmadiaException error(AlmadiaException failure, Outcome outcome) {
    Outcome told = maybeApplied ? Outcome.UNKNOWN : outcome;
    return failure.outcome() == told ? failure : failure.withOutcome(told);
  }

  /** Fails every record with what {@link #error} gave. Runs the callers' code. */
  void fail(AlmadiaException error) {
    if (transaction != null) {
      transaction.fail(error);
    }
    futures.forEach(future -> future.fail(error));
    if (whole != null) {
      whole.fail(error);
    }
    settle();
  }

  private void settle() {
    OutputLedger.settle(whole == null ? futures : List.of(whole));
  }
}
