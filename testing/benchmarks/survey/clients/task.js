// SPDX-License-Identifier: Apache-2.0
// What the Node programs share: their options, their records, and the clock. See ../programs.py.
const { once } = require('node:events');
const { readFileSync } = require('node:fs');

const [name, ...words] = process.argv.slice(2);
/** @type {Record<string, string>} */
const options = Object.fromEntries(words.map((word) => word.split('=')));
/** @type {Record<string, string> | undefined} */
const headers = options.headers ? Object.fromEntries(options.headers.split(',').map((pair) => pair.split(':'))) : undefined;
const sample = readFileSync(options.sample, 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => line.split('\t').map((part) => Buffer.from(part)));
const [count, each, spread] = [options.count, options.each ?? 1, options.spread ?? 0].map(Number);

/** @param {number} number */
function recordAt(number) {
  const [key, value] = sample[number % sample.length];
  return { key, value, headers, partition: spread ? number % spread : undefined };
}

/** @param {() => Promise<unknown>} work */
async function measured(work) {
  console.log('ready');
  await once(process.stdin, 'data');
  process.stdin.destroy();
  const began = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(began);
  console.log((user + system) / 1e6);
}

module.exports = { name, options, count, each, recordAt, measured };
