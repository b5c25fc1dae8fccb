// SPDX-License-Identifier: Apache-2.0
// Isolated jobs, time limits, stops and outages, on a broker whose answers the test gives.
const assert = require('node:assert/strict');
const { EventEmitter, once } = require('node:events');
const pb = require('almadia/v1');
const { clientFor, closedPort, fakeServer, test } = require('./support');

const CALLS = ['receive', 'settle'];
const never = () => new Promise(() => {});
const aborted = (job) => once(job.signal, 'abort');

function scriptOf(fake) {
  const script = {
    /** Answers the next Receive with leases or an empty reason. Returns its request. */
    async receive(answer, leaseMs = 600_000) {
      const [{ request }, reply] = await fake.next('receive');
      const records = Array.isArray(answer)
        ? answer.map((lease) => ({ lease, lastDelivery: lease.startsWith('last'), isolated: lease === 'last' }))
        : [];
      reply(null, pb.ReceiveResponse.create({ records, leaseMs, emptyReason: pb.QueueEmptyReason[`QUEUE_EMPTY_REASON_${answer}`] }));
      return request;
    },
    /** Answers the next Settle, after `before`. Returns what it asked for. */
    async settle(before = () => null) {
      const [{ request }, reply] = await fake.next('settle');
      reply(before(), pb.SettleResponse.create({ results: request.settlements.map(() => ({})) }));
      const words = ({ action, lease, delayMs, reason }) => [
        pb.SettleAction[action].slice('SETTLE_ACTION_'.length),
        lease,
        delayMs,
        reason,
      ];
      return request.settlements.map((each) => words(each).filter(Boolean).join(' ')).join();
    },
    /** Says that the queue is empty until the worker has ended. */
    async finish(running) {
      const answerAll = async () => {
        for (;;) await script.receive('CAUGHT_UP');
      };
      await Promise.race([running, answerAll()]);
    },
  };
  return script;
}

async function scripted(context, handler, options, clientOptions) {
  const fake = await fakeServer(context, pb.QueueServiceService, CALLS);
  const client = clientFor(context, fake.address, clientOptions);
  const worker = client.worker('g', 't', handler, { stopTimeoutMs: 0, untilEmpty: true, ...options });
  return { fake, client, worker, running: worker.run(), ...scriptOf(fake) };
}

test('an isolated job runs alone', async (context) => {
  const [events, seen] = [new EventEmitter(), []];
  const handle = (job) => seen.push(job.isLastDelivery) && once(events, job.lease);
  const { fake, running, receive, settle } = await scripted(context, handle, { concurrency: 8 });
  const first = await receive(['a']);
  assert.match(first.worker, new RegExp(`^.+-${process.pid}-[0-9a-f]{4}$`));
  assert.deepEqual([first.busy, (await receive('LAST_DELIVERY')).busy], [false, true]);
  events.emit('a');
  assert.equal(await settle(), 'ACCEPT a');
  // A slow machine may ask again before the accept is answered.
  for (let isBusy = true; isBusy;) {
    const [{ request }, reply] = await fake.next('receive');
    isBusy = request.busy;
    reply(
      null,
      pb.ReceiveResponse.create(
        isBusy ? { emptyReason: 5 } : { records: [{ lease: 'last', lastDelivery: true, isolated: true }], leaseMs: 150 },
      ),
    );
  }
  const polls = fake.count.receive;
  assert.equal(await settle(), 'RENEW last');
  events.emit('last');
  while ((await settle(() => assert.equal(fake.count.receive, polls))) !== 'ACCEPT last');
  await Promise.all([receive('CAUGHT_UP'), running]);
  assert.deepEqual(seen, [false, true]);
});

test('a last delivery that is not isolated leaves the other slots at work', async (context) => {
  const events = new EventEmitter();
  const handle = (job) => job.lease === 'quick' || once(events, 'end');
  const { running, receive, settle, finish } = await scripted(context, handle, { concurrency: 2 });
  await receive(['last-but-harmless']);
  await receive(['quick']);
  assert.equal(await settle(), 'ACCEPT quick');
  events.emit('end');
  await Promise.all([settle(), finish(running)]);
});

test('untilEmpty goes on while jobs wait', async (context) => {
  const { running, receive } = await scripted(context, String, { name: 'mailer' });
  for (const reason of ['WAITING', 'PAUSED', 'CAUGHT_UP']) assert.equal((await receive(reason)).worker, 'mailer');
  await running;
});

