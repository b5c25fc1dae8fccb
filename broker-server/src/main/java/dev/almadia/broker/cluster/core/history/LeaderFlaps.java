// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.history;

import dev.almadia.v1.ClusterEvent;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds Raft groups whose leader changes too often. It keeps four times per Raft group. One thread
 * at a time.
 */
public final class LeaderFlaps {
  /** A first election and a broker's restart make three changes. */
  private static final int CHANGES_MAX = 3;

  private static final long WINDOW_MS = TimeUnit.MINUTES.toMillis(10);

  /** The times of the last changes by resource, newest first; 0 where there were fewer. */
  private final NavigableMap<String, long[]> changesMs = new TreeMap<>();

  /** Takes note of an event that has its time. */
  public void add(ClusterEvent event) {
    String resource = event.getResource();
    if (event.getType().equals("LEADER_CHANGED")) {
      long[] timesMs = changesMs.computeIfAbsent(resource, _ -> new long[CHANGES_MAX + 1]);
      System.arraycopy(timesMs, 0, timesMs, 1, CHANGES_MAX);
      timesMs[0] = event.getTimeMs();
    } else if (event.getType().equals("TOPIC_DELETED") || event.getType().equals("TOPIC_CREATED")) {
      changesMs.subMap(resource + "/", resource + "/" + Character.MAX_VALUE).clear();
    }
  }

  /** The resources with more than three changes in the last ten minutes, sorted. */
  public List<String> flapping(long nowMs) {
    changesMs.values().removeIf(timesMs -> Math.abs(nowMs - timesMs[0]) > WINDOW_MS);
    return changesMs.entrySet().stream()
        .filter(one -> nowMs - one.getValue()[CHANGES_MAX] <= WINDOW_MS)
        .map(Map.Entry::getKey)
        .toList();
  }
}
