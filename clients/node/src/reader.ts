// SPDX-License-Identifier: Apache-2.0
import { setImmediate as turn } from 'node:timers/promises';
import type { Connection } from './connection';
import { type AlmadiaError, ofFailure } from './errors';
import * as pb from './generated/v1';
import { Link, onDataLossOf, positionOf, SOURCE_OPTIONS, type SourceOptions, type Start } from './link';
import { ANY, checkOptions, FLAG, mustBe, TEXT } from './options';
import { type ReadRecord, recordsOf } from './records';

const PARTITIONS = mustBe('an array of integers', (value) => Array.isArray(value) && value.every(Number.isInteger));

export interface ReaderOptions extends SourceOptions {
  /** A map has the first offset of some partitions; the others are read from their earliest record, which is the default. */
  start?: Start | Map<number, number>;
  /** The default is all, also those that are added later. */
  partitions?: number[];
  /** Stops at the records that exist now. */
  untilEnd?: boolean;
}

/** Reads a topic without a group: each record once and in order, across failovers. */
export class Reader extends Link<pb.SubscribeRequest, pb.SubscribeResponse> {
  private readonly offsets = new Map<number, bigint>();
  private ends?: Map<number, bigint>;
  /** Partitions that are to be read from their earliest record, which retention may still move. */
  private readonly unread = new Set<number>();
  private records: Iterator<ReadRecord, undefined> = [].values();
  private isStopped = false;
  private reading?: Promise<unknown>;

  constructor(
    connection: Connection,
    private readonly topic: string,
    private readonly options: ReaderOptions,
  ) {
    checkOptions('reader', options, { start: ANY, partitions: PARTITIONS, untilEnd: FLAG, ...SOURCE_OPTIONS });
    super(connection, `reader of '${topic}'`, connection.timeoutMs);
    TEXT('topic', topic);
  }

  /** Leaving the loop closes the reader. */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadRecord, void> {
    try {
      for (;;) {
        const record = this.take() ?? (await this.read());
        if (!record) break;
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

  async close(): Promise<void> {
    this.stop();
    this.connection.children.delete(this);
    // The loop gets the error of its last read.
    await Promise.allSettled([this.reading]);
    this.drop();
  }

  /** @internal */
  async start(): Promise<this> {
    await this.reach();
    this.connection.children.add(this);
    return this;
  }

  protected async open() {
    const { start, untilEnd, partitions: chosen = [] } = this.options;
    if (untilEnd) this.ends ??= await this.resolve(positionOf('latest'));
    const isFirst = this.offsets.size === 0;
    if (isFirst || this.unread.size > 0) {
      const position = positionOf(start instanceof Map ? 'earliest' : start);
      for (const [partition, offset] of await this.resolve(position)) {
        const given = start instanceof Map ? start.get(partition) : undefined;
        if (isFirst && position.earliest && given === undefined) this.unread.add(partition);
        if (isFirst || this.unread.has(partition)) this.offsets.set(partition, given === undefined ? offset : BigInt(given));
      }
    }
    const count = [...this.offsets.keys()].reduce((most, partition) => Math.max(most, partition + 1), 0);
    const partitions = [...(this.ends?.keys() ?? (chosen.length > 0 ? chosen : Array(count).keys()))];
    const startOffsets = partitions.map((partition) => this.offsets.get(partition) ?? 0n);
    const stopOffsets = [...(this.ends?.values() ?? [])].map((end, at) => BigInt(Math.max(Number(end), Number(startOffsets[at]))));
    const request = {
      topic: this.topic,
      partitions,
      startOffsets,
      stopOffsets,
      followGrowth: chosen.length === 0,
      onDataLoss: onDataLossOf(this.options),
    };
    const stream = await this.connection.stream(pb.ConsumerServiceService.subscribe, pb.SubscribeRequest.create(request), this.deadline, 2);
    stream.finish();
    return stream;
  }

  protected mayRetry(error: AlmadiaError): boolean {
    const hasMoved = error.reason === 'OFFSET_OUT_OF_RANGE' && this.unread.has(Number(error.metadata.partition));
    return (hasMoved && error.metadata.given_up === undefined) || super.mayRetry(error);
  }

  protected handleInbox(): void {
    this.handle(this.receive());
  }

  private take(): ReadRecord | undefined {
    return this.isStopped ? undefined : this.records.next().value;
  }

  private read(): Promise<ReadRecord | undefined> {
    const reading = this.next();
    this.reading = reading;
    return reading;
  }

  private async next(): Promise<ReadRecord | undefined> {
    let idleEnd = Infinity;
    await turn(); // A backlog must not starve the rest of the program.
    while (!this.isStopped) {
      await this.connect();
      do {
        const record = this.take();
        if (record) return record;
      } while (!this.isStopped && this.handle(this.receive()));
      // Only a stream that works can show that there is nothing to read.
      idleEnd = this.isWorking ? Math.min(idleEnd, performance.now() + (this.options.idleTimeoutMs ?? Infinity)) : Infinity;
      if (performance.now() >= idleEnd) break;
      if (!this.isStopped) await this.stream?.arrival(Math.min(1000, idleEnd - performance.now()));
    }
    return undefined;
  }

  private handle(answer: pb.SubscribeResponse | undefined): boolean {
    const part = answer?.records ?? answer?.progress ?? answer?.dataLoss;
    if (!answer || !part) return answer !== undefined;
    this.offsets.set(part.partition, part.nextOffset);
    this.unread.delete(part.partition);
    if (answer.records) this.records = recordsOf(this.topic, part.partition, answer.records.batches);
    if (answer.dataLoss)
      this.connection.log.warn(
        `${answer.dataLoss.lostRecords} records of '${this.topic}', partition ${part.partition}, were removed unread`,
      );
    if (answer.progress?.done && this.ends?.delete(part.partition)) this.isStopped ||= this.ends.size === 0;
    return true;
  }

  private async resolve(position: pb.Position): Promise<Map<number, bigint>> {
    const request = { topic: this.topic, partitions: this.options.partitions ?? [], position };
    for (;;) {
      const deadline = Math.min(this.deadline, this.connection.deadline());
      const { offsets } = await this.connection.call(pb.ConsumerServiceService.resolveOffsets, request, deadline);
      const failure = offsets.find((each) => each.failure)?.failure;
      if (!failure) return new Map(offsets.map((each) => [each.partition, each.offset]));
      this.recover(ofFailure(failure));
      await this.pause();
    }
  }
}
