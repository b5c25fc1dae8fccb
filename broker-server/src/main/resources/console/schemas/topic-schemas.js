// SPDX-License-Identifier: Apache-2.0
// The schemas of a topic's keys and values, whether or not the topic validates them.

import { ApiError, call } from '../lib/api.js';
import { subjectOf } from '../orders/topic-config.js';
import { sampleOf } from './samples.js';

/** Each schema costs a call. A sample has null for the types of further ones. */
const SAMPLE_SCHEMAS_MAX = 20;

/**
 * The versions, oldest first. Soft-deleted ones count, because records may still use them.
 * @param {Api.Topic} topic
 * @param {Part} part
 * @param {AbortSignal} signal
 */
export async function versionsOf(topic, part, signal) {
  const subject = subjectOf(topic, part);
  const named = subject.endsWith('*') ? { subjectPrefix: subject.slice(0, -1) } : { subject };
  try {
    return (await call('SchemaService/ListSchemas', { ...named, includeDeleted: true, pageSize: 10_000 }, signal)).versions ?? [];
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.permanent) return [];
    throw thrown;
  }
}

/**
 * A JSON document in the shape of a subject's latest version.
 * @param {string} subject
 * @param {string} message of Protobuf; empty for the first
 * @param {AbortSignal} [signal]
 */
export async function loadSample(subject, message, signal) {
  /** @type {Map<string, Api.GetSchemaRequest>} by the name of the reference; it grows during the loop */
  const wanted = new Map([['', { subject }]]);
  /** @type {Record<string, Api.Schema>} */
  const schemas = {};
  for (const [name, request] of wanted) {
    schemas[name] = (await call('SchemaService/GetSchema', { ...request, serialized: true }, signal)).version?.schema ?? {};
    for (const { name: next = '', ...version } of schemas[name].references ?? [])
      if (wanted.size < SAMPLE_SCHEMAS_MAX) wanted.set(next, version);
  }
  return JSON.stringify(sampleOf(schemas, message) ?? null);
}
