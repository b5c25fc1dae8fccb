// SPDX-License-Identifier: Apache-2.0
// Steps of the tour in which the moment of a key matters. Their page has a clock that moves only when they say so.

const assert = require('node:assert/strict');
const { base64, call, createTopic, produce } = require('./broker');
const { User } = require('./user');

/** @typedef {import('./user').Step} Step */

const DAY_MS = 86_400_000;
const SETTLED_MS = 500;

/**
 * Runs a step with the focus in a screen's filter. The clock belongs to a browser context, so the step gets its own.
 * @param {InstanceType<typeof User>} user
 * @param {Step} step
 * @param {string} shown a text that the screen has once it is loaded
 */
async function inFilterWithStoppedClock(user, step, route = 'settings', shown = 'Broker settings') {
  const page = await user.page.context().browser()?.newPage();
  assert.ok(page);
  const typist = new User(page, user.base);
  try {
    await page.clock.install();
    await typist.open(route);
    await typist.sees(shown);
    await page.getByRole('searchbox').focus();
    await page.clock.pauseAt(Date.now() + DAY_MS);
    await step(typist);
    user.problems.push(...typist.problems);
  } finally {
    await page.close();
  }
}

/** @type {Step} */
function losesNoKeyAroundTheEndOfATypingPause(user) {
  return inFilterWithStoppedClock(user, async ({ page }) => {
    for (let pauseMs = 244; pauseMs <= 268; pauseMs += 4) {
      await page.getByRole('searchbox').fill('htt');
      await page.clock.runFor(pauseMs);
      await page.keyboard.press('p');
      await page.clock.runFor(SETTLED_MS);
      assert.deepEqual([pauseMs, await page.evaluate(() => location.hash)], [pauseMs, '#/settings?filter=http']);
    }
  });
}

/** @type {Step} */
function takesNoFilterToTheNextScreen(user) {
  return inFilterWithStoppedClock(user, async ({ page }) => {
    await page.keyboard.type('http');
    // This changes the address without a redraw, as Back does for a moment.
    await page.evaluate(() => history.pushState(null, '', '#/topics'));
    await page.clock.runFor(SETTLED_MS);
    assert.equal(await page.evaluate(() => location.hash), '#/topics');
  });
}

/**
 * Runs a step right after the last key of a search in a new topic.
 * @param {InstanceType<typeof User>} user
 * @param {string} topic
 * @param {Step} step
 */
async function afterTypingASearch(user, topic, step) {
  await createTopic(topic);
  await produce(topic, [{ value: base64('apple') }, { value: base64('pear') }]);
  /** @type {Step} */
  const search = async (typist) => {
    await typist.page.keyboard.type('pear');
    await step(typist);
  };
  await inFilterWithStoppedClock(user, search, `topics/${topic}`, 'pear');
  await call('TopicService/DeleteTopic', { topic });
}

/** @type {Step} */
function exportsWithTheFilterThatWasJustTyped(user) {
  return afterTypingASearch(user, 'typed-export', async (typist) => {
    await typist.click('Export');
    await typist.page.clock.resume();
    assert.equal(await typist.dialog.locator('button.primary').innerText(), 'Download 1 record');
  });
}

/** @type {Step} */
function keepsARecordOpenThatIsClickedRightAfterAKey(user) {
  return afterTypingASearch(user, 'typed-click', async ({ page, records }) => {
    await records.getByText('pear').click();
    await page.clock.runFor(SETTLED_MS);
    assert.equal(await page.evaluate(() => location.hash), '#/topics/typed-click?search=pear&record=0/1');
  });
}

/** @type {Step} */
async function keepsALookedUpRecordOpenThatIsClickedWhileTyping(user) {
  const topic = 'typed-lookup';
  await createTopic(topic, { config: { compaction: 'COMPACTION_ON' } });
  await produce(topic, [{ key: base64('fruit'), value: base64('pear') }]);
  /** @type {Step} */
  const searchAndClick = async ({ page }) => {
    await page.keyboard.type('pear');
    await page.getByText('Record 0/0').click();
    await page.clock.runFor(SETTLED_MS);
    assert.equal(await page.evaluate(() => location.hash), `#/topics/${topic}?latest=fruit&search=pear&record=0/0`);
  };
  await inFilterWithStoppedClock(user, searchAndClick, `topics/${topic}?latest=fruit`, 'Record 0/0');
  await call('TopicService/DeleteTopic', { topic });
}

module.exports = [
  losesNoKeyAroundTheEndOfATypingPause,
  takesNoFilterToTheNextScreen,
  exportsWithTheFilterThatWasJustTyped,
  keepsARecordOpenThatIsClickedRightAfterAKey,
  keepsALookedUpRecordOpenThatIsClickedWhileTyping,
];
