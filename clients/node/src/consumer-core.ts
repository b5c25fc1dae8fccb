// SPDX-License-Identifier: Apache-2.0
// The program's side of a member of a consumer group: its handlers, callbacks, commits and seeks. consumer.ts describes the calls.
import { setImmediate as turn } from 'node:timers/promises';
import type { Assignment } from './assignment';
import type { FailedOutput } from './checkpoints';
import { Committer } from './committer';
import type { Connection } from './connection';
import { type ConsumerOptions, openingOf } from './consumer-options';
import { DropWatch } from './dropped';
import { ofFailure } from './errors';
import * as pb from './generated/v1';
import { Hand } from './hand';
import { Idleness } from './idleness';
import { type HandlerCall, handlerCalls, isOutputError, outputErrorOf } from './ledger';
import { positionOf, type Start } from './link';
import { reasonOf, traceOf } from './log';
import { COMMIT_MS, Membership, TICK_MS } from './membership';
import { Attention, type Sender } from './outgoing';
import { type Chunk, nameOf, type Owned } from './owned';
import type { Data, ReadRecord, SendOptions, TopicPartition } from './records';

// A consumer that closes waits so long for its last commit. That is enough to leave a silent broker.
const LEAVE_MS = 20_000;

export type Handler = (record: ReadRecord) => unknown;

interface RecordCall extends HandlerCall {
  owned: Owned;
  record: ReadRecord;
  hasEnded: boolean;
}

/** It holds nothing that leads to its Consumer, so that a program can drop that. */
export class ConsumerCore {
  readonly hand: Hand;
  readonly autoCommit: boolean;
  private readonly member: Membership;
  private readonly partitions: Assignment;
  private readonly committer: Committer;
  private readonly idleness: Idleness;
  private readonly dropWatch = new DropWatch();
  /** Stands for it in the senders of its handlers. */
  private readonly token = {};
  /** The callbacks often refer to the Consumer, which holds them. */
  private readonly callbacks: WeakRef<ConsumerOptions>;
  /** The partitions that the program knows as its own. */
  private readonly told = new Map<string, Owned>();
  private commitTime = 0;
  /** The tasks of `run`, and those of them that have a turn. */
  private tasks = 0;
  private handlers = 0;
  private readers = 0;
  private state: 'open' | 'revoking' | 'closed' = 'open';
  private isAttending = false;
  /** While onRevoke runs beside handlers: what was finished when it began. */
  private finishedAtRevoke?: Map<Owned, number>;
  /** The last failure of the output. It is due until it is thrown, or `run` has dealt with it. */
  private failedOutput?: FailedOutput & { isDue: boolean };
  private reading?: Promise<unknown>;
  private closing?: Promise<void>;

  constructor(
    private readonly connection: Connection,
    group: string,
    topics: string[],
    options: ConsumerOptions,
  ) {
    const opening = openingOf(group, topics, options);
    const { idleTimeoutMs = Infinity } = options;
    this.autoCommit = options.autoCommit !== false;
    this.callbacks = new WeakRef(options);
    this.member = new Membership(connection, opening, this.autoCommit, idleTimeoutMs === Infinity ? Infinity : connection.timeoutMs, {
      onFailedOutput: (failure) => this.rewind(failure),
      onTick: (now) => this.dropWatch.tick(now, this.readers > 0 || this.tasks > 0),
    });
    this.partitions = this.member.assignment;
    this.hand = new Hand(this.partitions, this.autoCommit ? this.member.checkpoints : undefined);
    this.committer = new Committer(connection, this.member, options.compression);
    this.idleness = new Idleness(connection, this.member, idleTimeoutMs);
  }

  get assignment(): TopicPartition[] {
    return [...this.told.values()].map((owned) => owned.source);
  }

  get isOpen(): boolean {
    return this.closing === undefined;
  }

  async start(): Promise<void> {
    await this.member.join();
    this.connection.children.add(this);
  }

  stoppedPartitions(): TopicPartition[] {
    return this.partitions.stopped().map((owned) => owned.source);
  }

  nextRecord(): Promise<ReadRecord | undefined> {
    return this.read(() => this.hand.pickUp());
  }

  nextBatch(maxRecords: number, maxWaitMs: number): Promise<ReadRecord[] | undefined> {
    this.hand.putDown();
    this.commitTime = 0;
    return this.read(() => this.hand.gather(maxRecords, maxWaitMs));
  }

  async run(handler: Handler, concurrency: number): Promise<void> {
    if (this.member.isExactlyOnce) throw new TypeError('exactlyOnce needs a loop over the records or batches, in which you `send`');
    const serving = Promise.allSettled(Array.from({ length: concurrency }, () => this.serve(handler)));
    this.reading = serving;
    for (const result of await serving) if (result.status === 'rejected') throw result.reason;
  }

