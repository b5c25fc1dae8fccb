// SPDX-License-Identifier: Apache-2.0
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { Connection } from './connection';
import { AlmadiaError, make, ofFailure } from './errors';
import * as pb from './generated/v1';
import { type Compression, type Data, type ReadRecord, recordsOf, type SendOptions, type TopicPartition } from './records';
import { positionOf, Source, type SourceOptions, type Start } from './source';
import { Staging } from './transaction';

const CREDIT_BYTES = 16n << 20n;
const COMMIT_MS = 1_000;
// A partition that a new stream has not brought back after this time has gone to another member.
const RESUME_MS = 5_000;
// The transaction was refused, and a new stream starts at the committed offsets.
const REPEATABLE = ['COMMIT_STALE', 'TRANSACTION_EXPIRED', 'TRANSACTION_OVER'];

export interface ConsumerOptions extends SourceOptions {
  /** Where to start in partitions without a committed offset; "earliest" by default. */
  start?: Start;
  /** What you `send` is committed together with the offsets. */
  exactlyOnce?: boolean;
  /** A member that restarts with the same id gets its partitions back. */
  memberId?: string;
  /** The listeners run between two records. */
  onAssign?(partition: TopicPartition): unknown;
  onRevoke?(partition: TopicPartition): unknown;
  compression?: Compression;
}

/** A partition of this member. Its offsets are ordered: committed <= sent <= processed. */
interface Owned {
  source: TopicPartition;
  sessionId: bigint;
  processed: number;
  sent: number;
  committed: number;
  isSeeking?: boolean;
  isReleased?: boolean;
  isGone?: boolean;
}

type Part = pb.ConsumeRecords & { owned: Owned };

const nameOf = ({ topic, partition }: TopicPartition) => `${topic}/${partition}`;

/** A member of a consumer group. A record counts as processed when the loop asks for the next one, or you call `commit`. */
export class Consumer extends Source<pb.ConsumeRequest, pb.ConsumeResponse> {
  private readonly opening: pb.ConsumeOpen;
  private readonly sessions = new Map<bigint, Owned>();
  private readonly detached = new Map<string, Owned>();
  private ready: Part[] = [];
  private current?: Part;
  private inHand?: Owned;
  private inHandOffset = 0;
  private results: Staging;
  private commitTime = 0;
  private openedTime = 0;

  constructor(
    connection: Connection,
    group: string,
    topics: string[],
    private readonly options: ConsumerOptions,
  ) {
    super(connection, options);
    const delivery = options.exactlyOnce ? pb.DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE : pb.DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE;
    this.opening = pb.ConsumeOpen.create({
      group,
      topics,
      delivery,
      memberId: options.memberId || randomUUID(),
      memberName: hostname(),
      initialPosition: positionOf(options.start),
      onDataLoss: this.onDataLoss,
    });
    this.results = this.newResults();
  }

  get assignment(): TopicPartition[] {
    return [...this.sessions.values()].filter((owned) => !owned.isReleased).map((owned) => owned.source);
  }

  /** Writes a result of the record in hand. It counts if and only if that record's offset is committed. */
  async send(topic: string, value: Data, options: SendOptions = {}): Promise<void> {
    if (!this.options.exactlyOnce || !this.inHand)
      throw new Error('send needs a consumer with exactlyOnce, and a record that is not committed yet');
    if (this.stream) await this.orStartOver(this.results.add(topic, value, options));
  }

  /** Commits all records that you have received, and waits for the answer. After an error they may be delivered again. */
  async commit(): Promise<void> {
    if (!this.connection.children.has(this)) throw new Error('the consumer is closed: commit inside the loop');
    this.putDown();
    await this.commitProcessed();
  }

  protected async open() {
    if (this.options.exactlyOnce) await this.lose([...this.detached.values()]);
    const stream = await this.connection.stream(pb.ConsumerServiceService.consume, { open: this.opening });
    stream.send({ credit: pb.ConsumeCredit.create({ bytes: CREDIT_BYTES }) });
    return stream;
  }

