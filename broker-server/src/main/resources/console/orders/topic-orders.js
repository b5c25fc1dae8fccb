// SPDX-License-Identifier: Apache-2.0
// Orders that create, change and delete topics. A change carries the etag of the topic that its plan was made for.

import { asError, call } from '../lib/api.js';
import { formatBytes, formatCount, num, partitionName, plural, sumOf, upToRecords } from '../lib/format.js';
import { may } from '../lib/login.js';
import { almadiaLine } from '../lib/shell.js';
import { parsePairs, parseWhole } from '../lib/units.js';
import { queuesOf } from '../queues/trouble.js';
import { muted, notice } from '../ui/layout.js';
import { planTable } from './order.js';
import {
  COMPACTION,
  isCompacted,
  RETENTION_TIME,
  settingField,
  settingsOf,
  settingText,
  settingValue,
  TOPIC_SETTINGS,
  windowSources,
} from './topic-config.js';

const PAGES_MAX = 20;

/** The partitions of a new topic, if neither the dialog nor the cluster's defaults name a number. */
const PARTITIONS_USUAL = 6;

/** @returns {Order} */
export const createTopic = () => ({
  title: 'Create a topic',
  verb: 'Create topic',
  needs: ['TOPIC_MANAGE'],
  fields: [
    { name: 'name', label: 'Name', placeholder: 'payments', required: true },
    { name: 'partitions', label: 'Partitions', placeholder: 'default', size: 'half', help: 'Adding more later moves keys.' },
    { name: 'replicas', label: 'Replication factor', placeholder: 'default', size: 'half' },
    { ...settingField(COMPACTION), initial: 'default', choices: ['default', 'off', 'on'].map((word) => [word, word]), size: 'half' },
    { ...settingField(RETENTION_TIME), initial: '', placeholder: 'default', required: false, size: 'half' },
  ],
  async plan({ name, partitions, replicas, ...values }) {
    const settings = [COMPACTION, RETENTION_TIME].filter((each) => values[each.key] && values[each.key] !== 'default');
    const topic = {
      topic: name,
      partitions: partitions ? parseWhole(partitions) : PARTITIONS_USUAL,
      replicationFactor: replicas ? parseWhole(replicas) : undefined,
      config: Object.fromEntries(settings.map((each) => [each.field, settingValue(each, values[each.key])])),
    };
    const sources = { cluster: partitions ? [] : ['partitions'] };
    const checked = await call('TopicService/CreateTopic', { topic, sources, validateOnly: true });
    return {
      effect: `Creates ${name} with ${plural(checked.topic?.partitions, 'partition')} and ${plural(checked.topic?.replicationFactor, 'replica')} of each.`,
      detail: muted(
        `${isCompacted(checked.topic?.config) ? 'The newest record of each key is' : 'Records are'} kept ${settingText(RETENTION_TIME, checked.topic?.config)}.`,
      ),
      command: almadiaLine('topics create', [name], {
        partitions: checked.topic?.partitions,
        'replication-factor': topic.replicationFactor,
        config: settings.map(({ key }) => `${key}=${values[key]}`),
      }),
      async run(goTo) {
        await call('TopicService/CreateTopic', { topic, sources });
        goTo(['topics', name]);
        return `Created ${name}.`;
      },
    };
  },
});

/** @param {string | undefined} topic */
const currentTopic = async (topic) => (await call('TopicService/GetTopic', { topic })).topic ?? {};

/**
 * A plan is confirmed for one version of its topic.
 * @param {string | undefined} etag
 */
const versionStake = (etag) => ({ [`etag ${etag}`]: 1 });

/** @param {Api.RetentionImpact} impact */
const impactNotice = ({ records, bytes, freedBytes, unknownPartitions = [] }) => [
  num(records) > 0 && notice('warn', `This permanently removes ${upToRecords(records)} (${formatBytes(bytes)}).`),
  num(records) > 0 && freedBytes !== undefined && muted(`It frees ${formatBytes(freedBytes)} of disk per replica.`),
  unknownPartitions.length > 0 && notice('warn', `${plural(unknownPartitions.length, 'partition')} did not answer and may lose records.`),
  num(records) + unknownPartitions.length === 0 && muted('No record is removed now.'),
];

/**
 * @param {Api.UpdateTopicRequest} request
 * @param {string} effect
 * @param {Record<string, string[]>} options of the command
 * @returns {Promise<Plan>}
 */
async function planUpdate(request, effect, options) {
  if (Object.values(options).flat().length === 0) return { effect: 'Nothing changes yet.' };
  const name = request.topic?.topic ?? '';
  const { retentionImpact, warnings = [] } = await call('TopicService/UpdateTopic', { ...request, validateOnly: true });
  const losses = { records: num(retentionImpact?.records), unknownPartitions: retentionImpact?.unknownPartitions?.length ?? 0 };
  return {
    effect,
    stakes: { ...losses, ...versionStake(request.etag) },
    dangerous: losses.records + losses.unknownPartitions > 0 || isCompacted(request.topic?.config),
    detail: [
      retentionImpact && impactNotice(retentionImpact),
      isCompacted(request.topic?.config) && notice('warn', 'This permanently removes all but the newest record of each key.'),
      warnings.map((text) => notice('warn', `Note: ${text}.`)),
    ],
    command: almadiaLine('topics alter', [name], options),
    run: () => call('TopicService/UpdateTopic', request).then(() => `Changed ${name}.`),
  };
}

