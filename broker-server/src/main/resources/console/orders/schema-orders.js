// SPDX-License-Identifier: Apache-2.0
// Orders that register and delete schemas, and change the settings of subjects.

import { ApiError, call } from '../lib/api.js';
import { revealInvisible } from '../lib/bytes.js';
import { div } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { may } from '../lib/login.js';
import { almadiaLine, withInput } from '../lib/shell.js';
import { parsePairs } from '../lib/units.js';
import { prettyText, referenceLine, subjectNeeds, TYPES, wordOf } from '../schemas/subjects.js';
import { notice } from '../ui/layout.js';

/** @type {{name: string, field: keyof Api.SubjectConfig, prefix?: string, words: string[], help: string}[]} */
export const SUBJECT_SETTINGS = [
  {
    name: 'Compatibility',
    field: 'compatibility',
    prefix: 'COMPATIBILITY_',
    words: [...['BACKWARD', 'FORWARD', 'FULL'].flatMap((word) => [word, `${word}_TRANSITIVE`]), 'NONE'],
    help: 'BACKWARD: a new schema reads old records. FORWARD: the reverse. FULL: both. TRANSITIVE: with all versions, not only the latest.',
  },
  {
    name: 'Policy',
    field: 'compatibilityPolicy',
    prefix: 'COMPATIBILITY_POLICY_',
    words: ['STRICT', 'LENIENT'],
    help: 'LENIENT lets an open JSON object gain and lose optional properties, and Avro change a scale or a unit.',
  },
  {
    name: 'Mode',
    field: 'mode',
    prefix: 'SUBJECT_MODE_',
    words: ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'],
    help: 'In IMPORT, new schemas bring their own ids and are not checked. Only an administrator sets it.',
  },
  { name: 'Normalize', field: 'normalize', words: ['false', 'true'], help: "Finds schemas as with Confluent's normalize." },
  { name: 'Validate fields', field: 'validateFields', words: ['false', 'true'], help: 'Refuses field names that the metadata reserves.' },
  { name: 'Validate new schemas', field: 'validateNewSchemas', words: ['true', 'false'], help: 'If false, takes what an import takes.' },
];

const optionOf = (name = '') => name.toLowerCase().replaceAll(' ', '-');

/**
 * @param {Tone} tone
 * @param {string[]} lines
 */
const findings = (tone, lines = []) =>
  lines.length > 0 &&
  notice(
    tone,
    lines.map((line) => div(revealInvisible(line))),
  );

/** @param {string} text one NAME=SUBJECT:VERSION per line */
const parseReferences = (text) =>
  parsePairs(text).map(([name, target]) => {
    const [, subject, version] = /^(.+):(\d{1,9}|latest)$/.exec(target) ?? [];
    if (!subject) throw new Error(`'${name}=${target}' is not of the form NAME=SUBJECT:VERSION.`);
    return { name, subject, version: version === 'latest' ? -1 : Number(version) };
  });

/**
 * @param {Api.RegisterSchemaRequest} request
 * @returns {Promise<Plan>}
 */
async function planRegistration(request) {
  const { version: { version } = {}, created, warnings } = await call('SchemaService/RegisterSchema', { ...request, validateOnly: true });
  const name = revealInvisible(request.subject ?? '');
  if (!created) return { effect: `Nothing changes: ${name} has this schema as version ${version}.` };
  return {
    effect: `Adds version ${version} to ${name}.`,
    detail: findings('warn', warnings),
    stakes: { [`version ${version}`]: 1 },
    async run(goTo) {
      // With its number, it fails if somebody has added a version since the plan.
      const done = await call('SchemaService/RegisterSchema', { ...request, version });
      goTo(['schemas', request.subject]);
      return `Registered version ${version} with id ${done.version?.schema?.id}.`;
    },
  };
}

/**
 * The refusal has only the first conflicts.
 * @param {Api.RegisterSchemaRequest} request
 * @param {unknown} refusal
 * @returns {Promise<Plan>}
 */
async function planConflicts(request, refusal) {
  if (!(refusal instanceof ApiError && refusal.reason === 'SCHEMA_INCOMPATIBLE')) throw refusal;
  const { conflicts, warnings } = await call('SchemaService/CheckCompatibility', request);
  if (!conflicts) throw refusal;
  return {
    effect: `The schema has ${plural(conflicts.length, 'conflict')}. Change it, or the compatibility of the subject.`,
    detail: [findings('bad', conflicts), findings('warn', warnings)],
  };
}

/**
 * @param {string} [subject] without it, the dialog asks
 * @param {Api.Schema} [base] the schema to start from
 * @returns {Order}
 */
