// SPDX-License-Identifier: Apache-2.0
// A member of a random program, as trial.py describes it, with the Node package.
const { writeFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');
const { AlmadiaError, Client } = require('almadia');

/** @typedef {import('almadia').Consumer} Consumer */
/** @typedef {import('almadia').ReadRecord} ReadRecord */

const [TOPIC, READS, COMMITS, SENDS] = process.argv.slice(2);
const CONCURRENCY = 4;
const ROWS_MAX = 25;
const WORK_MS = 3;
const STORE_MS = 50;
const SLOW_MS = 2000;
const FILLERS = Array(8).fill(Buffer.alloc(500_000));
const EXITS = ['break', 'close', 'drop'];
const FAILURE = new Error('the step raise');

/** @type {{ stop(): void } | undefined} */
let reader;
let isStopped = false;
/** @type {(() => void)[]} */
const resumptions = [];
const refused = new Set();

/**
 * Catches the errors that the steps provoke.
 * @param {unknown} error
 */
function goOn(error) {
  if (error !== FAILURE && !(error instanceof AlmadiaError && ['KEY_REQUIRED', 'COMMIT_STALE'].includes(error.reason))) throw error;
}

/** @param {{ partition: number, offset: number, value: Buffer | null }} record */
function stepOf({ partition, offset, value }) {
  const step = String(value);
  if (['ok', 'skipped', 'store'].includes(step)) return step;
  try {
    writeFileSync(`${partition}:${offset}`, String(process.pid), { flag: 'wx' });
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === 'EEXIST') return 'ok';
    throw error;
  }
  if (step === 'refuse') refused.add(`${partition}:${offset}`);
  if (step === 'drop') collectGarbage();
  if (step === 'raise') throw FAILURE;
  return step;
}

/** A real program allocates enough for that to happen. */
function collectGarbage() {
  setFlagsFromString('--expose-gc');
  setInterval(runInNewContext('gc'), 1000).unref();
}

/** @param {{ partition: number, offset: number }} record */
function keyOf({ partition, offset }) {
  return refused.delete(`${partition}:${offset}`) ? null : `${partition}:${offset}`;
}

/** @param {{ stop(): void }} opened */
function begin(opened) {
  reader = opened;
  if (isStopped) opened.stop();
}

/** The life of one client. */
class Member {
  client = new Client();
  producer = this.client.producer();
  isClosing = false;
  wakeCloser = () => {};
  /** @type {ReadRecord[]} */
  rows = [];
  /** @type {Promise<unknown>} */
  storing = Promise.resolve();

  async run() {
    const woken = new Promise((resolve) => {
      this.wakeCloser = () => resolve(undefined);
    });
    const closer = woken.then(() => this.client.close()).catch(goOn);
    while (!isStopped && !this.isClosing) await (READS === 'worker' ? this.work() : this.consume()).catch(goOn);
    this.closeClient();
    await closer;
  }

  closeClient() {
    this.isClosing = true;
    this.wakeCloser();
  }

  async work() {
    const worker = this.client.worker(TOPIC, TOPIC, (job) => this.handleJob(job), { concurrency: CONCURRENCY, stopTimeoutMs: 200 });
    begin(worker);
    await worker.run();
  }

  /** @param {import('almadia').Job} job */
  async handleJob(job) {
    const step = stepOf(job);
    if (step === 'close') this.closeClient();
    for (const end = performance.now() + (step === 'slow' ? SLOW_MS : WORK_MS); performance.now() < end; await sleep(WORK_MS))
      if (job.signal.aborted) return;
    await this.send(keyOf(job));
  }

  async consume() {
    this.rows = [];
    const onRevoke = COMMITS === 'callback' ? this.storeAtRevocation.bind(this) : undefined;
    // A handover that waits for its timeout fails the program.
    const options = { autoCommit: COMMITS === 'auto', resumeWindowMs: 1000, revokeTimeoutMs: 600_000, onRevoke };
    const consumer = await this.client.consumer(TOPIC, TOPIC, options);
    begin(consumer);
    this.consumer = consumer;
    const exit = await (READS === 'handler' ? this.serve(consumer) : this.loop(consumer));
    if (exit === 'drop') [reader, this.consumer] = [undefined, undefined];
    else if (exit === 'close') this.closeClient();
    else if (!this.isClosing) await consumer.close();
  }

