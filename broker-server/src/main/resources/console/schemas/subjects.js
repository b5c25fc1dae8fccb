// SPDX-License-Identifier: Apache-2.0
// What the screens and orders of the registry share: names, links and rights.

import { revealInvisible } from '../lib/bytes.js';
import { a } from '../lib/dom.js';
import { indentJson, isJson } from '../lib/json.js';
import { hrefOf } from '../lib/router.js';

/** @type {Values} */
export const TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** The name of an enum's value as Confluent's API and the command spell it, such as FULL_TRANSITIVE. */
export const wordOf = (/** @type {string | boolean} */ value = '') =>
  String(value).replace(/^(SCHEMA_TYPE|COMPATIBILITY(_POLICY)?|SUBJECT_MODE)_/, '');

/** The subjects TOPIC-key and TOPIC-value have the rights of their topic. */
export const topicOf = (subject = '') => /^([\w.-]+)-(?:key|value)$/.exec(subject)?.[1];

/**
 * @param {string} permission for topics
 * @param {string} subject
 * @returns {Order['needs']}
 */
export const subjectNeeds = (permission, subject) => (topicOf(subject) ? [permission, topicOf(subject)] : [permission, subject, true]);

/** @param {{subject?: string, version?: number}} named */
export const subjectLink = ({ subject = '', version }) =>
  a({ href: hrefOf(['schemas', subject], { version }) }, revealInvisible(subject), version && ` version ${version}`);

/** @param {Api.SchemaReference} reference */
export const referenceLine = ({ name, subject, version }) => `${name}=${subject}:${version}`;

export const prettyText = (text = '') => (isJson(text) ? indentJson(text, Infinity) : text.replaceAll('\r\n', '\n'));
