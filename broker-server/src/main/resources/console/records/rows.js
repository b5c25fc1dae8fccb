// SPDX-License-Identifier: Apache-2.0
// Rows of the record list. A row keeps only the first bytes of its record; the details are fetched on demand.

import { base64Size, binaryToBytes, readableText, revealInvisible, schemaId, toBase64, toHex } from '../lib/bytes.js';
import { mark, span } from '../lib/dom.js';
import { num } from '../lib/format.js';
import { withLetters } from '../lib/json.js';
import { columnTexts } from './fields.js';

const PREVIEW_BYTES = 180;

/**
 * @param {string | undefined} base64
 * @param {number} bytesMax a multiple of 3
 * @returns {Preview}
 */
export const previewOf = (base64, bytesMax = PREVIEW_BYTES) =>
  base64 === undefined ? undefined : { head: atob(base64.slice(0, (bytesMax / 3) * 4)), size: base64Size(base64) };

/**
 * @param {Api.StoredBatch} batch
 * @param {number} index
 */
export const offsetIn = (batch, index) => num(batch.firstOffset) + num(batch.offsetDeltas?.[index] ?? index);

/** @param {Row} row */
export const rowId = (row) => `${row.partition}/${row.offset}`;

/**
 * @param {Match} match
 * @param {FieldPath[]} columns
 * @returns {Row}
 */
export const rowOf = ({ record, partition, offset, timeMs, size, error }, columns) => ({
  partition,
  offset,
  timeMs,
  size,
  error,
  timestampMs: record.timestampMs,
  key: previewOf(record.key),
  value: previewOf(record.value),
  fields: columnTexts(record.value, columns).map((text) => previewOf(text && toBase64(text.slice(0, PREVIEW_BYTES + 1)))),
});

/**
 * Finds the text to highlight, in any case. The space after a name of JSON is free, as in the broker's search.
 * @param {string} text
 */
function searchPattern(text) {
  const literal = text.normalize().replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`(${literal.replace(/": ?/g, '"\\s*:\\s*')})`, 'i');
}

/** @param {string | undefined} error of a schema */
export const notDecoded = (error) => error && [span({ class: 'tag', title: error }, 'not decoded'), ' '];

/**
 * Null, empty and binary get a tag, which no text can imitate.
 * @param {Preview} preview
 * @returns {Child}
 */
export function drawPreview(preview, search = '', isValue = false) {
  if (!preview?.size) return span({ class: 'tag' }, preview ? 'empty' : 'null');
  const bytes = binaryToBytes(preview.head);
  const cut = preview.size > bytes.length;
  const schema = schemaId(bytes, preview.size);
  if (schema) return [span({ class: 'tag' }, `schema ${schema}`), ' ', drawBytes(bytes.subarray(5), cut, search, isValue)];
  return drawBytes(bytes, cut, search, isValue);
}

/**
 * @param {Uint8Array} bytes
 * @param {boolean} cut
 * @param {string} search
 * @param {boolean} isValue a key keeps its escapes, because a look-up needs its exact text
 */
function drawBytes(bytes, cut, search, isValue) {
  const text = readableText(bytes, cut);
  if (text === undefined) return [span({ class: 'tag' }, 'binary'), ' ', toHex(bytes), cut && '…'];
  const line = revealInvisible(isValue && /^[{["]/.test(text) ? withLetters(text) : text).replaceAll('\n', '↵');
  return [search ? line.split(searchPattern(search)).map((part, i) => (i % 2 ? mark(part) : part)) : line, cut && '…'];
}
