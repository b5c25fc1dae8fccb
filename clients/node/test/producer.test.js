// SPDX-License-Identifier: Apache-2.0
// Bad records, deadlines, rules and the end of a process. A fake broker gives the answers that need a race.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const { randomUUID } = require('node:crypto');
const { on, once } = require('node:events');
const { after, before } = require('node:test');
const { promisify } = require('node:util');
const pb = require('almadia/v1');
const { clientFor, closedPort, fakeServer, range, recordsOf, sharedBroker, statusOf, test, valuesOf } = require('./support');

let broker;
before(async () => {
  broker = await sharedBroker();
});
after(() => broker.stop());

const stored = async (sent) => (await sent).result();
const reasonOf = (sent) =>
  stored(sent).then(
    () => 'stored',
    ({ reason, code, outcome }) => `${reason || code} ${outcome}`,
  );

test('a record id is stored once, and each send gets the place of its original', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('ids', { partitions: 3, config: { dedupWindowMs: 3_600_000n } });
  const results = [];
  for (const [producer, ids] of [client, client.producer(), client].map((each, at) => [each, ['abac', 'dbe', 'ef'][at]]))
    results.push(...(await Promise.all([...ids].map((id) => stored(producer.send('ids', id, { recordId: id }))))));
  const records = await recordsOf(client, 'ids');
  assert.deepEqual(records.map(({ recordId }) => String(recordId)).sort(), [...'abcdef']);
  const expected = [...'abacdbeef'].map((id, at, all) => {
    const { partition, offset } = records.find(({ value }) => String(value) === id);
    return { partition, offset, isDuplicate: all.indexOf(id) < at };
  });
  assert.deepEqual([results, client.warnings], [expected, []]);
});

test('records that miss their schema fail alone', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('checked', { config: { schemaKey: pb.SchemaCheck.SCHEMA_CHECK_ID } });
  const isBad = (number) => number % 40 === 7;
  const sent = range(120).map((n) => client.send('checked', String(n).padEnd(10_000), isBad(n) ? { key: 'no id' } : {}));
  assert.deepEqual(
    await Promise.all(sent.map(reasonOf)),
    range(120).map((n) => (isBad(n) ? 'SCHEMA_MISMATCH NOT_APPLIED' : 'stored')),
  );
  assert.deepEqual(
    await valuesOf(client, 'checked'),
    range(120).flatMap((n) => (isBad(n) ? [] : [String(n)])),
  );
});

for (const [scheme, good] of Object.entries({ routed: (n) => ({ recordId: `id-${n}` }), named: () => ({ partition: 1 }) }))
  test(`records without a key fail alone among ${scheme} ones, also with many batches in flight`, async (context) => {
    const [client, topic] = [clientFor(context, broker.server), `keyless-${scheme}`];
    await client.createTopic(topic, { partitions: 2, compacted: true });
    const isBad = (number) => number % 40 === 7;
    const sent = range(120).map((n) => client.send(topic, String(n).padEnd(10_000), isBad(n) ? good(n) : { ...good(n), key: 'k' }));
    const results = await Promise.all(sent.map(reasonOf));
    assert.deepEqual(
      results,
      range(120).map((n) => (isBad(n) ? 'KEY_REQUIRED NOT_APPLIED' : 'stored')),
    );
    assert.deepEqual(
      await valuesOf(client, topic),
      range(120).flatMap((n) => (isBad(n) ? [] : [String(n)])),
    );
    assert.equal((await stored(sent[119])).offset, 116);
  });

test('a long id, a missing partition and a lowered limit fail only their records', async (context) => {
  const client = clientFor(context, broker.server);
  const producer = client.producer();
  await client.createTopic('limits');
  await stored(producer.send('limits', 'first'));
  await client.updateTopic('limits', { config: { maxBatchBytes: 2048n } });
  const good = () => range(30).map((n) => producer.send('limits', String(n).padEnd(100)));
  const sent = [good(), producer.send('limits', '', { recordId: 'x'.repeat(200) }), producer.send('limits', '', { partition: 7 })];
  sent.push(producer.send('limits', 'x'.repeat(3000)), good());
  const failures = (await Promise.all(sent.flat().map(reasonOf))).filter((result) => result !== 'stored');
  assert.match(failures.join(), /^RECORD_ID_TOO_LONG NOT_APPLIED,PARTITION_NOT_FOUND NOT_APPLIED,\w+_TOO_LARGE NOT_APPLIED$/);
  assert.deepEqual(await valuesOf(client, 'limits'), ['first', ...range(60).map((n) => String(n % 30))]);
  await producer.close();
});

