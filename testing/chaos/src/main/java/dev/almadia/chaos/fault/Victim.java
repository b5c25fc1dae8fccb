// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Partition;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The target of a fault. It is drawn with the plan, but a leader is resolved only when the fault
 * begins.
 */
final class Victim {
  private final FaultContext context;
  private final boolean leads;
  private final int place;

  private Victim(FaultContext context, boolean leads, int place) {
    this.context = context;
    this.leads = leads;
    this.place = place;
  }

  /** The one that leads most partitions, or in one case of four any. */
  static Victim draw(SplittableRandom random, FaultContext context) {
    return new Victim(context, random.nextInt(4) > 0, random.nextInt(Integer.MAX_VALUE));
  }

  /** The one that leads most partitions. */
  static Victim leader(SplittableRandom random, FaultContext context) {
    return new Victim(context, true, random.nextInt(Integer.MAX_VALUE));
  }

  int find() {
    List<Integer> brokers = context.site().brokers();
    int any = brokers.get(place % brokers.size());
    return leads ? busiest(any) : any;
  }

  private int busiest(int otherwise) {
    Map<Integer, Integer> led = new TreeMap<>();
    try {
      for (Partition partition : context.admin().listPartitions("")) {
        led.merge(partition.getLeaderBrokerId(), 1, Integer::sum);
      }
    } catch (AlmadiaException e) {
      // Nobody can tell at this moment.
      return otherwise;
    }
    // Partitions without a leader.
    led.remove(0);
    return led.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .orElse(otherwise);
  }
}
