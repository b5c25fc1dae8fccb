// SPDX-License-Identifier: Apache-2.0
// The list of consumer groups, and one group with its lag, partitions and members.

import { call } from '../lib/api.js';
import { a, div, h2, header, small } from '../lib/dom.js';
import {
  enumWords,
  formatAmount,
  formatCount,
  formatDuration,
  formatTime,
  num,
  partitionName,
  plural,
  sumOf,
  upToRecords,
} from '../lib/format.js';
import { addSample, useHistory } from '../lib/history.js';
import { useCall, useQuery } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { deleteGroup, pauseGroup, removeMember, resetOffsets, resumeGroup } from '../orders/group-orders.js';
import { orderButton } from '../orders/order.js';
import { Chart } from '../ui/chart.js';
import { commandBox, filterField } from '../ui/controls.js';
import { badge, card, emptyState, figures, inRow, linkTo, muted, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, orderBy, PAGE_SIZE, paged, pager, sorted } from '../ui/table.js';
import { h } from '../vendor/preact.js';
import { findingsOf } from './health.js';

/** @type {Record<string, Tone>} */
const STATE_TONES = { stable: 'good', balancing: 'accent', paused: 'warn' };
/** Members and partitions that are loaded. */
const LOADED_MAX = 5000;

/** @param {{state?: Api.GroupState, kafkaProtocolType?: string}} group */
const groupBadge = ({ state, kafkaProtocolType }) =>
  badge(enumWords(state) + (kafkaProtocolType ? ' (Kafka)' : ''), STATE_TONES[enumWords(state)]);

/** @param {Api.GroupSummary} group */
function lagCell({ lag, isOfQueue }) {
  if (isOfQueue) return '–';
  if (!lag) return muted('measuring');
  return [
    lag.rising && badge('not catching up', 'warn'),
    lag.unknownPartitions ? ` at least ${formatCount(lag.records)}` : ` ${formatCount(lag.records)}`,
    lag.partitionsWithoutCommit ? [' ', badge('no commit', 'warn')] : '',
  ];
}

/** @type {Column<Api.GroupSummary>[]} */
export const LAG_COLUMNS = [
  ['Lag ≤', lagCell, 'number'],
  ['Behind by', ({ lag }) => (lag?.timeMs ? formatDuration(lag.timeMs) : '–'), 'number'],
];

export const noGroups = (topic = 'TOPIC') =>
  emptyState(
    'No consumer groups yet',
    'The first consumer that joins a group creates it.',
    commandBox(almadiaLine('consume', [topic], { group: 'my-group' })),
  );

/** @param {{topic?: string, title?: string}} props */
export function GroupList({ topic, title }) {
  const query = useCall('GroupService/ListGroups', {
    topic,
    filter: param('filter'),
    pageToken: param('page'),
    pageSize: PAGE_SIZE,
    orderBy: orderBy(),
  });
  return panel(
    title && header(h2(title)),
    whenLoaded(query, ({ groups, totalGroups, totalMembers, totalLagRecords }) => {
      if (!groups)
        return param('filter') || param('page')
          ? emptyState('No group matches', 'The filter looks for a part of the name.')
          : noGroups(topic);
      const [lag, behind] = LAG_COLUMNS;
      return dataTable(
        groups,
        [
          ['Group', (row) => linkTo('groups', row.group), undefined, 'name'],
          ['State', (row) => (row.isOfQueue ? badge('owned by a queue') : groupBadge(row))],
          ['Members', (row) => formatCount(row.members), 'number', 'members'],
          ['Partitions', (row) => formatCount(row.partitions), 'number', 'partitions'],
          [lag[0], lag[1], 'number', 'lag_records'],
          [behind[0], behind[1], 'number', 'lag_time'],
        ],
        [plural(totalGroups, 'group'), '', formatCount(totalMembers), '', formatCount(totalLagRecords)],
      );
    }),
    pager(query.data?.nextPageToken),
  );
}

export const GroupsScreen = () => [
  pageHead({ title: 'Consumer groups' }, filterField('Filter groups')),
  h(GroupList, { topic: undefined }),
];

/**
 * Whether the group stores which dead letters of a queue group were redriven. Only the list says so.
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function belongsToQueue(name, signal) {
  if (!name.endsWith('.redrive')) return false;
  const { groups = [] } = await call('GroupService/ListGroups', { filter: name }, signal);
  return groups.some(({ group, isOfQueue }) => group === name && isOfQueue);
}

/**
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function loadGroup(name, signal) {
  const { group = {}, nextPageToken } = await call(
    'GroupService/GetGroup',
    { group: name, includeLag: true, pageSize: LOADED_MAX },
    signal,
  );
  const { members = [], partitions = [] } = group;
  const records = sumOf(partitions, ({ lag }) => lag?.records);
  const timeMs = Math.max(0, ...partitions.map(({ lag }) => num(lag?.timeMs)));
  const complete = !nextPageToken && !partitions.some(({ lag }) => lag?.failure);
  if (complete) addSample({ group: name }, { lag_records: records, lag_seconds: timeMs / 1000 });
  if (partitions.length > PAGE_SIZE) partitions.sort((x, y) => num(y.lag?.records) - num(x.lag?.records));
  return {
    ...group,
    isOfQueue: await belongsToQueue(name, signal),
    members,
    partitions,
    records,
    timeMs,
    complete,
    topics: [...new Set(partitions.map(({ source }) => source?.topic ?? ''))],
  };
}

/** @param {Api.GroupMember} member */
const memberBadge = ({ state }) => badge(enumWords(state), state === 'MEMBER_STATE_CONNECTED' ? 'good' : 'warn');

