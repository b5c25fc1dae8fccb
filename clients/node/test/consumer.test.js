// SPDX-License-Identifier: Apache-2.0
// Batches, commits by hand and outages.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { connect, createServer } = require('node:net');
const { after, before } = require('node:test');
const { ConsumeResponse, ConsumerServiceService } = require('almadia/v1');
const { clientFor, fakeServer, fill, range, sharedBroker, test, valuesOf } = require('./support');

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

const numbers = (records) => records.map(({ value }) => Number(value));

async function nextOffset(client, name) {
  for await (const { offset } of await client.consumer(name, name)) return offset;
}

test('the batch at which a loop fails comes again, and that at which it stops does not', async (context) => {
  const client = clientFor(context, broker.server);
  await fill(client, 'bulk', range(25));
  const seen = [];
  const failing = async () => {
    for await (const batch of (await client.consumer('bulk', 'bulk')).batches({ maxRecords: 10 }))
      if (seen.push(numbers(batch)) === 2) throw new Error('the insert has failed');
  };
  await assert.rejects(failing, /insert/);
  const consumer = await client.consumer('bulk', 'bulk');
  for await (const batch of consumer.batches({ maxRecords: 10, maxWaitMs: 50 })) if (seen.push(numbers(batch)) === 4) consumer.stop();
  assert.deepEqual(seen.flat(), [...range(20), ...range(25).slice(10)]);
  await fill(client, 'bulk', [25]);
  assert.equal(await nextOffset(client, 'bulk'), 25);
});

test('a batch that is still gathering gives its records to their next owner', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('shared-bulk', { partitions: 2 });
  for (const partition of [0, 1]) await fill(client, 'shared-bulk', range(3), { partition });
  const first = await client.consumer('shared-bulk', 'shared-bulk');
  const batches = first.batches({ maxRecords: 7, maxWaitMs: Infinity });
  const gathered = batches.next();
  const second = await client.consumer('shared-bulk', 'shared-bulk');
  const { value: moved } = await second.batches({ maxRecords: 3, maxWaitMs: Infinity }).next();
  const kept = 1 - moved[0].partition;
  await fill(client, 'shared-bulk', [3, 4, 5, 6], { partition: kept });
  const { value: batch } = await gathered;
  assert.deepEqual(
    [numbers(moved), numbers(batch), new Set(batch.map(({ partition }) => partition))],
    [range(3), range(7), new Set([kept])],
  );
});

test('results of a failed batch are never committed', async (context) => {
  const client = clientFor(context, broker.server);
  await fill(client, 'bulk-in', range(10));
  for (const failsAt of [5, -1]) {
    const consumer = await client.consumer('bulk-in', 'bulk-in', { exactlyOnce: true });
    for await (const batch of consumer.batches({ maxRecords: 5 })) {
      for (const { value } of batch) await consumer.send('bulk-out', value);
      if (batch[0].offset === failsAt) break;
      if (batch.at(-1).offset === 9) consumer.stop();
    }
  }
  assert.deepEqual(await valuesOf(client, 'bulk-out'), range(10).map(String));
});

test('without autoCommit only commit commits, and never the record that has failed', async (context) => {
  const client = clientFor(context, broker.server);
  await fill(client, 'manual', range(10));
  const quiet = await client.consumer('manual', 'manual', { autoCommit: false });
  for await (const { offset } of quiet) {
    if (offset === 2) await quiet.commit();
    if (offset === 9) quiet.stop();
  }
  await quiet.close();
  const saving = await client.consumer('manual', 'manual', { autoCommit: false, onRevoke: () => saving.commit() });
  const seen = [];
  for await (const { offset } of saving) if (seen.push(offset) === 3) break;
  assert.deepEqual([seen, await nextOffset(client, 'manual')], [[3, 4, 5], 5]);
});