  send(topic: string, value: Data, options: SendOptions): Promise<void> {
    const { work, isTakenBack } = this.hand;
    if (this.member.isExactlyOnce && work) return isTakenBack ? Promise.resolve() : this.committer.stage(work, topic, value, options);
    return Promise.reject(new Error('send needs a consumer with exactlyOnce, and a record that is not committed yet'));
  }

  async commit(records?: ReadRecord[]): Promise<void> {
    if (this.state === 'closed') throw new Error('the consumer is closed: commit inside the loop');
    if (records && this.member.isExactlyOnce) throw new TypeError('exactlyOnce commits all results together: call commit without records');
    this.throwFailedOutput();
    if (records) this.approveRecords(records);
    else this.approveAll();
    this.member.checkpoints.cover();
    const earlier = this.failedOutput;
    try {
      await this.committer.confirm(this.committable(), this.connection.timeoutMs);
    } finally {
      // A failure lowers the goals, so the wait for them ends well.
      if (this.failedOutput && this.failedOutput !== earlier) this.throwOutputFailure(this.failedOutput);
    }
  }

  async seek(partition: TopicPartition, to: number | Start): Promise<void> {
    if (this.member.isExactlyOnce) throw new TypeError('with exactlyOnce, a seek would repeat or skip results; use `almadia groups seek`');
    const position = typeof to === 'number' ? to : positionOf(to);
    const owned = this.told.get(nameOf(partition));
    this.hand.takeBatchBack(owned);
    if (!owned) return;
    const offset = typeof position === 'number' ? position : await this.resolve(owned, position);
    if (owned.isRewound && offset > owned.seekTarget) {
      const message = `a seek in ${nameOf(owned.source)} is ignored, because the output of records before its target has failed`;
      return this.connection.log.limited('retry', () => `${message}. They come again from offset ${owned.seekTarget}`);
    }
    this.partitions.seek(owned, offset);
    if (!this.hand.holds(owned)) this.hand.finish(owned, owned.processed);
    this.retry(owned);
  }

  pause(partitions: TopicPartition[]): void {
    for (const owned of this.own(partitions)) this.partitions.pause(owned, true);
  }

  resume(partitions: TopicPartition[]): void {
    for (const owned of this.own(partitions)) {
      this.partitions.pause(owned, false);
      this.retry(owned);
    }
  }

  stop(): void {
    this.hand.isStopped = true;
    this.member.changed.ring();
  }

  close(): Promise<void> {
    this.stop();
    // The loop gets the error of its last read. The client's close waits for a close that has begun.
    this.closing ??= Promise.allSettled([this.reading])
      .then(() => this.leave())
      .finally(() => this.connection.children.delete(this));
    return this.closing;
  }

  /** For a close whose error nobody can get, or which must not hide another one. */
  closeQuietly(): Promise<void> {
    return this.close().catch((failure) => this.connection.log.warn(`the consumer has failed to close: ${reasonOf(failure)}`));
  }

  /** The program has dropped its Consumer. */
  onDropped(): void {
    if (!this.isOpen) return;
    this.connection.log.warn(`a consumer of group '${this.member.opening.group}' was dropped without close(), so it leaves its group`);
    void this.closeQuietly();
  }

  toJSON(): object {
    return this.member.toJSON();
  }

  /** A partition may move at any time, so one that the member does not own is left out. */
  private own(partitions: TopicPartition[]): Owned[] {
    return partitions.flatMap((partition) => this.told.get(nameOf(partition)) ?? []);
  }

  private retry(owned: Owned): void {
    owned.failures = 0;
    this.partitions.endBackOff(owned);
    this.member.changed.ring();
  }

  private async resolve(owned: Owned, position: pb.Position): Promise<number> {
    const request = { topic: owned.source.topic, partitions: [owned.source.partition], position };
    const [{ offset, failure }] = (await this.connection.call(pb.ConsumerServiceService.resolveOffsets, request)).offsets;
    if (failure) throw ofFailure(failure);
    owned.end = Math.max(owned.end, Number(offset));
    return Number(offset);
  }

  /** The handler that calls. Code that a handler has left running belongs to none. */
  private caller(): RecordCall | undefined {
    const call = handlerCalls.getStore();
    return call?.sender.consumer === this.token && !call.hasEnded ? (call as RecordCall) : undefined;
  }

