// SPDX-License-Identifier: Apache-2.0
// Steps of the tour that read and produce records.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const { base64, call, createTopic, produce, shell, until } = require('./broker');

/** @typedef {import('./user').Step} Step */

const MARKUP = `<b>it's</b> "$HOME" \\n \`echo x\` & ü`;
const EXACT_JSON = '{"id":9007199254740993,"2":1.10,"1":[],"id":"a\\"b"}';
const LARGE = `${'x'.repeat(65_535)}😀the end`;
const ODD_RECORDS = [
  {
    key: base64(MARKUP),
    value: base64(MARKUP),
    headers: [
      { key: MARKUP, value: '/wA=' },
      { key: 'kind', value: base64('odd') },
    ],
  },
  { value: base64(EXACT_JSON), timestampMs: '86400000' },
  { key: '', value: '/wABQQ==' },
  { key: base64('null') },
  { value: '' },
  { value: base64('\ufeffa\u202eb'), timestampMs: '9223372036854775807' },
  { value: base64(LARGE) },
];

/** @type {Step} */
async function showsRecordsTruthfully(user) {
  await createTopic('odd');
  await produce('odd', ODD_RECORDS);
  await user.open('topics/odd?from=start&record=0/0');
  await user.sees('7 records read');
  assert.equal(await user.detail.locator('pre').innerText(), MARKUP);
  assert.equal(await user.page.locator('b').count(), 0);
  const tags = await Promise.all([2, 3, 4].map((index) => user.records.nth(index).locator('.tag').allInnerTexts()));
  assert.deepEqual(tags, [['empty', 'binary'], ['null'], ['null', 'empty']]);

  const list = user.page.getByRole('listbox');
  await list.press('ArrowDown');
  await user.sees('1970-01-02 01:00:00.000');
  assert.equal((await user.detail.locator('pre').innerText()).replace(/\s/g, ''), EXACT_JSON);
  await user.click('UTC');
  await user.page.reload();
  await user.sees('1970-01-02 00:00:00.000');
  await user.click('Local time');
  await list.press('ArrowDown');
  await user.sees(/000000 +ff 00 01 41 +\.\.\.A/, user.detail);
  await user.inspect('binary');
  await user.records.nth(5).click();
  await user.sees('‹U+FEFF›a‹U+202E›b', user.detail);
  await user.sees('9223372036854775807 ms');
  await list.press('End');
  await user.click('Next part');
  await user.sees(/^😀the end$/u);
  const [download] = await Promise.all([user.page.waitForEvent('download'), user.click(/^Download/)]);
  assert.equal(fs.readFileSync(await download.path(), 'utf8'), LARGE);
  await user.page.keyboard.press('Escape');
  await user.detail.waitFor({ state: 'detached' });
}

/** @type {Step} */
async function filtersRecords(user) {
  const outcomes = {
    'search=Ü': '1 match in 7',
    'search=.*': '0 matches in 7',
    'key=nu': '1 match in 7 offsets',
    'exact-key=nu': '0 matches in 7 records',
    'exact-key=null': '1 match in 7 records',
    'from=offset&offset=5': '2 records read',
    'header=kind%3Dodd': '1 match in 7',
    'from=time&time=2999-01-01T00:00:00Z': 'No matching records',
    'partition=x': "'x' is not a whole number",
    'partition=9': 'PARTITION_NOT_FOUND',
    'record=0/7': 'has no record at offset 7',
  };
  for (const [query, outcome] of Object.entries(outcomes)) {
    await user.open(`topics/odd?${query}`);
    await user.sees(outcome);
  }
}

/** @type {Step} */
async function copiesOfARecordAreEqual(user) {
  await user.open('topics/odd?record=0/0');
  /** @param {string} what */
  const copy = (what) => user.click(`Copy ${what}`).then(() => user.page.evaluate(() => navigator.clipboard.readText()));
  assert.equal(await copy('Link'), user.page.url());
  await shell(await copy('Command'));
  await shell(await copy('curl'));
  await user.click('Send again');
  await user.order({}, 'to odd/0');
  for (const offset of [7, 8, 9]) {
    const { batches } = await call('ConsumerService/Fetch', { topic: 'odd', position: { offset }, maxRecords: 1 });
    const { key, value, headers } = batches[0].records.records[0];
    assert.deepEqual({ key, value, headers }, ODD_RECORDS[0]);
  }
}