/**
 * @param {Api.Topic} described
 * @param {TopicSetting} setting
 * @returns {Order}
 */
export function changeSetting(described, setting) {
  const { topic } = described;
  const config = settingsOf(described);
  // retention.group and retention.group.max.bytes are only valid together, and the settings of compaction belong together.
  const settings = TOPIC_SETTINGS.filter(({ key }) => key.startsWith(setting.key) || setting.key.startsWith(key));
  return {
    title: `Change a setting of ${topic}`,
    verb: 'Apply',
    needs: ['TOPIC_MANAGE', topic],
    fields: settings.map((each) => settingField(each, config)),
    async plan(values) {
      const current = await currentTopic(topic);
      const now = settingsOf(current);
      // A field that was left alone does not undo what somebody else has changed meanwhile.
      const changed = settings.filter((each) => [config, now].every((known) => values[each.key] !== settingText(each, known)));
      const update = Object.fromEntries(changed.map((each) => [each.field, settingValue(each, values[each.key])]));
      return planUpdate(
        {
          topic: { topic, config: update },
          updateMask: changed.map(({ field }) => `config.${field}`).join(),
          etag: current.etag,
          sources: windowSources(values['dedup.window']),
        },
        changed.map((each) => `Changes ${each.key} from ${settingText(each, now)} to ${values[each.key]}.`).join(' '),
        { config: changed.map(({ key }) => `${key}=${values[key]}`) },
      );
    },
  };
}

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const addPartitions = ({ topic, partitions: shown }) => ({
  title: `Add partitions to ${topic}`,
  verb: 'Add partitions',
  needs: ['TOPIC_MANAGE', topic],
  fields: [{ name: 'total', label: 'Partitions in all', required: true, help: `It has ${shown} now.` }],
  async plan({ total }) {
    const count = parseWhole(total);
    const { partitions = 0, etag } = await currentTopic(topic);
    const effect = `Adds ${plural(count - partitions, 'partition')}. This cannot be undone.`;
    const plan = await planUpdate({ topic: { topic, partitions: count }, updateMask: 'partitions', etag }, effect, {
      partitions: count === partitions ? [] : [String(count)],
    });
    return {
      ...plan,
      detail: plan.run && [
        notice('warn', 'Keys move to other partitions, so new records of a key can be read before its older ones.'),
        plan.detail,
      ],
    };
  },
});

/** @param {Record<string, string>} labels */
export const labelLines = (labels = {}) => Object.entries(labels).map((pair) => pair.join('='));

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const changeLabels = ({ topic, labels: shown }) => ({
  title: `Change the labels of ${topic}`,
  verb: 'Apply',
  needs: ['TOPIC_MANAGE', topic],
  fields: [{ name: 'text', label: 'Labels', rows: 4, initial: labelLines(shown).join('\n'), help: 'One name=value per line.' }],
  async plan({ text }) {
    const { labels = {}, etag } = await currentTopic(topic);
    const wanted = Object.fromEntries(parsePairs(text));
    const set = labelLines(wanted).filter((line) => !labelLines(labels).includes(line));
    const removed = Object.keys(labels).filter((name) => !Object.hasOwn(wanted, name));
    const effect = `Sets ${plural(set.length, 'label')} and removes ${removed.length}.`;
    return planUpdate({ topic: { topic, labels: wanted }, updateMask: 'labels', etag }, effect, { label: set, 'remove-label': removed });
  },
});

/**
 * @param {Api.ListQueueGroupsRequest} request
 * @returns {Promise<Api.ListQueueGroupsResponse & {groups: Api.QueueGroup[]}>} with a token if there are more than a plan loads
 */
async function queueGroups(request) {
  const groups = [];
  let pageToken;
  for (let pages = 0; pages === 0 || (pageToken && pages < PAGES_MAX); pages++) {
    /** @type {Api.ListQueueGroupsResponse} */
    const page = await call('QueueService/ListQueueGroups', { ...request, pageToken });
    groups.push(...(page.groups ?? []));
    pageToken = page.nextPageToken;
  }
  return { groups, nextPageToken: pageToken };
}

/**
 * The groups that read a topic, work on it, or send their dead letters there.
 * @param {string} topic
 */
