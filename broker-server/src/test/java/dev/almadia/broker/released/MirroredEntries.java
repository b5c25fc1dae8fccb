// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.record.TransactionFields;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.StagedStamp;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.v1.Record;

/**
 * A mirrored partition with gaps, trims and the source's transactions. It is promoted at the end.
 */
final class MirroredEntries {
  private final CommandLog log = new CommandLog(MetadataImage.FIRST_PARTITION_RAFT_GROUP);
  private final MirrorState.Builder state = MirrorState.newBuilder().setRevision(1).setOn(true);

  private MirroredEntries() {}

  static ReleasedLog mixed(int entries) {
    MirroredEntries made = new MirroredEntries();
    // An adopted log keeps its own start at first.
    made.state.setStartOffset(-3);
    made.addState();
    for (int i = 0; i < entries; i++) {
      made.any();
    }
    made.state.setRevision(2).setOn(false).setWriteOffset(made.state.getCopiedOffset());
    made.addState();
    return made.log.named("entries of a mirror of all kinds");
  }

  private void any() {
    state
        .setSeenMs(log.timeMs())
        .setCaughtUpMs(log.timeMs() - 500)
        .setDiverged(log.random.nextBoolean());
    switch (log.random.nextInt(6)) {
      case 0 -> {
        state
            .setStartOffset(state.getCopiedOffset() / 2)
            .setMissedOffsets(3)
            .setMayLackTombstones(true);
        addState();
      }
      case 1 ->
          addBatch(
              KafkaBatchWriter.marker(7, 0, log.random.nextBoolean(), 1, CommandLog.BEGIN_MS), "");
      default -> addRecord(log.oneOf("", "mirrored"));
    }
  }

  private void addState() {
    log.add(
        EntryKind.CONTROL,
        state.getCopiedOffset(),
        PartitionControl.newBuilder().setMirror(state).build().toByteArray());
  }

  private void addRecord(String transaction) {
    KafkaBatchWriter writer = new KafkaBatchWriter(CommandLog.BEGIN_MS, Long.MAX_VALUE);
    var unused = writer.maybeAdd(Record.getDefaultInstance());
    KafkaBatch batch = writer.finish(KafkaCompression.NONE, 7, 0, 0);
    if (!transaction.isEmpty()) {
      batch.setTransactional();
    }
    addBatch(batch, transaction);
  }

  private void addBatch(KafkaBatch batch, String transaction) {
    long fromOffset = state.getCopiedOffset();
    long offset = fromOffset + log.oneOf(0, 0, 5);
    state
        .setLastOffset(offset)
        .setLastDigest(log.lastIndex())
        .setCopiedOffset(offset + 1)
        .setSourceEndOffset(offset + 1);
    StagedStamp.Builder stamp = StagedStamp.newBuilder();
    stamp
        .getMirroredBuilder()
        .setFromOffset(fromOffset)
        .setAborted(!transaction.isEmpty() && log.random.nextBoolean())
        .setState(state);
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                offset,
                log.timeMs(),
                1 + log.lastIndex() / 100,
                KafkaBatches.bytesOf(batch),
                0,
                batch.count(),
                RecordForm.KAFKA,
                ByteSlice.EMPTY,
                ByteSlice.EMPTY,
                ((PartitionMachine) log.machine).loggedBytes(),
                TransactionFields.ofKafka(transaction, stamp.build(), 0)));
    log.add(EntryKind.DATA, offset + 1, payload);
  }
}
