// SPDX-License-Identifier: Apache-2.0
// The list of topics with the mirrors, and one topic with its tabs.

import { call } from '../lib/api.js';
import { revealInvisible } from '../lib/bytes.js';
import { a, code, div, h2, nav, small } from '../lib/dom.js';
import { enumWords, formatBytes, formatCount, formatDuration, formatRate, plural, upToRecords } from '../lib/format.js';
import { addSample, trafficSample, useHistory } from '../lib/history.js';
import { may } from '../lib/login.js';
import { useCall, useQuery } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { clusterHealth } from '../lib/session.js';
import { almadiaLine } from '../lib/shell.js';
import { changeReplication } from '../orders/cluster-orders.js';
import { orderButton } from '../orders/order.js';
import { produceRecord } from '../orders/record-orders.js';
import { isCompacted, isMirrored, RETENTION_TIME, settingsOf, settingText, subjectOf, TOPIC_SETTINGS } from '../orders/topic-config.js';
import { addPartitions, changeLabels, changeSetting, createTopic, deleteTopic, labelLines } from '../orders/topic-orders.js';
import { queueTable, useQueues } from '../queues/queue-list.js';
import { RecordsTab } from '../records/records-tab.js';
import { subjectLink } from '../schemas/subjects.js';
import { trafficChart } from '../ui/chart.js';
import { commandBox, filterField } from '../ui/controls.js';
import { badge, card, emptyState, inRow, linkTo, muted, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, orderBy, PAGE_SIZE, paged, pager } from '../ui/table.js';
import { h } from '../vendor/preact.js';
import { missingRole } from './account.js';
import { GroupList } from './groups.js';
import { PartitionsTab } from './partitions.js';

/**
 * @param {Api.ListTopicsResponse} page
 * @returns {(Api.Topic & Api.TopicStats)[]}
 */
export const topicRows = ({ topics = [], stats = {} }) => topics.map((topic) => ({ ...topic, ...stats[topic.topic ?? ''] }));

export const noTopics = () =>
  emptyState(
    may('TOPIC_DESCRIBE', '') ? 'No topics yet' : 'No topics that you may see',
    'A topic is a named log of records. Create one, then send the first record.',
    orderButton('Create the first topic', createTopic),
    commandBox(almadiaLine('topics create', ['payments'], { partitions: 6 })),
  );

/**
 * Only leaders report sizes.
 * @param {Api.TopicStats} stats
 */
const topicSize = ({ bytes, partitionsWithoutLeader }) => (partitionsWithoutLeader ? 'size unknown' : formatBytes(bytes));

/**
 * A replica without a leader may lack records, so its count is no upper bound.
 * @param {Api.TopicStats} stats
 */
export const topicRecords = ({ records, partitionsWithoutLeader }) => (partitionsWithoutLeader ? 'unknown' : formatCount(records));

/** @param {Api.TopicStats} stats */
function topicBadge({ partitionsWithoutLeader, partitionsUnderReplicated }) {
  if (partitionsWithoutLeader) return badge(`${formatCount(partitionsWithoutLeader)} without leader`, 'bad');
  return partitionsUnderReplicated ? badge(`${formatCount(partitionsUnderReplicated)} under-replicated`, 'warn') : null;
}

/** @param {Api.Topic} topic */
const mirrorBadge = ({ config }) => isMirrored(config) && badge('mirrored', 'accent');

/** @param {Api.ListTopicsResponse} page */
function topicTable(page) {
  if (!page.topics)
    return param('filter') || param('page') ? emptyState('No topic matches', 'The filter looks for a part of the name.') : noTopics();
  const total = page.totalStats ?? {};
  return dataTable(
    topicRows(page),
    [
      [
        'Topic',
        (row) => inRow(linkTo('topics', row.topic), isCompacted(row.config) && badge('compacted'), mirrorBadge(row), topicBadge(row)),
        undefined,
        'name',
      ],
      ['Partitions', (row) => formatCount(row.partitions), 'number', 'partitions'],
      ['Replicas', (row) => row.replicationFactor, 'number', 'replication_factor'],
      ['Records ≤', (row) => topicRecords(row), 'number', 'records'],
      ['Size', topicSize, 'number', 'bytes'],
      ['In', (row) => formatRate(row.traffic?.recordsInPerSecond), 'number', 'records_in'],
      ['Out', (row) => formatRate(row.traffic?.recordsOutPerSecond), 'number', 'records_out'],
    ],
    [
      plural(page.totalTopics, 'topic'),
      formatCount(page.totalPartitions),
      '',
      topicRecords(total),
      topicSize(total),
      formatRate(total.traffic?.recordsInPerSecond),
      formatRate(total.traffic?.recordsOutPerSecond),
    ],
  );
}

