// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core.config;

/**
 * Identifies a replica by its broker and its life, which counts up on that broker. A replica that
 * was removed or lost its disk never returns. Its replacement on the same broker has the next life,
 * so it cannot vote twice or vouch for lost entries.
 *
 * <p>Both parts form one number, which is opaque to the core: the broker id is in the low 16 bits
 * and the life above them. The id of the first life equals the broker id.
 */
public final class ReplicaId {
  /** Broker ids are 1 to this. */
  public static final int BROKER_ID_MAX = 0xffff;

  /** Lives are 0 to this. */
  public static final int LIFE_MAX = 0x7fff;

  private static final int LIFE_SHIFT = 16;

  private ReplicaId() {}

  /**
   * The number of a replica.
   *
   * @param brokerId 1 to {@link #BROKER_ID_MAX}
   * @param life 0 for the first replica of the group on that broker, to {@link #LIFE_MAX}
   * @throws IllegalArgumentException if one of them is out of range
   */
  public static int of(int brokerId, int life) {
    if (brokerId < 1 || brokerId > BROKER_ID_MAX || life < 0 || life > LIFE_MAX) {
      throw new IllegalArgumentException("broker " + brokerId + ", life " + life);
    }
    return life << LIFE_SHIFT | brokerId;
  }

  public static int broker(int replicaId) {
    return replicaId & BROKER_ID_MAX;
  }

  /** Which of its lives on that broker it is. */
  public static int life(int replicaId) {
    return replicaId >>> LIFE_SHIFT;
  }

  /** Formats the id for display: the broker id, then a dot and the life unless it is the first. */
  public static String show(int replicaId) {
    return life(replicaId) == 0
        ? String.valueOf(broker(replicaId))
        : broker(replicaId) + "." + life(replicaId);
  }
}
