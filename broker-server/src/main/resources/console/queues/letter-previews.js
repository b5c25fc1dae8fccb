// SPDX-License-Identifier: Apache-2.0
// The keys and values that a page of dead letters shows.
// Jobs often begin alike, so a preview begins shortly before the searched text, or before its job differs from the others.

import { base64Size, toBase64 } from '../lib/bytes.js';
import { param } from '../lib/router.js';
import { previewOf } from '../records/rows.js';
import { fetchRecord, hasPrefix, isBinary, readable } from '../records/schema-decoder.js';
import { letterName } from './cells.js';

/** @typedef {{preview: Preview, isStartCut: boolean}} Excerpt */
/** @typedef {{key: Preview, value: Preview, error?: string}} Content */

/** The list has this many bytes of a key or value. */
const LISTED_BYTES = 200;
const COMPARED_BYTES = 12 * 1024;
const SHOWN_BYTES = 150;
/** An excerpt begins at the start if that place is within this many bytes. */
const EARLY_BYTES = 100;
/** Otherwise it begins this many bytes before the place. */
const LEAD_BYTES = 40;

/**
 * The place where a text differs from the most similar other text. Equal texts do not count.
 * @param {string} text
 * @param {string[]} all
 */
function firstDifference(text, all) {
  let longest = 0;
  for (const other of all.filter((each) => each !== text)) {
    let at = 0;
    while (at < text.length && text[at] === other[at]) at++;
    longest = Math.max(longest, at);
  }
  return longest;
}

/**
 * @param {Preview} whole
 * @param {Preview[]} all
 * @returns {Excerpt}
 */
function excerptOf(whole, all) {
  if (!whole) return { preview: whole, isStartCut: false };
  const found = param('search') ? whole.head.toLowerCase().indexOf(atob(toBase64(param('search'))).toLowerCase()) : -1;
  const place =
    found >= EARLY_BYTES
      ? found
      : firstDifference(
          whole.head,
          all.map((each) => each?.head ?? ''),
        );
  let start = place < EARLY_BYTES ? 0 : place - LEAD_BYTES;
  // An excerpt must not begin inside a character of UTF-8.
  while (start > 0 && (whole.head.charCodeAt(start) & 0xc0) === 0x80) start--;
  return { preview: { head: whole.head.slice(start, start + SHOWN_BYTES), size: whole.size - start }, isStartCut: start > 0 };
}

/**
 * @param {Api.DeadLetter[]} letters
 * @param {Map<string, Content>} fetched by the letters' names
 * @returns {Map<string, {key: Excerpt, value: Excerpt, error?: string}>} by the letters' names
 */
export function letterPreviews(letters, fetched = new Map()) {
  /** @type {Content[]} */
  const contents = letters.map(({ id, key, value }) => fetched.get(letterName(id)) ?? { key: previewOf(key), value: previewOf(value) });
  const [keys, values] = [contents.map(({ key }) => key), contents.map(({ value }) => value)];
  return new Map(
    contents.map(({ key, value, error }, at) => [
      letterName(letters[at].id),
      { key: excerptOf(key, keys), value: excerptOf(value, values), error },
    ]),
  );
}

/**
 * Whether the list has cut a value that begins as another one does, or that a search may have found further on.
 * @param {Api.DeadLetter} letter
 * @param {Api.DeadLetter[]} all
 */
function needsMore(letter, all) {
  const start = atob(letter.value ?? '').slice(0, EARLY_BYTES);
  const looksAlike = all.some((other) => other !== letter && atob(other.value ?? '').startsWith(start));
  return base64Size(letter.value) >= LISTED_BYTES && (looksAlike || Boolean(param('search')));
}

/**
 * Fetches the letters that need more bytes or may have a schema, because the list has only their first bytes, and no headers.
 * After a binary letter without a schema, only a prefix is a sign of one.
 * @param {string | undefined} topic
 * @param {Api.DeadLetter[]} letters
 * @param {AbortSignal} signal
 */
export async function fetchPreviews(topic, letters, signal) {
  /** @type {Map<string, Content>} */
  const fetched = new Map();
  let isSchemaless = false;
  for (const letter of letters) {
    /** @type {boolean} */
    const mayHaveSchema = [letter.key, letter.value].some(isSchemaless ? hasPrefix : isBinary);
    if (!mayHaveSchema && !needsMore(letter, letters)) continue;
    const { record, json } = await fetchRecord({ topic: letter.id?.topic ?? topic }, letter.id ?? {}, signal);
    isSchemaless ||= mayHaveSchema && !(json.key ?? json.value);
    fetched.set(letterName(letter.id), {
      key: previewOf(readable(record.key, json.key), COMPARED_BYTES),
      value: previewOf(readable(record.value, json.value), COMPARED_BYTES),
      error: json.value?.error ?? json.key?.error,
    });
  }
  return letterPreviews(letters, fetched);
}
