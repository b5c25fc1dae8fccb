// SPDX-License-Identifier: Apache-2.0
// One stream of an idempotent producer. It has a new random name, so no restart can reuse a sequence.
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { BATCH_BYTES, type Backlog, Batch, RECORD_OVERHEAD_BYTES } from './batch';
import { type Connection, pauseAfter, type Stream } from './connection';
import { AlmadiaError, make, refusal } from './errors';
import * as pb from './generated/v1';
import { reasonOf, SLOW_MS } from './log';
import type { Outgoing } from './outgoing';
import { batchOf, sizeOf } from './records';

const BUFFER_BYTES = 32 << 20;
// A lane may have so many batches beyond a full buffer, so that a topic without a leader holds up no other.
const OWN_BATCHES = 4;
// A partition can confirm a resend of its newest 16 batches.
const UNACKED_BATCHES_MAX = 8;
// An open stream keeps the process alive. The next one costs a round trip, and no write.
const IDLE_MS = 1_000;
// With these, a broker refuses a batch for some of its records.
const BAD_RECORD = [
  'KEY_REQUIRED',
  'RECORD_TOO_LARGE',
  'BATCH_TOO_LARGE',
  'RECORD_ID_TOO_LONG',
  'RECORD_IDS_OFF',
  'PARTITION_NOT_FOUND',
  'SCHEMA_MISMATCH',
];

type ProduceStream = Stream<pb.ProduceStreamRequest, pb.ProduceStreamResponse>;

/**
 * Sends batches to one topic, in order.
 *
 * A name has one scheme of sequences. So a topic has one lane whose records the broker routes by key, and one that names partitions.
 *
 * Taking a bad record out renumbers the records behind it, which is safe only if none of them is stored. If that is in doubt, the lane
 * audits: it opens its name again, which fences what is in flight and tells each partition's last sequence.
 */
export class Lane {
  /** The lane has ended. */
  error?: AlmadiaError;
  /** Why its last stream broke, until another one works. */
  obstacle?: AlmadiaError;
  /** 0 until the lane is open. */
  maxBatchBytes = 0;
  private readonly connection: Connection;
  private readonly name = `~${randomUUID()}`;
  private readonly batches: Batch[] = [];
  private readonly filling = new Map<number | undefined, Batch>();
  private readonly sequences = new Map<number | undefined, number>();
  private stream?: ProduceStream;
  /** Set while `run` runs. It fires when nothing has moved for a while. */
  private slow?: NodeJS.Timeout;
  private openDeadline = 0;
  private epoch = 0n;
  private topicId = 0n;
  private partitions = 0;
  /** The partitions that had no leader when the name was opened. */
  private skipped: number[] = [];
  private sent = 0;
  private window = UNACKED_BATCHES_MAX;
  private lastId = 0;
  private failures = 0;
  private turn = randomInt(1 << 30);
  /** The next opening settles the doubts. With 'clean', they all stem from the refusal that ended the last stream. */
  private audit?: 'clean' | 'doubtful';

  constructor(
    private readonly backlog: Backlog,
    private readonly topic: string,
    private readonly isRouted: boolean,
    private readonly onIdle: () => void,
  ) {
    this.connection = backlog.connection;
  }

  get isReady(): boolean {
    return this.maxBatchBytes > 0 && !this.error && (this.backlog.bytes < BUFFER_BYTES || this.batches.length < OWN_BATCHES);
  }

  /** Whether it has a stream, or tries to get one. */
  get isRunning(): boolean {
    return this.slow !== undefined;
  }

  get oldestMark(): number | undefined {
    return this.batches[0]?.firstMark;
  }

  findUnsettled(from: number, isMeant: (record: Outgoing) => boolean): Outgoing | undefined {
    for (const { outgoing } of this.batches)
      for (let at = outgoing.length - 1; at >= 0 && outgoing[at].mark >= from; at--) if (isMeant(outgoing[at])) return outgoing[at];
    return undefined;
  }

  /** The number of its unsettled records. */
  get recordCount(): number {
    return this.batches.reduce((sum, batch) => sum + batch.records.length, 0);
  }

  /** The broker of its newest stream. */
  get server(): string {
    return (this.stream ?? this.connection).server;
  }

