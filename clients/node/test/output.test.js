// SPDX-License-Identifier: Apache-2.0
// Commits and accepts wait for the client's output. A compacted topic refuses records without a key, and a gate holds records back.
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const { after, before } = require('node:test');
const pb = require('almadia/v1');
const { clientFor, committedOf, fill, range, sharedBroker, test, valuesOf } = require('./support');

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

let tests = 0;

/** `name` is a group and a topic, with so many records in each partition. `out` refuses records without a key. */
async function prepare(context, count, partitions = 1) {
  const [client, name] = [clientFor(context, broker.server), `output-${++tests}`];
  await Promise.all([client.createTopic(name, { partitions }), client.createTopic(`${name}.out`, { compacted: true })]);
  for (const partition of range(partitions)) await fill(client, name, range(count), { partition });
  return { client, name, out: `${name}.out`, committed: () => committedOf(client, name) };
}

/** Holds back the client's new streams of producers, until the function that it returns is called. */
function gateOutput(context, { connection }) {
  const [events, stream] = [new EventEmitter(), connection.stream.bind(connection)];
  const opened = once(events, 'open');
  connection.stream = async (method, ...rest) => {
    if (method === pb.ProducerServiceService.produceStream) await opened;
    return stream(method, ...rest);
  };
  context.after(() => events.emit('open'));
  return () => events.emit('open');
}

/** Makes several durable writes that pass no gate. A commit that was sent too early shows after them. */
const settle = (client, name) => client.transaction((transaction) => transaction.send(`${name}.probe`, ''));

test('a loop goes on while its commit waits for the output', async (context) => {
  const { client, name, out, committed } = await prepare(context, 20);
  const open = gateOutput(context, client);
  const consumer = await client.consumer(name, name);
  for await (const [{ offset, value }] of consumer.batches({ maxRecords: 1 })) {
    client.send(out, value, { key: value });
    if (offset < 19) continue;
    await settle(client, name);
    assert.deepEqual(await committed(), [0]);
    open();
    consumer.stop();
  }
  assert.deepEqual([await committed(), await valuesOf(client, out)], [[20], range(20).map(String)]);
});

const UNDECIDED = {
  'a buffered record': (client, out) => client.sendBuffered(out, ''),
  'a send that is not awaited': (client, out) => void client.send(out, ''),
  'a send with a callback': (client, out) => void client.send(out, '').then(String, String),
  'a result with a callback': async (client, out) => void (await client.sendBuffered(out, '')).result().catch(String),
  'a record whose flush has thrown': (client, out) => client.sendBuffered(out, '').then(() => client.flush().catch(String)),
  'a record beside an awaited one': (client, out) => Promise.allSettled([client.sendBuffered(out, ''), client.send(out, '')]),
  'a record of a dropped producer': (client, out) => client.producer().sendBuffered(out, ''),
};
for (const [kind, send] of Object.entries(UNDECIDED))
  test(`the failure of ${kind} ends the loop, and is not committed`, async (context) => {
    const { client, name, out, committed } = await prepare(context, 10);
    const consumer = await client.consumer(name, name);
    const loop = async () => {
      for await (const { offset } of consumer) {
        if (offset === 2) await consumer.commit();
        if (offset === 5) await send(client, out);
      }
    };
    await assert.rejects(loop, { reason: 'KEY_REQUIRED' });
    const [offset] = await committed();
    assert.ok(offset >= 3 && offset <= 5, `${offset} is committed`);
    await client.close();
  });

test('a failure that the program has awaited, or that is older than the consumer, blocks no commit', async (context) => {
  const { client, name, out, committed } = await prepare(context, 4);
  await client.sendBuffered(out, 'older');
  const sends = [
    () => client.send(out, '').catch(String),
    async () => (await client.sendBuffered(out, '')).result().catch(String),
    () => Promise.allSettled([client.send(out, ''), client.send(out, 5)]),
    () => client.sendBuffered(out, 5).catch(String),
  ];
  const consumer = await client.consumer(name, name);
  for await (const { offset } of consumer) {
    await sends[offset]();
    if (offset === 3) consumer.stop();
  }
  assert.deepEqual(await committed(), [4]);
  await assert.rejects(client.close(), { reason: 'KEY_REQUIRED' });
});