  private approveAll(): void {
    const caller = this.caller();
    if (caller) this.hand.finish(caller.owned, caller.record.offset + 1);
    // While the consumer leaves, onRevoke may commit. The record in hand is then one that has failed.
    else if (this.state === 'open') this.hand.putDown();
    const bounds = caller ? undefined : this.finishedAtRevoke;
    // The program may still have to store what other handlers have finished.
    for (const owned of caller && this.tasks > 1 ? [caller.owned] : [...this.told.values(), ...this.partitions.owned.values()])
      this.approve(owned, bounds ? (bounds.get(owned) ?? 0) : Infinity);
  }

  private approveRecords(records: ReadRecord[]): void {
    const caller = this.caller();
    for (const record of records) {
      const name = nameOf(record);
      const owned = this.told.get(name) ?? this.partitions.owned.get(name);
      if (!owned || owned.isOutdated(record)) continue;
      if (caller?.owned === owned && record.offset >= caller.record.offset) this.hand.finish(owned, caller.record.offset + 1);
      else if (this.state === 'open') this.hand.finishUpTo(owned, record.offset + 1);
      this.approve(owned, record.offset + 1);
    }
  }

  private approve(owned: Owned, offset: number): void {
    owned.approved = Math.max(owned.approved, Math.min(offset, owned.finished));
  }

  /** A callback does not fail for a lost partition, whose own onRevoke is yet to come. */
  private committable(): Owned[] {
    return [...(this.isAttending || this.state === 'revoking' ? [] : this.told.values()), ...this.partitions.owned.values()];
  }

  /** Takes back all work whose output is not known to be stored. `run` tries again, and all else throws the failure. */
  private rewind(failure: FailedOutput): void {
    const isRetried = this.tasks > 0 && !this.hand.isStopped;
    this.failedOutput = { ...failure, isDue: !isRetried };
    const senders = this.connection.ledger.failedSenders(failure.from);
    for (const owned of new Set([...this.told.values(), ...this.partitions.owned.values()])) {
      const isHeld = this.hand.holds(owned);
      if (owned.finished <= owned.safe && !isHeld) continue;
      this.partitions.seek(owned, Math.min(owned.safe, owned.finished));
      owned.isRewound = isHeld || !isRetried;
      // The other partitions only repeat their work, unless nobody knows whose record has failed.
      const isBlamed = senders.some((sender) => sender?.consumer !== this.token || sender.partition === owned.source);
      if (isRetried && isBlamed) this.backOff(owned, owned.safe, 'The output has failed', () => reasonOf(failure.error));
    }
    // Their input comes again, so no flush needs to report the records of its handlers.
    if (isRetried) this.connection.ledger.markSeen(failure.from, ({ sender }) => sender?.consumer === this.token);
    if (this.member.isExactlyOnce) this.member.startOver();
  }

  private throwFailedOutput(): void {
    if (this.failedOutput?.isDue) this.throwOutputFailure(this.failedOutput);
  }

  private throwOutputFailure(failure: FailedOutput & { isDue: boolean }): never {
    failure.isDue = false;
    this.connection.ledger.markSeen(failure.from, ({ mark }) => mark < failure.to, Attention.THROWN);
    throw outputErrorOf(failure.error);
  }

  private backOff(owned: Owned, offset: number, what: string, why: () => string): void {
    const ms = this.partitions.backOff(owned, offset, performance.now());
    const place = `offset ${offset} of ${nameOf(owned.source)} (group '${this.member.opening.group}', failure ${owned.failures})`;
    const next = this.hand.isStopped ? 'Its next owner gets the record' : `The partition goes on there in ${ms} ms`;
    this.connection.log.limited('retry', () => `${what} at ${place}. ${next}: ${why()}`);
  }

  /** One of the tasks of `run`. When one of them ends, the others end after their records. */
  private async serve(handler: Handler): Promise<void> {
    const hold = () => {
      const chunk = this.partitions.take();
      if (chunk) this.handlers++;
      return chunk;
    };
    this.tasks++;
    try {
      for (let chunk = await this.next(hold); chunk; chunk = await this.next(hold)) await this.handle(chunk, handler);
    } finally {
      this.stop();
      // Until the last handler has ended, a commit in it covers only its partition.
      await this.member.changed.until(() => this.handlers === 0);
      this.tasks--;
    }
  }

