// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.DiskNeed;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.raft.store.StoreSpace;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a rollback of this broker's disk. The broker stays out of the cluster, because it has
 * forgotten votes and acknowledgements. If other brokers hold all its data, it restarts with an
 * empty directory and is rebuilt. Otherwise an operator must decide, because its old data may be
 * the best copy. Timer thread only.
 */
public final class DiskRollbackHandler {
  private static final Logger LOG = LoggerFactory.getLogger(DiskRollbackHandler.class);

  private final Runnable restartEmpty;
  private final int turnsMin;

  /** Consecutive turns in which nothing prevented an empty restart. */
  private int spareTurns;

  private String lastObstacle = "";

  /** Whether the restart was triggered; never reset. */
  private boolean begins;

  /**
   * Creates the handler.
   *
   * @param restartEmpty ends the broker, sets its data aside and restarts it
   * @param turnsMin turns within which a leader steps down if it has no quorum without this broker
   */
  public DiskRollbackHandler(Runnable restartEmpty, int turnsMin) {
    this.restartEmpty = restartEmpty;
    this.turnsMin = turnsMin;
  }

  /**
   * Checks once whether the broker may restart empty.
   *
   * @param problem what is wrong with the disk
   * @param neededFor what the others need it for; empty if for nothing, null if nobody has said yet
   * @param space room on the device; the old data stay there
   */
  public void turn(BrokerError problem, @Nullable String neededFor, StoreSpace space) {
    if (begins || neededFor == null) {
      spareTurns = 0;
      return;
    }
    String obstacle = obstacle(neededFor, space);
    spareTurns = obstacle.isEmpty() ? spareTurns + 1 : 0;
    if (spareTurns > turnsMin) {
      begins = true;
      restartEmpty.run();
    } else if (!obstacle.isEmpty() && !obstacle.equals(lastObstacle)) {
      lastObstacle = obstacle;
      LOG.error("{}; {}", problem.message(), obstacle);
    }
  }

  private static String obstacle(String neededFor, StoreSpace space) {
    if (neededFor.equals(DiskNeed.BEING_READ)) {
      return "it is rebuilt once the other brokers have read their copies of its data";
    }
    if (!neededFor.isEmpty()) {
      return "it is kept as it is, because it is needed for "
          + neededFor
          + ". Start the other brokers to rebuild it from them. To continue with the old"
          + " state instead, and lose all later writes: stop all brokers, delete"
          + " almadia-peers.note in their data directories, and start them";
    }
    if (space.freeBytes() < space.logBytes()) {
      return "the other brokers can rebuild it, but its disk has no room for both the old"
          + " and the new data: move the data directory away, and start the broker with"
          + " an empty one";
    }
    return "";
  }
}
