// SPDX-License-Identifier: Apache-2.0
// Steps of the tour in which the moment of a key matters. Their page has a clock that moves only when they say so.

const assert = require('node:assert/strict');
const { User } = require('./user');

/** @typedef {import('./user').Step} Step */

const DAY_MS = 86_400_000;
const SETTLED_MS = 500;

/**
 * Runs a step with the focus in the filter of the settings. The clock belongs to a browser context, so the step gets its own.
 * @param {User} user
 * @param {Step} step
 */
async function inFilterWithStoppedClock(user, step) {
  const page = await user.page.context().browser()?.newPage();
  assert.ok(page);
  const typist = new User(page, user.base);
  try {
    await page.clock.install();
    await typist.open('settings');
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

module.exports = [losesNoKeyAroundTheEndOfATypingPause, takesNoFilterToTheNextScreen];
