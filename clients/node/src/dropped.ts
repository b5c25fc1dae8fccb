// SPDX-License-Identifier: Apache-2.0
// Notices a consumer that the program has dropped without closing it. It would keep its partitions for ever.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

// A consumer that nobody has read for so long asks for a garbage collection. The time doubles while it stays unread.
const UNREAD_MIN_MS = 5_000;
const UNREAD_MAX_MS = 300_000;

export const dropped = new FinalizationRegistry<{ onDropped(): void }>((core) => core.onDropped());

let collect: (() => void) | undefined;
let collectionTime = 0;

/** Node has no public call for this. The flag only affects contexts that are made while it is set. */
function findCollector(): () => void {
  const exposed = (): (() => void) | undefined => runInNewContext('globalThis.gc');
  let found = exposed();
  if (!found) {
    setFlagsFromString('--expose-gc');
    found = exposed();
    setFlagsFromString('--no-expose-gc');
  }
  // Other runtimes collect when they choose to.
  return found ?? (() => {});
}

/** An idle process may never collect by itself. All consumers of a process share at most one collection in 5 s. */
export class DropWatch {
  private unreadMs = UNREAD_MIN_MS;
  private dueTime?: number;

  /** The program has asked for records. */
  reset(): void {
    this.dueTime = undefined;
  }

  tick(now: number, isRead: boolean): void {
    if (isRead) this.reset();
    this.dueTime ??= now + this.unreadMs;
    if (now < this.dueTime || now < collectionTime + UNREAD_MIN_MS) return;
    collect ??= findCollector();
    collect();
    [collectionTime, this.unreadMs, this.dueTime] = [now, Math.min(UNREAD_MAX_MS, 2 * this.unreadMs), undefined];
  }
}
