// SPDX-License-Identifier: Apache-2.0
// Calls and streams to any broker that answers.
import { addAbortListener, setMaxListeners } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as grpc from '@grpc/grpc-js';
import { Addresses, CHECK_MS } from './addresses';
import { Bell, within } from './bell';
import { type AlmadiaError, cancelledCall, make, ofCall } from './errors';
import { ClusterServiceService } from './generated/v1';
import { Ledger } from './ledger';
import { Log, SLOW_MS } from './log';
import { type Check, checkOptions, DURATION, FLAG, mustBe, TEXT } from './options';
import { Rules } from './rules';
import { checkIdentity, serverNameOptions } from './tls';
import { VersionCheck } from './version';

// Brokers wait up to 5 s for a leader, and a commit up to 5 s more for its partitions.
export const ATTEMPT_MS = 15_000;
// The lowest max-calls-per-connection that a broker takes.
const CALL_LIMIT_MIN = 10;
const CHANNEL: grpc.ChannelOptions = {
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.max_receive_message_length': 16 << 20,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.enable_retries': 0,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.primary_user_agent': 'almadia-node',
  'grpc-node.flow_control_window': 4 << 20,
};
const SETTINGS_ADVICE =
  'check that a broker runs, that its gRPC port (9400 by default) is at this address, and that both sides agree on TLS';
const LOOPBACK = /^((.+\.)?localhost\.?|127(\.\d+){3}|\[::1\]):\d+$/i;

export interface ClientOptions {
  /** Uses TLS with the system's CAs. */
  tls?: boolean;
  /** Uses TLS with the CAs in this file. */
  ca?: string;
  /** Uses TLS with this directory's ca.crt, and logs in with its tls.crt and tls.key if they exist. */
  certs?: string;
  /** An API key or JWT. A function is asked for each call. */
  token?: string | (() => string | Promise<string>);
  /** How long a call or a send may take, with all its waits and retries; 60 s by default. */
  timeoutMs?: number;
  /** Gets warnings, such as reconnects. The default is the console. */
  logger?: { warn(message: string): void };
}

/** A method of a generated service, such as `TopicServiceService.getTopic`. */
export interface Method<Request, Answer> {
  path: string;
  requestSerialize(request: Request): Buffer;
  responseDeserialize(data: Buffer): Answer;
}

interface CallOptions {
  /** A long poll gets so much more time, unless it fails earlier. */
  waitMs?: number;
  mayRetry?(error: AlmadiaError, failures: number): boolean;
  /** Ends the call with the code CANCELLED. */
  signal?: AbortSignal;
  /** The caller logs an outage itself. */
  isQuiet?: boolean;
}

// Its error does not show the value, which is a secret.
const TOKEN: Check = (name, value) => {
  if (typeof value !== 'string' && typeof value !== 'function') throw new TypeError(`${name} must be a string or a function`);
};
const LOGGER = mustBe('an object with the method warn', (value) => typeof (value as Console | null)?.warn === 'function');

export function pauseAfter(failures: number, error: AlmadiaError): number {
  return Math.max(error.retryAfterMs, Math.min(1000, 20 * 2 ** failures) * (0.5 + Math.random() / 2));
}

// The limit of brokers. gRPC's own error for long headers does not name the token.
const TOKEN_CHARS_MAX = 64 << 10;

function bearer(text: string): string {
  const token = text.trim().replace(/^Bearer /, '');
  // gRPC's own error would show the secret.
  if (!/^[!-~]+$/.test(token)) throw new TypeError('the token is empty, or has spaces or characters outside ASCII');
  if (token.length > TOKEN_CHARS_MAX)
    throw new TypeError(`the token has more than ${TOKEN_CHARS_MAX} characters; let the issuer put fewer claims or groups into it`);
  return `Bearer ${token}`;
}

function noToken(): AlmadiaError {
  return make('The function in the option token did not return in time', 'DEADLINE_EXCEEDED').withOutcome(false);
}

