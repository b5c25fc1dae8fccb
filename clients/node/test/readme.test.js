// SPDX-License-Identifier: Apache-2.0
// Runs each code block of the README, and checks what it promises. bundlers/run has its commands.
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const { readFileSync } = require('node:fs');
const { after, before } = require('node:test');
const { RegisterSchemaRequest, SchemaServiceService } = require('almadia/v1');
const { clientFor, fill, range, recordsOf, sharedBroker, test, valuesOf } = require('./support');

const AsyncFunction = (async () => {}).constructor;
const blocks = [...readFileSync(`${__dirname}/../README.md`, 'utf8').matchAll(/^```\w*\n(.*?)^```$/gms)].map(([, code]) => code);
const untested = new Set(blocks);

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

/** Tests the one block that has this text. `run(names, ending)` runs it with these variables and a last statement. */
function testBlock(text, rule, body) {
  const [block, ...others] = blocks.filter((code) => code.includes(text));
  untested.delete(block);
  test(rule, (context) => {
    assert.ok(block && others.length === 0, `one block must have ${text}`);
    const client = clientFor(context, broker.server);
    const signals = Object.assign(new EventEmitter(), { env: { PORT: '0' } });
    const code = block.replace(/^import (.*) from (.*);$/gm, 'const $1 = require($2);').replaceAll('127.0.0.1:9400', broker.server);
    function run(names = {}, ending = '') {
      const scope = { require, client, process: signals, ...names };
      return new AsyncFunction(...Object.keys(scope), `{\n${code}\n${ending}\n}`)(...Object.values(scope));
    }
    return body({ context, client, run, terminate: () => signals.emit('SIGTERM') });
  });
}

/** The blocks share the topic orders, so each gets a new one. */
async function orders(client, count) {
  await client.deleteTopic('orders').catch(() => {});
  await client.createTopic('orders');
  await fill(client, 'orders', range(count), { key: 'k' });
}

async function committed(client, group) {
  await fill(client, 'orders', ['next']);
  for await (const { offset } of await client.consumer(group, 'orders')) return offset;
}

async function figures(client, ...names) {
  const [{ stats }] = (await client.getQueueGroup('mail')).queues;
  return names.map((name) => Number(stats[name]));
}

testBlock('console.log(record.offset', 'the first program reads what it sends', async ({ run }) => {
  const log = (...words) => assert.fail(words.join(' '));
  await assert.rejects(run({ console: { log } }), { message: '0 paid' });
});

testBlock('producer.sendBuffered(', 'a bulk writer has stored its records after the close', async ({ client, run }) => {
  await orders(client, 0);
  await run({ rows: range(100).map((id) => ({ id: 'k', text: String(id) })) });
  assert.deepEqual(await valuesOf(client, 'orders'), range(100).map(String));
});

testBlock("headers: { trace: '1' }", 'a send says where the record is stored', async ({ client, run }) => {
  await orders(client, 1);
  assert.deepEqual(await run({ buffer: Buffer.of(7) }, 'return [partition, offset, isDuplicate]'), [0, 1, false]);
  const { key, value, headers } = (await recordsOf(client, 'orders'))[1];
  assert.deepEqual([String(key), value, String(headers)], ['customer-7', Buffer.of(7), 'trace,1']);
});

testBlock('onRevoke: saveState', 'a consumer commits and saves its state at SIGTERM', async ({ client, run, terminate }) => {
  await orders(client, 3);
  const calls = [];
  await run({ bill: (_, value) => calls.push(String(value)) === 2 && terminate(), saveState: () => calls.push('saved') });
  assert.deepEqual([calls, await committed(client, 'billing')], [['0', '1', 'saved'], 2]);
});

testBlock('consumer.batches(', 'a failed bulk insert loses nothing', async ({ client, run }) => {
  await orders(client, 1000);
  let inserted = 0;
  const insertAll = (records) => {
    if (inserted > 0) throw new Error('crash');
    inserted = records.length;
  };
  await assert.rejects(run({ insertAll }), /crash/);
  assert.ok(inserted <= 500);
  assert.equal(await committed(client, 'archive'), inserted);
});

