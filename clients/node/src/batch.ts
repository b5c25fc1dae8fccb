// SPDX-License-Identifier: Apache-2.0
// Records between their send and their result.
import { writeSync } from 'node:fs';
import { Bell } from './bell';
import type { Connection } from './connection';
import type { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import { type Compression, sizeOf } from './records';

export const BATCH_BYTES = 256 << 10;
// Node needs about this much for a record beside its bytes.
export const RECORD_OVERHEAD_BYTES = 256;
// Each failure is logged too, so forgetting the oldest hides nothing.
const UNSEEN_FAILURES_MAX = 1000;

export interface Stored {
  partition: number;
  /** -1 if the record was sent again so late that the broker no longer knows it. */
  offset: number;
  /** The topic had the record already, by its record id or from a try whose answer was lost. The place is that of the original. */
  isDuplicate: boolean;
}

export class Batch {
  records: pb.Record[] = [];
  bytes = 0;
  id = 0;
  firstSequence = 0;
  /** An earlier try may have stored it. */
  isInDoubt = false;
  /** The partitions were asked whether they have it. */
  isAudited = false;
  /** The program has asked for a result. */
  isWatched = false;
  /** It has failed for its own records, and later ones have gone on. */
  isBad = false;
  error?: AlmadiaError;
  results: pb.PartitionResult[] = [];
  end = () => {};
  private readonly ended = new Promise<void>((resolve) => {
    this.end = resolve;
  });
  private places?: Stored[];
  /** After a split: the new batches, and where each record is now. */
  private parts: Batch[] = [];
  private moved?: [Batch, number][];

  constructor(
    readonly topic: string,
    public partition: number | undefined,
    /** The lane has chosen the partition. */
    readonly isSpread: boolean,
    readonly deadline: number,
  ) {}

  async placeOf(index: number): Promise<Stored> {
    this.isWatched = true;
    await this.ended;
    if (this.moved) return this.moved[index][0].placeOf(this.moved[index][1]);
    if (this.error) throw this.error;
    if (!this.places) {
      this.places = [];
      for (const { partition, firstOffset, recordCount, recordIndexes, recordOffsets, outcome } of this.results) {
        const isDuplicate = outcome === pb.WriteOutcome.WRITE_OUTCOME_DUPLICATE;
        for (let at = 0; at < recordCount; at++) {
          const offset = Number(recordOffsets[at] ?? (firstOffset < 0 ? -1 : Number(firstOffset) + at));
          this.places[recordIndexes[at] ?? at] = { partition, offset, isDuplicate };
        }
      }
    }
    return this.places[index];
  }

  async settled(): Promise<void> {
    await this.ended;
    for (const part of this.parts) await part.settled();
  }

  /** Moves the records to new batches, one for each label. */
  split<Label>(labelOf: (record: pb.Record, index: number) => Label): Map<Label, Batch> {
    const parts = new Map<Label, Batch>();
    this.moved = this.records.map((record, index) => {
      const label = labelOf(record, index);
      const part = parts.get(label) ?? new Batch(this.topic, this.partition, this.isSpread, this.deadline);
      parts.set(label, part);
      part.bytes += sizeOf(record);
      return [part, part.records.push(record) - 1];
    });
    [this.parts, this.records, this.bytes] = [[...parts.values()], [], 0];
    return parts;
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

  /** @internal Its batch has the records of others. */
  toJSON(): object {
    return {};
  }
}

/** The backlogs that have unacknowledged records. They keep the process alive, so only process.exit or an uncaught error can lose them. */
const unflushed = new Set<Backlog>();
let watchesExit = false;

function reportUnflushed(): void {
  const counts = new Map<string, number>();
  for (const { unacked } of unflushed)
    for (const { topic, records } of unacked) counts.set(topic, (counts.get(topic) ?? 0) + records.length);
  // A logger may write later, and there is no later.
  for (const [topic, count] of counts)
    writeSync(2, `almadia: the process exits, and ${count} records for '${topic}' may be lost. Await client.close() before it exits\n`);
}

/** What the lanes of a producer share. */
export class Backlog {
  readonly unacked = new Set<Batch>();
  /** Rings when a batch is settled, and when a lane opens or fails. */
  readonly changes = new Bell();
  /** A lane has failed since the last throwFailure. */
  hasLostRecords = false;
  bytes = 0;
  isClosed = false;
  private failed: Batch[] = [];

  constructor(
    readonly connection: Connection,
    readonly compression: Compression,
  ) {
    if (!watchesExit) process.on('exit', reportUnflushed);
    watchesExit = true;
  }

  get hasUnseenFailure(): boolean {
    return this.failed.some((batch) => !batch.isWatched);
  }

  add(batch: Batch): void {
    this.unacked.add(batch);
    unflushed.add(this);
  }

  settle(batch: Batch): void {
    this.unacked.delete(batch);
    if (this.unacked.size === 0) unflushed.delete(this);
    this.bytes -= batch.bytes + RECORD_OVERHEAD_BYTES * batch.records.length;
    batch.records = [];
    batch.end();
    this.changes.ring();
  }

  fail(batch: Batch, error: AlmadiaError): void {
    batch.error = error;
    this.hasLostRecords ||= !batch.isBad;
    if (!batch.isWatched && this.failed.push(batch) > UNSEEN_FAILURES_MAX) this.failed.shift();
    this.settle(batch);
  }

  /** Throws the failures that the program has not seen. A bad record is no reason to refuse a send. */
  throwFailure(includesBad: boolean): void {
    const unseen = this.failed.filter((batch) => !batch.isWatched);
    const errors = unseen.flatMap((batch) => (batch.error && (includesBad || !batch.isBad) ? [batch.error] : []));
    this.failed = includesBad ? [] : unseen.filter((batch) => batch.isBad);
    this.hasLostRecords = false;
    if (errors.length > 0) throw errors[0].withOutcome(errors.some((error) => error.outcome === 'UNKNOWN'));
  }
}
