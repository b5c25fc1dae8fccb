// SPDX-License-Identifier: Apache-2.0
// The table of queues, which the overview, a topic and the list of queue groups share.

import { call } from '../lib/api.js';
import { a, small, strong } from '../lib/dom.js';
import { formatCount, formatDuration, perMinute } from '../lib/format.js';
import { may } from '../lib/login.js';
import { useQuery } from '../lib/query.js';
import { hrefOf } from '../lib/router.js';
import { badge, inRow, linkTo } from '../ui/layout.js';
import { dataTable } from '../ui/table.js';
import { examined, queuesOf, troublesOf } from './trouble.js';

/** @typedef {import('./trouble.js').Queue} Queue */

/**
 * @param {Api.ListQueueGroupsRequest} request
 * @param {number} [everyMs]
 */
export const useQueues = (request, everyMs) =>
  useQuery(
    async (signal) => {
      if (!may('GROUP_DESCRIBE')) return { queues: [] };
      const { groups = [], nextPageToken } = await call('QueueService/ListQueueGroups', { ...request, withStats: true }, signal);
      const queues = queuesOf(groups).filter(({ topic }) => !request.topic || topic === request.topic);
      return { queues: await examined(queues, signal), nextPageToken };
    },
    [request],
    everyMs,
  );

/**
 * @param {Queue} queue
 * @param {{tab?: string, params?: Values}} place
 */
export const queueHref = ({ group, topic }, { tab, params } = {}) => hrefOf(['queues', group, tab].filter(Boolean), { topic, ...params });

/** @param {Queue} queue */
export function deadLetterCount({ config, deadLetters }) {
  if (!config.deadLetterTopic && !config.followsSubscriptions) return '–';
  return deadLetters === undefined ? 'unknown' : formatCount(deadLetters);
}

/**
 * Each badge leads to the jobs that it is about.
 * @param {Queue} queue
 */
function stateCell(queue) {
  const troubles = troublesOf(queue).map((each) => a({ class: `badge ${each.tone}`, href: queueHref(queue, each) }, each.label));
  if (queue.config.paused) return inRow(badge('paused', 'warn'), troubles);
  return inRow(troubles.length > 0 ? troubles : queue.stats?.backlog ? badge('working', 'good') : badge('idle'));
}

/**
 * @param {Queue[]} queues
 * @param {Queue} [shown] on the screen of one group: the queue that it shows
 */
export const queueTable = (queues, shown) =>
  dataTable(queues, [
    shown
      ? ['Topic', (row) => (row === shown ? strong(row.topic) : a({ href: queueHref(row) }, row.topic))]
      : ['Group', (row) => [a({ href: queueHref(row) }, row.group), row.topic && small('on ', linkTo('topics', row.topic))]],
    ['State', stateCell, 'wide'],
    ['Backlog ≤', ({ stats }) => formatCount(stats?.backlog), 'number'],
    ['Oldest', ({ stats }) => (stats?.backlog ? formatDuration(stats.oldestAgeMs) : '–'), 'number'],
    ['Workers', (row) => formatCount(row.workerCount), 'number'],
    ['Accepted', ({ rates }) => (rates ? perMinute(rates.accepted) : '–'), 'number'],
    ['Failed', ({ rates }) => (rates ? perMinute(rates.failed) : '–'), 'number'],
    ['Dead letters', deadLetterCount, 'number'],
  ]);