function credentialsOf({ tls, ca, certs, token }: ClientOptions): grpc.ChannelCredentials {
  if (!tls && !ca && !certs) {
    if (token !== undefined) throw new TypeError('a token needs TLS: set tls, ca or certs');
    return grpc.credentials.createInsecure();
  }
  const roots = ca ?? (certs && join(certs, 'ca.crt'));
  const pair = certs ? [join(certs, 'tls.key'), join(certs, 'tls.crt')].filter((path) => existsSync(path)) : [];
  const [key, chain] = pair.map((path) => readFileSync(path));
  return grpc.credentials.createSsl(roots ? readFileSync(roots) : null, key, chain, { checkServerIdentity: checkIdentity });
}

export class Connection {
  readonly timeoutMs: number;
  readonly log: Log;
  readonly rules: Rules = new Rules(this);
  readonly ledger = new Ledger();
  /** A broker has answered, so the addresses are right. */
  hasAnswered = false;
  isClosed = false;
  /** The readers, consumers and workers that are not closed. */
  readonly children = new Set<{ close(): Promise<void> }>();
  /** The transactional producers that this client has taken over. */
  readonly epochs = new Map<string, bigint>();
  /** A connection has broken or carried a refusal. Like an answer, that shows that the addresses and the TLS settings fit. */
  private hasConnected = false;
  private readonly credentials: grpc.ChannelCredentials;
  private readonly channels = new Map<string, grpc.Client>();
  /** The streams that a broker has answered and that have not ended, with that broker. */
  private readonly served = new Map<object, string>();
  /** Cancels the calls that the client has begun by itself. */
  private readonly closing = new AbortController();
  private readonly versionCheck = new VersionCheck();
  readonly addresses: Addresses;

  constructor(
    servers: string[],
    private readonly options: ClientOptions,
  ) {
    checkOptions('Client', options, { tls: FLAG, ca: TEXT, certs: TEXT, token: TOKEN, timeoutMs: DURATION, logger: LOGGER });
    this.log = new Log(options.logger ?? console);
    this.addresses = new Addresses(servers, (server, answered) => void this.probe(server, answered).catch(() => {}));
    this.credentials = credentialsOf(options);
    this.timeoutMs = options.timeoutMs ?? 60_000;
    setMaxListeners(0, this.closing.signal);
  }

  /** The deadline of a call that begins now. */
  deadline(): number {
    return performance.now() + this.timeoutMs;
  }

  /** The broker that gets the next call. */
  get server(): string {
    return this.addresses.present;
  }

  /** Later calls go to the next broker, unless they have left this one already. */
  leave(server: string): void {
    this.addresses.leave(server);
  }

  /** Repeats the request until it is answered. The error's outcome covers all attempts. */
  async call<Request, Answer>(
    method: Method<Request, Answer>,
    request: Request,
    deadline = this.deadline(),
    { waitMs = 0, mayRetry = (error) => error.isTemporary, signal, isQuiet }: CallOptions = {},
  ): Promise<Answer> {
    const startTime = performance.now();
    let error: AlmadiaError | undefined;
    let isInDoubt = false;
    const slow = isQuiet ? undefined : setTimeout(() => this.log.slow(basename(method.path), this.server, error), SLOW_MS + waitMs);
    try {
      for (let failures = 0, end = deadline; ; failures++) {
        const attemptEnd = Math.min(performance.now() + ATTEMPT_MS, end) + Math.max(0, startTime + waitMs - performance.now());
        const result = await this.attempt(method, request, attemptEnd, signal);
        if ('answer' in result) return result.answer;
        error = result.error;
        isInDoubt ||= error.outcome === 'UNKNOWN';
        if (failures === 0) end += Math.min(waitMs, performance.now() - startTime);
        const pause = pauseAfter(failures, error);
        if (signal?.aborted || !mayRetry(error, failures) || performance.now() + pause + 100 >= end) throw error.withOutcome(isInDoubt);
        this.leave(result.server);
        await sleep(pause, undefined, { signal }).catch(() => {});
      }
    } finally {
      clearTimeout(slow);
    }
  }

