// SPDX-License-Identifier: Apache-2.0
// Steps on the schema registry, and on records with schemas.

const assert = require('node:assert/strict');
const { base64, call, createTopic, produce, shell, until } = require('./broker');

/** @typedef {import('./user').Step} Step */

const ODD = `-<b>it's</b> $HOME/a%2F?#.proto`;
const ID = { name: 'id', type: 'long' };
const STATUS = { name: 'status', type: 'string', default: 'new' };

/** @param {object[]} fields */
const avro = (...fields) => JSON.stringify({ type: 'record', name: 'Sale', fields });

/**
 * @param {string} subject
 * @param {object} schema
 */
const register = async (subject, schema) => (await call('SchemaService/RegisterSchema', { subject, schema })).version.schema.id;

/**
 * @param {string} topic
 * @param {string[]} json
 * @returns {Promise<Buffer[]>}
 */
const encode = async (topic, ...json) =>
  (await call('SchemaService/Encode', { topic, json })).data.map((each = '') => Buffer.from(each, 'base64'));

/** @param {Buffer} bytes */
const record = (bytes) => ({ value: bytes.toString('base64') });

/** @type {Step} */
async function registersAndComparesVersions(user) {
  await user.open('schemas');
  await user.click('Register schema');
  await user.order({ Subject: 'sales-value', Schema: avro(ID) }, 'Adds version 1 to sales-value');
  await user.sees('"Sale"', user.main.locator('pre'));
  await user.click('Register version');
  await user.sees('has this schema as version 1');
  await user.fill({ Schema: avro({ ...ID, type: 'boolean' }, { name: 'note', type: 'string' }) }, user.dialog);
  await user.sees('The schema has 2 conflicts');
  assert.equal(await user.dialog.getByRole('alert').locator('div').count(), 2);
  assert.ok(await user.dialog.getByRole('button', { name: 'Register' }).isDisabled());
  await user.fits('schema-conflicts');
  await user.order({ Schema: avro(ID, STATUS) }, 'Adds version 2');
  await user.click('Changes');
  await user.sees('"status"', user.main.locator('.diff .good'));
  assert.match((await user.main.locator('.diff .bad').allInnerTexts()).join(), /^(- +\})?$/);
  await user.inspect('schema', 'light-1280');

  await user.click('Change settings');
  const line = await user.plan({ Compatibility: 'FULL', Policy: 'LENIENT' }, 'Sets the policy');
  assert.match(line, /^almadia schemas alter sales-value --compatibility FULL --policy LENIENT --server/);
  await user.confirm();
  await user.sees('Compatibility FULL (its own)');
  await user.click('Change settings');
  await user.order({ Compatibility: 'Global value' }, 'Resets the compatibility');
  await user.sees('Compatibility BACKWARD · Policy LENIENT (its own)');
}

/** @type {Step} */
async function findsTheFewestDifferences(user) {
  /** @type {string[][]} all texts of up to four lines a, b and c */
  const texts = [[]];
  for (const text of texts) if (text.length < 4) texts.push(...['a', 'b', 'c'].map((line) => [...text, line]));
  /** @type {(x: string[], y: string[]) => number} */
  const common = (x, y) => {
    if (x.length === 0 || y.length === 0) return 0;
    return x[0] === y[0] ? 1 + common(x.slice(1), y.slice(1)) : Math.max(common(x.slice(1), y), common(x, y.slice(1)));
  };
  await user.open('schemas');
  const all = `${JSON.stringify(texts)}.flatMap((x, _, all) => all.map((y) => diffLines(x, y)))`;
  /** @type {string[][]} */
  const diffs = JSON.parse(await user.page.evaluate(`import('./console/schemas/diff.js').then(({ diffLines }) => JSON.stringify(${all}))`));
  assert.equal(diffs.length, texts.length ** 2);
  for (const [at, lines] of diffs.entries()) {
    const [old, next] = [texts[Math.floor(at / texts.length)], texts[at % texts.length]];
    const without = (sign = '') => lines.filter((line) => line[0] !== sign).map((line) => line.slice(1));
    assert.deepEqual([without('+'), without('-'), lines.length], [old, next, old.length + next.length - common(old, next)]);
  }
}