/** @type {Record<string, Tone | undefined>} */
const MIRROR_TONES = {
  following: 'good',
  stopped: 'bad',
  skipped: 'warn',
  blocked: 'bad',
  behind: 'warn',
  ready: 'good',
  'not copied': 'bad',
};

/** @param {Api.MirrorTopic} row */
const stateOf = (row) => enumWords(row.state?.replace('MIRROR_', ''));

/** @param {string} [value] a state of a topic or a group, or the kind of a gap */
function stateBadge(value) {
  const words = enumWords(value?.replace('MIRROR_', ''));
  return badge(words, MIRROR_TONES[words]);
}

/** @param {Api.MirrorNote[]} [notes] */
const noteList = (notes) => notes?.map((note) => div(code(note.code), small(revealInvisible(note.message ?? ''))));

/** @param {Api.MirrorTopic[]} rows */
const mirrorTable = (rows) =>
  dataTable(rows, [
    ['Topic', (row) => (stateOf(row) === 'skipped' ? row.topic : linkTo('topics', row.topic))],
    ['State', (row) => stateBadge(row.state)],
    ['Behind ≤', (row) => (stateOf(row) === 'skipped' ? '–' : formatCount(row.lagRecords)), 'number'],
    ['By', (row) => (row.lagMs ? formatDuration(row.lagMs) : '–'), 'number'],
    ['Groups', (row) => formatCount(row.groups), 'number'],
    ['Notes', (row) => noteList(row.notes), 'wide'],
  ]);

/** @param {Api.MirrorGap[]} rows */
const gapTable = (rows) =>
  dataTable(rows, [
    ['Gap in', (row) => (row.topic ? revealInvisible(row.topic) : 'the whole mirror')],
    ['Kind', (row) => stateBadge(row.kind)],
    ['What is lacking', (row) => noteList(row.note && [row.note]), 'wide'],
  ]);

/** @param {Api.MirrorGroup[]} rows */
const sourceGroupTable = (rows) =>
  dataTable(rows, [
    ['Group', (row) => inRow(revealInvisible(row.group ?? ''), row.queue && badge('queue'))],
    ['Move', (row) => stateBadge(row.state)],
    ['Topics', (row) => row.topics?.join(', ')],
    ['Reason', (row) => small(revealInvisible(row.reason ?? '')), 'wide'],
  ]);

/** @param {Api.MirrorTopic} row */
const endsEarly = (row) => Number(row.lagRecords) > 0 || row.notes?.some((note) => note.code === 'SOURCE_WRITTEN');

/**
 * A promoted topic waits for nothing, but may lack what its source had.
 * @param {Api.MirrorCompleteness} completeness
 * @param {Api.MirrorTopic[]} topics
 */
function copyBadge({ complete }, topics) {
  const promoted = topics.filter((row) => stateOf(row) === 'promoted');
  if (!complete) return badge('copy incomplete', 'warn');
  if (promoted.some(endsEarly)) return badge('records left on the source', 'warn');
  return promoted.length === topics.length ? badge('copy ended') : badge('copy complete', 'good');
}

/** @param {Api.MirrorCompleteness} completeness */
const omittedNote = ({ omitted = 0 }) => omitted > 0 && small(`${formatCount(omitted)} more gaps and groups are not shown.`);