test('a producer goes on when its topic is created again', async (context) => {
  const client = clientFor(context, broker.server);
  for (const partitions of [3, 1, 2]) {
    await client.createTopic('again', { partitions });
    await Promise.all([{}, { key: 'k' }].map((options) => stored(client.send('again', String(partitions), options))));
    assert.deepEqual(await valuesOf(client, 'again'), [String(partitions), String(partitions)]);
    await client.deleteTopic('again');
  }
});

test('a producer with keys goes on when its only partition has forgotten it', async (context) => {
  const client = clientFor(context, broker.server);
  await stored(client.send('forgetful', '1', { key: 'k' }));
  const open = () =>
    client.call(
      pb.ProducerServiceService.openProducer,
      pb.OpenProducerRequest.create({ topic: 'forgetful', producerId: `~${randomUUID()}` }),
    );
  for (const _ of range(11)) await Promise.all(range(91).map(open));
  await stored(client.send('forgetful', '2', { key: 'k' }));
  assert.deepEqual(await valuesOf(client, 'forgetful'), ['1', '2']);
});

/** A client of a broker whose streams the test answers. */
async function scripted(context, options) {
  const fake = await fakeServer(context, pb.ProducerServiceService, ['produceStream', 'getRecordRules']);
  const client = clientFor(context, fake.address, options);
  async function open(fields) {
    const [call] = await fake.next('produceStream');
    const messages = on(call, 'data');
    const next = async () => (await messages.next()).value[0];
    const write = (answer) => call.write(pb.ProduceStreamResponse.create(answer));
    const request = (await next()).open;
    write({ opened: { partitions: 1, producerEpoch: 1n, topicId: 1n, maxBatchBytes: 1n << 20n, ...fields } });
    const batch = async () => (await next()).batch;
    async function ack() {
      const { batchId, batch: sent } = await batch();
      write({ ack: { batchId, results: [{ recordCount: sent.recordCount }] } });
      return sent.records.records;
    }
    return { request, batch, ack, call, fail: (...status) => call.emit('error', statusOf(...status)) };
  }
  async function rules(answer) {
    const [, reply] = await fake.next('getRecordRules');
    reply(null, pb.GetRecordRulesResponse.create(answer));
  }
  return { client, fake, open, rules };
}

test('records are not renumbered behind a bad one if a later batch is stored', async (context) => {
  const { client, open } = await scripted(context);
  const results = range(3).map(() => reasonOf(client.send('t', Buffer.alloc(200_000), { key: 'k' })));
  const stream = await open();
  const [{ batchId }] = [await stream.batch(), await stream.batch()];
  stream.fail('INVALID_ARGUMENT', 'BATCH_TOO_LARGE', { batch_id: String(batchId) });
  const audit = await open({ producerEpoch: 2n, positions: [{ partition: 0, lastSequence: 2n }] });
  assert.equal(audit.request.producerEpoch, 0n);
  audit.fail('INVALID_ARGUMENT', 'BATCH_TOO_LARGE', { batch_id: String((await audit.batch()).batchId) });
  assert.deepEqual(await Promise.all(results), ['BATCH_TOO_LARGE NOT_APPLIED', 'BATCH_TOO_LARGE UNKNOWN', 'BATCH_TOO_LARGE NOT_APPLIED']);
});

test('a record in doubt is not sent to a new topic of the same name', async (context) => {
  const { client, open } = await scripted(context);
  const result = reasonOf(client.send('t', 'x'));
  const stream = await open();
  await stream.batch();
  stream.call.end();
  await open({ topicId: 2n });
  assert.equal(await result, 'TOPIC_NOT_FOUND UNKNOWN');
});

test('an idle stream ends, and the next one continues its sequences', async (context) => {
  const { client, open } = await scripted(context);
  const first = stored(client.send('t', 'x'));
  const stream = await open();
  await Promise.all([stream.ack(), first, once(stream.call, 'cancelled')]);
  const second = reasonOf(client.send('t', 'y'));
  const next = await open();
  assert.deepEqual(
    [next.request, (await next.batch()).firstSequence],
    [{ ...stream.request, producerEpoch: 1n, skipUnavailable: false }, 2n],
  );
  next.fail('PERMISSION_DENIED', 'ACCESS_DENIED');
  await second;
});

