// SPDX-License-Identifier: Apache-2.0
// Real brokers for tests.
import { Launcher } from './launcher';

export interface DevBroker {
  /** The address for `new Client`. */
  server: string;
  kafkaServer: string;
  httpUrl: string;
  /** The broker also stops when this process dies. */
  stop(): Promise<void>;
}

/**
 * Brokers with ids from 1. `server` and `kafkaServer` have all their addresses in that order, separated by commas.
 * A method resolves when its fault is in effect.
 */
export interface DevCluster extends DevBroker {
  httpUrls: string[];
  /** Cuts its links to the other brokers. Clients still reach it. */
  isolate(broker: number): Promise<void>;
  /** Cuts the links between two sets of brokers. */
  split(one: number[], other: number[]): Promise<void>;
  /** Delays all that it sends. */
  delay(broker: number, delayMs: number): Promise<void>;
  /** Clients' writes through it take effect, and their answers are dropped. */
  loseAnswers(broker: number): Promise<void>;
  /** Ends cuts, delays and lost answers. It starts and resumes no broker. */
  heal(): Promise<void>;
  kill(broker: number): Promise<void>;
  /** Starts a killed broker with its data and addresses. */
  start(broker: number): Promise<void>;
  /** Freezes its process. Its connections stay open. */
  pause(broker: number): Promise<void>;
  resume(broker: number): Promise<void>;
  /** Resolves when the brokers that reach a majority are ready, and every partition has a leader. */
  wait(): Promise<void>;
  /** Ends all faults, and resolves when the cluster is whole. */
  recover(): Promise<void>;
}

type Addresses = Omit<DevBroker, 'stop'>;

/** Runs `almadia server --dev` on free ports. The command is ALMADIA, or `almadia` on the PATH. */
export async function startBroker(...flags: string[]): Promise<DevBroker> {
  const launcher = new Launcher('the broker', ['server', '--dev', '--for-tests', ...flags]);
  return { ...(await launcher.addresses<Addresses>()), stop: () => launcher.stop() };
}

/** Runs `almadia chaos cluster`, which has three brokers by default. It finds the command as `startBroker` does. */
export async function startCluster(...flags: string[]): Promise<DevCluster> {
  const launcher = new Launcher('the cluster', ['chaos', 'cluster', ...flags]);
  const cluster: DevCluster = {
    ...(await launcher.addresses<Addresses & { httpUrls: string[] }>()),
    isolate: (broker) => launcher.ask(`isolate ${broker}`),
    split: (one, other) => launcher.ask(`split ${one} ${other}`),
    delay: (broker, delayMs) => launcher.ask(`delay ${broker} ${Math.ceil(delayMs)}ms`),
    loseAnswers: (broker) => launcher.ask(`lose-answers ${broker}`),
    heal: () => launcher.ask('heal'),
    kill: (broker) => launcher.ask(`kill ${broker}`),
    start: (broker) => launcher.ask(`start ${broker}`),
    pause: (broker) => launcher.ask(`pause ${broker}`),
    resume: (broker) => launcher.ask(`resume ${broker}`),
    wait: () => launcher.ask('wait'),
    stop: () => launcher.stop(),
    async recover() {
      await cluster.heal();
      for (let broker = 1; broker <= cluster.httpUrls.length; broker++) {
        await cluster.start(broker);
        await cluster.resume(broker);
      }
      await cluster.wait();
    },
  };
  return cluster;
}
