// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import dev.almadia.codec.Murmur2;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ResponseChecks;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;

/**
 * Lets {@link GrowthWriter}s repeat each other's record ids under new sequences, and checks that
 * all answers and the reader agree on each record's place. A record's id is its key.
 */
final class RepeatedIds {
  /** Shares of repeats in a batch. Whole batches of them take another path in the broker. */
  private static final List<Double> SHARES = List.of(0.0, 0.0, 0.3, 0.6, 1.0);

  /** The newest ids may still be on their way. */
  private static final int RECENT = 12;

  /** A simulated partition remembers 1,000 ids. After so many, batches only repeat. */
  private static final int IDS_MAX = 900;

  private final SimRandom random;
  private final ResponseChecks checks;
  private final IntSupplier partitions;
  private final boolean grows;
  private final List<String> repeatable = new ArrayList<>();
  private final Map<String, String> places = new TreeMap<>();
  private final Set<String> applied = new TreeSet<>();
  private int ids;

  /**
   * Creates it.
   *
   * @param partitions the highest count that the topic may have by now
   */
  RepeatedIds(SimRandom random, ResponseChecks checks, IntSupplier partitions) {
    this.random = random;
    this.checks = checks;
    this.partitions = partitions;
    this.grows = random.chance(0.5);
  }

  /** Whether the topic grows in this run. */
  boolean grows() {
    return grows;
  }

  /** Whether writers with sequences name the partition. */
  boolean namesPartition() {
    return !grows && partitions.getAsInt() == 1;
  }

  /** Replaces some of a new batch's keys by earlier ones. */
  List<String> mix(List<String> fresh) {
    double share = random.pick(SHARES);
    List<String> keys = new ArrayList<>();
    for (String key : fresh) {
      if (!repeatable.isEmpty() && (ids >= IDS_MAX || random.chance(share))) {
        int from = random.chance(0.5) ? 0 : Math.max(0, repeatable.size() - RECENT);
        keys.add(random.pick(repeatable.subList(from, repeatable.size())));
      } else {
        keys.add(key);
        ids++;
        if (!grows) {
          repeatable.add(key);
        }
      }
    }
    return keys;
  }

  /** Checks the answer to a batch with these keys. */
  void answered(List<String> keys, List<PartitionResult> results) {
    Set<Integer> covered = new TreeSet<>();
    for (PartitionResult result : results) {
      for (int i = 0; i < result.getRecordCount(); i++) {
        int record = result.getRecordIndexesCount() == 0 ? i : result.getRecordIndexes(i);
        if (!covered.add(record)) {
          checks.wrong("an answer names each record once", results.toString());
        }
        if (!result.hasFailure()) {
          stored(keys.get(record), result, i);
        }
      }
    }
    if (covered.size() != keys.size()) {
      checks.wrong("an answer names each record once", results.toString());
    }
  }

  private void stored(String key, PartitionResult result, int item) {
    if (result.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED && !applied.add(key)) {
      checks.broken("G6", "a record id is appended once", key);
    }
    long dense = result.getFirstOffset() < 0 ? -1 : result.getFirstOffset() + item;
    long offset = result.getRecordOffsetsCount() == 0 ? dense : result.getRecordOffsets(item);
    if (offset < 0) {
      return;
    }
    // An id that is written while partitions are added can be missed, so it is not repeated.
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    if (grows
        && result.getPartition()
            == Murmur2.partition(bytes, 0, bytes.length, partitions.getAsInt())) {
      repeatable.add(key);
    }
    found(key, result.getPartition(), offset);
  }

  /** An answer or the reader has given a record's place. */
  void found(String key, int partition, long offset) {
    String place = partition + "/" + offset;
    String before = places.put(key, place);
    if (before != null && !before.equals(place)) {
      checks.broken(
          "G6", "a record id has one place", key + " is at " + before + " and at " + place);
    }
  }
}
