// SPDX-License-Identifier: Apache-2.0
// The errors of calls. The class follows from the gRPC code, and `reason` says more.
import { type ServiceError, status } from '@grpc/grpc-js';
import { ADVICE } from './generated/advice';
import { ErrorInfo, RetryInfo, Status } from './generated/almadia/rpc/status';
import type { Failure } from './generated/v1';

// With these codes and no reason, the connection failed and no broker has answered.
const LOST = ['UNAVAILABLE', 'CANCELLED', 'DEADLINE_EXCEEDED', 'UNKNOWN', 'INTERNAL'];
const NO_ANSWER = 'check the brokers and the network';

export class AlmadiaError extends Error {
  /** Whether a write certainly did not happen. */
  readonly outcome: 'NOT_APPLIED' | 'UNKNOWN';
  /** What to do next. */
  readonly advice: string;
  retryAfterMs = 0;

  constructor(
    readonly text: string,
    /** The name of the gRPC code. */
    readonly code = 'UNKNOWN',
    /** A stable name such as TOPIC_NOT_FOUND. It is empty if no broker has answered. */
    readonly reason = '',
    /** The values in the message, by name. */
    readonly metadata: Record<string, string | undefined> = {},
  ) {
    const usual = reason ? (ADVICE[reason] ?? `see \`almadia explain ${reason}\``) : LOST.includes(code) ? NO_ANSWER : '';
    const advice = metadata.advice ?? usual;
    super(`${text} (${reason || code})${advice && `. What to do: ${advice}`}`);
    this.name = new.target.name;
    this.advice = advice;
    this.outcome = metadata.outcome === 'NOT_APPLIED' ? 'NOT_APPLIED' : 'UNKNOWN';
  }

  /** Whether the same call may succeed later. The client has already retried until its timeout. */
  get isTemporary(): boolean {
    return this.reason ? ['BACKOFF', 'REDIRECT', 'IF_IDEMPOTENT'].includes(this.metadata.retry_class ?? '') : LOST.includes(this.code);
  }

  /** The same error about a write whose outcome the caller knows better. */
  withOutcome(isInDoubt: boolean): AlmadiaError {
    const error = make(this.text, this.code, this.reason, { ...this.metadata, outcome: isInDoubt ? 'UNKNOWN' : 'NOT_APPLIED' });
    error.retryAfterMs = this.retryAfterMs;
    if ('cause' in this) error.cause = this.cause;
    return error;
  }
}

/** The request is wrong, or the topic or cluster does not allow it. */
export class InvalidRequestError extends AlmadiaError {}
/** A topic, partition or group does not exist. */
export class NotFoundError extends AlmadiaError {}
/** A topic or queue group of this name exists. */
export class AlreadyExistsError extends AlmadiaError {}
/** The credentials are missing or wrong, or they lack a role. */
export class AccessError extends AlmadiaError {}
/** Another instance has taken over, a commit came too late, or a lease is lost. */
export class ConflictError extends AlmadiaError {}
/** The offset is not in the log, or its records are damaged. */
export class DataLossError extends AlmadiaError {}
/** The cluster was not reachable, had no leader, or had no room. */
export class UnavailableError extends AlmadiaError {}

// Minifiers rename classes, but not properties.
const NAMED = { InvalidRequestError, NotFoundError, AlreadyExistsError, AccessError, ConflictError, DataLossError, UnavailableError };
for (const [name, kind] of Object.entries({ AlmadiaError, ...NAMED })) {
  Object.defineProperty(kind, 'name', { value: name });
  Object.defineProperty(kind.prototype, 'name', { value: name, writable: true, configurable: true });
}

const CLASSES: [typeof AlmadiaError, string[]][] = [
  [UnavailableError, [...LOST, 'RESOURCE_EXHAUSTED']],
  [InvalidRequestError, ['INVALID_ARGUMENT', 'FAILED_PRECONDITION', 'UNIMPLEMENTED']],
  [AccessError, ['UNAUTHENTICATED', 'PERMISSION_DENIED']],
  [DataLossError, ['OUT_OF_RANGE', 'DATA_LOSS']],
  [NotFoundError, ['NOT_FOUND']],
  [AlreadyExistsError, ['ALREADY_EXISTS']],
  [ConflictError, ['ABORTED']],
];

export function make(text: string, code: string, reason = '', metadata: AlmadiaError['metadata'] = {}): AlmadiaError {
  const kind = CLASSES.find(([, codes]) => codes.includes(code))?.[0] ?? AlmadiaError;
  return new kind(text, code, reason, metadata);
}

/** An error that the package finds before it sends. */
export function refusal(text: string, reason: string, metadata: AlmadiaError['metadata'] = {}, code = 'INVALID_ARGUMENT'): AlmadiaError {
  return make(text, code, reason, { ...metadata, outcome: 'NOT_APPLIED' });
}

/** The error of a call whose signal has aborted before it was sent. */
export function cancelledCall(): AlmadiaError {
  return make('The call was cancelled', 'CANCELLED').withOutcome(false);
}

export function ofFailure(failure: Failure): AlmadiaError {
  return make(failure.message, status[failure.code], failure.reason, failure.metadata);
}

export function ofCall(failed: ServiceError, server: string): AlmadiaError {
  const [trailer] = failed.metadata?.get('grpc-status-details-bin') ?? [];
  const details = trailer instanceof Buffer ? Status.decode(trailer).details : [];
  const detail = (name: string) => details.find((each) => each.typeUrl.endsWith(name))?.value ?? Buffer.alloc(0);
  const info = ErrorInfo.decode(detail('.ErrorInfo'));
  if (!info.reason) {
    const wasSent = !/^(No connection established|Name resolution failed)/.test(failed.details);
    return make(`${server}: ${failed.details.replace(/\.? Resolution note: ?$/, '').trim()}`, status[failed.code]).withOutcome(wasSent);
  }
  const error = make(failed.details, status[failed.code], info.reason, info.metadata);
  const delay = RetryInfo.decode(detail('.RetryInfo')).retryDelay;
  error.retryAfterMs = delay ? Number(delay.seconds) * 1000 + delay.nanos / 1e6 : 0;
  return error;
}
