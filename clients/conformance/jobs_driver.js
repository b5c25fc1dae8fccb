// SPDX-License-Identifier: Apache-2.0
// The verbs of jobs.py with the Node package.
const { existsSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { AlmadiaError, Client } = require('almadia');

const { JOBS_TIMEOUT } = process.env;
const connect = () => new Client(undefined, { timeoutMs: JOBS_TIMEOUT ? 1000 * Number(JOBS_TIMEOUT) : undefined });
const client = connect();

/** @param {number} count */
const range = (count) => [...Array(count).keys()];

/** @param {unknown} error */
function known(error) {
  if (error instanceof AlmadiaError) return error;
  throw error;
}

/** @param {Promise<unknown>} sent */
function resultOf(sent) {
  return sent.then(
    () => 'stored',
    (error) => `${known(error).reason} ${error.outcome}`,
  );
}

/** @type {Record<string, (prefix: string) => Promise<void>>} */
const PARTS = {
  async ids(prefix) {
    for (const values of ['abacb', 'ad']) {
      const producer = client.producer();
      const sent = [...values].map((value) => producer.sendBuffered(`${prefix}-ids`, value, value === 'c' ? {} : { recordId: value }));
      for (const [at, delivery] of (await Promise.all(sent)).entries()) {
        const { partition, offset, isDuplicate } = await delivery.result();
        console.log(`ids ${values[at]} ${partition} ${offset} ${isDuplicate ? 'duplicate' : 'new'}`);
      }
    }
    for await (const { value, recordId } of await client.reader(`${prefix}-ids`, { untilEnd: true }))
      console.log(`read ${value} ${recordId ?? '-'}`);
    const producer = client.producer();
    for (const value of 'xy') await producer.sendBuffered(`${prefix}-plain`, value, { recordId: value });
    await producer.flush();
  },

  async delay(prefix) {
    const producer = client.producer();
    /** @type {[string, string, import('almadia').SendOptions][]} */
    const sends = [
      ['soon', 'later', { delayMs: 600_000 }],
      ['fixed', 'later', { deliverAt: new Date(Date.now() + 1_200_000) }],
      ['late', 'later', { delayMs: 7_200_000 }],
      ['unheard', 'plain', { delayMs: 600_000 }],
      ['seconds', 'later', { headers: { 'almadia-deliver-at': '1700000000' } }],
    ];
    for (const [value, topic, options] of sends)
      console.log(`delay ${value} ${await resultOf(producer.send(`${prefix}-${topic}`, value, options))}`);
  },

  async bad(prefix) {
    const producer = client.producer();
    const names = ['good-0', 'long-id', 'good-1', 'no-key', 'good-2', 'large', 'good-3'];
    const results = names.map((name) => {
      const options = { key: name === 'no-key' ? null : 'k', recordId: name === 'long-id' ? 'x'.repeat(200) : null };
      return resultOf(producer.send(`${prefix}-compact`, name === 'large' ? 'x'.repeat(200_000) : name, options));
    });
    for (const [at, name] of names.entries()) console.log(`bad ${name} ${await results[at]}`);
  },

  async recreate(prefix) {
    const [producer, topic] = [client.producer(), `${prefix}-again`];
    await producer.send(topic, 'before');
    await client.deleteTopic(topic);
    await client.createTopic(topic);
    console.log(`recreate ${await resultOf(producer.send(topic, 'after'))}`);
  },

  async shared(prefix) {
    const other = connect();
    await Promise.all(
      range(4).map(async (task) => {
        for (const at of range(25)) await other.sendBuffered(`${prefix}-shared`, String(25 * task + at));
      }),
    );
    await other.close();
  },

  async exit(prefix) {
    const other = connect();
    const producer = other.producer();
    for (const number of range(100)) await producer.sendBuffered(`${prefix}-exit`, String(number));
    await other.producer().sendBuffered(`${prefix}-compact`, 'unseen');
  },
};

/** @type {Record<string, (job: import('almadia').Job) => unknown>} */
const JOBS = {
  ok() {},
  slow: () => sleep(600),
  crash: () => sleep(300).then(() => process.exit(9)),
  postpone: (job) => existsSync(`${job.group}.go`) || job.postpone({ delayMs: 200 }),
  fail: () => Promise.reject(new Error('outer', { cause: new Error('inner') })),
  garbled: () => Promise.reject(new Error(`\ud800${'\u00e9'.repeat(5000)}`)),
  hang: ({ signal }) => sleep(3_600_000, undefined, { signal }),
  deaf: () => new Promise(() => {}),
};

/** @type {Record<string, (...words: string[]) => Promise<void>>} */
const VERBS = {
  async send(prefix, ...parts) {
    for (const part of parts) await PARTS[part](prefix);
  },

  async deadline(topic) {
    const [producer, start] = [client.producer(), performance.now()];
    const report = (/** @type {unknown} */ error) =>
      console.log(`deadline ${known(error).outcome} ${Math.round(performance.now() - start)}`);
    await Promise.all(range(10).map((number) => producer.send(topic, String(number)).catch(report)));
  },

  async work(group, ...words) {
    const given = new Map(words.map((word) => [word.split('=')[0], Number(word.split('=')[1])]));
    const millisecondsOf = (/** @type {string} */ name) => (given.has(name) ? 1000 * Number(given.get(name)) : undefined);
    /** @param {import('almadia').Job} job */
    async function handle(job) {
      console.log(`begin ${job.value} ${job.deliveryCount} ${job.isLastDelivery ? 'last' : '-'} ${job.recordId ?? '-'}`);
      try {
        await JOBS[String(job.value).split('-')[0]](job);
      } finally {
        console.log(`end ${job.value}`);
      }
    }
    const worker = client.worker(group, group, handle, {
      concurrency: given.get('concurrency'),
      jobTimeoutMs: millisecondsOf('job_timeout'),
      stopTimeoutMs: millisecondsOf('stop_timeout'),
      untilEmpty: given.has('until_empty'),
    });
    process.once('SIGTERM', () => worker.stop());
    await worker.run();
  },

  async batches(topic, group, fatal) {
    const consumer = await client.consumer(group, topic);
    process.once('SIGTERM', () => consumer.stop());
    for await (const records of consumer.batches({ maxRecords: 10, maxWaitMs: 500 })) {
      const values = records.map(({ value }) => String(value));
      if (values.includes(fatal)) await sleep(1500).then(() => process.exit(9));
      console.log(`batch ${values.join(' ')}`);
    }
  },

  async manual(topic, group) {
    const consumer = await client.consumer(group, topic, { autoCommit: false });
    process.once('SIGTERM', () => consumer.stop());
    let count = 0;
    for await (const { value, recordId } of consumer) {
      console.log(`got ${value} ${recordId ?? '-'}`);
      if (++count % 10 === 0) await consumer.commit().then(() => console.log('committed'));
    }
  },
};

VERBS[process.argv[2]](...process.argv.slice(3)).finally(() => client.close());
