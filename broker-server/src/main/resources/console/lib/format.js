// SPDX-License-Identifier: Apache-2.0
// Numbers and times for people. The API leaves out zeros and writes 64-bit numbers as strings.

import { timeZone } from './state.js';

/** @typedef {number | string | undefined} Numeric */

const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const LOCAL_ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** @param {Numeric} value */
export const num = (value) => Number(value ?? 0);

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => Numeric} value
 */
export const sumOf = (items, value) => items.reduce((sum, item) => sum + num(value(item)), 0);

/** @param {Numeric} value */
export const formatCount = (value) => WHOLE.format(num(value));

/**
 * One decimal below 10, none above.
 * @param {Numeric} value
 */
export const formatAmount = (value) => (Math.abs(num(value)) < 10 ? String(Number(num(value).toFixed(1))) : formatCount(value));

/** @param {Numeric} value */
export const formatRate = (value) => `${formatAmount(value)}/s`;

/**
 * A few jobs a minute would round to 0/s.
 * @param {Numeric} value per second
 */
export const perMinute = (value) => `${formatAmount(60 * num(value))}/min`;

/**
 * @param {Numeric} value
 * @param {string} one
 * @param {string} many
 */
export const plural = (value, one, many = `${one}s`) => `${formatCount(value)} ${num(value) === 1 ? one : many}`;

/**
 * A count of records that is a difference of offsets. Any topic can have gaps: its settings do not show Kafka's transactions.
 * Tables have ≤ in the heading instead.
 * @param {Numeric} offsets
 */
export const upToRecords = (offsets) => `${num(offsets) > 0 ? 'up to ' : ''}${plural(offsets, 'record')}`;

/** @param {Numeric} value */
export function formatBytes(value) {
  const power = Math.min(5, Math.floor(Math.log2(Math.max(1, num(value))) / 10));
  return `${formatAmount(num(value) / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][power]}`;
}

/** @param {Numeric} ms */
export function formatDuration(ms) {
  const seconds = num(ms) / 1000;
  if (seconds < 1) return `${formatAmount(ms)} ms`;
  if (seconds < 120) return `${formatAmount(seconds)} s`;
  if (seconds < 7200) return `${formatAmount(seconds / 60)} min`;
  return seconds < 172_800 ? `${formatAmount(seconds / 3600)} h` : `${formatAmount(seconds / 86_400)} days`;
}

/** The chosen time zone, such as Europe/Madrid. */
export const zoneName = () => (timeZone.get() === 'utc' ? 'UTC' : LOCAL_ZONE);

/**
 * 2026-09-01 21:40:39.120 in the chosen time zone. A time outside the years 0 to 9999 stays a number.
 * @param {Numeric} ms
 */
export function formatInstant(ms) {
  const shiftMs = timeZone.get() === 'utc' ? 0 : new Date(num(ms)).getTimezoneOffset() * 60_000;
  const text = new Date(num(ms) - shiftMs).toJSON();
  return text?.length === 24 ? text.slice(0, -1).replace('T', ' ') : `${ms} ms`;
}

/**
 * The time of day for today, else date and time.
 * @param {Numeric} ms
 */
export function formatTime(ms, withMillis = false) {
  const text = formatInstant(ms);
  return text.startsWith(formatInstant(Date.now()).slice(0, 10)) ? text.slice(11, withMillis ? 23 : 19) : text.slice(0, 19);
}

/**
 * The value for a datetime-local input.
 * @param {number} ms
 */
export const toTimeInput = (ms) => formatInstant(ms).slice(0, 19).replace(' ', 'T');

/**
 * @param {string} text the value of a datetime-local input
 * @returns {string} ISO 8601 in UTC; empty if the input is incomplete
 */
export const fromTimeInput = (text) => new Date(timeZone.get() === 'utc' ? `${text}Z` : text).toJSON() ?? '';

/**
 * GROUP_STATE_STABLE becomes "stable". The names of the enums shown have two words.
 * @param {string | undefined} value
 */
export const enumWords = (value) => value?.split('_').slice(2).join(' ').toLowerCase() ?? 'unknown';

/** @param {Api.TopicPartition | undefined} source */
export const partitionName = (source) => `${source?.topic}/${source?.partition ?? 0}`;