/** @type {Step} */
async function followsReferencesAndDeletesAnOddSubject(user) {
  await register(ODD, { type: 'SCHEMA_TYPE_PROTOBUF', text: 'syntax = "proto3"; message Money { int64 cents = 1; } // <b>' });
  await user.open('schemas');
  await user.click('Register schema');
  const Schema = `syntax = "proto3";\nimport "money.proto";\nmessage Bill { Money sum = 1; } /* it's $HOME\nEND\n*/`;
  await shell(
    await user.plan({ Subject: 'bills-value', Format: 'Protobuf', Schema, References: `money.proto=${ODD}:latest` }, 'to bills-value'),
  );
  assert.equal((await call('SchemaService/GetSchema', { subject: 'bills-value' })).version.schema.text.trim(), Schema);
  await user.dismiss();
  await user.fill({ 'Filter subjects': "IT'S" });
  await user.row('sales-value').waitFor({ state: 'detached' });
  await user.click(ODD);
  await user.click('bills-value version 1');
  await user.click(`${ODD} version 1`);
  await user.sees('int64 cents');
  assert.equal(await user.page.locator('b').count(), 0);
  await call('SchemaService/DeleteSchema', { subject: 'bills-value' });
  await call('SchemaService/DeleteSchema', { subject: 'bills-value', permanent: true });
  const typed = { [`Type ${ODD} to confirm`]: ODD };
  await user.click('Delete subject');
  assert.ok((await user.plan(typed, 'Soft-deletes all versions')).endsWith(` -- '${ODD.replace("'", "'\\''")}'`));
  await user.confirm();
  await user.click('Schemas');
  await user.sees('sales-value');
  assert.equal(await user.row(ODD).count(), 0);
  await user.fill({ Show: 'Also soft-deleted' });
  await user.sees('soft-deleted', user.row(ODD));
  await user.fits('subjects');
  await user.click(ODD);
  await user.click('Delete permanently');
  await user.sees('may still hold records');
  await user.order(typed, 'Removes version 1');
  await user.page.waitForURL(/#\/schemas$/);
}

/** @type {Step} */
async function decodesAndEncodesRecords(user) {
  await createTopic('sales');
  const [paid, tiny] = await encode('sales', '{"id":9007199254740993,"status":"paid"}', '{"id":1,"status":"a"}');
  const inHeader = { ...record(paid.subarray(5)), headers: [{ key: '__value_schema_id', ...record(paid.subarray(0, 5)) }] };
  await produce('sales', [record(tiny), record(paid), inHeader, record(paid.subarray(0, -1))]);
  await user.open('topics/sales/settings');
  await user.click('Change', user.row('schema.value'));
  await user.order({ 'schema.value': 'content' }, 'from off to content');
  await user.sees(/^content$/, user.main);
  await user.click('Records');
  await user.click('Produce');
  await user.fill({ Value: '{"id":"x"}' }, user.dialog);
  await user.sees('SCHEMA_MISMATCH');
  assert.match(await user.plan({ Value: '{\n  "id": 7}' }, 'sales-value version 2'), /'\{ "id": 7\}' \| almadia produce sales --encode /);
  await user.fits('encode');
  await user.confirm();
  await user.sees('{"id":7,"status":"new"}', user.records);
  await user.sees('{"id":1,"status":"a"}', user.records);
  await user.open('topics/sales?field=id=9007199254740993&record=0/3');
  await user.sees('2 matches in 5 records · 1 not decoded');
  await user.sees('The value was not decoded', user.detail);
  await user.open('topics/sales?record=0/1');
  await user.sees('9007199254740993', user.detail);
  await user.fits('decoded');
  await user.click('Hex');
  await user.sees(/^000000 +00 00 00 00/, user.detail);
  await user.click('sales-value version 2');
  await user.sees('Referred to by');
}

/** @type {Step} */
async function decodesAPlainTopicAndItsDeadLetters(user) {
  const queue = { group: 'tills', topic: 'receipts' };
  await register('receipts-value', { text: avro(ID, STATUS) });
  await Promise.all([createTopic('receipts', { config: { schemaValue: 'SCHEMA_CHECK_PLAIN' } }), createTopic('receipts.dead')]);
  await call('QueueService/CreateQueueGroup', { group: queue.group, topics: [queue.topic], config: { deadLetterTopic: 'receipts.dead' } });
  const json = '{"id":1,"status":"lost"}';
  await produce('receipts', (await encode('receipts', json)).map(record));
  const [{ lease }] = (await call('QueueService/Receive', { ...queue, maxWaitMs: 30_000 })).records;
  await call('QueueService/Settle', { ...queue, settlements: [{ lease, action: 'SETTLE_ACTION_REJECT' }] });
  await user.open('topics/receipts?search=STATUS');
  await user.sees(json, user.records);
  await until('the letter is there', async () => (await call('QueueService/ListDeadLetters', { group: queue.group })).deadLetters);
  await user.open('queues/tills/dead-letters');
  await user.sees(json, user.row('receipts/0@0'));
  await user.fill({ Field: 'status = lost' });
  await user.sees('Redrive 1 match');
  await user.click('0@0');
  await user.sees(json, user.records);
  await user.sees('receipts-value version 1', user.detail);
  await user.fill({ Field: 'status = lost' });
  await user.sees('1 match in 1 record');
  await user.open('schemas');
  await call('QueueService/DeleteQueueGroup', { group: queue.group });
}

/** @type {Step} */
async function asksNothingAboutRecordsWithoutASchema(user) {
  await createTopic('counts');
  await produce('counts', [{ key: 'AAAAAAAAAQA=', value: base64('{"n":1}') }, { value: '/wABQQ==' }]);
  /** @type {string[]} */
  const calls = [];
  await user.open('topics/counts?record=0/0');
  await user.page.route(/SchemaService/, (route) => {
    calls.push(route.request().url());
    return route.continue();
  });
  await user.open('topics/counts?from=start&record=0/1');
  await user.sees(/^Done$/);
  await user.sees('ff 00 01 41', user.detail);
  await user.page.unroute(/SchemaService/);
  assert.deepEqual(calls, []);
}

/** @type {Step} */
async function showsCommandsThatEncodeAndConfigure(user) {
  await register('sales-key', { type: 'SCHEMA_TYPE_JSON', text: '{"type":"string"}' });
  await user.open('topics/sales');
  await user.click('Produce');
  const values = { Key: '"k"', 'Key format': 'JSON, encoded', Value: '{"id":\n8}', Headers: 'a=b c' };
  await shell(await user.plan(values, 'The key is encoded with sales-key version 1'));
  await user.confirm();
  await user.records.filter({ hasText: '"k"{"id":8,' }).nth(1).waitFor();
  await user.open('schemas');
  await user.click('Global settings');
  await shell(await user.plan({ Mode: 'READONLY' }, 'Sets the mode'));
  await user.dismiss();
  await user.sees('Mode READONLY');
  await user.click('Global settings');
  await user.order({ Mode: 'Default (READWRITE)' }, 'Resets the mode');
  await user.sees('Mode READWRITE');
}

module.exports = {
  main: [registersAndComparesVersions, decodesAndEncodesRecords, asksNothingAboutRecordsWithoutASchema],
  further: [
    findsTheFewestDifferences,
    followsReferencesAndDeletesAnOddSubject,
    decodesAPlainTopicAndItsDeadLetters,
    showsCommandsThatEncodeAndConfigure,
  ],
};
