// SPDX-License-Identifier: Apache-2.0
// One consumer group: its lag, partitions and members.

import { call } from '../lib/api.js';
import { a, div, small } from '../lib/dom.js';
import { enumWords, formatAmount, formatCount, formatDuration, formatTime, num, partitionName, plural, sumOf } from '../lib/format.js';
import { addSample, useHistory } from '../lib/history.js';
import { useQuery } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { deleteGroup, pauseGroup, removeMember, resetOffsets, resumeGroup } from '../orders/group-orders.js';
import { orderButton } from '../orders/order.js';
import { Chart } from '../ui/chart.js';
import { commandBox } from '../ui/controls.js';
import { badge, card, emptyState, figures, inRow, muted, pageHead } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, paged, sorted } from '../ui/table.js';
import { h } from '../vendor/preact.js';
import { groupBadge } from './groups.js';
import { findingsOf } from './health.js';

/** Members and partitions that are loaded. */
const LOADED_MAX = 5000;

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
  return inRow(a({ href }, partitionName(source)), lag?.lostRecords && badge(`${formatCount(lag.lostRecords)} lost to retention`, 'bad'));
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
    ['Lag', ({ lag }) => (lag?.failure ? badge(lag.failure.reason, 'bad') : formatCount(lag?.records)), 'number', 'lag'],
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
      group && [
        orderButton('Reset offsets', () => resetOffsets(name, group.topics)),
        group.state === 'GROUP_STATE_PAUSED'
          ? orderButton('Resume', () => resumeGroup(name), 'primary')
          : orderButton('Pause', () => pauseGroup(name)),
        orderButton('Delete', () => deleteGroup(group), 'risky'),
      ],
    ),
    findingsOf(`groups/${name}`),
    whenLoaded(query, ({ members, partitions, topics, records, timeMs, complete, coordinatorBrokerId }) => [
      figures([
        ['Lag', formatCount(records), complete ? 'unprocessed records' : 'or more: some partitions are not counted'],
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
