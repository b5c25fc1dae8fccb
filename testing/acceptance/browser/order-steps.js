// SPDX-License-Identifier: Apache-2.0
// Steps of the tour that change topics, groups and brokers.

const assert = require('node:assert/strict');
const { call, commit, createTopic, getTopic, produce, shell, tellDemo, until } = require('./broker');

/** @typedef {import('./user').Step} Step */

/** @type {Step} */
async function createsAndFillsATopic(user) {
  await user.open('topics');
  await user.inspect('topics');
  await user.click('Create topic');
  await user.fill({ Name: 'orders' }, user.dialog);
  await user.sees('TOPIC_EXISTS');
  await user.plan({ Name: 'payments', Partitions: '1', 'retention.time': '2d' }, 'Creates payments with 1 partition and 3 replicas');
  await assert.rejects(getTopic('payments'), /TOPIC_NOT_FOUND/);
  await user.confirm();
  await user.click('Python');
  await user.inspect('empty-topic');
  await shell(`python3 -c '${await user.page.locator('.command code').innerText()}'`);
  await user.sees('hello', user.records);
  await user.click('Produce');
  await user.fill({ Headers: 'lang = es' }, user.dialog);
  await user.sees('Write the header as lang=es');
  await user.plan({ 'Value format': 'Base64', Value: '/wA=', Headers: 'a=b', Partition: '0' }, '2 B to payments/0');
  await user.inspect('produce');
  await user.confirm();
  await user.sees('ff 00', user.records);
  await user.click('Traffic');
  await user.inspect('traffic');
}

/** @type {Step} */
async function staysOnTheScreenIfASlowChangeWasDismissed(user) {
  await user.open('topics');
  await user.click('Create topic');
  await user.plan({ Name: 'slow', Partitions: '1' }, 'Creates slow');
  let release = () => {};
  const released = new Promise((resolve) => {
    release = () => resolve(undefined);
  });
  await user.page.route(/CreateTopic/, (route) => released.then(() => route.continue()), { times: 1 });
  await user.dialog.locator('button').last().click();
  await user.dismiss();
  release();
  await user.sees('Created slow.');
  assert.equal(await user.page.evaluate(() => location.hash), '#/topics');
  await call('TopicService/DeleteTopic', { topic: 'slow' });
}

/** @type {Step} */
async function changesSettings(user) {
  await user.open('topics/payments/settings');
  await user.click('Change', user.row('retention.records'));
  await user.plan({ 'retention.records': '1' }, 'permanently removes up to 1 record');
  await user.order({ 'retention.records': '500' }, 'No record is removed');
  await user.sees('500', user.row('retention.records'));
  await user.click('Change', user.row('labels'));
  // The command makes the change first, so the plan in the dialog is out of date.
  await shell(await user.plan({ Labels: "team=Ann's $hop" }, 'Sets 1 label'));
  await user.click('Apply');
  await user.sees('the plan has changed');
  await user.sees('Nothing changes yet');
  await user.dismiss();
  await user.sees("team=Ann's $hop");
  await user.inspect('topic-settings');
  await user.click('Change', user.row('labels'));
  await user.order({ Labels: '' }, 'removes 1');
  const { config, labels } = await getTopic('payments');
  assert.deepEqual([config.retentionTimeMs, config.retentionRecords, labels], ['172800000', '500', undefined]);
}

/** @type {Step} */
async function compactsATopic(user) {
  await createTopic('prices');
  await produce(
    'prices',
    ['thirty', '<b>forty</b>'].map((value) => ({ key: btoa('apple'), value: btoa(value) })),
  );
  await user.open('topics/prices/settings');
  await user.click('Change', user.row('Records then need a key'));
  await user.order({ compaction: 'on', 'compaction.min.age': '0s' }, 'permanently removes all but the newest');
  await user.open('topics/prices/partitions');
  await user.click('Compact');
  await user.order({}, 'Removes the superseded records');
  await user.sees('Removed 1 record');
  await user.open('topics/prices');
  await user.fill({ 'Latest value of a key': 'pear' });
  await user.sees('This key has no value');
  await user.fill({ 'Latest value of a key': 'apple' });
  await user.sees('<b>forty</b>', user.main.getByRole('status'));
  await user.click('Record 0/1');
  await user.inspect('latest-value');
  await call('TopicService/DeleteTopic', { topic: 'prices' });
}

