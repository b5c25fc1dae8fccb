// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.ProducerStamp;
import dev.almadia.broker.partition.core.producer.ProducerStamps;
import dev.almadia.broker.partition.core.producer.SequenceRange;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;
import java.util.List;

/**
 * A restored partition with Kafka's transactions, whose records are rolled, compacted, uploaded and
 * trimmed.
 */
final class SegmentEntries {
  private static final long COORDINATOR = MetadataImage.FIRST_COORDINATOR_RAFT_GROUP;

  private final CommandLog log = new CommandLog(MetadataImage.FIRST_PARTITION_RAFT_GROUP);
  private final PartitionMachine machine = (PartitionMachine) log.machine;
  private long nextOffset;

  private SegmentEntries() {}

  static ReleasedLog mixed(int entries) {
    SegmentEntries made = new SegmentEntries();
    made.adopt(false);
    made.adopt(true);
    for (int i = 0; i < entries; i++) {
      made.any();
    }
    return made.log.named("segments and Kafka's transactions of all kinds");
  }

  private SegmentList list() {
    return machine.segments().list();
  }

  private void any() {
    long producerId = log.random.nextInt(4);
    switch (log.random.nextInt(20)) {
      case 0 -> roll();
      case 1 -> rewrite();
      case 2 -> add(change().setUploadedBefore(log.random.nextLong(nextOffset)));
      case 3 ->
          addControl(
              PartitionControl.newBuilder().setReadFrom(log.random.nextLong(nextOffset / 2)));
      case 4, 5, 6, 7, 8, 9, 10 -> addMarker(producerId);
      case 11 -> evict(producerId);
      default -> addRecords(producerId);
    }
  }

  private void evict(long producerId) {
    PartitionControl.Builder control = PartitionControl.newBuilder();
    control
        .getEvictionBuilder()
        .addProducerIds(KafkaProducers.nameOf(producerId))
        .setMarkers(log.random.nextBoolean());
    addControl(control);
  }

  /** Some changes are made for an earlier version of the list. The epoch changes now and then. */
  private SegmentChange.Builder change() {
    return SegmentChange.newBuilder()
        .setVersion(list().version() - (log.random.nextInt(9) == 0 ? 1 : 0))
        .setEpoch(epoch());
  }

  /** The first entries have none, as below feature level 3. */
  private int epoch() {
    return (int) (log.lastIndex() / 200);
  }

  private Segment.Builder segment(long firstOffset, long endOffset) {
    return Segment.newBuilder()
        .setName(list().newName(1, (int) log.lastIndex(), epoch()))
        .setFirstOffset(firstOffset)
        .setEndOffset(endOffset)
        .setBytes(log.random.nextInt(9_999))
        .setRecords((int) (endOffset - firstOffset))
        .setLastAppendMs(log.timeMs());
  }

  private void adopt(boolean isLast) {
    SegmentChange.Builder change = SegmentChange.newBuilder().setVersion(list().version());
    Segment.Builder segment = segment(nextOffset, nextOffset + 10).setUploaded(true);
    nextOffset = segment.getEndOffset();
    change
        .setEndBytes(machine.loggedBytes() + segment.getBytes())
        .getAdoptionBuilder()
        .addSegments(segment.setSource("other/1000/a.segment"))
        .setManifest("other/1000/manifests/a.manifest")
        .setStartOffset(3)
        .setEndOffset(nextOffset)
        .setLast(isLast);
    add(change);
  }

  private void roll() {
    long firstOffset = list().isEmpty() ? list().state().getStartOffset() : list().endOffset();
    long endOffset = Math.min(nextOffset, machine.kafka().firstOpenOffset());
    if (firstOffset < endOffset) {
      add(change().setSegment(segment(firstOffset, endOffset)).setEndBytes(machine.loggedBytes()));
    }
  }

