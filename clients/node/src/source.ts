// SPDX-License-Identifier: Apache-2.0
// What readers and consumers share: a stream that is opened again when it breaks.
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { type Connection, pauseAfter, type Stream } from './connection';
import { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import type { ReadRecord } from './records';

export type Start = 'earliest' | 'latest' | Date;

export interface SourceOptions {
  /** Goes on with a warning where retention has removed unread records. */
  skipLost?: boolean;
  /** Ends the loop after this time without a record. */
  idleTimeoutMs?: number;
}

export function positionOf(start: Start = 'earliest'): pb.Position {
  if (start instanceof Date) return { timestampMs: BigInt(start.getTime()) };
  if (start !== 'earliest' && start !== 'latest') throw new TypeError(`start must be "earliest", "latest" or a Date, not ${start}`);
  return { [start]: {} };
}

export abstract class Source<Request, Answer extends { goingAway?: pb.GoingAway }> {
  protected stream?: Stream<Request, Answer>;
  protected records: Iterator<ReadRecord, undefined> = [].values();
  protected readonly onDataLoss: pb.OnDataLoss;
  protected isStopped = false;
  protected hasAnswered = false;
  private readonly idleTimeoutMs: number;
  private failures = 0;
  private deadline = 0;
  private resumeTime = 0;
  private reading?: Promise<unknown>;
  private closing?: Promise<void>;

  constructor(
    protected readonly connection: Connection,
    options: SourceOptions,
  ) {
    this.idleTimeoutMs = options.idleTimeoutMs ?? Infinity;
    this.onDataLoss = options.skipLost ? pb.OnDataLoss.ON_DATA_LOSS_SKIP : pb.OnDataLoss.ON_DATA_LOSS_FAIL;
  }

  /** Leaving the loop in any way closes this object. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadRecord, void> {
    try {
      for (;;) {
        let record = this.take();
        if (!record) {
          const reading = this.next();
          this.reading = reading;
          record = await reading;
        }
        if (!record) return;
        yield record;
      }
    } finally {
      await this.close();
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
  async start(): Promise<this> {
    try {
      while (!this.stream || !this.hasAnswered) {
        await this.connect();
        await this.stream?.arrival(Infinity);
        await this.handleInbox();
      }
    } catch (error) {
      this.drop();
      throw error;
    }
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
    this.stream = await this.open();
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
      this.failures = 0;
      return message;
    }
    return undefined;
  }

  protected recover(error: AlmadiaError): void {
    if (this.stream && error.isTemporary) this.connection.leave(this.stream.server);
    this.drop();
    if (this.failures === 0) this.deadline = performance.now() + this.connection.timeoutMs;
    this.resumeTime = performance.now() + pauseAfter(this.failures++, error);
    if (!this.mayRetry(error) || this.resumeTime >= this.deadline) throw error;
    if (this.failures === 1) this.connection.warn(`reconnecting: ${error.message}`);
  }

  protected drop(): void {
    this.stream?.close();
    this.stream = undefined;
  }

  private async next(): Promise<ReadRecord | undefined> {
    let idleEnd = Infinity;
    await turn(); // A backlog must not starve the rest of the program.
    while (!this.isStopped) {
      await this.connect();
      const record = await this.advance();
      if (record) return record;
      // Only a stream that works can show that there is nothing to read.
      idleEnd = this.isIdle() ? Math.min(idleEnd, performance.now() + this.idleTimeoutMs) : Infinity;
      if (performance.now() >= idleEnd) break;
      if (!this.isStopped) await this.stream?.arrival(Math.min(1000, idleEnd - performance.now()));
    }
    return undefined;
  }
}
