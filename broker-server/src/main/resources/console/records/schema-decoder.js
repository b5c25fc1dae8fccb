// SPDX-License-Identifier: Apache-2.0
// Lets the broker turn records into JSON. Unless a format is chosen, it sends only those that seem to have a schema, so other topics cost no calls.

import { ApiError, asError, call } from '../lib/api.js';
import { base64Size, binaryToBytes, fromBase64, lenientText, readableText, schemaId, toBase64 } from '../lib/bytes.js';
import { num } from '../lib/format.js';
import { may } from '../lib/login.js';
import { param } from '../lib/router.js';
import { checkOf, PARTS } from '../orders/topic-config.js';
import { isFormat, viewOf } from './formats.js';
import { offsetIn, previewOf } from './rows.js';

/** A request may have 4 MiB. Each record counts as at least 400 characters, which keeps them within 10,000. */
const REQUEST_CHARS_MAX = 4_000_000;
const RECORD_CHARS_MIN = 400;
/** The broker decodes no more without a schema. */
const FORMAT_BYTES_MAX = 1024 * 1024;

/**
 * Where a dead letter comes from; undefined for other records.
 * @param {Api.Record} record
 */
export function originOf({ headers = [] }) {
  const [group, topic, partition, offset, message] = ['group', 'topic', 'partition', 'offset', 'message'].map((name) =>
    lenientText(fromBase64(headers.findLast(({ key }) => key === `__dlq.errors.${name}`)?.value ?? '')),
  );
  return group ? { group, topic, partition, offset, message } : undefined;
}

/** @param {string | undefined} base64 */
export const isBinary = (base64) => readableText(binaryToBytes(previewOf(base64)?.head ?? ''), true) === undefined;

/** @param {string | undefined} base64 */
export function hasPrefix(base64) {
  const start = previewOf(base64, 6);
  return Boolean(start && schemaId(binaryToBytes(start.head), start.size));
}

/** Numbers and other bytes can begin as a prefix with an id or a GUID does. */
function mayHavePrefix(base64 = '') {
  const { head = '', size = 0 } = previewOf(base64, 6) ?? {};
  return head[0] === '\0' ? size >= 5 && !head.startsWith('\0'.repeat(5)) : head[0] === '\x01' && size >= 17;
}

/**
 * The JSON in place of the stored bytes, if there is any.
 * @param {string | undefined} base64
 * @param {Api.DecodedData | undefined} data
 */
export const readable = (base64, data) => (data?.json ? toBase64(data.json) : base64);

/**
 * Decodes the first records, at least one.
 * @param {Api.DecodeRequest} request without its records
 * @param {Api.Record[]} all
 * @param {AbortSignal} signal
 * @returns {Promise<Api.DecodedRecord[]>}
 */
async function decodeSome(request, all, signal) {
  let chars = 0;
  const end = all.findIndex((record) => {
    chars += Math.max(RECORD_CHARS_MIN, JSON.stringify(record).length);
    return chars > REQUEST_CHARS_MAX;
  });
  if (end === 0) return [{ value: { error: 'the record is too large for the console; use “almadia consume --decode”' } }];
  const records = end < 0 ? all : all.slice(0, end);
  const messageName = param('message') || undefined;
  try {
    return (await call('SchemaService/Decode', { ...request, records, messageName, includeDefaults: true }, signal)).records ?? [{}];
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.permanent) return records.map(() => ({ value: { error: thrown.message } }));
    throw thrown;
  }
}

/**
 * Decodes the keys and values for which a format is chosen. It fails only if a later try may succeed.
 * @param {{topic?: string, keys: string, values: string}} choices
 * @param {Api.Record[]} records
 * @param {AbortSignal} signal
 * @returns {Promise<Api.DecodedRecord[]>} one for each; a part of another form is absent
 */