/** @type {Step} */
async function accountsForEveryRecord(user) {
  await createTopic('many');
  await user.open('topics/many');
  await user.sees(/^Live$/);
  await user.click('Pause');
  await user.sees('Paused');
  await produce(
    'many',
    Array.from({ length: 12_000 }, (_, i) => ({ value: base64(`n${i}`) })),
  );
  await user.click('Resume');
  await user.sees('300 records read · up to 11,700 skipped');
  await user.fill({ From: 'Beginning' });
  await user.sees('List full');
  await user.page.getByRole('listbox').press('End');
  await user.sees('n9999', user.records);
  await user.click('Next 10,000');
  await user.sees('12,000 records read');
  await user.sees('n10000', user.records.first());
  await user.fill({ Search: 'n' });
  await user.sees('10,000 matches in');
  await user.click('Next 10,000');
  await user.sees('12,000 matches in 12,000 records');
}

/** @type {Step} */
async function decodesFiltersAndFolds(user) {
  const hex = (text = '') => Buffer.from(text.replaceAll(' ', ''), 'hex').toString('base64');
  await createTopic('typed');
  await produce('typed', [
    { key: hex('0000000000000100'), value: base64('{"id":9007199254740993,"items":[{"sku":"a"},{"sku":"b"}]}') },
    // Made by @msgpack/msgpack from {id: -2, ok: true, tags: ['ü', 1.5, null], big: 2n ** 63n}.
    { key: hex('fffffffe'), value: hex('84a26964fea26f6bc3a47461677393a2c3bccb3ff8000000000000c0a3626967cf8000000000000000') },
    // Behind Confluent's prefix for schema 42: 1: 150, 2: "paid", 3: {1: -1}, 4: 2.5
    { value: hex('00 0000002a 00 089601 120470616964 1a0b08ffffffffffffffffff01 210000000000000440') },
    { value: Buffer.from('\0\0\0\0\x07{"status":"paid"}').toString('base64') },
  ]);
  const outcomes = {
    'keys=integer': /^-2$/,
    'values=msgpack': '{"id":-2,"ok":true,"tags":["ü",1.5,null],"big":9223372036854775808}',
    'values=protobuf': '{"1":150,"2":"paid","3":{"1":-1},"4":2.5}',
    'record=0/3': 'schema 7',
    'field=items.sku = b': '1 match in 4',
    'field=id=9007199254740992': '0 matches in 4',
    'field=id=9007199254740993': '1 match in 4',
    'field=status="paid"': '1 match in 4',
    'field=3.1=-1&values=protobuf': '1 match in 4',
    'key=25&keys=integer': '1 match in 4 records',
    'exact-key=-2&keys=integer': '1 match in 4 records',
    'search=TAGS":[&values=msgpack': '1 match in 4',
    'record=0/1&view=msgpack': '9223372036854775808',
    'record=0/1&view=protobuf': 'cannot be read as Protobuf',
    'field=status': 'Write a field and its value',
  };
  for (const [query, outcome] of Object.entries(outcomes)) {
    await user.page.goto('about:blank');
    await user.open(`topics/typed?${query}`);
    await user.sees(outcome);
  }
  await user.open('topics/typed?values=protobuf&keys=integer&record=0/2');
  await user.sees('id 42', user.detail);
  await user.inspect('protobuf', 'light-1280');
  await user.open('topics/typed?record=0/0');
  await user.detail.locator('summary', { hasText: 'items' }).click();
  assert.equal((await user.detail.locator('pre').innerText()).replace(/\s/g, ''), '{"id":9007199254740993,"items":[}');
  await user.inspect('folded');
}

/** @type {Step} */
async function sortsTopicsAndAddsPartitions(user) {
  await user.open('topics/typed/partitions');
  await user.click('Add partitions');
  await user.order({ 'Partitions in all': '37' }, 'Adds 36 partitions');
  await user.sees('typed/36');
  const offsets = user.row('typed/0').locator('[data-title$=offset]');
  await until('typed/0 has the offsets 0 and 3', async () => (await offsets.allInnerTexts()).join() === '0,3');
  await user.click('Partition', user.main.locator('thead'));
  await user.sees('typed/36', user.main.locator('tbody tr').first());
  await user.click('Records ≤', user.main.locator('thead'));
  await user.sees('typed/0', user.main.locator('tbody tr').first());
  await user.open('topics');
  await user.click('Partitions', user.main);
  await user.sees('typed', user.main.locator('tbody tr').first());
  await user.sees(/^\d+ topics$/, user.main.locator('tfoot'));
  await user.inspect('sorted');
}

module.exports = [
  decodesFiltersAndFolds,
  sortsTopicsAndAddsPartitions,
  showsRecordsTruthfully,
  filtersRecords,
  copiesOfARecordAreEqual,
  accountsForEveryRecord,
];