  /** Tries to open until then, if it is not open. */
  open(deadline: number): void {
    this.openDeadline = deadline;
    if (!this.maxBatchBytes) this.wake();
  }

  /** The deadline is that of a send that has waited. */
  add(record: pb.Record, outgoing: Outgoing, partition: number | undefined, deadline?: number): void {
    const size = sizeOf(record);
    let batch = this.filling.get(partition);
    if (!batch || batch.bytes + size > Math.min(BATCH_BYTES, this.maxBatchBytes))
      batch = this.beginBatch(record, outgoing.mark, partition, deadline);
    batch.add(record, outgoing, size);
    this.backlog.bytes += size + RECORD_OVERHEAD_BYTES;
  }

  wake(): void {
    this.stream?.wake();
    if (!this.slow) void this.run();
  }

  private beginBatch(record: pb.Record, mark: number, partition: number | undefined, deadline = this.connection.deadline()): Batch {
    const size = sizeOf(record) > this.maxBatchBytes ? pb.RecordSet.encode({ records: [record] }).finish().length : 0;
    if (size > this.maxBatchBytes) {
      const text = `A record of ${size} bytes is above the limit of ${this.maxBatchBytes} of topic '${this.topic}'`;
      throw refusal(text, 'RECORD_TOO_LARGE', { setting: 'max.batch.bytes' });
    }
    const isSpread = partition === undefined && !this.isRouted;
    const batch = new Batch(isSpread ? this.turn++ % this.partitions : partition, isSpread, deadline, mark);
    this.filling.set(partition, batch);
    if (this.batches.push(batch) === 1) this.slow?.refresh();
    this.wake();
    return batch;
  }

  private get hasWork(): boolean {
    return !this.error && (this.batches.length > 0 || (!this.maxBatchBytes && performance.now() < this.openDeadline));
  }

  private get deadline(): number {
    return this.batches[0]?.deadline ?? this.openDeadline;
  }

  private async run(): Promise<void> {
    this.slow = setInterval(() => {
      if (this.hasWork) this.connection.log.slow(`A send to '${this.topic}'`, this.connection.server, this.obstacle);
    }, SLOW_MS);
    while (this.hasWork) {
      try {
        await this.exchange();
      } catch (cause) {
        // Others come from a token function, for example. No caller may be left waiting.
        if (cause instanceof AlmadiaError) await sleep(this.recover(cause));
        else this.fail(Object.assign(make(`The producer has stopped: ${reasonOf(cause)}`, 'FAILED_PRECONDITION'), { cause }));
      }
    }
    clearInterval(this.slow);
    this.slow = undefined;
    this.onIdle();
  }

  /** Runs one stream, until the broker goes away or there is nothing to send. */
  private async exchange(): Promise<void> {
    const open = pb.ProduceStreamOpen.create({
      topic: this.topic,
      producerId: this.name,
      producerEpoch: this.epoch,
      skipUnavailable: this.topicId === 0n,
      skippedPartitions: this.epoch === 0n ? [] : this.skipped,
    });
    const { addresses } = this.connection;
    const stream = await this.connection.stream(pb.ProducerServiceService.produceStream, { open }, this.deadline);
    this.stream = stream;
    let [isOpen, isLeaving, idleEnd] = [false, false, Infinity];
    try {
      for (;;) {
        for (let answer = stream.take(); answer; answer = stream.take()) {
          if (answer instanceof AlmadiaError) throw answer;
          const named = answer.goingAway?.endpoints ?? answer.opened?.leaders.map((leader) => leader.endpoint);
          if (named) addresses.learn(stream.server, named);
          if (answer.opened && !this.handleOpened(answer.opened)) return;
          this.handle(answer);
          isOpen = true;
          isLeaving ||= answer.goingAway !== undefined && addresses.hasOther(stream.server);
        }
        if (isLeaving && this.sent === 0) return this.connection.leave(stream.server);
        if (isOpen && !isLeaving) this.sendBatches(stream);
        const isIdle = isOpen && this.batches.length === 0;
        idleEnd = isIdle ? Math.min(idleEnd, performance.now() + IDLE_MS) : Infinity;
        const ms = (isIdle ? idleEnd : this.deadline) - performance.now();
        if (isIdle && (ms <= 0 || this.backlog.isClosed)) return;
        if (ms <= 0) throw this.obstacle ?? this.connection.unanswered(stream.server);
        await stream.arrival(ms);
        await turn(); // The records of one turn of the event loop share a batch.
      }
    } catch (error) {
      if (!(error instanceof AlmadiaError && BAD_RECORD.includes(error.reason))) this.connection.leave(stream.server);
      throw error;
    } finally {
      stream.close();
    }
  }

