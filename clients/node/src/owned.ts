// SPDX-License-Identifier: Apache-2.0
// One partition of a consumer: its offsets, its buffered records and its state.
import type { AlmadiaError } from './errors';
import type { ReadRecord, TopicPartition } from './records';

export const nameOf = ({ topic, partition }: TopicPartition) => `${topic}/${partition}`;

/** The records of one message that the program has not got yet. */
export class Chunk {
  isBegun = false;
  isDropped = false;
  private first?: ReadRecord;

  constructor(
    readonly owned: Owned,
    private readonly records: Iterator<ReadRecord, undefined>,
    readonly firstOffset: number,
    readonly nextOffset: number,
    /** The credit that it still holds. */
    public chargedBytes = 0n,
  ) {}

  next(): ReadRecord | undefined {
    const record = this.first ?? this.records.next().value;
    this.first = undefined;
    const { repeat } = this.owned;
    if (repeat && record && record.offset < repeat.to) repeat.records.add(record);
    return record;
  }

  /** Returns the record that was taken last. */
  putFirst(record: ReadRecord): void {
    this.first = record;
  }
}

/**
 * A partition from its assignment until the program has been told of its end.
 *
 * Its offsets are ordered: committed <= sent <= safe <= pending <= approved <= processed <= received. Only a seek back breaks that order.
 */
export class Owned {
  /** 0 while no stream has it. */
  sessionId = 0n;
  committed: number;
  sent: number;
  /** The output of all work below it is stored. */
  safe: number;
  /** It becomes safe when the checkpoint that is on its way succeeds. */
  pending: number;
  /** Without autoCommit: up to here the program has asked for a commit. */
  approved: number;
  processed: number;
  received: number;
  /** The highest offset that the broker has reached by records or a seek. It refuses a commit beyond that. */
  reached: number;
  /** The highest offset that is known to lie within the log. */
  end: number;
  /** The target of the last seek, until the first chunk after it begins. Work from here on does not count. */
  seekTarget = Infinity;
  /** The last seek was a return to the safe offset. A seek of the program must not undo it. */
  isRewound = false;
  /** Without autoCommit: the offsets that the last seek delivers again, and their new records. */
  repeat?: { from: number; to: number; records: WeakSet<object> };
  chunks: Chunk[] = [];
  /** The chunk that the program works on. */
  held?: Chunk;
  /** A handler works on one of its records. */
  isHandled = false;
  /** How often the work has failed at `failedOffset`. */
  failures = 0;
  failedOffset = 0;
  /** When its back-off ends. */
  retryTime?: number;
  /** Seeks without an answer. Until it is 0, the broker's messages are of an earlier position. */
  seeks = 0;
  /** All seeks of the program. A batch that was gathered before one is void. */
  seekCount = 0;
  owedBytes = 0n;
  /** Why its last commit was refused for good. */
  refusal?: AlmadiaError;
  /** Whether onAssign has begun and ended, and whether onRevoke has begun. */
  isTold = false;
  isOpen = false;
  isReleased = false;
  isRevoking = false;
  isGone = false;
  isPaused = false;
  /** The broker was told to send no records, for a pause or a long back-off. */
  isMuted = false;
  /** The broker cannot read it until the next seek. */
  isHalted = false;
  isCaughtUp = false;

  constructor(
    readonly source: TopicPartition,
    start: number,
  ) {
    this.committed = this.sent = this.safe = this.pending = this.approved = start;
    this.processed = this.received = this.reached = this.end = start;
  }

  /** The offset up to which the program's work counts. */
  get finished(): number {
    return Math.min(this.processed, this.seekTarget);
  }

  /** Whether the program may get its records now. */
  get isWanted(): boolean {
    return this.isOpen && this.sessionId !== 0n && this.retryTime === undefined && !(this.isPaused || this.isRevoking || this.isReleased);
  }

  /** Whether a failure holds it up. That lasts until the work has passed the failed record. */
  get isStopped(): boolean {
    return this.isHalted || this.retryTime !== undefined || (this.failures > 0 && this.finished <= this.failedOffset);
  }

  /** Whether no commit can succeed any more. The broker may refuse one before it says that the partition is gone. */
  get isLost(): boolean {
    return this.isGone || this.refusal?.reason === 'COMMIT_STALE';
  }

  get allChunks(): Chunk[] {
    return this.held ? [...this.chunks, this.held] : this.chunks;
  }

  /** Counts the records that the last seek has skipped as processed. The program must hold none of them. */
  skipToTarget(): void {
    if (this.finished <= this.safe) this.safe = this.seekTarget;
    this.processed = this.seekTarget;
  }

  /** Whether the program got this record before a seek that delivers it again. */
  isOutdated(record: ReadRecord): boolean {
    const { repeat } = this;
    return repeat !== undefined && repeat.from <= record.offset && record.offset < repeat.to && !repeat.records.has(record);
  }
}
