// SPDX-License-Identifier: Apache-2.0
import type { Connection } from './connection';
import { ConsumerCore } from './consumer-core';
import type { BatchOptions, ConsumerOptions, RunOptions } from './consumer-options';
import { dropped } from './dropped';
import type { Start } from './link';
import { CALLBACK, COUNT, checkOptions, DURATION, mustBe, shown } from './options';
import type { Data, ReadRecord, SendOptions, TopicPartition } from './records';

const isPartition = (value: unknown) => {
  const { topic, partition } = (value ?? {}) as Partial<TopicPartition>;
  return typeof topic === 'string' && Number.isInteger(partition);
};
const isRecord = (value: unknown) => isPartition(value) && Number.isSafeInteger((value as ReadRecord).offset);
const PARTITION = mustBe('a record, or { topic, partition }', isPartition);
const PARTITIONS = mustBe('an array of records or of { topic, partition }', (value) => Array.isArray(value) && value.every(isPartition));
const RECORDS = mustBe('a record or an array of records', (value) => [value].flat().every(isRecord));

/** Keeps each consumer's callbacks as long as the consumer itself. Its core holds them only weakly. */
const callbacks = new WeakMap<Consumer, ConsumerOptions>();

/**
 * A member of a consumer group. A record counts as processed when the loop asks for the next one, or you call `commit`. It is committed
 * once the records that the client had queued by then are stored. If one of them fails and you have not awaited it, the consumer goes
 * back to its last safe offsets.
 */
export class Consumer {
  private constructor(
    private readonly core: ConsumerCore,
    options: ConsumerOptions,
  ) {
    callbacks.set(this, options);
    dropped.register(this, core, this);
  }

  /** @internal The Consumer is made after the join, because gRPC keeps the stack of that call, with the objects in it. */
  static async join(connection: Connection, group: string, topics: string[], options: ConsumerOptions): Promise<Consumer> {
    const core = new ConsumerCore(connection, group, topics, options);
    await core.start();
    return new Consumer(core, options);
  }

  get assignment(): TopicPartition[] {
    return this.core.assignment;
  }

  /** Leaving the loop closes the consumer. Only one without autoCommit stays open after its last record. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadRecord, void> {
    const { core } = this;
    let isComplete = false;
    try {
      for (;;) {
        const record = core.hand.take() ?? (await core.nextRecord());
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
        const batch = await this.core.nextBatch(maxRecords, maxWaitMs);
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
   * its handler has returned. If the handler throws, the record comes again after a back-off of 100 ms that doubles up to 30 s, and the
   * other partitions go on. It ends like a loop.
   */
  async run(handler: (record: ReadRecord) => unknown, options: RunOptions = {}): Promise<void> {
    try {
      CALLBACK('handler', handler);
      checkOptions('run', options, { concurrency: COUNT });
      await this.core.run(handler, options.concurrency ?? 1);
    } catch (error) {
      await this.core.closeQuietly();
      throw error;
    }
    await this.endLoop(true);
  }

  /** Writes a result of the record in hand. It counts if and only if that record's offset is committed. */
  send(topic: string, value: Data, options: SendOptions = {}): Promise<void> {
    return this.core.send(topic, value, options);
  }

  /**
   * Commits up to and including these records, or else all that you have received, and waits for the answer. After an error they may be
   * delivered again. It passes neither the target of a seek, nor a record that another handler holds. Without autoCommit and records, a
   * handler that runs beside others commits only its own partition.
   */
  async commit(records?: ReadRecord | ReadRecord[]): Promise<void> {
    if (records !== undefined) RECORDS('records', records);
    await this.core.commit(records && [records].flat());
  }

  /**
   * Reads a partition from an offset, "earliest", "latest" or a Date. The records before the target count as processed, and those from
   * it on do not. The other partitions of the batch in hand come again.
   */
  async seek(partition: TopicPartition, to: number | Start): Promise<void> {
    PARTITION('partition', partition);
    if (typeof to === 'number' && !(Number.isSafeInteger(to) && to >= 0)) throw new RangeError(`an offset cannot be ${shown(to)}`);
    await this.core.seek(partition, to);
  }

  /** Delivers no records of these partitions, or of all present ones, until `resume`. They stay assigned. */
  pause(partitions: TopicPartition[] = this.assignment): void {
    PARTITIONS('partitions', partitions);
    this.core.pause(partitions);
  }

  /** Goes on where these partitions, or all, were paused. It also ends their back-off. */
  resume(partitions: TopicPartition[] = this.assignment): void {
    PARTITIONS('partitions', partitions);
    this.core.resume(partitions);
  }

  /** The partitions that a failure holds up. While there is one, the group shows the member as stalled. */
  stoppedPartitions(): TopicPartition[] {
    return this.core.stoppedPartitions();
  }

  /** Ends the loop after its current record. */
  stop(): void {
    this.core.stop();
  }

  /**
   * Commits what is processed. Unless the member id is stable, it leaves the group, so that other members take over at once. It waits until
   * `run` has ended, so a handler must call `stop` instead.
   */
  close(): Promise<void> {
    // Until the end, onRevoke must outlast a garbage collection.
    return this.core.close().finally(() => dropped.unregister(this));
  }

  /** @internal */
  toJSON(): object {
    return this.core.toJSON();
  }

  /** `isComplete` is false after break, return or an exception. */
  private endLoop(isComplete: boolean): Promise<void> | undefined {
    // The program may still have records to store and commit.
    return isComplete && !this.core.autoCommit && this.core.isOpen ? undefined : this.close();
  }
}