  /** Returns whether this stream can carry the batches. */
  private handleOpened({ positions, producerEpoch, topicId, partitions, maxBatchBytes }: pb.ProduceStreamOpened): boolean {
    const [wasAttached, isOtherTopic] = [this.epoch !== 0n, this.topicId !== 0n && this.topicId !== topicId];
    if (isOtherTopic) this.startOver(partitions);
    this.topicId = topicId;
    if (isOtherTopic && wasAttached) return false;
    const last = new Map<number | undefined, number>(positions.map((at) => [at.partition, Number(at.lastSequence)]));
    if (this.isRouted)
      last.set(
        undefined,
        [...last.values()].reduce((most, each) => Math.max(most, each), 0),
      );
    if (!wasAttached) {
      this.adopt(last);
      this.skipped = positions.filter((at) => at.skipped).map((at) => at.partition);
    }
    this.partitions = Math.max(this.partitions, partitions);
    this.epoch = producerEpoch;
    this.maxBatchBytes = Number(maxBatchBytes);
    this.obstacle = undefined;
    this.backlog.changes.ring();
    // A stream that opens the name must begin right behind what the partitions remember. One that attaches may begin later.
    const next = this.batches[0]?.firstSequence || (this.sequences.get(undefined) ?? 1);
    return wasAttached || !this.isRouted || next <= (last.get(undefined) ?? 0) + 1;
  }

  /** The topic was deleted and created again. */
  private startOver(partitions: number): void {
    if (this.audit !== 'clean' && this.batches.some((batch) => batch.isInDoubt))
      throw make(`Topic '${this.topic}' was deleted while records were on their way`, 'NOT_FOUND', 'TOPIC_NOT_FOUND');
    this.epoch = 0n;
    this.partitions = partitions;
    this.sequences.clear();
    for (const batch of this.batches) {
      Object.assign(batch, { firstSequence: 0, isInDoubt: false });
      if (batch.isSpread) batch.partition = this.turn++ % partitions;
    }
  }

  /** Takes the last sequences that an opening reports. A routed lane has one, under the key undefined. */
  private adopt(last: Map<number | undefined, number>): void {
    for (const batch of this.audit ? this.batches : []) if (batch.firstSequence > (last.get(batch.partition) ?? 0)) batch.isInDoubt = false;
    this.audit = undefined;
    if (this.isRouted) return;
    for (const [partition, sequence] of last) if (sequence === 0) this.sequences.delete(partition);
    for (const batch of this.batches) if (last.get(batch.partition) === 0) batch.firstSequence = 0;
  }

  private handle({ ack, partitions }: pb.ProduceStreamResponse): void {
    this.partitions = Math.max(partitions, this.partitions);
    if (ack) {
      const [batch] = this.batches.splice(0, 1);
      batch.results = ack.results;
      this.backlog.store(batch);
      this.sent--;
      this.failures = 0;
      this.window = UNACKED_BATCHES_MAX;
      this.slow?.refresh();
    }
  }

