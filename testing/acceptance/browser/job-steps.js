// SPDX-License-Identifier: Apache-2.0
// Steps of the tour that find a stuck job, read why, and send it again. The steps play the workers too.

const assert = require('node:assert/strict');
const { base64, call, createTopic, produce, shell, until } = require('./broker');

/** @typedef {import('./user').Step} Step */
/** @typedef {{group: string, topic: string}} Queue */
/** @typedef {{lease: string, offset?: string}} Leased */

const FAILING = { group: 'billing', topic: 'invoices' };
const HUNG = { group: 'exporter', topic: 'exports' };
const UNSERVED = { group: 'resizer', topic: 'uploads' };
const DEAD_TOPIC = 'invoices.dead';
const ERROR = "KeyError: 'vat_rate'; caused by LookupError: no tax table for <NO>";
const HOUR_MS = 3_600_000;

/**
 * @param {Queue} queue
 * @param {number} jobs
 */
async function createQueue({ group, topic }, jobs, config = {}) {
  await createTopic(topic);
  await call('QueueService/CreateQueueGroup', { group, topics: [topic], config });
  await produce(
    topic,
    Array.from({ length: jobs }, (_, n) => ({ value: base64(`{"order":"A-${1000 + n}","country":"NO"}`) })),
  );
}

/**
 * @param {Queue} queue
 * @param {number} count
 */
async function lease(queue, count, worker = 'web-1-4711-9f3c') {
  /** @type {Leased[]} */
  const held = [];
  await until(`${count} jobs are leased`, async () => {
    const { records = [] } = await call('QueueService/Receive', { ...queue, worker, maxRecords: count - held.length, maxWaitMs: 1000 });
    return held.push(...records) === count;
  });
  return held;
}

/**
 * @param {Queue} queue
 * @param {Leased[]} jobs
 * @param {string} action
 */
const settle = (queue, jobs, action, fields = {}) =>
  call('QueueService/Settle', {
    ...queue,
    settlements: jobs.map(({ lease }) => ({ lease, action: `SETTLE_ACTION_${action}`, ...fields })),
  });

/** @param {Leased[]} jobs */
const offsetsOf = (jobs) => jobs.map(({ offset = '0' }) => Number(offset)).sort((x, y) => x - y);

/** @param {Queue} queue */
async function deleteQueue({ group, topic }) {
  await call('QueueService/DeleteQueueGroup', { group });
  await call('TopicService/DeleteTopic', { topic });
}

/** @type {Step} */
async function tellsQueuesInTroubleApart(user) {
  await createTopic(DEAD_TOPIC);
  await createQueue(FAILING, 8, { deadLetterTopic: DEAD_TOPIC, maxDeliveries: 2, backoffMinMs: HOUR_MS });
  await createQueue(HUNG, 1, { leaseMs: 5000 });
  await createQueue(UNSERVED, 60);
  const jobs = await lease(FAILING, 8);
  await settle(FAILING, jobs.slice(0, 4), 'REJECT', { reason: 'ValueError: the customer has no address' });
  await settle(FAILING, jobs.slice(4, 7), 'RELEASE', { reason: ERROR });
  await settle(FAILING, jobs.slice(7), 'ACCEPT');
  const hung = await lease(HUNG, 1, 'batch-2-88-01ab');
  // The last renewal fails, because the job is released.
  const renewals = setInterval(() => Promise.allSettled([settle(HUNG, hung, 'RENEW')]), 300);
  try {
    await user.open('queues');
    const expected = { billing: ['failing', 'dead letters'], exporter: ['may be hung'], resizer: ['no workers'] };
    for (const [group, badges] of Object.entries(expected)) {
      for (const badge of badges) await user.sees(badge, user.row(group));
      assert.deepEqual(await user.row(group).locator('.badge').allInnerTexts(), badges);
    }
    await user.sees(/^4$/, user.row('billing').locator('[data-title="Dead letters"]'));
    await user.open('');
    await user.sees('3 queues need attention');
    await user.inspect('queues-overview');
    await user.click('may be hung');
    await user.click('Release', user.row('batch-2-88-01ab'));
    await user.order({}, 'is not stopped');
    await user.sees('No job matches');
  } finally {
    clearInterval(renewals);
  }
  await settle(HUNG, await lease(HUNG, 1), 'ACCEPT');
}

