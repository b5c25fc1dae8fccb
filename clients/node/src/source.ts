// SPDX-License-Identifier: Apache-2.0
// What readers and consumers share: a stream that is opened again when it breaks.
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { types } from 'node:util';
import { type Connection, pauseAfter, type Stream } from './connection';
import { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import { Outage } from './log';
import { DURATION, FLAG, shown } from './options';
import type { ReadRecord } from './records';

export type Start = 'earliest' | 'latest' | Date;

export interface SourceOptions {
  /** Goes on with a warning where retention has removed unread records. */
  skipLost?: boolean;
  /** Ends the loop after this time without a record. */
  idleTimeoutMs?: number;
}

export const SOURCE_OPTIONS = { skipLost: FLAG, idleTimeoutMs: DURATION };

export function positionOf(start: Start = 'earliest'): pb.Position {
  if (types.isDate(start)) return { timestampMs: BigInt(start.getTime()) };
  if (start !== 'earliest' && start !== 'latest') throw new TypeError(`start must be "earliest", "latest" or a Date, not ${shown(start)}`);
  return { [start]: {} };
}

export abstract class Source<Request, Answer extends { goingAway?: pb.GoingAway }> {
  protected stream?: Stream<Request, Answer>;
  protected records: Iterator<ReadRecord, undefined> = [].values();
  protected readonly onDataLoss: pb.OnDataLoss;
  protected isStopped = false;
  protected hasAnswered = false;
  private readonly idleTimeoutMs: number;
  /** When reconnecting ends: the deadline of the start, or later that of an outage. */
  protected deadline: number;
  /** Why the last stream broke, until another one works. */
  protected obstacle?: AlmadiaError;
  private readonly outage: Outage;
  private isStarted = false;
  private failures = 0;
  private resumeTime = 0;
  private reading?: Promise<unknown>;
  private closing?: Promise<void>;

  constructor(
    protected readonly connection: Connection,
    options: SourceOptions,
    private readonly subject: string,
    /** How long an outage may last. */
    private readonly outageMs: number,
  ) {
    this.deadline = connection.deadline();
    this.outage = new Outage(connection.log, `The ${subject}`);
    this.idleTimeoutMs = options.idleTimeoutMs ?? Infinity;
    this.onDataLoss = options.skipLost ? pb.OnDataLoss.ON_DATA_LOSS_SKIP : pb.OnDataLoss.ON_DATA_LOSS_FAIL;
  }

  /** Leaving the loop closes this object. Only a consumer without autoCommit stays open after its last record. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadRecord, void> {
    let isComplete = false;
    try {
      for (;;) {
        const record = this.take() ?? (await this.read(() => this.advance()));
        if (!record) break;
        yield record;
      }
      isComplete = true;
    } finally {
      await this.endLoop(isComplete);
    }
  }

  /** Ends the loop after its current record. */
  stop(): void {
    this.isStopped = true;
    this.stream?.wake();
  }

  /** A consumer commits what is processed and leaves its group, so that the other members take over at once. */
  close(): Promise<void> {
    this.stop();
    this.connection.children.delete(this);
    // The loop gets the error of its last read.
    this.closing ??= Promise.allSettled([this.reading])
      .then(() => this.leave())
      .finally(() => this.drop());
    return this.closing;
  }

  /** @internal */
  toJSON(): object {
    return { name: this.subject };
  }

  /** @internal */
  async start(): Promise<this> {
    try {
      while (!this.stream || !this.hasAnswered) {
        if (performance.now() >= this.deadline) throw this.obstacle ?? this.connection.unanswered(this.connection.server);
        await this.connect();
        await this.stream?.arrival(this.deadline - performance.now());
        await this.handleInbox();
      }
    } catch (error) {
      this.drop();
      throw error;
    }
    [this.isStarted, this.deadline] = [true, Infinity];
    this.connection.children.add(this);
    return this;
  }

  /** The next record, if nothing else must be done first. */
  protected abstract take(): ReadRecord | undefined;
  /** Handles what has arrived, and returns the next record if there is one. */
  protected abstract advance(): Promise<ReadRecord | undefined>;
  protected abstract handleInbox(): Promise<void>;
  protected abstract open(): Promise<Stream<Request, Answer>>;

  protected async leave(): Promise<void> {}

  protected mayRetry(error: AlmadiaError): boolean {
    return error.isTemporary || (error.code === 'UNAUTHENTICATED' && this.hasAnswered);
  }

  protected isIdle(): boolean {
    return this.stream !== undefined && this.hasAnswered;
  }

  protected async connect(): Promise<void> {
    if (this.stream) return;
    await this.pause();
    try {
      this.stream = await this.open();
    } catch (error) {
      if (!(error instanceof AlmadiaError)) throw error;
      this.recover(error);
    }
    this.hasAnswered = false;
  }

  protected async pause(): Promise<void> {
    if (performance.now() < this.resumeTime) await sleep(this.resumeTime - performance.now());
  }

  /** The next message, if there is one. Drops a stream that has ended. */
  protected receive(): Answer | undefined {
    const message = this.stream?.take();
    if (!this.stream || !message) return undefined;
    if (message instanceof AlmadiaError) {
      this.recover(message);
    } else if (message.goingAway) {
      this.connection.learn(message.goingAway.endpoints);
      this.connection.leave(this.stream.server);
      this.drop();
    } else {
      this.hasAnswered = true;
      if (this.obstacle) this.endOutage();
      return message;
    }
    return undefined;
  }

  protected recover(error: AlmadiaError): void {
    if (this.stream && error.isTemporary) this.connection.leave(this.stream.server);
    this.drop();
    if (this.isStarted && !this.obstacle) this.deadline = performance.now() + this.outageMs;
    this.obstacle = error;
    this.resumeTime = performance.now() + pauseAfter(this.failures++, error);
    if (!this.mayRetry(error) || this.resumeTime >= this.deadline) throw error;
    this.outage.fail(error);
  }

  protected drop(): void {
    this.stream?.close();
    this.stream = undefined;
  }

  /** `isComplete` is false after break, return or an exception. */
  protected endLoop(_isComplete: boolean): Promise<void> | undefined {
    return this.close();
  }

  /** Repeats `advance` until it has a result, or the loop is over. `dueTime` tells when it may have one without a message. */
  protected read<T>(advance: () => Promise<T | undefined>, dueTime = () => Infinity): Promise<T | undefined> {
    const reading = this.next(advance, dueTime);
    this.reading = reading;
    return reading;
  }

  private endOutage(): void {
    this.outage.end();
    [this.obstacle, this.failures] = [undefined, 0];
    if (this.isStarted) this.deadline = Infinity;
  }

  private async next<T>(advance: () => Promise<T | undefined>, dueTime: () => number): Promise<T | undefined> {
    let idleEnd = Infinity;
    await turn(); // A backlog must not starve the rest of the program.
    while (!this.isStopped) {
      await this.connect();
      const result = await advance();
      if (result) return result;
      // Only a stream that works can show that there is nothing to read.
      idleEnd = this.isIdle() ? Math.min(idleEnd, performance.now() + this.idleTimeoutMs) : Infinity;
      if (performance.now() >= idleEnd) break;
      if (!this.isStopped) await this.stream?.arrival(Math.min(1000, Math.min(idleEnd, dueTime()) - performance.now()));
    }
    return undefined;
  }
}
