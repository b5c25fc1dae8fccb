// SPDX-License-Identifier: Apache-2.0
// The `almadia` process behind a test's brokers. It answers in JSON lines, and ends with its input.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Bell } from './bell';

// The process bounds its own waits, and its error says more. This is for one that hangs.
const ANSWER_MS = 300_000;
const STOP_MS = 30_000;

export class Launcher {
  private readonly child: ChildProcessWithoutNullStreams;
  private readonly changes = new Bell();
  private readonly lines: string[] = [];
  private said = '';
  private hasEnded = false;
  private isStopped = false;
  private lastCommand: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly subject: string,
    words: string[],
  ) {
    this.child = spawn(process.env.ALMADIA || 'almadia', words);
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.said = (this.said + text).slice(-2000);
    });
    this.child.on('error', (error) => {
      this.said = `${error.message}. Add the package's bin directory to the PATH, or set ALMADIA`;
    });
    this.child.stdin.on('error', () => {}); // The process has ended, and the missing answer reports that.
    this.child.on('close', () => {
      this.hasEnded = true;
      this.changes.ring();
    });
    createInterface(this.child.stdout).on('line', (line) => {
      if (line.startsWith('{')) this.lines.push(line); // The JVM prints its own warnings here.
      this.changes.ring();
    });
  }

  /** Resolves when the brokers serve. */
  addresses<Addresses>(): Promise<Addresses> {
    return this.answer('did not start');
  }

  /** Resolves when the command is in effect. Commands run in the order of the calls. */
  ask(command: string): Promise<void> {
    const done = this.lastCommand.then(async () => {
      if (/[\r\n]/.test(command)) throw new TypeError(`a command is one line, not ${JSON.stringify(command)}`);
      if (this.isStopped) throw new Error(`${this.subject} is stopped`);
      this.child.stdin.write(`${command}\n`);
      return this.answer<{ ok: boolean; error?: string }>(`did not answer \`${command}\``);
    });
    this.lastCommand = Promise.allSettled([done]);
    return done.then(({ ok, error }) => {
      if (!ok) throw new Error(`\`${command}\` failed: ${error}`);
    });
  }

  /** Closes its input, then sends SIGTERM, then SIGKILL, until the process has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    for (const end of [() => this.child.stdin.end(), () => this.child.kill('SIGTERM'), () => this.child.kill('SIGKILL')]) {
      end();
      if (await this.changes.until(() => this.hasEnded, performance.now() + STOP_MS)) return;
    }
  }

  /** Without an answer it stops the process, because a late one would be taken for that of the next command. */
  private async answer<Answer>(failure: string): Promise<Answer> {
    const isInTime = await this.changes.until(() => this.lines.length > 0 || this.hasEnded, performance.now() + ANSWER_MS);
    const line = this.lines.shift();
    if (line) return JSON.parse(line);
    await this.stop();
    throw new Error(`${this.subject} ${failure}${isInTime ? '' : ` within ${ANSWER_MS / 1000} s`}: ${this.said}`);
  }
}
