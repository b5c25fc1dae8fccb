// SPDX-License-Identifier: Apache-2.0
// An idempotent producer. A send that cannot be queued at once waits behind the earlier ones of its topic, until its own deadline.
import { Backlog } from './batch';
import type { Connection } from './connection';
import type * as pb from './generated/v1';
import { Lane } from './lane';
import type { Ledger } from './ledger';
import { reasonOf } from './log';
import { COMPRESSION, checkOptions, shown, TEXT } from './options';
import { Attention, type Delivery, type Outgoing, type Stored } from './outgoing';
import { type Compression, type Data, dueTimeOf, messageOf, type SendOptions } from './records';

export interface ProducerOptions {
  compression?: Compression;
}

interface Target {
  readonly topic: string;
  routed?: Lane;
  named?: Lane;
  /** The ends of the list of waiting sends. Later ones join it, and so keep their order. */
  first?: Send;
  last?: Send;
}

interface Send {
  outgoing: Outgoing;
  lane: Lane;
  record: pb.Record;
  partition?: number;
  dueTime?: number;
  callTime: number;
  next?: Send;
}

/** Batches records, and stores each once and in order, across failovers. */
export class Producer {
  private readonly ledger: Ledger;
  private readonly backlog: Backlog;
  private readonly targets = new Map<string, Target>();
  private isInLedger = false;
  private isClosed = false;

  /** The sends of a shared producer come from unrelated callers, so none gets the error of another. */
  constructor(
    private readonly connection: Connection,
    options: ProducerOptions,
    private readonly isShared = false,
  ) {
    checkOptions('producer', options, { compression: COMPRESSION });
    this.ledger = connection.ledger;
    this.backlog = new Backlog(connection, this, options.compression ?? 'none');
  }

  /**
   * Resolves when the record is stored. If earlier records have failed together and nobody has seen it, it rejects with their error;
   * this record is then not sent. If you do not await it, its failure is reported like that of a buffered record.
   */
  send(topic: string, value: Data, options: SendOptions = {}): Promise<Stored & Delivery> {
    return this.submit(topic, value, options).whenStored();
  }

  /**
   * Only queues the record; `result()` or `flush()` tells when it is stored. It waits for a topic's first stream, for the rules of a
   * delay, and while 32 MiB are unacknowledged.
   */
  sendBuffered(topic: string, value: Data, options: SendOptions = {}): Promise<Delivery> {
    return this.submit(topic, value, options).whenQueued();
  }

  /** Resolves when all records sent so far are stored, or rejects with the first failure that nobody has seen. */
  async flush(): Promise<void> {
    await this.settled();
    this.throwUnseen(Attention.SEEN);
  }

  /** Flushes, and ends the streams. */
  async close(): Promise<void> {
    this.isClosed = true;
    await this.settled();
    this.backlog.isClosed = true;
    for (const { routed, named } of this.targets.values()) for (const lane of [routed, named]) lane?.wake();
    await this.connection.rules.settled();
    this.throwUnseen(Attention.THROWN);
  }

  /** @internal */
  get oldestMark(): number {
    let oldest = Infinity;
    for (const { first, routed, named } of this.targets.values())
      oldest = Math.min(oldest, first?.outgoing.mark ?? oldest, routed?.oldestMark ?? oldest, named?.oldestMark ?? oldest);
    return oldest;
  }

  /** @internal */
  findUnsettled(from: number, isMeant: (record: Outgoing) => boolean): Outgoing | undefined {
    for (const { first, routed, named } of this.targets.values()) {
      let found = routed?.findUnsettled(from, isMeant) ?? named?.findUnsettled(from, isMeant);
      for (let send = first; send; send = send.next) if (send.outgoing.mark >= from && isMeant(send.outgoing)) found = send.outgoing;
      if (found) return found;
    }
    return undefined;
  }

  /** @internal */
  *unsettled(): Iterable<[string, number]> {
    for (const { topic, first, routed, named } of this.targets.values()) {
      let count = (routed?.recordCount ?? 0) + (named?.recordCount ?? 0);
      for (let send = first; send; send = send.next) count++;
      yield [topic, count];
    }
  }

  /** @internal */
  toJSON(): object {
    return { topics: [...this.targets.keys()] };
  }

  private settled(): Promise<unknown> {
    const { mark } = this.ledger;
    return this.backlog.changes.until(() => this.oldestMark >= mark);
  }

  private throwUnseen(enough: Attention): void {
    this.ledger.throwUnseen(enough, ({ source }) => source === this);
  }

