// SPDX-License-Identifier: Apache-2.0
// An idempotent producer. A send that cannot be queued at once waits behind the earlier ones of its topic, until its own deadline.
import { Backlog, type Delivery } from './batch';
import type { Connection } from './connection';
import type * as pb from './generated/v1';
import { Lane } from './lane';
import { COMPRESSION, checkOptions, TEXT } from './options';
import { type Compression, type Data, dueTimeOf, messageOf, type SendOptions } from './records';

// So many idle producers are kept for their failures, which the client's close throws. Each failure is logged too.
const FAILED_PRODUCERS_MAX = 16;

export interface ProducerOptions {
  compression?: Compression;
}

interface Target {
  readonly topic: string;
  routed?: Lane;
  named?: Lane;
  /** The last send that had to wait. Later ones queue behind it, and so keep their order. */
  waiting?: Promise<unknown>;
}

interface Send {
  lane: Lane;
  record: pb.Record;
  partition?: number;
  dueTime?: number;
  callTime: number;
}

/** Batches records, and stores each once and in order, across failovers. */
export class Producer {
  private readonly backlog: Backlog;
  private readonly targets = new Map<string, Target>();
  private readonly closingsAtStart: number;
  private isClosed = false;

  /** The sends of a shared producer come from unrelated callers, so none gets the error of another. */
  constructor(
    private readonly connection: Connection,
    options: ProducerOptions,
    private readonly isShared = false,
  ) {
    checkOptions('producer', options, { compression: COMPRESSION });
    this.backlog = new Backlog(connection, options.compression ?? 'none');
    this.closingsAtStart = connection.producerClosings;
  }

  /**
   * Queues a record; `result()` or `flush()` tells when it is stored. It waits only for a topic's first stream, for the rules of a
   * delay, or while 32 MiB are unacknowledged. If earlier records have failed together and nobody has seen it, it rejects with their
   * error; this record is then not queued.
   */
  async send(topic: string, value: Data, options: SendOptions = {}): Promise<Delivery> {
    if (this.isClosed || this.connection.producerClosings > this.closingsAtStart) throw new Error('the producer is closed');
    const dueTime = dueTimeOf(options);
    const record = messageOf(value, options, dueTime);
    const { partition } = options;
    if (this.backlog.hasLostRecords && !this.isShared) this.backlog.throwFailure(false);
    const target = this.targets.get(topic) ?? this.addTarget(topic);
    const lane = this.laneOf(target, partition === undefined && (record.key !== undefined || record.recordId.length > 0));
    if (target.waiting || dueTime !== undefined || !lane.isReady)
      return this.enqueue(target, { lane, record, partition, dueTime, callTime: performance.now() });
    this.connection.rules.note(topic, record);
    const delivery = lane.add(record, partition);
    this.connection.children.add(this);
    return delivery;
  }

  /** Resolves when all records sent so far are stored, or rejects with the first error that no `result()` has shown. */
  async flush(): Promise<void> {
    await this.queued();
    for (const batch of [...this.backlog.unacked]) await batch.settled();
    this.backlog.throwFailure(true);
  }

  /** Flushes, and ends the streams. */
  async close(): Promise<void> {
    this.isClosed = true;
    try {
      await this.queued();
      this.backlog.isClosed = true;
      for (const { routed, named } of this.targets.values()) for (const lane of [routed, named]) lane?.wake();
      await Promise.all([this.flush(), this.connection.rules.settled()]);
    } finally {
      this.connection.children.delete(this);
    }
  }

  /** @internal */
  toJSON(): object {
    return { topics: [...this.targets.keys()] };
  }

  /** The client holds a producer only while its close has work there. So one that the program has dropped is freed. */
  private leaveIfIdle(): void {
    for (const { waiting, routed, named } of this.targets.values()) if (waiting || routed?.isRunning || named?.isRunning) return;
    const { children } = this.connection;
    const hasFailed = (child: object) => child instanceof Producer && child.backlog.hasUnseenFailure;
    if (!hasFailed(this) || [...children].filter(hasFailed).length > FAILED_PRODUCERS_MAX) children.delete(this);
  }

  private queued(): Promise<unknown> {
    return Promise.all([...this.targets.values()].map((target) => target.waiting));
  }

  private addTarget(topic: string): Target {
    TEXT('topic', topic);
    const target = { topic, routed: undefined, named: undefined, waiting: undefined };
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

  private enqueue(target: Target, send: Send): Promise<Delivery> {
    send.lane.open(send.callTime + this.connection.timeoutMs);
    const sent = this.sendAfter(target.waiting, target.topic, send);
    const leave = () => {
      if (target.waiting === waiting) target.waiting = undefined;
      this.leaveIfIdle();
    };
    const waiting: Promise<unknown> = sent.then(leave, leave);
    target.waiting = waiting;
    this.connection.children.add(this);
    return sent;
  }

  /** The earlier sends have earlier deadlines, so waiting for them is bounded too. */
  private async sendAfter(earlier: unknown, topic: string, { lane, record, partition, dueTime, callTime }: Send): Promise<Delivery> {
    const { rules, timeoutMs } = this.connection;
    const deadline = callTime + timeoutMs;
    await earlier;
    // The rules come after the opening, which may create the topic.
    await this.backlog.changes.until(() => lane.isReady || lane.error, deadline);
    if (lane.isReady && dueTime !== undefined) await rules.checkDueTime(topic, dueTime, callTime);
    if (lane.error) throw lane.error;
    if (performance.now() >= deadline) {
      const cause = lane.maxBatchBytes ? 'the earlier records were not acknowledged' : 'no broker has answered';
      const text = `A record for '${topic}' was not sent within ${timeoutMs} ms: ${cause}`;
      throw (lane.obstacle ?? this.connection.unanswered(lane.server, text)).withOutcome(false);
    }
    rules.note(topic, record);
    return lane.add(record, partition, deadline);
  }
}
