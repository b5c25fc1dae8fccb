// SPDX-License-Identifier: Apache-2.0
import type * as pb from './generated/v1';
import type { Log } from './log';
import type { Sender } from './outgoing';
import {
  checkDelay,
  type LeasedRecord,
  nameOf,
  OUTPUT,
  type PostponeOptions,
  type ReleaseOptions,
  settlement,
  TRANSACTION,
  type Tracked,
} from './queue';

/** A record in a handler. `release`, `postpone` and `reject` take effect when the handler ends. */
export interface Job extends LeasedRecord {
  /** Aborts at the job's time limit, at the end of the worker's stop timeout, and when a renewal is refused. The job then comes again. */
  signal: AbortSignal;
  /** The work failed. The record returns later, or is dead after its last delivery. */
  release(options?: ReleaseOptions): void;
  /** The work cannot be done now. The record returns after the delay, and this delivery does not count. Throws if retention ends first. */
  postpone(options: PostponeOptions): void;
  /** The record becomes a dead letter, or is discarded if the group has no topic for them. */
  reject(reason?: string): void;
}

/** A job with what only the worker sees. */
export class Lease {
  readonly job: Job & Tracked;
  private readonly cancellation = new AbortController();
  readonly transaction: NonNullable<Tracked[typeof TRANSACTION]> = { state: 'none', mayBeUnfinished: false };
  readonly sender: Sender = { isJob: true };
  choice?: pb.Settlement;
  renewals?: NodeJS.Timeout;
  /** The time limit, and after it the handler's time to end. */
  limit?: NodeJS.Timeout;
  hasEnded = false;
  /** The worker's stop has cancelled the handler. */
  isInterrupted = false;
  /** A renewal was refused. */
  isLost = false;
  /** The handler can know of a lost lease. If it cannot, it completes its work, and a late accept may still count. */
  private hasTakenSignal = false;
  /** Why it is released, once its time limit has passed. */
  overdue?: string;

  constructor(
    readonly record: LeasedRecord,
    private readonly log: Log,
    /** The ledger's mark when the job begins. */
    readonly firstMark: number,
  ) {
    const takeSignal = () => {
      this.hasTakenSignal = true;
      this.transaction.mayBeUnfinished ||= this.isLost;
      return this.cancellation.signal;
    };
    this.job = {
      ...record,
      [TRANSACTION]: this.transaction,
      [OUTPUT]: { from: firstMark, job: this.sender },
      // Node makes the signal at its first use.
      get signal() {
        return takeSignal();
      },
      release: (options) => this.choose(settlement(record, 'RELEASE', options)),
      postpone: (options) => this.choose(settlement(record, 'POSTPONE', options)),
      reject: (reason) => this.choose(settlement(record, 'REJECT', { reason })),
    };
  }

  get name(): string {
    return nameOf(this.record);
  }

  cancel(reason: Error): void {
    this.transaction.mayBeUnfinished ||= this.hasTakenSignal || this.isInterrupted || this.overdue !== undefined;
    this.cancellation.abort(reason);
  }

  stopTimers(): void {
    clearInterval(this.renewals);
    clearTimeout(this.limit);
  }

  private choose(choice: pb.Settlement): void {
    if (this.overdue) return;
    if (this.choice || this.hasEnded || this.transaction.state === 'committed')
      throw new Error('the job is settled already: release, postpone or reject it once, before its handler ends');
    const refusal = checkDelay(this.record, choice, this.log);
    if (refusal) throw refusal;
    this.choice = choice;
  }
}
