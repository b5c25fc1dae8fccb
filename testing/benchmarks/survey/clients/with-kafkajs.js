// SPDX-License-Identifier: Apache-2.0
// The survey's tasks with kafkajs. Its producer is idempotent, as Almadia's is.
const assert = require('node:assert');
const { readFileSync } = require('node:fs');
const { CompressionTypes, Kafka, logLevel, Partitioners } = require('../../../../tools/js/node_modules/kafkajs');
const { name, options, count, each, recordAt, measured } = require('./task.js');

// kafkajs batches only the records of one call.
const CALL_BYTES = 400_000;
const { input, output: topic, group } = options;
const kafka = new Kafka({
  brokers: [options.servers],
  ssl: options.ca ? { ca: readFileSync(options.ca) } : false,
  logLevel: logLevel.ERROR,
  // Standard output belongs to the survey.
  logCreator: () => (entry) => console.error(entry.log),
});
const settings = { idempotent: true, createPartitioner: Partitioners.DefaultPartitioner };

/** @type {(first: number, length: number) => ReturnType<typeof recordAt>[]} */
const recordsFrom = (first, length) => Array.from({ length }, (_, at) => recordAt(first + at));

async function produce() {
  const producer = kafka.producer(settings);
  const compression = options.codec ? CompressionTypes.GZIP : CompressionTypes.None;
  const step = name === 'wait' ? 1 : Math.ceil(CALL_BYTES / recordAt(0).value.length);
  await producer.connect();
  await producer.send({ topic, messages: recordsFrom(0, 1) });
  await measured(async () => {
    for (let sent = 0; sent < count; sent += step)
      await producer.send({ topic, compression, messages: recordsFrom(sent, Math.min(step, count - sent)) });
  });
  await producer.disconnect();
}

async function consume() {
  const consumer = kafka.consumer({ groupId: group });
  const [first, last] = [Promise.withResolvers(), Promise.withResolvers()];
  let left = name === 'follow' ? count + 1 : count;
  const join = () =>
    consumer.run({
      eachMessage: async ({ message }) => {
        assert(message.value && (!options.headers || message.headers));
        if (--left === count) first.resolve(undefined);
        if (left === 0) last.resolve(undefined);
      },
    });
  await consumer.subscribe({ topic: input, fromBeginning: true });
  if (name === 'follow') await Promise.all([join(), first.promise]);
  await measured(() => Promise.all([name === 'follow' || join(), last.promise]));
  // To disconnect, it would wait five seconds for its last fetch.
  process.exit(0);
}

async function transact() {
  const producer = kafka.producer({ ...settings, transactionalId: group });
  await producer.connect();
  await measured(async () => {
    for (let sent = 0; sent < count; sent += each) {
      const transaction = await producer.transaction();
      await transaction.send({ topic, messages: recordsFrom(0, each) });
      await transaction.commit();
    }
  });
  await producer.disconnect();
}

/** @type {Record<string, () => Promise<void>>} */
const tasks = { produce, wait: produce, consume, follow: consume, transact };
tasks[name]();
