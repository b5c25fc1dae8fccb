// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.core;

import dev.almadia.internal.v1.LineageState;

/**
 * The epochs through which a replicated state has come. Immutable.
 *
 * <p>Terms and versions cannot tell histories apart: after data directories are copied, both copies
 * count on from the same numbers. So each leader draws a random <i>epoch</i>, and the state records
 * how far it got in it. What was written in another epoch, or later in a known one, belongs to
 * another history.
 *
 * <p>Entries are applied with this class, so its rules are frozen.
 */
public record Lineage(LineageState state) {
  public static final Lineage EMPTY = new Lineage(LineageState.getDefaultInstance());

  /** No epoch. Below feature level 3, nothing has one. */
  public static final int NONE = 0;

  /** What was written in a forgotten epoch counts as foreign, so an operator decides about it. */
  public static final int EPOCHS_MAX = 4096;

  /** Records that the state has reached a position. */
  public Lineage with(int epoch, long position) {
    if (epoch == NONE || contains(epoch, position)) {
      return this;
    }
    int known = indexOf(epoch);
    if (known >= 0) {
      return new Lineage(state.toBuilder().setEnds(known, position).build());
    }
    int count = state.getEpochsCount();
    int first = count < EPOCHS_MAX ? 0 : 1;
    return new Lineage(
        LineageState.newBuilder()
            .addAllEpochs(state.getEpochsList().subList(first, count))
            .addEpochs(epoch)
            .addAllEnds(state.getEndsList().subList(first, count))
            .addEnds(position)
            .build());
  }

  /** Whether this history has passed a position of an epoch. */
  public boolean contains(int epoch, long position) {
    int known = indexOf(epoch);
    return known >= 0 && position <= state.getEnds(known);
  }

  /** An epoch's place, counted from the oldest; -1 if this history lacks it. */
  public int indexOf(int epoch) {
    for (int index = state.getEpochsCount() - 1; index >= 0; index--) {
      if (state.getEpochs(index) == epoch) {
        return index;
      }
    }
    return -1;
  }

  /** The newest epoch, or {@link #NONE}. */
  public int last() {
    return state.getEpochsCount() == 0 ? NONE : state.getEpochs(state.getEpochsCount() - 1);
  }
}
