// SPDX-License-Identifier: Apache-2.0
// The list of consumer groups.

import { enumWords, formatCount, formatDuration, plural } from '../lib/format.js';
import { useCall } from '../lib/query.js';
import { param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { commandBox, filterField } from '../ui/controls.js';
import { badge, emptyState, linkTo, muted, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, orderBy, PAGE_SIZE, pager } from '../ui/table.js';
import { h } from '../vendor/preact.js';

/** @type {Record<string, Tone>} */
const STATE_TONES = { stable: 'good', balancing: 'accent', paused: 'warn' };

/** @param {{state?: Api.GroupState, kafkaProtocolType?: string}} group */
export const groupBadge = ({ state, kafkaProtocolType }) =>
  badge(enumWords(state) + (kafkaProtocolType ? ' (Kafka)' : ''), STATE_TONES[enumWords(state)]);

/** @param {Api.GroupSummary} group */
function lagCell({ lag }) {
  if (!lag) return muted('measuring');
  return [
    lag.rising && badge('not catching up', 'warn'),
    lag.unknownPartitions ? ' at least ' : ' ',
    formatCount(lag.records),
    lag.partitionsWithoutCommit ? [' ', badge('no commit', 'warn')] : '',
  ];
}

/** @type {import('../ui/table.js').Column<Api.GroupSummary>[]} */
export const LAG_COLUMNS = [
  ['Lag', lagCell, 'number'],
  ['Behind by', ({ lag }) => (lag?.timeMs ? formatDuration(lag.timeMs) : '–'), 'number'],
];

export const noGroups = (topic = 'TOPIC') =>
  emptyState(
    'No consumer groups yet',
    'The first consumer that joins a group creates it.',
    commandBox(almadiaLine('consume', [topic], { group: 'my-group' })),
  );

/** @param {{topic?: string}} props */
export function GroupList({ topic }) {
  const query = useCall('GroupService/ListGroups', {
    topic,
    filter: param('filter'),
    pageToken: param('page'),
    pageSize: PAGE_SIZE,
    orderBy: orderBy(),
  });
  return panel(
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
          ['State', groupBadge],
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
