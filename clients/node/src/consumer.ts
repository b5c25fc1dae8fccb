// SPDX-License-Identifier: Apache-2.0
// The program's side of a member of a consumer group: its loops, callbacks and commits.
import { hostname } from 'node:os';
import { setImmediate as turn } from 'node:timers/promises';
import { type Assignment, Chunk, nameOf, type Owned } from './assignment';
import type { Connection } from './connection';
import { AlmadiaError, make, ofFailure } from './errors';
import * as pb from './generated/v1';
import { Idleness } from './idleness';
import { onDataLossOf, positionOf, SOURCE_OPTIONS, type SourceOptions, type Start } from './link';
import { reasonOf } from './log';
import { COMMIT_MS, Membership, TICK_MS } from './membership';
import { ANY, between, CALLBACK, COMPRESSION, COUNT, checkOptions, DURATION, FLAG, shown, TEXT } from './options';
import type { Compression, Data, ReadRecord, SendOptions, TopicPartition } from './records';
import { Staging } from './transaction';

// A consumer that closes waits so long for its last commit. That is enough to leave a silent broker.
const LEAVE_MS = 20_000;
const HOUR_MS = 3_600_000;

export interface ConsumerOptions extends SourceOptions {
  /** Where to start in partitions without a committed offset; "earliest" by default. */
  start?: Start;
  /** What you `send` is committed together with the offsets. */
  exactlyOnce?: boolean;
  /** With false, only `commit` commits. */
  autoCommit?: boolean;
  /** A member that restarts with the same id gets its partitions back. It does not leave its group when it closes. */
  memberId?: string;
  /** How long a disconnected member keeps its partitions; 3 s by default. */
  resumeWindowMs?: number;
  /** How long a member may take to hand a partition over; 30 s by default. */
  revokeTimeoutMs?: number;
  /** How long the event loop may be blocked, or the machine dead, before the member counts as disconnected; 40 s by default. */
  sessionTimeoutMs?: number;
  /** The listeners run between two records. */
  onAssign?(partition: TopicPartition): unknown;
  onRevoke?(partition: TopicPartition): unknown;
  compression?: Compression;
}

export interface BatchOptions {
  /** 500 by default. */
  maxRecords?: number;
  /** How long a batch waits for more records after its first; 1 s by default. */
  maxWaitMs?: number;
}

export interface RunOptions {
  /** How many partitions are handled at a time; 1 by default. */
  concurrency?: number;
}

/** A partition's part of a batch. */
interface Share {
  records: ReadRecord[];
  nextOffset: number;
  seekCount: number;
}

/** A member of a consumer group. A record counts as processed when the loop asks for the next one, or you call `commit`. */
export class Consumer {
  private readonly member: Membership;
  private readonly partitions: Assignment;
  private readonly idleness: Idleness;
  /** The partitions that the program knows as its own. */
  private readonly told = new Map<string, Owned>();
  private chunk?: Chunk;
  /** The record in hand, which is of `chunk`. */
  private record?: ReadRecord;
  /** When the chunk's turn is over. */
  private turnEnd = 0;
  /** The program has not seen these records, so they move no offset. */
  private readonly gathered = new Map<Owned, Share>();
  private gatheredTime = Infinity;
  /** The batch in hand. */
  private batch = new Map<Owned, Share>();
  private results: Staging;
  private generation = 0;
  private commitTime = 0;
  private handlers = 0;
  private state: 'open' | 'revoking' | 'closed' = 'open';
  private isStopped = false;
  private isAttending = false;
  private reading?: Promise<unknown>;
  private closing?: Promise<void>;