  /** Without a backlog, the caller must bound the inbox by the protocol's flow control. */
  async stream<Request, Answer>(
    method: Method<Request, Answer>,
    first: Request,
    deadline = Infinity,
    backlog = Infinity,
  ): Promise<Stream<Request, Answer>> {
    const headers = await this.headers(Math.min(deadline, performance.now() + ATTEMPT_MS));
    if (!headers) throw noToken();
    const server = this.addresses.choose();
    const obstacle = this.versionCheck.isDueFor(method.path) && (await this.checkVersion(server, headers, deadline));
    if (obstacle) {
      if (obstacle.isTemporary) this.leave(server);
      throw obstacle;
    }
    const call = this.channel(server).makeBidiStreamRequest(method.path, method.requestSerialize, method.responseDeserialize, headers);
    call.write(first);
    call.once('data', () => {
      this.hasAnswered = true;
      this.addresses.answered(server);
    });
    call.once('metadata', () => this.served.set(call, server));
    call.once('status', () => this.served.delete(call));
    const errorOf = (failed?: grpc.ServiceError) =>
      failed ? this.errorOf(failed, server) : this.unanswered(server, `${server} does not answer`, 'UNAVAILABLE');
    return new Stream(server, call, backlog, errorOf);
  }

  /** The error of a call or stream whose time is over. gRPC tells neither the broker's limit of calls, nor that it queues one. */
  unanswered(server: string, text = `${server} did not answer within ${this.timeoutMs} ms`, code = 'DEADLINE_EXCEEDED'): AlmadiaError {
    const count = [...this.served.values()].filter((each) => each === server).length;
    const advice =
      `this client has ${count} streams open to ${server}. If that is the broker's max-calls-per-connection, further calls wait: ` +
      'use client.send or one producer for all records, and close the producers, readers and consumers that you no longer need';
    return make(text, code, '', count < CALL_LIMIT_MIN ? {} : { advice });
  }

  close(): void {
    this.isClosed = true;
    this.closing.abort();
    for (const channel of this.channels.values()) channel.close();
  }

  /** The error of a failed call. It doubts the settings only if the client cannot connect, and never could. */
  private errorOf(failed: grpc.ServiceError, server: string): AlmadiaError {
    const error = ofCall(failed, server);
    // A call that times out or is cancelled may still have waited for its connection.
    this.hasConnected ||= error.reason !== '' || (error.code === 'UNAVAILABLE' && error.outcome === 'UNKNOWN');
    if (this.hasAnswered || this.hasConnected || error.outcome === 'UNKNOWN') return error;
    return make(error.text, error.code, '', { advice: SETTINGS_ADVICE }).withOutcome(false);
  }

  private async attempt<Request, Answer>(
    method: Method<Request, Answer>,
    request: Request,
    deadline: number,
    signal?: AbortSignal,
  ): Promise<{ answer: Answer } | { error: AlmadiaError; server: string }> {
    // Inside gRPC's call, a wrong request would look like a broken connection.
    const data = method.requestSerialize(request);
    const headers = await this.headers(deadline);
    const server = this.addresses.choose();
    if (!headers) return { error: noToken(), server };
    const obstacle = this.versionCheck.isDueFor(method.path) && (await this.checkVersion(server, headers, deadline, signal));
    if (obstacle) return { error: obstacle, server };
    if (signal?.aborted) return { error: cancelledCall(), server };
    return this.send(server, { ...method, requestSerialize: () => data }, request, headers, { deadline, signal });
  }

  private checkVersion(server: string, headers: grpc.Metadata, end: number, signal?: AbortSignal): Promise<AlmadiaError | undefined> {
    const deadline = Math.min(end, performance.now() + Math.min(ATTEMPT_MS, this.timeoutMs));
    const ask = () => this.send(server, ClusterServiceService.getServerInfo, {}, headers, { deadline, signal: this.closing.signal });
    return this.versionCheck.obstacle(server, deadline, ask, signal);
  }

