// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.DiskNeed;
import dev.almadia.broker.cluster.membership.CopyProofs;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import io.grpc.Deadline;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs the {@link CopyProofs} for all replicas of a broker that wants to set its directory aside.
 * That broker cannot, because it has no usable metadata. Each of its questions to the metadata
 * leader moves the proof on. Any thread; nothing blocks.
 */
final class DiskProofs {
  /** A proof outlasts the pause of a supervisor that restarts the waiting broker. */
  private static final long KEPT_MS = TimeUnit.MINUTES.toMillis(10);

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final Map<Integer, Disk> disks = new TreeMap<>();

  DiskProofs(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
  }

  /** What the broker's disk is still needed for; empty once all is proven. */
  synchronized String neededFor(int brokerId) {
    if (!context.image().brokers().containsKey(brokerId)) {
      return "";
    }
    disks.values().removeIf(disk -> disk.kept.isExpired());
    return disks.computeIfAbsent(brokerId, Disk::new).advance();
  }

  /** The broker has a usable directory again, so a later fault needs a new proof. */
  synchronized void forget(int brokerId) {
    disks.remove(brokerId);
  }

  private final class Disk {
    private final int brokerId;
    private final CopyProofs proofs;
    private final Set<Long> proven = new TreeSet<>();
    private CopyProofs.Progress last = new CopyProofs.Progress(List.of(), List.of());
    private CompletableFuture<CopyProofs.Progress> round = CompletableFuture.completedFuture(last);
    private Deadline kept = context.deadlineAfter(KEPT_MS);

    Disk(int brokerId) {
      this.brokerId = brokerId;
      this.proofs = new CopyProofs(context, forwarder, brokerId);
    }

    String advance() {
      MetadataImage image = context.image();
      boolean isBetweenRounds = round.isDone();
      last = round.getNow(last);
      proven.addAll(last.proven());
      List<Long> left =
          DiskNeed.raftGroupsOn(image, brokerId).stream()
              .filter(id -> !proven.contains(id))
              .toList();
      if (left.isEmpty()) {
        return "";
      }
      if (isBetweenRounds) {
        round = Async.orElse(proofs.advance(left, image.brokers().keySet()), last);
      }
      String neededFor = DiskNeed.nameOf(image, last.needed());
      if (!neededFor.isEmpty()) {
        return neededFor;
      }
      kept = context.deadlineAfter(KEPT_MS);
      return DiskNeed.BEING_READ;
    }
  }
}
