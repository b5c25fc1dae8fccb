// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

/**
 * What the partitions of one subscription or fetch session hold in {@link Bound#CALLS}. Beyond half
 * of that bound, a principal borrows from stored state. One thread at a time changes the amount,
 * and any thread may close it.
 */
public final class ReaderMemory implements AutoCloseable {
  private final FairShares calls;
  private final FairShares lender;
  private final String principal;
  private final FairShares.Holding own;
  private final FairShares.Holding borrowed;

  ReaderMemory(FairShares calls, FairShares lender, String principal) {
    this.calls = calls;
    this.lender = lender;
    this.principal = principal;
    own = calls.open(principal);
    borrowed = lender.open(principal);
  }

  /** Shrinks, or grows if there is any room for the principal. */
  public boolean trySet(long bytes) {
    return trySetFromSpare(bytes) || own.tryGrow(bytes - own.amount() - borrowed.amount());
  }

  /** Like {@link #trySet}, but leaves half of the bound to calls that cannot do without it. */
  public boolean trySetFromSpare(long bytes) {
    long more = bytes - own.amount() - borrowed.amount();
    if (more <= 0) {
      borrowed.set(Math.max(0, borrowed.amount() + more));
      own.set(bytes - borrowed.amount());
      return true;
    }
    if (calls.spare(principal) >= 2 * more) {
      return own.tryGrow(more);
    }
    // A principal's only holding may exceed a limit, but a loan must not.
    return lender.room(principal) >= more && borrowed.tryGrow(more);
  }

  @Override
  public void close() {
    own.close();
    borrowed.close();
  }
}