  constructor(
    private readonly connection: Connection,
    group: string,
    topics: string[],
    private readonly options: ConsumerOptions,
  ) {
    const checks = { start: ANY, exactlyOnce: FLAG, autoCommit: FLAG, memberId: TEXT, onAssign: CALLBACK, onRevoke: CALLBACK };
    const times = { resumeWindowMs: between(0, HOUR_MS), revokeTimeoutMs: between(1, HOUR_MS), sessionTimeoutMs: between(1000, HOUR_MS) };
    checkOptions('consumer', options, { ...checks, ...times, compression: COMPRESSION, ...SOURCE_OPTIONS });
    TEXT('group', group);
    if (options.exactlyOnce && options.autoCommit === false) throw new TypeError('exactlyOnce commits by itself: leave out autoCommit');
    const opening = pb.ConsumeOpen.create({
      group,
      ...(topics.length === 1 && /[*?]/.test(topics[0]) ? { topicGlob: topics[0] } : { topics }),
      delivery: options.exactlyOnce ? pb.DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE : pb.DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE,
      memberId: options.memberId,
      memberName: hostname(),
      initialPosition: positionOf(options.start),
      onDataLoss: onDataLossOf(options),
      resumeWindowMs: Math.round(options.resumeWindowMs ?? 3_000),
      revokeTimeoutMs: Math.round(options.revokeTimeoutMs ?? 30_000),
      sessionTimeoutMs: Math.round(options.sessionTimeoutMs ?? 40_000),
    });
    this.member = new Membership(connection, opening, options.autoCommit !== false);
    this.partitions = this.member.assignment;
    this.idleness = new Idleness(connection, this.member, options.idleTimeoutMs);
    this.results = this.newResults();
  }

  get assignment(): TopicPartition[] {
    return [...this.told.values()].map((owned) => owned.source);
  }

  /** Leaving the loop closes the consumer. Only one without autoCommit stays open after its last record. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadRecord, void> {
    let isComplete = false;
    try {
      for (;;) {
        const record = this.take() ?? (await this.read(() => this.pickUp()));
        if (!record) break;
        yield record;
      }
      isComplete = true;
    } finally {
      await this.endLoop(isComplete);
    }
  }

  /**
   * Yields arrays of records, which are never empty. A batch counts as processed when the loop asks for the next one, so the batch at
   * which you break or throw comes again.
   */
  async *batches(options: BatchOptions = {}): AsyncGenerator<ReadRecord[], void> {
    let isComplete = false;
    try {
      checkOptions('batches', options, { maxRecords: COUNT, maxWaitMs: DURATION });
      const { maxRecords = 500, maxWaitMs = 1000 } = options;
      for (;;) {
        this.putDown();
        this.commitTime = 0;
        const batch = await this.read(() => this.gather(maxRecords, maxWaitMs));
        if (!batch) break;
        yield batch;
      }
      isComplete = true;
    } finally {
      await this.endLoop(isComplete);
    }
  }

  /**
   * Calls the handler for each record until `stop` or the idle timeout, in order within a partition. A record counts as processed when
   * its handler has ended. If one throws, the other calls end and this rejects with that error. It ends like a loop.
   */
  async run(handler: (record: ReadRecord) => unknown, options: RunOptions = {}): Promise<void> {
    try {
      CALLBACK('handler', handler);
      checkOptions('run', options, { concurrency: COUNT });
      if (this.options.exactlyOnce) throw new TypeError('exactlyOnce needs a loop over the records or batches, in which you `send`');
      const serving = Promise.allSettled(Array.from({ length: options.concurrency ?? 1 }, () => this.serve(handler)));
      this.reading = serving;
      for (const result of await serving) if (result.status === 'rejected') throw result.reason;
    } catch (error) {
      // As in a loop, a failed close does not hide the handler's error.
      await this.close().catch((failure) => this.connection.log.warn(`the consumer has failed to close: ${reasonOf(failure)}`));
      throw error;
    }
    await this.endLoop(true);
  }

  /** Writes a result of the record in hand. It counts if and only if that record's offset is committed. */
  async send(topic: string, value: Data, options: SendOptions = {}): Promise<void> {
    if (!this.options.exactlyOnce || !(this.record || this.batch.size > 0))
      throw new Error('send needs a consumer with exactlyOnce, and a record that is not committed yet');
    if (this.generation === this.member.generation) await this.orStartOver(this.results.add(topic, value, options));
  }

