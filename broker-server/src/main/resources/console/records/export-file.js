// SPDX-License-Identifier: Apache-2.0
// Matches as the lines of a file: CSV for spreadsheets, and JSON lines for programs. Both are the formats of `almadia consume`.

import { jsonField, jsonHeaders } from '../lib/bytes.js';
import { bytesCell, columnCell, headersCell, textCell } from './csv-cells.js';
import { columnValues } from './fields.js';

/** The browser holds the whole file. */
const FILE_CHARS_MAX = 100_000_000;

/** @param {number | string} ms */
const isoTime = (ms) => new Date(Number(ms)).toJSON() ?? String(ms);

/** @param {Match} match */
const timesOf = ({ timeMs, record }) => ({ appended: isoTime(timeMs), timestamp: isoTime(record.timestampMs ?? timeMs) });

/**
 * The members of an object, without its braces.
 * @param {object} object
 */
const members = (object) => JSON.stringify(object).slice(1, -1);

/**
 * A key or value as `almadia consume --decode` writes it. Decoded JSON is copied as text, so that its numbers stay exact.
 * @param {Part} part
 * @param {string | undefined} base64 the stored bytes
 * @param {Api.DecodedData | undefined} data
 */
function partMembers(part, base64, data) {
  if (!data || base64 === undefined) return [members(jsonField(part, base64))];
  const { json, schemaId, messageName } = data;
  const origin =
    part === 'key' ? { keySchemaId: schemaId, keyMessageName: messageName, storedKey: json && base64 } : { schemaId, messageName };
  // In JSON, a line break can only stand between tokens.
  return [json ? `"${part}":${json.replace(/[\r\n]/g, ' ')}` : members({ [`${part}Base64`]: base64 }), members(origin)];
}

/** @type {Record<string, {head: (columns: FieldPath[]) => string, line: (match: Match, columns: FieldPath[], topic: Api.Topic) => string}>} */
const FORMATS = {
  csv: {
    // Excel reads UTF-8 only after a byte order mark.
    head: (columns) =>
      `\ufefftopic,partition,partitions,offset,appended,timestamp,key,${columns.map(({ title }) => `${textCell(title)},`).join('')}value,headers\r\n`,
    line(match, columns, { topic, partitions }) {
      const { key, value, headers } = match.record;
      const { appended, timestamp } = timesOf(match);
      const place = [textCell(topic), match.partition, partitions, match.offset, appended, timestamp];
      const chosen = columnValues(value, columns).map(columnCell);
      return `${[...place, bytesCell(key), ...chosen, bytesCell(value), headersCell(headers)].join()}\r\n`;
    },
  },
  jsonl: {
    head: () => '',
    line(match, _, { topic, partitions }) {
      const { partition, offset, transactionId, bySchema: { key, value } = {}, record, stored = record } = match;
      const errors = [key?.error && `key: ${key.error}`, value?.error].filter(Boolean);
      const all = [
        members({ topic, partition, partitions, offset, ...timesOf(match) }),
        ...partMembers('key', stored.key, key),
        ...partMembers('value', stored.value, value),
        members({
          ...(stored.recordId && jsonField('recordId', stored.recordId)),
          transactionId,
          headers: stored.headers && jsonHeaders(stored.headers),
          decodeError: errors.join('; ') || undefined,
        }),
      ];
      return `{${all.filter(Boolean).join()}}\n`;
    },
  },
};

export class ExportFile {
  #chars = 0;
  #format;
  #columns;
  #topic;

  /**
   * @param {string} format csv or jsonl
   * @param {FieldPath[]} columns
   * @param {Api.Topic} topic
   */
  constructor(format, columns, topic = {}) {
    this.#format = FORMATS[format];
    this.#columns = columns;
    this.#topic = topic;
    this.lines = [this.#format.head(columns)];
  }

  get isFull() {
    return this.#chars >= FILE_CHARS_MAX;
  }

  /** @param {Match} match */
  add(match) {
    const line = this.#format.line(match, this.#columns, this.#topic);
    this.#chars += line.length;
    this.lines.push(line);
  }
}
