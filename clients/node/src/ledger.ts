// SPDX-License-Identifier: Apache-2.0
// What has become of a client's output. Commits, accepts, flushes and the process's exit ask here.
import { AsyncLocalStorage } from 'node:async_hooks';
import { writeSync } from 'node:fs';
import { AlmadiaError, make } from './errors';
import { reasonOf } from './log';
import { Attention, Outgoing, type Sender } from './outgoing';

// Beyond these bounds the oldest failures are summed up. A full buffer has about half as many records.
const FAILURES_MAX = 10_000;
const FAILED_RECORDS_MAX = 250_000;

/** One call of a handler. */
export interface HandlerCall {
  readonly sender: Sender;
  readonly hasEnded: boolean;
}

/** The call that runs, also after its awaits and in its timers. */
export const handlerCalls = new AsyncLocalStorage<HandlerCall>();

/** What the ledger needs of a producer. */
export interface Source {
  /** No record below this mark is unsettled. Infinity if all are settled. */
  readonly oldestMark: number;
  /** One of its unsettled records from this mark on that pass the test. */
  findUnsettled(from: number, isMeant: (record: Outgoing) => boolean): Outgoing | undefined;
  /** The number of unsettled records of each topic. */
  unsettled(): Iterable<[string, number]>;
  close(): Promise<void>;
}

/** Records that have failed together. */
export interface Failure {
  readonly source: Source;
  readonly topic: string;
  readonly error: unknown;
  /** In the order of their marks, and never empty. */
  readonly records: Outgoing[];
  /** Later records of the topic have gone on. */
  readonly isAlone: boolean;
}

/** Stands for the failures that are too old to be kept. It counts as a failure of each record between its marks. */
interface Summary {
  firstMark: number;
  lastMark: number;
  error: unknown;
  isSeen: boolean;
}

const isUnseen = (record: Outgoing) => record.attention === Attention.NONE;
/** For a job, the records of other jobs do not count. */
const concerns = ({ sender }: Outgoing, job?: Sender) => !job || !sender?.isJob || sender === job;

/** What a commit or an accept throws for the failure of a record. Its outcome is that of the commit or accept. */
export function outputErrorOf(cause: unknown): unknown {
  if (!(cause instanceof AlmadiaError)) return cause;
  const metadata = { ...cause.metadata, failed_output: 'true', outcome: 'NOT_APPLIED' };
  return make(`An output record was not stored, so its input comes again: ${cause.text}`, cause.code, cause.reason, metadata);
}

/** Whether this is what `outputErrorOf` has made of the cause. */
export function isOutputError(error: unknown, cause: unknown): boolean {
  return error === cause || (error instanceof AlmadiaError && error.metadata.failed_output === 'true');
}

/** The ledgers that may have something to report at the exit. */
const unfinished = new Set<Ledger>();
let watchesExit = false;

/** A logger may write later, and there is no later. */
function reportAtExit(code: number): void {
  const lines = [...unfinished].flatMap((ledger) => ledger.losses());
  if (lines.length > 0 && code === 0) process.exitCode = 1;
  for (const line of lines) writeSync(2, `almadia: the process exits, and ${line}\n`);
}

/** The records of all plain producers of a client. Each has a mark, which counts the records before it. */
export class Ledger {
  /** All records that were sent so far lie below it. */
  mark = 0;
  /** The producers that have records or streams. */
  readonly sources = new Set<Source>();
  /** The client takes no more records. */
  isClosed = false;
  private readonly failures: Failure[] = [];
  private failedRecords = 0;
  /** No failed record lies at or above this mark. */
  private failedEnd = 0;
  private summary?: Summary;
  private waiters: { mark: number; wake(): void }[] = [];
  private tidying?: NodeJS.Immediate;

  /** Enters a record. What a handler's timer sends after the handler's end has no sender. */
  enter(): Outgoing {
    const call = handlerCalls.getStore();
    return new Outgoing(this.mark++, call?.hasEnded ? undefined : call?.sender);
  }

  add(source: Source): void {
    this.sources.add(source);
    this.watchExit();
  }

  remove(source: Source): void {
    if (this.sources.delete(source)) this.tidySoon();
  }

  /** Whether each record below the mark is stored or has failed. */
  isSettled(mark: number): boolean {
    return mark <= this.oldestMark();
  }

  /** Resolves when `isSettled` is true. Each record has a deadline, so the wait is bounded. */
  async settled(mark: number): Promise<void> {
    if (!this.isSettled(mark)) await new Promise<void>((wake) => this.waiters.push({ mark, wake }));
  }

  /** A record between the marks for which an accept must still wait. */
  unsettledBetween(from: number, to: number, job?: Sender): Outgoing | undefined {
    if (from >= to) return undefined;
    for (const source of this.sources) {
      const found = source.findUnsettled(from, (record) => record.mark < to && concerns(record, job));
      if (found) return found;
    }
    return undefined;
  }

  /** Resolves when `unsettledBetween` finds nothing. */
  async settledBetween(from: number, to: number, job?: Sender): Promise<void> {
    for (let record = this.unsettledBetween(from, to, job); record; record = this.unsettledBetween(from, to, job)) await record.settled();
  }

