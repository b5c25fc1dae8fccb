// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A position in a list of partitions, ordered by topic and number. As a page token, it is the last
 * partition of the previous page.
 *
 * @param partition -1 before all partitions of the topic
 */
public record PartitionCursor(String topic, int partition) implements Comparable<PartitionCursor> {
  /** Before all partitions. */
  public static final PartitionCursor START = new PartitionCursor("", -1);

  private static final int DIGITS_MAX = 9;
  private static final Comparator<PartitionCursor> ORDER =
      Comparator.comparing(PartitionCursor::topic).thenComparingInt(PartitionCursor::partition);

  /** The page token: topic, slash, partition number. */
  public String token() {
    return topic + "/" + partition;
  }

  /** From {@link #token}; an empty text is the start. Null if this is no token. */
  public static @Nullable PartitionCursor parse(String token) {
    if (token.isEmpty()) {
      return START;
    }
    int slash = token.lastIndexOf('/');
    String digits = token.substring(slash + 1);
    boolean isNumber =
        !digits.isEmpty()
            && digits.length() <= DIGITS_MAX
            && digits.chars().allMatch(c -> c >= '0' && c <= '9');
    if (slash < 0 || !isNumber) {
      return null;
    }
    String name = token.substring(0, slash);
    return TopicNames.isValid(name) || TopicNames.isInternal(name)
        ? new PartitionCursor(name, Integer.parseInt(digits))
        : null;
  }

  @Override
  public int compareTo(PartitionCursor other) {
    return ORDER.compare(this, other);
  }
}