test('a topic that takes nothing holds up no other', async (context) => {
  const { client, open } = await scripted(context);
  const value = Buffer.alloc(1 << 20);
  const waiting = Promise.all(range(40).map(() => reasonOf(client.send('full', value))));
  const full = await open({ maxBatchBytes: 2n << 20n });
  await full.batch();
  await Promise.all([stored(client.send('free', 'x')), open().then((free) => free.ack())]);
  full.fail('PERMISSION_DENIED', 'ACCESS_DENIED');
  assert.equal((await waiting).at(-1), 'ACCESS_DENIED NOT_APPLIED');
});

test('sends and calls have one deadline, also in a line or without a token', async (context) => {
  // A thousand timeouts in a row would exceed the test's limit.
  const client = clientFor(context, await closedPort(), { timeoutMs: 300 });
  const results = await Promise.all(range(1000).map(() => reasonOf(client.send('t', 'x'))));
  assert.ok(results.every((result) => /^(UNAVAILABLE|DEADLINE_EXCEEDED) NOT_APPLIED$/.test(result)));
  const stuck = clientFor(context, await closedPort(), { timeoutMs: 300, tls: true, token: () => new Promise(() => {}) });
  for (const attempt of [() => stuck.listTopics(), () => stuck.send('t', ''), () => stuck.consumer('g', 't', { idleTimeoutMs: 1 })])
    await assert.rejects(attempt, { name: 'UnavailableError' });
});

test('a long wait for a broker is logged', async (context) => {
  const { client, open } = await scripted(context);
  const sent = stored(client.send('t', 'x'));
  await client.warned(/A send to 't' has waited over 5 s for a broker/);
  await Promise.all([(await open()).ack(), sent]);
});

test('an id without a window gets one warning, and a record without one asks nothing', async (context) => {
  const { client, fake, open, rules } = await scripted(context);
  const plain = stored(client.send('t', 'x', { key: 'k' }));
  const stream = await open();
  await Promise.all([stream.ack(), plain]);
  assert.equal(fake.count.getRecordRules, 0);
  for (const recordId of 'ab') await Promise.all([stored(client.send('t', 'x', { recordId })), stream.ack()]);
  await Promise.all([rules({}), client.close()]);
  assert.equal(fake.count.getRecordRules, 1);
  assert.match(client.warnings.join('\n'), /^.*'t' has no dedup.window.*$/);
});

test('a delay is refused only by fresh rules', async (context) => {
  const { client, open, rules } = await scripted(context);
  const unheard = assert.rejects(client.send('t', 'x', { delayMs: 1 }), {
    reason: 'INVALID_ARGUMENT',
    outcome: 'NOT_APPLIED',
    message: /scheduled/,
  });
  const stream = await open();
  await Promise.all([rules({}), unheard]);
  const deliverAt = new Date(Date.now() + 600_000);
  const [, , [{ headers }]] = await Promise.all([
    stored(client.send('t', 'x', { deliverAt })),
    rules({ scheduled: true, retentionTimeMs: 3_600_000n }),
    stream.ack(),
  ]);
  assert.equal(`${headers[0].key} ${headers[0].value}`, `almadia-deliver-at ${deliverAt.getTime()}`);
  await Promise.all([stored(client.send('t', 'x', { delayMs: 1000 })), stream.ack()]);
  const late = assert.rejects(client.send('t', 'x', { delayMs: 7_200_000 }), /retention.time/);
  await Promise.all([rules({ scheduled: true, retentionTimeMs: 3_600_000n }), late]);
});

test('a wrong time in a header gets one warning for each kind', async (context) => {
  const { client, open } = await scripted(context);
  const first = stored(client.send('t', 'x', { key: 'k' }));
  const stream = await open();
  await Promise.all([first, stream.ack()]);
  for (const time of [Date.now(), 1_700_000_000, 1_700_000_001, '1700000000000.5'])
    await Promise.all([stored(client.send('t', 'x', { key: 'k', headers: { 'almadia-deliver-at': String(time) } })), stream.ack()]);
  await client.close();
  assert.match(client.warnings.join('\n'), /^.*looks like seconds.*\n.*is not decimal digits.*$/);
});

test('a delay that no group honours fails its transaction', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('unscheduled');
  const work = (transaction) => transaction.send('unscheduled', 'x', { delayMs: 1000 }).catch(() => {});
  await assert.rejects(client.transaction(work), { reason: 'INVALID_ARGUMENT', outcome: 'NOT_APPLIED' });
});

