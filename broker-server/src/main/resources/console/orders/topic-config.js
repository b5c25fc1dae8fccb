// SPDX-License-Identifier: Apache-2.0
// Topic settings, with the keys and the notation of `almadia topics alter --config`.

import { formatQuantity, parseQuantity, SIZE_UNITS, TIME_UNITS } from '../lib/units.js';

const UNLIMITED = { unlimited: '-1' };
const NO_TIME = { '0s': '0' };
const CODECS = Object.fromEntries(['any', 'none', 'gzip', 'lz4', 'zstd'].map((name) => [name, `TOPIC_COMPRESSION_${name.toUpperCase()}`]));
const CHECKS = Object.fromEntries(['off', 'id', 'content', 'plain'].map((name) => [name, `SCHEMA_CHECK_${name.toUpperCase()}`]));

/** @type {Part[]} */
export const PARTS = ['value', 'key'];
const SCHEMA_FIELDS = /** @type {const} */ ({ value: 'schemaValue', key: 'schemaKey' });

/** @type {TopicSetting} */
export const RETENTION_TIME = {
  key: 'retention.time',
  field: 'retentionTimeMs',
  copied: true,
  fallback: '7d',
  units: TIME_UNITS,
  words: { forever: '-1' },
  about: 'How long records are kept, such as 12h, 7d or forever.',
};

/** @type {TopicSetting} */
export const COMPACTION = {
  key: 'compaction',
  field: 'compaction',
  copied: true,
  fallback: 'off',
  closed: true,
  words: { off: 'COMPACTION_OFF', on: 'COMPACTION_ON' },
  about: 'Removes a record once a newer one has its key. Records then need a key.',
};

/** @type {TopicSetting[]} */
export const TOPIC_SETTINGS = [
  RETENTION_TIME,
  {
    key: 'retention.bytes',
    field: 'retentionBytes',
    copied: true,
    fallback: 'unlimited',
    units: SIZE_UNITS,
    words: UNLIMITED,
    about: 'How much each partition keeps, such as 10GiB or unlimited.',
  },
  {
    key: 'retention.records',
    field: 'retentionRecords',
    fallback: 'unlimited',
    units: { '': 1n },
    words: UNLIMITED,
    about: 'How many records each partition keeps, or unlimited.',
  },
  {
    key: 'retention.group',
    field: 'retentionGroup',
    fallback: 'none',
    words: { none: '' },
    about: 'A consumer group whose uncommitted records are kept despite the limits, or none.',
  },
  {
    key: 'retention.group.max.bytes',
    field: 'retentionGroupMaxBytes',
    fallback: 'default',
    units: SIZE_UNITS,
    words: { ...UNLIMITED, default: '0' },
    about: 'How much each partition keeps for that group. Required with retention.group.',
  },
  COMPACTION,
  {
    key: 'compaction.min.age',
    field: 'compactionMinAgeMs',
    copied: true,
    fallback: '1h',
    units: TIME_UNITS,
    words: NO_TIME,
    about: 'Compaction keeps all records that are younger than this.',
  },
  {
    key: 'compaction.max.age',
    field: 'compactionMaxAgeMs',
    copied: true,
    fallback: '7d',
    units: TIME_UNITS,
    about: 'A record is removed at the latest when it has been superseded for about this long.',
  },
  {
    key: 'compaction.deletes',
    field: 'compactionDeletesMs',
    copied: true,
    fallback: '1d',
    units: TIME_UNITS,
    words: NO_TIME,
    about: 'How long a tombstone stays. A reader that is further behind can miss a delete.',
  },
  {
    key: 'tiering',
    field: 'tiering',
    fallback: 'off',
    closed: true,
    words: { off: 'TIERING_OFF', on: 'TIERING_ON' },
    about: 'Uploads older records to the object store.',
  },
  { key: 'tiering.lag', field: 'tieringLagMs', fallback: '10m', units: TIME_UNITS, about: 'Records are uploaded by this age.' },
  {
    key: 'local.retention.time',
    field: 'localRetentionTimeMs',
    fallback: '1d',
    units: TIME_UNITS,
    words: { forever: '-1' },
    about: 'How long uploaded records stay on the disks.',
  },
  {
    key: 'local.retention.bytes',
    field: 'localRetentionBytes',
    fallback: 'unlimited',
    units: SIZE_UNITS,
    words: UNLIMITED,
    about: 'How many uploaded bytes of each partition stay on the disks.',
  },
  {
    key: 'durability',
    field: 'durability',
    fallback: 'synced',
    closed: true,
    words: { synced: 'DURABILITY_QUORUM_SYNCED', buffered: 'DURABILITY_QUORUM_BUFFERED' },
    about: 'With buffered, a power loss can lose the newest acknowledged records.',
  },
  { key: 'compression', field: 'compression', fallback: 'any', closed: true, words: CODECS, about: 'The codecs that new batches may use.' },
  {
    key: 'max.batch.bytes',
    field: 'maxBatchBytes',
    copied: true,
    fallback: '1MiB',
    units: SIZE_UNITS,
    about: 'The largest batch before compression, at most 10MiB.',
  },
  {
    key: 'dedup.window',
    field: 'dedupWindowMs',
    fallback: 'default',
    units: TIME_UNITS,
    words: { off: '0' },
    about: 'How long a partition remembers record ids, such as 1h. The default is 10m, or as many as fit. With off, ids are refused.',
  },
  {
    key: 'schema.value',
    field: 'schemaValue',
    fallback: 'off',
    closed: true,
    words: CHECKS,
    about: 'Refuses values that name no version of the subject (id), or do not match it (content). With plain, they have no prefix.',
  },
  {
    key: 'schema.value.subject',
    field: 'schemaValueSubject',
    fallback: 'default',
    words: { default: '' },
    subjectOf: 'value',
    about: 'The subject of the values, or a prefix with *. The default is TOPIC-value.',
  },
  { key: 'schema.key', field: 'schemaKey', fallback: 'off', closed: true, words: CHECKS, about: 'As schema.value, for keys.' },
  {
    key: 'schema.key.subject',
    field: 'schemaKeySubject',
    fallback: 'default',
    words: { default: '' },
    subjectOf: 'key',
    about: 'The subject of the keys, or a prefix with *. The default is TOPIC-key.',
  },
];

