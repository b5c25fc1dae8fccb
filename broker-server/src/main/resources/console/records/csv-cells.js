// SPDX-License-Identifier: Apache-2.0
// The cells of an exported CSV file. A spreadsheet neither runs nor converts them, and `produce --from-csv` can undo each escape.

import { fromBase64, jsonHeaders, strictText } from '../lib/bytes.js';
import { columnText } from './fields.js';

/** Spreadsheets keep 15 digits. */
const SAFE_NUMBER = /^-?(?!(\.?\d){16})(0|[1-9]\d*)(\.\d+)?$/;
/** Text that a spreadsheet could take for a formula, a number or a truth value, or whose own apostrophe a reader would drop. */
const RUN_OR_CONVERTED = /^(?:[=+@＝＋－＠.('\s\p{C}\p{Nd}\p{Sc}-]|(?:true|false)$)/iu;
const DATE_WITH_MONTH = /^(?=jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?=.{0,40}$).*\p{Nd}/isu;
/** A spreadsheet that splits at semicolons ignores our quotes, so a cell begins after each semicolon and line break. */
const BEFORE_INNER_FORMULA = /[;\r\n](?! *-\d[\d.,]*[;\r\n])(?="*(?:(?![\r\n])[\s\p{C}])*[=+@＝＋－＠-])/gu;
const NEEDS_BASE64 = /^base64:|[^\P{Cc}\t\n]/u;

/** @param {string} text */
function quoted(text) {
  const isGuarded = text === '' || RUN_OR_CONVERTED.test(text) || DATE_WITH_MONTH.test(text);
  return `"${isGuarded ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/**
 * Text that nobody loads again, so an apostrophe may also stand inside it.
 * @param {string | undefined} text
 */
export const textCell = (text) => (text === undefined ? '' : quoted(text.replace(BEFORE_INNER_FORMULA, (separator) => `${separator}'`)));

/**
 * A key or value.
 * @param {string | undefined} base64
 */
export function bytesCell(base64) {
  if (base64 === undefined) return '';
  const text = strictText(fromBase64(base64));
  const isPlain = text !== undefined && !NEEDS_BASE64.test(text) && text.search(BEFORE_INNER_FORMULA) < 0;
  return quoted(isPlain ? text : `base64:${base64}`);
}

/**
 * A chosen column. Only a JSON number is bare.
 * @param {string[]} values as JSON text
 */
export const columnCell = (values) => (values.length === 1 && SAFE_NUMBER.test(values[0]) ? values[0] : textCell(columnText(values)));

/** @param {Api.Header[]} headers */
export const headersCell = (headers = []) =>
  headers.length > 0 ? quoted(JSON.stringify(jsonHeaders(headers)).replaceAll(';', '\\u003b')) : '';
