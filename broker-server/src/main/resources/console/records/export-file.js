// SPDX-License-Identifier: Apache-2.0
// Matches as the lines of a file: CSV for spreadsheets, and JSON lines for programs.

import { fromBase64, jsonField, jsonHeaders, readableText } from '../lib/bytes.js';
import { compactJson, isJson } from '../lib/json.js';
import { columnTexts } from './fields.js';

/** The browser holds the whole file. */
const FILE_CHARS_MAX = 100_000_000;
/** Spreadsheets keep 15 digits. */
const SAFE_NUMBER = /^-?(?!(\.?\d){16})(0|[1-9]\d*)(\.\d+)?$/;
const FORMULA = /^[\t\r\n]|^[\s\p{C}]*[=+@＝＋－＠-]/u;
/** A spreadsheet that splits at semicolons ignores our quotes, so a cell begins after each semicolon and line break. */
const BEFORE_INNER_FORMULA = /[;\r\n](?! *-\d[\d.,]*[;\r\n])(?="*(?:(?![\r\n])[\s\p{C}])*[=+@＝＋－＠-])/gu;
/** Such as 007, 12e3, 1-2, 12:30, a long decimal or a 64-bit id. */
const WOULD_BE_CONVERTED = /^\s*(?=\.?\d)[\d,:]*(\.[\d,]*)?((e[+-]?|[/-])\d+|%)?\s*$/i;

/**
 * An apostrophe keeps a spreadsheet from running or converting the text.
 * @param {string} text
 */
export function csvCell(text = '') {
  if (text === '' || SAFE_NUMBER.test(text)) return text;
  const escaped = text.replace(BEFORE_INNER_FORMULA, (separator) => `${separator}'`).replaceAll('"', '""');
  return `"${FORMULA.test(text) || WOULD_BE_CONVERTED.test(text) ? "'" : ''}${escaped}"`;
}

/** @param {(string | undefined)[]} cells */
const csvLine = (cells) => `${cells.map((cell) => csvCell(cell)).join()}\r\n`;

const cellText = (base64 = '') => readableText(fromBase64(base64)) ?? `base64:${base64}`;

/** @param {number | string | undefined} ms */
const isoTime = (ms) => (ms ? (new Date(Number(ms)).toJSON() ?? String(ms)) : undefined);

/**
 * An object or array is copied as text, so that its numbers stay exact.
 * @param {Part} name
 * @param {string | undefined} base64
 */
function jsonMember(name, base64) {
  const field = jsonField(name, base64);
  const text = field[name] ?? '';
  return /^\s*[{[]/.test(text) && isJson(text) ? `"${name}":${compactJson(text)}` : JSON.stringify(field).slice(1, -1);
}

/** @type {Record<string, {head: (columns: FieldPath[]) => string, line: (match: Match, columns: FieldPath[]) => string}>} */
const FORMATS = {
  csv: {
    // Excel reads UTF-8 only after a byte order mark.
    head: (columns) =>
      `\ufeff${csvLine(['partition', 'offset', 'appended', 'timestamp', 'key', ...columns.map(({ title }) => title), 'value', 'headers'])}`,
    line: ({ partition, offset, timeMs, record: { timestampMs, key, value, headers } }, columns) =>
      csvLine([
        String(partition),
        String(offset),
        isoTime(timeMs),
        isoTime(timestampMs),
        cellText(key),
        ...columnTexts(value, columns),
        cellText(value),
        headers && JSON.stringify(jsonHeaders(headers)),
      ]),
  },
  jsonl: {
    head: () => '',
    line({ partition, offset, timeMs, error, names, record: { timestampMs, key, value, headers } }) {
      const times = { appended: isoTime(timeMs), timestamp: isoTime(timestampMs) };
      const facts = JSON.stringify({ partition, offset, ...times, ...names, headers: headers && jsonHeaders(headers), decodeError: error });
      return `${facts.slice(0, -1)},${jsonMember('key', key)},${jsonMember('value', value)}}\n`;
    },
  },
};

export class ExportFile {
  #chars = 0;
  #format;
  #columns;

  /**
   * @param {string} format csv or jsonl
   * @param {FieldPath[]} columns
   */
  constructor(format, columns) {
    this.#format = FORMATS[format];
    this.#columns = columns;
    this.lines = [this.#format.head(columns)];
  }

  get isFull() {
    return this.#chars >= FILE_CHARS_MAX;
  }

  /** @param {Match} match */
  add(match) {
    const line = this.#format.line(match, this.#columns);
    this.#chars += line.length;
    this.lines.push(line);
  }
}
