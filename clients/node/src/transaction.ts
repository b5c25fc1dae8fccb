// SPDX-License-Identifier: Apache-2.0
// Records that count together, or not at all.
import { BATCH_BYTES } from './batch';
import type { Connection } from './connection';
import { AlmadiaError, refusal } from './errors';
import * as pb from './generated/v1';
import { between, COMPRESSION, checkOptions, TEXT, TIMER_MS_MAX } from './options';
import { awaitOutput, type Leased, Queue, settlement, TRANSACTION, type Tracked } from './queue';
import { batchOf, type Compression, type Data, dueTimeOf, messageOf, type SendOptions, sizeOf } from './records';

// These answers to a commit hold for its earlier attempts too.
const FINAL = ['TRANSACTION_EXPIRED', 'TRANSACTION_FENCED', 'TOPIC_NOT_FOUND'];
const ABORT_MS = 4_000;
const SERVICE = pb.TransactionServiceService;

export interface TransactionOptions {
  /** A client's first transaction with this id fences all earlier instances of that producer. */
  producerId?: string;
  /** 60 s by default. */
  timeoutMs?: number;
  compression?: Compression;
}

interface Unstaged {
  topic: string;
  partition: number | undefined;
  record: pb.Record;
}

/** Stages the records of one transaction in batches, and keeps the receipts. */
export class Staging {
  readonly receipts: Buffer[] = [];
  recordCount = 0n;
  private begun?: Promise<pb.BeginTransactionResponse>;
  private unstaged: Unstaged[] = [];
  /** By topic: whether its unstaged records name their partitions. */
  private readonly namesPartitions = new Map<string, boolean>();
  private bytes = 0;
  private flushes = 0;
  /** Flushes run one after the other. After one has failed, all later ones fail. */
  private flushed: Promise<void> = Promise.resolve();

  constructor(
    private readonly connection: Connection,
    private readonly request: Partial<pb.BeginTransactionRequest>,
    private readonly compression: Compression = 'none',
  ) {}

  begin(deadline?: number): Promise<pb.BeginTransactionResponse> {
    this.begun ??= this.connection.call(SERVICE.beginTransaction, pb.BeginTransactionRequest.create(this.request), deadline);
    return this.begun;
  }

  async add(topic: string, value: Data, options: SendOptions): Promise<void> {
    TEXT('topic', topic);
    const dueTime = dueTimeOf(options);
    const [record, { partition }] = [messageOf(value, options, dueTime), options];
    const { rules } = this.connection;
    rules.note(topic, record);
    // The broker may route a record to any partition, so it keeps its order with named ones only if a flush lies between them.
    const isNamed = partition !== undefined;
    const isDue = this.bytes >= 4 * BATCH_BYTES || this.namesPartitions.get(topic) === !isNamed;
    const flushed = isDue && this.flush();
    // The record has its place at once, so a refusal fails the transaction.
    const callTime = dueTime === undefined ? 0 : performance.now();
    if (dueTime !== undefined) this.flushed = this.flushed.then(() => rules.checkDueTime(topic, dueTime, callTime));
    this.unstaged.push({ topic, partition, record });
    this.namesPartitions.set(topic, isNamed);
    this.bytes += sizeOf(record);
    this.recordCount++;
    await (dueTime === undefined ? flushed : Promise.all([flushed, this.flushed]));
  }

  /** Returns a function that removes the records added from now on. It returns false if some are staged already. */
  mark(): () => boolean {
    const { flushes, bytes, recordCount } = this;
    const { length } = this.unstaged;
    return () => {
      if (this.flushes !== flushes) return false;
      [this.unstaged.length, this.bytes, this.recordCount] = [length, bytes, recordCount];
      return true;
    };
  }

  /** Returns the handle. Without a deadline each write gets its own, because there is one write for each named partition. */
  async flush(deadline?: number): Promise<Buffer> {
    const topics = Map.groupBy(this.unstaged, ({ topic }) => topic);
    this.unstaged = [];
    this.namesPartitions.clear();
    this.bytes = 0;
    this.flushes++;
    this.flushed = this.flushed.then(async () => {
      const { transaction } = await this.begin(deadline);
      for (const [topic, unstaged] of topics) {
        for (const [partition, batch] of Map.groupBy(unstaged, (each) => each.partition)) {
          const records = batch.map(({ record }) => record);
          await this.stage(pb.ProduceRequest.create({ topic, partition, transaction }), records, deadline);
        }
      }
    });
    await this.flushed;
    return (await this.begin()).transaction;
  }

  private async stage(request: pb.ProduceRequest, records: pb.Record[], deadline?: number): Promise<void> {
    if (records.length === 1 || records.reduce((sum, record) => sum + sizeOf(record), 0) <= 2 * BATCH_BYTES) {
      try {
        const batch = batchOf(records, this.compression);
        const answer = await this.connection.call(pb.ProducerServiceService.produce, { ...request, batch }, deadline);
        for (const result of answer.results) this.receipts.push(result.receipt);
        return;
      } catch (error) {
        if (!(error instanceof AlmadiaError)) throw error;
        if (error.reason !== 'BATCH_TOO_LARGE' || records.length === 1) throw error.withOutcome(false);
      }
    }
    await this.stage(request, records.slice(0, records.length >> 1), deadline);
    await this.stage(request, records.slice(records.length >> 1), deadline);
  }
}

