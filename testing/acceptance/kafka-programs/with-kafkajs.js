// SPDX-License-Identifier: Apache-2.0
// A producer and a group member with kafkajs. kafka_libraries.py describes the arguments and the output.
const { CompressionTypes, Kafka, Partitioners } = require("../../../tools/js/node_modules/kafkajs");

const [bootstrap, topic, role, ...range] = process.argv.slice(2);
const kafka = new Kafka({ brokers: bootstrap.split(",") });
const BATCH_RECORDS = 100;

async function write() {
  const [first, end] = range.map(Number);
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (let next = first; next < end; next += BATCH_RECORDS) {
    const values = Array.from({ length: Math.min(BATCH_RECORDS, end - next) }, (_, place) => String(next + place));
    await producer.send({ topic, compression: CompressionTypes.GZIP, messages: values.map((value) => ({ key: value, value })) });
  }
  await producer.disconnect();
}

async function read() {
  const consumer = kafka.consumer({ groupId: topic, sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 500 });
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => console.log(["assigned", ...(payload.memberAssignment[topic] ?? [])].join(" ")));
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
    for (const { partition, offset } of payload.topics[0].partitions) console.log(`committed ${partition} ${offset}`);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      console.log(`read ${partition} ${message.offset} ${message.value}`);
      if (Number(message.value) >= Number(range[0])) await new Promise(() => {});
    },
  });
}

void (role === "write" ? write() : read());
