// SPDX-License-Identifier: Apache-2.0
// An idempotent producer. Each lane is one stream under a new random name, so no restart can reuse a sequence.
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { type Connection, pauseAfter, type Stream } from './connection';
import { AlmadiaError, make } from './errors';
import * as pb from './generated/v1';
import { batchOf, type Compression, type Data, messageOf, type SendOptions, sizeOf } from './records';

export const BATCH_BYTES = 256 << 10;
const BUFFER_BYTES = 32 << 20;
// Node needs about this much for a record beside its bytes.
const RECORD_OVERHEAD_BYTES = 256;
// A partition can confirm a resend of its newest 16 batches.
const UNACKED_BATCHES_MAX = 8;

export interface ProducerOptions {
  compression?: Compression;
}

export interface Stored {
  partition: number;
  /** -1 if the record was sent again so late that the broker no longer knows it. */
  offset: number;
}

class Signal {
  isSet = false;
  set = () => {};
  readonly promise = new Promise<void>((resolve) => {
    this.set = () => {
      this.isSet = true;
      resolve();
    };
  });
}

class Batch {
  records: pb.Record[] = [];
  bytes = 0;
  id = 0;
  firstSequence = 0;
  isInDoubt = false;
  isReported = false;
  readonly done = new Signal();
  error?: AlmadiaError;
  results: pb.PartitionResult[] = [];
  private places?: Stored[];

  constructor(
    readonly partition: number | undefined,
    readonly deadline: number,
  ) {}

  async placeOf(index: number): Promise<Stored> {
    await this.done.promise;
    if (this.error) {
      this.isReported = true;
      throw this.error;
    }
    if (!this.places) {
      this.places = [];
      for (const { partition, firstOffset, recordCount, recordIndexes, recordOffsets } of this.results) {
        for (let at = 0; at < recordCount; at++) {
          const offset = Number(recordOffsets[at] ?? (firstOffset < 0 ? -1 : Number(firstOffset) + at));
          this.places[recordIndexes[at] ?? at] = { partition, offset };
        }
      }
    }
    return this.places[index];
  }
}

/** A record on its way. */
export class Delivery {
  constructor(
    private readonly batch: Pick<Batch, 'placeOf'>,
    private readonly index: number,
  ) {}

  /** Resolves when the record is stored. */
  result(): Promise<Stored> {
    return this.batch.placeOf(this.index);
  }
}

/** What the lanes of a producer share. */
class Backlog {
  readonly unacked = new Set<Batch>();
  failed: Batch[] = [];
  bytes = 0;
  isClosed = false;

  constructor(
    readonly connection: Connection,
    readonly compression: Compression,
  ) {}

  settle(batch: Batch): void {
    this.unacked.delete(batch);
    this.bytes -= batch.bytes + RECORD_OVERHEAD_BYTES * batch.records.length;
    batch.records = [];
    batch.done.set();
  }

  throwFailure(): void {
    const unseen = this.failed.flatMap((batch) => (batch.error && !batch.isReported ? [batch.error] : []));
    this.failed = [];
    if (unseen.length > 0) throw unseen[0].withOutcome(unseen.some((error) => error.outcome === 'UNKNOWN'));
  }
}

/**
 * Sends batches to one topic, in order.
 *
 * A name has one scheme of sequences. So a topic has one lane whose records the broker routes by key, and one that names partitions.
 */
class Lane {
  readonly opened = new Signal();
  error?: AlmadiaError;
  maxBatchBytes = 0;
  private readonly connection: Connection;
  private readonly name = `~${randomUUID()}`;
  private readonly openDeadline: number;
  private readonly batches: Batch[] = [];
  private readonly filling = new Map<number | undefined, Batch>();
  private readonly sequences = new Map<number | undefined, number>();
  private stream?: Stream<pb.ProduceStreamRequest, pb.ProduceStreamResponse>;
  private isRunning = false;
  private epoch = 0n;
  private partitions = 0;
  private sent = 0;
  private lastId = 0;
  private failures = 0;
  private turn = randomInt(1 << 30);

  constructor(
    private readonly backlog: Backlog,
    private readonly topic: string,
    private readonly isRouted: boolean,
  ) {
    this.connection = backlog.connection;
    this.openDeadline = performance.now() + this.connection.timeoutMs;
    this.wake();
  }

  add(record: pb.Record, partition: number | undefined): Delivery {
    const size = sizeOf(record);
    let batch = this.filling.get(partition);
    if (!batch || batch.bytes + size > Math.min(BATCH_BYTES, this.maxBatchBytes)) batch = this.beginBatch(record, partition);
    batch.bytes += size;
    this.backlog.bytes += size + RECORD_OVERHEAD_BYTES;
    return new Delivery(batch, batch.records.push(record) - 1);
  }

  wake(): void {
    this.stream?.wake();
    if (!this.isRunning) void this.run();
  }