test('a process that ends flushes its records, or says which it loses and exits with 1', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('exit-keyed', { compacted: true });
  const run = async (body) => {
    const program = `const client = new (require('almadia').Client)(process.argv[1]); (async () => { ${body} })()`;
    const ended = promisify(execFile)(process.execPath, ['-e', program, broker.server], { cwd: __dirname });
    const { code = 0, stderr } = await ended.catch((error) => error);
    return `${code} ${stderr}`;
  };
  assert.match(
    await run("client.send('exit-keyed', 'x'); client.send('exit', 'x')"),
    /^1 [\s\S]*'exit-keyed' have failed unseen.*KEY_REQUIRED/,
  );
  assert.match(await run("await client.sendBuffered('exit-early', 'x'); process.exit(0)"), /^1 .*1 records for 'exit-early' may be lost/);
  assert.match(await run("client.send('exit-early', 'x'); process.exit(7)"), /^7 .*1 records for 'exit-early' may be lost/);
  assert.match(await run("client.send('exit-keyed', 'x').catch(() => {})"), /^0 /);
  assert.equal(await run("for (const value of 'yz') await client.send('exit', value); process.exit(0)"), '0 ');
  assert.deepEqual(await valuesOf(client, 'exit'), ['x', 'y', 'z']);
});

test('an awaited send gives the place of its stored record, in the order of the calls', async (context) => {
  const client = clientFor(context, broker.server);
  const sent = await Promise.all(range(50).map((n) => client.send('awaited', String(n), { key: 'k' })));
  assert.deepEqual(await valuesOf(client, 'awaited'), range(50).map(String));
  const places = range(50).map((offset) => ({ partition: 0, offset, isDuplicate: false }));
  assert.deepEqual([sent.map((each) => ({ ...each })), await Promise.all(sent.map((each) => each.result()))], [places, places]);
});

test('flush throws a failure once, unless the program has seen that very record fail', async (context) => {
  const client = clientFor(context, broker.server);
  await client.createTopic('unseen', { compacted: true });
  const producer = client.producer();
  const [watched] = await Promise.all(range(2).map(() => producer.sendBuffered('unseen', 'no key')));
  await assert.rejects(watched.result(), { reason: 'KEY_REQUIRED' });
  await client.producer().flush();
  await assert.rejects(client.flush(), { reason: 'KEY_REQUIRED' });
  producer.send('unseen', 'no key').catch(() => {});
  await Promise.all([client.flush(), producer.flush()]);
  for (const send of [producer.send, producer.sendBuffered]) {
    send.call(producer, 'unseen', 5);
    await client.warned(/A record for 'unseen' was not sent: TypeError/);
    await assert.rejects(producer.flush(), /value must be/);
  }
  await client.close();
});

test('more failures than the client keeps still fail its flush', async (context) => {
  const client = clientFor(context, broker.server);
  client.send('t', 5);
  for (const _ of range(10_001)) client.send('t', undefined).catch(() => {});
  await assert.rejects(client.flush(), TypeError);
  await client.flush();
});

test('the client lets go of an idle producer, and still flushes and closes it', async (context) => {
  const { client, open } = await scripted(context);
  const [producer, unused] = [client.producer(), client.producer()];
  const sent = stored(producer.send('t', 'x'));
  const stream = await open();
  await Promise.all([stream.ack(), sent, once(stream.call, 'cancelled')]);
  assert.equal(client.connection.ledger.sources.size, 0);
  const later = stored(producer.send('t', 'y'));
  await Promise.all([client.close(), open().then((next) => next.ack()), later]);
  await assert.rejects(unused.send('t', 'z'), /the producer is closed/);
});

test('the error on a full connection names the limit', async (context) => {
  const limit = { 'grpc.max_concurrent_streams': 10 };
  const fake = await fakeServer(context, pb.ProducerServiceService, ['produceStream'], undefined, limit);
  const client = clientFor(context, fake.address);
  for (const _ of range(10)) {
    const stream = await client.connection.stream(pb.ProducerServiceService.produceStream, {});
    context.after(() => stream.close());
    (await fake.next('produceStream'))[0].write(pb.ProduceStreamResponse.create());
    await stream.arrival(Infinity);
  }
  client.connection.timeoutMs = 200;
  for (const attempt of [() => client.send('t', ''), () => client.getTopic('t'), () => client.consumer('g', 't', { idleTimeoutMs: 1 })])
    await assert.rejects(attempt, { name: 'UnavailableError', advice: /has 10 streams open .* max-calls-per-connection/ });
});
