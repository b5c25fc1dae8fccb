// SPDX-License-Identifier: Apache-2.0
// The partitions of a consumer: what the broker says of them, and the credit, seeks and commits that it gets.
import { type AlmadiaError, ofFailure } from './errors';
import * as pb from './generated/v1';
import type { Log } from './log';
import { type ReadRecord, recordsOf, type TopicPartition } from './records';

export const CREDIT_BYTES = 16n << 20n;
// The part of it that one partition may take, so that its backlog holds up no other.
export const PARTITION_CREDIT_BYTES = 4n << 20n;
// Used credit is granted again in pieces of this size.
const GRANT_BYTES = 512n << 10n;
const COMMIT_OFFSETS_MAX = 5_000;
const FAILURES_MAX = 100;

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
 * Its offsets are ordered: committed <= sent <= approved <= processed <= received. Only a seek back breaks that order.
 */
export class Owned {
  /** 0 while no stream has it. */
  sessionId = 0n;
  committed: number;
  sent: number;
  /** Without autoCommit: up to here the program has asked for a commit. */
  approved: number;
  processed: number;
  received: number;
  /** Work from here on does not count, until the first chunk after the seek begins. */
  seekTarget = Infinity;
  chunks: Chunk[] = [];
  /** The chunk that the program works on. */
  held?: Chunk;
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
  isCaughtUp = false;

  constructor(
    readonly source: TopicPartition,
    start: number,
  ) {
    this.committed = this.sent = this.approved = this.processed = this.received = start;
  }

  /** The offset up to which the program's work counts. */
  get finished(): number {
    return Math.min(this.processed, this.seekTarget);
  }

  /** Whether the program may get its records now. */
  get isWanted(): boolean {
    return this.isOpen && this.sessionId !== 0n && !(this.isPaused || this.isRevoking || this.isReleased);
  }

  /** Whether no commit can succeed any more. The broker may refuse one before it says that the partition is gone. */
  get isLost(): boolean {
    return this.isGone || this.refusal?.reason === 'COMMIT_STALE';
  }

  get allChunks(): Chunk[] {
    return this.held ? [...this.chunks, this.held] : this.chunks;
  }
}

/** It has no timer and no network. */
export class Assignment {
  readonly owned = new Map<string, Owned>();
  /** The partitions whose arrival or end the program must be told of, in order. */
  readonly changes = new Set<Owned>();
  readonly failures: AlmadiaError[] = [];
  /** Nothing more is committed. */
  isAbandoned = false;
  private readonly sessions = new Map<bigint, Owned>();
  /** The partitions that may have a chunk to give, in the order of their turns. */
  private readonly ready = new Set<Owned>();
  private owedBytes = 0n;
  private hasPartitionCredit = false;

  constructor(
    private readonly log: Log,
    private readonly autoCommit: boolean,
    private readonly say: (request: pb.ConsumeRequest) => void,
  ) {}

  handle({ opened, assigned, committed, records, seeked, revoking, revoked, progress, dataLoss, partitionError }: pb.ConsumeResponse) {
    const part = records ?? seeked ?? revoking ?? revoked ?? progress ?? dataLoss ?? partitionError;
    const owned = this.sessions.get(part?.partitionSessionId ?? 0n);
    if (opened) this.hasPartitionCredit = opened.partitionCreditBytes > 0n;
    if (opened?.isNewMember) this.lose(this.detached());
    if (assigned) this.assign(assigned);
    if (committed) this.confirm(committed);
    if (records) this.add(owned, records);
    if (!owned) return;
    if (seeked) owned.seeks--;
    if (revoking) {
      owned.isRevoking = true;
      this.changes.add(owned);
      this.dropChunks(owned);
    }
    if (revoked?.lost) this.log.warn(`the group has taken ${nameOf(owned.source)} away; its uncommitted records will be read again`);
    if (revoked) this.lose([owned]);
    if (owned.seeks > 0) return;
    if (progress) owned.isCaughtUp = [pb.WaitReason.WAIT_REASON_CAUGHT_UP, pb.WaitReason.WAIT_REASON_PAUSED].includes(progress.reason);
    if (dataLoss)
      this.log.warn(`offsets ${dataLoss.fromOffset} to ${dataLoss.toOffset - 1n} of ${nameOf(owned.source)} were removed unread`);
    if (partitionError?.failure && this.failures.length < FAILURES_MAX) this.failures.push(ofFailure(partitionError.failure));
  }