  private beginBatch(record: pb.Record, partition: number | undefined): Batch {
    const size = sizeOf(record) > this.maxBatchBytes ? pb.RecordSet.encode({ records: [record] }).finish().length : 0;
    if (size > this.maxBatchBytes) {
      throw make(
        `A record of ${size} bytes is above the limit of ${this.maxBatchBytes} of topic '${this.topic}'`,
        'INVALID_ARGUMENT',
        'RECORD_TOO_LARGE',
        { outcome: 'NOT_APPLIED', setting: 'max.batch.bytes' },
      );
    }
    const chosen = partition ?? (this.isRouted ? undefined : this.turn++ % this.partitions);
    const batch = new Batch(chosen, performance.now() + this.connection.timeoutMs);
    this.filling.set(partition, batch);
    this.batches.push(batch);
    this.backlog.unacked.add(batch);
    this.wake();
    return batch;
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    while (!this.error && (this.batches.length > 0 || !this.opened.isSet)) {
      try {
        await this.exchange();
      } catch (error) {
        // Others come from a token function, for example. No caller may be left waiting.
        if (error instanceof AlmadiaError) await sleep(this.recover(error));
        else this.fail(make(`The producer has stopped: ${error}`, 'FAILED_PRECONDITION'));
      }
    }
    this.isRunning = false;
  }

  private get deadline(): number {
    return this.batches[0]?.deadline ?? this.openDeadline;
  }

  /** Runs one stream, until the broker goes away or the producer is closed. */
  private async exchange(): Promise<void> {
    const open = { topic: this.topic, producerId: this.name, producerEpoch: this.epoch, partitions: [] };
    const stream = await this.connection.stream(pb.ProducerServiceService.produceStream, { open });
    this.stream = stream;
    let [isOpen, isLeaving] = [false, false];
    try {
      for (;;) {
        for (let answer = stream.take(); answer; answer = stream.take()) {
          if (answer instanceof AlmadiaError) throw answer;
          this.handle(answer);
          isOpen = true;
          isLeaving ||= answer.goingAway !== undefined;
        }
        if (isLeaving && this.sent === 0) return;
        if (isOpen && !isLeaving) this.sendBatches(stream);
        const ms = isOpen && this.batches.length === 0 ? Infinity : this.deadline - performance.now();
        if (ms === Infinity && this.backlog.isClosed) return;
        if (ms <= 0) throw make(`${stream.server} did not answer within ${this.connection.timeoutMs} ms`, 'DEADLINE_EXCEEDED');
        await stream.arrival(ms);
        await turn(); // The records of one turn of the event loop share a batch.
      }
    } finally {
      stream.close();
      if (!this.backlog.isClosed || this.batches.length > 0) this.connection.leave(stream.server);
    }
  }

  private handle({ opened, ack, goingAway, partitions }: pb.ProduceStreamResponse): void {
    this.partitions = Math.max(partitions, opened?.partitions ?? this.partitions);
    if (goingAway) this.connection.learn(goingAway.endpoints);
    if (opened) {
      this.connection.learn(opened.leaders.map((leader) => leader.endpoint));
      if (!this.epoch && !this.isRouted)
        this.renumber(new Set(opened.positions.filter((at) => !at.lastSequence).map((at) => at.partition)));
      this.epoch = opened.producerEpoch;
      this.maxBatchBytes = Number(opened.maxBatchBytes) || 1 << 20;
      this.opened.set();
    }
    if (ack) {
      const [batch] = this.batches.splice(0, 1);
      batch.results = ack.results;
      this.backlog.settle(batch);
      this.sent--;
      this.failures = 0;
    }
  }

  private renumber(forgotten: Set<number | undefined>): void {
    for (const partition of forgotten) this.sequences.delete(partition);
    for (const batch of this.batches) if (forgotten.has(batch.partition)) batch.firstSequence = 0;
  }

  /** A batch that has room left fills up while another one is in flight. So no timer is needed. */
  private sendBatches(stream: Stream<pb.ProduceStreamRequest, unknown>): void {
    while (this.sent < Math.min(this.batches.length, UNACKED_BATCHES_MAX)) {
      const batch = this.batches[this.sent];
      if (this.sent > 0 && this.sent === this.batches.length - 1 && !batch.firstSequence) return;
      for (const key of [undefined, batch.partition]) if (this.filling.get(key) === batch) this.filling.delete(key);
      if (!batch.firstSequence) {
        batch.firstSequence = this.sequences.get(batch.partition) ?? 1;
        this.sequences.set(batch.partition, batch.firstSequence + batch.records.length);
      }
      batch.id = ++this.lastId;
      this.sent++;
      const fields = { batchId: BigInt(batch.id), partition: batch.partition, firstSequence: BigInt(batch.firstSequence) };
      const header = pb.ProduceStreamBatch.create({ ...fields, knownPartitions: this.partitions });
      stream.send({ batch: { ...header, batch: batchOf(batch.records, this.backlog.compression) } });
    }
  }

