// SPDX-License-Identifier: Apache-2.0
// The console under six loads. Prints the time from an input to the next paint, and memory. Only memory can fail the run.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { setTimeout: pause } = require('node:timers/promises');
const { TOP, base64, call, commit, createTopic, produce } = require('./broker');
const { runSteps } = require('./user');

/** @typedef {import('./user').Step} Step */
/** @typedef {InstanceType<typeof import('./user').User>} User */

const MIB = 1024 * 1024;
/** A record has at most 1 MiB, with the tag and length of its value. */
const VALUE_BYTES_MAX = MIB - 4;
const BATCHES_IN_FLIGHT_MAX = 8;
const WARM_UP_MS = 8000;
const MEASURE_MS = 20_000;
const HEAP_GROWTH_MIB_MAX = 8;
const ELEMENTS_MAX = 1500;
/** The browser reports no input that was faster. */
const REPORTED_MS_MIN = 16;

const ORDERS = fs
  .readFileSync(path.join(TOP, 'examples/data/orders.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

/**
 * Runs in the page, and collects the duration of each click and key press.
 * @param {number} durationThreshold
 */
function observeInputs(durationThreshold) {
  const seen = { inputs: 0, durations: /** @type {Record<number, number>} */ ({}) };
  for (const type of ['pointerdown', 'keydown']) addEventListener(type, () => seen.inputs++);
  const options = { type: 'event', durationThreshold };
  new PerformanceObserver((list) => {
    for (const { interactionId, duration } of /** @type {{interactionId?: number, duration: number}[]} */ (list.getEntries())) {
      if (interactionId) seen.durations[interactionId] = Math.max(duration, seen.durations[interactionId] ?? 0);
    }
  }).observe(options);
  return seen;
}

/**
 * The JavaScript heap with its buffers and the DOM, after a garbage collection.
 * @param {User} user
 */
async function heapMib({ page }) {
  const session = await page.context().newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize, embedderHeapUsedSize, backingStorageSize } = await session.send('Runtime.getHeapUsage');
  return (usedSize + embedderHeapUsedSize + backingStorageSize) / MIB;
}

/** @param {number[]} values */
function spread(values) {
  const sorted = [...values].sort((x, y) => x - y);
  const [median, p95, max] = [0.5, 0.95, 1].map((share) => Math.round(sorted[Math.ceil(share * sorted.length) - 1]));
  return `median ${median}, p95 ${p95}, max ${max} ms (${values.length})`;
}

/**
 * @param {User} user
 * @param {string} method whose calls are timed
 * @param {() => Promise<void>} act one round of inputs
 */
async function measure(user, method, act) {
  const { page } = user;
  /** @param {number} ms */
  const actFor = async (ms) => {
    for (const end = Date.now() + ms; Date.now() < end;) await act();
  };
  await actFor(WARM_UP_MS);
  const before = await heapMib(user);
  await page.evaluate('performance.clearResourceTimings(); performance.setResourceTimingBufferSize(2000)');
  const observed = await page.evaluateHandle(observeInputs, REPORTED_MS_MIN);
  await actFor(MEASURE_MS);
  const { inputs, durations } = await observed.jsonValue();
  const after = await heapMib(user);
  const elements = await page.locator('*').count();
  const calls = await page.evaluate(
    (end) =>
      performance
        .getEntriesByType('resource')
        .filter(({ name }) => name.endsWith(end))
        .map(({ duration }) => duration),
    method,
  );
  const reported = Object.values(durations);
  console.log(`    input to paint: ${spread(Array.from({ length: inputs }, (_, i) => reported[i] ?? REPORTED_MS_MIN))}`);
  console.log(`    ${method}: ${spread(calls)}`);
  console.log(`    heap: ${before.toFixed(1)} MiB, then ${after.toFixed(1)} MiB; ${elements} elements`);
  assert.ok(after - before < HEAP_GROWTH_MIB_MAX, 'the heap grows');
  assert.ok(elements < ELEMENTS_MAX, 'the page has too many elements');
}

/**
 * Opens records and switches their view while batches arrive at a fixed rate.
 * @param {User} user
 * @param {string} topic
 * @param {object[]} batch
 * @param {number} everyMs
 */
async function measureLiveView(user, topic, batch, everyMs, views = ['Hex', 'Text', 'JSON']) {
  await createTopic(topic, { partitions: 3, config: { maxBatchBytes: 3 * MIB } });
  await user.open(`topics/${topic}`);
  await user.sees(/^Live$/);
  const start = Date.now();
  let [sent, sending] = [0, true];
  const send = async () => {
    while (sending) {
      await pause(Math.max(0, start + sent++ * everyMs - Date.now()));
      await produce(topic, batch);
    }
  };
  const measured = measure(user, 'Fetch', async () => {
    await user.records.nth(2).click();
    for (const view of [...views, 'Close']) await user.click(view, user.detail);
    await user.click('Produce');
    await user.dialog.locator('form').waitFor();
    await user.page.keyboard.type('typing', { delay: 100 });
    await user.dismiss();
  });
  await Promise.all([
    ...Array.from({ length: BATCHES_IN_FLIGHT_MAX }, send),
    measured.finally(() => {
      sending = false;
    }),
  ]);
  console.log(
    `    ${Math.round((sent * batch.length * 1000) / (Date.now() - start))} records/s sent; ${await user.page.locator('.counts').innerText()}`,
  );
}

/**
 * Pages through a list and filters it.
 * @param {User} user
 * @param {'Topics' | 'Groups'} kind
 * @param {number} count
 * @param {(name: string) => Promise<unknown>} create
 */
async function measureList(user, kind, count, create) {
  await user.page.goto('about:blank');
  const names = Array.from({ length: count }, (_, i) => `a-${String(i).padStart(4, '0')}`).values();
  await Promise.all(
    Array.from({ length: 16 }, async () => {
      for (const name of names) await create(name);
    }),
  );
  await user.open('');
  await measure(user, `List${kind}`, async () => {
    await user.click('Overview');
    await user.sees(/^a-\d+$/);
    await user.click(kind);
    for (const [link, name] of [
      ['Next', 'a-0050'],
      ['Next', 'a-0100'],
      ['Previous', 'a-0050'],
    ]) {
      await user.click(link, user.main.locator('footer'));
      await user.sees(name);
    }
    await user.page.keyboard.type('/a-09', { delay: 100 });
    await user.sees('a-0900');
  });
}

/** @type {Step} */
const records6500PerSecond = (user) =>
  measureLiveView(
    user,
    'fast',
    ORDERS.slice(0, 650).map(({ key, value }) => ({ key: base64(key), value: base64(JSON.stringify(value)) })),
    100,
  );

/** @type {Step} */
function valuesOf1MiB(user) {
  const json = JSON.stringify(ORDERS.slice(0, 4500));
  return measureLiveView(
    user,
    'large',
    [{ value: base64(`[${json},"${'x'.repeat(VALUE_BYTES_MAX - Buffer.byteLength(json) - 5)}"]`) }],
    500,
  );
}

/** @type {Step} */
async function avro6500PerSecond(user) {
  const fields = ['order', 'text'].map((name) => ({ name, type: 'string' }));
  await call('SchemaService/RegisterSchema', {
    subject: 'avro-value',
    schema: { text: JSON.stringify({ type: 'record', name: 'Order', fields }) },
  });
  const json = ORDERS.slice(0, 650).map(({ value }) => JSON.stringify({ order: String(value.order), text: JSON.stringify(value) }));
  const { data } = await call('SchemaService/Encode', { topic: 'avro', json });
  await measureLiveView(
    user,
    'avro',
    data.map((value = '') => ({ value })),
    100,
    ['Hex', 'Decoded'],
  );
}

/** @type {Step} */
async function subjects10000(user) {
  const versions = Array.from({ length: 10_000 }, (_, i) => ({
    subject: `a-${String(i).padStart(4, '0')}`,
    version: 1,
    schema: { id: 1000, text: '"long"' },
  }));
  assert.equal((await call('SchemaService/ImportSchemas', { versions })).copiedVersions, versions.length);
  await user.open('');
  await measure(user, 'ListSchemas', async () => {
    await user.click('Schemas');
    await user.click('Next');
    await user.sees('a-0050');
    await user.page.keyboard.type('/999', { delay: 100 });
    await user.click('a-9999');
    await user.sees('Referred to by');
  });
}

/** @type {Step} */
const groups1000 = (user) => measureList(user, 'Groups', 1000, (name) => commit(name, 'fast', 1));

/** @type {Step} */
const topics5000 = (user) => measureList(user, 'Topics', 5000, (name) => createTopic(name, { replicationFactor: 1 }));

/** @type {Step} */
async function ranks5000Topics(user) {
  const records = ORDERS.slice(0, 2000).map(({ value }) => ({ value: base64(JSON.stringify(value)) }));
  await produce('a-4999', records);
  await user.open('');
  await user.sees('a-4999', user.main.locator('section', { hasText: 'Busiest topics' }));
  await user.inspect('overview-5000');
  await user.open('topics?filter=a-');
  await user.sees('5,000 topics');
  await user.click('Size');
  await user.sees('a-4999', user.main.locator('tbody tr').first());
  await user.inspect('topics-5000');
  await user.open(`topics/a-4999?record=0/1&field=order=${ORDERS[1].value.order}`);
  await user.sees(/\d match(es)? in 2,000/);
  await user.inspect('field-5000');
}

void runSteps([records6500PerSecond, valuesOf1MiB, avro6500PerSecond, subjects10000, groups1000, topics5000, ranks5000Topics]);
