// SPDX-License-Identifier: Apache-2.0
// Steps of the tour on queue groups.

const assert = require('node:assert/strict');
const { base64, call, createTopic, produce } = require('./broker');

/** @typedef {import('./user').Step} Step */

const QUEUE = { group: 'mail/<eu>', topic: 'jobs' };

const receive = async () => (await call('QueueService/Receive', { ...QUEUE, maxWaitMs: 30_000 })).records[0];

/** @param {{lease: string}} leased */
const reject = ({ lease }) => call('QueueService/Settle', { ...QUEUE, settlements: [{ lease, action: 'SETTLE_ACTION_REJECT' }] });

/** @type {Step} */
async function pausesAQueue(user) {
  await user.open('queues');
  await user.sees('No queue groups');
  await Promise.all([createTopic('jobs'), createTopic('jobs.dead')]);
  await produce('jobs', [{ value: base64('poison') }]);
  await call('QueueService/CreateQueueGroup', {
    group: QUEUE.group,
    topics: ['jobs'],
    config: { deadLetterTopic: 'jobs.dead', maxOpen: 1 },
  });
  await user.click(QUEUE.group);
  await user.sees('1 job of this queue waits for a worker');
  await user.click('Pause');
  await user.order({}, 'Workers keep their leases');
  assert.equal((await call('QueueService/Receive', QUEUE)).emptyReason, 'QUEUE_EMPTY_REASON_PAUSED');
  await user.click('Resume');
  await user.order({}, 'Deliveries continue');
}

/** @type {Step} */
async function createsAQueue(user) {
  await createTopic('letters');
  await user.open('queues');
  await user.click('Create queue');
  await user.order({ Name: 'post', Topics: 'letters', Lease: '1m' }, 'leases all records of letters');
  await user.sees('All jobs are finished');
  assert.equal((await call('QueueService/GetQueueGroup', { group: 'post' })).group.config.leaseMs, 60_000);
  await call('QueueService/DeleteQueueGroup', { group: 'post' });
}

/** @type {Step} */
async function redrivesInAQueue(user) {
  await reject(await receive());
  await user.click('Partitions');
  await user.click('Redrive by offset');
  await user.plan({ Offsets: '7' }, '1 record of jobs/0');
  await user.click('Redrive', user.dialog);
  await user.sees('Not in the topic: 7.');
  await user.plan({ Offsets: '7,8' }, '2 records of jobs/0');
  assert.equal(await user.dialog.getByText('Not in the topic').count(), 0);
  await user.dismiss();
  await user.click('Dead letters');
  await user.click('0@0', user.row('poison'));
  await user.sees(`Dead letter of ${QUEUE.group}`);
  assert.deepEqual((await user.detail.getByRole('button').allInnerTexts()).slice(0, 2), ['', 'Redrive']);
  assert.equal(await user.page.getByRole('button', { name: 'Send again' }).count(), 0);
  await user.inspect('dead-letter');
  await user.click('Duplicate here');
  await user.plan({}, 'To run the job again, use Redrive');
  await user.dismiss();
  await user.click('Redrive');
  await user.order({}, 'job 0@0 of jobs');
  await user.sees('1 job will be delivered again');
  await user.click(QUEUE.group, user.detail);
  await user.sees('No dead letters');
}

/** @type {Step} */
async function showsWhyAQueueIsStuck(user) {
  await call('TopicService/DeleteTopic', { topic: 'jobs.dead' });
  await produce('jobs', [{ value: base64('held back') }]);
  const redriven = await receive();
  assert.equal(redriven.record.value, base64('poison'));
  await reject(redriven);
  await user.open('');
  await user.click('Show', user.main.locator('.finding', { hasText: 'QUEUE_DEAD_LETTERS_STUCK' }));
  const { stats } = (await call('QueueService/GetQueueGroup', { group: QUEUE.group })).group.queues[0];
  for (const advice of [stats.openLimitAdvice, stats.deadLetterAdvice]) await user.sees(advice, user.main.locator('.notice'));
  await user.sees(/^Backlog2/);
  await user.inspect('queue');
  await user.click('Queues');
  await user.sees('dead letters stuck', user.row(QUEUE.group));
  await call('QueueService/DeleteQueueGroup', { group: QUEUE.group });
  await call('TopicService/DeleteTopic', { topic: 'jobs' });
}

module.exports = [createsAQueue, pausesAQueue, redrivesInAQueue, showsWhyAQueueIsStuck];
