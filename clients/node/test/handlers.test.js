// SPDX-License-Identifier: Apache-2.0
// What counts as finished: failed handlers, commits of records, seeks, and the life of a consumer.
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const { after, before } = require('node:test');
const pb = require('almadia/v1');
const { clientFor, closedPort, committedOf, fakeServer, fill, range, sharedBroker, test } = require('./support');

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

let tests = 0;

/** `name` is a group and a topic, with so many records in each partition. */
async function prepare(context, count, partitions = 1) {
  const [client, name] = [clientFor(context, broker.server), `handlers-${++tests}`];
  await client.createTopic(name, { partitions });
  for (const partition of range(partitions)) await fill(client, name, range(count), { partition });
  return { client, name, committed: () => committedOf(client, name) };
}

test('a failed record comes again, while its member is stalled and the other partitions go on', async (context) => {
  const { client, name, committed } = await prepare(context, 3, 2);
  const consumer = await client.consumer(name, name);
  const stateOf = async () => (await client.call(pb.GroupServiceService.getGroup, pb.GetGroupRequest.create({ group: name }))).group;
  const done = [];
  let isBroken = true;
  const running = consumer.run(({ partition, offset }) => {
    if (isBroken && partition === 0 && offset === 1) throw new Error('the database is away');
    if (partition === 0 && done.push(offset) === 4) consumer.stop();
  });
  await client.warned(/The handler has failed at offset 1 of .*\/0 .*failure 5.*the database is away/);
  await fill(client, name, ['later'], { partition: 0 });
  while ((await stateOf()).members[0].state !== pb.MemberState.MEMBER_STATE_STALLED || (await committed()).join() !== '1,3');
  assert.deepEqual(consumer.stoppedPartitions(), [{ topic: name, partition: 0 }]);
  isBroken = false;
  consumer.resume();
  assert.deepEqual(consumer.stoppedPartitions(), []);
  await running;
  assert.deepEqual([done, await committed()], [range(4), [4, 3]]);
});

test('a seek skips a record that always fails, and is committed without a later record', async (context) => {
  const { client, name, committed } = await prepare(context, 1);
  const consumer = await client.consumer(name, name);
  const running = consumer.run(() => assert.fail('a bad record'));
  await client.warned(/a bad record/);
  await consumer.seek(consumer.stoppedPartitions()[0], 1);
  await Promise.all([consumer.close(), running]);
  assert.deepEqual(await committed(), [1]);
});

test('a seek to the end is committed, and one beyond it is not', async (context) => {
  const { client, name, committed } = await prepare(context, 10);
  for (const [target, expected] of [
    [1000, 1],
    ['latest', 10],
  ]) {
    const consumer = await client.consumer(name, name);
    for await (const record of consumer) await consumer.seek(record, target).then(() => consumer.stop());
    assert.deepEqual(await committed(), [expected]);
  }
});

test('a seek takes back the other partitions of the batch in hand', async (context) => {
  const { client, name, committed } = await prepare(context, 5, 3);
  const consumer = await client.consumer(name, name);
  const batches = consumer.batches({ maxRecords: 15, maxWaitMs: Infinity });
  await batches.next();
  await consumer.seek({ topic: name, partition: 0 }, 2);
  await consumer.seek({ topic: name, partition: 1 }, 4);
  await consumer.commit();
  assert.deepEqual(await committed(), [2, 4, 0]);
  await fill(client, name, range(6), { partition: 0 });
  const { value: again } = await batches.next();
  const offsetsOf = (wanted) => again.filter(({ partition }) => partition === wanted).map(({ offset }) => offset);
  assert.deepEqual(range(3).map(offsetsOf), [range(11).slice(2), [4], range(5)]);
});

test('a commit of records covers no later ones of the batch', async (context) => {
  const { client, name, committed } = await prepare(context, 5);
  for (const autoCommit of [true, false]) {
    const consumer = await client.consumer(name, name, { autoCommit });
    for await (const batch of consumer.batches({ maxRecords: 3, maxWaitMs: Infinity })) {
      await assert.rejects(consumer.commit(1), /records must be a record/);
      await consumer.commit(batch[1]);
      break;
    }
  }
  assert.deepEqual(await committed(), [4]);
});