  /** A batch that has room left fills up while another one is in flight. So no timer is needed. */
  private sendBatches(stream: ProduceStream): void {
    while (this.sent < Math.min(this.batches.length, this.window)) {
      const batch = this.batches[this.sent];
      if (this.sent > 0 && this.sent === this.batches.length - 1 && !batch.firstSequence) return;
      const asked = batch.isSpread ? undefined : batch.partition;
      if (this.filling.get(asked) === batch) this.filling.delete(asked);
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
    const [first] = this.batches;
    const hadDoubt = this.batches.some((batch) => batch.isInDoubt);
    const named = Number(error.metadata.batch_id);
    const later = error.metadata.later_batches_in_doubt?.split(',').map(Number);
    for (const batch of this.batches.slice(0, this.sent)) {
      const isRefused = batch.id === named ? error.outcome === 'NOT_APPLIED' : named < batch.id && later && !later.includes(batch.id);
      batch.isInDoubt ||= !isRefused;
    }
    this.sent = 0;
    if (!first && this.maxBatchBytes) return 0;
    if (BAD_RECORD.includes(error.reason) && first?.id === named && this.maybeIsolate(error)) return 0;
    this.obstacle = error;
    // A partition has forgotten the name. The others still know what they have just stored, but nobody can vouch for older tries.
    const isEvicted = error.reason === 'UNKNOWN_PRODUCER_EPOCH' && !hadDoubt;
    // The topic may be a new one of the same name. That one also refuses an epoch from after a growth of the old one.
    const isGone = error.reason === 'TOPIC_NOT_FOUND' || ('stale_generation' in error.metadata && this.failures > 2);
    const mayReopen = isEvicted || (isGone && this.epoch !== 0n && !hadDoubt);
    const hasExpired = error.code === 'UNAUTHENTICATED' && this.epoch !== 0n && this.failures === 0;
    const mayRetry = (mayReopen || hasExpired || error.isTemporary) && !(hadDoubt && this.epoch === 0n && this.audit !== 'doubtful');
    const pause = pauseAfter(this.failures++, error);
    if (!mayRetry || (first && performance.now() + pause >= first.deadline)) {
      this.fail(error);
      return 0;
    }
    if (mayReopen) [this.epoch, this.audit] = [0n, 'clean'];
    return Math.max(0, Math.min(pause, this.deadline - performance.now()));
  }

  /** Takes a step towards failing only the bad records of the first batch. Returns false if that is not safe. */
  private maybeIsolate(error: AlmadiaError): boolean {
    const [first] = this.batches;
    const followers = this.batches.filter((batch) => batch.partition === first.partition);
    this.window = 1; // The next refusal then leaves nothing in doubt.
    if (this.batches.some((batch) => batch.isInDoubt) && !first.isAudited) {
      [first.isAudited, this.epoch, this.audit] = [true, 0n, 'doubtful'];
      return true;
    }
    if (followers.some((batch) => batch.isInDoubt)) return false;
    this.sequences.set(first.partition, first.firstSequence);
    for (const batch of followers) batch.firstSequence = 0;
    const parts = first.split(sorterOf(first.records, error));
    const bad = parts.get('bad');
    this.batches.splice(0, 1, ...[...parts.values()].filter((part) => part !== bad));
    if (bad) {
      this.connection.log.warn(`${bad.records.length} records for '${this.topic}' were refused: ${error.message}`);
      this.backlog.fail(bad, this.topic, error, true);
    }
    return true;
  }

  /** Later records fail too, so that none overtakes a lost one. */
  private fail(error: AlmadiaError): void {
    this.error = error.withOutcome(false);
    if (this.batches.length > 0) this.connection.log.warn(`${this.recordCount} records for '${this.topic}' have failed: ${error.message}`);
    for (const [at, batch] of this.batches.splice(0).entries())
      this.backlog.fail(batch, this.topic, error.withOutcome(batch.isInDoubt || at < this.sent), false);
    this.backlog.changes.ring();
  }
}

/** Labels the records of a refused batch as bad, or with the number of a smaller batch that is tried next. */
function sorterOf(records: pb.Record[], error: AlmadiaError): (record: pb.Record, index: number) => number | 'bad' {
  if (records.length === 1 || error.reason === 'PARTITION_NOT_FOUND') return () => 'bad';
  if (error.reason === 'KEY_REQUIRED' && records.some(({ key }) => !key)) return ({ key }) => (key ? 0 : 'bad');
  const named = error.reason === 'SCHEMA_MISMATCH' && error.metadata.records?.split(',').map(Number);
  if (named) return (_, index) => (named.includes(index) ? 'bad' : 0);
  const limit = Number(error.metadata.limit);
  const isTooLarge = error.reason.endsWith('TOO_LARGE') && records.reduce((sum, record) => sum + sizeOf(record), 0) > limit;
  if (!isTooLarge) return (_, index) => Number(index >= records.length / 2);
  let [part, bytes] = [0, 0];
  return (record) => {
    bytes += sizeOf(record);
    if (bytes > limit) [part, bytes] = [part + 1, sizeOf(record)];
    return part;
  };
}
