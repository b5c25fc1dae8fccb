// SPDX-License-Identifier: Apache-2.0
// The plain calls of a queue.
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Connection, pauseAfter } from './connection';
import { AlmadiaError, ofFailure, refusal } from './errors';
import * as pb from './generated/v1';
import { type Ledger, outputErrorOf } from './ledger';
import { type Log, reasonOf, SLOW_MS } from './log';
import { ANY, between, checkOptions } from './options';
import type { Sender } from './outgoing';
import { type ReadRecord, recordOf } from './records';
import { RETENTION_ADVICE } from './rules';

// The limits of the API.
export const CALL_RECORDS_MAX = 1000;
const WAIT_MS_MAX = 30_000;
const DELAY = between(0, 7 * 86_400_000);
const REASON_CHARACTERS_MAX = 1000;

const ADVICE_MS = 60_000;
const SETTLE_MS_MIN = 2_000;

/** One delivery of a record. */
export interface LeasedRecord extends ReadRecord {
  group: string;
  lease: string;
  leaseMs: number;
  /** 1 for the first delivery. */
  deliveryCount: number;
  /** The record has failed before, and is dead if it fails again. */
  isLastDelivery: boolean;
  /** This is the last delivery, and an earlier lease has expired. The record may crash workers, so run it alone. */
  isIsolated: boolean;
  /** Why its last settlement or renewal failed. */
  error?: AlmadiaError;
}

export interface ReceiveOptions {
  /** 1 by default, and at most 1,000. */
  maxRecords?: number;
  /** How long to wait for the first record; 20 s by default, and at most 30 s. */
  waitMs?: number;
}

export interface ReleaseOptions {
  /** Replaces the group's back-off; at most 7 days. */
  delayMs?: number;
  /** The job's last error, and the dead letter's message if this was the last delivery. */
  reason?: string;
}

export interface PostponeOptions {
  /** At most 7 days. It is refused if retention would remove the record first. */
  delayMs: number;
}

/** What a worker or a transaction adds to a call. */
interface Control {
  signal?: AbortSignal;
  /** Gets each temporary error, in place of the log. */
  onFailure?(error: AlmadiaError): void;
  isWanted?(): boolean;
  transaction?: Buffer;
  deadline?: number;
}

export type Leased = LeasedRecord | LeasedRecord[];
type Action = 'ACCEPT' | 'RELEASE' | 'REJECT' | 'RENEW' | 'RETURN' | 'POSTPONE';
/** A receipt, which is empty without a transaction, or an error. */
type Result = Buffer | AlmadiaError;

/** The key of what a worker and transactions tell each other about a job. A copy such as `{ ...job }` shares the value. */
export const TRANSACTION = Symbol('transaction');
/** The key of the mark from which the client's output belongs to the work on a record, and of its job if a worker runs it. */
export const OUTPUT = Symbol('output');
export type Tracked = LeasedRecord & {
  [TRANSACTION]?: { state: 'none' | 'open' | 'committed'; mayBeUnfinished: boolean };
  [OUTPUT]?: { from: number; job?: Sender };
};

/** The key of the time at which retention removes a record, finished or not. */
const REMOVAL = Symbol('removal');
type Retained = Tracked & { [REMOVAL]?: number };

export function nameOf({ group, topic, partition, offset, deliveryCount }: LeasedRecord): string {
  return `offset ${offset} of ${topic}/${partition} (queue group '${group}', delivery ${deliveryCount})`;
}

/** After an accept or a reject the record never comes again. So they wait for its output. */
export function isFinal({ action }: pb.Settlement): boolean {
  return action === pb.SettleAction.SETTLE_ACTION_ACCEPT || action === pb.SettleAction.SETTLE_ACTION_REJECT;
}

/** The failure of a record that was queued during the work on this one, and below the mark. It forbids a final settlement. */
export function failedOutputOf(record: Tracked, ledger: Ledger, mark: number): { error: unknown } | undefined {
  const output = record[OUTPUT];
  return output && ledger.failureBetween(output.from, mark, output.job);
}

/** Waits for the output of the work on these records, and throws if it forbids their final settlement. */
export async function awaitOutput(records: Tracked[], ledger: Ledger): Promise<void> {
  const { mark } = ledger;
  for (const record of records) {
    await ledger.settledBetween(record[OUTPUT]?.from ?? mark, mark, record[OUTPUT]?.job);
    const failure = failedOutputOf(record, ledger, mark);
    if (failure) throw outputErrorOf(failure.error);
  }
}