/** @type {Step} */
async function findsAFailingJobAndRedrivesItAfterTheFix(user) {
  await user.open('');
  await user.click(/^(failing|retrying)$/, user.row('billing'));
  await user.sees(ERROR, user.row('0@4'));
  await user.sees('1 of 2', user.row('0@4'));
  await user.inspect('queue-jobs', 'light-1280');
  await user.click('0@4');
  await user.sees('A-1004', user.detail);
  await user.page.goBack();
  await user.click('Release', user.row('0@4'));
  assert.match(await user.plan({}, 'the next worker gets it now'), /^almadia queues release billing invoices 0@4 /);
  await user.confirm();
  await settle(FAILING, await lease(FAILING, 1), 'RELEASE', { reason: ERROR });
  await user.click('Dead letters');
  await user.sees(ERROR, user.row('A-1004'));

  await user.click('Redrive', user.row('A-1004'));
  await user.order({}, 'Delivers 1 job again');
  const fixed = await lease(FAILING, 1);
  assert.deepEqual(offsetsOf(fixed), [4]);
  await settle(FAILING, fixed, 'ACCEPT');
  await user.row('A-1004').waitFor({ state: 'detached' });
  await user.sees(/^Dead letters4not redriven$/);
}

/** @type {Step} */
async function redrivesASelectionByKeyboardAndThenAll(user) {
  const { keyboard } = user.page;
  await user.click('Jobs');
  await user.click('Make dead', user.row('0@5'));
  await user.fill({ Reason: "<img src='x'> \u202eby hand" }, user.dialog);
  await shell(await user.dialog.locator('.command code', { hasText: 'by hand' }).innerText());
  await user.dismiss();
  await user.click('Dead letters');
  await user.sees("<img src='x'> ‹U+202E›by hand");
  for (const order of ['A-1001', 'A-1002']) await user.row(order).getByRole('checkbox').press('Space');
  await user.inspect('dead-letters');
  await user.page.getByLabel('Select this page').focus();
  await keyboard.press('Tab');
  await keyboard.press('Enter');
  await user.order({}, 'Delivers 2 jobs again');
  assert.deepEqual(offsetsOf(await lease(FAILING, 2)), [1, 2]);
  await user.click('Redrive all');
  assert.match(await user.plan({}, 'all dead letters'), /^almadia queues redrive billing --server/);
  await user.confirm();
  await user.sees('No dead letters');
  assert.deepEqual(offsetsOf(await lease(FAILING, 3)), [0, 3, 5]);
  await user.click('Workers');
  await user.sees(/^5$/, user.row('web-1-4711-9f3c'));
}

/** @type {Step} */
async function searchesDeadLettersAndRedrivesOnlyTheMatches(user) {
  const queue = { group: 'shipper', topic: 'parcels' };
  const deadLetterTopic = 'parcels.dead';
  await Promise.all([queue.topic, deadLetterTopic].map((topic) => createTopic(topic)));
  await call('QueueService/CreateQueueGroup', { group: queue.group, topics: [queue.topic], config: { deadLetterTopic } });
  const envelope = 'the same in every job, '.repeat(12);
  await produce(
    queue.topic,
    Array.from({ length: 120 }, (_, n) => ({
      key: base64(`k${n}`),
      value: base64(JSON.stringify({ envelope, parcel: `P-${1000 + n}`, n })),
    })),
  );
  await settle(queue, await lease(queue, 120), 'REJECT', { reason: 'no address' });
  await user.open(`queues/${queue.group}/dead-letters`);
  await user.sees(/^Dead letters120/);
  await user.sees('P-1049');
  const previews = await user.main.locator('[data-title=Job] div code').allInnerTexts();
  assert.equal(new Set(previews).size, 50);

  await user.fill({ Search: 'p-1117' });
  await user.sees('Redrive 1 match');
  await user.sees('P-1117', user.row('parcels/0@117').locator('mark'));
  await user.fill({ Search: '', Key: 'k11' });
  await user.sees('parcels/0@11 · key k11');
  await user.sees('Redrive 1 match');
  await user.fill({ Key: '', Field: 'n <> 1' });
  await user.sees('The operators are');
  await user.fill({ Field: 'm = 1' });
  for (const text of ['No matching dead letters', 'No value so far has the field m']) await user.sees(text);
  await user.fill({ Field: 'n = 3 or n >= 118' });
  await user.sees('P-1119');
  await user.inspect('dead-letter-search');
  assert.equal(await user.page.getByRole('button', { name: 'Redrive all' }).count(), 0);
  await user.click('Redrive 3 matches');
  await user.order({}, 'Delivers 3 jobs again');
  assert.deepEqual(offsetsOf(await lease(queue, 3)), [3, 118, 119]);
  await user.sees('No matching dead letters');
  await user.sees(/^Dead letters117/);
  await user.open('queues');
  await deleteQueue(queue);
  await call('TopicService/DeleteTopic', { topic: deadLetterTopic });
}