  /** Returns the pause before the next stream, or fails the lane. */
  private recover(error: AlmadiaError): number {
    const hadDoubt = this.batches.some((batch) => batch.isInDoubt);
    const named = Number(error.metadata.batch_id);
    const later = error.metadata.later_batches_in_doubt?.split(',').map(Number);
    for (const batch of this.batches.slice(0, this.sent)) {
      const isRefused = batch.id === named ? error.outcome === 'NOT_APPLIED' : named < batch.id && later && !later.includes(batch.id);
      batch.isInDoubt ||= !isRefused;
    }
    this.sent = 0;
    // A partition has forgotten the name. The others still know what they have just stored, but nobody can vouch for older tries.
    const isEvicted = error.reason === 'UNKNOWN_PRODUCER_EPOCH' && !hadDoubt;
    const hasExpired = error.code === 'UNAUTHENTICATED' && this.epoch !== 0n && this.failures === 0;
    const mayRetry = (isEvicted || hasExpired || error.isTemporary) && !(hadDoubt && this.epoch === 0n);
    const pause = pauseAfter(this.failures++, error);
    if (this.batches.length === 0 && this.opened.isSet) {
      this.failures = 0;
    } else if (!mayRetry || performance.now() + pause >= this.deadline) {
      this.fail(error);
    } else {
      if (isEvicted) this.epoch = 0n;
      return pause;
    }
    return 0;
  }

  /** Later records fail too, so that none overtakes a lost one. */
  private fail(error: AlmadiaError): void {
    this.error = error.withOutcome(false);
    if (this.batches.length > 0) this.connection.warn(`records for '${this.topic}' have failed: ${error.message}`);
    for (const [at, batch] of this.batches.entries()) {
      batch.error = error.withOutcome(batch.isInDoubt || at < this.sent);
      this.backlog.failed.push(batch);
      this.backlog.settle(batch);
    }
    this.opened.set();
  }
}

/** Batches records, and stores each once and in order, across failovers. */
export class Producer {
  private readonly backlog: Backlog;
  private readonly lanes = { routed: new Map<string, Lane>(), named: new Map<string, Lane>() };
  /** The last send that had to wait. Later ones queue behind it, and so keep their order. */
  private waiting?: Promise<unknown>;

  constructor(
    private readonly connection: Connection,
    options: ProducerOptions,
  ) {
    this.backlog = new Backlog(connection, options.compression ?? 'none');
    connection.children.add(this);
  }

  /**
   * Queues a record; `result()` or `flush()` tells when it is stored. It waits only for a topic's first stream, or while 32 MiB are
   * unacknowledged. It rejects with the error of earlier records that nobody has seen yet; this record is then not queued.
   */
  async send(topic: string, value: Data, options: SendOptions = {}): Promise<Delivery> {
    if (!this.connection.children.has(this)) throw new Error('the producer is closed');
    const record = messageOf(value, options);
    const lane = this.waiting ? undefined : this.laneOf(topic, record, options.partition);
    if (lane?.maxBatchBytes && this.backlog.bytes < BUFFER_BYTES) return lane.add(record, options.partition);
    const sent = this.sendAfter(this.waiting, topic, record, options.partition);
    const waiting: Promise<unknown> = sent
      .catch(() => {})
      .then(() => {
        if (this.waiting === waiting) this.waiting = undefined;
      });
    this.waiting = waiting;
    return sent;
  }

  /** Resolves when all records sent so far are stored, or rejects with the first error. */
  async flush(): Promise<void> {
    await this.waiting;
    for (const batch of [...this.backlog.unacked]) await batch.done.promise;
    this.backlog.throwFailure();
  }

  /** Flushes, and ends the streams. */
  async close(): Promise<void> {
    this.connection.children.delete(this);
    await this.waiting;
    this.backlog.isClosed = true;
    for (const lane of [...this.lanes.routed.values(), ...this.lanes.named.values()]) lane.wake();
    await this.flush();
  }

  private laneOf(topic: string, record: pb.Record, partition: number | undefined): Lane {
    if (this.backlog.failed.length > 0) this.backlog.throwFailure();
    const isRouted = partition === undefined && (record.key !== undefined || record.recordId.length > 0);
    const lanes = isRouted ? this.lanes.routed : this.lanes.named;
    let lane = lanes.get(topic);
    if (!lane || lane.error) {
      lane = new Lane(this.backlog, topic, isRouted);
      lanes.set(topic, lane);
    }
    return lane;
  }

  private async sendAfter(earlier: unknown, topic: string, record: pb.Record, partition: number | undefined): Promise<Delivery> {
    await earlier;
    for (;;) {
      const lane = this.laneOf(topic, record, partition);
      if (lane.maxBatchBytes && this.backlog.bytes < BUFFER_BYTES) return lane.add(record, partition);
      const [oldest] = this.backlog.unacked;
      await (lane.maxBatchBytes ? oldest.done : lane.opened).promise;
      if (lane.error && !lane.maxBatchBytes) throw lane.error;
    }
  }
}