  /**
   * Commits all records that you have received, and waits for the answer. After an error they may be delivered again. It does not pass
   * the target of a seek. With `run`, it covers the records whose handler has ended.
   */
  async commit(): Promise<void> {
    if (this.state === 'closed') throw new Error('the consumer is closed: commit inside the loop');
    // While the consumer leaves, onRevoke may commit. The record in hand is then one that has failed.
    if (this.state === 'open') this.putDown();
    for (const owned of [...this.told.values(), ...this.partitions.owned.values()]) owned.approved = owned.finished;
    await this.commitDue(this.connection.timeoutMs);
  }

  /** Reads a partition from an offset, "earliest", "latest" or a Date. Records from there on no longer count as processed. */
  async seek(partition: TopicPartition, to: number | Start): Promise<void> {
    if (this.options.exactlyOnce) throw new TypeError('with exactlyOnce, a seek would repeat or skip results; use `almadia groups seek`');
    const owned = this.own(partition);
    if (typeof to === 'number' && !(Number.isSafeInteger(to) && to >= 0)) throw new RangeError(`an offset cannot be ${shown(to)}`);
    this.partitions.seek(owned, typeof to === 'number' ? to : await this.resolve(owned.source, to));
  }

  /** Delivers no records of these partitions, or of all present ones, until `resume`. They stay assigned. */
  pause(partitions: TopicPartition[] = this.assignment): void {
    for (const owned of partitions.map((each) => this.own(each))) this.partitions.pause(owned, true);
  }

  /** Goes on where these partitions, or all, were paused. */
  resume(partitions: TopicPartition[] = this.assignment): void {
    for (const owned of partitions.map((each) => this.own(each))) this.partitions.pause(owned, false);
    this.member.changed.ring();
  }

  /** Ends the loop after its current record. */
  stop(): void {
    this.isStopped = true;
    this.member.changed.ring();
  }

  /**
   * Commits what is processed. Unless the member id is stable, it leaves the group, so that other members take over at once. It waits until
   * `run` has ended, so a handler must call `stop` instead.
   */
  close(): Promise<void> {
    this.stop();
    this.connection.children.delete(this);
    // The loop gets the error of its last read.
    this.closing ??= Promise.allSettled([this.reading]).then(() => this.leave());
    return this.closing;
  }

  /** @internal Closes without a commit. */
  abandon(): Promise<void> {
    this.partitions.isAbandoned = true;
    return this.close();
  }

  /** @internal */
  async start(): Promise<this> {
    await this.member.join();
    this.connection.children.add(this);
    return this;
  }

  /** @internal */
  toJSON(): object {
    return this.member.toJSON();
  }

  /** `isComplete` is false after break, return or an exception. */
  private endLoop(isComplete: boolean): Promise<void> | undefined {
    // The program may still have records to store and commit.
    return isComplete && this.options.autoCommit === false && this.connection.children.has(this) ? undefined : this.close();
  }

  private own(partition: TopicPartition): Owned {
    const owned = this.told.get(nameOf(partition));
    if (!owned) throw new RangeError(`${nameOf(partition)} is not assigned to this consumer`);
    return owned;
  }

  private async resolve({ topic, partition }: TopicPartition, to: Start): Promise<number> {
    const request = { topic, partitions: [partition], position: positionOf(to) };
    const [{ offset, failure }] = (await this.connection.call(pb.ConsumerServiceService.resolveOffsets, request)).offsets;
    if (failure) throw ofFailure(failure);
    return Number(offset);
  }

  /** Whether the program goes on with its chunk. A turn is short, so that all partitions and the event loop get theirs. */
  private mayGoOn({ owned, isDropped }: Chunk, turnEnd: number): boolean {
    return !this.isStopped && !isDropped && owned.isWanted && this.partitions.changes.size === 0 && performance.now() < turnEnd;
  }

  /** The next record, if nothing else must be done first. */
  private take(): ReadRecord | undefined {
    const { chunk, record } = this;
    if (!chunk || !record) return undefined;
    chunk.owned.processed = record.offset + 1;
    this.record = this.mayGoOn(chunk, this.turnEnd) ? chunk.next() : undefined;
    return this.record;
  }

  private pickUp(): ReadRecord | undefined {
    for (let chunk = this.partitions.take(); chunk; chunk = this.partitions.take()) {
      this.record = chunk.next();
      if (this.record) {
        [this.chunk, this.turnEnd] = [chunk, performance.now() + TICK_MS];
        return this.record;
      }
      this.putBack(chunk);
    }
    return undefined;
  }

