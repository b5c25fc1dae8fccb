// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import dev.almadia.v1.Compaction;
import dev.almadia.v1.RestoredTopic;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Says where a change of a topic limits the guarantee of another feature. Brokers return these
 * warnings. The command line picks those that it shows.
 *
 * @param topic the topic after the change
 * @param paths the paths of the update's mask
 */
public record TopicWarnings(Topic topic, List<String> paths) {
  public static final String RESTORED_TRANSACTIONS =
      "a restored partition ends at its own last upload, so a transaction may come back in part";
  private static final String PROMOTED_RESENDS =
      "a mirror copies no sequences or record ids, so a resend across the move is stored again,"
          + " and 'produce --resume' starts over";

  private static final String WHOLE_CONFIG = "config";

  /** The warnings of a new topic. */
  public static List<String> ofCreation(Topic topic) {
    return new TopicWarnings(topic, List.of(WHOLE_CONFIG)).all();
  }

  /** The warnings of a restore; none if it brings back no records. */
  public static List<String> ofRestore(List<RestoredTopic> topics) {
    return topics.stream().anyMatch(topic -> topic.getBytes() > 0)
        ? List.of(
            RESTORED_TRANSACTIONS,
            "a restore forgets sequences and record ids, so a resend is stored again")
        : List.of();
  }

  /** The warnings of a promotion. */
  public static List<String> ofPromotion(boolean isForced) {
    return isForced
        ? List.of(PROMOTED_RESENDS, "a forced promotion can leave a transaction incomplete")
        : List.of(PROMOTED_RESENDS);
  }

  /** All warnings. None names a queue group, which the caller may not be allowed to see. */
  public List<String> all() {
    List<String> warnings = new ArrayList<>();
    if (isCompacted() && changes("compaction")) {
      warnings.add(
          "compaction leaves gaps in the offsets, and removes the unfinished jobs and dead letters"
              + " of queue groups once their key has a newer record");
    }
    warnings.addAll(ofTransactions());
    warnings.addAll(ofChecks());
    warnings.addAll(ofAddedPartitions());
    return warnings;
  }

  /** These matter only to those who write in transactions. */
  private List<String> ofTransactions() {
    List<String> warnings = new ArrayList<>();
    if (hasRecordIds() && changes("dedup_window_ms")) {
      warnings.add("record ids do not deduplicate the records of transactions");
    }
    if (topic.getConfig().getRetentionBytes() > 0 && changes("retention_bytes")) {
      warnings.add("records of aborted transactions count toward retention.bytes");
    }
    return warnings;
  }

  /** The limits of schema checks beside a mirror or record ids. */
  public List<String> ofChecks() {
    TopicConfig config = topic.getConfig();
    List<String> warnings = new ArrayList<>();
    if (Math.max(config.getSchemaValueValue(), config.getSchemaKeyValue())
        <= SchemaCheck.SCHEMA_CHECK_OFF_VALUE) {
      return warnings;
    }
    boolean changesCheck =
        paths.contains(WHOLE_CONFIG)
            || paths.stream().anyMatch(path -> path.startsWith("config.schema_"));
    if (changesCheck && config.hasMirroredFrom() && !config.getMirroredFrom().getPromoted()) {
      warnings.add(
          "topic '" + topic.getTopic() + "' does not check the records that its mirror copies");
    }
    if (hasRecordIds() && (changesCheck || changes("dedup_window_ms"))) {
      warnings.add(
          "after a change of its schemas, topic '"
              + topic.getTopic()
              + "' can refuse a resend whose record id it has stored; use an idempotent producer");
    }
    return warnings;
  }

  private List<String> ofAddedPartitions() {
    List<String> warnings = new ArrayList<>();
    if (isCompacted() && paths.contains("partitions")) {
      warnings.add(
          "compaction works per partition, so a moved key keeps its old value in its former"
              + " partition; 'almadia get' returns the newest, and tombstones no longer expire"
              + " unless you set compaction.deletes");
    }
    if (hasRecordIds() && paths.contains("partitions")) {
      warnings.add(
          "for one dedup.window, a writer that chooses partitions itself can store a moved key's"
              + " record id again");
    }
    return warnings;
  }

  private boolean changes(String field) {
    return paths.contains(WHOLE_CONFIG) || paths.contains("config." + field);
  }

  private boolean isCompacted() {
    return topic.getConfig().getCompaction() == Compaction.COMPACTION_ON;
  }

  private boolean hasRecordIds() {
    return topic.getConfig().getDedupWindowMs() > 0;
  }
}