testBlock('consumer.run(', 'a handler gets a failed record again, and its output is stored', async ({ client, run, terminate }) => {
  await orders(client, 2);
  let calls = 0;
  function label(value) {
    if (++calls === 1) throw new Error('the printer is down');
    if (calls === 3) terminate();
    return value;
  }
  await run({ label });
  assert.deepEqual([await valuesOf(client, 'labels'), await committed(client, 'shipping')], [['0', '1'], 2]);
});

testBlock('autoCommit: false', 'the rest is committed after the loop', async ({ client, run }) => {
  await orders(client, 250);
  let inserted = 0;
  await run({
    insertAll(rows) {
      inserted += rows.length;
    },
  });
  // A slow machine may be idle before the first record.
  assert.equal(await committed(client, 'report'), inserted);
});

testBlock("transaction.send('debits'", 'a transaction and an exactly-once consumer write their results', async ({ client, run }) => {
  await orders(client, 2);
  await client.createTopic('audited');
  const running = run();
  const audited = [];
  for await (const { value } of await client.reader('audited')) if (audited.push(String(value)) === 2) break;
  assert.deepEqual([await valuesOf(client, 'debits'), await valuesOf(client, 'credits'), audited], [['10'], ['10'], ['0', '1']]);
  await Promise.all([client.close(), running]);
});

testBlock('job.postpone(', 'a worker accepts, retries, rejects and postpones', async ({ client, run, terminate }) => {
  await client.createTopic('jobs');
  await client.send('jobs', null);
  await fill(client, 'jobs', ['busy']);
  const mails = [];
  let asked = 0;
  function sendMail(address) {
    if (mails.push(String(address)) === 1) throw new Error('the server is down');
    terminate();
  }
  await run({ isBusy: () => asked++ === 0, sendMail });
  assert.deepEqual(mails, ['ada@example.com', 'ada@example.com']);
  assert.deepEqual(await figures(client, 'accepted', 'waiting'), [1, 1]);
  assert.equal(new Map((await recordsOf(client, 'jobs'))[2].headers).has('almadia-deliver-at'), true);
  assert.doesNotMatch(client.warnings.join('\n'), /cannot postpone/);
  for await (const { headers } of await client.reader('jobs.dead'))
    return assert.equal(String(new Map(headers).get('__dlq.errors.message')), 'no address');
});

testBlock('transaction.accept(job)', 'a transaction stores the result of its job', async ({ client, run }) => {
  await client.createQueueGroup('receipts', (await client.createTopic('paid')).topic);
  await fill(client, 'paid', ['7']);
  await client.worker('receipts', 'paid', await run({}, 'return handle'), { untilEmpty: true }).run();
  assert.deepEqual(await valuesOf(client, 'receipts'), ['7']);
});

testBlock('queue.receive(', 'plain calls accept what they receive', async ({ client, run }) => {
  const [accepted] = await figures(client, 'accepted');
  await fill(client, 'jobs', ['plain']);
  assert.equal(await run({}, 'return String(records.map(({ value }) => value))'), 'plain');
  assert.deepEqual(await figures(client, 'accepted'), [accepted + 1]);
});

testBlock('createServer(', 'a web application stores a repeated request once', async ({ client, run, terminate }) => {
  const server = await run({}, 'return server');
  if (!server.listening) await once(server, 'listening');
  const statuses = [];
  for (const key of ['a', 'a', 'x'.repeat(200), 'b']) {
    const headers = { 'idempotency-key': key, connection: 'close' };
    statuses.push((await fetch(`http://127.0.0.1:${server.address().port}`, { method: 'POST', body: key, headers })).status);
  }
  await Promise.all([once(server, 'close'), terminate()]);
  assert.deepEqual(
    [statuses, await valuesOf(client, 'signups')],
    [
      [202, 200, 500, 202],
      ['a', 'b'],
    ],
  );
});

testBlock('client.encode(', 'JSON is stored with a schema and read again', async ({ client, run }) => {
  const [lines, text] = [[], '{"type": "record", "name": "Invoice", "fields": [{"name": "id", "type": "long"}]}'];
  await client.call(SchemaServiceService.registerSchema, RegisterSchemaRequest.create({ subject: 'invoices-value', schema: { text } }));
  await run({ console: { log: (line) => lines.push(line) } });
  assert.deepEqual(lines, ['{"id":7}']);
});

test('each block has a test', () => assert.deepEqual([...untested], []));