  /** The stream has ended, and its credit with it. The buffered records wait until the next stream has their partition. */
  detach(): void {
    for (const owned of this.sessions.values()) {
      Object.assign(owned, { sessionId: 0n, seeks: 0, owedBytes: 0n, isCaughtUp: false });
      this.dropUnbegun(owned);
      for (const chunk of owned.allChunks) chunk.chargedBytes = 0n;
    }
    this.sessions.clear();
    this.owedBytes = 0n;
  }

  detached(): Owned[] {
    return [...this.owned.values()].filter((owned) => owned.sessionId === 0n);
  }

  lose(partitions: Owned[]): void {
    for (const owned of partitions) {
      this.sessions.delete(owned.sessionId);
      this.owned.delete(nameOf(owned.source));
      [owned.isGone, owned.sessionId] = [true, 0n];
      this.dropChunks(owned);
      this.ready.delete(owned);
      if (owned.isTold && !owned.isReleased) this.changes.add(owned);
      else this.changes.delete(owned);
    }
  }

  lineUp(owned: Owned): void {
    if (owned.chunks.length > 0 && owned.isWanted) this.ready.add(owned);
  }

  /** The next chunk of a partition that nobody works on. `putBack` follows. */
  take(): Chunk | undefined {
    for (const owned of this.ready) {
      this.ready.delete(owned);
      const chunk = owned.isWanted && !owned.held ? owned.chunks.shift() : undefined;
      if (!chunk) continue;
      [owned.processed, owned.seekTarget, owned.held, chunk.isBegun] = [owned.finished, Infinity, chunk, true];
      return chunk;
    }
    return undefined;
  }

  /** Its partition gets the last turn. Returns whether the chunk is used up. */
  putBack(chunk: Chunk, unprocessed?: ReadRecord): boolean {
    const first = unprocessed ?? chunk.next();
    chunk.owned.held = undefined;
    if (!first) this.free(chunk);
    else if (!chunk.isDropped) {
      chunk.putFirst(first);
      chunk.owned.chunks.unshift(chunk);
    }
    this.lineUp(chunk.owned);
    return !first && !chunk.isDropped;
  }

  /** Whether all partitions are read to their ends, or paused. */
  isIdle(): boolean {
    const isRead = (owned: Owned) => owned.sessionId !== 0n && (owned.isPaused || (owned.isCaughtUp && owned.chunks.length === 0));
    return this.changes.size === 0 && [...this.owned.values()].every(isRead);
  }

  seek(owned: Owned, offset: number): void {
    [owned.seekTarget, owned.approved] = [Math.min(owned.seekTarget, offset), Math.min(owned.approved, offset)];
    owned.seekCount++;
    this.dropChunks(owned);
    this.readFrom(owned, offset);
  }

  /** A paused partition holds no credit, because others need it. */
  pause(owned: Owned, isPaused: boolean): void {
    owned.isPaused = isPaused;
    if (owned.sessionId) this.say({ [isPaused ? 'pause' : 'resume']: { partitionSessionIds: [owned.sessionId] } });
    if (isPaused && this.dropUnbegun(owned)) this.readFrom(owned, owned.received);
    if (isPaused) for (const chunk of owned.allChunks) this.free(chunk);
    this.lineUp(owned);
  }

  /** Hands a revoked partition over. Its last commit must have been sent. */
  release(owned: Owned): void {
    if (owned.sessionId && owned.isRevoking) this.say({ revokeDone: { partitionSessionIds: [owned.sessionId] } });
    this.changes.delete(owned);
  }

  /** The offset to commit. */
  goalOf(owned: Owned): number {
    if (this.isAbandoned) return owned.committed;
    return this.autoCommit ? owned.finished : owned.approved;
  }

  due(): Owned[] {
    return [...this.sessions.values()].filter((owned) => this.goalOf(owned) > owned.sent);
  }

  commit(transaction?: Partial<pb.ConsumeCommit>): void {
    const due = this.due();
    for (const owned of due) [owned.sent, owned.refusal] = [this.goalOf(owned), undefined];
    const offsets = due.map((owned) => pb.SessionOffset.create({ partitionSessionId: owned.sessionId, nextOffset: BigInt(owned.sent) }));
    // A transaction cannot be split.
    while (offsets.length > 0)
      this.say({
        commit: pb.ConsumeCommit.create({ ...transaction, offsets: offsets.splice(0, transaction ? Infinity : COMMIT_OFFSETS_MAX) }),
      });
  }

