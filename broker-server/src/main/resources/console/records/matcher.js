// SPDX-License-Identifier: Apache-2.0
// The filters that run in the browser. They also count the records that they could not look into.

import { fromBase64, lenientText } from '../lib/bytes.js';
import { plural } from '../lib/format.js';
import { unescaped } from '../lib/json.js';
import { parseConditions } from './conditions.js';
import { jsonIn, valuesAt } from './fields.js';
import { searchPattern } from './rows.js';
import { isBinary } from './schema-decoder.js';

/**
 * @param {string} text
 * @returns {(record: Api.Record) => boolean} whether key, value or a header contains the text
 */
export function searchFor(text) {
  const pattern = searchPattern(text);
  // ASCII can be found in UTF-8 without decoding it.
  const ascii = /^[ -~]*$/.test(text);
  /** @type {(content: string, escapes?: number) => boolean} JSON in a string of JSON is escaped twice */
  const isIn = (content, escapes = 2) =>
    pattern.test(ascii ? content : content.normalize()) || (escapes > 0 && content.includes('\\') && isIn(unescaped(content), escapes - 1));
  const contains = (base64 = '') => isIn(ascii ? atob(base64) : lenientText(fromBase64(base64)));
  return ({ key, value, headers = [] }) =>
    contains(key) || contains(value) || headers.some((each) => isIn(each.key ?? '') || contains(each.value));
}

export class RecordMatcher {
  #binary = 0;
  #notJson = 0;
  #notCompared = 0;
  #hasSeenJson = false;
  #search;
  #alternatives;
  #absentFields;
  #keyPrefix;

  /** @param {RecordSelection} selection */
  constructor({ search, field, filter }) {
    this.#search = search ? searchFor(search) : undefined;
    this.#alternatives = field ? parseConditions(field) : [];
    this.#absentFields = new Set(this.#alternatives.flat().map(({ path }) => path.title));
    this.#keyPrefix = atob(filter?.keyPrefix ?? '');
  }

  /**
   * @param {Api.Record} record with its key and value decoded
   * @param {Api.Record} stored
   */
  matches(record, stored) {
    return this.#hasKeyPrefix(record, stored) && this.#hasText(record) && this.#hasFields(record);
  }

  /** Sentences on why there may be more matches. */
  get doubts() {
    return [
      this.#binary > 0 && `The search saw only the bytes of ${plural(this.#binary, 'binary record')}. Try “Keys as” or “Values as”.`,
      this.#notJson > 0 && `The field filter skipped ${plural(this.#notJson, 'value that is', 'values that are')} not JSON.`,
      this.#notCompared > 0 && `The field filter could not read the number or time of ${plural(this.#notCompared, 'record')}.`,
      ...[...this.#absentFields].map((title) => this.#hasSeenJson && `No value so far has the field ${title}.`),
    ];
  }

  /**
   * A decoded string begins with a quote, which people do not type.
   * @param {Api.Record} record
   * @param {Api.Record} stored
   */
  #hasKeyPrefix({ key = '' }, stored) {
    const prefix = this.#keyPrefix;
    return !prefix || [atob(stored.key ?? ''), atob(key), atob(key).replace(/^"/, '')].some((each) => each.startsWith(prefix));
  }

  /** @param {Api.Record} record */
  #hasText(record) {
    if (!this.#search || this.#search(record)) return true;
    if (isBinary(record.value) || isBinary(record.key)) this.#binary++;
    return false;
  }

  /** @param {Api.Record} record */
  #hasFields({ value }) {
    if (this.#alternatives.length === 0) return true;
    const json = jsonIn(value);
    if (value && !json) this.#notJson++;
    if (!json) return false;
    this.#hasSeenJson = true;
    // All conditions run, so that each can find its field.
    const results = this.#alternatives.map((conditions) =>
      conditions.map(({ path, holds }) => {
        const values = valuesAt(json, path.names);
        if (values.length > 0) this.#absentFields.delete(path.title);
        return holds(values);
      }),
    );
    if (results.some((each) => each.every(Boolean))) return true;
    if (results.some((each) => !each.includes(false))) this.#notCompared++;
    return false;
  }
}