  /** The oldest mark of a source has risen. */
  advance(): void {
    if (this.waiters.length === 0) return;
    const oldest = this.oldestMark();
    for (const { mark, wake } of this.waiters) if (mark <= oldest) wake();
    this.waiters = this.waiters.filter(({ mark }) => mark > oldest);
  }

  fail(failure: Failure): void {
    const { records } = failure;
    for (const record of records) record.settle(failure);
    if (records.every((record) => record.attention === Attention.AWAITED)) return;
    this.failures.push(failure);
    this.failedRecords += records.length;
    this.failedEnd = Math.max(this.failedEnd, records[records.length - 1].mark + 1);
    while (this.failures.length > FAILURES_MAX || this.failedRecords > FAILED_RECORDS_MAX) this.sumUpOldest();
    this.watchExit();
    this.tidySoon();
  }

  /** The first failure between the marks that forbids a commit or an accept: that of a record which the program has not awaited. */
  failureBetween(from: number, to: number, job?: Sender): { error: unknown } | undefined {
    if (from >= Math.min(to, this.failedEnd)) return undefined;
    if (this.summary && from <= this.summary.lastMark && this.summary.firstMark < to) return this.summary;
    const counts = (record: Outgoing) =>
      from <= record.mark && record.mark < to && record.attention !== Attention.AWAITED && concerns(record, job);
    return this.failures.find(({ records }) => records[records.length - 1].mark >= from && records.some(counts));
  }

  /** Whose records from this mark on have failed unawaited. `undefined` stands for all code outside handlers. */
  failedSenders(from: number): (Sender | undefined)[] {
    const senders = new Set<Sender | undefined>(this.summary && from <= this.summary.lastMark ? [undefined] : []);
    for (const { records } of this.failures)
      if (records[records.length - 1].mark >= from)
        for (const { mark, attention, sender } of records) if (mark >= from && attention !== Attention.AWAITED) senders.add(sender);
    return [...senders];
  }

  /** These failed records need no further report. */
  markSeen(from: number, isMeant: (record: Outgoing) => boolean, attention = Attention.SEEN): void {
    for (const { records } of this.failures)
      if (records[records.length - 1].mark >= from)
        for (const record of records) if (record.mark >= from && isMeant(record)) record.note(attention);
    this.tidySoon();
  }

  /** Throws the first of these failures that has too little attention, and counts them all as seen. Its outcome covers them all. */
  throwUnseen(enough: Attention, isMeant: (failure: Failure) => boolean = () => true): void {
    const unseen = this.failures.filter((failure) => isMeant(failure) && failure.records.some(({ attention }) => attention < enough));
    const errors = [...(this.summary?.isSeen === false ? [this.summary] : []), ...unseen].map(({ error }) => error);
    if (errors.length === 0) return;
    for (const { records } of unseen) for (const record of records) record.note(Attention.SEEN);
    if (this.summary) this.summary.isSeen = true;
    this.tidySoon();
    const isInDoubt = errors.some((error) => error instanceof AlmadiaError && error.outcome === 'UNKNOWN');
    throw errors[0] instanceof AlmadiaError ? errors[0].withOutcome(isInDoubt) : errors[0];
  }

  async flush(enough: Attention): Promise<void> {
    await this.settled(this.mark);
    this.throwUnseen(enough);
  }

  /** Describes what an exit would lose now. */
  losses(): string[] {
    const lines: string[] = [];
    for (const source of this.sources)
      for (const [topic, count] of source.unsettled())
        if (count > 0) lines.push(`${count} records for '${topic}' may be lost. Await client.close() before it exits`);
    const failed = new Map<string, { count: number; error: unknown }>();
    for (const { topic, records, error } of this.failures) {
      const { count = 0, error: first = error } = failed.get(topic) ?? {};
      const unseen = records.filter(isUnseen).length;
      if (unseen > 0) failed.set(topic, { count: count + unseen, error: first });
    }
    if (this.summary?.isSeen === false) lines.push(`many records have failed unseen: ${reasonOf(this.summary.error)}`);
    for (const [topic, { count, error }] of failed) lines.push(`${count} records for '${topic}' have failed unseen: ${reasonOf(error)}`);
    return lines;
  }

  private oldestMark(): number {
    let oldest = Infinity;
    for (const source of this.sources) oldest = Math.min(oldest, source.oldestMark);
    return oldest;
  }

  private sumUpOldest(): void {
    const [{ records, error }] = this.failures.splice(0, 1);
    this.failedRecords -= records.length;
    for (const { mark, attention } of records) {
      if (attention === Attention.AWAITED) continue;
      this.summary ??= { firstMark: mark, lastMark: mark, error, isSeen: true };
      const { summary } = this;
      [summary.firstMark, summary.lastMark, summary.error] = [Math.min(summary.firstMark, mark), Math.max(summary.lastMark, mark), error];
      summary.isSeen &&= attention === Attention.SEEN;
    }
  }

  private watchExit(): void {
    if (!watchesExit) process.on('exit', reportAtExit);
    watchesExit = true;
    unfinished.add(this);
  }

  /** Lets the process forget a client that has nothing to report. An `await` shows only after the present turn. */
  private tidySoon(): void {
    this.tidying ??= setImmediate(() => {
      this.tidying = undefined;
      if (this.sources.size > 0 || this.summary?.isSeen === false) return;
      if (!this.failures.some(({ records }) => records.some(isUnseen))) unfinished.delete(this);
    });
  }
}
