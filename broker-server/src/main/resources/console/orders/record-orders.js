// SPDX-License-Identifier: Apache-2.0
// Orders that produce a record.

import { call, failureError } from '../lib/api.js';
import { base64Size, fromBase64, readableText, toBase64 } from '../lib/bytes.js';
import { a } from '../lib/dom.js';
import { formatBytes, formatDuration, num, partitionName } from '../lib/format.js';
import { hrefOf } from '../lib/router.js';
import { almadiaLine, pipeInto } from '../lib/shell.js';
import { parsePairs, parseWhole } from '../lib/units.js';
import { muted } from '../ui/layout.js';

/**
 * @param {string} name
 * @param {string | undefined} base64
 */
function jsonField(name, base64) {
  const text = base64 === undefined ? null : readableText(fromBase64(base64));
  return text === undefined ? { [`${name}Base64`]: base64 } : { [name]: text };
}

/**
 * Leaves out timestamp and record id: with the same id, the topic could drop the copy as a duplicate.
 * @param {Api.TopicPartition} target
 * @param {Api.Record} record
 */
export const produceRequest = (target, { key, value, headers }) => ({
  ...target,
  batch: { records: { records: [{ key, value, headers }] } },
});

/**
 * @param {Api.TopicPartition} target
 * @param {Api.Record} record
 */
export function produceLine({ topic = '', partition }, { key, value, headers = [] }) {
  const json = {
    ...(key !== undefined && jsonField('key', key)),
    ...jsonField('value', value),
    ...(headers.length > 0 && { headers: headers.map((each) => ({ key: each.key ?? '', ...jsonField('value', each.value ?? '') })) }),
  };
  return pipeInto(JSON.stringify(json), almadiaLine('produce', [topic], { 'from-json': true, partition }));
}

/**
 * @param {Api.TopicPartition} target
 * @param {Api.Record} record
 * @returns {Plan}
 */
function planProduce(target, record) {
  const value = record.value === undefined ? 'a null value' : `a value of ${formatBytes(base64Size(record.value))}`;
  const chosen = record.key === undefined ? 'a partition that the broker chooses' : 'the partition of its key';
  return {
    effect: `Appends one record with ${value} to ${target.partition === undefined ? chosen : partitionName(target)}.`,
    command: produceLine(target, record),
    async run() {
      const start = performance.now();
      const { results: [result] = [] } = await call('ProducerService/Produce', produceRequest(target, record));
      if (result.failure) throw failureError(result.failure);
      const id = `${num(result.partition)}/${num(result.firstOffset)}`;
      return [
        'Stored at ',
        a({ href: hrefOf(['topics', target.topic], { record: id }) }, id),
        ` in ${formatDuration(performance.now() - start)}.`,
      ];
    },
  };
}

/**
 * @param {string} text
 * @param {string} format
 */
function encodeValue(text, format) {
  if (format === 'null') return undefined;
  try {
    return format === 'base64' ? btoa(atob(text)) : toBase64(text);
  } catch {
    throw new Error('The value is not valid base64.');
  }
}

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const produceRecord = ({ topic, partitions = 1 }) => ({
  title: `Produce to ${topic}`,
  verb: 'Send',
  needs: ['TOPIC_WRITE', topic],
  fields: [
    { name: 'key', label: 'Key', placeholder: 'none', size: 'half' },
    { name: 'partition', label: 'Partition', placeholder: 'by key', size: 'narrow' },
    {
      name: 'format',
      label: 'Value format',
      size: 'narrow',
      choices: [
        ['text', 'Text'],
        ['base64', 'Base64'],
        ['null', 'Null'],
      ],
    },
    { name: 'value', label: 'Value', rows: 5, when: ({ format }) => format !== 'null' },
    { name: 'headers', label: 'Headers', rows: 2, placeholder: 'name=value, one per line' },
  ],
  plan(values) {
    const partition = values.partition ? parseWhole(values.partition) : undefined;
    if (num(partition) < 0 || num(partition) >= partitions) throw new Error(`${topic} has the partitions 0 to ${partitions - 1}.`);
    const headers = parsePairs(values.headers).map(([key, text]) => ({ key, value: toBase64(text) }));
    return planProduce(
      { topic, partition },
      { key: toBase64(values.key) || undefined, value: encodeValue(values.value, values.format), headers },
    );
  },
});

/**
 * @param {Api.TopicPartition} target
 * @param {Api.Record} record
 * @returns {Order}
 */
export const sendAgain = (target, record) => ({
  title: 'Send the record again',
  verb: 'Send',
  needs: ['TOPIC_WRITE', target.topic],
  plan: () => ({ ...planProduce(target, record), detail: muted('Key, value and headers are copied. Timestamp and record id are not.') }),
});
