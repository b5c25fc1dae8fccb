// SPDX-License-Identifier: Apache-2.0
// Every screen and action of the console, through a proxy that serves it below a path.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const { pipeline } = require('node:stream');
const acorn = require('../../../tools/js/node_modules/acorn');
const { base64, call, getTopic, produce, settings, TOP, tellDemo, until } = require('./broker');
const jobSteps = require('./job-steps');
const orderSteps = require('./order-steps');
const planSteps = require('./plan-steps');
const queueSteps = require('./queue-steps');
const recordSteps = require('./record-steps');
const schemaSteps = require('./schema-steps');
const searchSteps = require('./search-steps');
const typingSteps = require('./typing-steps');
const unitSteps = require('./unit-steps');
const { runSteps } = require('./user');

/** @typedef {import('./user').Step} Step */

const PREFIX = '/tools/almadia';
/** @type {string[]} requests outside the prefix */
const strays = [];
/** @type {Set<http.ServerResponse>} */
const streams = new Set();

const proxy = http.createServer((request, response) => {
  const { url = '', method, headers } = request;
  if (!url.startsWith(`${PREFIX}/`)) {
    strays.push(url);
    response.writeHead(404).end();
    return;
  }
  if (headers.accept === 'application/x-ndjson') streams.add(response);
  const upstream = http.request(settings.url + url.slice(PREFIX.length), { method, headers, agent: false }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
    pipeline(answer, response, () => streams.delete(response));
  });
  upstream.on('error', () => (response.headersSent ? response.destroy() : response.writeHead(502).end('Bad Gateway')));
  response.on('close', () => {
    streams.delete(response);
    upstream.destroy();
  });
  request.pipe(upstream);
});

/** @type {Step} */
async function worksByKeyboard(user) {
  const { keyboard } = user.page;
  await user.open('nowhere');
  await user.sees('Page not found');
  await keyboard.press('?');
  await user.sees('Keyboard shortcuts');
  await user.dismiss();
  // The second key must follow soon, so it does not wait until the page has handled the first.
  await Promise.all([keyboard.press('g'), keyboard.press('s')]);
  await user.sees('Broker settings');
  await keyboard.type('/http');
  await user.page.waitForURL(/filter=http$/);
  await user.fill({ Broker: 'Broker 4' });
  await user.sees(/^read$/);
  await user.inspect('settings');
  await user.click('Dark');
  await user.page.waitForFunction(() => getComputedStyle(document.body).colorScheme === 'dark');
  await user.click('Auto');
}

/** @type {Step} */
async function callsTheApi(user) {
  await user.open('api');
  await user.click('GetTopic');
  await user.fill({ topic: 'orders' });
  await user.click('Send');
  await user.sees('"replicationFactor"');
  await user.inspect('api');
  await user.click('Subscribe');
  await user.fill({ topic: 'odd', start: '{' });
  await user.sees('start is not valid JSON');
  await user.fill({ start: '{"latest":{}}' });
  await user.click('Send');
  await user.sees('"caughtUp"');
  await user.click('Stop');
  await until('the stream is closed', () => streams.size === 0);
  await user.click('CreateTopic');
  await user.sees('makes changes');
  await user.fill({ topic: '{"topic":"by-api","partitions":1}' });
  await user.click('Send');
  await user.plan({}, 'With validateOnly');
  await assert.rejects(getTopic('by-api'), /TOPIC_NOT_FOUND/);
  await user.confirm();
  await getTopic('by-api');
}

/** @type {Step} */
async function offersNoChangesIfReadOnly(user) {
  await user.page.goto(`${settings.readOnlyUrl}/#/topics/odd?record=0/1`);
  await user.sees('Read-only');
  await user.sees('9007199254740993', user.records);
  for (const name of ['Produce', 'Send again']) assert.ok(await user.page.getByRole('button', { name }).isDisabled());
  await user.page.goto(`${settings.readOnlyUrl}/#/schemas/odd-value`);
  for (const name of ['Register version', 'Change settings']) assert.ok(await user.page.getByRole('button', { name }).isDisabled());
}

/** @type {Step} */
async function resumesAfterHidingAndAfterItsBrokerDied(user) {
  /**
   * Headless Chromium never hides a tab.
   * @param {boolean} hidden
   */
  const setHidden = (hidden) =>
    user.page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true }).dispatchEvent(new Event('visibilitychange'));
    }, hidden);
  await user.open('topics/by-api');
  await user.sees(/^Live$/);
  await until('one stream is open', () => streams.size === 1);
  await setHidden(true);
  await until('no stream is open', () => streams.size === 0);
  await produce('by-api', [{ value: base64('while hidden') }]);
  await setHidden(false);
  await user.sees('while hidden');

  tellDemo('kill 1');
  await user.sees('Broker 1 does not answer');
  const other = await user.page.getByRole('link', { name: 'Open on broker 2' }).getAttribute('href');
  await user.inspect('disconnected');
  assert.ok((await fetch(String(other).replace('#/topics/by-api', 'v1/topics/by-api/records?from=-1'))).ok);
  tellDemo('start 1');
  await user.sees(/^Live$/);
  await user.click('Produce');
  await user.order({ Value: 'back again' }, '10 B');
  await user.sees('back again', user.records);
  assert.equal(await user.records.count(), 2);
}

/** @type {Step} */
async function guidesThroughAnEmptyCluster(user) {
  for (const { topic } of (await call('TopicService/ListTopics', {})).topics) await call('TopicService/DeleteTopic', { topic });
  await user.open('');
  await user.sees('Create the first topic');
  await user.inspect('empty-cluster');
}

/** @type {Step} */
async function staysBelowThePathOfTheProxy() {
  assert.deepEqual(strays, []);
}

/**
 * A script's syntax tree, without the positions of its nodes.
 * @param {string} text
 */
function syntaxOf(text) {
  const tree = acorn.parse(text, { ecmaVersion: 'latest', sourceType: 'module' });
  return JSON.stringify(tree, (key, value) =>
    key === 'start' || key === 'end' ? undefined : typeof value === 'bigint' ? `${value}n` : value,
  );
}

/** @type {Step} */
async function servesEachScriptAsTheSameProgram() {
  const folder = path.join(TOP, 'broker-server/src/main/resources/console');
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js'));
  assert.ok(names.includes('main.js'));
  for (const name of names) {
    const served = await (await fetch(`${settings.url}/console/${name}`)).text();
    assert.deepEqual([name, syntaxOf(served)], [name, syntaxOf(fs.readFileSync(path.join(folder, name), 'utf8'))]);
  }
}

proxy.listen(0, '127.0.0.1', async () => {
  const { port } = /** @type {import('node:net').AddressInfo} */ (proxy.address());
  const steps = [
    ...recordSteps,
    worksByKeyboard,
    ...typingSteps,
    callsTheApi,
    offersNoChangesIfReadOnly,
    ...queueSteps,
    ...jobSteps,
    ...planSteps,
    ...orderSteps,
    ...schemaSteps.main,
    ...unitSteps,
    ...searchSteps,
    resumesAfterHidingAndAfterItsBrokerDied,
    guidesThroughAnEmptyCluster,
    staysBelowThePathOfTheProxy,
    servesEachScriptAsTheSameProgram,
  ];
  await runSteps(steps, `http://127.0.0.1:${port}${PREFIX}`);
  proxy.close().closeAllConnections();
});
