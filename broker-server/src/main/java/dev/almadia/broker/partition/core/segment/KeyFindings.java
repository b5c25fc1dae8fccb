// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.Murmur2;
import dev.almadia.internal.v1.FindKeyResponse;
import dev.almadia.v1.GetLatestResponse;
import java.util.Comparator;
import java.util.function.BinaryOperator;

/**
 * Combines what several partitions hold of one key. Offsets of different partitions cannot be
 * compared, so the time of the write decides. The result does not depend on the order of merges.
 *
 * @param hashedPartition the partition that the key's hash selects now
 */
public record KeyFindings(int hashedPartition) {
  /** The finding of partitions that lack the key. */
  public static final FindKeyResponse NOTHING = FindKeyResponse.getDefaultInstance();

  public static KeyFindings of(TopicImage topic, byte[] key) {
    return new KeyFindings(Murmur2.partition(key, 0, key.length, topic.partitions().size()));
  }

  /**
   * When a record was written. A mirror or the load of an export appends each partition at its own
   * pace, so only the timestamps of copied records still tell their order at the source. A record
   * that is older than its topic counts as copied.
   */
  public static long writtenMs(
      long appendTimeMs, long timestampMs, long topicCreateMs, boolean isMirrored) {
    boolean isCopied = isMirrored || timestampMs < topicCreateMs;
    return isCopied && timestampMs > 0 ? Math.min(timestampMs, appendTimeMs) : appendTimeMs;
  }

  /**
   * The newer of two findings, with the lost records of both. Within one millisecond the hashed
   * partition wins, and then the one that was added later, because keys move there.
   */
  public FindKeyResponse merge(FindKeyResponse one, FindKeyResponse other) {
    Comparator<FindKeyResponse> byAge =
        Comparator.comparing(FindKeyResponse::hasWrittenMs)
            .thenComparingLong(FindKeyResponse::getWrittenMs)
            .thenComparing(found -> found.getLatest().getPartition() == hashedPartition)
            .thenComparingInt(found -> found.getLatest().getPartition());
    FindKeyResponse.Builder newer = BinaryOperator.maxBy(byAge).apply(one, other).toBuilder();
    newer
        .getLatestBuilder()
        .setLostRecords(one.getLatest().getLostRecords() + other.getLatest().getLostRecords());
    return newer.build();
  }

  /** The client's answer. It names the hashed partition if none has the key. */
  public GetLatestResponse responseOf(FindKeyResponse all) {
    return all.hasWrittenMs()
        ? all.getLatest()
        : all.getLatest().toBuilder().setPartition(hashedPartition).build();
  }
}