/** @param {Api.Mirror} props */
function MirrorCard({ mirror = '' }) {
  const query = useCall('MirrorService/DescribeMirror', { mirror });
  return card(
    { title: `Mirror ${mirror}` },
    whenLoaded(query, ({ topics = [], notes, completeness, groups }) => [
      paged(`mirror-${mirror}`, topics, mirrorTable),
      completeness?.gaps && paged(`gaps-${mirror}`, completeness.gaps, gapTable),
      groups && paged(`groups-${mirror}`, groups, sourceGroupTable),
      div(
        { class: 'stack padded' },
        completeness ? inRow(copyBadge(completeness, topics), omittedNote(completeness)) : noteList(notes),
        commandBox(almadiaLine('mirrors describe', [mirror])),
      ),
    ]),
  );
}

function Mirrors() {
  const query = useCall('MirrorService/ListMirrors', {});
  return whenLoaded(query, ({ mirrors = [] }) => mirrors.map(({ mirror }) => h(MirrorCard, { key: mirror, mirror })));
}

export function TopicsScreen() {
  const query = useCall('TopicService/ListTopics', {
    filter: param('filter'),
    pageToken: param('page'),
    pageSize: PAGE_SIZE,
    orderBy: orderBy(),
  });
  return [
    pageHead({ title: 'Topics' }, filterField('Filter topics'), orderButton('Create topic', createTopic, 'primary')),
    panel(whenLoaded(query, topicTable), pager(query.data?.nextPageToken)),
    query.data?.topics &&
      small('≤ marks a count of offsets. It is exact unless compaction, a mirror, a restore or Kafka’s transactions left gaps.'),
    // Only a cluster with mirrors has this check, so the others get no call.
    may('CLUSTER_DESCRIBE') && clusterHealth.get().data?.checks?.some(({ name }) => name === 'mirrors') && h(Mirrors, {}),
  ];
}

/** @type {{id: string, title: string, draw: (topic: Api.Topic) => Child}[]} */
const TABS = [
  {
    id: '',
    title: 'Records',
    draw: (topic) =>
      may('TOPIC_READ', topic.topic)
        ? h(RecordsTab, { key: topic.topicId, topic })
        : missingRole('You may not read these records', 'TOPIC_READ', topic.topic),
  },
  { id: 'partitions', title: 'Partitions', draw: (topic) => h(PartitionsTab, { topic }) },
  {
    id: 'groups',
    title: 'Groups',
    draw: ({ topic }) => (may('GROUP_DESCRIBE') ? h(GroupsTab, { topic }) : missingRole('You may not see groups', 'GROUP_DESCRIBE')),
  },
  { id: 'traffic', title: 'Traffic', draw: ({ topic }) => h(TrafficTab, { topic }) },
  { id: 'settings', title: 'Settings', draw: (topic) => settingsTab(topic) },
];

/** @param {{topic?: string}} props */
function GroupsTab({ topic }) {
  const query = useQueues({ topic });
  const shown = Boolean(query.error || query.data?.queues.length);
  return [
    shown &&
      card(
        { title: 'Queue groups' },
        whenLoaded(query, ({ queues }) => queueTable(queues)),
      ),
    h(GroupList, { topic, title: shown ? 'Consumer groups' : '' }),
  ];
}

/** @param {{topic?: string}} props */
function TrafficTab({ topic }) {
  const series = useHistory({ topic });
  return [trafficChart(series, 'Records'), trafficChart(series, 'Bytes')];
}

/** @param {string} subject a name, or a prefix with * at its end */
const subjectCell = (subject) =>
  subject.endsWith('*')
    ? a({ href: hrefOf(['schemas'], { filter: subject.slice(0, -1) }) }, revealInvisible(subject))
    : subjectLink({ subject });

