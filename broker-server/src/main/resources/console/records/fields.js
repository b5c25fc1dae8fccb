// SPDX-License-Identifier: Apache-2.0
// The fields of a JSON value by their paths, such as customer.country or items[0].sku. Columns and exports share them.

import { fromBase64, lenientText, withoutPrefix } from '../lib/bytes.js';
import { compactJson, isJson, membersOf } from '../lib/json.js';

const QUOTED = /"(?:[^"\\]|\\.)*"|'[^']*'/.source;
/** A name with a space needs quotes, because in a list a space is more likely a forgotten comma. */
const NAME = String.raw`(?:${QUOTED}|[\p{L}\p{M}\p{N}_@$#:/-]+)`;
const COLUMN = String.raw`(?!\$[.[])${NAME}(?:\.${NAME}|\[\d+\])*`;
const COLUMNS_MAX = 8;
/** Each level scans its text again. */
const DEPTH_MAX = 64;

/**
 * @param {string} text with or without quotes
 * @returns {string}
 */
export function unquoted(text) {
  if (!/^["']/.test(text)) return text;
  return isJson(text) ? JSON.parse(text) : text.slice(1, -1);
}

/**
 * @param {string} text matches COLUMN
 * @returns {FieldPath}
 */
function parsePath(text) {
  const names = (text.match(new RegExp(NAME, 'gu')) ?? []).flatMap((name) => unquoted(name).split('.'));
  return { title: names.join('.'), names };
}

/** @param {string} text paths with commas between them */
export function parseColumns(text) {
  const found = [...text.trim().matchAll(new RegExp(String.raw`(${COLUMN})\s*(?:,\s*|$)`, 'guy'))];
  if (found.map(([all]) => all).join('') !== text.trim() || found.length > COLUMNS_MAX)
    throw new Error(`Columns takes up to ${COLUMNS_MAX} fields with commas between them, such as type, data.items[0].sku, "first name".`);
  return found.map(([, path]) => parsePath(path));
}

/**
 * The text of a value, if it is JSON. Trimming also removes a byte order mark.
 * @param {string | undefined} base64
 */
function jsonIn(base64 = '') {
  const text = lenientText(withoutPrefix(fromBase64(base64))).trim();
  return isJson(text) ? text : undefined;
}

/**
 * Protobuf's JSON writes the field order_id as orderId.
 * @param {string} name
 */
const camelCase = (name) => name.replace(/(?<=.)_(.)/g, (_, letter) => letter.toUpperCase());

/**
 * All values at a path, as JSON text. A dot may be part of a name, and each element of an array is tried.
 * @param {string} json
 * @param {string[]} names
 * @returns {string[]}
 */
function valuesAt(json, names, depth = 0) {
  const isArray = json.startsWith('[');
  if (names.length === 0 && (!isArray || /^\[\s*\]$/.test(json))) return [json];
  const members = depth < DEPTH_MAX ? membersOf(json) : [];
  /** @param {string[]} spelling */
  const below = (spelling) =>
    members.flatMap(([name, value]) => {
      const count = name.split('.').length;
      return name === spelling.slice(0, count).join('.') ? valuesAt(value, names.slice(count), depth + 1) : [];
    });
  const exact = below(names);
  if (exact.length > 0) return exact;
  // A second visit of the indexed element would multiply the work at each level.
  if (isArray) return members.flatMap(([index, element]) => (index === names[0] ? [] : valuesAt(element, names, depth + 1)));
  return camelCase(names[0]) === names[0] ? [] : below([camelCase(names[0]), ...names.slice(1)]);
}

/**
 * The values of each column, as JSON text.
 * @param {string | undefined} base64
 * @param {FieldPath[]} columns
 */
export function columnValues(base64, columns) {
  const json = columns.length > 0 && jsonIn(base64);
  return columns.map(({ names }) => (json ? valuesAt(json, names).map(compactJson) : []));
}

/**
 * Undefined if the value lacks the field.
 * @param {string[]} values of one column
 */
export const columnText = (values) => (values.length > 0 ? values.map(unquoted).join(', ') : undefined);

/**
 * @param {string | undefined} base64
 * @param {FieldPath[]} columns
 */
export const columnTexts = (base64, columns) => columnValues(base64, columns).map(columnText);