async function affectedGroups(topic) {
  if (!may('GROUP_DESCRIBE')) return { detail: muted('You may not see which groups use it.'), stakes: {} };
  const [own, all, readers] = await Promise.all([
    queueGroups({ topic, withStats: true }),
    queueGroups({}),
    call('GroupService/ListGroups', { topic }),
  ]);
  const consumers = (readers.groups ?? []).filter(({ isOfQueue }) => !isOfQueue);
  const rows = [
    ...queuesOf(own.groups)
      .filter((queue) => queue.topic === topic)
      .map(({ group, stats }) => [group, plural(stats?.backlog, 'unfinished job')]),
    ...all.groups
      .filter(({ config }) => config?.deadLetterTopic === topic)
      .map(({ group }) => [group, 'its dead letters; new ones wait until you set another topic']),
  ];
  const detail = [
    planTable(consumers, [
      ['Consumer group', ({ group }) => group],
      ['Loses', () => 'its offsets, and the records that it has not read', 'wide'],
    ]),
    readers.nextPageToken && muted('Further consumer groups read it.'),
    planTable(rows, [
      ['Queue group', ([group]) => group],
      ['Loses', ([, loss]) => loss, 'wide'],
    ]),
    all.nextPageToken && muted(`Only ${formatCount(all.groups.length)} queue groups were checked for their dead-letter topic.`),
  ];
  const names = [...consumers.map(({ group }) => group), ...rows.map(([group]) => group)];
  return { detail, stakes: Object.fromEntries(names.map((group) => [`group ${group}`, 1])) };
}

/**
 * An upper bound for the partitions that have a leader, and the number of the others.
 * @param {string} topic
 * @param {number} partitions
 */
async function countRecords(topic, partitions) {
  const count = { records: 0, uncounted: partitions };
  let pageToken;
  for (let pages = 0; pages === 0 || (pageToken && pages < PAGES_MAX); pages++) {
    /** @type {Api.ListPartitionsResponse} */
    const page = await call('TopicService/ListPartitions', { topic, pageSize: 10_000, pageToken });
    const led = (page.partitions ?? []).filter(({ leaderBrokerId }) => leaderBrokerId);
    count.records += sumOf(led, (each) => num(each.highWatermark) - num(each.logStartOffset));
    count.uncounted -= led.length;
    pageToken = page.nextPageToken;
  }
  return count;
}

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const deleteTopic = ({ topic = '' }) => ({
  title: `Delete ${topic}`,
  verb: 'Delete topic',
  needs: ['TOPIC_MANAGE', topic],
  dangerous: true,
  confirmation: topic,
  async plan() {
    const { partitions = 0, etag, config } = await currentTopic(topic);
    await call('TopicService/DeleteTopic', { topic, etag, validateOnly: true });
    const [{ records, uncounted }, groups] = await Promise.all([
      countRecords(topic, partitions),
      affectedGroups(topic).catch((thrown) => ({
        detail: notice('warn', `Its groups are unknown. ${asError(thrown).message}`),
        stakes: {},
      })),
    ]);
    const restorable =
      config?.tiering === 'TIERING_ON'
        ? 'Only its uploaded records can be restored, for a limited time.'
        : 'A deleted topic cannot be restored.';
    return {
      effect: `Deletes ${topic} with ${upToRecords(records)} in its ${plural(partitions, 'partition')}. ${restorable}`,
      detail: [
        uncounted > 0 && notice('warn', `It also deletes the records of ${plural(uncounted, 'partition')} that could not be counted.`),
        groups.detail,
      ],
      stakes: { records, ...groups.stakes, ...versionStake(etag) },
      command: almadiaLine('topics delete', [topic]),
      async run(goTo) {
        await call('TopicService/DeleteTopic', { topic, etag });
        goTo(['topics']);
        return `Deleted ${topic}.`;
      },
    };
  },
});

/**
 * @param {Api.Partition} source
 * @returns {Order}
 */
export const compactPartition = (source) => ({
  title: `Compact ${partitionName(source)}`,
  verb: 'Compact now',
  needs: ['TOPIC_MANAGE', source.topic],
  plan: () => ({
    effect: 'Removes the superseded records that are older than compaction.min.age, without waiting until that is due.',
    command: almadiaLine('partitions compact', [source.topic ?? ''], { partition: String(num(source.partition)) }),
    run: () =>
      call('TopicService/CompactPartition', { topic: source.topic, partition: source.partition }).then(
        (done) => `Removed ${plural(done.removedRecords, 'record')}.`,
      ),
  }),
});

/**
 * @param {Api.Partition} source
 * @returns {Order}
 */
export const trimPartition = (source) => ({
  title: `Trim ${partitionName(source)}`,
  verb: 'Remove records',
  needs: ['TOPIC_MANAGE', source.topic],
  dangerous: true,
  fields: [
    {
      name: 'before',
      label: 'Before offset',
      required: true,
      help: `From ${num(source.logStartOffset)} to ${num(source.highWatermark)}. Only whole batches are removed.`,
    },
  ],
  async plan({ before }) {
    const request = { topic: source.topic, partition: source.partition, beforeOffset: String(parseWhole(before)) };
    const { removedRecords, removedBytes } = await call('TopicService/TrimPartition', { ...request, validateOnly: true });
    return {
      effect: `Permanently removes ${upToRecords(removedRecords)} (${formatBytes(removedBytes)}).`,
      stakes: { records: num(removedRecords) },
      command: almadiaLine('topics trim', [partitionName(source)], { 'before-offset': request.beforeOffset }),
      run: () => call('TopicService/TrimPartition', request).then((done) => `Removed ${upToRecords(done.removedRecords)}.`),
    };
  },
});
