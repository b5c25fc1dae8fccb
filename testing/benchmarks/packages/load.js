// SPDX-License-Identifier: Apache-2.0
// CLIENT SERVERS TOPIC RECORDS BYTES: produces records with 10,000 keys, reads them in a group, and prints both rates.
const { randomBytes } = require('node:crypto');

const [client, servers, topic] = process.argv.slice(2);
const [count, bytes] = process.argv.slice(5).map(Number);
const value = randomBytes(bytes);
const KEYS = Array.from({ length: 10_000 }, (_, number) => Buffer.from(`customer-${number}`));
/** @type {number[]} before and after the writes, at the first record that is read, and after the last */
const times = [];
const mark = () => times.push(performance.now() / 1000);

async function almadia() {
  const connected = new (require('almadia').Client)(servers);
  const producer = connected.producer();
  await producer.send(topic, value, { key: KEYS[0] });
  mark();
  for (let number = 0; number < count; number++) await producer.sendBuffered(topic, value, { key: KEYS[number % 10_000] });
  await producer.flush();
  mark();
  let read = 0;
  for await (const _ of await connected.consumer(topic, topic)) if (read++ % count === 0 && mark() === 4) break;
  await connected.close();
}

/** kafkajs has no batching of its own, so this sends 2,000 records at a time. */
async function kafkajs() {
  const { Kafka, logLevel, Partitioners } = require('../../../tools/js/node_modules/kafkajs');
  const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR });
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages: [{ key: KEYS[0], value }] });
  mark();
  for (let first = 0; first < count; first += 2000)
    await producer.send({ topic, messages: Array.from({ length: 2000 }, (_, at) => ({ key: KEYS[(first + at) % 10_000], value })) });
  mark();
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic, fromBeginning: true });
  let read = 0;
  await new Promise((done) =>
    consumer.run({
      eachBatch: async ({ batch }) => {
        for (const _ of batch.messages) if (read++ % count === 0 && mark() === 4) done(undefined);
      },
    }),
  );
  await Promise.all([consumer.disconnect(), producer.disconnect()]);
}

(client === 'node' ? almadia : kafkajs)().then(() => console.log(`${count / (times[1] - times[0])} ${count / (times[3] - times[2])}`));
