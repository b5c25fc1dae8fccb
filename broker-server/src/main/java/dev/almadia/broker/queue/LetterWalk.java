// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.topics.PageRules;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A place in a walk through a dead-letter topic, which a page token carries from call to call. One
 * step at a time.
 */
final class LetterWalk {
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  private final LetterStore.Log log;

  /** Whether the token keeps the ends of the first call. */
  private final boolean hasFixedEnds;

  private final List<Long> ends = new ArrayList<>();
  private int partition;
  private long offset;

  /** A token is the topic's id, the partition, the offset, and perhaps each partition's end. */
  LetterWalk(LetterStore.Log log, String token, boolean hasFixedEnds) {
    this.log = log;
    this.hasFixedEnds = hasFixedEnds;
    IntStream.range(0, log.partitions()).forEach(one -> ends.add(log.end(one)));
    if (token.isEmpty()) {
      return;
    }
    List<String> parts = List.of(token.split("-", log.partitions() + 4));
    if (parts.size() < 3
        || (parts.size() > 3) != hasFixedEnds
        || !parts.stream().allMatch(NUMBER.asMatchPredicate())
        || Long.parseLong(parts.get(0)) != log.topic().topicId()
        || Long.parseLong(parts.get(1)) >= log.partitions()) {
      throw new BrokerException(PageRules.badToken(token));
    }
    partition = Integer.parseInt(parts.get(1));
    offset = Long.parseLong(parts.get(2));
    for (int one = 0; hasFixedEnds && one < ends.size(); one++) {
      long fixed = one + 3 < parts.size() ? Long.parseLong(parts.get(one + 3)) : 0;
      ends.set(one, Math.min(ends.get(one), fixed));
    }
  }

  /** Moves to the next offset that is not done, and returns whether there is one. */
  boolean maybeFindOpen(List<RedriveCursor> cursors) {
    for (; partition < ends.size(); partition++, offset = 0) {
      offset = cursors.get(partition).nextOpen(offset);
      if (offset < end()) {
        return true;
      }
    }
    return false;
  }

  void moveTo(long nextOffset) {
    offset = nextOffset;
  }

  int partition() {
    return partition;
  }

  long offset() {
    return offset;
  }

  long end() {
    return ends.get(partition);
  }

  /** Empty after the last partition. */
  String token() {
    if (partition == ends.size()) {
      return "";
    }
    StringBuilder token = new StringBuilder(log.topic().topicId() + "-" + partition + "-" + offset);
    if (hasFixedEnds) {
      ends.forEach(end -> token.append('-').append(end));
    }
    return token.toString();
  }
}
