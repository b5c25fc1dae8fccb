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
  `\ufeff${String.raw`{"name": "M\u00fcller", "log.level": "ERROR", "a": {"b.c": {"d": 1}}, "id": 9007199254740993,
  "total": 1.10, "zip": "007", "orderId": "12", "paid": false, "items": [{"sku": "a"}, {"sku": "b"}], "twice": 1, "twice": 2, "none": [],
  "token": "YQ==", "team": "R&D (EU)", "link": "app://a?b=c&d", "dir": "C:\\temp", "s": 1790000000, "us": 1790000000000000,
  "sql": "2026-01-31 12:30:00+00", "fine": "2026-01-31T12:30:00.0005Z", "digits": 20260131123000, "to": {"city": "Z\u00fcrich"},
  "deep": ${'['.repeat(60)}1${']'.repeat(60)},
  "full name": "Tom and Ann", "at": "2026-01-31T12:30:00+02:00", "url": "a\/b", "body": "{\"city\":\"K\\u00f6ln\"}"}`}\r\n`,
);

/** @param {string} filter */
const matching = (filter) => `(${filter}) => new unit.RecordMatcher({ ${filter} }).matches({ value: '${VALUE}' }, {})`;

/** @type {Step} */
const conditionsCompareDecodedValuesExactly = (user) =>
  check(user, 'matcher.js', matching('field'), [
    ['name = Müller', true],
    ['name != Müller', false],
    ['name ~ MÜL', true],
    ['full name ~ Tom', true],
    ['token = YQ== and team = R&D (EU) and link = app://a?b=c&d', true],
    ['dir = "C:\\temp"', true],
    ['s > 2026-01-01 and us < 2027-01-01 and sql > 2026-01-01 and zip > 6', true],
    ['absent != 1', true],
    ['log.level = ERROR', true],
    ['a.b.c.d == 1', true],
    [`"full name" = 'Tom and Ann'`, true],
    ['id = 9007199254740992', false],
    ['id > 9007199254740992', true],
    ['total = 1.1', true],
    ['total <= 11e-1', true],
    ['total < 1.1', false],
    ['zip = 7', false],
    ['order_id >= 9', true],
    ['paid = False', true],
    ['twice = 1', true],
    ['items[1].sku = b', true],
    ['items[0].sku = b', false],
    ['items.sku != b', false],
    ['at < 2026-01-31T11:00:00Z', true],
    ['at = 2026-01-31T10:30Z', true],
    ['at = "2026-01-31T10:30Z"', false],
    ['fine > 2026-01-31T12:30Z and fine != 2026-01-31T12:30:00.000500001Z', true],
    ['to ~ zürich', true],
    [`deep${'[0]'.repeat(10)}.x = 1`, false],
    ['paid = true and zip = 007', false],
    ['paid = true AND zip = 1 or total > 1', true],
  ]);

/** @type {Step} */
function conditionsThatAreNotUnderstoodAreRefused(user) {
  const operators = ['a', 'a =', '= 1', 'a === 1', 'a <> 1', 'a =~ b', 'a !~ b', 'a: 1', 'a in (1)', 'not a = 1', '$.a = 1', 'a[*] = 1'];
  const values = [
    'a = b*',
    'a=1&b=2',
    'a = 1 or 2 or b = 3',
    'a = 1 && b = 2',
    'a = 1, 2',
    'a = 1 or 2',
    'a = 1 and',
    'a = "b',
    'a > 10k',
    'a > 2026-02-31',
    'a = “b”',
    'a = .5',
    `a =${' '.repeat(20_000)}b\nc`,
    '(a = 1)',
  ];
  return check(
    user,
    'conditions.js',
    'unit.parseConditions',
    [...operators, ...values].map((text) => [text, /The operators are/]),
  );
}

/** @type {Step} */
const valuesThatCannotBeComparedAreCounted = (user) =>
  check(
    user,
    'matcher.js',
    `(field, m = new unit.RecordMatcher({ field })) => !m.matches({ value: '${VALUE}' }, {}) && m.doubts.some(Boolean)`,
    [
      ['name > 1', true],
      ['total > 2026-01-01', true],
      ['digits < 2026-06-01', true],
      ['total > 2', false],
    ],
  );

/** @type {Step} */
const searchSeesThroughEscapes = (user) =>
  check(user, 'matcher.js', matching('search'), [
    ['müller', true],
    ['Mu\u0308ller', true],
    ['a/b', true],
    ['Köln', true],
    ['"paid":false', true],
    ['Muller', false],
  ]);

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

module.exports = [
  conditionsCompareDecodedValuesExactly,
  conditionsThatAreNotUnderstoodAreRefused,
  valuesThatCannotBeComparedAreCounted,
  searchSeesThroughEscapes,
  columnsKeepTheTextOfTheirFields,
  keysAndValuesHaveTheCellsOfTheCommand,
  aChosenColumnKeepsItsType,
];