/**
 * @param {Api.GroupPartition} row
 * @param {Api.GroupMember[]} members
 */
function ownerCell({ memberId, reason }, members) {
  const member = members.find((each) => each.memberId === memberId);
  if (!member) return muted('none');
  return inRow(
    member.memberName ?? memberId,
    member.state !== 'MEMBER_STATE_CONNECTED' && memberBadge(member),
    reason && muted(enumWords(reason)),
  );
}

/**
 * Links to the first record that the group has not processed.
 * @param {Api.GroupPartition} row
 */
function partitionCell({ source, committedOffset, lag }) {
  const href = hrefOf(['topics', source?.topic], { partition: num(source?.partition), from: 'offset', offset: committedOffset });
  return inRow(a({ href }, partitionName(source)), lag?.lostRecords && badge(`${upToRecords(lag.lostRecords)} lost to retention`, 'bad'));
}

/** @param {Api.GroupPartition} row */
function partitionLag({ lag }) {
  if (lag?.failure) return badge(lag.failure.reason, 'bad');
  return lag?.positionUnknown ? muted('unknown') : formatCount(lag?.records);
}

/**
 * @param {Api.GroupPartition[]} rows
 * @param {Api.GroupMember[]} members
 */
const partitionTable = (rows, members) =>
  dataTable(rows, [
    ['Partition', partitionCell],
    ['Owner', (row) => ownerCell(row, members), 'wide'],
    ['Committed', (row) => (row.committedOffset ? formatCount(row.committedOffset) : 'no commit'), 'number'],
    ['End', ({ lag }) => (lag?.failure ? '–' : formatCount(lag?.highWatermark)), 'number'],
    ['Lag ≤', partitionLag, 'number', 'lag'],
    ['Behind by', ({ lag }) => (lag?.timeMs ? formatDuration(lag.timeMs) : '–'), 'number', 'behind'],
  ]);

/**
 * @param {string} name
 * @param {Api.GroupMember[]} rows
 */
const memberTable = (name, rows) =>
  dataTable(rows, [
    ['Member', (row) => [row.memberName ?? row.memberId, row.memberName && small(row.memberId)]],
    ['State', memberBadge],
    ['Topics', (row) => row.topicGlob ?? row.topics?.join(', ')],
    ['Partitions', (row) => formatCount(row.partitions), 'number'],
    ['Joined', (row) => row.joinTime && formatTime(Date.parse(row.joinTime)), 'number'],
    ['Actions', (row) => orderButton('Remove', () => removeMember(name, row), 'small'), 'actions'],
  ]);

/** @param {{name: string}} props */
export function GroupScreen({ name }) {
  const query = useQuery((signal) => loadGroup(name, signal), [name]);
  const series = useHistory({ group: name });
  const group = query.data;
  return [
    pageHead(
      {
        title: name,
        parent: 'Groups',
        status: group && groupBadge(group),
        about: group?.pausedUntil && `Resumes at ${formatTime(Date.parse(group.pausedUntil))}`,
      },
      group?.isOfQueue && muted('It stores which dead letters of its queue were redriven, so it cannot be reset or deleted.'),
      group &&
        !group.isOfQueue && [
          group.kafkaProtocolType
            ? muted('Stop its Kafka consumers to reset or pause it.')
            : [
                orderButton('Reset offsets', () => resetOffsets(name, group.topics)),
                group.state === 'GROUP_STATE_PAUSED'
                  ? orderButton('Resume', () => resumeGroup(name), 'primary')
                  : orderButton('Pause', () => pauseGroup(name)),
              ],
          orderButton('Delete', () => deleteGroup(group), 'risky'),
        ],
    ),
    findingsOf(`groups/${name}`),
    whenLoaded(query, ({ members, partitions, topics, records, timeMs, complete, coordinatorBrokerId }) => [
      figures([
        ['Lag', formatCount(records), complete ? 'unprocessed offsets' : 'or more: some partitions are not counted'],
        ['Behind by', timeMs ? formatDuration(timeMs) : '–', 'age of the oldest of them'],
        ['Members', formatCount(members.length), coordinatorBrokerId && `coordinated by broker ${coordinatorBrokerId}`],
        ['Partitions', formatCount(partitions.length), `of ${plural(topics.length, 'topic')}`],
      ]),
      div(
        { class: 'columns' },
        h(Chart, { title: 'Lag in records', lines: { lag: series('lag_records') }, format: formatAmount }),
        h(Chart, { title: 'Lag in seconds', lines: { lag: series('lag_seconds') }, format: formatAmount }),
      ),
      card(
        { title: partitions.length > PAGE_SIZE && !param('order') ? 'Partitions by lag' : 'Partitions' },
        paged('partitions', sorted(partitions, { lag: (row) => row.lag?.records, behind: (row) => row.lag?.timeMs }), (rows) =>
          partitionTable(rows, members),
        ),
      ),
      card(
        { title: 'Members' },
        members.length > 0
          ? paged('members', members, (rows) => memberTable(name, rows))
          : emptyState(
              'No members',
              'A consumer that joins continues at the committed offsets.',
              commandBox(almadiaLine('consume', [topics[0] ?? 'TOPIC'], { group: name })),
            ),
      ),
    ]),
  ];
}