  private send<Request, Answer>(
    server: string,
    { path, requestSerialize, responseDeserialize }: Method<Request, Answer>,
    request: Request,
    headers: grpc.Metadata,
    { deadline, signal }: { deadline: number; signal?: AbortSignal },
  ): Promise<{ answer: Answer } | { error: AlmadiaError; server: string }> {
    const options = { deadline: Date.now() + deadline - performance.now() };
    return new Promise((resolve) => {
      const cancel = () => call.cancel();
      const end = (failed: grpc.ServiceError | null, answer?: Answer) => {
        signal?.removeEventListener('abort', cancel);
        let error = failed && this.errorOf(failed, server);
        if (error?.code === 'DEADLINE_EXCEEDED' && !error.reason)
          error = this.unanswered(server, error.text).withOutcome(error.outcome === 'UNKNOWN');
        this.hasAnswered ||= error?.reason !== '';
        if (!error) this.addresses.answered(server);
        resolve(error ? { error, server } : { answer: answer as Answer });
      };
      const call = this.channel(server).makeUnaryRequest(path, requestSerialize, responseDeserialize, request, headers, options, end);
      signal?.addEventListener('abort', cancel);
    });
  }

  /** Undefined if the token came too late. */
  private async headers(deadline: number): Promise<grpc.Metadata | undefined> {
    const headers = new grpc.Metadata();
    const { token } = this.options;
    if (token === undefined) return headers;
    const given = typeof token === 'string' ? { value: token } : await within(token(), deadline);
    if (given) headers.set('authorization', bearer(given.value));
    return given && headers;
  }

  /** Its failures only mean that the address has not answered. */
  private async probe(server: string, answered: (clusterId: string) => void): Promise<void> {
    const headers = await this.headers(performance.now() + CHECK_MS);
    if (!headers) return;
    const { path, requestSerialize, responseDeserialize } = ClusterServiceService.getServerInfo;
    const options = { deadline: Date.now() + CHECK_MS };
    const call = this.channel(server).makeUnaryRequest(path, requestSerialize, responseDeserialize, {}, headers, options, (_, info) => {
      listener[Symbol.dispose]();
      if (info) answered(info.clusterId);
    });
    const listener = addAbortListener(this.closing.signal, () => call.cancel());
  }

  private channel(server: string): grpc.Client {
    if (this.isClosed) throw new Error('the client is closed');
    let channel = this.channels.get(server);
    // A proxy would connect to its own loopback address.
    const proxy = { 'grpc.enable_http_proxy': Number(!LOOPBACK.test(server)) };
    channel ??= new grpc.Client(server, this.credentials, { ...CHANNEL, ...proxy, ...serverNameOptions(server) });
    this.channels.set(server, channel);
    return channel;
  }
}

/** A streaming call. Its messages go into `inbox`, and last an error, also if the call succeeded. */
export class Stream<Request, Answer> {
  readonly inbox: (Answer | AlmadiaError)[] = [];
  private readonly bell = new Bell();
  private readonly silence: NodeJS.Timeout;

  constructor(
    readonly server: string,
    private readonly call: grpc.ClientDuplexStream<Request, Answer>,
    private readonly backlog: number,
    /** Without a status, it gives the error for silence. */
    errorOf: (failed?: grpc.ServiceError) => AlmadiaError,
  ) {
    // grpc-js sets no limit on the time to connect.
    this.silence = setTimeout(() => this.put(errorOf()), ATTEMPT_MS);
    call.on('data', (answer: Answer) => this.put(answer));
    // The messages before the status may still be on their way out of the stream's buffer.
    call.on('error', (failed: grpc.ServiceError) => setImmediate(() => this.put(errorOf(failed))));
    call.on('end', () => setImmediate(() => this.put(make('The broker has ended the stream', 'UNAVAILABLE'))));
  }

  send(request: Request): void {
    this.call.write(request);
  }

  finish(): void {
    this.call.end();
  }

  take(): Answer | AlmadiaError | undefined {
    if (this.inbox.length === this.backlog) this.call.resume();
    return this.inbox.shift();
  }

  /** Resolves at a message, at wake(), or after that time. */
  async arrival(ms: number): Promise<void> {
    if (this.inbox.length === 0) await this.bell.wait(ms);
  }

  wake(): void {
    this.bell.ring();
  }

  close(): void {
    clearTimeout(this.silence);
    this.call.cancel();
    this.wake();
  }

  private put(message: Answer | AlmadiaError): void {
    clearTimeout(this.silence);
    if (this.inbox.push(message) >= this.backlog) this.call.pause();
    this.wake();
  }
}
