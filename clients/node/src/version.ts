// SPDX-License-Identifier: Apache-2.0
// Refuses brokers that are older than this package. They would ignore the fields that they do not know, and give wrong results.
import { addAbortListener } from 'node:events';
import { type AlmadiaError, cancelledCall, refusal } from './errors';
import type { GetServerInfoResponse } from './generated/v1';

// The major and minor version of this package.
const [MAJOR_MIN, MINOR_MIN] = [0, 7];
// With these codes, a broker or a proxy never tells this client the version. That is no reason to refuse.
const WITHHELD = ['PERMISSION_DENIED', 'UNIMPLEMENTED'];

/** Makes one attempt of GetServerInfo. */
type Ask = () => Promise<{ answer: GetServerInfoResponse } | { error: AlmadiaError }>;

function refusalOf(server: string, version: string): AlmadiaError | undefined {
  const numbers = /^(\d+)\.(\d+)/.exec(version);
  if (!numbers || (Number(numbers[1]) - MAJOR_MIN || Number(numbers[2]) - MINOR_MIN) >= 0) return undefined;
  const text = `Broker ${server} runs version ${version}, and this client needs ${MAJOR_MIN}.${MINOR_MIN}.0 or later`;
  return refusal(`${text}; upgrade the brokers first`, 'VERSION_TOO_OLD', {}, 'FAILED_PRECONDITION');
}

/** It is due until a broker has passed it, so a client that was refused works once its brokers are upgraded. */
export class VersionCheck {
  private hasPassed = false;
  /** By address. Concurrent callers share a call if it ends in time for them. */
  private readonly pending = new Map<string, { deadline: number; obstacle: Promise<AlmadiaError | undefined> }>();

  /** ClusterService is exempt, because operators need it during an upgrade. */
  isDueFor(path: string): boolean {
    return !this.hasPassed && !path.startsWith('/almadia.v1.ClusterService/');
  }

  /** Resolves with why the caller's request must not be sent now. `ask` ends by the deadline, and the signal ends only this wait. */
  obstacle(server: string, deadline: number, ask: Ask, signal?: AbortSignal): Promise<AlmadiaError | undefined> {
    let shared = this.pending.get(server);
    if (!shared || shared.deadline > deadline) {
      shared = { deadline, obstacle: this.run(server, ask).finally(() => this.pending.delete(server)) };
      this.pending.set(server, shared);
    }
    const { promise, resolve } = Promise.withResolvers<AlmadiaError>();
    const listener = signal && addAbortListener(signal, () => resolve(cancelledCall()));
    return Promise.race([shared.obstacle, promise]).finally(() => listener?.[Symbol.dispose]());
  }

  private async run(server: string, ask: Ask): Promise<AlmadiaError | undefined> {
    const result = await ask();
    if ('error' in result && !WITHHELD.includes(result.error.code)) return result.error.withOutcome(false);
    const error = 'answer' in result ? refusalOf(server, result.answer.version) : undefined;
    this.hasPassed ||= !error;
    return error;
  }
}
