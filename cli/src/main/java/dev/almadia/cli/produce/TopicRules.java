// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.CodedOutputStream;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.DedupWindow;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.Topic;
import org.jspecify.annotations.Nullable;

/** Finds the records that a topic's settings would refuse, without sending them. One thread. */
final class TopicRules {
  private static final long BATCH_BYTES_DEFAULT = 1 << 20;
  private static final int RECORD_ID_BYTES_MAX = 128;

  private final Topic topic;
  private final boolean isOneBatch;
  private final long batchBytesMax;
  private long batchBytes;

  TopicRules(Topic topic, boolean isOneBatch) {
    this.topic = topic;
    this.isOneBatch = isOneBatch;
    long limit = topic.getConfig().getMaxBatchBytes();
    this.batchBytesMax = limit > 0 ? limit : BATCH_BYTES_DEFAULT;
  }

  void check(RecordInput.Item item) throws BadInputException {
    String problem = problemOf(item.record(), item.partition());
    if (problem != null) {
      throw new BadInputException(item.number(), problem, item.isOpen());
    }
  }

  private @Nullable String problemOf(Record record, @Nullable Integer partition) {
    if (partition != null && (partition < 0 || partition >= topic.getPartitions())) {
      return ("the topic has no partition " + partition)
          + ("; it has 0 to " + (topic.getPartitions() - 1) + " (PARTITION_NOT_FOUND)");
    }
    if (!record.hasKey() && topic.getConfig().getCompaction() == Compaction.COMPACTION_ON) {
      return "it has no key, and the topic is compacted; take one from the input with"
          + " --key-separator, --key-field, or --from-csv and --key-column (KEY_REQUIRED)";
    }
    int idBytes = record.getRecordId().size();
    if (idBytes > RECORD_ID_BYTES_MAX) {
      return ("its record id has " + idBytes + " bytes, and the limit is " + RECORD_ID_BYTES_MAX)
          + "; use a hash of it (RECORD_ID_TOO_LONG)";
    }
    if (idBytes > 0 && refusesIds(topic)) {
      return "it has a record id, and the topic's dedup.window is off (RECORD_IDS_OFF)";
    }
    batchBytes =
        (isOneBatch ? batchBytes : 0)
            + CodedOutputStream.computeMessageSize(RecordSet.RECORDS_FIELD_NUMBER, record);
    if (batchBytes > batchBytesMax) {
      return (isOneBatch ? "with it the batch has " : "it has ")
          + (Units.count(batchBytes) + " bytes, and max.batch.bytes of the topic is ")
          + Units.count(batchBytesMax)
          + (isOneBatch ? " (BATCH_TOO_LARGE)" : " (RECORD_TOO_LARGE)");
    }
    return null;
  }

  static boolean refusesIds(Topic topic) {
    return topic.hasSources()
        && topic.getConfig().getDedupWindowMs() == 0
        && !DedupWindow.isUnset(topic);
  }
}