export class Transaction {
  /** The id that `almadia transactions` shows. */
  readonly id: string;
  /** With a producerId: the note of its last commit. Set it to commit another one, such as the position in a source. */
  note: string;
  private readonly accepted = new Map<string, Tracked>();
  private isOver = false;

  private constructor(
    private readonly staging: Staging,
    begun: pb.BeginTransactionResponse,
  ) {
    this.id = begun.transactionId;
    this.note = begun.note;
  }

  /** @internal */
  static async run<T>(connection: Connection, work: (transaction: Transaction) => T | Promise<T>, options: TransactionOptions): Promise<T> {
    checkOptions('transaction', options, { producerId: TEXT, timeoutMs: between(0, TIMER_MS_MAX), compression: COMPRESSION });
    const { producerId = '', timeoutMs, compression } = options;
    const staging = new Staging(connection, { producerId, producerEpoch: connection.epochs.get(producerId), timeoutMs }, compression);
    const begun = await staging.begin();
    connection.epochs.set(producerId, begun.producerEpoch);
    const transaction = new Transaction(staging, begun);
    let result: T;
    let queueReceipts: Buffer[];
    let deadline: number;
    try {
      result = await work(transaction);
      transaction.isOver = true;
      if (transaction.accepted.size > 0) await awaitOutput([...transaction.accepted.values()], connection.ledger);
      const handle = await staging.flush();
      deadline = connection.deadline();
      queueReceipts = await transaction.hold(connection, handle, deadline);
    } catch (error) {
      transaction.isOver = true;
      // If the abort fails, the deadline does the same.
      const abortEnd = performance.now() + Math.min(ABORT_MS, connection.timeoutMs);
      await connection
        .call(SERVICE.abortTransaction, pb.AbortTransactionRequest.create({ transaction: begun.transaction }), abortEnd)
        .catch(() => {});
      throw error;
    }
    const { receipts, recordCount } = staging;
    try {
      await connection.call(
        SERVICE.commitTransaction,
        pb.CommitTransactionRequest.create({
          transaction: begun.transaction,
          receipts,
          queueReceipts,
          recordCount,
          note: transaction.note,
        }),
        deadline,
      );
    } catch (error) {
      if (error instanceof AlmadiaError && (FINAL.includes(error.reason) || error.metadata.state === 'aborted'))
        throw error.withOutcome(false);
      // The next transaction fences this one, so it gets the final note.
      if (error instanceof AlmadiaError && error.outcome === 'UNKNOWN') connection.epochs.delete(producerId);
      throw error;
    }
    for (const record of transaction.accepted.values()) if (record[TRANSACTION]) record[TRANSACTION].state = 'committed';
    return result;
  }

  /** Adds a record. Nobody can read it before the commit. */
  async send(topic: string, value: Data, options: SendOptions = {}): Promise<void> {
    if (this.isOver) throw new Error('the transaction is over');
    await this.staging.add(topic, value, options);
  }

  /** Accepts records of queues at the commit, which fails with LEASE_LOST if another worker has got one of them. */
  async accept(records: Leased): Promise<void> {
    if (this.isOver) throw new Error('the transaction is over');
    for (const record of [records].flat() as Tracked[]) {
      this.accepted.set(settlement(record, 'ACCEPT').lease, record);
      if (record[TRANSACTION]?.state === 'none') record[TRANSACTION].state = 'open';
    }
  }

  /** @internal */
  toJSON(): object {
    return { id: this.id, note: this.note };
  }

  /** Returns the receipts of the accepts. It comes last, so that an earlier abort leaves the leases as they are. */
  private async hold(connection: Connection, transaction: Buffer, deadline: number): Promise<Buffer[]> {
    const accepted = [...this.accepted.values()];
    if (accepted.some((record) => record[TRANSACTION]?.mayBeUnfinished))
      throw refusal('The worker has cancelled the handler, so its job cannot be accepted', 'LEASE_LOST', {}, 'ABORTED');
    const receipts: Buffer[] = [];
    for (let rest = accepted; rest.length > 0;) {
      const [{ group, topic }] = rest;
      const isOfQueue = (record: Tracked) => record.group === group && record.topic === topic;
      const accepts = rest.filter(isOfQueue).map((record) => settlement(record, 'ACCEPT'));
      rest = rest.filter((record) => !isOfQueue(record));
      for (const result of await new Queue(connection, group, topic).settle(accepts, { transaction, deadline })) {
        if (result instanceof AlmadiaError) throw result.withOutcome(false);
        receipts.push(result);
      }
    }
    return receipts;
  }
}
