// SPDX-License-Identifier: Apache-2.0
// Makes a consumer's offsets safe to commit. A checkpoint notes the offsets and the ledger's mark, and ends when that mark is settled.
// The program goes on meanwhile.
import type { Assignment } from './assignment';
import type { Ledger } from './ledger';
import type { Owned } from './owned';

export interface FailedOutput {
  error: unknown;
  /** The marks of the records that were queued for the work which no longer counts. */
  from: number;
  to: number;
}

export class Checkpoints {
  isPending = false;
  /** Failures below this mark concern no uncommitted work. */
  private from: number;
  /** The output of the work that is to be committed lies below it. */
  private mark: number;
  private isNextWanted = false;

  constructor(
    private readonly ledger: Ledger,
    private readonly assignment: Assignment,
    private readonly onEnd: (failure?: FailedOutput) => void,
  ) {
    this.from = this.mark = ledger.mark;
  }

  /** The next checkpoint waits for all records that are queued by now. It runs for each record. */
  cover(): void {
    this.mark = this.ledger.mark;
  }

  /** One checkpoint is pending at a time. Without unsettled output, it ends before this returns. */
  begin(): void {
    this.isNextWanted = this.isPending;
    if (this.isPending) return;
    const { assignment, ledger, mark } = this;
    const due = [...assignment.owned.values()].filter((owned) => assignment.goalOf(owned) > owned.safe);
    if (due.length === 0) return;
    for (const owned of due) owned.pending = assignment.goalOf(owned);
    this.isPending = true;
    if (ledger.isSettled(mark)) this.end(due, mark);
    else void ledger.settled(mark).then(() => this.end(due, mark));
  }

  private end(due: Owned[], mark: number): void {
    const { from, ledger } = this;
    const failure = ledger.failureBetween(from, mark);
    this.isPending = false;
    // After a failure all unsafe work is done again, so its later failures do not matter.
    this.from = failure ? ledger.mark : Math.max(from, mark);
    if (!failure) for (const owned of due) owned.safe = Math.max(owned.safe, owned.pending);
    this.onEnd(failure && { error: failure.error, from, to: this.from });
    if (this.isNextWanted) this.begin();
  }
}