test('after a failed commit the input comes again, and neither a seek nor an old record passes it', async (context) => {
  const { client, name, out, committed } = await prepare(context, 4);
  const consumer = await client.consumer(name, name, { autoCommit: false });
  const seen = [];
  for await (const record of consumer) {
    const count = seen.push(record);
    await client.sendBuffered(out, record.value, count === 2 ? {} : { key: 'k' });
    if (count === 3) {
      await assert.rejects(consumer.commit(), { reason: 'KEY_REQUIRED' });
      await consumer.seek(record, record.offset);
    }
    if (count === 5) await consumer.commit(seen[2]);
    if (count === 5) assert.deepEqual(await committed(), [0]);
    if (record.offset === 3) consumer.stop();
  }
  await consumer.commit(seen.at(-1));
  assert.deepEqual([seen.map(({ offset }) => offset), await committed()], [[0, 1, 2, 0, 1, 2, 3], [4]]);
});

test('run repeats the work whose output has failed, and a partition that always fails holds up no other', async (context) => {
  const { client, name, out, committed } = await prepare(context, 3, 2);
  const consumer = await client.consumer(name, name);
  let isBroken = true;
  const handle = ({ partition, offset }) =>
    client.sendBuffered(out, `${partition} ${offset}`, isBroken && partition === 0 && offset === 0 ? {} : { key: 'k' });
  const running = consumer.run(handle, { concurrency: 2 });
  await client.warned(/The output has failed at offset 0 of .*\/0 .*failure 2.*KEY_REQUIRED/);
  while ((await committed())[1] < 3);
  assert.equal((await committed())[0], 0);
  isBroken = false;
  while ((await committed())[0] < 3) consumer.resume();
  await Promise.all([consumer.close(), running]);
  assert.equal(new Set(await valuesOf(client, out)).size, 6);
  await client.close();
});

test('a partition is handed over only when its output is stored', async (context) => {
  const { client, name, out } = await prepare(context, 1, 2);
  const [open, events] = [gateOutput(context, client), new EventEmitter()];
  const first = await client.consumer(name, name, { onRevoke: () => events.emit('revoked') });
  let handled = 0;
  const running = first.run(({ value }) => {
    client.send(out, value, { key: 'k' });
    if (++handled === 2) events.emit('handled');
  });
  await once(events, 'handled');
  const other = clientFor(context, broker.server);
  const onAssign = ({ partition }) => fill(other, name, ['new'], { partition });
  const [second] = await Promise.all([other.consumer(name, name, { onAssign }), once(events, 'revoked')]);
  const next = second[Symbol.asyncIterator]().next();
  await settle(client, name);
  assert.deepEqual(second.assignment, []);
  open();
  assert.equal(String((await next).value.value), 'new');
  await Promise.all([first.close(), running]);
});

test('an exactly-once consumer commits nothing if a plain record has failed', async (context) => {
  const { client, name, out, committed } = await prepare(context, 1);
  const consumer = await client.consumer(name, name, { exactlyOnce: true });
  const loop = async () => {
    for await (const { value } of consumer) await Promise.all([consumer.send(out, value, { key: 'k' }), client.sendBuffered(out, '')]);
  };
  await assert.rejects(loop, { reason: 'KEY_REQUIRED' });
  assert.deepEqual([await committed(), await valuesOf(client, out)], [[0], []]);
});

test("a client's close lets its handlers send, and commits their work", async (context) => {
  const { client, name, out } = await prepare(context, 2);
  const events = new EventEmitter();
  const consumer = await client.consumer(name, name, { onRevoke: () => client.sendBuffered(out, 'state', { key: 'k' }) });
  const running = consumer.run(async ({ value }) => {
    await Promise.all([once(events, 'closing'), events.emit('begun')]);
    await client.send(out, value, { key: 'k' });
  });
  await once(events, 'begun');
  await Promise.all([client.close(), events.emit('closing'), running]);
  const other = clientFor(context, broker.server);
  assert.deepEqual([await committedOf(other, name), await valuesOf(other, out)], [[1], ['0', 'state']]);
});

