// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.queue;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The clients of queue groups in one run.
 *
 * @param pauseMillis between two writes, on average
 * @param groups the first has dead letters; the others discard, or keep their dead jobs as a share
 *     group does. Those that discard are reset if the brokers are simulated
 * @param workers of each group
 * @param trims whether unfinished records are trimmed
 * @param delays whether records wait for wall clocks
 */
public record QueueOptions(long pauseMillis, int groups, int workers, boolean trims, boolean delays)
    implements Workload.Kind {
  public QueueOptions(long pauseMillis, int groups, int workers, boolean trims) {
    this(pauseMillis, groups, workers, trims, true);
  }

  public static QueueOptions draw(SimRandom random) {
    int groups = random.chance(0.4) ? 2 : 1;
    return new QueueOptions(groups * random.between(250L, 500L), groups, 2, random.chance(0.3));
  }

  /** A jump of the clocks can lengthen a delay by hours, and then no queue would drain. */
  @Override
  public QueueOptions under(Collection<String> faults) {
    return new QueueOptions(
        pauseMillis,
        groups,
        workers,
        trims,
        faults.stream().noneMatch(kind -> kind.contains("clock")));
  }

  @Override
  public @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    return QueueWorkload.start(new QueueWorld(world, cluster, this, null));
  }

  @Override
  public int clientCount() {
    return 1 + groups * workers;
  }

  @Override
  public String describe() {
    return " queues="
        + groups
        + "x"
        + workers
        + "/"
        + pauseMillis
        + "ms"
        + (trims ? " queue-trims" : "")
        + (delays ? " delays" : "");
  }
}