test("a handler's commit covers its own record, and nothing that another handler holds or has buffered", async (context) => {
  const { client, name, committed } = await prepare(context, 2, 2);
  const [consumer, events] = [await client.consumer(name, name, { autoCommit: false }), new EventEmitter()];
  const [held, ended] = [once(events, 'held'), once(events, 'end')];
  const commits = [];
  async function handle(record) {
    if (record.offset === 0) return;
    if (record.partition === 1) return Promise.all([ended, events.emit('held', record)]);
    const [other] = await held;
    for (const records of [undefined, [other]]) commits.push(await consumer.commit(records).then(committed));
    consumer.stop();
    events.emit('end');
  }
  await consumer.run(handle, { concurrency: 2 });
  assert.deepEqual(commits.map(String), ['2,0', '2,1']);
});

test('a commit from outside leaves out the record of a running handler', async (context) => {
  const { client, name, committed } = await prepare(context, 2);
  const [consumer, events] = [await client.consumer(name, name), new EventEmitter()];
  const running = consumer.run(({ offset }) => offset === 1 && Promise.all([once(events, 'end'), events.emit('held')]));
  await once(events, 'held');
  await consumer.commit();
  const offsets = await committed();
  await Promise.all([consumer.close(), events.emit('end'), running]);
  assert.deepEqual(offsets, [1]);
});

test('a commit in onRevoke leaves out what handlers finish during the callback', async (context) => {
  const { client, name, committed } = await prepare(context, 1, 2);
  const events = new EventEmitter();
  let handled = 0;
  async function onRevoke({ partition }) {
    if (handled > 2) return;
    await Promise.all([once(events, '4'), fill(client, name, ['a', 'b'], { partition: 1 - partition })]);
    await consumer.commit();
    events.emit('committed');
  }
  const consumer = await client.consumer(name, name, { autoCommit: false, onRevoke });
  const running = consumer.run(() => events.emit(String(++handled)), { concurrency: 2 });
  await once(events, '2');
  await Promise.all([client.consumer(name, name), once(events, 'committed')]);
  assert.deepEqual(await committed(), [1, 1]);
  await Promise.all([consumer.close(), running]);
});

test('pause, resume and seek ignore a partition that the member does not own', async (context) => {
  const { client, name } = await prepare(context, 2);
  const [consumer, moved] = [await client.consumer(name, name), { topic: name, partition: 7 }];
  for await (const record of consumer) {
    if (record.offset === 1) break;
    consumer.pause([moved, record]);
    await consumer.seek(moved, 0);
    consumer.resume([moved, record]);
    assert.throws(() => consumer.pause([0]), /partitions must be an array of records/);
  }
});

test('a dropped consumer commits what was finished, and leaves its group', async (context) => {
  const { client, name } = await prepare(context, 3);
  async function readAndDrop() {
    const consumer = await client.consumer(name, name, { onRevoke: () => consumer.stop() });
    const records = consumer[Symbol.asyncIterator]();
    for (const _ of range(2)) await records.next();
  }
  await readAndDrop();
  await client.warned(/was dropped without close/);
  for await (const { offset } of await client.consumer(name, name)) return assert.equal(offset, 1);
});

test('a consumer waits for a broker that is not up yet, and joins with its stall limit', async (context) => {
  const address = await closedPort();
  const client = clientFor(context, address, { timeoutMs: 200 });
  const joined = client.consumer('g', 't', { stallLimitMs: 5000, skipLost: true });
  await assert.rejects(client.consumer('g', 't', { idleTimeoutMs: 1 }), { name: 'UnavailableError' });
  await client.warned(/is reconnecting/);
  const [call] = await (await fakeServer(context, pb.ConsumerServiceService, ['consume'], address)).next('consume');
  const [{ open }] = await once(call, 'data');
  call.on('data', ({ leave }) => leave && call.end());
  const source = { topic: 't' };
  for (const message of [
    { opened: {} },
    { assigned: { partitionSessionId: 1n, source } },
    { dataLoss: { partitionSessionId: 1n, deletesMissed: true } },
  ])
    call.write(pb.ConsumeResponse.create(message));
  await client.warned(/compaction has removed tombstones of t\/0/);
  await (await joined).close();
  assert.equal(open.stallLimitMs, 5000n);
});

test("a client's close ends the wait for a broker", async (context) => {
  const client = clientFor(context, await closedPort());
  await Promise.all([assert.rejects(client.consumer('g', 't'), /the client is closed/), client.close()]);
});