/** Returns the refusal of a postponement that retention would end. A release only gets a warning. */
export function checkDelay(record: LeasedRecord, { action, delayMs }: pb.Settlement, log: Log): AlmadiaError | undefined {
  const leftMs = ((record as Retained)[REMOVAL] ?? Infinity) - Date.now();
  if (delayMs === undefined || delayMs < leftMs) return undefined;
  const { topic } = record;
  const text = `Topic '${topic}' removes the record in ${Math.max(0, leftMs)} ms, before a delay of ${delayMs} ms ends. ${RETENTION_ADVICE}`;
  if (action === pb.SettleAction.SETTLE_ACTION_POSTPONE) return refusal(text, 'INVALID_ARGUMENT', { field: 'delayMs', topic });
  log.warn(`The release of ${nameOf(record)} may lose it. ${text}`);
  return undefined;
}

/** Checks the arguments here, so that a wrong one cannot fail a whole batch. */
export function settlement(record: LeasedRecord, action: Action, options?: ReleaseOptions): pb.Settlement {
  if (typeof record?.lease !== 'string') throw new TypeError('expected a record of a queue');
  if (action === 'POSTPONE') {
    checkOptions('postpone', options as PostponeOptions, { delayMs: ANY });
    DELAY('delayMs', options?.delayMs);
  } else if (options !== undefined) checkOptions('release', options, { delayMs: DELAY, reason: ANY });
  const { delayMs, reason } = options ?? {};
  return {
    lease: record.lease,
    action: pb.SettleAction[`SETTLE_ACTION_${action}`],
    delayMs: delayMs === undefined ? undefined : BigInt(Math.ceil(delayMs)),
    // The stub writes half a surrogate pair as U+FFFD.
    reason: reason === undefined ? '' : reasonOf(reason).slice(0, REASON_CHARACTERS_MAX),
  };
}

function mayRetry(error: AlmadiaError, failures: number): boolean {
  // A broker that was cut off may not know a new group yet, so others are asked too.
  return error.isTemporary || (error.reason === 'QUEUE_NOT_FOUND' && failures < 2);
}

/**
 * A queue group on one of its topics. Nothing renews its leases.
 * A call that settles tries all its records, sets the `error` of each, and throws the first error.
 */
export class Queue {
  private readonly worker = `${hostname().slice(0, 80)}-${process.pid}-${randomBytes(2).toString('hex')}`;
  private adviceTime = 0;
  /** A silent broker gets so long, so that a renewal can reach another one within its lease. */
  private settleMs = Infinity;

  constructor(
    private readonly connection: Connection,
    readonly group: string,
    readonly topic: string,
  ) {
    if (typeof group !== 'string' || typeof topic !== 'string') throw new TypeError('a queue needs the names of one group and one topic');
  }

  /** Leases records of one partition, and may return none. */
  async receive(options: ReceiveOptions = {}): Promise<LeasedRecord[]> {
    checkOptions('receive', options, { maxRecords: between(1, CALL_RECORDS_MAX), waitMs: between(0, WAIT_MS_MAX) });
    const { maxRecords = 1, waitMs = 20_000 } = options;
    return (await this.poll({ maxRecords: Math.ceil(maxRecords), maxWaitMs: Math.ceil(waitMs) })).records;
  }

  /** The work is done. It waits for the records that the client has queued, and accepts nothing if one of them has failed. */
  accept(records: Leased): Promise<void> {
    return this.apply(records, 'ACCEPT');
  }

  /** The work failed. The records return later. */
  release(records: Leased, options?: ReleaseOptions): Promise<void> {
    return this.apply(records, 'RELEASE', options);
  }

  /** The work cannot be done now. The records return after the delay, and their deliveries do not count. */
  postpone(records: Leased, options: PostponeOptions): Promise<void> {
    return this.apply(records, 'POSTPONE', options);
  }

  /** The work can never succeed. The records become dead letters, or are discarded if the group has no topic for them. */
  reject(records: Leased, reason?: string): Promise<void> {
    return this.apply(records, 'REJECT', { reason });
  }

  /** The work goes on. The leases start anew. */
  renew(records: Leased): Promise<void> {
    return this.apply(records, 'RENEW');
  }

  /** The work has not begun. The records return at once, and their deliveries do not count. */
  giveBack(records: Leased): Promise<void> {
    return this.apply(records, 'RETURN');
  }

  /** @internal */
  toJSON(): object {
    return { group: this.group, topic: this.topic };
  }