  async storeAtRevocation() {
    if (this.consumer) await this.store(this.consumer, []).catch(goOn);
  }

  /** @param {Consumer} consumer */
  async serve(consumer) {
    await consumer.run(async (record) => (await this.handle(consumer, record)) === 'close' && this.closeClient(), {
      concurrency: CONCURRENCY,
    });
    return '';
  }

  /**
   * Returns the step that has ended the loop, if any.
   * @param {Consumer} consumer
   */
  async loop(consumer) {
    const source = READS === 'batches' ? consumer.batches({ maxRecords: 100, maxWaitMs: 200 }) : consumer[Symbol.asyncIterator]();
    let exit = '';
    // Leaving `for await` closes the consumer. A program that calls `next` itself can leave it open.
    const iterator = {
      next: () => source.next(),
      return: async () => (exit === 'close' || exit === 'drop' ? { done: true, value: undefined } : source.return()),
    };
    for await (const taken of /** @type {AsyncIterable<ReadRecord | ReadRecord[]>} */ ({ [Symbol.asyncIterator]: () => iterator })) {
      for (const record of [taken].flat()) {
        const step = await this.handle(consumer, record);
        exit = EXITS.includes(step) ? step : '';
        if (exit) return exit;
        if (['seek', 'rewind', 'skip'].includes(step)) break;
      }
    }
    return exit;
  }

  /** @param {Consumer} consumer @param {ReadRecord} record */
  async handle(consumer, record) {
    const step = stepOf(record);
    await sleep(step === 'slow' ? SLOW_MS : WORK_MS);
    if (step === 'seek' || step === 'rewind') await consumer.seek(record, record.offset - (step === 'rewind' ? 5 : 0));
    else if (step === 'crash') await this.commitBehindFillers(consumer, record).catch(goOn);
    else if (READS === 'handler' || !EXITS.includes(step)) await this.finish(consumer, record, step);
    if (step === 'crash') process.kill(process.pid, 'SIGKILL');
    if (step === 'skip') await consumer.seek(record, record.offset + 4);
    if (step === 'pause') pause(consumer);
    return step;
  }

  /** @param {Consumer} consumer @param {ReadRecord} record */
  async commitBehindFillers(consumer, record) {
    for (const filler of FILLERS) await this.send('filler', filler);
    await this.finish(consumer, record, 'commit');
  }

  /** @param {Consumer} consumer @param {ReadRecord} record @param {string} step */
  async finish(consumer, record, step) {
    if (COMMITS === 'auto') {
      await this.send(keyOf(record));
      if (step === 'commit') await (READS === 'batches' ? consumer.commit(record) : consumer.commit());
    } else if (step === 'commit' || step === 'store' || this.rows.length >= ROWS_MAX) await this.store(consumer, [record]);
    else this.rows.push(record);
  }

  /**
   * One call runs at a time. Other handlers collect further rows meanwhile.
   * @param {Consumer} consumer @param {ReadRecord[]} own
   */
  store(consumer, own) {
    const stored = this.storing.then(async () => {
      const rows = this.rows.splice(0);
      await sleep(STORE_MS);
      try {
        for (const row of [...rows, ...own]) await this.send(keyOf(row));
      } catch (error) {
        this.rows.unshift(...rows);
        throw error;
      }
      await consumer.commit([...rows, ...own]);
    });
    this.storing = stored.catch(() => {});
    return stored;
  }

  /** @param {string | null} key @param {string | Buffer} value */
  async send(key, value = 'done') {
    if (SENDS === 'buffered') await this.producer.sendBuffered(`${TOPIC}.out`, value, { key });
    else if (SENDS === 'waited') await (await this.client.send(`${TOPIC}.out`, value, { key })).result();
    else await this.client.send(`${TOPIC}.out`, value, { key });
  }
}

/** @param {Consumer} consumer */
function pause(consumer) {
  const partitions = consumer.assignment;
  consumer.pause(partitions);
  resumptions.push(() => consumer.resume(partitions));
}

async function main() {
  createInterface({ input: process.stdin })
    .on('line', () => {
      for (const resume of resumptions.splice(0)) resume();
    })
    .on('close', () => {
      isStopped = true;
      reader?.stop();
    });
  while (!isStopped) await new Member().run();
}

main();
