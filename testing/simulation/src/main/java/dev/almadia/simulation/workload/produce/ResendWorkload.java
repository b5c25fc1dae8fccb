// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ResponseChecks;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.WorkloadTopic;
import java.util.Arrays;
import java.util.List;

/**
 * One {@link GrowthWriter} resends to a shared topic. The committed logs must have each of its
 * records once.
 */
public final class ResendWorkload implements Workload {
  private static final long WAIT_MILLIS_MAX = 120_000;

  private final WorkloadTopic topic;
  private final GrowthWriter writer;

  private ResendWorkload(WorkloadTopic topic, GrowthWriter writer) {
    this.topic = topic;
    this.writer = writer;
  }

  /** The topic must take writes. */
  public static Workload join(WorkloadTopic topic, SimRandom random) {
    boolean knowsIds = topic.image().config().getDedupWindowMs() > 0;
    List<GrowthWriter.Kind> kinds =
        Arrays.stream(GrowthWriter.Kind.values())
            .filter(kind -> knowsIds || kind != GrowthWriter.Kind.RECORD_IDS)
            .toList();
    GrowthWriter writer = new GrowthWriter(topic, random.pick(kinds), null);
    writer.next();
    return new ResendWorkload(topic, writer);
  }

  @Override
  public boolean settle(List<Integer> healthy) {
    ResponseChecks checks = topic.world().responseChecks();
    if (!topic.cluster().runUntil(WAIT_MILLIS_MAX, writer::isDone)) {
      checks.broken("G11", "a healed topic takes writes", topic.name());
      return false;
    }
    // The ledger may lag behind the last acknowledgement.
    if (!topic
        .cluster()
        .runUntil(WAIT_MILLIS_MAX, () -> writer.keys().allMatch(key -> copies(key) > 0))) {
      checks.broken("G1", "a resent record is stored", topic.name());
      return false;
    }
    List<String> doubled = writer.keys().filter(key -> copies(key) > 1).toList();
    if (!doubled.isEmpty()) {
      checks.broken("G6", "a resent record is stored once", doubled.toString());
    }
    return doubled.isEmpty();
  }

  private int copies(String key) {
    return topic.logs().stream()
        .mapToInt(log -> log.records().offsetsOf(ByteString.copyFromUtf8(key)).size())
        .sum();
  }
}
