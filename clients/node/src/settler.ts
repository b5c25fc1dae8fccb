// SPDX-License-Identifier: Apache-2.0
// Sends a worker's settlements. One Settle is in flight for each partition. So settlements gather into batches, none overtakes a
// renewal, and a partition without a leader delays no other.
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import type { Connection } from './connection';
import { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import type { Lease } from './job';
import type { Outage } from './log';
import type { Queue } from './queue';

/** The pause after a call that has failed for the client's whole timeout. */
export const REPEAT_MS = 200;

interface Listener {
  /** The lease no longer counts as held: its settlement is answered, or is repeated beyond the client's timeout. */
  onLetGo(lease: Lease): void;
  /** A partition has nothing more to send. An error ends the worker. */
  onEnd(failure?: { error: unknown }): void;
}

export class Settler {
  /** By partition. A partition is here while its `send` runs. */
  private readonly unsent = new Map<number, Map<Lease, pb.Settlement>>();
  private readonly cancellation = new AbortController();

  constructor(
    private readonly connection: Connection,
    private readonly queue: Queue,
    private readonly outage: Outage,
    private readonly listener: Listener,
  ) {
    setMaxListeners(0, this.cancellation.signal);
  }

  get isIdle(): boolean {
    return this.unsent.size === 0;
  }

  submit(lease: Lease, what: pb.Settlement): void {
    const { partition } = lease.record;
    const waiting = this.unsent.get(partition);
    if (waiting) waiting.set(lease, what);
    else if (!this.cancellation.signal.aborted) void this.send(partition, new Map([[lease, what]]));
  }

  /** Ends the calls, and sends nothing more. */
  giveUp(): void {
    this.cancellation.abort();
  }

  private async send(partition: number, waiting: Map<Lease, pb.Settlement>): Promise<void> {
    const { signal } = this.cancellation;
    const onFailure = (error: AlmadiaError) => this.outage.fail(error, partition);
    let failure: { error: unknown } | undefined;
    this.unsent.set(partition, waiting);
    try {
      await turn();
      while (waiting.size > 0) {
        const [leases, batch] = [[...waiting.keys()], [...waiting.values()]];
        waiting.clear();
        let isDown = false;
        for (const [at, result] of (await this.queue.settle(batch, { signal, onFailure })).entries()) {
          const [lease, error] = [leases[at], result instanceof AlmadiaError ? result : undefined];
          const isRenewal = batch[at].action === pb.SettleAction.SETTLE_ACTION_RENEW;
          isDown ||= error?.isTemporary === true;
          // A late accept still counts. The next renewal comes by itself.
          if (!error?.isTemporary || signal.aborted) this.note(lease, isRenewal, error);
          else if (!isRenewal) waiting.set(lease, batch[at]);
          if (!isRenewal) this.listener.onLetGo(lease);
        }
        if (!isDown) this.outage.end(partition);
        else await sleep(REPEAT_MS, undefined, { signal }).catch(() => {});
      }
    } catch (error) {
      failure = { error };
    }
    this.unsent.delete(partition);
    this.listener.onEnd(failure);
  }

  private note(lease: Lease, isRenewal: boolean, error?: AlmadiaError): void {
    // The job's own transaction may have the record. If it does not, its commit fails.
    if (lease.isLost || (lease.transaction.state !== 'none' && ['held', 'finished'].includes(error?.metadata.cause ?? ''))) return;
    lease.job.error = error;
    if (!error) return;
    const cause = error.code === 'CANCELLED' ? 'the worker has stopped before a broker answered' : error.message;
    this.connection.log.warn(`Could not ${isRenewal ? 'renew' : 'settle'} ${lease.name}, so it may run again: ${cause}`);
    lease.isLost = error.reason === 'LEASE_LOST';
    if (lease.isLost) lease.cancel(error);
  }
}
