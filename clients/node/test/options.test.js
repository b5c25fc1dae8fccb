// SPDX-License-Identifier: Apache-2.0
// What plain JavaScript can get wrong, and what programs do with results.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { after, before } = require('node:test');
const { promisify } = require('node:util');
const { Client } = require('almadia');
const pb = require('almadia/v1');
const { clientFor, closedPort, sharedBroker, test } = require('./support');

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

test('an unknown option is refused with the nearest known one', async (context) => {
  const client = clientFor(context, broker.server);
  const consumer = await client.consumer('options', 'options');
  const attempts = [
    ['timeoutMs', () => new Client(broker.server, { timeout: 1 })],
    ['compression', () => client.producer({ compress: 'gzip' })],
    ['delayMs', () => client.send('t', '', { delay: 1 })],
    ['recordId', () => client.transaction((transaction) => transaction.send('t', '', { id: '1' }))],
    ['producerId', () => client.transaction(String, { producer: '1' })],
    ['untilEnd', () => client.reader('t', { toEnd: true })],
    ['autoCommit', () => client.consumer('g', 't', { enableAutoCommit: false })],
    ['maxWaitMs', () => consumer.batches({ maxWait: 1 }).next()],
    ['jobTimeoutMs', () => client.worker('g', 't', String, { jobTimeout: 1 })],
    ['maxRecords', () => client.queue('g', 't').receive({ records: 1 })],
    ['delayMs', () => client.queue('g', 't').release({ lease: '' }, { delay: 1 })],
    ['delayMs', () => client.queue('g', 't').postpone({ lease: '' }, { delay: 1 })],
    ['partitions', () => client.createTopic('t', { numPartitions: 6 })],
    ['retentionTimeMs', () => client.createTopic('t', { config: { retentionMs: -1 } })],
    ['config.dedupWindowMs', () => client.updateTopic('t', { dedupWindowMs: 1000n })],
    ['config.deadLetterTopic', () => client.createQueueGroup('g', 't', { deadLetterTopic: 'd' })],
    ['config.paused', () => client.updateQueueGroup('g', { paused: true })],
  ];
  for (const [nearest, attempt] of attempts)
    await assert.rejects(async () => attempt(), { name: 'TypeError', message: new RegExp(`the nearest is ${nearest}\\.`) });
});

test('a value that would have no effect, or a wrong one, is refused', async (context) => {
  const client = clientFor(context, broker.server);
  const attempts = [
    [/servers first/, () => new Client({ servers: broker.server })],
    [/token must be a string or a function$/, () => new Client(broker.server, { token: ['secret'] })],
    [/'none' or 'gzip'/, () => client.producer({ compression: 'zstd' })],
    [/value is undefined/, () => client.send('t', undefined, { key: 'k' })],
    [/header a is undefined/, () => client.send('t', '', { headers: { a: undefined } })],
    [/plain object/, () => client.send('t', '', { headers: new Map([['a', 'b']]) })],
    [/topic must be a string/, () => client.send({ topic: 't' }, '')],
    [/valid Date/, () => client.send('t', '', { deliverAt: Date.now() })],
    [/not both/, () => client.send('t', '', { deliverAt: new Date(), delayMs: 1 })],
    [/delayMs must be/, () => client.send('t', '', { delayMs: '60' })],
    [/delayMs must be/, () => client.queue('g', 't').postpone({ lease: '' }, {})],
    [/true or false/, () => client.consumer('g', 't', { autoCommit: 'false' })],
    [/leave out autoCommit/, () => client.consumer('g', 't', { autoCommit: false, exactlyOnce: true })],
    [/stallLimitMs must be/, () => client.consumer('g', 't', { stallLimitMs: -1 })],
    [/paused cannot be/, () => client.updateQueueGroup('g', { config: { paused: 'false' } })],
    [/retentionTimeMs cannot be/, () => client.createTopic('t', { config: { retentionTimeMs: '7d' } })],
    [/is undefined/, () => client.updateTopic('t', { config: { retentionTimeMs: undefined } })],
    [/TypeError/, () => client.call(pb.ConsumerServiceService.resolveOffsets, { topic: 't' })],
  ];
  for (const [message, attempt] of attempts) await assert.rejects(async () => attempt(), message);
});

test('existOk names the settings that differ', async (context) => {
  const client = clientFor(context, broker.server);
  const topic = { partitions: 2, compacted: false, existOk: true, config: { retentionTimeMs: 3_600_000 } };
  for (const name of ['kept', 'kept', 'kept.dead', 'more']) await client.createTopic(name, topic);
  for (const _ of 'ab') await client.createQueueGroup('kept', 'kept', { existOk: true, config: { leaseMs: 5000 } });
  await client.createTopic('kept', { existOk: true });
  assert.deepEqual(client.warnings, []);
  await client.createTopic('kept', { ...topic, partitions: 3, config: { dedupWindowMs: 1000n } });
  await client.createQueueGroup('kept', ['kept', 'more'], { existOk: true, config: { leaseMs: 5000, deadLetterTopic: 'kept.dead' } });
  assert.match(client.warnings[0], /but partitions is 2 in place of 3, dedupWindowMs is 0n in place of 1000n\. Use updateTopic$/);
  assert.match(client.warnings[1], /but deadLetterTopic is \S+ in place of 'kept.dead', it lacks the topic 'more'\. Use updateQueueGroup$/);
});

test('all that the package returns can be written as JSON', async (context) => {
  const client = clientFor(context, broker.server);
  const [topic, group] = [await client.createTopic('json'), await client.createQueueGroup('json', 'json')];
  const delivery = await client.send('json', 'x', { timestampMs: 1 });
  const things = [
    client,
    group,
    await client.sendBuffered('json-buffered', 'y'),
    client.producer(),
    delivery,
    JSON.stringify(delivery),
    await delivery.result(),
    await client.listTopics(),
  ];
  things.push(await client.listQueueGroups(), await client.consumer('json-readers', 'json'), await client.reader('json'));
  const worker = client.worker('json', 'json', (job) => things.push(job), { untilEmpty: true });
  await worker.run();
  things.push(
    worker,
    client.queue('json', 'json'),
    await client.transaction((each) => each),
    await client.getTopic('none').catch((each) => each),
  );
  things.push(await client.call(pb.ConsumerServiceService.fetch, pb.FetchRequest.create({ topic: 'json', position: { earliest: {} } })));
  JSON.stringify(things);
  assert.equal(JSON.parse(JSON.stringify(topic.config)).retentionTimeMs, String(topic.config.retentionTimeMs));
  assert.equal(JSON.parse(JSON.stringify(await client.getQueueGroup('json'))).queues[0].stats.accepted, '1');
});

test('an ES module imports all entries, and reaches a loopback address beside a proxy', async () => {
  const program = `import { Client } from 'almadia'; import { startBroker } from 'almadia/testing'; import { Compaction } from 'almadia/v1';
    await new Client(process.argv[1], { timeoutMs: 20_000 }).listTopics(); console.log(typeof startBroker, Compaction.COMPACTION_ON);`;
  const env = { PATH: process.env.PATH, http_proxy: `http://${await closedPort()}` };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program, broker.server], {
    cwd: __dirname,
    env,
  });
  assert.equal(stdout, 'function 2\n');
});