/** @type {Step} */
async function warnsOfCombinedFeatures(user) {
  const topic = { topic: 'mixed', partitions: 1, config: { dedupWindowMs: 60_000 } };
  assert.match((await call('TopicService/CreateTopic', { topic })).warnings[0], /the records of transactions/);
  await user.open('topics/mixed/settings');
  for (const [row, key, value, warning] of [
    ['Records then need a key', 'compaction', 'on', 'unfinished jobs and dead letters'],
    ['such as 10GiB', 'retention.bytes', '1GiB', 'aborted transactions'],
    ['remembers record ids', 'dedup.window', '1h', 'the records of transactions'],
    ['Refuses values', 'schema.value', 'id', 'can refuse a resend'],
  ]) {
    await user.click('Change', user.row(row));
    await user.plan({ [key]: value }, warning);
    assert.equal(await user.dialog.getByText('can refuse a resend').count(), key === 'schema.value' ? 1 : 0);
    await user.dismiss();
  }
  await user.open('topics/mixed/partitions');
  await user.click('Add partitions');
  await user.plan({ 'Partitions in all': '2' }, 'record id again');
  await user.dismiss();
  await call('TopicService/DeleteTopic', { topic: 'mixed' });
}

/** @type {Step} */
async function managesAPartition(user) {
  await user.open('topics/payments/partitions');
  await user.click('Verify');
  await user.plan({}, 'All replicas are identical');
  await user.dismiss();
  for (const role of [/^#\d leader$/, /^#\d follower$/]) await user.sees(role, user.row('payments/0'));
  await user.click('Leader');
  await user.order({}, 'hands over');
  await user.sees(/Broker \d leads payments/);
  await user.click('Trim');
  await user.order({ 'Before offset': '1' }, 'removes up to 1 record');
  await user.sees('Removed up to 1 record');
  const { partition } = await call('TopicService/GetPartition', { topic: 'payments' });
  const unused = [1, 2, 3, 4].filter((id) => !partition.targetBrokerIds.includes(id));
  await user.click('Move');
  await user.order({ Brokers: [...partition.targetBrokerIds.slice(0, 2), ...unused].join() }, 'replicas of 1 partition');
  await user.sees(/^done$/);
  await user.open('topics/payments/settings');
  await user.click('Change', user.row('replication factor'));
  await user.order({ 'Replication factor': '4' }, 'replicas of 1 partition');
  await user.sees(/^done$/);
}

/** @type {Step} */
async function deletesATopic(user) {
  await user.open('topics/payments/settings');
  await user.click('Delete topic');
  await user.plan({}, 'cannot be restored');
  assert.ok(await user.dialog.getByRole('button', { name: 'Delete topic' }).isDisabled());
  await user.order({ 'Type payments to confirm': 'payments' }, 'cannot be restored');
  await user.open('topics/payments');
  await user.sees('TOPIC_NOT_FOUND');
}

/** @type {Step} */
async function resetsAndDeletesAGroup(user) {
  await commit('audit', 'many', 1000);
  await user.open('topics/many/groups');
  await user.click('audit');
  await user.sees('11,000');
  await user.click('Reset offsets');
  await user.plan({ 'Reset to': 'The end' }, 'skips up to 11,000');
  await shell(`${await user.plan({ 'Reset to': 'A time' }, 'reads up to 1,000 records again')} --dry-run`);
  await user.sees('Time (Europe/Madrid)', user.dialog);
  await user.order({ 'Reset to': 'A distance from now', Offsets: '-100', Topic: 'many', Partitions: '0' }, 'reads up to 100 records again');
  await user.sees('11,100');
  await user.click('Delete');
  await user.order({}, 'Deletes the group');
  await assert.rejects(call('GroupService/GetGroup', { group: 'audit' }), /GROUP_NOT_FOUND/);
  await user.inspect('groups');
}

/** @type {Step} */
async function pausesAGroupAndRemovesAMember(user) {
  await user.open('groups/demo-reader');
  await user.click('Pause');
  await user.order({ Duration: '10m' }, 'for 10 min');
  await user.sees('Resumes at');
  await user.inspect('group');
  await user.click('Reset offsets');
  await user.inspect('reset', 'dark-1280');
  await user.dismiss();
  await user.click('Resume');
  await user.order({}, 'Deliveries continue');
  await user.sees(/^stable$/);
  await user.click('Remove');
  await user.order({}, 'reassigns its 3 partitions');
}

/** @type {Step} */
async function drainsABroker(user) {
  await user.open('brokers');
  await user.click('Drain', user.row('Broker 3'));
  await user.order({}, 'keeps leaders off');
  await user.sees(/^done$/);
  await user.click('Brokers');
  await user.sees(/^drained$/);
  await user.inspect('brokers');
  await user.click('Broker 3');
  await user.click('Undrain');
  await user.order({}, 'lead partitions again');
  await user.sees(/^active$/);
  await user.inspect('broker');
}

/** @type {Step} */
async function rebalances(user) {
  await user.open('brokers');
  await user.click('Rebalance');
  await user.order({}, 'Changes the replicas of');
  await user.sees(/^done$/);
}

/** @type {Step} */
async function decommissionsABroker(user) {
  await user.open('brokers/4');
  await user.click('Decommission');
  await user.plan({ 'Copy limit per broker and second': '50MiB', 'Type 4 to confirm': '4' }, '--throttle 50MiB');
  await user.inspect('decommission');
  await user.confirm();
  await user.sees(/^done$/);
  await user.click('Operations');
  await user.inspect('operations');
  assert.equal((await call('ClusterService/ListBrokers', {})).brokers.length, 3);
}

/** The only replica of a partition cannot leave a dead broker, so the decommission stays blocked. @type {Step} */
async function cancelsABlockedOperation(user) {
  await createTopic('lonely', { partitions: 8, replicationFactor: 1 });
  await until('all partitions have leaders', async () => (await call('ClusterService/GetClusterHealth', {})).healthy);
  tellDemo('kill 3');
  await user.open('topics/lonely/partitions');
  await user.sees(/^no leader$/);
  await user.open('brokers');
  await user.sees('unreachable', user.row('Broker 3'));
  assert.equal(await user.row('Broker 3').locator('td.number').first().innerText(), '–');
  for (const undo of ['Cancel operation', 'Recommission']) {
    await user.open('brokers/3');
    await user.click('Decommission');
    await user.order({ 'Type 3 to confirm': '3' }, 'removed from the cluster');
    await user.sees('Waiting for');
    await (undo === 'Recommission' ? user.open('brokers/3') : user.inspect('operation'));
    await user.click(undo);
    await user.order({}, 'Replicas that have');
  }
  await call('TopicService/DeleteTopic', { topic: 'lonely' });
  tellDemo('start 3');
  await user.sees(/^active$/);
}

module.exports = [
  staysOnTheScreenIfASlowChangeWasDismissed,
  createsAndFillsATopic,
  changesSettings,
  compactsATopic,
  warnsOfCombinedFeatures,
  managesAPartition,
  deletesATopic,
  resetsAndDeletesAGroup,
  pausesAGroupAndRemovesAMember,
  drainsABroker,
  rebalances,
  cancelsABlockedOperation,
  decommissionsABroker,
];