  /** One turn of a handler. */
  private async handle(chunk: Chunk, handler: Handler): Promise<void> {
    const { owned } = chunk;
    const turnEnd = performance.now() + TICK_MS;
    let record = chunk.isDropped ? undefined : chunk.next();
    const sender: Sender = { isJob: false, consumer: this.token, partition: owned.source };
    let call: RecordCall | undefined;
    owned.isHandled = true;
    try {
      while (record) {
        call = { sender, owned, record, hasEnded: false };
        await handlerCalls.run(call, handler, record);
        call.hasEnded = true;
        this.hand.finish(owned, record.offset + 1);
        record = this.hand.mayGoOn(chunk, turnEnd) ? chunk.next() : undefined;
      }
    } catch (error) {
      // After a failure of the output, the partition backs off already.
      if (record && !(owned.isRewound && isOutputError(error, this.failedOutput?.error)))
        this.backOff(owned, record.offset, 'The handler has failed', () => traceOf(error));
    } finally {
      if (call) call.hasEnded = true;
      owned.isHandled = owned.isRewound = false;
      this.handlers--;
      this.hand.putBack(chunk, record);
      this.member.changed.ring();
    }
  }

  private read<T>(advance: () => T | undefined): Promise<T | undefined> {
    this.hand.endTurn();
    this.readers++;
    this.dropWatch.reset();
    const reading = this.next(advance).finally(() => this.readers--);
    this.reading = reading;
    return reading;
  }

  /** Runs the callbacks and commits that are due, until `advance` has a result or the loop is over. */
  private async next<T>(advance: () => T | undefined): Promise<T | undefined> {
    const { member, partitions, hand } = this;
    await turn(); // A backlog must not starve the rest of the program.
    this.idleness.restart();
    while (!hand.isStopped) {
      if (member.failure) throw member.failure.error;
      await this.attend();
      if (performance.now() >= this.commitTime) await this.sendCommit();
      this.throwFailedOutput();
      if (partitions.failures.length > 0) throw partitions.failures.shift();
      const retryTime = partitions.retryDue(performance.now());
      const result = hand.isStopped ? undefined : advance();
      if (result) return result;
      const dueTime = Math.min(this.idleness.dueTime, hand.gatheredTime, retryTime);
      const changed = member.changed.wait(Math.min(1000, dueTime - performance.now()));
      await this.sendCommit();
      if (await this.idleness.isOver(() => this.isBusy)) break;
      if (!hand.isStopped && !this.nextChange()) await changed;
    }
    return undefined;
  }

  /** Whether there is work that may still go on, or come again. */
  private get isBusy(): boolean {
    const { hand, member, partitions } = this;
    return this.handlers > 0 || hand.isGathering || member.checkpoints.isPending || partitions.hasBackOffs || !!this.failedOutput?.isDue;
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
      this.committer.catchUp();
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
    await this.callbacks.deref()?.onAssign?.(owned.source);
    this.partitions.lineUp(Object.assign(owned, { isOpen: true }));
  }

  private async release(owned: Owned): Promise<void> {
    if (owned.isTold && !owned.isReleased) {
      owned.isReleased = true;
      this.told.delete(nameOf(owned.source));
      await this.callOnRevoke(owned);
    }
    await this.sendCommit();
    this.partitions.release(owned);
  }

  private async callOnRevoke(owned: Owned): Promise<void> {
    const callbacks = this.callbacks.deref();
    if (!callbacks?.onRevoke) return;
    if (this.tasks > 1 && !this.autoCommit)
      this.finishedAtRevoke = new Map([...this.partitions.owned.values()].map((each) => [each, each.finished]));
    try {
      await callbacks.onRevoke(owned.source);
    } catch (error) {
      // A commit in the callback has thrown a failure of the output, after which `run` goes on.
      if (this.tasks === 0 || this.hand.isStopped || !this.failedOutput || !isOutputError(error, this.failedOutput.error)) throw error;
    } finally {
      this.finishedAtRevoke = undefined;
    }
    if (this.autoCommit) this.member.checkpoints.cover();
  }

  private async leave(): Promise<void> {
    const { member } = this;
    this.state = 'closed';
    this.hand.isTakenBack = member.isExactlyOnce;
    this.partitions.isAbandoned = member.isExactlyOnce && (this.committer.isVoid || !this.committer.takeBack(this.hand.work));
    try {
      // Exactly once, the results are lost with the partition, which the program must know.
      const timeoutMs = Math.min(LEAVE_MS, this.connection.timeoutMs);
      if (!member.failure) await this.committer.confirm(this.committable(), timeoutMs, !member.isExactlyOnce);
      this.state = 'revoking';
      for (const owned of [...this.told.values()]) await this.release(owned);
    } finally {
      this.state = 'closed';
      await member.leave();
    }
    this.throwFailedOutput();
  }

  private sendCommit(): Promise<void> {
    this.commitTime = performance.now() + COMMIT_MS;
    return this.committer.send();
  }
}