test('a commit in onRevoke hands a partition over without a repeat', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('handover', { partitions: 2 });
  for (const partition of [0, 1]) await fill(client, 'handover', ['old'], { partition });
  const first = await client.consumer('handover', 'handover', { autoCommit: false, onRevoke: () => first.commit() });
  const batches = first.batches({ maxRecords: 2, maxWaitMs: Infinity });
  await batches.next();
  const waiting = batches.next();
  const onAssign = ({ partition }) => fill(client, 'handover', ['new'], { partition });
  for await (const { value } of await client.consumer('handover', 'handover', { onAssign })) {
    assert.equal(String(value), 'new');
    await Promise.all([first.close(), waiting]);
    break;
  }
});

test('closing a client commits nothing if a record that it has produced is lost', async (context) => {
  const [client, other] = [clientFor(context, broker.server), clientFor(context, broker.server)];
  await Promise.all([fill(client, 'lossy', range(2)), client.createTopic('lossy-out', { compacted: true })]);
  const records = (await other.consumer('lossy', 'lossy')).batches({ maxRecords: 1 });
  await records.next();
  await other.sendBuffered('lossy-out', 'no key');
  await assert.rejects(other.close(), { reason: 'KEY_REQUIRED' });
  assert.equal(await nextOffset(client, 'lossy'), 0);
});

test('a consumer outlasts an outage that is longer than the timeout', async (context) => {
  const sockets = [];
  let isDown = false;
  const relay = createServer((near) => {
    if (isDown) return near.destroy();
    const far = connect(Number(broker.server.split(':')[1]), '127.0.0.1');
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}));
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await once(relay, 'listening');
  const cut = () => sockets.splice(0).map((socket) => socket.destroy());
  const [client, cutOff] = [
    clientFor(context, broker.server),
    clientFor(context, `127.0.0.1:${relay.address().port}`, { timeoutMs: 3000 }),
  ];
  context.after(() => relay.close() && cut());
  await fill(client, 'lasting', ['before']);
  const batches = (await cutOff.consumer('lasting', 'lasting', { autoCommit: false })).batches({ maxRecords: 1 });
  await batches.next();
  isDown = true;
  cut();
  const next = batches.next();
  await assert.rejects(cutOff.send('lasting', 'lost'));
  await fill(client, 'lasting', ['after']);
  isDown = false;
  // After the resume window, the uncommitted record comes again.
  for (let batch = await next; String(batch.value[0].value) !== 'after';) batch = await batches.next();
  assert.match(cutOff.warnings.join('\n'), /^.*is reconnecting.*\n.*is connected again.*$/);
});

/** A consumer of a scripted broker, which has sent it five filtered records. `committing` ends when it sends their commit. */
async function scriptedConsumer(context, options) {
  const fake = await fakeServer(context, ConsumerServiceService, ['consume']);
  const client = clientFor(context, fake.address);
  async function serve(...messages) {
    const [call] = await fake.next('consume');
    for (const message of [{ opened: { isNewMember: true } }, ...messages]) call.write(ConsumeResponse.create(message));
    return call.on('data', ({ commit, leave }) => (commit && call.emit('commit')) || (leave && call.end()));
  }
  const [consumer, call] = await Promise.all([
    client.consumer('g', 't', options),
    serve({ assigned: { partitionSessionId: 1n, source: { topic: 't' } } }, { records: { partitionSessionId: 1n, nextOffset: 5n } }),
  ]);
  return { client, consumer, call, serve, committing: once(call, 'commit') };
}

test('a close warns of a lost partition, and runs its callback', async (context) => {
  const revoked = [];
  const { client, consumer, call, serve, committing } = await scriptedConsumer(context, { onRevoke: ({ topic }) => revoked.push(topic) });
  const running = consumer.run(() => {});
  await committing;
  consumer.stop();
  call.end();
  await Promise.all([serve(), running]);
  assert.deepEqual(revoked, ['t']);
  assert.match(client.warnings.join('\n'), /closes after it has lost t\/0/);
});

test('a close that fails does not hide the error that ends run', async (context) => {
  const client = clientFor(context, broker.server);
  await fill(client, 'hidden', range(1));
  const callbacks = { onAssign: () => assert.fail('in onAssign'), onRevoke: () => assert.fail('in the close') };
  await assert.rejects((await client.consumer('hidden', 'hidden', callbacks)).run(String), /in onAssign/);
  assert.match(client.warnings.join('\n'), /has failed to close.*in the close/);
});
