// SPDX-License-Identifier: Apache-2.0
// The language of the filter "Field". Whatever could mean something else is refused, because "0 matches" would be believed.

import { withLetters } from '../lib/json.js';
import { PATH, parsePath, QUOTED, unquoted } from './fields.js';

/** @typedef {{path: FieldPath, holds: (values: string[]) => boolean | undefined}} Condition undefined if a value cannot be compared */

const CONDITION = new RegExp(String.raw`(${PATH})\s*([=!<>~]+)\s*(${QUOTED}|\S.*?(?<!\s))(?:\s+(and|or)\s+|$)`, 'giuy');
const WHOLLY_QUOTED = new RegExp(`^(?:${QUOTED})$`);
const NEEDS_QUOTES = /[=<>~|*,;"[\]{}]|&&|\S\(|^['!(“„‘]|^-?\.\d+$|^(and|or|not)\s|\s(and|or)$/i;
const URL_OR_BASE64 = /^(\w+:\/\/[^\s*]+|[\w+/-]+==?)$/;
const KEYWORD = /^(and|or|not) | (and|or|not)( |$)/i;
const NUMBER = /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/i;
const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:[\d:.]+)(Z|[+-]\d\d(?::?\d\d)?)?)?$/;
/** In 1973. The unit of an earlier time is ambiguous. */
const TIME_MS_MIN = 1e11;
/** In 2286. A larger number may be a date's digits, such as 20260131123000. */
const TIME_MS_MAX = 1e13;
/** @type {Record<string, number[]>} the signs of a comparison that each operator accepts */
const SIGNS = { '<': [-1], '<=': [-1, 0], '>': [1], '>=': [0, 1] };

/** @param {string} problem */
const refusal = (problem) =>
  new Error(
    `${problem} Write a field and its value, such as status = paid or customer.country != ES. ` +
      'The operators are =, !=, <, <=, >, >= and ~ (contains). Join conditions with “and” or “or”.',
  );

/**
 * The exact sign of the difference, also beyond 53 bits; NaN unless both are numbers.
 * @param {string[]} texts
 */
function compareNumbers(...texts) {
  const [x, y] = texts.map((text) => {
    const [, whole, fraction = '', exponent = 0] = NUMBER.exec(text) ?? [];
    return whole && { digits: BigInt(whole + fraction), power: Number(exponent) - fraction.length };
  });
  if (!x || !y) return Number.NaN;
  const least = Math.min(x.power, y.power);
  return Math.sign(Number(x.digits * 10n ** BigInt(x.power - least) - y.digits * 10n ** BigInt(y.power - least)));
}

/**
 * A time without a zone is in UTC. The size of a number tells its unit, from seconds to nanoseconds since 1970.
 * @param {string} text
 */
function timeMs(text) {
  const [, day, time = '00:00', zone = 'Z'] = TIME.exec(text) ?? [];
  // Date.parse takes February 31 for a day in March.
  if (day && new Date(day).getUTCDate() !== Number(day.slice(-2))) return Number.NaN;
  if (day) return Date.parse(`${day}T${time}${zone.length === 3 ? `${zone}:00` : zone}`);
  const number = Number(NUMBER.exec(text)?.[0]);
  return [number * 1e3, number, number / 1e3, number / 1e6].find((ms) => ms >= TIME_MS_MIN && ms < TIME_MS_MAX) ?? Number.NaN;
}

/**
 * The sign of the difference; NaN unless both are times.
 * @param {string[]} texts
 */
function compareTimes(...texts) {
  // Date.parse drops the digits below a millisecond.
  const [x, y] = texts.map((text) => ({ ms: timeMs(text), rest: Number(`0.${/:\d\d\.\d{3}(\d+)/.exec(text)?.[1] ?? 0}`) }));
  return Math.sign(x.ms - y.ms + (x.rest - y.rest));
}

/**
 * @param {string} operator
 * @param {string} written the value, with any quotes
 * @returns {(text: string) => boolean | undefined} for != it tests equality
 */
function comparison(operator, written) {
  if (!/^([=!<>]=|[=<>~])$/.test(operator)) throw refusal(`There is no operator ${operator}.`);
  if (!WHOLLY_QUOTED.test(written) && !URL_OR_BASE64.test(written) && NEEDS_QUOTES.test(written))
    throw refusal(`“${written}” is not understood. If it is the exact text, put it in quotes.`);
  const wanted = unquoted(written).normalize();
  // The backslash in "C:\temp" need not be an escape.
  const spellings = WHOLLY_QUOTED.test(written) ? [wanted, written.slice(1, -1).normalize()] : [wanted];
  if (operator === '~') return (text) => spellings.some((each) => text.toLowerCase().includes(each.toLowerCase()));
  const signs = SIGNS[operator];
  const literal = /^(true|false|null)$/i.test(written) && written.toLowerCase();
  const compare = TIME.test(written) ? compareTimes : compareNumbers;
  if (!signs) return (text) => spellings.includes(text) || text === literal || compare(text, written) === 0;
  /** @param {number} sign */
  const accepts = (sign) => (Number.isNaN(sign) ? undefined : signs.includes(sign));
  if (NUMBER.test(wanted)) return (text) => accepts(compareNumbers(text.replace(/^0+(?=\d)/, ''), wanted));
  if (Number.isNaN(timeMs(wanted))) throw refusal(`${operator} needs a number, or a time such as 2026-01-31T12:30:00Z.`);
  return (text) => accepts(compareTimes(text, wanted));
}

/**
 * @param {string} text such as status = paid and total > 100
 * @returns {Condition[][]} a value matches if all conditions of one list hold
 */
export function parseConditions(text) {
  /** @type {Condition[][]} */
  const alternatives = [[]];
  let rest = text.trim();
  for (const [all, path, operator, written, joiner] of text.trim().matchAll(CONDITION)) {
    if (KEYWORD.test(path.replace(new RegExp(QUOTED, 'g'), ''))) break;
    const fits = comparison(operator, written);
    /** @param {string[]} values */
    const holds = (values) => {
      const results = values.map((json) => fits(unquoted(withLetters(json)).normalize()) ?? (json === 'null' ? false : undefined));
      if (results.includes(true)) return operator !== '!=';
      return results.includes(undefined) ? undefined : operator === '!=';
    };
    alternatives.at(-1)?.push({ path: parsePath(path), holds });
    if (joiner?.toLowerCase() === 'or') alternatives.push([]);
    rest = rest.slice(all.length);
  }
  if (rest) throw refusal(`“${rest}” is not understood. Text with signs, “and” or “or” needs quotes.`);
  return alternatives;
}
