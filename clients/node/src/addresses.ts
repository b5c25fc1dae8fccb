// SPDX-License-Identifier: Apache-2.0
// Chooses the address of a client's next call.
import { randomInt } from 'node:crypto';

// A learned address is asked for its cluster again after this time, and is not used after twice that.
export const CHECK_MS = 5_000;
const LEARNED_MAX = 100;

/** Asks an address for its cluster's id. The callback gets the id if an answer comes. */
type Probe = (server: string, answered: (clusterId: string) => void) => void;

/**
 * The given addresses come first, from a random one on, so that many clients spread over them.
 *
 * Brokers also name the addresses that they advertise. Behind a load balancer or a tunnel, those may be silent or lead to another cluster.
 * So a call goes there only after all given addresses have failed, and only if that address has just shown the cluster's id.
 */
export class Addresses {
  private readonly given: string[];
  private turn: number;
  private learned: string[] = [];
  /** That of the last broker that named new addresses at a given one. */
  private clusterId = '';
  /** Of given addresses, since one of them has answered. */
  private failures = 0;
  /** A learned address, and when it showed the cluster's id. */
  private fallback?: { server: string; time: number };
  private checkTime = 0;

  constructor(
    servers: string[],
    private readonly probe: Probe,
  ) {
    this.given = servers.map((server) => (/:\d+$/.test(server) ? server : `${server}:9400`));
    this.turn = randomInt(Math.max(1, servers.length));
  }

  get present(): string {
    const { fallback } = this;
    const isUsed = fallback && this.failures > this.given.length && performance.now() < fallback.time + 2 * CHECK_MS;
    return isUsed ? fallback.server : this.given[this.turn];
  }

  /** The address of a call that begins now. */
  choose(): string {
    const server = this.present;
    if (!this.given.includes(server) && performance.now() >= this.checkTime) this.check([server, ...this.given]);
    return server;
  }

  /** Whether a stream can move when its broker asks for that. Otherwise it stays until the broker ends it. */
  hasOther(server: string): boolean {
    return this.given.some((each) => each !== server);
  }

  answered(server: string): void {
    if (this.given.includes(server)) this.failures = 0;
  }

  /** Notes the addresses that a broker has named. A stream also calls it when it opens, because a stopping broker may not tell its id. */
  learn(teller: string, servers: string[]): void {
    const added = [...new Set(servers)].filter((server) => server && !this.given.includes(server) && !this.learned.includes(server));
    this.learned = [...this.learned, ...added].slice(-LEARNED_MAX);
    if ((added.length > 0 || !this.clusterId) && this.given.includes(teller))
      this.probe(teller, (clusterId) => {
        this.clusterId = clusterId;
      });
  }

  /** Later calls go to the next address, unless they have left this one already. */
  leave(server: string): void {
    if (server === this.fallback?.server) [this.fallback, this.checkTime] = [undefined, 0];
    else if (server === this.given[this.turn]) [this.turn, this.failures] = [(this.turn + 1) % this.given.length, this.failures + 1];
    // The first failure may be a dropped connection, so its address gets another try too.
    if (this.failures > this.given.length && this.clusterId && performance.now() >= this.checkTime) this.check(this.learned);
  }

  private check(servers: string[]): void {
    this.checkTime = performance.now() + CHECK_MS;
    for (const server of servers) this.probe(server, (clusterId) => this.checked(server, clusterId));
  }

  private checked(server: string, clusterId: string): void {
    if (this.given.includes(server)) [this.turn, this.failures] = [this.given.indexOf(server), 0];
    else if (clusterId === this.clusterId) this.fallback = { server, time: performance.now() };
    else if (server === this.fallback?.server) this.fallback = undefined;
  }
}
