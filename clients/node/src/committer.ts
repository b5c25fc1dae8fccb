// SPDX-License-Identifier: Apache-2.0
// Sends the commits that a consumer's program causes, and waits for their answers. Exactly once, each carries the staged results.
import type { Connection } from './connection';
import { AlmadiaError, make } from './errors';
import type { Membership } from './membership';
import { nameOf, type Owned } from './owned';
import type { Compression, Data, SendOptions } from './records';
import { Staging } from './transaction';

export class Committer {
  private results: Staging;
  /** That of the stream whose records the results stem from. */
  private generation = 0;
  /** The last record or batch that had results, and what removes them. */
  private last?: { work: object; undo(): boolean };
  /** Results are on their way to a commit. Another commit would take their offsets without them. */
  private isSending = false;

  constructor(
    private readonly connection: Connection,
    private readonly member: Membership,
    private readonly compression?: Compression,
  ) {
    this.results = this.newResults();
  }

  /** Whether the stream has ended since the present results began. */
  get isVoid(): boolean {
    return this.generation !== this.member.generation;
  }

  /** Discards the results of an earlier stream. */
  catchUp(): void {
    if (this.isVoid) [this.results, this.generation] = [this.newResults(), this.member.generation];
  }

  /** Adds a result of the work, which is the record or batch in hand. */
  async stage(work: object, topic: string, value: Data, options: SendOptions): Promise<void> {
    if (this.isVoid) return;
    if (this.last?.work !== work) this.last = { work, undo: this.results.mark() };
    await this.orStartOver(this.results.add(topic, value, options));
  }

  /** Removes the results of the work. Returns false if some are staged already. */
  takeBack(work: object | undefined): boolean {
    return !this.last || this.last.work !== work || this.last.undo();
  }

  /** Exactly once, no record may be in hand. */
  async send(deadline?: number): Promise<void> {
    if (!this.member.isExactlyOnce) return this.member.commit();
    if (this.isVoid || this.isSending || !this.member.assignment.hasDue) return;
    this.isSending = true;
    await this.sendResults(deadline).finally(() => {
      this.isSending = false;
    });
  }

  private async sendResults(deadline?: number): Promise<void> {
    const { assignment, checkpoints, changed } = this.member;
    // The offsets must match the results, so the program waits for this checkpoint.
    checkpoints.begin();
    if (checkpoints.isPending) await changed.until(() => !checkpoints.isPending, deadline);
    if (checkpoints.isPending || this.isVoid) return;
    const { results } = this;
    this.results = this.newResults();
    const transaction = await this.orStartOver(results.flush(deadline));
    if (transaction && !this.isVoid) assignment.commit({ transaction, receipts: results.receipts, recordCount: results.recordCount });
  }

  /** Commits the present goals of these partitions, and resolves when that is confirmed. A seek back lowers a goal. */
  async confirm(partitions: Owned[], timeoutMs: number, skipsLost = false): Promise<void> {
    const { member } = this;
    const { assignment } = member;
    const deadline = performance.now() + timeoutMs;
    const goals = new Map(partitions.map((owned) => [owned, assignment.goalOf(owned)]));
    const dueNow = () => [...goals].filter(([owned, goal]) => owned.committed < Math.min(goal, assignment.goalOf(owned)));
    for (;;) {
      await this.send(deadline);
      for (const [owned] of dueNow().filter(([each]) => skipsLost && each.isLost)) {
        this.connection.log.warn(
          `the consumer closes after it has lost ${nameOf(owned.source)}, whose uncommitted records will be read again`,
        );
        goals.delete(owned);
      }
      const due = dueNow();
      if (due.length === 0) return;
      for (const [owned] of due) {
        if (owned.isGone)
          throw make(`The member has lost ${nameOf(owned.source)} before its commit was confirmed`, 'ABORTED', 'COMMIT_STALE');
        if (owned.refusal) throw owned.refusal;
      }
      if (performance.now() >= deadline) {
        const cause = member.checkpoints.isPending ? ': it waits for records that this client has queued' : '';
        const error = make(`A commit was not confirmed within ${timeoutMs} ms${cause}`, 'DEADLINE_EXCEEDED');
        throw Object.assign(error, { cause: member.obstacle });
      }
      await member.changed.wait(Math.min(1000, deadline - performance.now()));
    }
  }

  private newResults(): Staging {
    return new Staging(this.connection, { group: this.member.opening.group }, this.compression);
  }

  /** If results may be missing, their offsets must not be committed. After an outage their records come again. */
  private async orStartOver<T>(staging: Promise<T>): Promise<T | undefined> {
    try {
      return await staging;
    } catch (error) {
      const outage = error instanceof AlmadiaError && error.isTemporary ? error : undefined;
      this.member.startOver(outage);
      if (!outage) throw error;
      return undefined;
    }
  }
}
