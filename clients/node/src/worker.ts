// SPDX-License-Identifier: Apache-2.0
// Runs a handler for each record of a queue. One Receive is in flight, and none while an isolated job is held.
import { setImmediate as turn } from 'node:timers/promises';
import { types } from 'node:util';
import { Bell } from './bell';
import type { Connection } from './connection';
import { AlmadiaError, make } from './errors';
import * as pb from './generated/v1';
import { type Job, Lease } from './job';
import { handlerCalls } from './ledger';
import { Outage, reasonOf, traceOf } from './log';
import { between, COUNT, checkOptions, DURATION, FLAG, TEXT, TIMER_MS_MAX } from './options';
import { CALL_RECORDS_MAX, failedOutputOf, isFinal, type Queue, settlement } from './queue';
import { DELIVER_AT } from './records';
import { REPEAT_MS, Settler } from './settler';

// A stopping worker waits for its poll. Cancelling it could lose an answer, which costs the records a lease period and a delivery.
const POLL_MS = 1_000;
const POLL_UNTIL_EMPTY_MS = 200;
// A busy worker lets an isolated job wait for it this long, and then asks again.
const YIELD_MS = 1_000;
const RENEWALS_PER_LEASE = 3;
// A cancelled handler has this long to end, and a stopping worker this long for its last calls.
const GRACE_MS = 3_000;
// With both graces, a stop ends before Kubernetes kills the process after 30 s.
const STOP_MS = 20_000;
// Clocks may differ by less.
const EARLY_MS = 60_000;

export interface WorkerOptions {
  /** The most handlers that run at a time; 1 by default. */
  concurrency?: number;
  /** Stops the worker after this time without a job. */
  idleTimeoutMs?: number;
  /** Stops the worker when all jobs of the queue are finished. Those that wait for a retry or their time keep it running. */
  untilEmpty?: boolean;
  /** After this time the job's signal aborts. The job is released when its handler has ended, or 3 s later. No limit by default. */
  jobTimeoutMs?: number;
  /** How long a stop waits for handlers before it aborts their signals; 20 s by default. */
  stopTimeoutMs?: number;
  /** The holder that the console shows for its jobs. The default has the host and the process id. */
  name?: string;
}

export class Worker {
  private readonly concurrency: number;
  private readonly outage: Outage;
  private readonly settler: Settler;
  private readonly changes = new Bell();
  private readonly stopping = new Bell();
  private readonly polling = new AbortController();
  /** From the Receive until the settlement is answered. */
  private readonly held = new Set<Lease>();
  private readonly running = new Set<Lease>();
  /** Their handlers have ended, and their settlements wait for the output. They need no slots. */
  private readonly finishing = new Set<Lease>();
  /** Handlers that have ignored their time limit. They keep their slots, but must not keep isolated jobs away for ever. */
  private readonly hung = new Set<Lease>();
  private holdsIsolated = false;
  private yieldEnd = 0;
  private busyTime = 0;
  private isStopped = false;
  private hasWarnedOfTime = false;
  private failure?: { error: unknown };
  private ended?: Promise<void>;

  constructor(
    private readonly connection: Connection,
    private readonly queue: Queue,
    private readonly handler: (job: Job) => unknown,
    private readonly options: WorkerOptions,
  ) {
    if (typeof handler !== 'function') throw new TypeError(`handler must be a function that takes a job, not ${typeof handler}`);
    // The tag also covers bound functions.
    if (/GeneratorFunction/.test(Object.prototype.toString.call(handler)))
      throw new TypeError('handler is a generator function, whose body would never run: remove its *');
    checkOptions('worker', options, {
      concurrency: COUNT,
      idleTimeoutMs: DURATION,
      untilEmpty: FLAG,
      jobTimeoutMs: between(1, TIMER_MS_MAX),
      stopTimeoutMs: DURATION,
      name: TEXT,
    });
    this.concurrency = options.concurrency ?? 1;
    this.outage = new Outage(connection.log, `The worker of queue group '${queue.group}' on ${queue.topic}`);
    this.settler = new Settler(connection, queue, this.outage, {
      onLetGo: (lease) => this.letGo(lease),
      onEnd: (failure) => (failure ? this.fail(failure.error) : this.changes.ring()),
    });
    connection.children.add(this);
  }

  /** Works until the worker is stopped, and waits for brokers that are down. After a final error it stops, and throws that error. */
  async run(): Promise<void> {
    if (this.ended) throw new Error('a worker runs only once: create another');
    this.ended = this.work();
    await this.ended;
    if (this.failure) throw this.failure.error;
  }

  /** Starts no more jobs. `run` resolves when the running ones are settled, or a few seconds after `stopTimeoutMs`. */
  stop(): void {
    this.isStopped = true;
    this.stopping.ring();
    this.changes.ring();
  }

  /** Stops the worker, and waits until `run` has ended. So a handler must not await it. */
  async close(): Promise<void> {
    this.stop();
    await this.ended;
    this.connection.children.delete(this);
  }

  /** @internal */
  toJSON(): object {
    return this.queue.toJSON();
  }

