// SPDX-License-Identifier: Apache-2.0
import { hostname } from 'node:os';
import * as pb from './generated/v1';
import { onDataLossOf, positionOf, SOURCE_OPTIONS, type SourceOptions, type Start } from './link';
import { ANY, between, CALLBACK, COMPRESSION, checkOptions, FLAG, TEXT, TIMER_MS_MAX } from './options';
import type { Compression, TopicPartition } from './records';

const HOUR_MS = 3_600_000;

export interface ConsumerOptions extends SourceOptions {
  /** Where to start in partitions without a committed offset; "earliest" by default. */
  start?: Start;
  /** What you `send` is committed together with the offsets. */
  exactlyOnce?: boolean;
  /** With false, only `commit` commits. */
  autoCommit?: boolean;
  /** A member that restarts with the same id gets its partitions back. It does not leave its group when it closes. */
  memberId?: string;
  /** How long a disconnected member keeps its partitions; 3 s by default. */
  resumeWindowMs?: number;
  /** How long a member may take to hand a partition over; 30 s by default. */
  revokeTimeoutMs?: number;
  /** How long the event loop may be blocked, or the machine dead, before the member counts as disconnected; 40 s by default. */
  sessionTimeoutMs?: number;
  /** The group takes the member's partitions away if it holds records so long without progress. By default it never does. */
  stallLimitMs?: number;
  /** The listeners run between two records. */
  onAssign?(partition: TopicPartition): unknown;
  onRevoke?(partition: TopicPartition): unknown;
  compression?: Compression;
}

export interface BatchOptions {
  /** 500 by default. */
  maxRecords?: number;
  /** How long a batch waits for more records after its first; 1 s by default. */
  maxWaitMs?: number;
}

export interface RunOptions {
  /** How many partitions are handled at a time; 1 by default. */
  concurrency?: number;
}

/** Checks the options, and returns the message with which the member joins. */
export function openingOf(group: string, topics: string[], options: ConsumerOptions): pb.ConsumeOpen {
  const checks = { start: ANY, exactlyOnce: FLAG, autoCommit: FLAG, memberId: TEXT, onAssign: CALLBACK, onRevoke: CALLBACK };
  const times = { resumeWindowMs: between(0, HOUR_MS), revokeTimeoutMs: between(1, HOUR_MS), sessionTimeoutMs: between(1000, HOUR_MS) };
  checkOptions('consumer', options, {
    ...checks,
    ...times,
    stallLimitMs: between(1, TIMER_MS_MAX),
    compression: COMPRESSION,
    ...SOURCE_OPTIONS,
  });
  TEXT('group', group);
  if (options.exactlyOnce && options.autoCommit === false) throw new TypeError('exactlyOnce commits by itself: leave out autoCommit');
  return pb.ConsumeOpen.create({
    group,
    ...(topics.length === 1 && /[*?]/.test(topics[0]) ? { topicGlob: topics[0] } : { topics }),
    delivery: options.exactlyOnce ? pb.DeliveryMode.DELIVERY_MODE_EXACTLY_ONCE : pb.DeliveryMode.DELIVERY_MODE_AT_LEAST_ONCE,
    memberId: options.memberId,
    memberName: hostname(),
    initialPosition: positionOf(options.start),
    onDataLoss: onDataLossOf(options),
    resumeWindowMs: Math.round(options.resumeWindowMs ?? 3_000),
    revokeTimeoutMs: Math.round(options.revokeTimeoutMs ?? 30_000),
    sessionTimeoutMs: Math.round(options.sessionTimeoutMs ?? 40_000),
    stallLimitMs: BigInt(Math.round(options.stallLimitMs ?? 0)),
  });
}
