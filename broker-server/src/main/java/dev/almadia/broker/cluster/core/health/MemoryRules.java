// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.core.SafeText;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.BoundUse;
import dev.almadia.v1.Finding;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;

/** Warns before a shared limit refuses its largest user, and for a while after a refusal. */
public final class MemoryRules {
  private static final int WARNING_PERCENT = 80;

  private record OnBroker(int brokerId, BoundUse use) {
    long percentOf(long amount) {
      return amount * 100 / Math.max(1, use.getLimit());
    }

    long percent() {
      return percentOf(use.getUsed());
    }
  }

  private MemoryRules() {}

  /** Replicas hold the same state, so each limit has one finding, for its fullest broker. */
  public static List<Finding> apply(Map<Integer, BrokerReading> readings) {
    Map<String, OnBroker> fullest = new LinkedHashMap<>();
    Set<String> refused = new HashSet<>();
    readings.forEach((brokerId, reading) -> {
      for (BoundUse use : reading.status().getBoundsList()) {
        if (use.getHasRefused()) {
          refused.add(use.getContent());
        }
        fullest.merge(
            use.getContent(),
            new OnBroker(brokerId, use),
            BinaryOperator.maxBy(Comparator.comparingLong(OnBroker::percent)));
      }
    });
    FindingList found = new FindingList();
    fullest.forEach((content, one) -> {
      if (one.percent() >= WARNING_PERCENT || refused.contains(content)) {
        warn(found, one, refused.contains(content));
      }
    });
    return found.toList();
  }

  private static void warn(FindingList found, OnBroker one, boolean hasRefused) {
    BoundUse use = one.use();
    boolean isCount = use.getSetting().isEmpty();
    String limit =
        isCount
            ? Quantities.count(use.getLimit()) + " "
            : Quantities.bytes((double) use.getLimit()) + " for ";
    String holder =
        use.getLargestList().stream()
            .findFirst()
            .map(share ->
                share.getPrincipal().isEmpty()
                    ? "; " + one.percentOf(share.getHeld()) + " % belong to no principal"
                    : "; "
                        + SafeText.of(share.getPrincipal())
                        + " holds "
                        + one.percentOf(share.getHeld())
                        + " %")
            .orElse("");
    String raisedBy = use.getRaisedBy().isEmpty() ? use.getSetting() : use.getRaisedBy();
    // The holder may be a topic. With this resource, a viewer with patterns sees only the code.
    found.add(
        "MEMORY_NEARLY_FULL",
        "memory/" + (isCount ? "counts" : use.getSetting()),
        "broker "
            + one.brokerId()
            + " uses "
            + one.percent()
            + " % of its limit of "
            + limit
            + use.getContent()
            + holder
            + (hasRefused ? "; requests were refused in the last five minutes" : ""),
        use.getRemedy() + (isCount ? "" : ", or raise " + raisedBy));
  }
}
