// SPDX-License-Identifier: Apache-2.0
// Steps of the tour in which the console must find records that exist: filters, columns, exports, encoded keys and gaps.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const { base64, call, createTopic, getTopic, produce, shell } = require('./broker');

/** @typedef {import('./user').Step} Step */

const EVENT = String.raw`{"type":"paid","data":{"id":9007199254740993,"name":"M\u00fcller"},"@note":"=1+1"}`;
const BILL = `syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
  message Bill { int64 bill_id = 1; bool paid = 2; repeated Line lines = 3; map<string, int32> tags = 4; Bill next = 5;
    oneof by { Kind kind = 6; string card = 7; } google.protobuf.Timestamp at = 8; message Line { string sku = 1; } enum Kind { CASH = 0; } }`;

/**
 * @param {string} subject
 * @param {string | object} text
 */
const register = (subject, text, type = 'AVRO') =>
  call('SchemaService/RegisterSchema', {
    subject,
    schema: { type: `SCHEMA_TYPE_${type}`, text: typeof text === 'string' ? text : JSON.stringify(text) },
  });

/**
 * @param {InstanceType<typeof import('./user').User>} user
 * @param {string} button
 */
async function downloaded(user, button) {
  const [download] = await Promise.all([user.page.waitForEvent('download'), user.click(button, user.dialog)]);
  return { name: download.suggestedFilename(), text: fs.readFileSync(await download.path(), 'utf8') };
}

/** @type {Step} */
async function filtersSayWhatTheyCouldNotRead(user) {
  await createTopic('events');
  await produce('events', [
    { key: base64('-k'), value: base64(EVENT), timestampMs: 86_400_000 },
    { value: base64('{"type":"new"}') },
    { value: '/wA=' },
  ]);
  const outcomes = {
    'search=Müller': ['1 match in 3 records', '"name":"Müller"', 'only the bytes of 1 binary record'],
    'header=kind!=odd': ['Header takes only name=value'],
    'field=tipe = new': ['0 matches', 'No value so far has the field tipe'],
    'field=type <> new': ['The operators are'],
    'field=type != new': ['1 match in 3 records', '1 value that is not JSON'],
  };
  for (const [query, texts] of Object.entries(outcomes)) {
    await user.open(`topics/events?${query}`);
    for (const text of texts) await user.sees(text);
  }
}

/** @type {Step} */
async function refusesAWrongFieldAlsoInAnEmptyTopic(user) {
  await createTopic('vacant');
  for (const from of ['', 'start']) {
    await user.page.goto('about:blank');
    await user.open(`topics/vacant?field=type <> new&from=${from}`);
    await user.sees('The operators are');
    assert.doesNotMatch(await user.main.innerText(), /\d match|No matching/);
  }
  await user.fill({ Field: 'type = new' });
  await user.sees('No matching records');
}

/** @type {Step} */
async function listsAndExportsATimeRangeByTimestamps(user) {
  await createTopic('shifts');
  // In Madrid. 08:59 arrives after the range has begun, and 11:59 after it has ended.
  const times = ['08:00', '09:00', '08:59', '10:30', '12:00', '13:00', '11:59'];
  await produce(
    'shifts',
    times.map((time) => ({ value: base64(`at ${time}`), timestampMs: Date.parse(`2026-01-05T${time}+01:00`) })),
  );
  const inRange = ['at 09:00', 'at 10:30', 'at 11:59'];
  await user.open('topics/shifts');
  await user.fill({ From: 'A time', 'Time (Europe/Madrid)': '2026-01-05T09:00', 'Until (Europe/Madrid)': '2026-01-05T12:00' });
  await user.sees('3 matches in 6 records');
  await user.sees('at 11:59', user.records);
  assert.deepEqual(await user.records.locator('.value').allInnerTexts(), inRange);
  await user.inspect('time-range');
  await user.click('Export');
  await user.sees('at or after 2026-01-05 09:00:00 and before 2026-01-05 12:00:00 (Europe/Madrid)', user.dialog);
  assert.deepEqual((await downloaded(user, 'Download 3 records')).text.match(/at \d\d:\d\d/g), inRange);
  await user.dismiss();
  await user.fill({ 'Until (Europe/Madrid)': '2026-01-05T08:00' });
  await user.sees('Until must be later than Time');
}

/** @type {Step} */
async function readsATimeInAFieldInTheZoneOfTheList(user) {
  await createTopic('visits');
  await produce(
    'visits',
    ['08:30', '09:30', '10:30'].map((time) => ({ value: base64(`{"at":"2027-01-04T${time}:00Z"}`) })),
  );
  await user.open('topics/visits?from=time');
  await user.fill({ Field: 'at >= 2027-01-04 10:00' });
  await user.sees('2 matches in 3 records');
  await user.sees('A time without a zone is in Europe/Madrid');
  await user.click('UTC');
  try {
    for (const text of ['1 match in 3 records', 'A time without a zone is in UTC', 'Time (UTC)', 'Until (UTC)']) await user.sees(text);
  } finally {
    await user.click('Local time');
  }
}