  private putBack(chunk: Chunk, unprocessed?: ReadRecord): void {
    if (this.partitions.putBack(chunk, unprocessed)) chunk.owned.processed = chunk.nextOffset;
  }

  /** Counts the record or batch in hand as processed. */
  private putDown(): void {
    if (this.chunk && this.record) this.chunk.owned.processed = this.record.offset + 1;
    for (const [owned, { nextOffset }] of this.batch) owned.processed = nextOffset;
    this.record = undefined;
    this.batch.clear();
  }

  private gather(maxRecords: number, maxWaitMs: number): ReadRecord[] | undefined {
    const { gathered } = this;
    let room = maxRecords;
    for (const [owned, share] of gathered) {
      if (share.seekCount === owned.seekCount && owned.isWanted) room -= share.records.length;
      else this.ungather(owned, share);
    }
    while (room > 0) {
      const chunk = this.partitions.take();
      if (!chunk) break;
      const { owned } = chunk;
      const share = gathered.get(owned) ?? { records: [], nextOffset: 0, seekCount: owned.seekCount };
      for (let record = chunk.next(); record; record = --room > 0 ? chunk.next() : undefined) {
        share.records.push(record);
        share.nextOffset = record.offset + 1;
      }
      if (this.partitions.putBack(chunk)) share.nextOffset = chunk.nextOffset;
      if (share.records.length > 0) gathered.set(owned, share);
      else owned.processed = chunk.nextOffset;
    }
    this.gatheredTime = gathered.size > 0 ? Math.min(this.gatheredTime, performance.now() + maxWaitMs) : Infinity;
    if (room > 0 && performance.now() < this.gatheredTime) return undefined;
    [this.batch, this.gatheredTime] = [new Map(gathered), Infinity];
    gathered.clear();
    return [...this.batch.values()].flatMap((share) => share.records);
  }

  /** The share of a paused or disconnected partition goes back to the front of its buffer. */
  private ungather(owned: Owned, { records, nextOffset, seekCount }: Share): void {
    this.gathered.delete(owned);
    if (seekCount !== owned.seekCount || owned.isRevoking || owned.isGone) return;
    owned.chunks.unshift(Object.assign(new Chunk(owned, records.values(), records[0].offset, nextOffset), { isBegun: true }));
  }

  /** One of the tasks of `run`. When one of them ends, the others end after their records. */
  private async serve(handler: (record: ReadRecord) => unknown): Promise<void> {
    const hold = () => {
      const chunk = this.partitions.take();
      if (chunk) this.handlers++;
      return chunk;
    };
    try {
      for (let chunk = await this.next(hold); chunk; chunk = await this.next(hold)) {
        const turnEnd = performance.now() + TICK_MS;
        let record = chunk.next();
        try {
          while (record) {
            await handler(record);
            chunk.owned.processed = record.offset + 1;
            record = this.mayGoOn(chunk, turnEnd) ? chunk.next() : undefined;
          }
        } finally {
          this.handlers--;
          this.isStopped ||= record !== undefined;
          this.putBack(chunk, record);
          this.member.changed.ring();
        }
      }
    } finally {
      this.stop();
    }
  }

  private read<T>(advance: () => T | undefined): Promise<T | undefined> {
    if (this.chunk) this.putBack(this.chunk, this.record);
    [this.chunk, this.record] = [undefined, undefined];
    const reading = this.next(advance);
    this.reading = reading;
    return reading;
  }

  /** Runs the callbacks and commits that are due, until `advance` has a result or the loop is over. */
  private async next<T>(advance: () => T | undefined): Promise<T | undefined> {
    const { member, partitions } = this;
    await turn(); // A backlog must not starve the rest of the program.
    this.idleness.restart();
    while (!this.isStopped) {
      if (member.failure) throw member.failure.error;
      await this.attend();
      if (performance.now() >= this.commitTime) await this.sendCommit();
      if (partitions.failures.length > 0) throw partitions.failures.shift();
      const result = this.isStopped ? undefined : advance();
      if (result) return result;
      const dueTime = Math.min(this.idleness.dueTime, this.gatheredTime);
      const changed = member.changed.wait(Math.min(1000, dueTime - performance.now()));
      await this.sendCommit();
      if (await this.idleness.isOver(() => this.handlers > 0 || this.gathered.size > 0)) break;
      if (!this.isStopped && !this.nextChange()) await changed;
    }
    return undefined;
  }