  private async work(): Promise<void> {
    const receiving = this.receiveAll().catch((error) => this.isStopped || this.fail(error));
    await this.stopping.until(() => this.isStopped);
    const lastPoll = setTimeout(() => this.polling.abort(), POLL_MS + GRACE_MS);
    const stopEnd = performance.now() + (this.options.stopTimeoutMs ?? STOP_MS);
    if (!(await this.changes.until(() => this.isWorkOver, stopEnd))) await this.interrupt();
    await receiving;
    clearTimeout(lastPoll);
    await this.changes.until(() => this.settler.isIdle, Math.max(stopEnd, performance.now() + GRACE_MS));
    this.settler.giveUp();
    await this.changes.until(() => this.settler.isIdle, performance.now() + GRACE_MS);
    this.connection.children.delete(this);
  }

  /** The job of a handler that does not end is not given back: it would run beside its next delivery at once. */
  private async interrupt(): Promise<void> {
    for (const lease of this.running) {
      if (lease.overdue) continue;
      clearTimeout(lease.limit);
      lease.isInterrupted = true;
      lease.cancel(cancellation('AbortError', 'The worker is stopping'));
    }
    await this.changes.until(() => this.isWorkOver, performance.now() + GRACE_MS);
    for (const lease of this.finishing) {
      this.connection.log.warn(`The worker stops before the output of the job at ${lease.name} is stored. The job comes again`);
      this.settle(lease, settlement(lease.record, 'RETURN'));
    }
    for (const lease of this.running) {
      if (lease.overdue) continue;
      lease.stopTimers();
      this.connection.log.warn(`The handler at ${lease.name} ignores job.signal. The job comes again when its lease expires`);
    }
  }

  private fail(error: unknown): void {
    this.failure ??= { error };
    this.stop();
  }

  private get isWorkOver(): boolean {
    return this.running.size === 0 && this.finishing.size === 0;
  }

  private get isBusy(): boolean {
    return this.held.size > 0 || this.running.size > 0;
  }

  /** A slot is idle when its handler has ended, but no more jobs are taken while settlements pile up. */
  private idleSlots(): number {
    return Math.min(this.concurrency - this.running.size - this.hung.size, 2 * this.concurrency - this.held.size, CALL_RECORDS_MAX);
  }

  private async receiveAll(): Promise<void> {
    this.busyTime = performance.now();
    while (!this.isStopped) {
      const yieldMs = this.yieldEnd - performance.now();
      const count = this.isBusy && (this.holdsIsolated || yieldMs > 0) ? 0 : this.idleSlots();
      if (count > 0) await this.receive(count);
      else await this.changes.wait(yieldMs > 0 ? yieldMs : Infinity);
      await turn(); // Handlers that end together share the next call.
    }
  }

  private async receive(maxRecords: number): Promise<void> {
    const { name, untilEmpty, idleTimeoutMs = Infinity } = this.options;
    const request = { maxRecords, maxWaitMs: untilEmpty ? POLL_UNTIL_EMPTY_MS : POLL_MS, busy: this.isBusy, worker: name };
    [this.holdsIsolated, this.yieldEnd] = [false, 0];
    const onFailure = (error: AlmadiaError) => this.outage.fail(error);
    const answer = await this.queue
      .poll(request, { signal: this.polling.signal, isWanted: () => !this.isStopped, onFailure })
      .catch((error) => {
        // A worker that ends by itself does not wait for brokers that have never answered.
        const mayWait = this.connection.hasAnswered || (!untilEmpty && idleTimeoutMs === Infinity);
        if (!(error instanceof AlmadiaError && error.isTemporary && mayWait)) throw error;
      });
    if (!answer) return void (await this.stopping.until(() => this.isStopped, performance.now() + REPEAT_MS));
    this.outage.end();
    for (const record of answer.records) {
      const lease = new Lease(record, this.connection.log, this.connection.ledger.mark);
      if (record.headers.length > 0 && record.deliveryCount === 1 && !this.hasWarnedOfTime) this.checkTime(lease);
      this.held.add(lease);
      this.holdsIsolated ||= record.isIsolated;
      if (this.isStopped) this.settler.submit(lease, settlement(record, 'RETURN'));
      else this.handle(lease).catch((error) => this.fail(error));
    }
    const { emptyReason, hasLosses } = answer;
    if (emptyReason === pb.QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY) this.yieldEnd = performance.now() + YIELD_MS;
    // A job that has ended since the request may have left more work in the queue.
    else if (request.busy || this.isBusy || hasLosses) return;
    else if (untilEmpty && emptyReason === pb.QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP) this.stop();
    else if (performance.now() >= this.busyTime + idleTimeoutMs) this.stop();
  }

  private checkTime({ record, name }: Lease): void {
    if (!record.headers.some(([key, value]) => key === DELIVER_AT && Number(String(value)) > Date.now() + EARLY_MS)) return;
    this.hasWarnedOfTime = true;
    const advice = `Unless an operator released it, the group is not scheduled. Run \`almadia queues alter ${record.group} --scheduled\``;
    this.connection.log.warn(`The job at ${name} runs before the time in its header ${DELIVER_AT}. ${advice}`);
  }