test('a failure keeps its causes, and is cut to valid text', async (context) => {
  class MailError extends Error {}
  const errors = {
    a: new MailError('outer\x1b', { cause: new AggregateError([new TypeError('inner')]) }),
    b: new Error(`${'é'.repeat(992)}😀😀`),
  };
  const { client, running, receive, settle, finish } = await scripted(context, (job) => Promise.reject(errors[job.lease]));
  await receive(['a']);
  assert.equal(await settle(), 'RELEASE a MailError: outer\x1b; caused by AggregateError; caused by TypeError: inner');
  assert.match(client.warnings[0], /MailError: outer\\x1b\n +at [\s\S]*caused by TypeError: inner\n +at /);
  await receive(['b']);
  assert.equal(await settle(), `RELEASE b Error: ${'é'.repeat(992)}\ufffd`);
  await finish(running);
});

test('a job is released at its time limit, and its handler settles nothing more', async (context) => {
  const handle = (job) => aborted(job).then(() => job.reject('late'));
  const { fake, running, receive, settle, finish } = await scripted(context, handle, { jobTimeoutMs: 50 });
  await receive(['a']);
  assert.equal(await settle(), 'RELEASE a The job exceeded its time limit of 0.05 s');
  await finish(running);
  assert.equal(fake.count.settle, 1);
});

test('a job past its time limit keeps its lease until its handler has ended', async (context) => {
  const events = new EventEmitter();
  const { client, running, receive, settle, finish } = await scripted(context, () => once(events, 'end'), { jobTimeoutMs: 1 });
  await Promise.all([receive(['a'], 90), client.warned(/time limit/)]);
  let settled = await settle();
  assert.equal(settled, 'RENEW a');
  events.emit('end');
  while (settled === 'RENEW a') settled = await settle();
  assert.match(settled, /^RELEASE a .*time limit/);
  await finish(running);
});

test('a hung handler keeps its slot but no isolated job away, and the last slot ends the worker', async (context) => {
  const { running, receive, settle } = await scripted(context, never, { jobTimeoutMs: 1, concurrency: 2 });
  await Promise.all([receive(['last']), settle()]);
  const { maxRecords, busy } = await receive(['b']);
  assert.deepEqual([maxRecords, busy], [1, false]);
  await Promise.all([settle(), assert.rejects(running, /time limit. Restart the process/)]);
});

test('a stop gives back the jobs of handlers that end at their signal, and not that of one that goes on', async (context) => {
  const events = new EventEmitter();
  const handlers = { throws: (job) => aborted(job).then(() => job.signal.throwIfAborted()), returns: aborted, deaf: never };
  const handle = (job) => {
    events.emit(job.lease);
    return handlers[job.lease](job);
  };
  const { fake, client, worker, running, receive, settle } = await scripted(context, handle, { concurrency: 3 });
  await Promise.all([receive(Object.keys(handlers)), once(events, 'deaf')]);
  worker.stop();
  assert.deepEqual((await settle()).split(',').sort(), ['RETURN returns', 'RETURN throws']);
  await running;
  assert.equal(fake.count.settle, 1);
  assert.match(client.warnings.join('\n'), /^.*ignores job.signal.*$/);
});

test('a stop ends although the broker is silent', async (context) => {
  const { fake, client, worker, running, receive } = await scripted(context, String, { concurrency: 2 }, { timeoutMs: 600_000 });
  await Promise.all([receive(['a']), fake.next('settle'), fake.next('receive')]);
  worker.stop();
  await running;
  assert.match(client.warnings.join('\n'), /^.*Could not settle.*has stopped.*$/);
});

test('a worker and its accept outlast an outage, with a line at each end', async (context) => {
  const { fake, client, running, receive } = await scripted(context, String, {}, { timeoutMs: 2000 });
  await Promise.all([receive(['a']), fake.next('settle')]);
  fake.kill();
  await client.warned(/is reconnecting/);
  await assert.rejects(client.send('t', 'takes the whole timeout'));
  const back = scriptOf(await fakeServer(context, pb.QueueServiceService, CALLS, fake.address));
  assert.deepEqual(await Promise.all([back.settle(), back.finish(running)]), ['ACCEPT a', undefined]);
  assert.match(client.warnings.join('\n'), /^.*is reconnecting.*\n.*is connected again.*$/);
});

test('a worker waits for a broker that is not up yet, unless it is to end by itself', async (context) => {
  const address = await closedPort();
  const client = clientFor(context, address, { timeoutMs: 2000 });
  const worker = client.worker('g', 't', () => worker.stop());
  const running = worker.run();
  for (const options of [{ untilEmpty: true }, { idleTimeoutMs: 1 }])
    await assert.rejects(client.worker('g', 't', String, options).run(), { name: 'UnavailableError' });
  const { receive, settle } = scriptOf(await fakeServer(context, pb.QueueServiceService, CALLS, address));
  assert.deepEqual((await Promise.all([settle(), receive(['a']), running]))[0], 'ACCEPT a');
});

