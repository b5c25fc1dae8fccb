// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.combined;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Trait;
import dev.almadia.simulation.workload.Workload;
import dev.almadia.simulation.workload.queue.QueueOptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The features of one run's topics.
 *
 * @param topics the first may be mirrored; a third is restored from the first
 * @param flipsBits false if disks get lost, which could take the only intact copy of a segment
 */
public record CombinedOptions(List<Set<Trait>> topics, QueueOptions queues, boolean flipsBits)
    implements Workload.Kind {
  private static final Set<Trait> FREE =
      EnumSet.complementOf(EnumSet.of(Trait.RESTORE, Trait.MIRROR, Trait.SECURITY, Trait.UPGRADE));

  /** The network faults aim at so many of the first clients. */
  private static final int CLIENTS = 10;

  public static CombinedOptions draw(SimRandom random, boolean flipsBits) {
    Set<Trait> ofCluster = EnumSet.noneOf(Trait.class);
    Stream.of(Trait.SECURITY, Trait.UPGRADE)
        .filter(trait -> random.chance(0.3))
        .forEach(ofCluster::add);
    List<Set<Trait>> topics = new ArrayList<>();
    for (int count = random.between(2, 3); count > 0; count--) {
      Set<Trait> traits = EnumSet.copyOf(ofCluster);
      FREE.stream().filter(trait -> random.chance(0.55)).forEach(traits::add);
      topics.add(traits);
    }
    if (random.chance(0.45)) {
      topics.get(0).add(Trait.MIRROR);
    }
    if (topics.size() == 3) {
      topics.get(0).add(Trait.TIERING);
      topics.get(2).addAll(List.of(Trait.TIERING, Trait.RESTORE));
    }
    return new CombinedOptions(
        topics,
        new QueueOptions(1_000, random.chance(0.2) ? 2 : 1, 2, random.chance(0.2)),
        flipsBits);
  }

  /** Whether any topic has this feature. */
  public boolean has(Trait trait) {
    return topics.stream().anyMatch(traits -> traits.contains(trait));
  }

  @Override
  public CombinedOptions under(Collection<String> faults) {
    return new CombinedOptions(topics, queues.under(faults), flipsBits);
  }

  @Override
  public @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    var workload = new CombinedWorkload(world, Objects.requireNonNull(cluster), this);
    return workload.setUp() ? workload : null;
  }

  @Override
  public int clientCount() {
    return CLIENTS;
  }

  @Override
  public String describe() {
    return " features=" + topics.toString().replace(" ", "");
  }
}
