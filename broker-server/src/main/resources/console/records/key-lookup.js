// SPDX-License-Identifier: Apache-2.0
// The latest value of a key. Brokers compare bytes, so this tries each encoding of the key.

import { ApiError, call } from '../lib/api.js';
import { toBase64 } from '../lib/bytes.js';
import { a, code, div } from '../lib/dom.js';
import { num } from '../lib/format.js';
import { isJson } from '../lib/json.js';
import { SLOW_POLL_MS, useQuery } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { versionsOf } from '../schemas/topic-schemas.js';
import { actionButton, ParamField } from '../ui/controls.js';
import { inRow, muted } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { h } from '../vendor/preact.js';
import { openRecord } from './record-list.js';
import { drawPreview, notDecoded, previewOf } from './rows.js';
import { decodeOne, readable } from './schema-decoder.js';

/** Each version, and each encoding, costs a call. */
const VERSIONS_MAX = 10;

/**
 * A number in each size that holds it, the highest byte first.
 * @param {bigint} value
 */
const integerKeys = (value) =>
  [1, 2, 4, 8]
    .filter((size) => BigInt.asIntN(8 * size, value) === value)
    .map((length) => btoa(String.fromCharCode(...Array.from({ length }, (_, at) => Number((value >> BigInt(8 * at)) & 255n)).reverse())));

/**
 * The bytes that the text may stand for. Each version of a schema gives others, because a key begins with its id.
 * @param {Api.Topic} topic
 * @param {string} text
 * @param {string} format
 * @param {AbortSignal} signal
 * @returns {Promise<{keys: string[], doubt?: string}>}
 */
async function encodings(topic, text, format, signal) {
  if (format === 'integer' && /^-?\d+$/.test(text)) return { keys: integerKeys(BigInt(text)) };
  const keys = [toBase64(text)];
  if (format) return { keys, doubt: format === 'raw' ? '' : 'The console cannot write this key in the format of “Keys as”.' };
  const versions = await versionsOf(topic, 'key', signal);
  let mismatch = '';
  for (const { schema } of versions.slice(-VERSIONS_MAX)) {
    for (const json of [JSON.stringify(text), text].filter(isJson)) {
      try {
        const request = { topic: topic.topic, isKey: true, schemaId: schema?.id, json: [json] };
        keys.push(...((await call('SchemaService/Encode', request, signal)).data ?? []));
      } catch (thrown) {
        if (!(thrown instanceof ApiError && thrown.permanent)) throw thrown;
        mismatch = `The key does not fit its schema: ${thrown.message}`;
      }
    }
  }
  const untried = versions.length > VERSIONS_MAX ? `Only the newest ${VERSIONS_MAX} versions of its schema were tried.` : '';
  return { keys: [...new Set(keys)], doubt: keys.length === 1 ? mismatch : untried };
}

/**
 * @param {Api.Topic} topic
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<Api.GetLatestResponse & {json?: Api.DecodedData, doubt?: string}>}
 */
async function findLatest(topic, text, signal) {
  const { keys, doubt } = await encodings(topic, text, param('keys'), signal);
  const all = await Promise.all(keys.map((key) => call('ConsumerService/GetLatest', { topic: topic.topic, key }, signal)));
  const [latest] = all
    .filter(({ record, deleted }) => record || deleted)
    .toSorted((x, y) => num(y.appendTimeMs) - num(x.appendTimeMs) || num(y.offset) - num(x.offset));
  const loss = all.some(({ lostRecords }) => num(lostRecords) > 0) ? 'The topic has lost records to damage, so this may be outdated.' : '';
  if (latest?.record) return { ...latest, doubt: loss, json: (await decodeOne(topic, latest.record, signal)).value };
  return { ...latest, doubt: loss || (latest ? '' : doubt) };
}

/** @param {{topic: Api.Topic, text: string}} props */
function LatestValue({ topic, text }) {
  const query = useQuery((signal) => findLatest(topic, text, signal), [topic.topic, text, param('keys')], SLOW_POLL_MS);
  return whenLoaded(query, ({ partition, offset, record, deleted, json, doubt }) => {
    const id = `${num(partition)}/${num(offset)}`;
    if (deleted) {
      return inRow(
        muted(`This key has no value, because it was deleted. ${doubt}`),
        actionButton(`Tombstone ${id}`, () => openRecord(id), 'small'),
      );
    }
    return record
      ? inRow(
          code(notDecoded(json?.error), drawPreview(previewOf(readable(record.value, json)))),
          actionButton(`Record ${id}`, () => openRecord(id), 'small'),
          doubt && muted(doubt),
        )
      : inRow(
          muted(doubt ? `Nothing was found. ${doubt}` : 'This key has no value, unless its producer encodes keys in another way.'),
          a({ href: hrefOf(['topics', topic.topic], { search: text, from: 'start', keys: param('keys') }) }, 'Search all records for it'),
        );
  });
}

/** @param {{topic: Api.Topic}} props */
export const KeyLookup = ({ topic }) =>
  div(
    { class: 'stack' },
    div(
      { class: 'fields filters' },
      h(ParamField, { name: 'latest', label: 'Latest value of a key', placeholder: 'The whole key, as the list shows it', size: 'half' }),
    ),
    param('latest') && div({ class: 'card padded', role: 'status' }, h(LatestValue, { topic, text: param('latest') })),
  );