  /** @internal */
  async poll(fields: Partial<pb.ReceiveRequest>, { signal, onFailure, isWanted = () => true }: Control = {}) {
    const { connection, group, topic } = this;
    const request = pb.ReceiveRequest.create({ ...fields, group, topic, worker: fields.worker || this.worker });
    const waitEnd = performance.now() + request.maxWaitMs;
    let finalErrors = 0;
    const answer = await connection.call(pb.QueueServiceService.receive, request, connection.deadline(), {
      waitMs: request.maxWaitMs,
      signal,
      isQuiet: onFailure !== undefined,
      mayRetry: (error) => {
        if (error.isTemporary) onFailure?.(error);
        request.maxWaitMs = Math.max(0, Math.floor(waitEnd - performance.now()));
        return isWanted() && mayRetry(error, error.isTemporary ? 0 : finalErrors++);
      },
    });
    if (answer.records.length > 0) this.settleMs = Math.max(SETTLE_MS_MIN, answer.leaseMs / 3);
    for (const { partition, lostRecords, fromOffset, nextOffset } of answer.losses) {
      const cause = `they were removed unfinished, between offsets ${fromOffset} and ${nextOffset - 1n}`;
      connection.log.warn(`Queue group '${group}' has lost ${lostRecords} records of ${topic}/${partition}: ${cause}`);
    }
    if (answer.emptyReason === pb.QueueEmptyReason.QUEUE_EMPTY_REASON_OPEN_LIMIT && performance.now() >= this.adviceTime) {
      this.adviceTime = performance.now() + ADVICE_MS;
      connection.log.warn(`Queue group '${group}' holds records of ${topic} back (OPEN_LIMIT): ${answer.advice}`);
    }
    const records = answer.records.map(
      ({ partition, offset, record, appendTimeMs, lease, deliveryCount, lastDelivery, isolated }): Retained => ({
        ...recordOf(topic, partition, Number(offset), record ?? pb.Record.create(), appendTimeMs),
        group,
        lease,
        leaseMs: answer.leaseMs,
        deliveryCount,
        isLastDelivery: lastDelivery,
        isIsolated: isolated,
        [OUTPUT]: { from: connection.ledger.mark },
        [REMOVAL]: answer.retentionTimeMs > 0 ? Number(appendTimeMs + answer.retentionTimeMs) : undefined,
      }),
    );
    return { records, hasLosses: answer.losses.length > 0, emptyReason: answer.emptyReason };
  }

  /** @internal Settlements that fail temporarily are repeated, and an error's outcome covers all attempts. */
  async settle(settlements: pb.Settlement[], control: Control = {}): Promise<Result[]> {
    const results: Result[] = [];
    const inDoubt = new Set<number>();
    const { signal, deadline = this.connection.deadline() } = control;
    const slowTime = performance.now() + SLOW_MS;
    for (let failures = 0, due = [...settlements.keys()]; ; failures++) {
      const again: number[] = [];
      let pause = 0;
      while (due.length > 0) {
        const part = due.splice(0, CALL_RECORDS_MAX);
        const batch = part.map((at) => settlements[at]);
        for (const [index, result] of (await this.settleOnce(batch, deadline, control)).entries()) {
          const at = part[index];
          results[at] = result;
          if (!(result instanceof AlmadiaError)) continue;
          if (result.outcome === 'UNKNOWN') inDoubt.add(at);
          results[at] = result.withOutcome(inDoubt.has(at));
          if (!mayRetry(result, failures) || signal?.aborted) continue;
          if (!control.onFailure && performance.now() > slowTime) this.connection.log.slow('Settle', this.connection.server, result);
          if (result.isTemporary) control.onFailure?.(result);
          again.push(at);
          pause = pauseAfter(failures, result);
        }
      }
      if (again.length === 0 || performance.now() + pause + 100 >= deadline) return results;
      due = again;
      await sleep(pause, undefined, { signal }).catch(() => {});
    }
  }

  private async settleOnce(settlements: pb.Settlement[], deadline: number, { transaction, signal, onFailure }: Control): Promise<Result[]> {
    const { connection, group, topic } = this;
    const { server } = connection;
    const request = pb.SettleRequest.create({ group, topic, settlements, transaction });
    let results: Result[];
    try {
      const options = { mayRetry: () => false, signal, isQuiet: onFailure !== undefined };
      const end = performance.now() + Math.min(this.settleMs, Math.max(100, deadline - performance.now()));
      const answer = await connection.call(pb.QueueServiceService.settle, request, end, options);
      results = answer.results.map(({ failure, receipt }) => (failure ? ofFailure(failure) : receipt));
    } catch (error) {
      if (!(error instanceof AlmadiaError)) throw error;
      results = settlements.map(() => error);
    }
    // A broker that is cut off from the leaders still answers, with a failure for each lease.
    if (results.some((result) => result instanceof AlmadiaError && mayRetry(result, 0))) connection.leave(server);
    return results;
  }

  private async apply(leased: Leased, action: Action, options?: ReleaseOptions): Promise<void> {
    const records = [leased].flat();
    const settlements = records.map((record) => settlement(record, action, options));
    if (settlements.some(isFinal)) await awaitOutput(records, this.connection.ledger);
    const refusals = records.map((record, at) => checkDelay(record, settlements[at], this.connection.log));
    const answers = await this.settle(settlements.filter((_, at) => !refusals[at]));
    const results = refusals.map((refused) => refused ?? answers.shift());
    for (const [at, result] of results.entries()) records[at].error = result instanceof AlmadiaError ? result : undefined;
    for (const result of results) if (result instanceof AlmadiaError) throw result;
  }
}