export async function decodeAs({ topic, keys, values }, records, signal) {
  if (!isFormat(keys) && !isFormat(values)) return records.map(() => ({}));
  /** @type {(choice: string, base64?: string) => string | undefined} */
  const sent = (choice, base64) => (isFormat(choice) && base64Size(base64) <= FORMAT_BYTES_MAX ? base64 : undefined);
  const request = { topic, keyView: viewOf(keys || 'raw'), valueView: viewOf(values || 'raw') };
  const parts = records.map(({ key, value }) => ({ key: sent(keys, key), value: sent(values, value) }));
  /** @type {Api.DecodedRecord[]} */
  const results = [];
  while (results.length < parts.length) results.push(...(await decodeSome(request, parts.slice(results.length), signal)));
  return results;
}

/**
 * One record, and what its schemas make of it.
 * @param {Api.Topic} topic
 * @param {{partition?: number, offset?: string}} place
 * @param {AbortSignal} signal
 */
export async function fetchRecord(topic, { partition = 0, offset = '0' }, signal) {
  const request = { topic: topic.topic, partition, position: { offset }, maxRecords: 1 };
  const { batches: [batch] = [] } = await call('ConsumerService/Fetch', request, signal);
  const record = batch?.records?.records?.[0];
  if (!record || offsetIn(batch, 0) !== num(offset)) throw new Error(`${topic.topic}/${partition} has no record at offset ${offset}.`);
  return { batch, record, json: await decodeOne(topic, record, signal) };
}

/**
 * @param {Api.Topic} topic
 * @param {Api.Record} record
 * @param {AbortSignal} signal
 * @returns {Promise<Api.DecodedRecord>} with the error if the call fails, so that the bytes can be shown
 */
export const decodeOne = (topic, record, signal) =>
  new SchemaDecoder(topic).decode([record], signal).then(
    ([json]) => json,
    (thrown) => ({ value: { error: asError(thrown).message } }),
  );

export class SchemaDecoder {
  /** Whether any record had a schema; undefined before the first answer. Once it is false, only clear signs cause a call. */
  #found = /** @type {boolean | undefined} */ (undefined);
  #topic;
  #parts;

  /**
   * @param {Api.Topic} topic
   * @param {Part[]} parts those to decode
   */
  constructor(topic, parts = PARTS) {
    this.#topic = topic;
    this.#parts = parts;
  }

  /**
   * Fails only if a later try may succeed.
   * @param {Api.Record[]} records
   * @param {AbortSignal} signal
   * @returns {Promise<Api.DecodedRecord[]>} one for each
   */
  async decode(records, signal) {
    /** @type {Api.DecodedRecord[]} */
    const results = records.map(() => ({}));
    const wanted = records.flatMap((record, at) => this.#ask(record, results[at]));
    for (const [topic, left] of Map.groupBy(wanted, (each) => each.topic)) {
      while (left.length > 0) {
        const answers = await decodeSome(
          { topic },
          left.map((each) => each.record),
          signal,
        );
        this.#found ||= answers.some(({ key, value }) => key?.json || value?.json);
        for (const [at, { result, isGuess }] of left.splice(0, answers.length).entries()) {
          // If a guess fails in a topic without schemas, the record had none.
          if (!isGuess || this.#found) Object.assign(result, answers[at]);
        }
      }
    }
    return results;
  }

  /**
   * What to send of a record, and as one of which topic.
   * @param {Api.Record} record
   * @param {Api.DecodedRecord} result
   */
  #ask(record, result) {
    const headers = record.headers?.filter(({ key = '' }) => /^__(key|value)_schema_id$/.test(key));
    const present = this.#parts.filter((part) => record[part] !== undefined);
    const guesses = this.#found !== false;
    let topic = this.#topic.topic;
    let parts = present.filter((part) => checkOf(this.#topic, part) || headers?.length || hasPrefix(record[part]));
    const isGuess = parts.length === 0;
    // The dead letter of a plain topic names no schema.
    const origin = guesses && isGuess && present.some((part) => isBinary(record[part])) && originOf(record)?.topic;
    if (origin && may('TOPIC_DESCRIBE', origin)) [topic, parts] = [origin, present];
    else if (guesses) parts = present.filter((part) => parts.includes(part) || mayHavePrefix(record[part]));
    return parts.length > 0
      ? { topic, result, isGuess, record: { ...Object.fromEntries(parts.map((part) => [part, record[part]])), headers } }
      : [];
  }
}
