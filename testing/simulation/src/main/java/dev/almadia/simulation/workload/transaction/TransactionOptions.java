// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.Workload;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transactional clients of a run. The seed draws their roles.
 *
 * @param coordinators how many are created beforehand; 0 leaves the default to the first call
 * @param pairs pairs of clients; the two of a pair have the same role. With five, each role has one
 * @param members members of the exactly-once pipeline
 * @param pauseMillis mean pause of a client between two transactions
 * @param trims whether logs are trimmed
 * @param deletesGroup whether a consumer group is deleted during the run
 */
public record TransactionOptions(
    int coordinators, int pairs, int members, long pauseMillis, boolean trims, boolean deletesGroup)
    implements Workload.Kind {
  /** Draws the options. Few coordinators cost less, and more transactions meet in each. */
  public static TransactionOptions draw(SimRandom random) {
    int members = random.pick(List.of(0, 0, 0, 1, 2, 3));
    return new TransactionOptions(
        random.chance(0.03) ? 0 : random.between(1, 2),
        members > 1 ? 1 : 2,
        members,
        random.pick(List.of(200L, 400L, 400L)),
        random.chance(0.7),
        random.chance(0.15));
  }

  /** A pair of clients in each role, and a pipeline, for real brokers. */
  public static TransactionOptions allRoles(long pauseMillis) {
    return new TransactionOptions(
        0, TransactionClient.Role.values().length, 2, pauseMillis, true, false);
  }

  /** How many clients there are, including the auditor. */
  @Override
  public int clientCount() {
    return 1 + 2 * pairs + members;
  }

  @Override
  public @Nullable Workload start(ClientWorld world, @Nullable SimCluster cluster) {
    return TransactionWorkload.start(cluster, this, world::newCaller);
  }

  @Override
  public String describe() {
    return " " + this;
  }
}
