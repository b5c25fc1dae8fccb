// SPDX-License-Identifier: Apache-2.0
// The edges of the package, against a real broker. clients/conformance has the failovers.
const assert = require('node:assert/strict');
const { randomBytes, randomUUID } = require('node:crypto');
const { after, before, test } = require('node:test');
const { Client, ConflictError, DataLossError, InvalidRequestError, UnavailableError } = require('almadia');
const pb = require('almadia/v1');
const { closedPort, sharedBroker } = require('./support');

let broker;
let client;
before(async () => {
  broker = await sharedBroker();
  client = new Client(broker.server, { logger: { warn() {} } });
});
after(() => client.close().finally(broker.stop));

const range = (count) => [...Array(count).keys()];

async function fill(topic, count, options) {
  const producer = client.producer();
  for (const number of range(count)) await producer.sendBuffered(topic, String(number), options);
  await producer.close();
}

async function all(topic, options) {
  const records = [];
  for await (const record of await client.reader(topic, { untilEnd: true, ...options })) records.push(record);
  return records;
}

const numbers = async (topic, options) => (await all(topic, options)).map((record) => Number(record.value));

async function first(source) {
  for await (const record of await source) return record;
}

test('null, empty and binary come back as they were sent', async () => {
  const empty = Buffer.alloc(0);
  const headers = Object.entries({ a: null, b: empty, ü: Buffer.of(255) });
  const producer = client.producer({ compression: 'gzip' });
  await producer.send('odd', null, { partition: 0 });
  await producer.send('odd', '', { key: '', partition: 0, headers, timestampMs: 7 });
  await producer.close();
  const [plain, full] = await all('odd');
  assert.deepEqual([plain.key, plain.value, plain.headers], [null, null, []]);
  assert.deepEqual([full.key, full.value, full.headers, full.timestampMs], [empty, empty, headers, 7]);
});

test('a record that is too large is refused alone', async () => {
  await client.createTopic('small', { config: { maxBatchBytes: 2048n } });
  await assert.rejects(client.producer().send('small', Buffer.alloc(3000)), { reason: 'RECORD_TOO_LARGE', outcome: 'NOT_APPLIED' });
  await fill('small', 2000);
  assert.deepEqual(await numbers('small'), range(2000));
});

test('sends that nobody awaits keep their order beyond the buffer', async () => {
  const producer = client.producer();
  for (const number of range(500)) void producer.send('ordered', String(number).padEnd(100_000));
  await producer.close();
  assert.deepEqual(await numbers('ordered'), range(500));
});

test('the largest record is written and read', async () => {
  await client.createTopic('large', { config: { maxBatchBytes: 10n << 20n } });
  const value = randomBytes((10 << 20) - 100);
  await (await client.producer().send('large', value)).result();
  assert.ok((await first(client.consumer('large', 'large'))).value.equals(value));
});

test('a failure that nobody waits for is thrown at the end', async () => {
  await client.createTopic('keyed', { compacted: true });
  await assert.rejects(
    fill('keyed', 1),
    (error) => error instanceof InvalidRequestError && error.reason === 'KEY_REQUIRED' && error.advice !== '',
  );
});

test('a producer goes on after a partition has forgotten it', async () => {
  await client.createTopic('busy', { partitions: 2 });
  const producer = client.producer();
  const send = async (start) => {
    for (const n of range(40))
      await producer.sendBuffered('busy', String(start + n), n % 2 ? { key: String(n) } : { partition: (n >> 1) % 2 });
    await producer.flush();
  };
  await send(0);
  for (const _ of range(1001))
    await client.call(
      pb.ProducerServiceService.openProducer,
      pb.OpenProducerRequest.create({ topic: 'busy', producerId: `~${randomUUID()}`, partitions: [0] }),
    );
  await send(40);
  await send(80);
  assert.deepEqual(
    (await numbers('busy')).sort((a, b) => a - b),
    range(120),
  );
});

test('a reader starts where it is told', async () => {
  await fill('times', 3, { timestampMs: 1000 });
  const later = await client.reader('times', { start: 'latest' });
  await fill('times', 1, { timestampMs: 5000 });
  assert.equal((await first(later)).offset, 3);
  assert.deepEqual(await numbers('times', { start: new Map([[0, 2]]) }), [2, 0]);
  assert.deepEqual(await numbers('times', { start: new Date(2000) }), [0]);
  assert.deepEqual(await numbers('times', { start: 'latest' }), []);
});

test('removed records are an error unless they may be skipped', async () => {
  await fill('trimmed', 3);
  await client.call(pb.TopicServiceService.trimPartition, pb.TrimPartitionRequest.create({ topic: 'trimmed', beforeOffset: 3n }));
  await fill('trimmed', 1);
  await assert.rejects(all('trimmed', { start: new Map([[0, 1]]) }), DataLossError);
  assert.deepEqual(await numbers('trimmed', { start: new Map([[0, 1]]), skipLost: true }), [0]);
});

