// SPDX-License-Identifier: Apache-2.0
// A real broker for tests.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

const START_MS = 120_000;
const STOP_MS = 30_000;

export interface DevBroker {
  /** The address for `new Client`. */
  server: string;
  kafkaServer: string;
  httpUrl: string;
  /** The broker also stops when this process dies. */
  stop(): Promise<void>;
}

/** Runs `almadia server --dev` on free ports. The command is ALMADIA, or `almadia` on the PATH. */
export async function startBroker(...flags: string[]): Promise<DevBroker> {
  const child = spawn(process.env.ALMADIA || 'almadia', ['server', '--dev', '--for-tests', ...flags]);
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-2000);
  });
  child.on('error', (error) => {
    said = `${error.message}. Add the package's bin directory to the PATH, or set ALMADIA`;
  });
  const ended = new Promise<undefined>((resolve) => child.on('close', () => resolve(undefined)));
  const within = async <T>(ms: number, event: Promise<T>): Promise<T> => {
    const watchdog = setTimeout(() => child.kill('SIGKILL'), ms);
    return event.finally(() => clearTimeout(watchdog));
  };
  const firstLine = new Promise<string>((resolve) => createInterface(child.stdout).once('line', resolve));
  const line = await within(START_MS, Promise.race([firstLine, ended]));
  if (!line) throw new Error(`the broker did not start: ${said}`);
  const stop = () => {
    child.stdin.end();
    return within(STOP_MS, ended);
  };
  return { ...JSON.parse(line), stop };
}
