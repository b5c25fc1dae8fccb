// SPDX-License-Identifier: Apache-2.0
// One record between its send and its result, and what the program does to learn that result.

export interface Stored {
  partition: number;
  /** -1 if the record was sent again so late that the broker no longer knows it. */
  offset: number;
  /** The topic had the record already, by its record id or from a try whose answer was lost. The place is that of the original. */
  isDuplicate: boolean;
}

/** A record on its way. */
export interface Delivery {
  /** Resolves when the record is stored. */
  result(): Promise<Stored>;
}

/** How the program learns that a record has failed. Each level includes those before it. */
export enum Attention {
  NONE,
  /** A consumer has thrown it. The record may be that of other code, whose flush must not succeed. */
  THROWN,
  /** A callback gets the failure, or a flush has thrown it. */
  SEEN,
  /** The program waits for this very record, so it decides what the failure means. */
  AWAITED,
}

/** Stands for the job, or the partition of a consumer, whose handler has sent a record. It keeps no input alive. */
export interface Sender {
  readonly isJob: boolean;
  readonly consumer?: object;
  readonly partition?: object;
}

type OnValue<T, Result> = ((value: T) => Result | PromiseLike<Result>) | null;
type OnError<Result> = ((error: unknown) => Result | PromiseLike<Result>) | null;

/** `await` and `Promise.all` pass the engine's own functions to `then`. Those have no name and no source. */
function attentionOf(onError: unknown): Attention {
  if (typeof onError !== 'function') return Attention.NONE;
  const isOfEngine = onError.name === '' && /\{\s*\[native code\]\s*\}$/.test(Function.prototype.toString.call(onError));
  return isOfEngine ? Attention.AWAITED : Attention.SEEN;
}

/**
 * A promise that notes whether the program awaits it, or one that derives from it. A native promise cannot tell.
 *
 * Until `then` is called there is no native promise. So a failure that nobody handles does not end the process, which would lose the
 * other queued records. The ledger reports it instead.
 */
class WatchedPromise<T> implements Promise<T> {
  readonly #note: (attention: Attention) => void;
  #source: Promise<T> | (() => Promise<T>);

  constructor(source: Promise<T> | (() => Promise<T>), note: (attention: Attention) => void) {
    this.#source = source;
    this.#note = note;
  }

  get [Symbol.toStringTag](): string {
    return 'Promise';
  }

  // biome-ignore lint/suspicious/noThenProperty: this class is a promise
  then<A = T, B = never>(onValue?: OnValue<T, A>, onError?: OnError<B>): Promise<A | B> {
    this.#note(attentionOf(onError));
    return new WatchedPromise(this.#native().then(onValue, onError), this.#note);
  }

  catch<B = never>(onError?: OnError<B>): Promise<T | B> {
    return this.then(undefined, onError);
  }

  finally(onEnd?: (() => void) | null): Promise<T> {
    return new WatchedPromise(this.#native().finally(onEnd), this.#note);
  }

  #native(): Promise<T> {
    if (typeof this.#source === 'function') this.#source = this.#source();
    return this.#source;
  }
}

/** The result of `send`. */
class StoredDelivery implements Stored, Delivery {
  readonly partition: number;
  readonly offset: number;
  readonly isDuplicate: boolean;

  constructor({ partition, offset, isDuplicate }: Stored) {
    this.partition = partition;
    this.offset = offset;
    this.isDuplicate = isDuplicate;
  }

  async result(): Promise<Stored> {
    return { partition: this.partition, offset: this.offset, isDuplicate: this.isDuplicate };
  }
}

interface Places {
  placeOf(index: number): Stored;
}

export class Outgoing implements Delivery {
  private batch?: Places;
  private index = 0;
  private isSettled = false;
  private failure?: { error: unknown };
  private resultAttention = Attention.NONE;
  private queueingAttention = Attention.NONE;
  private waiters?: (() => void)[];

  constructor(
    /** The number of records that its client has got before it. */
    readonly mark: number,
    readonly sender: Sender | undefined,
  ) {}

  /** Whoever waits only until the record is queued does not learn of a later failure. */
  get attention(): Attention {
    return this.batch ? this.resultAttention : Math.max(this.resultAttention, this.queueingAttention);
  }

  result(): Promise<Stored> {
    return new WatchedPromise(
      () => this.place(),
      (attention) => this.note(attention),
    );
  }

  /** The promise of `send`. */
  whenStored(): Promise<Stored & Delivery> {
    return new WatchedPromise(
      async () => new StoredDelivery(await this.place()),
      (attention) => this.note(attention),
    );
  }

  /** The promise of `sendBuffered`. */
  whenQueued(): Promise<Delivery> {
    if (this.batch) return Promise.resolve(this);
    return new WatchedPromise<Delivery>(
      async () => {
        while (!this.batch && !this.failure) await this.change();
        if (!this.batch) throw this.failure?.error;
        return this;
      },
      (attention) => {
        this.queueingAttention = Math.max(this.queueingAttention, attention);
      },
    );
  }

  note(attention: Attention): void {
    this.resultAttention = Math.max(this.resultAttention, attention);
  }

  moveTo(batch: Places, index: number): void {
    this.batch = batch;
    this.index = index;
    if (this.waiters) this.wake();
  }

  settle(failure?: { error: unknown }): void {
    this.isSettled = true;
    this.failure = failure;
    if (this.waiters) this.wake();
  }

  /** Resolves when it is stored or has failed. That is no attention of the program. */
  async settled(): Promise<void> {
    while (!this.isSettled) await this.change();
  }

  /** Its batch has the records of others. */
  toJSON(): object {
    return {};
  }

  private async place(): Promise<Stored> {
    if (!this.isSettled) await this.settled();
    if (this.failure || !this.batch) throw this.failure?.error;
    return this.batch.placeOf(this.index);
  }

  private change(): Promise<void> {
    return new Promise((resolve) => {
      this.waiters ??= [];
      this.waiters.push(resolve);
    });
  }

  private wake(): void {
    for (const waiter of this.waiters ?? []) waiter();
    this.waiters = undefined;
  }
}