test('the record at which a loop is left comes again, unless it was committed', async () => {
  await fill('work', 10);
  const told = [];
  const listeners = { onAssign: () => told.push('assigned'), onRevoke: () => told.push('revoked') };
  for await (const record of await client.consumer('work', 'work', listeners)) if (record.offset === 4) break;
  assert.deepEqual(told, ['assigned', 'revoked']);
  const consumer = await client.consumer('work', 'work');
  for await (const record of consumer) {
    assert.equal(record.offset, 4);
    await consumer.commit();
    break;
  }
  await assert.rejects(consumer.commit(), /inside the loop/);
  assert.equal((await first(client.consumer('work', 'work'))).offset, 5);
});

test('results of a failed record are never committed', async () => {
  await fill('in', 10);
  for (const failsAt of [4, -1]) {
    const consumer = await client.consumer('copy', 'in', { exactlyOnce: true });
    for await (const record of consumer) {
      await consumer.send('out', record.value);
      if (record.offset === failsAt) break;
      if (record.offset === 9) consumer.stop();
    }
  }
  assert.deepEqual(await numbers('out'), range(10));
});

test('a transaction is cut into batches that the topic takes', async () => {
  await client.createTopic('staged', { config: { maxBatchBytes: 100_000n } });
  await client.transaction((transaction) =>
    Promise.all(range(3000).map((number) => transaction.send('staged', String(number).padEnd(1000)))),
  );
  assert.deepEqual(await numbers('staged'), range(3000));
});

test('a transaction stages one batch for each named partition', async () => {
  await client.createTopic('named', { partitions: 3 });
  const { receipts } = await client.transaction(async (transaction) => {
    for (const number of range(30)) {
      await transaction.send('named', String(number), { partition: number % 3 });
      await transaction.send('routed', String(number), { key: 'k' });
    }
    return transaction.staging;
  });
  assert.equal(receipts.length, 4);
  assert.deepEqual(
    (await all('named')).sort((a, b) => a.partition - b.partition).map(({ value }) => Number(value)),
    range(30).sort((a, b) => (a % 3) - (b % 3)),
  );
});

test('each write of a transaction has a deadline of its own, and so has the commit', async (context) => {
  await client.createTopic('wide', { partitions: 3 });
  const deadline = await client.transaction(async (transaction) => {
    for (const partition of range(3)) await transaction.send('wide', '', { partition });
    return context.mock.method(transaction.staging.connection, 'deadline');
  });
  assert.ok(deadline.mock.callCount() >= 4);
});

test('named and routed records of a transaction keep their order', async () => {
  await client.createTopic('mixed', { partitions: 1 });
  await client.transaction(async (transaction) => {
    for (const [number, partition] of [0, undefined, 0, 0, undefined, undefined, 0].entries())
      await transaction.send('mixed', String(number), { key: 'k', partition });
  });
  assert.deepEqual(await numbers('mixed'), range(7));
});

test('a fenced instance stays fenced', async () => {
  const options = { producerId: 'import' };
  await client.transaction((transaction) => Object.assign(transaction, { note: '1' }), options);
  const newer = new Client(broker.server);
  assert.equal(await newer.transaction((transaction) => transaction.note, options), '1');
  await newer.close();
  for (const _ of range(2))
    await assert.rejects(
      client.transaction((transaction) => transaction.send('late', ''), options),
      ConflictError,
    );
});

test('closing a client ends the loops that wait', async () => {
  const other = new Client(broker.server);
  const waiting = first(await other.consumer('idle', 'idle'));
  await other.close();
  assert.equal(await waiting, undefined);
});

test('nothing was applied where nobody listens', async () => {
  const lonely = new Client(await closedPort(), { timeoutMs: 1000, logger: { warn() {} } });
  for (const attempt of [
    () => lonely.producer().send('t', ''),
    () => lonely.consumer('g', 't', { idleTimeoutMs: 1 }),
    () => lonely.getTopic('t'),
  ])
    await assert.rejects(attempt, (error) => error instanceof UnavailableError && error.outcome === 'NOT_APPLIED');
  await lonely.close();
});

test('a malformed token is not shown', async () => {
  const refused = await new Client(broker.server, { tls: true, token: 'top\nsecret' }).listTopics().catch(String);
  assert.match(refused, /^TypeError: the token is empty/);
});

test('a token above 64 KiB is refused before it is sent', async () => {
  const refused = await new Client(broker.server, { tls: true, token: 'x'.repeat(65_537) }).listTopics().catch(String);
  assert.match(refused, /^TypeError: the token has more than 65536 characters/);
});

test('a token is never sent without TLS', () => {
  assert.throws(() => new Client('localhost', { token: 'secret' }), /needs TLS/);
});
