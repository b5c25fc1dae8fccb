// SPDX-License-Identifier: Apache-2.0
// The survey's tasks with Almadia's Node client.
const assert = require('node:assert');
const { Client } = require('almadia');
const { name, options, count, each, recordAt, measured } = require('./task.js');

const { input, output, group } = options;
const client = new Client(options.servers, { ca: options.ca });

async function produce() {
  const producer = client.producer({ compression: options.codec ? 'gzip' : 'none' });
  await producer.send(output, recordAt(0).value, { key: recordAt(0).key });
  await measured(async () => {
    for (let number = 0; number < count; number++) {
      const { key, value, headers } = recordAt(number);
      await (name === 'wait' ? producer.send(output, value, { key, headers }) : producer.sendBuffered(output, value, { key, headers }));
    }
    await producer.flush();
  });
}

async function consume() {
  const join = async () => (await client.consumer(group, input))[Symbol.asyncIterator]();
  const joined = name === 'follow' ? await join() : undefined;
  await joined?.next();
  await measured(async () => {
    const records = joined ?? (await join());
    for (let left = count; left > 0; left--) {
      const { done, value: record } = await records.next();
      assert(!done && record.value && (!options.headers || record.headers));
    }
  });
}

function transact() {
  return measured(async () => {
    for (let sent = 0; sent < count; sent += each) {
      await client.transaction(
        async (transaction) => {
          for (let number = 0; number < each; number++) {
            const { key, value, partition } = recordAt(number);
            await transaction.send(output, value, { key, partition });
          }
        },
        { timeoutMs: 600_000 },
      );
    }
  });
}

function work() {
  let left = count;
  const handle = () => {
    if (--left === 0) worker.stop();
  };
  const worker = client.worker(group, input, handle, { concurrency: Number(options.threads) });
  return measured(() => worker.run());
}

function get() {
  return measured(async () => {
    for (let number = 0; number < count; number++) assert(await client.getLatest(input, `key-${(number * 7919) % Number(options.keys)}`));
  });
}

/** @type {Record<string, () => Promise<void>>} */
const tasks = { produce, wait: produce, consume, follow: consume, transact, work, get };
client
  .getTopic(input ?? output)
  .then(tasks[name])
  .then(() => client.close());