async function prepareQueue(context, count) {
  const prepared = await prepare(context, count);
  const { client, name } = prepared;
  await client.createQueueGroup(name, name, { config: { backoffMinMs: 0 } });
  return { ...prepared, accepted: async () => Number((await client.getQueueGroup(name)).queues[0].stats.accepted) };
}

test('only the job whose output has failed is released', async (context) => {
  const { client, name, out } = await prepareQueue(context, 2);
  const [events, seen] = [new EventEmitter(), []];
  const sent = once(events, 'sent');
  async function handle({ offset, deliveryCount }) {
    if (seen.push(`${offset}: ${deliveryCount}`) === 2) events.emit('sent');
    await sent;
    await client.sendBuffered(out, '', offset === 0 && deliveryCount === 1 ? {} : { key: 'k' });
  }
  await client.worker(name, name, handle, { concurrency: 2, untilEmpty: true }).run();
  assert.deepEqual(seen, ['0: 1', '1: 1', '0: 2']);
  await client.close();
});

test('a stop gives back a job whose output is not stored', async (context) => {
  const { client, name, out, accepted } = await prepareQueue(context, 1);
  const open = gateOutput(context, client);
  function handle() {
    client.send(out, '', { key: 'k' });
    worker.stop();
  }
  const worker = client.worker(name, name, handle, { stopTimeoutMs: 0 });
  await worker.run();
  const [{ deliveryCount }] = await client.queue(name, name).receive();
  assert.deepEqual([await accepted(), deliveryCount], [0, 1]);
  open();
});

test('no plain accept, reject or transaction passes a failed record', async (context) => {
  const { client, name, out, accepted } = await prepareQueue(context, 1);
  const queue = client.queue(name, name);
  const records = await queue.receive();
  await client.sendBuffered(out, '');
  for (const call of ['accept', 'reject']) await assert.rejects(queue[call](records), { reason: 'KEY_REQUIRED', message: /output record/ });
  const committed = client.transaction((transaction) => transaction.accept(records));
  await assert.rejects(committed, { reason: 'KEY_REQUIRED', outcome: 'NOT_APPLIED' });
  assert.equal(await accepted(), 0);
  await queue.giveBack(records);
  await queue.accept(await queue.receive());
  assert.equal(await accepted(), 1);
});

test('an accept does not wait for the output of another job', async (context) => {
  const { client, name, out } = await prepareQueue(context, 6);
  const open = gateOutput(context, client);
  const handle = ({ offset }) => (offset === 0 ? client.send(out, '', { key: 'k' }) : offset === 5 && open());
  await client.worker(name, name, handle, { concurrency: 2, untilEmpty: true }).run();
  assert.equal((await valuesOf(client, out)).length, 1);
});

test('a close beside an exactly-once commit takes no offsets without their results', async (context) => {
  const { client, name, out, committed } = await prepare(context, 1);
  const consumer = await client.consumer(name, name, { exactlyOnce: true });
  for await (const { value } of consumer) {
    await consumer.send(out, value, { key: 'k' });
    await Promise.all([consumer.commit(), consumer.close()]);
  }
  assert.deepEqual([await committed(), await valuesOf(client, out)], [[1], ['0']]);
});

for (const end of ['break', 'close'])
  test(`an exactly-once loop keeps its finished work at a ${end}, and not the results of the record in hand`, async (context) => {
    const { client, name, out, committed } = await prepare(context, 5);
    const consumer = await client.consumer(name, name, { exactlyOnce: true });
    for await (const { offset, value } of consumer) {
      await consumer.send(out, value, { key: 'k' });
      if (offset === 2 && end === 'break') break;
      if (offset === 2) await consumer.close().then(() => consumer.send(out, 'late', { key: 'k' }));
    }
    assert.deepEqual([await committed(), await valuesOf(client, out)], [[2], ['0', '1']]);
  });

test('a flush fails although a consumer has thrown the failure of its record', async (context) => {
  const { client, name, out } = await prepare(context, 1);
  const consumer = await client.consumer(name, name);
  for await (const _ of consumer) {
    await client.sendBuffered(out, '');
    await assert.rejects(consumer.commit(), { reason: 'KEY_REQUIRED' });
    break;
  }
  await assert.rejects(client.flush(), { reason: 'KEY_REQUIRED' });
});