  /** Every failure goes through the ledger, also that of a wrong argument, because the program may not await the call. */
  private submit(topic: string, value: Data, options: SendOptions): Outgoing {
    const outgoing = this.ledger.enter();
    try {
      if (this.isClosed || this.ledger.isClosed) throw new Error(`the ${this.isShared ? 'client' : 'producer'} is closed`);
      const dueTime = dueTimeOf(options);
      const record = messageOf(value, options, dueTime);
      const { partition } = options;
      if (this.backlog.hasLostRecords && !this.isShared) this.throwLostRecords();
      const target = this.targets.get(topic) ?? this.addTarget(topic);
      const lane = this.laneOf(target, partition === undefined && (record.key !== undefined || record.recordId.length > 0));
      if (target.first || dueTime !== undefined || !lane.isReady) {
        this.enqueue(target, { outgoing, lane, record, partition, dueTime, callTime: performance.now(), next: undefined });
      } else {
        this.connection.rules.note(topic, record);
        lane.add(record, outgoing, partition);
      }
      if (!this.isInLedger) this.ledger.add(this);
      this.isInLedger = true;
    } catch (error) {
      this.refuse(typeof topic === 'string' ? topic : shown(topic), outgoing, error);
    }
    return outgoing;
  }

  /** A record that has failed alone is no reason to refuse a send. */
  private throwLostRecords(): void {
    this.backlog.hasLostRecords = false;
    this.ledger.throwUnseen(Attention.THROWN, ({ source, isAlone }) => source === this && !isAlone);
  }

  /** Fails a record that is in no batch. Whether the program awaits it shows only after the present turn. */
  private refuse(topic: string, outgoing: Outgoing, error: unknown): void {
    this.ledger.fail({ source: this, topic, error, records: [outgoing], isAlone: true });
    setImmediate(() => {
      if (outgoing.attention === Attention.NONE)
        this.connection.log.limited('refusal', () => `A record for '${topic}' was not sent: ${reasonOf(error)}`);
    });
  }

  /** The client holds a producer only while its close has work there. So one that the program has dropped is freed. */
  private leaveIfIdle(): void {
    for (const { first, routed, named } of this.targets.values()) if (first || routed?.isRunning || named?.isRunning) return;
    this.isInLedger = false;
    this.ledger.remove(this);
  }

  private addTarget(topic: string): Target {
    TEXT('topic', topic);
    const target = { topic, routed: undefined, named: undefined, first: undefined, last: undefined };
    this.targets.set(topic, target);
    return target;
  }

  private laneOf(target: Target, isRouted: boolean): Lane {
    let lane = isRouted ? target.routed : target.named;
    if (!lane || lane.error) {
      lane = new Lane(this.backlog, target.topic, isRouted, () => this.leaveIfIdle());
      target[isRouted ? 'routed' : 'named'] = lane;
    }
    return lane;
  }

  private enqueue(target: Target, send: Send): void {
    send.lane.open(send.callTime + this.connection.timeoutMs);
    const { last } = target;
    target.last = send;
    if (last) {
      last.next = send;
    } else {
      target.first = send;
      void this.drain(target);
    }
  }

  /** The earlier sends have earlier deadlines, so waiting for them is bounded too. */
  private async drain(target: Target): Promise<void> {
    for (let send = target.first; send; send = target.first) {
      const failure = await this.queue(target.topic, send).catch((error) => ({ error }));
      target.first = send.next;
      if (!send.next) target.last = undefined;
      if (failure) this.refuse(target.topic, send.outgoing, failure.error);
      if (failure || !send.next) this.backlog.advance();
    }
    this.leaveIfIdle();
  }

  private async queue(topic: string, { outgoing, lane, record, partition, dueTime, callTime }: Send): Promise<void> {
    const { rules, timeoutMs } = this.connection;
    const deadline = callTime + timeoutMs;
    // The rules come after the opening, which may create the topic.
    if (!lane.isReady) await this.backlog.changes.until(() => lane.isReady || lane.error, deadline);
    if (lane.isReady && dueTime !== undefined) await rules.checkDueTime(topic, dueTime, callTime);
    if (lane.error) throw lane.error;
    if (performance.now() >= deadline) {
      const cause = lane.maxBatchBytes ? 'the earlier records were not acknowledged' : 'no broker has answered';
      const text = `A record for '${topic}' was not sent within ${timeoutMs} ms: ${cause}`;
      throw (lane.obstacle ?? this.connection.unanswered(lane.server, text)).withOutcome(false);
    }
    rules.note(topic, record);
    lane.add(record, outgoing, partition, deadline);
  }
}
