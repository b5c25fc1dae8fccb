// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.raft.store.StoreSpace;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What becomes of a broker whose disk was put back to an older state. It takes no part, because it
 * has forgotten what it promised. If the others have all that it held it begins anew with an empty
 * directory, and is filled by them as one that has lost its disk. Else nothing is done: its old
 * data may be the best there is, and people have to decide. Timer thread only.
 */
public final class DiskRollbackHandler {
  private static final Logger LOG = LoggerFactory.getLogger(DiskRollbackHandler.class);

  private final Runnable beginAnew;
  private final int turnsMin;
  private int spareTurns;
  private String lastObstacle = "";
  private boolean begins;

  /**
   * Nothing has happened.
   *
   * @param beginAnew ends the broker, sets aside what it holds, and lets it start again
   * @param turnsMin in so many turns a leader that has no quorum without this broker steps down
   */
  public DiskRollbackHandler(Runnable beginAnew, int turnsMin) {
    this.beginAnew = beginAnew;
    this.turnsMin = turnsMin;
  }

  /**
   * One turn.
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
      beginAnew.run();
    } else if (!obstacle.isEmpty() && !obstacle.equals(lastObstacle)) {
      lastObstacle = obstacle;
      LOG.error("{}; {}", problem.message(), obstacle);
    }
  }

  private static String obstacle(String neededFor, StoreSpace space) {
    if (!neededFor.isEmpty()) {
      return "it is kept as it is, because it is needed for "
          + neededFor
          + ". Bring the other brokers back, and it is filled by them. Or go on with the old state,"
          + " and lose what was written since: stop all brokers, delete almadia-peers.note in their"
          + " data directories, and start them";
    }
    if (space.freeBytes() < space.logBytes()) {
      return "the others can fill it again, but its device has no room for that beside what is"
          + " there: move the data directory away, and start the broker with an empty one";
    }
    return "";
  }
}
