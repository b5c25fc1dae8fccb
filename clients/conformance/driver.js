// SPDX-License-Identifier: Apache-2.0
// The verbs of run.py with the Node package.
const { existsSync } = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const { AlmadiaError, Client } = require('almadia');

const client = new Client();
const ABORT = new Error('the work has failed');

/** @param {AsyncIterable<import('almadia').ReadRecord>} records */
async function print(records) {
  for await (const { partition, offset, value } of records) console.log(`${partition} ${offset} ${value}`);
}

/** @param {unknown} error */
function report(error) {
  if (!(error instanceof AlmadiaError)) throw error;
  console.log(error.reason, error.outcome);
}

/** @type {Record<string, (...words: string[]) => Promise<void>>} */
const VERBS = {
  async produce(topic, name, stopFile) {
    const producer = client.producer();
    for (let first = 0; first === 0 || !existsSync(stopFile); first += 300) {
      const numbers = Array.from({ length: 300 }, (_, at) => first + at);
      const sent = numbers.map((n) => producer.send(topic, `${name}-${n}`, [{ key: `k${n % 50}` }, { partition: 2 }, {}][n % 3]));
      for (const [at, { partition, offset }] of (await Promise.all(sent)).entries())
        console.log(`${partition} ${offset} ${name}-${first + at}`);
      await sleep(200);
    }
  },

  read: async (topic) => print(await client.reader(topic)),

  async consume(topic, group) {
    const consumer = await client.consumer(group, topic);
    process.once('SIGTERM', () => consumer.stop());
    await print(consumer);
  },

  async process(source, target) {
    const consumer = await client.consumer(target, source, { exactlyOnce: true });
    for await (const { key, value } of consumer) await consumer.send(target, value, { key });
  },

  async transact(first, second) {
    for (let turn = 0; ; turn++) {
      const committed = client.transaction(
        async (transaction) => {
          const number = Number(transaction.note);
          for (const topic of [first, second]) await transaction.send(topic, String(number));
          transaction.note = String(number + 1);
          if (turn % 4 === 3) throw ABORT;
          return number;
        },
        { producerId: first },
      );
      await committed.then(console.log, (error) => error === ABORT || Promise.reject(error));
      await sleep(50);
    }
  },

  async work(source, target) {
    /** @param {import('almadia').Job} job */
    async function handle(job) {
      const number = Number(job.value);
      if (number % 5 === 0 && job.deliveryCount === 1) throw ABORT;
      if (number % 2) console.log(String(number));
      else await client.transaction((transaction) => Promise.all([transaction.accept(job), transaction.send(target, job.value)]));
    }
    const worker = client.worker(target, source, handle, { concurrency: 4 });
    process.once('SIGTERM', () => worker.stop());
    await worker.run();
  },

  async basics(topic) {
    await client.createTopic(topic, { partitions: 2, compacted: true });
    console.log('partitions', (await client.updateTopic(topic, { partitions: 3 })).partitions);
    console.log('listed', (await client.listTopics()).filter((each) => each.topic === topic).length);
    const producer = client.producer();
    for (const [at, value] of ['old', 'größe', 'gone', null, ''].entries()) await producer.send(topic, value, { key: 'aabb'.charAt(at) });
    for (const key of ['a', 'b', '']) {
      const record = await client.getLatest(topic, key);
      console.log('latest', record ? `[${record.value}]` : 'none');
    }
    await client.createTopic(topic).catch(report);
    await producer.send(topic, 'no key').catch(report);
    await client.deleteTopic(topic);
    await client.getTopic(topic).catch(report);
  },
};

VERBS[process.argv[2]](...process.argv.slice(3)).finally(() => client.close());
