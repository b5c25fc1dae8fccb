// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.client.AlmadiaException;
import dev.almadia.history.PartitionId;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Writes large batches to a partition of its own, one at a time. After each round of writes it
 * reads the whole partition, and only then trims or deletes it. So every record is checked, and a
 * failing read stops the writes. One thread at a time.
 */
final class LargeClient {
  static final int BATCH_BYTES_MAX = 3 << 20;
  static final int RECORD_BYTES_MAX = 1 << 20;

  /** A record's encoding adds so much to a value of 16 KiB or more, and a batch's to a record. */
  static final int FIELD_BYTES = 4;

  /** A little below the size from which the store keeps a payload in a payload file. */
  private static final int BATCH_BYTES_MIN = 9 << 10;

  private static final long RETRY_MILLIS = 200;

  /**
   * Describes the behaviour of a client.
   *
   * @param name of its topics, before their numbers
   * @param roundBytes it writes so much between two reads
   * @param deletes whether it deletes its topic after a round. Otherwise it trims the round before
   */
  record Style(String name, long roundBytes, boolean deletes) {}

  private final RecordedCalls calls;
  private final Style style;
  private final String prefix;
  private final SplittableRandom random;
  private @Nullable PartitionId partition;
  private int deletedTopics;
  private long sequence;
  private long unreadBytes;
  private long lastRoundEnd;

  LargeClient(RecordedCalls calls, Style style, String prefix, SplittableRandom random) {
    this.calls = calls;
    this.style = style;
    this.prefix = prefix;
    this.random = random;
  }

  /** Takes the next step, and returns the bytes that it wrote. */
  long step() {
    try {
      if (partition == null) {
        partition = create();
      } else if (unreadBytes >= style.roundBytes()) {
        endRound(partition);
      } else {
        return write(partition);
      }
    } catch (AlmadiaException e) {
      // Faults make any call fail. A lasting failure also fails the final read.
      ClientThreads.pause(RETRY_MILLIS);
    }
    return 0;
  }

  private PartitionId create() {
    Topic made =
        calls.create(
            Topic.newBuilder()
                .setTopic(prefix + style.name() + "-" + deletedTopics)
                .setPartitions(1)
                .setConfig(TopicConfig.newBuilder().setMaxBatchBytes(BATCH_BYTES_MAX))
                .build());
    return new PartitionId(made.getTopic(), made.getTopicId(), 0);
  }

  private void endRound(PartitionId full) {
    long end = calls.readAll(full);
    if (style.deletes()) {
      // Whatever the outcome, the topic is not used again. The workload deletes the rest in the
      // end.
      partition = null;
      deletedTopics++;
      unreadBytes = 0;
      calls
          .client()
          .admin()
          .deleteTopic(DeleteTopicRequest.newBuilder().setTopic(full.topic()).build());
    } else {
      calls.trim(full, lastRoundEnd);
      lastRoundEnd = end;
      unreadBytes = 0;
    }
  }

  private long write(PartitionId to) {
    List<Integer> sizes = drawValueSizes(random);
    long bytes = calls.produce(to, sequence + 1, sizes);
    sequence += sizes.size();
    unreadBytes += bytes;
    return bytes;
  }

  /** One batch in eight is the largest that brokers take. The others are mostly much smaller. */
  static List<Integer> drawValueSizes(SplittableRandom random) {
    int largest = RECORD_BYTES_MAX - FIELD_BYTES;
    if (random.nextInt(8) == 0) {
      return List.of(largest, largest, largest - 3 * FIELD_BYTES);
    }
    int bytes =
        (int) (BATCH_BYTES_MIN * Math.pow((double) largest / BATCH_BYTES_MIN, random.nextDouble()));
    int count = random.nextInt(1, 5);
    return Collections.nCopies(count, bytes / count);
  }

  /** Makes the final read. Returns true, or throws. */
  boolean readAll() {
    return partition == null || calls.readAll(partition) >= 0;
  }
}
