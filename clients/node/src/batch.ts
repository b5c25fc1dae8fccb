// SPDX-License-Identifier: Apache-2.0
// Records that travel together, and the buffer that they fill.
import { Bell } from './bell';
import type { Connection } from './connection';
import type { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import type { Source } from './ledger';
import type { Outgoing, Stored } from './outgoing';
import { type Compression, sizeOf } from './records';

export const BATCH_BYTES = 256 << 10;
// Node needs about this much for a record beside its bytes.
export const RECORD_OVERHEAD_BYTES = 256;

export class Batch {
  records: pb.Record[] = [];
  /** One for each record. */
  outgoing: Outgoing[] = [];
  bytes = 0;
  id = 0;
  firstSequence = 0;
  /** An earlier try may have stored it. */
  isInDoubt = false;
  /** The partitions were asked whether they have it. */
  isAudited = false;
  results: pb.PartitionResult[] = [];
  private places?: Stored[];

  constructor(
    public partition: number | undefined,
    /** The lane has chosen the partition. */
    readonly isSpread: boolean,
    readonly deadline: number,
    /** No record of it, or of a later batch of its lane, has a lower mark. */
    readonly firstMark: number,
  ) {}

  add(record: pb.Record, outgoing: Outgoing, size: number): void {
    this.bytes += size;
    this.outgoing.push(outgoing);
    outgoing.moveTo(this, this.records.push(record) - 1);
  }

  placeOf(index: number): Stored {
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

  /** Moves the records to new batches, one for each label. */
  split<Label>(labelOf: (record: pb.Record, index: number) => Label): Map<Label, Batch> {
    const parts = new Map<Label, Batch>();
    for (const [index, record] of this.records.entries()) {
      const label = labelOf(record, index);
      const part = parts.get(label) ?? new Batch(this.partition, this.isSpread, this.deadline, this.firstMark);
      parts.set(label, part);
      part.add(record, this.outgoing[index], sizeOf(record));
    }
    return parts;
  }
}

/** What the lanes of a producer share. A lane takes a batch off its list before it settles it here. */
export class Backlog {
  /** Rings when records are settled, and when a lane opens or fails. */
  readonly changes = new Bell();
  /** A lane has failed since the producer last looked. */
  hasLostRecords = false;
  bytes = 0;
  isClosed = false;

  constructor(
    readonly connection: Connection,
    private readonly source: Source,
    readonly compression: Compression,
  ) {}

  store(batch: Batch): void {
    for (const outgoing of batch.outgoing) outgoing.settle();
    this.free(batch);
  }

  /** With `isAlone`, it has failed for its own records, and later ones go on. */
  fail(batch: Batch, topic: string, error: AlmadiaError, isAlone: boolean): void {
    this.hasLostRecords ||= !isAlone;
    this.connection.ledger.fail({ source: this.source, topic, error, records: batch.outgoing, isAlone });
    this.free(batch);
  }

  /** Wakes those who wait for records or for room. */
  advance(): void {
    this.changes.ring();
    this.connection.ledger.advance();
  }

  private free(batch: Batch): void {
    this.bytes -= batch.bytes + RECORD_OVERHEAD_BYTES * batch.records.length;
    [batch.records, batch.outgoing] = [[], []];
    this.advance();
  }
}