  private assign({ source = pb.TopicPartition.create(), partitionSessionId: sessionId, startOffset, resumed }: pb.ConsumeAssigned): void {
    const start = Number(startOffset);
    const known = this.owned.get(nameOf(source));
    // Any other start is that of a reset.
    const isKept = known && resumed && !known.isRevoking && known.committed <= start && start <= Math.max(known.processed, known.sent);
    if (known && !isKept) this.lose([known]);
    const owned = isKept ? known : new Owned(source, start);
    if (!isKept) this.changes.add(owned);
    this.owned.set(nameOf(source), owned);
    this.sessions.set(sessionId, Object.assign(owned, { sessionId, sent: start, committed: start }));
    if (!this.hasPartitionCredit) this.credit(sessionId, PARTITION_CREDIT_BYTES);
    if (owned.isPaused) this.say({ pause: { partitionSessionIds: [sessionId] } });
    if (owned.received !== start) this.readFrom(owned, owned.received);
    this.lineUp(owned);
  }

  private confirm({ results }: pb.ConsumeCommitted): void {
    for (const { partitionSessionId, committedOffset, failure } of results) {
      const owned = this.sessions.get(partitionSessionId);
      const error = failure && ofFailure(failure);
      if (error && !(owned && error.isTemporary))
        this.log.warn(`a commit was refused, so its records will be read again: ${error.message}`);
      if (!owned) continue;
      if (!error) owned.committed = Math.max(owned.committed, Number(committedOffset));
      else if (error.isTemporary) owned.sent = owned.committed;
      else owned.refusal = error;
    }
  }

  private add(owned: Owned | undefined, { batches, nextOffset, highWatermark, chargedBytes }: pb.ConsumeRecords): void {
    if (!owned || owned.seeks > 0 || owned.isRevoking) {
      this.grant(owned, chargedBytes);
      return;
    }
    const records = recordsOf(owned.source.topic, owned.source.partition, batches);
    owned.chunks.push(new Chunk(owned, records, owned.received, Number(nextOffset), chargedBytes));
    [owned.received, owned.isCaughtUp] = [Number(nextOffset), nextOffset >= highWatermark];
    this.lineUp(owned);
  }

  private readFrom(owned: Owned, offset: number): void {
    [owned.received, owned.isCaughtUp] = [offset, false];
    if (!owned.sessionId || owned.isRevoking) return;
    owned.seeks++;
    this.say({ seek: { partitionSessionId: owned.sessionId, position: { offset: BigInt(offset) } } });
  }

  private dropChunks(owned: Owned): void {
    for (const chunk of owned.allChunks) {
      chunk.isDropped = true;
      this.free(chunk);
    }
    owned.chunks = [];
  }

  /** Returns whether there were any. They must be read again. */
  private dropUnbegun(owned: Owned): boolean {
    const unbegun = owned.chunks.filter((chunk) => !chunk.isBegun);
    for (const chunk of unbegun) this.free(chunk);
    owned.chunks = owned.chunks.filter((chunk) => chunk.isBegun);
    owned.received = unbegun[0]?.firstOffset ?? owned.received;
    return unbegun.length > 0;
  }

  private free(chunk: Chunk): void {
    this.grant(chunk.owned, chunk.chargedBytes);
    chunk.chargedBytes = 0n;
  }

  private grant(owned: Owned | undefined, usedBytes: bigint): void {
    this.owedBytes += usedBytes;
    if (this.owedBytes >= GRANT_BYTES) {
      this.credit(0n, this.owedBytes);
      this.owedBytes = 0n;
    }
    if (!owned?.sessionId) return;
    owned.owedBytes += usedBytes;
    if (owned.owedBytes >= GRANT_BYTES) {
      this.credit(owned.sessionId, owned.owedBytes);
      owned.owedBytes = 0n;
    }
  }

  private credit(partitionSessionId: bigint, bytes: bigint): void {
    this.say({ credit: pb.ConsumeCredit.create({ partitionSessionId, bytes }) });
  }
}