const GENERATORS = [function* () {}, async function* () {}];

async function deliver(fake, records, fields) {
  const [, reply] = await fake.next('receive');
  reply(null, pb.ReceiveResponse.create({ records, leaseMs: 600_000, ...fields }));
}

test('a generator is refused as a handler, and fails the job as a result', async (context) => {
  const { client, running, receive, settle, finish } = await scripted(context, async (job) => GENERATORS[job.lease]());
  for (const [at, generator] of GENERATORS.entries()) {
    for (const handler of [generator, generator.bind(null)]) assert.throws(() => client.worker('g', 't', handler), /generator function/);
    await receive([String(at)]);
    assert.match(await settle(), /^RELEASE . TypeError: the handler returned a generator/);
  }
  await finish(running);
});

test('a delay beyond retention fails a postponement and warns of a release', async (context) => {
  const { fake, client, running, settle, finish } = await scripted(context, (job) => job[job.lease]({ delayMs: 1_800_000 }));
  const appendTimeMs = BigInt(Date.now() - 3_000_000);
  for (const [lease, retentionTimeMs, expected] of [
    ['postpone', 0n, /^POSTPONE/],
    ['postpone', 7_200_000n, /^POSTPONE/],
    ['postpone', 3_600_000n, /^RELEASE postpone InvalidRequestError.*retention.group/],
    ['release', 3_600_000n, /^RELEASE release 1800000$/],
  ]) {
    await deliver(fake, [{ lease, appendTimeMs }], { retentionTimeMs });
    assert.match(await settle(), expected);
  }
  await finish(running);
  assert.match(client.warnings.at(-1), /may lose it.*retention.group/);
});

test('a plain postponement leaves out the records that retention would remove', async (context) => {
  const fake = await fakeServer(context, pb.QueueServiceService, CALLS);
  const queue = clientFor(context, fake.address).queue('g', 't');
  const leased = [{ lease: 'old' }, { lease: 'new', appendTimeMs: BigInt(Date.now()) }];
  const [records] = await Promise.all([queue.receive(), deliver(fake, leased, { retentionTimeMs: 3_600_000n })]);
  const refused = assert.rejects(queue.postpone(records, { delayMs: 5 }), { reason: 'INVALID_ARGUMENT', outcome: 'NOT_APPLIED' });
  assert.deepEqual(await Promise.all([scriptOf(fake).settle(), refused]), ['POSTPONE new 5', undefined]);
  assert.deepEqual([Boolean(records[0].error), Boolean(records[1].error)], [true, false]);
});

test('jobs that come before their time get one warning', async (context) => {
  const { fake, client, running, settle, finish } = await scripted(context, String);
  for (const [aheadMs, deliveryCount, warnings] of [
    [30_000, 1, 0],
    [3_600_000, 2, 0],
    [3_600_000, 1, 1],
    [3_600_000, 1, 1],
  ]) {
    const headers = [{ key: 'almadia-deliver-at', value: Buffer.from(String(Date.now() + aheadMs)) }];
    await Promise.all([deliver(fake, [{ lease: 'a', deliveryCount, record: { headers } }]), settle()]);
    assert.equal(client.warnings.filter((text) => text.includes('queues alter g --scheduled')).length, warnings);
  }
  await finish(running);
});

test('a handler that never takes its signal accepts late when its lease is lost', async (context) => {
  const { fake, client, running, receive, finish } = await scripted(context, () => client.warned(/Could not renew/));
  await receive(['a'], 30);
  let action;
  do {
    const [{ request }, reply] = await fake.next('settle');
    action = pb.SettleAction[request.settlements[0].action];
    reply(null, pb.SettleResponse.create({ results: [{ failure: { code: 10, reason: 'LEASE_LOST' } }] }));
  } while (action === 'SETTLE_ACTION_RENEW');
  assert.equal(action, 'SETTLE_ACTION_ACCEPT');
  await finish(running);
});

test('a wrong type names its argument', async (context) => {
  const client = clientFor(context, await closedPort());
  await assert.rejects(client.send('t', 5), /: value must be/);
  await assert.rejects(client.send('t', '', { key: 5 }), /: key must be/);
  await assert.rejects(client.send('t', '', { recordId: 5 }), /: recordId must be/);
  await assert.rejects(client.send('t', '', { headers: { h: 5 } }), /: the header h must be/);
});

test('a handler that a stop has cancelled rejects nothing', async (context) => {
  async function handle(job) {
    await Promise.all([aborted(job), worker.stop()]);
    job.reject('aborted');
  }
  const { worker, running, receive, settle, finish } = await scripted(context, handle);
  await receive(['a']);
  assert.equal(await settle(), 'RETURN a');
  await finish(running);
});
