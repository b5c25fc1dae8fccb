// SPDX-License-Identifier: Apache-2.0
// Encode and Decode of any size, against a server that answers at most 7,000 items.
const assert = require('node:assert/strict');
const { DecodeResponse, EncodeResponse, SchemaServiceService } = require('almadia/v1');
const { clientFor, fakeServer, range, statusOf, test } = require('./support');

const ANSWERED_MAX = 7000;
const recordOf = (topic, value) => ({ topic, key: null, value: Buffer.from(value), headers: [] });

/** `encodes` has what each Encode asked for. The first ones fail. */
async function registry(context, failures = 0) {
  const [server, encodes] = [await fakeServer(context, SchemaServiceService, ['encode', 'decode']), []];
  const seen = [];
  const answers = {
    encode({ topic, subject, version, json, origins }, answer) {
      seen.push(...(origins?.items ?? []).map((each) => `${each.schemaId} ${each.messageName}`));
      if (encodes.push([topic, subject, version, json.length]) <= failures)
        return answer(statusOf('UNAVAILABLE', 'NO_LEADER', { retry_class: 'BACKOFF' }));
      if (json.includes('bad')) return answer(statusOf('INVALID_ARGUMENT', 'SCHEMA_MISMATCH', { record: String(json.indexOf('bad')) }));
      const data = json.slice(0, ANSWERED_MAX).flatMap((text) => (text === 'mute' ? [] : [Buffer.from(text)]));
      answer(null, EncodeResponse.create({ data, subject: 's', version: 3 }));
    },
    decode({ topic, records, messageName }, answer) {
      if (records.some(({ value }) => value.length > 2 << 20)) return answer(statusOf('INVALID_ARGUMENT', 'BATCH_TOO_LARGE'));
      const decoded = records
        .slice(0, ANSWERED_MAX)
        .map(({ value }) => ({ value: { schemaId: 1, json: `${topic} ${value}`, messageName } }));
      answer(null, DecodeResponse.create({ records: decoded }));
    },
  };
  Object.keys(answers).forEach(async (name) => {
    for (;;) {
      const [call, answer] = await server.next(name);
      answers[name](call.request, answer);
    }
  });
  return { client: clientFor(context, server.address), encodes, seen };
}

test('the rest is encoded with the version of the first answer', async (context) => {
  const [{ client, encodes }, documents] = [await registry(context, 1), range(12_000).map(String)];
  assert.deepEqual((await client.encode('t', documents)).map(String), documents);
  assert.deepEqual(encodes.map(String), ['t,,0,10000', 't,,0,10000', 't,,3,5000']);
});

test('a mismatch names its position in the whole list', async (context) => {
  const [{ client, encodes }, large] = [await registry(context), 'x'.repeat(600_000)];
  await assert.rejects(client.encode('t', [large, large, 'bad']), (error) => error.metadata.record === '2');
  assert.deepEqual(encodes.map(String), ['t,,0,1', 't,,3,2']);
});

test('a decoded value keeps its origin', async (context) => {
  const [{ client, seen }, large] = [await registry(context), 'x'.repeat(600_000)];
  const [{ value }] = await client.decode([recordOf('t', '1')], { messageName: 'B' });
  await client.encode('t', [large, { ...value, json: large }]);
  await client.encode('t', [value], { version: 2 });
  assert.deepEqual(seen, ['0 ', '1 B', '0 B']);
  await assert.rejects(client.encode('t', [{ ...value, json: null }]), TypeError);
});

test('an answer without results is an error', async (context) => {
  await assert.rejects((await registry(context)).client.encode('t', ['mute']), /0 results for 1/);
});

test('documents are an array of texts, and options are checked', async (context) => {
  const { client } = await registry(context);
  for (const documents of ['{}', [{}], undefined]) await assert.rejects(client.encode('t', documents), /JSON\.stringify/);
  await assert.rejects(client.encode('t', [], { key: true }), TypeError);
  await assert.rejects(client.decode([Buffer.from('1')]), /records that were read/);
});

test('a record that fits into no request fails alone', async (context) => {
  const { client } = await registry(context);
  const [first, ...others] = await client.decode(['x'.repeat(3 << 20), ...range(12_000).map(String)].map((value) => recordOf('t', value)));
  assert.deepEqual(first, { key: null, value: { schemaId: 0, json: null, error: 'BATCH_TOO_LARGE' } });
  assert.equal(String(others.map(({ value }) => value.json)), String(range(12_000).map((each) => `t ${each}`)));
});

test('records of several topics keep their order', async (context) => {
  const decoded = await (await registry(context)).client.decode([recordOf('a', '1'), recordOf('b', '2'), recordOf('a', '3')]);
  assert.equal(String(decoded.map(({ value }) => value.json)), 'a 1,b 2,a 3');
});
