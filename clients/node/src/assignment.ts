// SPDX-License-Identifier: Apache-2.0
// The partitions of a consumer: what the broker says of them, and the credit, seeks and commits that it gets.
import { type AlmadiaError, ofFailure } from './errors';
import * as pb from './generated/v1';
import type { Log } from './log';
import { Chunk, nameOf, Owned } from './owned';
import { type ReadRecord, recordsOf } from './records';

// Used credit is granted again in pieces of this size.
const GRANT_BYTES = 512n << 10n;
const COMMIT_OFFSETS_MAX = 5_000;
const FAILURES_MAX = 100;
const BACKOFF_MIN_MS = 100;
const BACKOFF_MAX_MS = 30_000;
// From this failure on, a partition gives up its buffer during a back-off, because the others need the credit.
const MUTING_FAILURES = 4;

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
  private readonly backingOff = new Set<Owned>();
  /** Revoked partitions whose last commit waits for the output. */
  private readonly leaving = new Set<Owned>();
  private owedBytes = 0n;

  constructor(
    private readonly log: Log,
    private readonly autoCommit: boolean,
    private readonly say: (request: pb.ConsumeRequest) => void,
  ) {}

  handle({ opened, assigned, committed, records, seeked, revoking, revoked, progress, dataLoss, partitionError }: pb.ConsumeResponse) {
    const part = records ?? seeked ?? revoking ?? revoked ?? progress ?? dataLoss ?? partitionError;
    const owned = this.sessions.get(part?.partitionSessionId ?? 0n);
    if (opened?.isNewMember) this.lose(this.detached());
    if (assigned) this.assign(assigned);
    if (committed) this.confirm(committed);
    if (records) this.add(owned, records);
    if (!owned) return;
    if (seeked) [owned.seeks, owned.reached] = [owned.seeks - 1, Math.max(owned.reached, Number(seeked.offset))];
    if (progress) owned.end = Math.max(owned.end, Number(progress.highWatermark));
    if (revoking) {
      owned.isRevoking = true;
      this.changes.add(owned);
      this.dropChunks(owned);
    }
    if (revoked?.lost) this.log.warn(`the group has taken ${nameOf(owned.source)} away; its uncommitted records will be read again`);
    if (revoked) this.lose([owned]);
    if (owned.seeks > 0) return;
    if (progress) owned.isCaughtUp = [pb.WaitReason.WAIT_REASON_CAUGHT_UP, pb.WaitReason.WAIT_REASON_PAUSED].includes(progress.reason);
    if (dataLoss?.deletesMissed)
      this.log.warn(`compaction has removed tombstones of ${nameOf(owned.source)} unread, so keys that you hold may be deleted`);
    else if (dataLoss)
      this.log.warn(`offsets ${dataLoss.fromOffset} to ${dataLoss.toOffset - 1n} of ${nameOf(owned.source)} were removed unread`);
    if (partitionError) owned.isHalted = true;
    if (partitionError?.failure && this.failures.length < FAILURES_MAX) this.failures.push(ofFailure(partitionError.failure));
  }

  /** The stream has ended, and its credit with it. The buffered records wait until the next stream has their partition. */
  detach(): void {
    for (const owned of this.sessions.values()) {
      Object.assign(owned, { sessionId: 0n, seeks: 0, owedBytes: 0n, isCaughtUp: false, isHalted: false });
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
      for (const set of [this.ready, this.backingOff, this.leaving]) set.delete(owned);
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
      if (owned.seekTarget !== Infinity) owned.skipToTarget();
      [owned.seekTarget, owned.isRewound, owned.held, chunk.isBegun] = [Infinity, false, chunk, true];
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
    // Work that an earlier seek has taken back stays so.
    owned.processed = Math.min(owned.finished, offset);
    owned.seekTarget = offset;
    for (const name of ['approved', 'pending', 'safe'] as const) owned[name] = Math.min(owned[name], offset);
    if (!this.autoCommit) owned.repeat = { from: offset, to: Math.max(owned.repeat?.to ?? 0, owned.received), records: new WeakSet() };
    owned.seekCount++;
    this.dropChunks(owned);
    this.readFrom(owned, offset);
  }

  pause(owned: Owned, isPaused: boolean): void {
    owned.isPaused = isPaused;
    this.regulate(owned);
  }

  /**
   * Delivers nothing of a partition whose work has failed at this offset, for a time that doubles while it fails there. Returns that
   * time. It has a random part, so that partitions that fail for each other's output do not try again together for ever.
   */
  backOff(owned: Owned, offset: number, now: number): number {
    [owned.failures, owned.failedOffset] = [offset > owned.failedOffset ? 1 : owned.failures + 1, offset];
    const ms = Math.round(Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** (owned.failures - 1) * (1 + Math.random() / 5)));
    owned.retryTime = now + ms;
    if (!owned.isGone) this.backingOff.add(owned);
    this.regulate(owned);
    return ms;
  }

  endBackOff(owned: Owned): void {
    owned.retryTime = undefined;
    this.backingOff.delete(owned);
    this.regulate(owned);
  }

  /** Ends the back-offs that are over, and returns when the next one ends. */
  retryDue(now: number): number {
    let nextTime = Infinity;
    for (const owned of this.backingOff) {
      const { retryTime = now } = owned;
      if (retryTime <= now) this.endBackOff(owned);
      else nextTime = Math.min(nextTime, retryTime);
    }
    return nextTime;
  }

  get hasBackOffs(): boolean {
    return this.backingOff.size > 0;
  }

  stopped(): Owned[] {
    return [...this.owned.values()].filter((owned) => owned.isStopped);
  }

  /** Hands a revoked partition over, as soon as its last commit is sent. */
  release(owned: Owned): void {
    if (owned.sessionId && owned.isRevoking) this.leaving.add(owned);
    this.changes.delete(owned);
    this.handOver();
  }

  /** The offset to commit once its output is stored. The broker ignores a seek in a partition that it revokes. */
  goalOf(owned: Owned): number {
    if (this.isAbandoned) return owned.committed;
    return Math.min(this.autoCommit ? owned.finished : owned.approved, owned.isRevoking ? owned.reached : Infinity);
  }

  /** Whether any work waits for its commit to be sent. */
  get hasDue(): boolean {
    return [...this.sessions.values()].some((owned) => this.goalOf(owned) > owned.sent);
  }

  /** Commits the safe offsets. */
  commit(transaction?: Partial<pb.ConsumeCommit>): void {
    const offsets: pb.SessionOffset[] = [];
    for (const owned of this.sessions.values()) {
      const offset = Math.min(this.goalOf(owned), owned.safe, owned.reached);
      if (offset <= owned.sent) continue;
      [owned.sent, owned.refusal] = [offset, undefined];
      offsets.push(pb.SessionOffset.create({ partitionSessionId: owned.sessionId, nextOffset: BigInt(offset) }));
    }
    // A transaction cannot be split.
    while (offsets.length > 0)
      this.say({
        commit: pb.ConsumeCommit.create({ ...transaction, offsets: offsets.splice(0, transaction ? Infinity : COMMIT_OFFSETS_MAX) }),
      });
    this.handOver();
  }

  private handOver(): void {
    for (const owned of this.leaving) {
      if (this.goalOf(owned) > owned.sent) continue;
      this.leaving.delete(owned);
      if (owned.sessionId) this.say({ revokeDone: { partitionSessionIds: [owned.sessionId] } });
    }
  }

  /** A partition that delivers nothing for long holds no credit, because others need it. */
  private regulate(owned: Owned): void {
    const isMuted = owned.isPaused || (owned.retryTime !== undefined && owned.failures >= MUTING_FAILURES);
    if (owned.sessionId && isMuted !== owned.isMuted)
      this.say({ [isMuted ? 'pause' : 'resume']: { partitionSessionIds: [owned.sessionId] } });
    owned.isMuted = isMuted;
    if (isMuted && this.dropUnbegun(owned)) this.readFrom(owned, owned.received);
    if (isMuted) for (const chunk of owned.allChunks) this.free(chunk);
    this.lineUp(owned);
  }

  private assign(assigned: pb.ConsumeAssigned): void {
    const { source = pb.TopicPartition.create(), partitionSessionId: sessionId, startOffset, highWatermark, resumed } = assigned;
    const start = Number(startOffset);
    const known = this.owned.get(nameOf(source));
    // Any other start is that of a reset.
    const isKept = known && resumed && !known.isRevoking && known.committed <= start && start <= Math.max(known.processed, known.sent);
    if (known && !isKept) this.lose([known]);
    const owned = isKept ? known : new Owned(source, start);
    if (!isKept) this.changes.add(owned);
    this.owned.set(nameOf(source), owned);
    this.sessions.set(sessionId, Object.assign(owned, { sessionId, sent: start, committed: start }));
    owned.end = Math.max(owned.end, Number(highWatermark));
    if (owned.isMuted) this.say({ pause: { partitionSessionIds: [sessionId] } });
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
    [owned.reached, owned.end] = [Math.max(owned.reached, owned.received), Math.max(owned.end, owned.received, Number(highWatermark))];
    this.lineUp(owned);
  }

  private readFrom(owned: Owned, offset: number): void {
    [owned.received, owned.isCaughtUp, owned.isHalted] = [offset, false, false];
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
