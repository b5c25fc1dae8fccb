// SPDX-License-Identifier: Apache-2.0
// Queues, against a real broker. A scripted one gives the answers that need a failover, and clients/conformance has real failovers.
const assert = require('node:assert/strict');
const { EventEmitter, on, once } = require('node:events');
const { after, before, test: untimed } = require('node:test');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { AlreadyExistsError, Client } = require('almadia');
const pb = require('almadia/v1');
const { sharedBroker } = require('./support');

const HANG_MS = 120_000;
const warnings = [];
const logger = { warn: (text) => warnings.push(text) };
let broker;
let client;
before(async () => {
  broker = await sharedBroker();
  client = new Client(broker.server, { logger });
});
after(() => client.close().finally(broker.stop));

// Each test has a group and a topic of this name, and a topic for results.
let name;
let out;
let tests = 0;
const test = (rule, body) =>
  untimed(rule, { timeout: HANG_MS }, (context) => {
    [name, out, warnings.length] = [`jobs-${++tests}`, `out-${tests}`, 0];
    return body(context);
  });

async function fill(count) {
  const producer = client.producer();
  for (let number = 0; number < count; number++) await producer.sendBuffered(name, String(number));
  await producer.close();
}

async function prepare(count, config) {
  await Promise.all([name, out].map((topic) => client.createTopic(topic)));
  await client.createQueueGroup(name, name, { config: { leaseMs: 600_000, backoffMinMs: 0, ...config } });
  await fill(count);
  return client.queue(name, name);
}

async function expectFigures(expected) {
  const [{ stats }] = (await client.getQueueGroup(name)).queues;
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((figure) => [figure, Number(stats[figure])])), expected);
}

async function results() {
  const numbers = [];
  for await (const { value } of await client.reader(out, { untilEnd: true })) numbers.push(Number(value));
  return numbers.sort();
}

/** A worker that stops after so many deliveries. */
function workerFor(jobs, handler, options, owner = client) {
  let begun = 0;
  const counted = (job) => {
    if (++begun >= jobs) worker.stop();
    return handler(job);
  };
  const worker = owner.worker(name, name, counted, options);
  return worker;
}

test('groups are managed like topics', async () => {
  await prepare(2);
  await assert.rejects(client.createQueueGroup(name, name), AlreadyExistsError);
  assert.equal((await client.createQueueGroup(name, name, { existOk: true })).queues[0].stats.backlog, 2n);
  const { queues, config } = await client.updateQueueGroup(name, { addTopics: out, removeTopics: [name], config: { paused: true } });
  assert.deepEqual([queues.map(({ topic }) => topic), config.paused, config.leaseMs], [[out], true, 600_000]);
  assert.ok((await client.listQueueGroups()).some(({ group }) => group === name));
  await client.deleteQueueGroup(name);
  await assert.rejects(client.worker(name, name, String).run(), { name: 'NotFoundError', reason: 'QUEUE_NOT_FOUND' });
});

test('each plain call has its effect', async () => {
  const queue = await prepare(6);
  const records = await queue.receive({ maxRecords: 6 });
  for (const [at, call] of ['accept', 'release', 'giveBack', 'reject', 'renew'].entries()) await queue[call](records[at]);
  await queue.release(records[5], { delayMs: 3_600_000 });
  await queue.accept(records[0]);
  await queue.accept([]);
  const again = (await queue.receive({ maxRecords: 6 })).map(({ value, deliveryCount }) => `${value}: ${deliveryCount}`);
  assert.deepEqual(again, ['1: 2', '2: 1']);
  await expectFigures({ accepted: 1, discarded: 1, leased: 3, waiting: 1 });
});

test('a late or foreign lease fails alone', async () => {
  const queue = await prepare(1100);
  await client.createQueueGroup('other', name);
  const [[late], [foreign], records] = [await queue.receive(), await client.queue('other', name).receive(), []];
  await queue.giveBack(late);
  while (records.length < 1100) records.push(...(await queue.receive({ maxRecords: 1000 })));
  await assert.rejects(queue.accept([late, foreign, ...records]), { name: 'ConflictError', reason: 'LEASE_LOST', outcome: 'NOT_APPLIED' });
  assert.deepEqual([foreign.error.reason, records.at(-1).error], ['INVALID_ARGUMENT', undefined]);
  await expectFigures({ accepted: 1100 });
});

test('wrong arguments are refused with their name', async () => {
  const queue = await prepare(1);
  const records = await queue.receive();
  await assert.rejects(queue.receive(10), /maxRecords/);
  await assert.rejects(queue.receive({ waitMs: 60_000 }), /waitMs/);
  await assert.rejects(queue.accept(records[0].lease), /record of a queue/);
  for (const options of [1000, { delayMs: -1 }, { delayMs: NaN }]) await assert.rejects(queue.release(records, options), /delayMs/);
  await assert.rejects(client.updateQueueGroup(name, { config: { dlq: out } }), /no field dlq/);
  assert.throws(() => client.worker(name, name, String, { concurrency: 0 }), /concurrency/);
  assert.throws(() => client.worker(name, name, {}), /handler/);
});

test('the end of a handler settles its job', async () => {
  await prepare(4, { deadLetterTopic: out, maxDeliveries: 2 });
  const ends = [
    () => {},
    () => Promise.reject(new Error('down')),
    (job) => job.reject('bad'),
    (job) => job.release({ delayMs: 3_600_000 }),
  ];
  await workerFor(5, (job) => ends[job.offset](job), { concurrency: 2 }).run();
  const dead = [];
  for await (const { value, headers } of await client.reader(out))
    if (dead.push(`${value} ${new Map(headers).get('__dlq.errors.message')}`) === 2) break;
  assert.match(dead.sort().join(), /^1 .*Error: down.*,2 bad$/);
  await expectFigures({ accepted: 1, waiting: 1 });
});

