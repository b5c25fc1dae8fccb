// SPDX-License-Identifier: Apache-2.0
// A transactional producer and a group member with @platformatic/kafka. The first argument is the library's file.
const { brokers, topic, forEachStep } = require("./steps.js");

async function main() {
  const { Consumer, FetchIsolationLevels, Producer, stringDeserializers, stringSerializers } = await import(process.argv[2]);
  // The default of three retries does not outlast an election.
  const client = { clientId: topic, bootstrapBrokers: brokers, retries: 100 };
  /** @param {string} transactionalId */
  const newProducer = (transactionalId) => new Producer({ ...client, transactionalId, idempotent: true, serializers: stringSerializers });
  const committer = newProducer(topic);
  const consumer = new Consumer({ ...client, groupId: topic, deserializers: stringDeserializers });
  const stream = await consumer.consume({ topics: [topic], mode: "earliest", isolationLevel: FetchIsolationLevels.READ_COMMITTED });
  void forEachStep(async (messages) => {
    // In one response, this consumer hides only the last aborted transaction of each producer. So no producer aborts twice.
    const producer = messages[0].value === "aborted" ? newProducer(`aborts-${messages[0].key}`) : committer;
    const transaction = await producer.beginTransaction();
    await transaction.send({ messages });
    return transaction;
  });
  for await (const { partition, offset, value } of stream) console.log(`read ${partition} ${offset} ${value}`);
}

void main();
