// SPDX-License-Identifier: Apache-2.0
// Warnings at a bounded rate, and errors as text.
import { inspect, types } from 'node:util';

/** A wait for a broker is logged after this time. */
export const SLOW_MS = 5_000;
const REMINDER_MS = 60_000;
const SUBJECTS_MAX = 10_000;
const CAUSES_MAX = 10;
const LINES_PER_MINUTE = 30;

export class Log {
  private readonly said = new Set<string>();
  private readonly minutes = new Map<string, { endTime: number; lines: number }>();
  private waitTime = 0;

  constructor(private readonly logger: { warn(message: string): void }) {}

  /** Errors can quote a record. So further lines are indented, and control characters are escaped. */
  warn(message: string): void {
    const text = message.replace(/\p{Cc}/gu, (each) => (each === '\n' ? '\n  ' : `\\x${each.charCodeAt(0).toString(16).padStart(2, '0')}`));
    this.logger.warn(`almadia: ${text}`);
  }

  once(subject: string, message: string): void {
    if (this.said.has(subject)) return;
    if (this.said.size >= SUBJECTS_MAX) this.said.clear();
    this.said.add(subject);
    this.warn(message);
  }

  /** For what can happen to each record. Each kind gets a limited number of lines a minute. */
  limited(kind: 'refusal' | 'retry', message: () => string): void {
    let minute = this.minutes.get(kind);
    if (!minute || performance.now() >= minute.endTime) minute = { endTime: performance.now() + REMINDER_MS, lines: 0 };
    this.minutes.set(kind, minute);
    if (++minute.lines < LINES_PER_MINUTE) this.warn(message());
    else if (minute.lines === LINES_PER_MINUTE) this.warn(`${message()}\nFurther failures of this kind are not logged for up to a minute`);
  }

  /** All calls of a client share one such line a minute. */
  slow(subject: string, server: string, cause?: Error): void {
    if (performance.now() < this.waitTime) return;
    this.waitTime = performance.now() + REMINDER_MS;
    this.warn(`${subject} has waited over ${SLOW_MS / 1000} s for a broker: ${cause?.message ?? `${server} has not answered yet`}`);
  }
}

/** Logs when an outage begins, once a minute while it lasts, and when it ends. */
export class Outage {
  /** The kinds of calls that fail now. */
  private readonly failing = new Set<unknown>();
  private startTime = 0;
  private lineTime = 0;
  private isLogged = false;

  constructor(
    private readonly log: Log,
    private readonly subject: string,
  ) {}

  fail(error: Error, kind?: unknown): void {
    if (this.failing.size === 0) this.startTime = performance.now();
    this.failing.add(kind);
    if (performance.now() < this.lineTime) return;
    this.log.warn(
      `${this.subject} is ${this.isLogged ? `still reconnecting after ${this.seconds()} s` : 'reconnecting'}: ${error.message}`,
    );
    this.lineTime = performance.now() + REMINDER_MS;
    this.isLogged = true;
  }

  end(kind?: unknown): void {
    if (!this.failing.delete(kind) || this.failing.size > 0 || !this.isLogged) return;
    this.log.warn(`${this.subject} is connected again after ${this.seconds()} s`);
    this.lineTime = performance.now() + SLOW_MS; // A connection that flaps must not flood the log.
    this.isLogged = false;
  }

  private seconds(): number {
    return Math.round((performance.now() - this.startTime) / 1000);
  }
}

/** Test runners load code in another realm, where instanceof fails for Node's own errors. */
function isError(value: unknown): value is Error & { errors?: unknown[] } {
  return value instanceof Error || types.isNativeError(value);
}

/** The error and its causes. A failed fetch has its cause in an AggregateError without a message. */
function chainOf(error: unknown): unknown[] {
  const chain = [error];
  for (let last = error; isError(last) && chain.length <= CAUSES_MAX; chain.push(last)) {
    last = last.cause ?? last.errors?.[0];
    if (last === undefined || chain.includes(last)) break;
  }
  return chain;
}

function titleOf(error: unknown): string {
  if (!isError(error)) return typeof error === 'string' ? error : inspect(error, { breakLength: Infinity });
  const type = error.name === 'Error' ? error.constructor.name || error.name : error.name;
  return error.message ? `${type}: ${error.message}` : type;
}

/** For a dead letter: "Type: message; caused by Type: message". */
export function reasonOf(error: unknown): string {
  return chainOf(error).map(titleOf).join('; caused by ');
}

/** For the log. It leaves out an error's other fields, which often hold a request with its credentials. */
export function traceOf(error: unknown): string {
  const framesOf = (each: unknown) =>
    (isError(each) &&
      String(each.stack)
        .match(/\n\s+at .*/g)
        ?.join('')) ||
    '';
  return chainOf(error)
    .map((each) => titleOf(each) + framesOf(each))
    .join('\ncaused by ');
}