test('a worker leases only for its slots, and closing its client finishes them', async (context) => {
  await prepare(10);
  const [other, events] = [new Client(broker.server), new EventEmitter()];
  const [producer, mayEnd] = [other.producer(), once(events, 'end')];
  context.after(() => events.emit('end') && other.close());
  const handle = async ({ offset, value }) => {
    if (offset === 2) events.emit('full');
    await mayEnd;
    await producer.send(out, value);
  };
  const running = other.worker(name, name, handle, { concurrency: 3 }).run();
  await once(events, 'full');
  await expectFigures({ leased: 3 });
  await Promise.all([other.close(), events.emit('end'), running]);
  await expectFigures({ accepted: 3, deliveries: 3 });
});

test('a job cannot be rejected after its handler', async () => {
  await prepare(1);
  const jobs = [];
  await workerFor(1, (job) => jobs.push(job)).run();
  assert.throws(jobs[0].reject, /settled already/);
});

test('a worker reports losses and the open limit', async () => {
  const queue = await prepare(5, { maxOpen: 1 });
  await client.call(pb.TopicServiceService.trimPartition, pb.TrimPartitionRequest.create({ topic: name, beforeOffset: 5n }));
  await fill(2);
  while ((await queue.receive()).length === 0);
  await client.worker(name, name, String, { idleTimeoutMs: 0 }).run();
  assert.match(warnings.join('\n'), /^.*has lost 5 records.*\n.*\(OPEN_LIMIT\): .+$/);
});

test('a job is accepted only if its transaction commits', async () => {
  await prepare(3);
  const copy = async (job, transaction) => {
    await transaction.accept({ ...job });
    if (job.offset) await transaction.send(out, job.value);
    if (job.deliveryCount === 1) throw new Error('abort');
  };
  await workerFor(6, (job) => client.transaction((transaction) => copy(job, transaction)).catch(() => {}), { concurrency: 2 }).run();
  assert.deepEqual([await results(), warnings], [[1, 2], []]);
  await expectFigures({ accepted: 3, deliveries: 6 });
});

test('a transaction with a finished record writes nothing', async () => {
  const queue = await prepare(1);
  const records = await queue.receive();
  await queue.accept(records);
  const committed = client.transaction((transaction) => Promise.all([transaction.send(out, '1'), transaction.accept(records)]));
  await assert.rejects(committed, { reason: 'LEASE_LOST', outcome: 'NOT_APPLIED' });
  assert.deepEqual(await results(), []);
});

/** Runs a worker up to its first poll, on a server whose calls wait until the test answers them. */
async function scripted(context, handler, concurrency = 1) {
  const [server, calls] = [new grpc.Server(), new EventEmitter()];
  server.addService(pb.QueueServiceService, { receive: calls.emit.bind(calls, 'receive'), settle: calls.emit.bind(calls, 'settle') });
  const port = await promisify(server.bindAsync).call(server, '127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  const other = new Client(`127.0.0.1:${port}`, { logger });
  context.after(() => Promise.all([server.forceShutdown(), other.close()]));
  const [worker, settles] = [workerFor(concurrency, handler, { concurrency }, other), on(calls, 'settle')];
  const running = worker.run();
  const [, answerPoll] = await once(calls, 'receive');
  const lease = (names, leaseMs = 600_000) =>
    answerPoll(null, pb.ReceiveResponse.create({ records: names.map((lease) => ({ lease })), leaseMs }));
  /** Answers the next call, or breaks it if there are no results. Returns what it asked for. */
  async function settle(...results) {
    const [{ request }, answer] = (await settles.next()).value;
    answer(results.length ? null : { code: grpc.status.UNAVAILABLE }, pb.SettleResponse.create({ results }));
    return request.settlements.map(({ action, lease }) => `${pb.SettleAction[action].replace('SETTLE_ACTION_', '')} ${lease}`).join();
  }
  return { worker, running, lease, settle };
}

test('settlements share a call, and only the unanswered are repeated', async (context) => {
  const noLeader = { failure: { code: 14, reason: 'NO_LEADER', metadata: { retry_class: 'BACKOFF' } } };
  const { running, lease, settle } = await scripted(context, () => {}, 2);
  lease(['a', 'b']);
  assert.deepEqual([await settle(), await settle({}, noLeader), await settle({})], ['ACCEPT a,ACCEPT b', 'ACCEPT a,ACCEPT b', 'ACCEPT b']);
  await running;
});

test('a lease is renewed until it is lost, and the aborted job is not accepted', async (context) => {
  const lost = { failure: { code: 10, reason: 'LEASE_LOST' } };
  const { running, lease, settle } = await scripted(context, (job) => once(job.signal, 'abort', { signal: AbortSignal.timeout(HANG_MS) }));
  lease(['a'], 30);
  assert.deepEqual([await settle({}), await settle(lost)], ['RENEW a', 'RENEW a']);
  assert.ok((await settle(lost)) === 'RETURN a' || (await settle(lost)) === 'RETURN a'); // One more renewal may have waited.
  await running;
  assert.match(warnings.join('\n'), /^.*Could not renew offset 0.*LEASE_LOST.*$/);
});

test('a stopped worker gives late records back', async (context) => {
  const { worker, running, lease, settle } = await scripted(context, () => {});
  worker.stop();
  lease(['a']);
  assert.equal(await settle({}), 'RETURN a');
  await running;
});