  protected drop(): void {
    super.drop();
    for (const owned of this.sessions.values()) this.detached.set(nameOf(owned.source), owned);
    this.sessions.clear();
    [this.ready, this.current, this.records, this.results] = [[], undefined, [].values(), this.newResults()];
  }

  protected mayRetry(error: AlmadiaError): boolean {
    return REPEATABLE.includes(error.reason) || error.metadata.cause === 'expired' || super.mayRetry(error);
  }

  protected isIdle(): boolean {
    return super.isIdle() && this.detached.size === 0;
  }

  protected take(): ReadRecord | undefined {
    this.putDown();
    const isBusy = this.isStopped || !this.stream || this.stream.inbox.length > 0 || performance.now() >= this.commitTime;
    return isBusy ? undefined : this.pickUp();
  }

  protected async advance(): Promise<ReadRecord | undefined> {
    await this.handleInbox();
    if (performance.now() >= this.commitTime) await this.sendCommit();
    for (;;) {
      const record = this.pickUp();
      if (record) return record;
      if (this.current) {
        this.current.owned.processed = Number(this.current.nextOffset);
        this.giveCredit(this.current);
      }
      this.current = this.ready.shift();
      if (!this.current) break;
      this.records = recordsOf(this.current.owned.source.topic, this.current.owned.source.partition, this.current.batches);
    }
    await this.sendCommit();
    return undefined;
  }

  protected async handleInbox(): Promise<void> {
    for (let answer = this.receive(); answer; answer = this.receive()) await this.handle(answer);
    if (super.isIdle() && performance.now() > this.openedTime + RESUME_MS) await this.lose([...this.detached.values()]);
  }

  protected async leave(): Promise<void> {
    try {
      // The results of a record that is not processed cannot be told from the others.
      if (!(this.options.exactlyOnce && this.inHand)) await this.commitProcessed();
      await this.lose(this.owned());
    } finally {
      const [{ stream }, deadline] = [this, performance.now() + RESUME_MS];
      stream?.send({ leave: {} });
      while (stream && performance.now() < deadline && !(stream.take() instanceof AlmadiaError))
        await stream.arrival(deadline - performance.now());
    }
  }

  private owned(): Owned[] {
    return [...this.sessions.values(), ...this.detached.values()];
  }

  private newResults(): Staging {
    return new Staging(this.connection, { group: this.opening.group }, this.options.compression);
  }

  private putDown(): void {
    if (this.inHand) this.inHand.processed = this.inHandOffset + 1;
    this.inHand = undefined;
  }

  private pickUp(): ReadRecord | undefined {
    const record = this.records.next().value;
    this.inHand = record && this.current?.owned;
    this.inHandOffset = record?.offset ?? 0;
    return record;
  }

  private giveCredit({ chargedBytes }: pb.ConsumeRecords): void {
    if (chargedBytes) this.stream?.send({ credit: pb.ConsumeCredit.create({ bytes: chargedBytes }) });
  }

  private async handle(answer: pb.ConsumeResponse): Promise<void> {
    const { opened, assigned, committed, records, seeked, revoking, revoked, dataLoss, partitionError } = answer;
    const owned = this.sessions.get((records ?? seeked ?? revoking ?? revoked ?? dataLoss ?? partitionError)?.partitionSessionId ?? 0n);
    if (opened) this.openedTime = performance.now();
    if (opened?.missingTopics.length) this.connection.warn(`the group waits for topics that do not exist: ${opened.missingTopics}`);
    if (assigned) await this.assign(assigned);
    if (committed) this.confirm(committed);
    if (records && owned && !owned.isSeeking && !owned.isReleased) this.ready.push({ ...records, owned });
    else if (records) this.giveCredit(records);
    if (!owned) return;
    if (seeked) owned.isSeeking = false;
    if (revoking) {
      await this.release(owned);
      await this.sendCommit();
      this.stream?.send({ revokeDone: { partitionSessionIds: [owned.sessionId] } });
    }
    if (revoked) {
      if (revoked.lost)
        this.connection.warn(`the group has taken ${nameOf(owned.source)} away; its uncommitted records will be read again`);
      if (this.options.exactlyOnce && owned.processed > owned.sent) this.drop();
      await this.lose([owned]);
    }
    if (dataLoss)
      this.connection.warn(`offsets ${dataLoss.fromOffset} to ${dataLoss.toOffset - 1n} of ${nameOf(owned.source)} were removed unread`);
    if (partitionError?.failure) throw ofFailure(partitionError.failure);
  }