  private async handle(lease: Lease): Promise<void> {
    const { record, transaction } = lease;
    const { jobTimeoutMs } = this.options;
    lease.renewals = setInterval(() => {
      if (!lease.isLost && transaction.state !== 'committed') this.settler.submit(lease, settlement(record, 'RENEW'));
    }, record.leaseMs / RENEWALS_PER_LEASE);
    if (jobTimeoutMs) lease.limit = setTimeout(() => this.expire(lease, jobTimeoutMs), jobTimeoutMs);
    this.running.add(lease);
    let failure: { error: unknown } | undefined;
    try {
      if (types.isGeneratorObject(await handlerCalls.run(lease, this.handler, lease.job)))
        throw new TypeError('the handler returned a generator, which nothing runs: loop over it in the handler');
    } catch (error) {
      failure = { error };
    }
    clearTimeout(lease.limit);
    lease.hasEnded = true;
    this.running.delete(lease);
    this.busyTime = performance.now();
    if (failure && !isCancellation(failure.error, lease))
      this.connection.log.warn(`The handler failed at ${lease.name}: ${traceOf(failure.error)}`);
    this.changes.ring();
    // The job of a hung handler is released already.
    if (this.hung.delete(lease)) return;
    const end = endOf(lease, failure);
    if (isFinal(end) && transaction.state !== 'committed') await this.finish(lease, end);
    else this.settle(lease, end);
  }

  /** Output is part of the work. The lease is renewed until it is stored. */
  private async finish(lease: Lease, end: pb.Settlement): Promise<void> {
    const { ledger, log } = this.connection;
    const { mark } = ledger;
    if (ledger.unsettledBetween(lease.firstMark, mark, lease.sender)) {
      this.finishing.add(lease);
      await ledger.settledBetween(lease.firstMark, mark, lease.sender);
      if (!this.finishing.has(lease)) return;
    }
    const failure = failedOutputOf(lease.job, ledger, mark);
    if (failure) log.warn(`The output of the job at ${lease.name} has failed, so the job is released: ${reasonOf(failure.error)}`);
    this.settle(lease, failure ? settlement(lease.record, 'RELEASE', { reason: reasonOf(failure.error) }) : end);
  }

  private settle(lease: Lease, what: pb.Settlement): void {
    lease.stopTimers();
    // The job comes again, so no flush needs to report the records that its handler has failed to store.
    if (what.action === pb.SettleAction.SETTLE_ACTION_RELEASE)
      this.connection.ledger.markSeen(lease.firstMark, ({ sender }) => sender === lease.sender);
    if (lease.transaction.state === 'committed') this.letGo(lease);
    else this.settler.submit(lease, what);
    if (this.finishing.delete(lease)) this.changes.ring();
  }

  private letGo(lease: Lease): void {
    this.held.delete(lease);
    this.changes.ring();
  }

  /** The job keeps its lease for the grace, so that its next delivery does not run beside a handler that is about to end. */
  private expire(lease: Lease, limitMs: number): void {
    lease.overdue = `The job exceeded its time limit of ${limitMs / 1000} s`;
    lease.limit = setTimeout(() => this.loseSlot(lease), GRACE_MS);
    lease.cancel(cancellation('TimeoutError', lease.overdue));
    this.connection.log.warn(`${lease.overdue} at ${lease.name}`);
  }

  private loseSlot(lease: Lease): void {
    this.settle(lease, endOf(lease));
    this.running.delete(lease);
    this.hung.add(lease);
    this.changes.ring();
    this.connection.log.warn(`The handler at ${lease.name} ignores job.signal, and keeps one of ${this.concurrency} slots`);
    if (this.hung.size < this.concurrency) return;
    const text = 'All handlers of the worker still run after their time limit. Restart the process, and make handlers end at job.signal';
    this.fail(make(text, 'FAILED_PRECONDITION'));
  }
}

/** Named like the reasons of Node's own signals. */
function cancellation(name: string, message: string): Error {
  return Object.assign(new Error(message), { name });
}

/** Whether the handler has only passed on the abort of its signal. */
function isCancellation(error: unknown, { job: { signal } }: Lease): boolean {
  return signal.aborted && (error === signal.reason || (error as Error | undefined)?.name === 'AbortError');
}

/** A cancelled handler may end without having done its work, so it neither accepts nor rejects its job. */
function endOf({ record, overdue, choice, isInterrupted, transaction }: Lease, failure?: { error: unknown }): pb.Settlement {
  if (overdue) return settlement(record, 'RELEASE', { reason: overdue });
  if (choice) return isFinal(choice) && transaction.mayBeUnfinished ? settlement(record, 'RETURN') : choice;
  if (isInterrupted) return settlement(record, 'RETURN');
  if (failure) return settlement(record, 'RELEASE', { reason: reasonOf(failure.error) });
  if (transaction.state === 'open') return settlement(record, 'RELEASE', { reason: 'its transaction was not committed' });
  return settlement(record, transaction.mayBeUnfinished ? 'RETURN' : 'ACCEPT');
}
