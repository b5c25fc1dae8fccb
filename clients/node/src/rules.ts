// SPDX-License-Identifier: Apache-2.0
// Notices record ids and delivery times that would have no effect. Only a topic that gets one is asked for its rules.
import { within } from './bell';
import { AlmadiaError, make, refusal } from './errors';
import * as pb from './generated/v1';
import type { Log } from './log';
import { DELIVER_AT } from './records';

const CACHE_MS = 60_000;
// No send waits for the rules of ids, but closing does.
const ID_LOOKUP_MS = 3_000;
// In milliseconds this is 1973, and in seconds the year 5138.
const SECONDS_BELOW = 1e11;

export const RETENTION_ADVICE = 'Raise its retention.time, or name the queue group in its retention.group';

/** What the rules need of a connection. */
interface Caller {
  readonly timeoutMs: number;
  readonly log: Log;
  call(
    method: typeof pb.ProducerServiceService.getRecordRules,
    request: pb.GetRecordRulesRequest,
    deadline: number,
  ): Promise<pb.GetRecordRulesResponse>;
}

interface Lookup {
  startTime: number;
  answer: Promise<pb.GetRecordRulesResponse>;
}

function objectionTo(dueTime: number, topic: string, rules: pb.GetRecordRulesResponse): string | undefined {
  if (!rules.scheduled)
    return `No queue group of '${topic}' is scheduled, so the record would be delivered at once. Set config.scheduled of its group`;
  if (rules.retentionTimeMs > 0 && dueTime >= Date.now() + Number(rules.retentionTimeMs)) {
    const cause = `Topic '${topic}' removes records after ${rules.retentionTimeMs} ms, before this one is due`;
    return `${cause}. ${RETENTION_ADVICE}`;
  }
  return undefined;
}

export class Rules {
  private readonly lookups = new Map<string, Lookup>();
  /** The topics whose window was looked up in the last minute. */
  private readonly windows = new Set<string>();
  private readonly pending = new Set<Promise<unknown>>();

  constructor(private readonly connection: Caller) {}

  /** Warns of an id without a dedup window, and of a time that no queue understands. The record is sent anyway. */
  note(topic: string, record: pb.Record): void {
    if (record.recordId.length > 0 && !this.windows.has(topic)) this.checkWindow(topic);
    for (const header of record.headers) if (header.key === DELIVER_AT) this.checkHeader(topic, header.value.toString('latin1'));
  }

  /** Throws if no group would wait for this time, or retention comes first. `callTime` is when the send began. */
  async checkDueTime(topic: string, dueTime: number, callTime: number): Promise<void> {
    const deadline = callTime + this.connection.timeoutMs;
    for (let lookup = this.lookups.get(topic); ; lookup = undefined) {
      lookup ??= this.lookUp(topic, deadline);
      // The group may be newer than the cache, and an earlier lookup may have had less time.
      const isFinal = lookup.startTime >= callTime;
      const late = `The rules of '${topic}' did not arrive within ${this.connection.timeoutMs} ms`;
      try {
        const answer = await within(lookup.answer, deadline);
        if (!answer) throw make(late, 'DEADLINE_EXCEEDED');
        const objection = objectionTo(dueTime, topic, answer.value);
        if (!objection) return;
        throw refusal(objection, 'INVALID_ARGUMENT', { field: DELIVER_AT, value: String(dueTime), topic });
      } catch (error) {
        if (isFinal || performance.now() >= deadline) throw error instanceof AlmadiaError ? error.withOutcome(false) : error;
      }
    }
  }

  /** Resolves when the warnings about records sent so far are logged. */
  async settled(): Promise<void> {
    await Promise.all(this.pending);
  }

  private lookUp(topic: string, deadline: number): Lookup {
    const startTime = performance.now();
    const answer = this.connection.call(pb.ProducerServiceService.getRecordRules, { topic }, deadline);
    const lookup = { startTime, answer };
    this.lookups.set(topic, lookup);
    setTimeout(() => this.lookups.get(topic) === lookup && this.lookups.delete(topic), CACHE_MS).unref();
    return lookup;
  }

  private checkWindow(topic: string): void {
    this.windows.add(topic);
    setTimeout(() => this.windows.delete(topic), CACHE_MS).unref();
    const deadline = performance.now() + Math.min(ID_LOOKUP_MS, this.connection.timeoutMs);
    const warning = `Topic '${topic}' has no dedup.window, so record ids remove no duplicates. Set config.dedupWindowMs of the topic`;
    const checked: Promise<unknown> = within((this.lookups.get(topic) ?? this.lookUp(topic, deadline)).answer, deadline)
      .then((answer) => answer?.value.dedupWindowMs === 0n && this.connection.log.once(`ids ${topic}`, warning))
      .catch(() => {}) // The send itself reports what is wrong with the broker or the topic.
      .finally(() => this.pending.delete(checked));
    this.pending.add(checked);
  }

  private checkHeader(topic: string, value: string): void {
    const isDecimal = /^\d+$/.test(value);
    if (isDecimal && Number(value) >= SECONDS_BELOW) return;
    const effect = isDecimal ? 'looks like seconds, so the record is due at once' : 'is not decimal digits, so the record will be dead';
    const advice = 'It takes milliseconds since 1970; use the option delayMs or deliverAt';
    this.connection.log.once(`time ${isDecimal} ${topic}`, `The header ${DELIVER_AT} of a record for '${topic}' ${effect}. ${advice}`);
  }
}
