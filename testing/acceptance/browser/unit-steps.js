// SPDX-License-Identifier: Apache-2.0
// Unit tests of the console's pure modules. They run in the page, because the modules need a browser's library.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { base64 } = require('./broker');

/** @typedef {import('./user').Step} Step */

/**
 * Each case has the arguments of a function, and then its result or a pattern of its error.
 * @param {InstanceType<typeof import('./user').User>} user
 * @param {string} module below records/
 * @param {string} source of the function; the module is `unit` in it
 * @param {unknown[][]} cases
 */
async function check(user, module, source, cases) {
  await user.open('nowhere');
  const inputs = JSON.stringify(cases.map((each) => each.slice(0, -1)));
  const run = `(input) => { try { return (${source})(...input); } catch (error) { return error.message; } }`;
  /** @type {unknown[]} */
  const results = await user.page.evaluate(`import('./console/records/${module}').then((unit) => ${inputs}.map(${run}))`);
  for (const [at, each] of cases.entries()) {
    const expected = each.at(-1);
    if (expected instanceof RegExp) assert.match(`${each[0]}: ${results[at]}`, expected);
    else assert.deepEqual([each[0], results[at]], [each[0], expected]);
  }
}

const VALUE = base64(
  `\ufeff${String.raw`{"name": "M\u00fcller", "a": {"b.c": {"d": 1}}, "id": 9007199254740993,
  "items": [{"sku": "a"}, {"sku": "b"}], "none": []}`}\r\n`,
);

/** @type {Step} */
const columnsKeepTheTextOfTheirFields = (user) =>
  check(user, 'fields.js', `(text) => unit.columnTexts('${VALUE}', unit.parseColumns(text))`, [
    ['name, id,items.sku', ['Müller', '9007199254740993', 'a, b']],
    ['a, absent, none,', ['{"b.c":{"d":1}}', undefined, '[]']],
    ['name id', /Columns takes/],
  ]);

/** @type {Step} */
function keysAndValuesHaveTheCellsOfTheCommand(user) {
  /** @type {{text?: string | null, base64?: string, cell: string}[]} */
  const cases = JSON.parse(fs.readFileSync(path.join(__dirname, 'csv-cells.json'), 'utf8'));
  return check(
    user,
    'csv-cells.js',
    '(bytes) => unit.bytesCell(bytes ?? undefined)',
    cases.map((each) => [typeof each.text === 'string' ? base64(each.text) : (each.base64 ?? null), each.cell]),
  );
}

/** @type {Step} */
const aChosenColumnKeepsItsType = (user) =>
  check(user, 'csv-cells.js', 'unit.columnCell', [
    ...['-1.5', '1.10', '123456789012345'].map((json) => [[json], json]),
    ...['1.10', '100.00', '2026-01-05', '=1+1', ''].map((text) => [[JSON.stringify(text)], `"'${text}"`]),
    ...['9007199254740993', '1234567890.123456789', '1.5e3', 'true'].map((json) => [[json], `"'${json}"`]),
    [[], ''],
    [['1', '2'], `"'1, 2"`],
    [[JSON.stringify('a;=1+1; @b;"+1;-1+1;')], `"a;'=1+1;' @b;'""+1;'-1+1;"`],
    [[JSON.stringify('a\r\n=1+1')], `"a\r\n'=1+1"`],
    [[JSON.stringify('a; b=1;-2;\n  -1,\n  "@c"')], '"a; b=1;-2;\n  -1,\n  ""@c"""'],
  ]);

module.exports = [columnsKeepTheTextOfTheirFields, keysAndValuesHaveTheCellsOfTheCommand, aChosenColumnKeepsItsType];
