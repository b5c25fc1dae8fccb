// SPDX-License-Identifier: Apache-2.0
// The first minute after `almadia demo`, by clicks alone, and then the screens that it leads to.

const assert = require('node:assert/strict');
const { call, settings, tellDemo, until } = require('./broker');
const { runSteps } = require('./user');

/** @typedef {import('./user').Step} Step */

/** A broker that leads a partition of orders-live and does not serve the page. */
let victim = 2;

/** @type {Step} */
async function watchesSearchesProducesAndSeesAnElection(user) {
  await user.page.goto(settings.url);
  await user.sees('The cluster is healthy');
  await user.click('orders-live');
  await user.sees(/^Live$/);
  const newest = await user.records.first().innerText();
  await until('a record arrives', async () => (await user.records.first().innerText()) !== newest);

  await user.fill({ Search: 'a-10001' });
  await user.sees(/\d+ match/);
  await user.records.first().click();
  await user.sees('"A-10001"', user.detail);

  await user.fill({ Search: 'hello' });
  await user.detail.waitFor({ state: 'detached' });
  await user.click('Produce');
  await user.order({ Key: 'me', Value: 'hello' }, 'a value of 5 B to the partition of its key');
  await user.sees(/Stored at \d+\/\d+/);
  await user.sees('hello', user.records);

  await user.click('Cluster events');
  /** @type {{partitions: Record<string, number>[]}} */
  const { partitions } = await call('TopicService/ListPartitions', { topic: 'orders-live' });
  if (!partitions.some((each) => each.leaderBrokerId === victim)) victim = 3;
  tellDemo(`kill ${victim}`);
  await user.sees(/leads, term (?!1\b)/, user.main.locator('li', { hasText: 'orders-live/' }));
  await user.sees('A majority of the replicas elected this leader');
  await user.click('Overview');
  await user.sees('BROKER_UNREACHABLE');
  await user.sees('The cluster works');
  await user.sees(`Broker 1 cannot reach broker ${victim}.`);
  await user.sees(`Open on broker ${victim}`);
}

/** @type {Step} */
async function readsWhatTheFailureMeans(user) {
  await user.inspect('failure', 'dark-1280', 'dark-400');
  await user.click('Explain');
  await user.sees('What to do', user.dialog);
  await user.inspect('explanation');
  await user.dismiss();
  await user.click('Cluster events');
  await user.inspect('events', 'light-1280');
  await user.fill({ 'Filter events': 'topic_created' });
  await user.page.getByText('LEADER_CHANGED').first().waitFor({ state: 'detached' });
  await user.open('topics/orders/partitions');
  await user.sees(`#${victim} unreachable`);
  await user.inspect('partitions');
}

/** @type {Step} */
async function seesAnOutageCalledSo(user) {
  for (const id of [2, 3]) tellDemo(`kill ${id}`);
  await user.sees('The cluster is down, or broker 1 is isolated');
  await user.sees('Broker 1 is cut off from brokers 2 and 3.');
  await user.sees('METADATA_NO_LEADER', user.main.locator('.finding'));
  assert.match(await user.main.locator('.badge').first().innerText(), /NO_LEADER/);
  await user.inspect('outage');
  for (const id of [2, 3]) tellDemo(`start ${id}`);
  await user.sees('The cluster is healthy');
}

/** @type {Step} */
async function seesTheClusterRecover(user) {
  tellDemo(`start ${victim}`);
  // The manual shows the cluster after its leaders have moved back, which takes about a minute.
  if (settings.manual) await user.page.locator('.cluster-state .warn').waitFor({ state: 'detached', timeout: 150_000 });
  await user.open('topics/orders-live');
  await user.sees(/^Live$/);
  await user.click('Pause');
  await user.inspect('live', 'light-400');
  await user.click('Resume');
  await user.records.filter({ hasText: 'placed' }).first().click();
  const held = await user.records.first().innerText();
  await user.sees(/Show \d+ new record/);
  assert.equal(await user.records.first().innerText(), held);
  await user.sees(/^Healthy$/);
  await user.inspect('record', 'light-1280');
  await user.click('Overview');
  await user.sees('3 of 3');
  await user.inspect('overview', 'light-1280');
}

void runSteps([watchesSearchesProducesAndSeesAnElection, readsWhatTheFailureMeans, seesTheClusterRecover, seesAnOutageCalledSo]);
