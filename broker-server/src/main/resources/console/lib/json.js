// SPDX-License-Identifier: Apache-2.0
// Formats JSON token by token. Parsing and printing it would round 64-bit numbers, reorder keys and drop repeated ones.

import { details, span, summary } from './dom.js';

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/gs;
const INDENT_DEPTH_MAX = 20;

/** @param {string} text */
export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * @param {string} json valid JSON
 * @param {number} enoughChars formatting stops once the result is longer
 */
export function indentJson(json, enoughChars) {
  let result = '';
  let depth = 0;
  /** @param {number} level */
  const newLine = (level) => `\n${'  '.repeat(Math.min(level, INDENT_DEPTH_MAX))}`;
  for (const [token] of json.matchAll(TOKEN)) {
    if (token === '{' || token === '[') result += token + newLine(++depth);
    else if (token === '}' || token === ']') result += newLine(--depth) + token;
    else if (token === ',') result += token + newLine(depth);
    else result += token === ':' ? ': ' : token;
    if (result.length > enoughChars) break;
  }
  return result;
}

/**
 * Colours JSON, and lets each object and array be folded. The text may be cut off.
 * @param {string} json a result of indentJson
 * @returns {Child}
 */
export function foldedJson(json) {
  const lines = json.split('\n').values();
  /** @type {(depth: number) => Child[]} the lines up to the bracket that closes this depth */
  const block = (depth) => {
    const children = [];
    for (const line of lines) {
      const opens = /[{[]$/.test(line) && depth < INDENT_DEPTH_MAX;
      children.push(opens ? details({ open: true }, summary(colorJson(line)), block(depth + 1)) : [colorJson(line), '\n']);
      if (depth > 0 && closes(line, depth)) break;
    }
    return children;
  };
  return block(0);
}

/** @type {(line: string, depth: number) => boolean} */
const closes = (line, depth) => line.search(/\S/) === 2 * (depth - 1);

/** @param {string} json valid JSON */
export const compactJson = (json) =>
  json
    .match(TOKEN)
    ?.join('')
    .replace(/[\r\n]/g, '') ?? '';

/**
 * The members of an object, or the elements of an array under their indexes. Each value stays JSON text.
 * @param {string} json valid JSON without space around it
 */
export function membersOf(json) {
  /** @type {[name: string, json: string][]} */
  const members = [];
  let [depth, start] = [0, 1];
  let name;
  for (const { 0: token, index } of json.matchAll(TOKEN)) {
    if (depth === 1 && ':,]}'.includes(token)) {
      const text = json.slice(start, index).trim();
      if (token === ':') name = JSON.parse(text);
      else members.push([name ?? String(members.length), text]);
      start = index + 1;
    }
    if (token === '{' || token === '[') depth++;
    else if (token === '}' || token === ']') depth--;
  }
  return members;
}

/**
 * Replaces JSON's escapes by their characters, wherever they stand.
 * @param {string} text
 */
const unescaped = (text) => text.replace(/\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g, (each) => JSON.parse(`"${each}"`));

/**
 * Writes escaped letters and symbols beyond ASCII as themselves. The JSON means the same afterwards.
 * @param {string} json
 */
export const withLetters = (json) =>
  json.replace(/\\\\|(?:\\ud[89ab][\da-f]{2})?\\u(?!00[0-7])[\da-f]{4}/gi, (each) =>
    /^[\p{L}\p{M}\p{S}]$/u.test(unescaped(each)) ? unescaped(each) : each,
  );

/** @param {string} json */
function colorJson(json) {
  return json.split(/("[^"\\]*(?:\\.[^"\\]*)*":?|[\w.+-]+)/).map((part, index) => {
    if (index % 2 === 0) return part;
    if (part.endsWith(':')) return span({ class: 'json-name' }, part);
    return span({ class: part.startsWith('"') ? 'json-string' : 'json-literal' }, part);
  });
}