  /** A change waits until no handler works on its partition. One callback runs at a time. */
  private nextChange(): Owned | undefined {
    if (this.isAttending) return undefined;
    for (const owned of this.partitions.changes) if (!this.told.get(nameOf(owned.source))?.held) return owned;
    return undefined;
  }

  /** Tells the program of partitions that come and go, and hands the revoked ones over. */
  private async attend(): Promise<void> {
    for (let owned = this.nextChange(); owned; owned = this.nextChange()) {
      if (this.generation !== this.member.generation) [this.results, this.generation] = [this.newResults(), this.member.generation];
      this.isAttending = true;
      try {
        await (owned.isRevoking || owned.isGone ? this.release(owned) : this.welcome(owned));
      } finally {
        this.isAttending = false;
        this.member.changed.ring();
      }
    }
  }

  private async welcome(owned: Owned): Promise<void> {
    this.partitions.changes.delete(owned);
    this.told.set(nameOf(owned.source), Object.assign(owned, { isTold: true }));
    await this.options.onAssign?.(owned.source);
    this.partitions.lineUp(Object.assign(owned, { isOpen: true }));
  }

  private async release(owned: Owned): Promise<void> {
    if (owned.isTold && !owned.isReleased) {
      owned.isReleased = true;
      this.told.delete(nameOf(owned.source));
      await this.options.onRevoke?.(owned.source);
    }
    await this.sendCommit();
    this.partitions.release(owned);
  }

  private async leave(): Promise<void> {
    const { member } = this;
    this.state = 'closed';
    // The results of a record that is not processed cannot be told from the others.
    const isVoid = this.record !== undefined || this.batch.size > 0 || this.generation !== member.generation;
    this.partitions.isAbandoned ||= member.isExactlyOnce && isVoid;
    try {
      // Exactly once, the results are lost with the partition, which the program must know.
      if (!member.failure) await this.commitDue(Math.min(LEAVE_MS, this.connection.timeoutMs), !member.isExactlyOnce);
      this.state = 'revoking';
      for (const owned of [...this.told.values()]) await this.release(owned);
    } finally {
      this.state = 'closed';
      await member.leave();
    }
  }

  private newResults(): Staging {
    return new Staging(this.connection, { group: this.member.opening.group }, this.options.compression);
  }

  /** Exactly once, no record may be in hand. */
  private async sendCommit(deadline?: number): Promise<void> {
    const { member, partitions, results } = this;
    this.commitTime = performance.now() + COMMIT_MS;
    if (!member.isExactlyOnce) return partitions.commit();
    if (this.generation !== member.generation || partitions.due().length === 0) return;
    this.results = this.newResults();
    const transaction = await this.orStartOver(results.flush(deadline));
    if (transaction && this.generation === member.generation)
      partitions.commit({ transaction, receipts: results.receipts, recordCount: results.recordCount });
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

  private async commitDue(timeoutMs: number, skipsLost = false): Promise<void> {
    const { member, partitions } = this;
    const deadline = performance.now() + timeoutMs;
    // A callback does not fail for a lost partition, whose own onRevoke is yet to come.
    const told = this.isAttending || this.state === 'revoking' ? [] : this.told.values();
    const goals = new Map([...told, ...partitions.owned.values()].map((owned) => [owned, partitions.goalOf(owned)]));
    for (;;) {
      await this.sendCommit(deadline);
      const dueNow = () => [...goals].filter(([owned, goal]) => owned.committed < Math.min(goal, partitions.goalOf(owned)));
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
      if (performance.now() >= deadline)
        throw Object.assign(make(`A commit was not confirmed within ${timeoutMs} ms`, 'DEADLINE_EXCEEDED'), { cause: member.obstacle });
      await member.changed.wait(Math.min(1000, deadline - performance.now()));
    }
  }
}
