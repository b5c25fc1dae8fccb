// SPDX-License-Identifier: Apache-2.0
// The list of topics.

import { formatBytes, formatCount, formatRate, plural } from '../lib/format.js';
import { may } from '../lib/login.js';
import { useCall } from '../lib/query.js';
import { param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { orderButton } from '../orders/order.js';
import { createTopic } from '../orders/topic-orders.js';
import { commandBox, filterField } from '../ui/controls.js';
import { badge, emptyState, inRow, linkTo, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, orderBy, PAGE_SIZE, pager } from '../ui/table.js';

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
export const topicSize = ({ bytes, partitionsWithoutLeader }) => (partitionsWithoutLeader ? 'size unknown' : formatBytes(bytes));

/** @param {Api.TopicStats} stats */
export function topicBadge({ partitionsWithoutLeader, partitionsUnderReplicated }) {
  if (partitionsWithoutLeader) return badge(`${formatCount(partitionsWithoutLeader)} without leader`, 'bad');
  return partitionsUnderReplicated ? badge(`${formatCount(partitionsUnderReplicated)} under-replicated`, 'warn') : null;
}

/** @param {Api.ListTopicsResponse} page */
function topicTable(page) {
  if (!page.topics)
    return param('filter') || param('page') ? emptyState('No topic matches', 'The filter looks for a part of the name.') : noTopics();
  const total = page.totalStats ?? {};
  return dataTable(
    topicRows(page),
    [
      ['Topic', (row) => inRow(linkTo('topics', row.topic), topicBadge(row)), undefined, 'name'],
      ['Partitions', (row) => formatCount(row.partitions), 'number', 'partitions'],
      ['Replicas', (row) => row.replicationFactor, 'number', 'replication_factor'],
      ['Records', (row) => formatCount(row.records), 'number', 'records'],
      ['Size', topicSize, 'number', 'bytes'],
      ['In', (row) => formatRate(row.traffic?.recordsInPerSecond), 'number', 'records_in'],
      ['Out', (row) => formatRate(row.traffic?.recordsOutPerSecond), 'number', 'records_out'],
    ],
    [
      plural(page.totalTopics, 'topic'),
      formatCount(page.totalPartitions),
      '',
      formatCount(total.records),
      topicSize(total),
      formatRate(total.traffic?.recordsInPerSecond),
      formatRate(total.traffic?.recordsOutPerSecond),
    ],
  );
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
  ];
}
