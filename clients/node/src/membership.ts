// SPDX-License-Identifier: Apache-2.0
// Keeps a consumer in its group, beside the program's loop. So a slow record costs it no partition.
import { randomUUID } from 'node:crypto';
import { Assignment } from './assignment';
import { Bell } from './bell';
import { Checkpoints, type FailedOutput } from './checkpoints';
import type { Connection } from './connection';
import type { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import { Link } from './link';

const CREDIT_BYTES = 16n << 20n;
// The part of it that one partition may take, so that its backlog holds up no other.
const PARTITION_CREDIT_BYTES = 4n << 20n;
export const TICK_MS = 250;
export const COMMIT_MS = 1_000;
const HEARTBEAT_MS = 1_000;
const PROGRESS_MS = 1_500;
// Three progress intervals. A group gives up a member whose broker is silent after 6 s.
const SILENCE_MS = 4_500;
// A partition that a new stream has not brought back after this time has gone to another member.
export const RESUME_MS = 5_000;
// The transaction was refused, and a new stream starts at the committed offsets.
const REPEATABLE = ['COMMIT_STALE', 'TRANSACTION_EXPIRED', 'TRANSACTION_OVER'];

interface Listener {
  /** The consumer must return to its safe offsets. */
  onFailedOutput(failure: FailedOutput): void;
  onTick(now: number): void;
}

/** It reconnects, sends heartbeats and commits. It runs no code of the program but a token function. */
export class Membership extends Link<pb.ConsumeRequest, pb.ConsumeResponse> {
  readonly assignment: Assignment;
  readonly checkpoints: Checkpoints;
  readonly changed = new Bell();
  readonly isExactlyOnce: boolean;
  /** Counts the streams that have ended. Exactly once, the work of an earlier one is void. */
  generation = 0;
  openedTime = 0;
  /** Why it has ended. */
  failure?: { error: unknown };
  private readonly hasStableId: boolean;
  private running?: Promise<void>;
  /** Set once it leaves. */
  private endTime?: number;
  private heartbeatTime = 0;
  private tickTime = 0;
  private commitTime = 0;
  private silentMs = 0;

  constructor(
    connection: Connection,
    readonly opening: pb.ConsumeOpen,
    autoCommit: boolean,
    /** How long the first join may take. */
    joinMs: number,
    private readonly listener: Listener,
  ) {
    super(connection, `consumer of group '${opening.group}'`, Infinity, joinMs);
    this.hasStableId = opening.memberId !== '';
    this.isExactlyOnce = opening.delivery === pb.DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE;
    opening.memberId ||= randomUUID();
    [opening.progressIntervalMs, opening.partitionCreditBytes] = [PROGRESS_MS, PARTITION_CREDIT_BYTES];
    this.assignment = new Assignment(connection.log, autoCommit, (request) => this.say(request));
    this.checkpoints = new Checkpoints(connection.ledger, this.assignment, (failure) => {
      if (failure) listener.onFailedOutput(failure);
      if (!this.isExactlyOnce) this.assignment.commit();
      this.changed.ring();
    });
  }

  get isJoined(): boolean {
    return this.isWorking;
  }

  async join(): Promise<void> {
    await this.reach();
    this.running = this.keep();
  }

  /** Commits what is safe, and the rest of the finished work once its output is stored. */
  commit(): void {
    this.checkpoints.begin();
    this.assignment.commit();
  }

  /** Exactly once: returns to the committed offsets, with a new stream. After an outage, it waits before that. */
  startOver(outage?: AlmadiaError): void {
    if (outage) this.recover(outage);
    else this.drop();
  }

  /** A member with a stable id is expected back, so it stays in the group for its resume window. */
  async leave(): Promise<void> {
    const saysSo = this.stream && !this.hasStableId;
    if (saysSo) this.say({ leave: {} });
    this.endTime ??= saysSo ? performance.now() + RESUME_MS : 0;
    this.stream?.wake();
    await this.running;
  }

  protected async open() {
    this.silentMs = 0;
    const stream = await this.connection.stream(pb.ConsumerServiceService.consume, { open: this.opening }, this.deadline);
    stream.send({ credit: pb.ConsumeCredit.create({ bytes: CREDIT_BYTES }) });
    return stream;
  }

  protected mayRetry(error: AlmadiaError): boolean {
    const { cause } = error.metadata;
    // Nobody else knows a random id, so a stream that this consumer gave up has opened late.
    const mayRejoin = cause === 'expired' || (cause === 'replaced' && !this.hasStableId);
    return mayRejoin || REPEATABLE.includes(error.reason) || super.mayRetry(error);
  }

  protected recover(error: AlmadiaError): void {
    if (this.endTime === undefined) super.recover(error);
    else this.drop();
  }

  protected drop(): void {
    super.drop();
    this.assignment.detach();
    this.generation++;
    // Only the next assignment tells whether the last transaction was committed.
    if (this.isExactlyOnce) this.assignment.lose(this.assignment.detached());
  }

  protected handleInbox(): void {
    while (this.stream?.inbox.length) {
      this.silentMs = 0;
      const answer = this.receive();
      if (!answer) continue;
      if (answer.opened) this.opened(answer.opened);
      this.assignment.handle(answer);
      if (this.isExactlyOnce && answer.revoked?.lost) this.drop();
    }
  }

  private say(request: pb.ConsumeRequest): void {
    if (this.endTime === undefined) this.stream?.send(request);
  }

  private async keep(): Promise<void> {
    try {
      while (this.endTime === undefined || (this.stream && performance.now() < this.endTime)) {
        await this.pause();
        // A stream that opened after the close would fence a successor with the same id.
        if (this.endTime === undefined) await this.connect();
        await this.stream?.arrival(this.tickTime + TICK_MS - performance.now());
        if (this.connection.isClosed) throw new Error('the client is closed');
        this.handleInbox();
        if (performance.now() >= this.tickTime + TICK_MS) this.tick(performance.now());
        this.changed.ring();
      }
    } catch (error) {
      this.failure = { error };
    }
    this.drop();
    this.assignment.lose(this.assignment.detached());
    this.changed.ring();
  }

  private opened({ missingTopics }: pb.ConsumeOpened): void {
    this.openedTime = performance.now();
    if (missingTopics.length > 0) this.connection.log.warn(`the group waits for topics that do not exist: ${missingTopics}`);
  }

  private tick(now: number): void {
    // Silence is counted in ticks, so a blocked event loop is not taken for a silent broker.
    [this.tickTime, this.silentMs] = [now, this.silentMs + TICK_MS];
    this.listener.onTick(now);
    if (!this.stream || !this.hasAnswered) return;
    if (this.silentMs > SILENCE_MS) {
      this.recover(this.connection.unanswered(this.stream.server, `${this.stream.server} does not answer`, 'UNAVAILABLE'));
      return;
    }
    if (now >= this.heartbeatTime + Math.min(HEARTBEAT_MS, this.opening.sessionTimeoutMs / 4)) {
      this.heartbeatTime = now;
      this.say({ heartbeat: { stalled: this.assignment.stopped().length > 0 } });
    }
    if (now < this.commitTime + COMMIT_MS) return;
    this.commitTime = now;
    if (!this.isExactlyOnce) this.commit();
    if (now >= this.openedTime + RESUME_MS) this.assignment.lose(this.assignment.detached());
  }
}
