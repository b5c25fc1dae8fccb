// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.BoundUse;
import dev.almadia.internal.v1.GetBrokerStatusResponse;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells {@link MemoryBounds} how full the other brokers are, so that a leader does not fill a
 * follower that has a smaller heap or more replicas. It asks only while the state here changes, or
 * while another broker is half full. It also logs this broker's refusals.
 */
final class MemoryPoll {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryPoll.class);
  private static final long PAUSE_MS = 1_000;
  private static final long CHANGE_BYTES_MIN = 64 << 10;

  private final ControlContext context;
  private final BrokerStatuses statuses;
  private final Map<Integer, Map<Bound, FairShares.Usage>> heard = new TreeMap<>();
  private long askedAtBytes;

  MemoryPoll(ControlParts parts) {
    this.context = parts.context();
    this.statuses = new BrokerStatuses(parts);
  }

  /** Takes turns until the broker's timers end. */
  void start() {
    Loop.awaiting("the poll of memory", context.timers(), PAUSE_MS, this::turn).start();
  }

  /** This broker's report. Caches are meant to be full, and a stalled peer has other findings. */
  static List<BoundUse> reportOf(MemoryBounds memory) {
    List<BoundUse> uses = new ArrayList<>();
    for (Bound bound : Bound.values()) {
      if (bound != Bound.CACHES && bound != Bound.PEERS) {
        uses.add(
            useOf(bound.content(), memory.remedyOf(bound), memory.of(bound).usage())
                .setSetting(bound.setting().key())
                .setRaisedBy(memory.raisedBy(bound).key())
                .setHasRefused(memory.refusals().has(bound.setting().key()))
                .build());
      }
    }
    for (MemoryBounds.Watched one : memory.watched()) {
      uses.add(
          useOf(one.content(), one.remedy(), one.usage().get())
              .setHasRefused(memory.refusals().has(one.content()))
              .build());
    }
    uses.removeIf(
        use -> !use.getHasRefused() && (use.getUsed() == 0 || use.getUsed() < use.getLimit() / 2));
    return uses;
  }

  private static BoundUse.Builder useOf(String content, String remedy, FairShares.Usage usage) {
    BoundUse.Builder use =
        BoundUse.newBuilder()
            .setContent(content)
            .setRemedy(remedy)
            .setLimit(usage.limit())
            .setUsed(usage.used());
    usage
        .largest()
        .forEach(
            share -> use.addLargestBuilder().setPrincipal(share.principal()).setHeld(share.held()));
    return use;
  }

  private CompletableFuture<?> turn() {
    MemoryBounds memory = context.memory();
    memory.refusals().takeWarnings(context.nanoTime()).forEach(line -> LOG.warn("{}", line));
    long bytes = memory.of(Bound.STATE).used() + memory.of(Bound.SCHEMAS).used();
    if (heard.isEmpty() && Math.abs(bytes - askedAtBytes) < CHANGE_BYTES_MIN) {
      return Loop.DONE;
    }
    askedAtBytes = bytes;
    return statuses.ask().thenAccept(this::hear);
  }

  /** A broker that answers late keeps its last report, because a full heap makes it slow. */
  private void hear(Map<Integer, GetBrokerStatusResponse> answers) {
    answers.forEach((brokerId, status) -> heard.put(brokerId, replicatedOf(status)));
    heard.keySet().removeIf(id -> id == context.brokerId() || !context.isReachable(id));
    heard.values().removeIf(Map::isEmpty);
    context.memory().hear(heard);
  }

  private static Map<Bound, FairShares.Usage> replicatedOf(GetBrokerStatusResponse status) {
    Map<Bound, FairShares.Usage> usages = new EnumMap<>(Bound.class);
    for (BoundUse use : status.getBoundsList()) {
      for (Bound bound : Bound.values()) {
        if (bound.isReplicated() && bound.setting().key().equals(use.getSetting())) {
          usages.put(
              bound,
              new FairShares.Usage(
                  use.getLimit(),
                  use.getUsed(),
                  use.getLargestList().stream()
                      .map(share -> new FairShares.Share(share.getPrincipal(), share.getHeld()))
                      .toList()));
        }
      }
    }
    return usages;
  }
}
