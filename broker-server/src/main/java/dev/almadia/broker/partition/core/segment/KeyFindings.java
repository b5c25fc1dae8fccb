// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.codec.Murmur2;
import dev.almadia.internal.v1.FindKeyResponse;
import dev.almadia.v1.GetLatestResponse;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
   * The newer of two findings, with the lost records of both. Timestamps order only copies among
   * themselves. The newest copy and the newest other record compare by their append times, so a
   * backdated write still replaces what was written before it.
   */
  public FindKeyResponse merge(FindKeyResponse one, FindKeyResponse other) {
    Map<Boolean, FindKeyResponse> newestByKind =
        Stream.of(one, one.getRival(), other, other.getRival())
            .filter(FindKeyResponse::hasWrittenMs)
            .map(found -> found.toBuilder().clearRival().build())
            .collect(
                Collectors.toMap(
                    found -> found.getWrittenMs() < found.getLatest().getAppendTimeMs(),
                    found -> found,
                    BinaryOperator.maxBy(by(FindKeyResponse::getWrittenMs))));
    List<FindKeyResponse> newestFirst =
        newestByKind.values().stream()
            .sorted(by(found -> found.getLatest().getAppendTimeMs()).reversed())
            .toList();
    FindKeyResponse.Builder newer =
        (newestFirst.isEmpty() ? NOTHING : newestFirst.getFirst()).toBuilder();
    if (newestFirst.size() > 1) {
      newer.setRival(newestFirst.getLast());
    }
    newer
        .getLatestBuilder()
        .setLostRecords(one.getLatest().getLostRecords() + other.getLatest().getLostRecords());
    return newer.build();
  }

  /**
   * Within one millisecond the hashed partition wins, and then the one that was added later,
   * because keys move there.
   */
  private Comparator<FindKeyResponse> by(ToLongFunction<FindKeyResponse> time) {
    return Comparator.comparingLong(time)
        .thenComparing(found -> found.getLatest().getPartition() == hashedPartition)
        .thenComparingInt(found -> found.getLatest().getPartition());
  }

  /** The client's answer. It names the hashed partition if none has the key. */
  public GetLatestResponse responseOf(FindKeyResponse all) {
    return all.hasWrittenMs()
        ? all.getLatest()
        : all.getLatest().toBuilder().setPartition(hashedPartition).build();
  }
}