/** @type {Step} */
async function pagesAndFiltersJobs(user) {
  await settle(UNSERVED, (await lease(UNSERVED, 60)).slice(59), 'RELEASE', { reason: `${'long '.repeat(50)}end`, delayMs: HOUR_MS });
  await user.open(`queues/${UNSERVED.group}`);
  await user.sees('0@49');
  await user.click('Next');
  await user.sees('0@50');
  await user.fill({ Show: 'Delayed' });
  await user.row('0@50').waitFor({ state: 'detached' });
  await user.row('0@59').locator('summary').press('Enter');
  await user.sees(/long end$/);
  await user.click('Make dead');
  await user.order({}, 'Discards the job');
  await user.click('Dead letters');
  await user.sees('It has discarded 1 dead job.');
}

/** @type {Step} */
async function namesTheQueueGroupsOfATopic(user) {
  await user.open(`topics/${UNSERVED.topic}/groups`);
  await user.sees(UNSERVED.group);
  for (const [topic, loss] of [
    [UNSERVED.topic, 'resizer59 unfinished jobs'],
    [DEAD_TOPIC, 'billingits dead letters'],
  ]) {
    await user.open(`topics/${topic}/settings`);
    await user.sees(topic, user.main.locator('h1'));
    await user.click('Delete topic');
    await user.plan({}, loss);
    await user.dismiss();
  }
  await user.open('queues');
  await Promise.all([FAILING, HUNG, UNSERVED].map(deleteQueue));
  await call('TopicService/DeleteTopic', { topic: DEAD_TOPIC });
}

/** @type {Step} */
async function showsTheLongestNames(user) {
  const [group, topic, deadLetterTopic] = ['g', 't', 'd'].map((letter) => letter.repeat(249));
  const queue = { group, topic };
  await createTopic(deadLetterTopic);
  await createQueue(queue, 2, { deadLetterTopic });
  await settle(queue, (await lease(queue, 2, 'w'.repeat(100))).slice(1), 'REJECT', { reason: 'r'.repeat(1000) });
  for (const [name, route, sign] of [
    ['overview', '', group],
    ['topics', 'topics', topic],
    ['groups', `topics/${topic}/groups`, group],
    ['jobs', `queues/${group}`, 'www'],
    ['letters', `queues/${group}/dead-letters`, 'rrr'],
    ['record', `topics/${deadLetterTopic}?record=0/0`, 'Dead letter of'],
  ]) {
    await user.open(route);
    await user.sees(sign);
    await user.fits(`long-${name}`);
  }
  await user.click('Redrive');
  await user.plan({}, 'Delivers job');
  await user.fits('long-dialog');
  await user.dismiss();
  await user.open('queues');
  await deleteQueue(queue);
  await call('TopicService/DeleteTopic', { topic: deadLetterTopic });
}

module.exports = [
  tellsQueuesInTroubleApart,
  findsAFailingJobAndRedrivesItAfterTheFix,
  redrivesASelectionByKeyboardAndThenAll,
  searchesDeadLettersAndRedrivesOnlyTheMatches,
  pagesAndFiltersJobs,
  namesTheQueueGroupsOfATopic,
  showsTheLongestNames,
];
