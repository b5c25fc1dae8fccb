// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.released;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.ProducerStamp;
import dev.almadia.broker.partition.core.producer.ProducerStamps;
import dev.almadia.broker.partition.core.producer.SequenceRange;
import dev.almadia.broker.partition.core.record.RecordIds;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.RecordIdStamp;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.raft.core.EntryKind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches, openings, evictions and deletions of producers of all kinds, some with record ids. */
final class PartitionEntries {
  private final CommandLog log = new CommandLog(MetadataImage.FIRST_PARTITION_RAFT_GROUP);
  private final Map<String, Long> sequences = new HashMap<>();
  private final Map<String, Long> epochs = new HashMap<>();
  private DedupSetting setting = DedupSetting.NEVER;
  private long nextOffset;
  private long logBytes;

  private PartitionEntries() {}

  static ReleasedLog mixed(int entries) {
    PartitionEntries made = new PartitionEntries();
    for (int i = 0; i < entries; i++) {
      made.any();
    }
    // More transient ones than are remembered.
    for (int i = 0; i <= 1_000; i++) {
      made.log.add(
          EntryKind.CONTROL, made.nextOffset, new ProducerEpochEntry("~u" + i, 1, 1).encode());
    }
    return made.log.named("batches of producers of all kinds");
  }

  private void any() {
    String producer =
        log.oneOf(
            "", "importer", "other", "routed-a", "routed-b", "~t" + log.random.nextInt(1_500));
    if (log.random.nextInt(100) == 0) {
      log.add(EntryKind.CONTROL, nextOffset, ofMemory(producer).build().toByteArray());
    }
    int kind = log.random.nextInt(10);
    if (kind == 0) {
      setting = new DedupSetting(log.lastIndex() + 1, log.oneOf(0L, 5_000L, 60_000L, 900_000L));
    }
    if (kind < 4 && !producer.isEmpty()) {
      long epoch = epochs.merge(producer, 1L, Long::sum) - (kind == 3 ? 1 : 0);
      log.add(
          EntryKind.CONTROL,
          nextOffset,
          new ProducerEpochEntry(producer, Math.max(1, epoch), log.random.nextInt(99)).encode());
      return;
    }
    int count = 1 + log.random.nextInt(4);
    if (kind == 4 && !producer.isEmpty()) {
      ByteSlice stamp = stamp(producer, count, count);
      ByteString skipped = ByteString.copyFrom(stamp.array(), stamp.offset(), stamp.length());
      log.add(
          EntryKind.CONTROL,
          nextOffset,
          PartitionControl.newBuilder().setSkippedSequences(skipped).build().toByteArray());
      return;
    }
    int duplicates = log.oneOf(0, 0, 0, 2);
    byte[] payload =
        StoredBatches.write(
            new StoredBatches.Stored(
                nextOffset,
                log.timeMs() - log.random.nextInt(3),
                1 + log.lastIndex() / 100,
                ByteSlice.of(new byte[] {10, 0}),
                7,
                count,
                false,
                producer.isEmpty()
                    ? ByteSlice.EMPTY
                    : stamp(producer, count + duplicates, duplicates),
                setting.revision() == 0 ? ByteSlice.EMPTY : ids(count),
                logBytes));
    logBytes += payload.length;
    nextOffset += count;
    log.add(EntryKind.DATA, nextOffset, payload);
  }

  /** An eviction also names producers that must stay. */
  private PartitionControl.Builder ofMemory(String producer) {
    PartitionControl.Builder control = PartitionControl.newBuilder();
    int kind = log.random.nextInt(3);
    if (kind == 0) {
      control.getDeletionBuilder().addProducerIds(producer).addProducerIds("unknown");
    } else if (kind == 1) {
      control
          .getOwnersBuilder()
          .setProducers(log.oneOf("key:billing", "cn:ann"))
          .setTransactions(log.oneOf("", "cn:ann"));
    } else {
      control
          .getEvictionBuilder()
          .addProducerIds(producer)
          .addAllProducerIds(epochs.keySet().stream().sorted().limit(9).toList())
          .setRunsKept(log.random.nextInt(3))
          .setIdsExpiredMs(log.oneOf(0L, log.timeMs() - 10_000));
    }
    return control;
  }

  private ByteSlice stamp(String producer, int count, int duplicates) {
    boolean routed = producer.startsWith("routed");
    long last = sequences.getOrDefault(producer, 0L);
    long first = last + 1 + (routed ? log.random.nextInt(5) : 0);
    long end = first + count - 1 + (routed && count > 1 ? log.random.nextInt(3) : 0);
    sequences.put(producer, end);
    long completeFrom = !routed ? 0 : log.random.nextInt(4) == 0 ? first : Math.max(1, last);
    return ProducerStamps.encode(
        new ProducerStamp(
            producer,
            epochs.getOrDefault(producer, 0L),
            routed,
            completeFrom,
            List.of(new SequenceRange(first, end, count, duplicates))));
  }

  private ByteSlice ids(int count) {
    int ids = log.random.nextInt(count + 1);
    int[] positions = new int[ids];
    long[] digests = new long[2 * ids];
    for (int id = 0; id < ids; id++) {
      positions[id] = id;
      digests[2 * id] = log.random.nextInt(400);
      digests[2 * id + 1] = 1;
    }
    return new RecordIdStamp(setting, RecordIds.stored(positions, digests)).encode(count);
  }
}