/** @param {Api.Topic} topic */
function settingsTab(topic) {
  /** @param {{key: string, copied?: boolean}} row */
  const isCopied = ({ key, copied }) =>
    topic.config?.mirroredFrom?.allSettings ? !/^(tiering|local|durability|replication)/.test(key) : copied;
  /** @type {(Omit<TopicSetting, 'field'> & {value: string, order: () => Order})[]} */
  const rows = [
    ...TOPIC_SETTINGS.map((setting) => ({
      ...setting,
      value: settingText(setting, settingsOf(topic)),
      order: () => changeSetting(topic, setting),
    })),
    {
      key: 'partitions',
      copied: true,
      fallback: '',
      about: 'You can add partitions, but not remove any.',
      value: String(topic.partitions),
      order: () => addPartitions(topic),
    },
    {
      key: 'replication factor',
      fallback: '',
      about: 'Replicas of each partition.',
      value: String(topic.replicationFactor),
      order: () => changeReplication(topic),
    },
    {
      key: 'labels',
      fallback: 'none',
      about: 'Free-form names and values.',
      value: labelLines(topic.labels).join(', ') || 'none',
      order: () => changeLabels(topic),
    },
  ];
  return [
    panel(
      dataTable(rows, [
        ['Setting', (row) => [code(row.key), small(row.about)]],
        [
          'Value',
          (row) => (row.subjectOf ? subjectCell(subjectOf(topic, row.subjectOf)) : code(row.value === 'default' ? '–' : row.value)),
        ],
        ['Source', (row) => (row.value === row.fallback ? muted('default') : badge('topic', 'accent')), 'short'],
        [
          'Actions',
          (row) => (isMirrored(topic.config) && isCopied(row) ? mirrorBadge(topic) : orderButton('Change', row.order, 'small')),
          'actions',
        ],
      ]),
    ),
    panel(
      div(
        { class: 'row spread padded' },
        div(h2('Delete this topic'), muted('All its records are removed for good.')),
        orderButton('Delete topic', () => deleteTopic(topic), 'risky'),
      ),
    ),
  ];
}

/**
 * Only ListTopics has the sums. They are left out if very many other names contain this one.
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function loadStats(name, signal) {
  const page = await call('TopicService/ListTopics', { filter: name, pageSize: 2 * PAGE_SIZE, includeStats: true }, signal);
  const stats = topicRows(page).find(({ topic }) => topic === name);
  if (stats) addSample({ topic: name }, trafficSample([stats.traffic]));
  return stats;
}

/**
 * @param {Api.Topic} topic
 * @param {Api.TopicStats | undefined} stats
 */
const topicSummary = (topic, stats) =>
  [
    plural(topic.partitions, 'partition'),
    plural(topic.replicationFactor, 'replica'),
    `kept ${settingText(RETENTION_TIME, topic.config)}`,
    ...(isCompacted(topic.config) ? ['compacted'] : []),
    ...(isMirrored(topic.config) ? [`read-only, mirror ${topic.config?.mirroredFrom?.mirror}`] : []),
    ...(stats
      ? [
          stats.partitionsWithoutLeader ? 'count unknown' : upToRecords(stats.records),
          topicSize(stats),
          `${formatRate(stats.traffic?.recordsInPerSecond)} in`,
        ]
      : []),
  ].join(' · ');

/** @param {{name: string, tab?: string}} props */
export function TopicScreen({ name, tab }) {
  const query = useCall('TopicService/GetTopic', { topic: name });
  const stats = useQuery((signal) => loadStats(name, signal), [name]).data;
  const topic = query.data?.topic;
  const current = TABS.find(({ id }) => id === tab) ?? TABS[0];
  return [
    pageHead(
      {
        title: name,
        parent: 'Topics',
        about: topic && topicSummary(topic, stats),
        status: [topic && mirrorBadge(topic), stats && topicBadge(stats)],
      },
      topic &&
        !isMirrored(topic.config) && [
          current.id === 'partitions' && orderButton('Add partitions', () => addPartitions(topic)),
          orderButton('Produce', () => produceRecord(topic), 'primary'),
        ],
    ),
    whenLoaded(query, () => [
      nav(
        { class: 'tabs', 'aria-label': 'Topic' },
        TABS.map(({ id, title }) =>
          a({ href: hrefOf(['topics', name, id].filter(Boolean)), 'aria-current': id === current.id && 'page' }, title),
        ),
      ),
      topic && current.draw(topic),
    ]),
  ];
}
