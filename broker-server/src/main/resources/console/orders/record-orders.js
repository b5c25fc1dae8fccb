// SPDX-License-Identifier: Apache-2.0
// Orders that produce a record.

import { call, failureError } from '../lib/api.js';
import { base64Size, jsonField, jsonHeaders, toBase64 } from '../lib/bytes.js';
import { a } from '../lib/dom.js';
import { formatBytes, formatDuration, num, partitionName } from '../lib/format.js';
import { hrefOf } from '../lib/router.js';
import { almadiaLine, pipeInto } from '../lib/shell.js';
import { parsePairs, parseWhole } from '../lib/units.js';
import { prettyText, subjectLink } from '../schemas/subjects.js';
import { loadSample, versionsOf } from '../schemas/topic-schemas.js';
import { muted, notice } from '../ui/layout.js';
import { jsonViewer } from '../ui/text-viewer.js';
import { checkOf, PARTS, subjectOf } from './topic-config.js';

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
    ...(headers.length > 0 && { headers: jsonHeaders(headers) }),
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
 * A space beside the sign would become part of the header, which no filter could then find.
 * @param {[string, string]} pair
 */
function headerOf([key, text]) {
  if (key !== key.trim() || /^\s/.test(text))
    throw new Error(`Write the header as ${key.trim()}=${text.trimStart()}, without spaces around its name.`);
  return { key, value: toBase64(text) };
}

/**
 * The fields that choose the schema of a key or value.
 * @param {Api.Topic} topic
 * @param {Part} part
 * @returns {Field[]}
 */
function schemaFields(topic, part) {
  const title = part === 'key' ? 'Key' : 'Value';
  /** @param {Values} values */
  const when = (values) => values[`${part}Format`] === 'json';
  return [
    { name: `${part}Subject`, label: `${title} subject`, placeholder: subjectOf(topic, part), size: 'half', when },
    { name: `${part}Message`, label: `${title} message (Protobuf)`, placeholder: 'the first', size: 'half', when },
  ];
}

/**
 * @param {Api.Topic} topic
 * @param {Part} part
 * @param {Values} others formats
 * @returns {Field}
 */
const formatField = (topic, part, others = {}) => ({
  name: `${part}Format`,
  label: `${part === 'key' ? 'Key' : 'Value'} format`,
  size: 'narrow',
  initial: checkOf(topic, part) && 'json',
  choices: Object.entries({ text: 'Text', json: 'JSON, encoded', ...others }),
});

/**
 * The line that lets the command encode the value.
 * @param {Api.TopicPartition} target
 * @param {Values} values
 */
function encodeLine({ topic = '', partition }, values) {
  const { key, keySubject, keyMessage } = values;
  const keyOptions = key && values.keyFormat === 'json' && { 'encode-key': true, 'key-subject': keySubject, 'key-message': keyMessage };
  const options = { encode: true, subject: values.valueSubject, message: values.valueMessage, key, ...keyOptions };
  return pipeInto(
    values.value.replace(/\n */g, ' '),
    almadiaLine('produce', [topic], { ...options, header: values.headers.split('\n'), partition }),
  );
}

/**
 * @param {Api.Topic} topic
 * @param {Values} values
 * @param {Values} suggested the values that the topic's schemas gave the form
 * @returns {Promise<Plan>}
 */
async function planRecord({ topic, config, partitions = 1 }, values, suggested = {}) {
  const partition = values.partition ? parseWhole(values.partition) : undefined;
  if (num(partition) < 0 || num(partition) >= partitions) throw new Error(`${topic} has the partitions 0 to ${partitions - 1}.`);
  const headers = parsePairs(values.headers).map(headerOf);
  const record = { key: toBase64(values.key) || undefined, value: encodeValue(values.value, values.valueFormat), headers };
  const isEncoded = values.valueFormat === 'json';
  if (isEncoded && !values.value) {
    const sample = await loadSample(values.valueSubject || subjectOf({ topic, config }, 'value'), values.valueMessage);
    return { effect: 'Write the value as JSON to see the plan. This is a sample of its schema:', detail: jsonViewer('Sample', sample) };
  }
  const detail = PARTS.filter((part) => suggested[part] && values[part] && values[`${part}Format`] === 'text').map((part) =>
    notice('warn', `The ${part}s of this topic have a schema. Consumers that expect it cannot read text.`),
  );
  for (const part of PARTS.filter((each) => values[each] && values[`${each}Format`] === 'json')) {
    const names = { subject: values[`${part}Subject`], messageName: values[`${part}Message`] };
    const encoded = await call('SchemaService/Encode', { topic, isKey: part === 'key', ...names, json: [values[part]] });
    record[part] = encoded.data?.[0];
    detail.push(muted(`The ${part} is encoded with `, subjectLink(encoded), `, id ${encoded.schemaId}.`));
  }
  const target = { topic, partition };
  return { ...planProduce(target, record), detail, ...(isEncoded && { command: encodeLine(target, values) }) };
}

/**
 * @param {Api.Topic} topic
 * @returns {Field[]}
 */
const recordFields = (topic) => [
  { name: 'key', label: 'Key', placeholder: 'none' },
  formatField(topic, 'key'),
  formatField(topic, 'value', { base64: 'Base64', null: 'Null' }),
  { name: 'partition', label: 'Partition', placeholder: 'by key', size: 'narrow' },
  { name: 'value', label: 'Value', rows: 5, when: ({ valueFormat }) => valueFormat !== 'null' },
  ...PARTS.flatMap((part) => schemaFields(topic, part)),
  { name: 'headers', label: 'Headers', rows: 2, placeholder: 'name=value, one per line' },
];

/**
 * A key or value that has a subject starts as a sample of it, to be encoded.
 * @param {Api.Topic} topic
 * @param {AbortSignal} signal
 * @returns {Promise<Partial<Order>>}
 */
async function withSamples(topic, signal) {
  /** @type {Values} */
  const suggested = {};
  for (const part of PARTS) {
    const subject = (await versionsOf(topic, part, signal)).find(({ deleted }) => !deleted)?.subject;
    if (!subject) continue;
    const sample = await loadSample(subject, '', signal);
    suggested[part] = part === 'key' ? sample : prettyText(sample);
    suggested[`${part}Format`] = 'json';
    suggested[`${part}Subject`] = subject === subjectOf(topic, part) ? '' : subject;
  }
  const fields = recordFields(topic).map((field) => ({
    ...field,
    initial: suggested[field.name] ?? field.initial,
    ...(field.name === 'value' && suggested.value && { rows: 7, help: 'It starts as a sample of the schema.' }),
  }));
  return { fields, plan: (values) => planRecord(topic, values, suggested) };
}

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const produceRecord = (topic) => ({
  title: `Produce to ${topic.topic}`,
  verb: 'Send',
  needs: ['TOPIC_WRITE', topic.topic],
  fields: recordFields(topic),
  prepare: (signal) => withSamples(topic, signal),
  plan: (values) => planRecord(topic, values),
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

/**
 * @param {Api.TopicPartition} target
 * @param {Api.Record} record
 * @returns {Order}
 */
export const duplicateLetter = (target, record) => ({
  title: 'Duplicate the dead letter',
  verb: 'Duplicate',
  needs: ['TOPIC_WRITE', target.topic],
  plan: () => ({
    ...planProduce(target, record),
    detail: notice('warn', 'This makes a second dead letter. To run the job again, use Redrive.'),
  }),
});
