// SPDX-License-Identifier: Apache-2.0
// A person at the console. Finds things by their roles and texts, with the content security policy in force.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const axe = require('../../../tools/js/node_modules/axe-core');
const { chromium } = require('../../../tools/js/node_modules/playwright-core');
const { settings, TOP, TIMEOUT_MS, assertDocumented } = require('./broker');

/** @typedef {import('../../../tools/js/node_modules/playwright-core').Page} Page */
/** @typedef {import('../../../tools/js/node_modules/playwright-core').Locator} Locator */
/** @typedef {(user: User) => Promise<void>} Step */

const WIDE = { width: 1280, height: 800 };
const NARROW = { width: 400, height: 800 };
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

class User {
  /** @type {string[]} */
  problems = [];

  /**
   * @param {Page} page
   * @param {string} base
   */
  constructor(page, base) {
    this.page = page;
    this.base = base;
    this.main = page.locator('main');
    this.dialog = page.locator('dialog').last();
    this.records = page.locator('[role=option]');
    this.detail = page.locator('[aria-label=Record]');
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on('pageerror', (error) => this.problems.push(String(error.stack)));
    page.on('console', (message) => {
      if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) this.problems.push(message.text());
    });
  }

  /** @param {string} route */
  async open(route) {
    await this.page.goto(`${this.base}/#/${route}`);
    await this.#followAddress();
  }

  /** The console draws a screen at hashchange, after the navigation has ended. HTML puts a later toggle event into the same queue. */
  #followAddress() {
    return this.page.waitForFunction(
      () => new Promise((ontoggle) => Object.assign(document.createElement('details'), { ontoggle, open: true })),
    );
  }

  /**
   * @param {string | RegExp} text
   * @param {Page | Locator} scope
   */
  sees(text, scope = this.page) {
    return scope.getByText(text).first().waitFor();
  }

  /**
   * @param {string | RegExp} name of a button or link
   * @param {Page | Locator} scope
   */
  async click(name, scope = this.page) {
    await scope
      .getByRole('button', { name, exact: true })
      .or(scope.getByRole('link', { name, exact: true }))
      .first()
      .click();
    await this.#followAddress();
  }

  /** @param {string} text */
  row(text) {
    return this.main.locator('tbody tr', { hasText: text }).first();
  }

  /** @param {Record<string, string>} values by label */
  async fill(values, scope = this.main) {
    for (const [label, value] of Object.entries(values)) {
      const field = scope.getByLabel(label, { exact: true });
      await ((await field.evaluate((element) => element.tagName)) === 'SELECT' ? field.selectOption({ label: value }) : field.fill(value));
    }
  }

  /**
   * Fills in the open dialog, waits for its plan, and returns the command that it shows.
   * @param {Record<string, string>} values
   * @param {string | RegExp} effect
   */
  async plan(values, effect) {
    await this.fill(values, this.dialog);
    await this.sees(effect, this.dialog.filter({ hasNot: this.page.locator('[aria-busy=true]') }));
    const line = await this.dialog.locator('.command code').innerText();
    if (!line.startsWith('curl')) assertDocumented(line.split(' --server ')[0]);
    return line;
  }

  async confirm() {
    await this.dialog.locator('button').last().click();
    await this.dialog.waitFor({ state: 'detached' });
  }

  /**
   * @param {Record<string, string>} values
   * @param {string | RegExp} effect
   */
  async order(values, effect) {
    await this.plan(values, effect);
    await this.confirm();
  }

  async dismiss() {
    await this.page.keyboard.press('Escape');
    await this.dialog.waitFor({ state: 'detached' });
  }

  /**
   * Checks the screen with axe-core: light and wide, then dark and narrow.
   * @param {string} name
   * @param {string[]} pictures for the manual, such as dark-400
   */
  async inspect(name, ...pictures) {
    await this.page.locator('.loading').first().waitFor({ state: 'detached' });
    if (!(await this.page.evaluate('"axe" in window'))) await this.page.evaluate(axe.source);
    const audited = ['light-1280', 'dark-400'];
    for (const look of new Set([...audited, ...(settings.manual ? pictures : [])])) {
      await this.#show(look);
      if (audited.includes(look)) await this.#audit(`${name}-${look}`);
      if (settings.manual && pictures.includes(look)) await this.#photograph(`${name}-${look}`);
    }
    await this.#show(audited[0]);
  }

  /**
   * Checks that nothing must be scrolled sideways, which is much quicker than an inspection.
   * @param {string} name
   */
  async fits(name) {
    for (const look of ['dark-400', 'light-1280']) {
      await this.#show(look);
      const tooWide = await this.page.evaluate(() =>
        [...document.querySelectorAll('html, .card, dialog')].some((box) => box.scrollWidth > box.clientWidth),
      );
      if (tooWide) this.problems.push(`${name}-${look} scrolls sideways`);
      if (settings.keep) await this.page.screenshot({ path: path.join(settings.directory, `${name}-${look}.png`) });
    }
  }

  /** @param {string} look */
  async #show(look) {
    await this.page.emulateMedia({ colorScheme: look.startsWith('dark') ? 'dark' : 'light' });
    await this.page.setViewportSize(look.endsWith('-400') ? NARROW : WIDE);
    // The browser resizes later. After the next frame, audits see this size and the next resize cannot overlap.
    await this.page.waitForFunction(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(() => drawn(true)))));
  }

  /** @param {string} name */
  async #audit(name) {
    /** @type {axe.Result[]} */
    const violations = await this.page.evaluate('axe.run({ resultTypes: ["violations"], preload: false }).then((all) => all.violations)');
    for (const { id, nodes } of violations) this.problems.push(`${name}: ${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
    if (await this.page.evaluate(() => document.documentElement.scrollWidth > innerWidth))
      this.problems.push(`${name} is wider than the window`);
    if (settings.keep) await this.page.screenshot({ path: path.join(settings.directory, `${name}.png`) });
  }

  /** @param {string} name */
  async #photograph(name) {
    await this.page.locator('.toast').waitFor({ state: 'detached' });
    const session = await this.page.context().newCDPSession(this.page);
    const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 80 });
    fs.writeFileSync(path.join(TOP, `docs/console/${name}.webp`), data, 'base64');
  }
}

/**
 * Runs all steps, also after one has failed, and prints a line for each. STEPS=PATTERN selects steps by name.
 * @param {Step[]} steps
 */
async function runSteps(steps, base = settings.url, options = {}) {
  const browser = await chromium.launch({ executablePath: settings.chromium, args: FLAGS });
  const context = await browser.newContext({
    viewport: WIDE,
    timezoneId: 'Europe/Madrid',
    permissions: ['clipboard-read', 'clipboard-write'],
    ...options,
  });
  const user = new User(await context.newPage(), base);
  for (const step of steps.filter(({ name }) => name.match(process.env.STEPS ?? ''))) {
    const start = performance.now();
    try {
      await step(user);
      assert.ok(user.problems.length === 0, user.problems.splice(0).join('\n'));
      console.log(`  ${step.name}: ok, ${((performance.now() - start) / 1000).toFixed(1)} s`);
    } catch (error) {
      process.exitCode = 1;
      console.log(`  ${step.name}: FAILED: ${error instanceof Error ? error.stack : error}`, ...user.problems.splice(0));
      await user.page.screenshot({ path: path.join(settings.directory, `failed-${step.name}.png`) });
    }
  }
  await browser.close();
}

module.exports = { User, runSteps };
