// SPDX-License-Identifier: Apache-2.0
// The records that a consumer's program holds, and when they count as processed.
import type { Assignment } from './assignment';
import type { Checkpoints } from './checkpoints';
import { TICK_MS } from './membership';
import { Chunk, type Owned } from './owned';
import type { ReadRecord } from './records';

/** A partition's part of a batch. */
interface Share {
  records: ReadRecord[];
  nextOffset: number;
  seekCount: number;
}

export class Hand {
  /** The program gets no further record. */
  isStopped = false;
  /** What the program holds does not count, even if it goes on with it. */
  isTakenBack = false;
  /** When the batch that is gathering is due. */
  gatheredTime = Infinity;
  private chunk?: Chunk;
  /** The loop's record, which is of `chunk`. */
  private record?: ReadRecord;
  /** When the chunk's turn is over. */
  private turnEnd = 0;
  /** The program has not seen these records, so they move no offset. */
  private readonly gathered = new Map<Owned, Share>();
  /** The loop's batch. */
  private batch = new Map<Owned, Share>();

  constructor(
    private readonly partitions: Assignment,
    /** Only with autoCommit. Otherwise a commit covers the output. */
    private readonly checkpoints: Checkpoints | undefined,
  ) {}

  /** Stands for the record or batch that a loop holds. */
  get work(): object | undefined {
    return this.record ?? (this.batch.size > 0 ? this.batch : undefined);
  }

  get isGathering(): boolean {
    return this.gathered.size > 0;
  }

  /** Whether a loop or a handler holds a record of the partition. */
  holds(owned: Owned): boolean {
    return owned.isHandled || this.endInLoop(owned) !== undefined;
  }

  /** Counts the work below the offset as processed. After a seek, the target counts instead, if the log has it. */
  finish(owned: Owned, offset: number): void {
    if (this.isTakenBack) return;
    owned.processed = offset;
    if (owned.seekTarget <= owned.end) owned.skipToTarget();
    this.checkpoints?.cover();
  }

  /** Counts a part of the loop's record or batch as processed. */
  finishUpTo(owned: Owned, offset: number): void {
    owned.processed = Math.max(owned.processed, Math.min(offset, this.endInLoop(owned) ?? 0));
  }

  /** Counts the loop's record or batch as processed. */
  putDown(): void {
    if (this.chunk && this.record) this.finish(this.chunk.owned, this.record.offset + 1);
    for (const [owned, { nextOffset }] of this.batch) this.finish(owned, nextOffset);
    this.record = undefined;
    this.batch.clear();
  }

  /** Whether the program goes on with its chunk. A turn is short, so that all partitions and the event loop get theirs. */
  mayGoOn({ owned, isDropped }: Chunk, turnEnd: number): boolean {
    return !this.isStopped && !isDropped && owned.isWanted && this.partitions.changes.size === 0 && performance.now() < turnEnd;
  }

  /** Puts the loop's record down. Returns the next one, if nothing else must be done first. */
  take(): ReadRecord | undefined {
    const { chunk, record } = this;
    if (!chunk || !record) return undefined;
    this.finish(chunk.owned, record.offset + 1);
    this.record = this.mayGoOn(chunk, this.turnEnd) ? chunk.next() : undefined;
    return this.record;
  }

  /** Begins the turn of the next partition that has a record. */
  pickUp(): ReadRecord | undefined {
    for (let chunk = this.partitions.take(); chunk; chunk = this.partitions.take()) {
      this.record = chunk.next();
      if (this.record) {
        [this.chunk, this.turnEnd] = [chunk, performance.now() + TICK_MS];
        return this.record;
      }
      this.putBack(chunk);
    }
    return undefined;
  }

  endTurn(): void {
    if (this.chunk) this.putBack(this.chunk, this.record);
    [this.chunk, this.record] = [undefined, undefined];
  }

  putBack(chunk: Chunk, unprocessed?: ReadRecord): void {
    if (this.partitions.putBack(chunk, unprocessed) && !this.isTakenBack) chunk.owned.processed = chunk.nextOffset;
  }

  /** Returns a batch once it is full or due. */
  gather(maxRecords: number, maxWaitMs: number): ReadRecord[] | undefined {
    const { gathered } = this;
    let room = maxRecords;
    for (const [owned, share] of gathered) {
      if (share.seekCount === owned.seekCount && owned.isWanted) room -= share.records.length;
      else this.ungather(owned, share);
    }
    while (room > 0) {
      const chunk = this.partitions.take();
      if (!chunk) break;
      const { owned } = chunk;
      const share = gathered.get(owned) ?? { records: [], nextOffset: 0, seekCount: owned.seekCount };
      for (let record = chunk.next(); record; record = --room > 0 ? chunk.next() : undefined) {
        share.records.push(record);
        share.nextOffset = record.offset + 1;
      }
      if (this.partitions.putBack(chunk)) share.nextOffset = chunk.nextOffset;
      if (share.records.length > 0) gathered.set(owned, share);
      else owned.processed = chunk.nextOffset;
    }
    this.gatheredTime = gathered.size > 0 ? Math.min(this.gatheredTime, performance.now() + maxWaitMs) : Infinity;
    if (room > 0 && performance.now() < this.gatheredTime) return undefined;
    [this.batch, this.gatheredTime] = [new Map(gathered), Infinity];
    gathered.clear();
    return [...this.batch.values()].flatMap((share) => share.records);
  }

  /** A program that seeks may leave its batch. So the batch comes again in each partition in which it has not sought. */
  takeBatchBack(except?: Owned): void {
    for (const [owned, { records, seekCount }] of this.batch)
      if (owned !== except && seekCount === owned.seekCount) this.partitions.seek(owned, Math.max(owned.processed, records[0].offset));
  }

  private endInLoop(owned: Owned): number | undefined {
    return this.record && this.chunk?.owned === owned ? this.record.offset + 1 : this.batch.get(owned)?.nextOffset;
  }

  /** The share of a paused or disconnected partition goes back to the front of its buffer. */
  private ungather(owned: Owned, { records, nextOffset, seekCount }: Share): void {
    this.gathered.delete(owned);
    if (seekCount !== owned.seekCount || owned.isRevoking || owned.isGone) return;
    owned.chunks.unshift(Object.assign(new Chunk(owned, records.values(), records[0].offset, nextOffset), { isBegun: true }));
  }
}
