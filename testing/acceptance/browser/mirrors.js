// SPDX-License-Identifier: Apache-2.0
// A mirror of a second broker, from its creation to a promotion.

const assert = require('node:assert/strict');
const { base64, call, createTopic, settings, shell } = require('./broker');
const { runSteps } = require('./user');

/** @typedef {import('./user').Step} Step */
/** @typedef {InstanceType<typeof import('./user').User>} User */

/**
 * @param {string} method
 * @param {object} request
 */
const callSource = (method, request) => call(method, request, settings.source.url);

/** @param {User} user */
const mirrorRow = (user, topic = 'orders') => user.main.locator('section tbody tr:has([data-title=State])', { hasText: topic });

/** @type {Step} */
async function staysQuietWithoutMirrors(user) {
  let calls = 0;
  user.page.on('request', (request) => request.url().includes('MirrorService') && calls++);
  await createTopic('taken');
  await user.open('topics');
  await user.sees('Healthy');
  await user.page.waitForResponse(/ListTopics/);
  assert.equal(calls, 0);
  // The footnote on counts names mirrors in every cluster.
  assert.doesNotMatch((await user.main.innerText()).replace(/^≤ marks.*/m, ''), /mirror/i);
}

/** @type {Step} */
async function describesTheMirror(user) {
  for (const topic of ['orders', 'empty', 'taken']) await callSource('TopicService/CreateTopic', { topic: { topic, partitions: 1 } });
  await callSource('ProducerService/Produce', { topic: 'orders', batch: { records: { records: [{ value: base64('first') }] } } });
  await callSource('GroupService/CommitOffsets', { group: 'billing', offsets: [{ source: { topic: 'orders' }, offset: 1 }] });
  await call('MirrorService/CreateMirror', { mirror: { mirror: 'old', bootstrapServers: settings.source.kafka } });
  await user.sees('following', mirrorRow(user));
  await user.sees('1', mirrorRow(user).locator('[data-title=Groups]'));
  await user.sees('NAME_TAKEN', mirrorRow(user, 'taken'));
  await user.sees('copy incomplete');
  await user.sees('blocked', user.main.locator('tr:has([data-title=Kind])', { hasText: 'NAME_TAKEN' }));
  await user.sees('ready', user.main.locator('tr:has([data-title=Move])', { hasText: 'billing' }));
  await user.sees('mirrored', user.row('orders'));
  assert.match((await shell(await user.main.locator('.command code').innerText())).stdout, /orders +following/i);
  await callSource('TopicService/DeleteTopic', { topic: 'empty' });
  await user.sees('stopped', mirrorRow(user, 'empty'));
  await user.inspect('mirrors');
}

/** @type {Step} */
async function showsNotesAsText(user) {
  const message = '<b>from</b> the source';
  await user.page.route(/DescribeMirror/, (route) => route.fulfill({ json: { notes: [{ code: 'SOURCE_REFUSED', message }] } }));
  await user.sees(message);
  await user.page.unrouteAll();
}

/**
 * @param {User} user
 * @param {number} count of each button that a mirrored topic lacks
 */
async function assertOffers(user, count) {
  for (const [route, loaded, ...names] of [
    ['empty', 'No records yet', 'Produce', 'Send the first record'],
    ['orders?record=0/0', 'Download', 'Send again', 'Copy Command'],
    ['orders/partitions', 'Verify', 'Trim', 'Add partitions'],
    ['orders/settings', 'retention.time'],
  ]) {
    await user.open(`topics/${route}`);
    await user.sees(loaded);
    for (const name of names) assert.equal(await user.main.getByRole('button', { name, exact: true }).count(), count, name);
  }
  assert.equal(await user.row('retention.time').getByRole('button').count(), count);
  assert.equal(await user.row('dedup.window').getByRole('button').count(), count);
  assert.equal(await user.row('durability').getByRole('button').count(), 1);
}

/** @type {Step} */
async function offersWritesOnlyAfterThePromotion(user) {
  await assertOffers(user, 0);
  await user.sees('read-only, mirror old');
  await user.inspect('mirrored-topic');
  await call('MirrorService/PromoteTopics', { mirror: 'old', all: true, force: true });
  await user.open('topics');
  await user.sees('promoted', mirrorRow(user));
  await assertOffers(user, 1);
}

void runSteps([staysQuietWithoutMirrors, describesTheMirror, showsNotesAsText, offersWritesOnlyAfterThePromotion]);