  private async assign({ source = pb.TopicPartition.create(), partitionSessionId: sessionId, startOffset, resumed }: pb.ConsumeAssigned) {
    const start = Number(startOffset);
    const known = this.detached.get(nameOf(source));
    this.detached.delete(nameOf(source));
    if (known && resumed && !known.isReleased && known.committed <= start && start <= known.processed) {
      this.sessions.set(sessionId, Object.assign(known, { sessionId, sent: start, committed: start, isSeeking: known.processed > start }));
      if (known.isSeeking) this.stream?.send({ seek: { partitionSessionId: sessionId, position: { offset: BigInt(known.processed) } } });
      return;
    }
    this.sessions.set(sessionId, { source, sessionId, processed: start, sent: start, committed: start });
    if (known) await this.lose([known]);
    await this.options.onAssign?.(source);
  }

  private confirm({ results }: pb.ConsumeCommitted): void {
    for (const { partitionSessionId, committedOffset, failure } of results) {
      const owned = this.sessions.get(partitionSessionId);
      if (failure) this.connection.warn(`a commit was refused, so its records will be read again: ${ofFailure(failure).message}`);
      else if (owned) owned.committed = Math.max(owned.committed, Number(committedOffset));
    }
  }

  /** Drops the partition's unprocessed records, and tells the program. */
  private async release(owned: Owned): Promise<void> {
    if (this.current?.owned === owned) {
      this.ready.push(this.current);
      [this.current, this.records] = [undefined, [].values()];
    }
    for (const part of this.ready) if (part.owned === owned) this.giveCredit(part);
    this.ready = this.ready.filter((part) => part.owned !== owned);
    if (owned.isReleased) return;
    owned.isReleased = true;
    await this.options.onRevoke?.(owned.source);
  }

  private async lose(partitions: Owned[]): Promise<void> {
    for (const owned of partitions) {
      owned.isGone = true;
      if (this.sessions.get(owned.sessionId) === owned) this.sessions.delete(owned.sessionId);
      this.detached.delete(nameOf(owned.source));
      await this.release(owned);
    }
  }

  private async sendCommit(): Promise<void> {
    this.commitTime = performance.now() + COMMIT_MS;
    const due = [...this.sessions.values()].filter((owned) => owned.processed > owned.sent && !owned.isSeeking);
    if (due.length === 0) return;
    const { stream, results } = this;
    const commit = pb.ConsumeCommit.create({
      offsets: due.map((owned) => ({ partitionSessionId: owned.sessionId, nextOffset: BigInt(owned.processed) })),
    });
    for (const owned of due) owned.sent = owned.processed;
    if (this.options.exactlyOnce) {
      this.results = this.newResults();
      commit.transaction = await this.orStartOver(results.flush());
      [commit.receipts, commit.recordCount] = [results.receipts, results.recordCount];
    }
    stream?.send({ commit });
  }

  /** If results may be missing, their offsets must not be committed. */
  private async orStartOver<T>(staging: Promise<T>): Promise<T> {
    try {
      return await staging;
    } catch (error) {
      this.drop();
      throw error;
    }
  }

  private async commitProcessed(): Promise<void> {
    const deadline = performance.now() + this.connection.timeoutMs;
    const isDue = (owned: Owned) => owned.committed < owned.processed;
    for (let due = this.owned().filter(isDue); due.length > 0; due = due.filter(isDue)) {
      const gone = due.find((owned) => owned.isGone);
      if (gone) throw make(`The member has lost ${nameOf(gone.source)} before its commit was confirmed`, 'ABORTED', 'COMMIT_STALE');
      if (performance.now() >= deadline)
        throw make(`A commit was not confirmed within ${this.connection.timeoutMs} ms`, 'DEADLINE_EXCEEDED');
      await this.connect();
      await this.sendCommit();
      await this.stream?.arrival(1000);
      await this.handleInbox();
    }
  }
}