/** @type {Step} */
async function showsAndExportsChosenColumns(user) {
  await user.fill({ Columns: 'data.id, data.name, @note', 'Time shown': 'Timestamp' });
  await user.sees(/^Müller$/, user.records);
  assert.deepEqual(await user.records.locator('.time, .split > *').allInnerTexts(), [
    '1970-01-02 01:00:00',
    '9007199254740993',
    'Müller',
    '=1+1',
  ]);
  await user.click('Export');
  await user.sees('1 value that is not JSON', user.dialog);
  await user.inspect('export');
  const [head, line] = (await downloaded(user, 'Download 1 record')).text.split('\r\n');
  assert.equal(head, `\ufefftopic,partition,partitions,offset,appended,timestamp,key,"data.id","data.name","'@note",value,headers`);
  assert.ok(line.endsWith(`,1970-01-02T00:00:00.000Z,"'-k","'9007199254740993","Müller","'=1+1","${EVENT.replaceAll('"', '""')}",`), line);
  await user.click('JSON lines');
  const { text } = await downloaded(user, 'Download 1 record');
  assert.equal(JSON.parse(text).key, '-k');
  assert.equal(JSON.parse(text).value, EVENT);
  await user.dismiss();
}

/** @type {Step} */
async function exportsRecordsExactly(user) {
  await createTopic('exact');
  const value = '{ "note": "1.10",\n "price": 4.10 }';
  const headers = [
    { key: 'a', value: base64('b;=c') },
    { key: 'none', valueIsNull: true },
  ];
  await produce('exact', [{ key: base64('4.10'), value: base64(value), headers, recordId: base64('id-1') }, { key: '' }]);
  await user.open('topics/exact?columns=note,price');
  await user.sees('4.10', user.records);
  await user.click('Export');
  const [, first, second] = (await downloaded(user, 'Download 2 records')).text.split('\r\n');
  assert.match(first, /^"exact",0,1,0,[\dT:.-]+Z,[\dT:.-]+Z,"'4.10","'1.10",4.10,"\{ /);
  assert.ok(first.endsWith(String.raw`"[{""key"":""a"",""value"":""b\u003b=c""},{""key"":""none"",""value"":null}]"`), first);
  assert.ok(second.endsWith(`Z,"'",,,,`), second);
  await user.click('JSON lines');
  const { text } = await downloaded(user, 'Download 2 records');
  const [full, empty] = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.deepEqual([full.topic, full.partitions, full.key, full.value, full.recordId], ['exact', 1, '4.10', value, 'id-1']);
  assert.deepEqual([empty.key, empty.value, empty.timestamp], ['', null, empty.appended]);
  await user.dismiss();
}

/** @type {Step} */
async function exportsDecodedRecordsAsTheCommandDoes(user) {
  await user.open('topics/bills');
  await user.records.first().waitFor();
  await user.click('Export');
  await user.click('JSON lines');
  const { appended, partitions, value, ...exported } = JSON.parse((await downloaded(user, 'Download 1 record')).text);
  await user.dismiss();
  await user.click('Produce');
  const [server] = /--server \S+/.exec(await user.plan({}, 'The value is encoded')) ?? [];
  await user.dismiss();
  const consumed = JSON.parse((await shell(`almadia consume bills --offset start --until-end --decode -o jsonl ${server}`)).stdout);
  consumed.timestamp = new Date(consumed.timestamp).toJSON();
  // Only the console asks for Protobuf's default values.
  assert.deepEqual({ ...exported, partitions, value: value.lines }, { ...consumed, value: consumed.value.lines });
  assert.ok(appended && exported.storedKey && exported.schemaId);
}

/** @type {Step} */
async function givesAnOpenRecordTheWholeHeight(user) {
  await user.records.click();
  assert.ok((await user.detail.locator('pre').evaluate((box) => box.clientHeight / innerHeight)) > 0.55);
}

/** @type {Step} */
async function exportsMoreThanTheListHoldsOrSaysWhatIsMissing(user) {
  await produce('events', Array(10_000).fill({ value: base64('x') }));
  await user.open('topics/events');
  await user.sees('Show older records');
  await user.click('Export');
  const whole = await downloaded(user, 'Download 10,003 records');
  assert.deepEqual([whole.name, whole.text.trim().split('\r\n').length], ['events.csv', 10_004]);
  const offsets = [{ highWatermark: '3' }, { partition: 1, failure: { reason: 'NO_LEADER' } }];
  await user.page.route(/ResolveOffsets/, (route) => route.fulfill({ json: { offsets } }));
  await user.click('JSON lines');
  await user.sees('1 partition cannot be read now: 1', user.dialog);
  assert.equal((await downloaded(user, 'Download a partial file')).name, 'events-partial.jsonl');
  await user.dismiss();
  await user.page.unroute(/ResolveOffsets/);
}

/** @type {Step} */
async function createsACompactedTopicThatKeepsItsKeys(user) {
  await user.open('topics');
  await user.click('Create topic');
  await user.order({ Name: 'bills', Partitions: '2', compaction: 'on' }, 'The newest record of each key is kept forever');
  const { config } = await getTopic('bills');
  assert.deepEqual([config.compaction, config.retentionTimeMs], ['COMPACTION_ON', '-1']);
}

/** @type {Step} */
async function producesSamplesAndFindsDefaultsAndEncodedKeys(user) {
  const key = { type: 'record', name: 'Key', fields: [{ name: 'id', type: 'long' }] };
  await register('bills-key', key);
  await register('bills-value', BILL, 'PROTOBUF');
  const { data } = await call('SchemaService/Encode', { topic: 'bills', isKey: true, json: ['{"id":0}'] });
  const { partition: hashed = 0 } = await call('ConsumerService/GetLatest', { topic: 'bills', key: data[0] });
  await user.click('Produce');
  await user.order({ Partition: String(1 - hashed) }, `to bills/${1 - hashed}`);
  await register('bills-key', { ...key, fields: [...key.fields, { name: 'shop', type: 'int', default: 0 }] });
  await user.open('topics/bills?field=paid = false and bill_id = 0 and lines.sku = text&key={"id":0&latest={"id":0}');
  await user.sees('1 match in 1 record');
  await user.sees(`Record ${1 - hashed}/0`);
  await user.open('topics/bills?latest=7');
  await user.sees('The key does not fit its schema');
}

/** @type {Step} */
async function offersSamplesThatTheirSchemasAccept(user) {
  const types = [
    ['null', 'Tree'],
    { type: 'array', items: 'Tree' },
    { type: 'map', values: 'double' },
    { type: 'enum', name: 'Kind', symbols: ['A'] },
    'Kind',
    { type: 'fixed', name: 'Hash', size: 2 },
    { type: 'long', logicalType: 'timestamp-millis' },
    { type: 'bytes', logicalType: 'decimal', precision: 4, scale: 2 },
  ];
  await register('events-value', { type: 'record', name: 'Tree', fields: types.map((type, at) => ({ name: `f${at}`, type })) });
  const properties = { id: { $ref: '#/definitions/id' }, parent: { $ref: '#' }, kind: { enum: ['a'] } };
  await register(
    'events-key',
    { type: 'object', properties, required: ['id', 'kind'], definitions: { id: { type: 'integer', minimum: 1 } } },
    'JSON',
  );
  await user.open('topics/events');
  await user.sees('Show older records');
  await user.click('Produce');
  await user.plan({}, 'The value is encoded with events-value');
  await user.sees('The key is encoded with events-key');
  await user.plan({ 'Value format': 'Text' }, 'The values of this topic have a schema');
  await user.dismiss();
}

/** @type {Step} */
async function findsTheNewestRecordsBehindAGap(user) {
  await createTopic('stock', { config: { compaction: 'COMPACTION_ON', compactionMinAgeMs: 0 } });
  await produce(
    'stock',
    Array.from({ length: 4000 }, (_, at) => ({ key: base64(`k${Math.min(at, 2000)}`), value: '' })),
  );
  await call('TopicService/CompactPartition', { topic: 'stock' });
  await user.open('topics/stock');
  await user.sees('up to 4,000 records');
  await user.sees(/^[3-9]\d\d records read/);
  await user.sees('k1999', user.records.nth(1));
  await user.sees('Show older records');
  await user.open('topics');
  for (const text of ['compacted', '4,000']) await user.sees(text, user.row('stock'));
}

module.exports = [
  refusesAWrongFieldAlsoInAnEmptyTopic,
  listsAndExportsATimeRangeByTimestamps,
  readsATimeInAFieldInTheZoneOfTheList,
  filtersSayWhatTheyCouldNotRead,
  showsAndExportsChosenColumns,
  givesAnOpenRecordTheWholeHeight,
  exportsMoreThanTheListHoldsOrSaysWhatIsMissing,
  exportsRecordsExactly,
  createsACompactedTopicThatKeepsItsKeys,
  producesSamplesAndFindsDefaultsAndEncodedKeys,
  exportsDecodedRecordsAsTheCommandDoes,
  offersSamplesThatTheirSchemasAccept,
  findsTheNewestRecordsBehindAGap,
];
