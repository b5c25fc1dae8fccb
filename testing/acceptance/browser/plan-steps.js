// SPDX-License-Identifier: Apache-2.0
// Steps of the tour in which only what was confirmed may happen, although the cluster changes while a dialog is open.

const assert = require('node:assert/strict');
const { base64, call, commit, createTopic, getTopic, produce } = require('./broker');

/** @typedef {import('./user').Step} Step */

/**
 * Retention removes whole batches, so each has 50 records.
 * @param {string} topic
 * @param {number} batches
 */
async function fill(topic, batches) {
  for (let batch = 0; batch < batches; batch++) await produce(topic, Array(50).fill({ value: base64('x') }));
}

/** @type {Step} */
async function asksAgainIfAChangeNowRemovesMore(user) {
  await createTopic('growing');
  await fill('growing', 1);
  await user.open('topics/growing/settings');
  await user.click('Change', user.row('retention.records'));
  await user.plan({ 'retention.records': '100' }, 'No record is removed now');
  await fill('growing', 6);
  await user.dialog.getByRole('button', { name: 'Apply' }).dblclick();
  await user.sees('the plan has changed');
  await user.sees('permanently removes up to 250 records');
  await user.inspect('changed-plan');
  await user.dialog.getByLabel('retention.records').press('Enter');
  await fill('growing', 6);
  await user.dialog.locator('button.danger').click();
  await user.sees('permanently removes up to 550 records');
  assert.equal((await getTopic('growing')).config.retentionRecords, '-1');
  // A topic that never stops growing can still be changed.
  await fill('growing', 1);
  await user.confirm();
  assert.equal((await getTopic('growing')).config.retentionRecords, '100');
  await call('TopicService/DeleteTopic', { topic: 'growing' });
}

/** @type {Step} */
async function appliesAChangeAfterSomebodyElsesOnceItIsConfirmedAgain(user) {
  await createTopic('shared');
  await user.open('topics/shared/settings');
  await user.sees('shared', user.main.locator('h1'));
  await user.click('Change', user.row('retention.records'));
  await user.plan({ 'retention.records': '900' }, 'from unlimited to 900');
  const topic = { topic: 'shared', config: { retentionRecords: 700 } };
  await call('TopicService/UpdateTopic', { topic, updateMask: 'config.retentionRecords' });
  await user.click('Apply');
  await user.sees('the plan has changed');
  await user.order({}, 'from 700 to 900');
  assert.equal((await getTopic('shared')).config.retentionRecords, '900');
}

/** @type {Step} */
async function namesTheRecordsAndGroupsOfATopicBeforeItIsDeleted(user) {
  await fill('shared', 2);
  await commit('first-reader', 'shared', 10);
  await user.click('Delete topic');
  await user.plan({ 'Type shared to confirm': 'shared' }, 'Deletes shared with up to 100 records');
  await user.sees('first-reader', user.dialog);
  await commit('second-reader', 'shared', 20);
  await user.click('Delete topic', user.dialog);
  await user.sees('second-reader', user.dialog);
  await getTopic('shared');
  for (const group of ['first-reader', 'second-reader']) await call('GroupService/DeleteGroup', { group });
  await user.confirm();
  await assert.rejects(getTopic('shared'), /TOPIC_NOT_FOUND/);
}

/** @type {Step} */
async function redrivesAJobOnlyOnce(user) {
  const queue = { group: 'once', topic: 'once' };
  await Promise.all([createTopic('once'), createTopic('once.dead')]);
  await produce('once', [{ value: base64('first try') }]);
  await call('QueueService/CreateQueueGroup', { group: 'once', topics: ['once'], config: { deadLetterTopic: 'once.dead' } });
  const [{ lease }] = (await call('QueueService/Receive', { ...queue, maxWaitMs: 30_000 })).records;
  await call('QueueService/Settle', { ...queue, settlements: [{ lease, action: 'SETTLE_ACTION_REJECT' }] });
  await user.open('queues/once');
  await user.click('Dead letters');
  await user.sees('first try');
  await user.click('Partitions');
  await user.click('Redrive by offset');
  await user.order({ Offsets: '0' }, '1 record of once/0');
  await user.click('Dead letters');
  await user.sees('No dead letters');
  await user.open('groups');
  await user.sees('owned by a queue', user.row('once.redrive'));
  await user.click('once.redrive');
  await user.sees('cannot be reset or deleted');
  assert.equal(await user.main.getByRole('button', { name: /^(Delete|Reset offsets)$/ }).count(), 0);
  await user.open('queues');
  await call('QueueService/DeleteQueueGroup', { group: 'once' });
  for (const topic of ['once', 'once.dead']) await call('TopicService/DeleteTopic', { topic });
}

/** @type {Step} */
async function findsATombstoneInAnAddedPartition(user) {
  await createTopic('grown', { config: { compaction: 'COMPACTION_ON' } });
  await produce('grown', [{ key: base64('d'), value: base64('old') }]);
  await user.open('topics/grown/partitions');
  await user.sees('grown/0');
  await user.click('Add partitions');
  await user.order({ 'Partitions in all': '2' }, 'Adds 1 partition');
  await call('ProducerService/Produce', { topic: 'grown', partition: 1, batch: { records: { records: [{ key: base64('d') }] } } });
  await user.open('topics/grown?latest=d');
  await user.sees('Tombstone 1/0');
  await user.open('topics');
  await call('TopicService/DeleteTopic', { topic: 'grown' });
}

module.exports = [
  asksAgainIfAChangeNowRemovesMore,
  appliesAChangeAfterSomebodyElsesOnceItIsConfirmedAgain,
  namesTheRecordsAndGroupsOfATopicBeforeItIsDeleted,
  redrivesAJobOnlyOnce,
  findsATombstoneInAnAddedPartition,
];
