// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the table files of long logs that are joined. Without joins a busy group gets a file with
 * each flush, and 1 TB could take 650,000.
 */
final class JoinPlan {
  /**
   * A joined file holds at most about 1/LOG_PART of its log, since a trim frees only whole files.
   */
  private static final int LOG_PART = 8;

  /**
   * A file is joined only into one that is so many times as large, so that a byte is seldom joined
   * twice.
   */
  private static final int GROWTH_MIN = 8;

  /** A table file below level 0. It holds one group's entries. */
  record Table(String name, int level, long groupId, long bytes) {}

  private JoinPlan() {}

  /**
   * Returns runs of neighbours, each of one group and level.
   *
   * @param tables all of one family, by level and key
   * @param joinedBytes the size of a joined file, if its log is long enough
   */
  static List<List<Table>> runs(List<Table> tables, long joinedBytes) {
    Map<Long, Long> logBytes = new HashMap<>();
    tables.forEach(table -> logBytes.merge(table.groupId(), table.bytes(), Long::sum));
    List<List<Table>> runs = new ArrayList<>();
    int start = 0;
    long bytes = 0;
    for (int at = 0; at < tables.size(); at++) {
      Table table = tables.get(at);
      if (table.groupId() != tables.get(start).groupId()
          || table.level() != tables.get(start).level()) {
        start = at;
        bytes = 0;
      }
      bytes += table.bytes();
      long wantedBytes =
          Math.min(joinedBytes, logBytes.getOrDefault(table.groupId(), 0L) / LOG_PART);
      boolean isSmall = table.bytes() * GROWTH_MIN <= wantedBytes;
      if (isSmall && bytes >= wantedBytes) {
        runs.add(tables.subList(start, at + 1));
      }
      if (!isSmall || bytes >= wantedBytes) {
        start = at + 1;
        bytes = 0;
      }
    }
    return runs;
  }
}
