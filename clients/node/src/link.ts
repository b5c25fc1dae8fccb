// SPDX-License-Identifier: Apache-2.0
// What readers and consumers share: where they start, and a stream that is opened again when it breaks.
import { setTimeout as sleep } from 'node:timers/promises';
import { types } from 'node:util';
import { type Connection, pauseAfter, type Stream } from './connection';
import { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import { Outage } from './log';
import { DURATION, FLAG, shown } from './options';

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

export function onDataLossOf({ skipLost }: SourceOptions): pb.OnDataLoss {
  return skipLost ? pb.OnDataLoss.ON_DATA_LOSS_SKIP : pb.OnDataLoss.ON_DATA_LOSS_FAIL;
}

export abstract class Link<Request, Answer extends { goingAway?: pb.GoingAway }> {
  protected stream?: Stream<Request, Answer>;
  protected hasAnswered = false;
  /** When reconnecting ends: the deadline of the start, or later that of an outage. */
  protected deadline: number;
  /** @internal Why the last stream broke, until another one works. */
  obstacle?: AlmadiaError;
  private readonly outage: Outage;
  private isStarted = false;
  private failures = 0;
  private resumeTime = 0;

  constructor(
    protected readonly connection: Connection,
    private readonly subject: string,
    /** How long an outage may last. */
    private readonly outageMs: number,
    /** How long the first answer may take. */
    startMs = connection.timeoutMs,
  ) {
    this.deadline = performance.now() + startMs;
    this.outage = new Outage(connection.log, `The ${subject}`);
  }

  /** @internal */
  toJSON(): object {
    return { name: this.subject };
  }

  protected abstract handleInbox(): void;
  protected abstract open(): Promise<Stream<Request, Answer>>;

  protected get isWorking(): boolean {
    return this.stream !== undefined && this.hasAnswered;
  }

  /** Waits for the first answer of a broker. */
  protected async reach(): Promise<void> {
    try {
      while (!this.isWorking) {
        if (performance.now() >= this.deadline) throw this.obstacle ?? this.connection.unanswered(this.connection.server);
        await this.connect();
        await this.stream?.arrival(Math.min(1000, this.deadline - performance.now()));
        if (this.connection.isClosed) throw new Error('the client is closed');
        this.handleInbox();
      }
    } catch (error) {
      this.drop();
      throw error;
    }
    [this.isStarted, this.deadline] = [true, Infinity];
  }

  protected mayRetry(error: AlmadiaError): boolean {
    return error.isTemporary || (error.code === 'UNAUTHENTICATED' && this.hasAnswered);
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
      const { addresses } = this.connection;
      addresses.learn(this.stream.server, message.goingAway.endpoints);
      if (addresses.hasOther(this.stream.server)) {
        addresses.leave(this.stream.server);
        this.drop();
      }
    } else {
      if (!this.hasAnswered) this.connection.addresses.learn(this.stream.server, []);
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

  private endOutage(): void {
    this.outage.end();
    [this.obstacle, this.failures] = [undefined, 0];
    if (this.isStarted) this.deadline = Infinity;
  }
}