  /** Replaces one segment or two neighbours, ends a pass, and leaves the next one unfinished. */
  private void rewrite() {
    List<Segment> listed = list().segments();
    if (listed.isEmpty()) {
      return;
    }
    int first = log.random.nextInt(listed.size());
    Segment last = listed.get(Math.min(listed.size() - 1, first + log.random.nextInt(2)));
    Segment.Builder segment = segment(listed.get(first).getFirstOffset(), last.getEndOffset());
    segment
        .addLostBuilder()
        .setFromOffset(last.getEndOffset() - 1)
        .setToOffset(last.getEndOffset());
    segment.setUploaded(last.getUploaded()).getKeysBuilder().setKeys(log.random.nextInt(9));
    SegmentChange.Builder change = change().setSegment(segment);
    change
        .getCompactionBuilder()
        .setDeletesRemovedBefore(segment.getFirstOffset())
        .setUnfinishedPassEnd(nextOffset)
        .addMarksBuilder()
        .setOffset(last.getEndOffset())
        .setTimeMs(log.timeMs());
    add(change);
  }

  private void add(SegmentChange.Builder change) {
    addControl(PartitionControl.newBuilder().setSegments(change));
  }

  private void addControl(PartitionControl.Builder control) {
    log.add(EntryKind.CONTROL, nextOffset, control.build().toByteArray());
  }

  private String transactionOf(long producerId) {
    var open = machine.kafka().openOf(producerId);
    return open != null
        ? open.getId()
        : TransactionId.ofKafka(log.timeMs() + 60_000, COORDINATOR, log.lastIndex()).toString();
  }

  private void addRecords(long producerId) {
    String id = transactionOf(producerId);
    StagedStamp.Builder stamp = StagedStamp.newBuilder();
    if (machine.kafka().openOf(producerId) == null) {
      stamp
          .getOpenedBuilder()
          .setId(id)
          .setName("app")
          .setProducerId(producerId)
          .setTimeoutMs(60_000);
    }
    KafkaBatchWriter writer = new KafkaBatchWriter(CommandLog.BEGIN_MS, Long.MAX_VALUE);
    for (int left = 1 + log.random.nextInt(3); left > 0; left--) {
      var unused = writer.maybeAdd(Record.getDefaultInstance());
    }
    KafkaBatch batch = writer.finish(KafkaCompression.NONE, producerId, 0, 0);
    batch.setTransactional();
    addBatch(batch, TransactionFields.ofKafka(id, stamp.build(), 0));
  }

  /** A marker without a decision is one that a sweep or an operator has written. */
  private void addMarker(long producerId) {
    boolean isCommit = log.random.nextBoolean();
    int epoch = (int) log.lastIndex() / 100;
    DecisionPart.Builder part = DecisionPart.newBuilder().setId(transactionOf(producerId));
    part.getMarkerBuilder().setProducerId(producerId).setEpoch(epoch).setCommit(isCommit);
    if (log.random.nextInt(5) > 0) {
      part.setDecisionTerm(1).setDecisionIndex(log.lastIndex() / 4);
    }
    addBatch(
        KafkaBatchWriter.marker(producerId, epoch, isCommit, 1, CommandLog.BEGIN_MS),
        TransactionFields.ofKafka("", StagedStamp.newBuilder().addMarkers(part).build(), 0));
  }

  private ByteSlice producerOf(KafkaBatch batch) {
    SequenceRange sequences =
        new SequenceRange(nextOffset + 1, nextOffset + batch.count(), batch.count());
    return ProducerStamps.encode(
        new ProducerStamp(
            KafkaProducers.nameOf(batch.producerId()), 0, false, 0, List.of(sequences)));
  }

  private void addBatch(KafkaBatch batch, TransactionFields fields) {
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                nextOffset,
                log.timeMs(),
                1 + log.lastIndex() / 100,
                KafkaBatches.bytesOf(batch),
                0,
                batch.count(),
                RecordForm.KAFKA,
                batch.isControl() ? ByteSlice.EMPTY : producerOf(batch),
                ByteSlice.EMPTY,
                machine.loggedBytes(),
                fields));
    nextOffset += batch.count();
    log.add(EntryKind.DATA, nextOffset, payload);
  }
}