export const registerSchema = (subject, base = {}) => ({
  title: 'Register a schema',
  verb: 'Register',
  needs: subject ? subjectNeeds('TOPIC_WRITE', subject) : ['TOPIC_WRITE', undefined, !may('TOPIC_WRITE')],
  fields: [
    { name: 'subject', label: 'Subject', initial: subject, placeholder: 'orders-value', required: true, size: 'half' },
    { name: 'type', label: 'Format', initial: base.type && wordOf(base.type), choices: Object.entries(TYPES), size: 'narrow' },
    { name: 'text', label: 'Schema', initial: prettyText(base.text), rows: 10, required: true },
    {
      name: 'references',
      label: 'References',
      initial: base.references?.map(referenceLine).join('\n'),
      placeholder: 'NAME=SUBJECT:VERSION, one per line',
      rows: 2,
    },
  ],
  async plan(values) {
    const type = /** @type {Api.SchemaType} */ (`SCHEMA_TYPE_${values.type}`);
    const request = { subject: values.subject, schema: { type, text: values.text, references: parseReferences(values.references) } };
    const line = almadiaLine('schemas register', [values.subject], { type: values.type, reference: values.references.split('\n') });
    const plan = await planRegistration(request).catch((thrown) => planConflicts(request, thrown));
    return { ...plan, command: plan.run && withInput(values.text, line) };
  },
});

/**
 * @param {string} subject empty for the global settings
 * @param {Api.SubjectConfig} own those that are set
 * @returns {Order}
 */
export const configureSubject = (subject, own = {}) => ({
  title: subject ? `Settings of ${revealInvisible(subject)}` : 'Global settings',
  verb: 'Apply',
  needs: subject ? subjectNeeds('TOPIC_MANAGE', subject) : ['CLUSTER_ADMINISTER'],
  fields: SUBJECT_SETTINGS.map(({ name, field, words, help }) => ({
    name,
    label: name,
    help,
    initial: wordOf(own[field]),
    choices: [['', subject ? 'Global value' : `Default (${words[0]})`], ...words.map((word) => [word, word])],
  })),
  plan(values) {
    const changed = SUBJECT_SETTINGS.filter(({ name, field }) => values[name] !== wordOf(own[field]));
    if (changed.length === 0) return { effect: 'Nothing changes yet.' };
    const cleared = changed.filter(({ name }) => !values[name]);
    const reset = cleared.map(({ name }) => optionOf(name));
    const sent = changed
      .filter(({ name }) => values[name])
      .map(({ name, field, prefix }) => [field, prefix ? prefix + values[name] : values[name] === 'true']);
    const request = { config: { subject, ...Object.fromEntries(sent) }, clearMask: cleared.map(({ field }) => field).join() };
    const force = values.Mode === 'IMPORT' && wordOf(own.mode) !== 'IMPORT';
    const options = Object.fromEntries(changed.map(({ name }) => [optionOf(name), values[name]]));
    return {
      effect: changed
        .map(({ name, prefix }) => [`the ${prefix ? '' : 'setting '}${optionOf(name)}`, values[name]])
        .map(([what, value]) => (value ? `Sets ${what} to ${value}.` : `Resets ${what}.`))
        .join(' '),
      detail: force && notice('warn', 'Producers cannot register new schemas in the mode IMPORT.'),
      command: almadiaLine('schemas alter', subject ? [subject] : [], { global: !subject, ...options, reset, force }),
      run: () => call('SchemaService/UpdateSubjectConfig', { ...request, force }).then(() => 'Changed the settings.'),
    };
  },
});

/**
 * @param {Api.DeleteSchemaRequest} request
 * @param {number} count of the subject's versions
 * @returns {Order}
 */
export function deleteSchema(request, count) {
  const { subject = '', version, permanent } = request;
  const name = revealInvisible(subject);
  const what = `${version ? `version ${version}` : 'all versions'} of ${name}`;
  return {
    title: `Delete ${what}`,
    verb: permanent ? 'Delete permanently' : 'Delete',
    needs: subjectNeeds('TOPIC_MANAGE', subject),
    dangerous: true,
    // As it is shown, because nobody can type an invisible character.
    confirmation: name,
    async plan() {
      const warnings = permanent ? (await call('SchemaService/PreviewSchemaDelete', { request })).response?.warnings : undefined;
      return {
        effect: permanent
          ? `Removes ${what} for good. Records with an id that no other version has become unreadable.`
          : `Soft-deletes ${what}. Old records stay readable, but topics with schema validation refuse new ones.`,
        detail: permanent && findings('warn', warnings),
        stakes: { warnings: warnings?.length ?? 0 },
        command: almadiaLine('schemas delete', [subject], { version, permanent }),
        async run(goTo) {
          const { versions = [] } = await call('SchemaService/DeleteSchema', request);
          if (permanent) goTo(versions.length < count ? ['schemas', subject] : ['schemas']);
          return `Deleted ${what}.`;
        },
      };
    },
  };
}
