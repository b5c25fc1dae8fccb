// SPDX-License-Identifier: Apache-2.0
// Produces events, and reads them in a group. usage: node orders.js TOPIC < examples/data/orders.jsonl
const client = new (require('almadia').Client)();
async function main() {
  const { topic } = await client.createTopic(process.argv[2], { partitions: 6, existOk: true });
  const producer = client.producer();
  for await (const line of require('node:readline').createInterface(process.stdin)) {
    const event = JSON.parse(line);
    await producer.sendBuffered(topic, JSON.stringify(event.value), { key: event.key });
  }
  await producer.close();
  for await (const record of await client.consumer('billing', topic, { idleTimeoutMs: 3000 }))
    console.log(`${record.partition} ${record.offset} ${JSON.parse(String(record.value)).order}`);
}
main().finally(() => client.close());