const DEDUP_WINDOW = 'dedup.window';

/**
 * The settings of a topic. The API has no window for both the default and off, and only the sources tell them apart.
 * @param {Api.Topic} topic
 * @returns {Api.TopicConfig}
 */
export function settingsOf({ config = {}, sources }) {
  if (Number(config.dedupWindowMs)) return config;
  return { ...config, dedupWindowMs: sources?.own?.includes(DEDUP_WINDOW) ? '0' : undefined };
}

/**
 * The sources with which a request switches the window off, or gives it its default.
 * @param {string | undefined} text the new value of dedup.window, if it changes
 */
export const windowSources = (text) => ({ own: text === 'off' ? [DEDUP_WINDOW] : [], cluster: text === 'default' ? [DEDUP_WINDOW] : [] });

/** @param {Api.TopicConfig} [config] */
export const isCompacted = (config) => config?.compaction === 'COMPACTION_ON';

/**
 * Until its promotion, such a topic refuses writes, trims, new partitions and changes of the copied settings.
 * @param {Api.TopicConfig} [config]
 */
export const isMirrored = (config) => config?.mirroredFrom && !config.mirroredFrom.promoted;

/**
 * Undefined if the topic does not check this part.
 * @param {Api.Topic} topic
 * @param {Part} part
 */
export const checkOf = ({ config }, part) => config?.[SCHEMA_FIELDS[part]];

/**
 * A name, or a prefix with * at its end.
 * @param {Api.Topic} topic
 * @param {Part} part
 */
export const subjectOf = ({ topic, config }, part) => config?.[`${SCHEMA_FIELDS[part]}Subject`] ?? `${topic}-${part}`;

/**
 * @param {TopicSetting} setting
 * @param {Api.TopicConfig} config
 */
export function settingText({ field, fallback, words = {}, units }, config = {}) {
  const value = config[field];
  if (!value) return fallback;
  return Object.keys(words).find((word) => words[word] === value) ?? (units ? formatQuantity(String(value), units) : String(value));
}

/**
 * @param {TopicSetting} setting
 * @param {string} text
 */
export function settingValue({ key, words = {}, units }, text) {
  if (key === DEDUP_WINDOW && text === 'default') return '0';
  if (Object.hasOwn(words, text)) return words[text];
  const value = units ? parseQuantity(text, units) : text;
  // The API would take 0 for the default.
  if (units && value === '0') throw new Error(`${key} must be above 0.`);
  return value;
}

/**
 * @param {TopicSetting} setting
 * @param {Api.TopicConfig} [config]
 * @returns {Field}
 */
export const settingField = (setting, config) => ({
  name: setting.key,
  label: setting.key,
  help: setting.about,
  initial: settingText(setting, config),
  required: true,
  choices: setting.closed ? Object.keys(setting.words ?? {}).map((word) => [word, word]) : undefined,
});
