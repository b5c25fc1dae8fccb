// SPDX-License-Identifier: Apache-2.0
// The list of queue groups, and one group with its figures and tabs.

import { call } from '../lib/api.js';
import { revealInvisible } from '../lib/bytes.js';
import { a, div, nav, small, span, strong } from '../lib/dom.js';
import { formatAmount, formatCount, formatDuration, formatTime, num } from '../lib/format.js';
import { may } from '../lib/login.js';
import { useQuery } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { orderButton } from '../orders/order.js';
import { createQueue, pauseQueues, redriveOffsets } from '../orders/queue-orders.js';
import { DeadLettersTab, noDeadLetterTopic } from '../queues/dead-letters-tab.js';
import { JobsTab } from '../queues/jobs-tab.js';
import { deadLetterCount, queueHref, queueTable, useQueues } from '../queues/queue-list.js';
import { examined, queuesOf, troublesOf } from '../queues/trouble.js';
import { commandBox } from '../ui/controls.js';
import { badge, card, emptyState, facts, figures, inRow, linkTo, muted, notice, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, paged, pager } from '../ui/table.js';
import { h } from '../vendor/preact.js';

/** The broker sends this in place of a dead-letter topic that the caller may not describe. */
const HIDDEN_TOPIC = '(hidden)';

/** @param {Api.QueueConfig} config */
function deadLetterSetting({ deadLetterTopic: topic, followsSubscriptions }) {
  if (!topic) return followsSubscriptions ? 'kept in the queue, unless they are rejected' : 'discarded';
  return topic === HIDDEN_TOPIC ? 'kept in a topic that you may not see' : linkTo('topics', topic);
}

import { missingRole } from './account.js';

/** @typedef {import('../queues/trouble.js').Queue} Queue */

export function QueuesScreen() {
  const query = useQueues({ pageToken: param('page'), pageSize: PAGE_SIZE });
  return [
    pageHead({ title: 'Queue groups' }, orderButton('Create queue', createQueue, 'primary')),
    panel(
      whenLoaded(query, ({ queues }) =>
        queues.length > 0
          ? queueTable(queues)
          : emptyState(
              'No queue groups',
              'A queue group leases single records to workers.',
              commandBox(almadiaLine('queues create', ['my-group'], { topic: 'TOPIC' })),
            ),
      ),
      pager(query.data?.nextPageToken),
    ),
  ];
}

/** @param {Queue} queue */
const advices = (queue) =>
  troublesOf(queue).map((trouble) => {
    const href = queueHref(queue, trouble);
    const link = trouble.params && href !== location.hash && a({ class: 'button small', href }, 'Show these jobs');
    return trouble.advice && notice(trouble.tone, span(strong({ class: 'sentence' }, `${trouble.label}:`), ' ', trouble.advice), link);
  });

/** @param {Queue} queue */
function queueFigures(queue) {
  const { stats = {}, rates, config } = queue;
  /** @param {keyof Api.QueueRates} name */
  const rate = (name) => (rates ? formatAmount(60 * num(rates[name])) : '–');
  const letters = config.deadLetterTopic || stats.kept ? 'not redriven' : `${formatCount(stats.discarded)} discarded`;
  return figures([
    ['Backlog', formatCount(stats.backlog), queue.unavailablePartitions ? 'or more' : `${formatCount(queue.ready)} ready`],
    ['Oldest', stats.backlog ? formatDuration(stats.oldestAgeMs) : '–', 'unfinished job'],
    ['Workers', formatCount(queue.workerCount), `${formatCount(stats.leased)} leased`],
    ['Dead letters', deadLetterCount(queue), stats.dead ? `${formatCount(stats.dead)} to come` : letters],
    ['Added', rate('appended'), 'per minute'],
    ['Delivered', rate('delivered'), ['per minute', small(`${formatCount(stats.deliveries)} in all`)]],
    ['Accepted', rate('accepted'), ['per minute', small(`${formatCount(stats.accepted)} in all`)]],
    [
      'Failed',
      rate('failed'),
      ['per minute', small(`${formatCount(num(stats.deadLettered) + num(stats.discarded) + num(stats.kept))} died`)],
    ],
  ]);
}

/** @param {Queue} queue */
const workersTab = ({ group, topic = '', workers = [], workerCount }) =>
  panel(
    workers.length > 0
      ? dataTable(
          workers,
          [
            ['Worker', ({ name }) => (name ? revealInvisible(name) : muted('all without a name'))],
            ['Leased', (row) => formatCount(row.leased), 'number'],
            ['Last seen', (row) => (row.lastSeenMs ? formatTime(row.lastSeenMs) : '–'), 'number'],
          ],
          num(workerCount) > workers.length ? [`and ${formatCount(num(workerCount) - workers.length)} more`] : undefined,
        )
      : emptyState(
          'No workers',
          'None holds a job, or has asked within a minute.',
          commandBox(`${almadiaLine('queues work', [group, topic])} -- ./job.sh`),
        ),
  );

/** @param {Queue} queue */
function partitionsTab({ group, topic, partitions = [] }) {
  /** @param {Api.QueuePartition} row */
  const nameCell = ({ partition = 0, oldestOffset, stats, failure }) =>
    inRow(
      a({ href: hrefOf(['topics', topic], { partition, from: 'offset', offset: oldestOffset }) }, `${topic}/${partition}`),
      failure && badge(failure.reason, 'bad'),
      stats?.openLimitAdvice && badge('open limit', 'warn'),
      stats?.deadLetterAdvice && badge('dead letters stuck', 'bad'),
      stats?.lost && badge(`${formatCount(stats.lost)} lost, last at ${formatTime(stats.lastLossTimeMs)}`, 'bad'),
    );
  /**
   * @param {string} title
   * @param {'backlog' | 'leased' | 'waiting' | 'dead' | 'oldestAgeMs'} field
   * @returns {Column<Api.QueuePartition>}
   */
  const column = (title, field, format = formatCount) => [title, (row) => (row.failure ? '–' : format(row.stats?.[field])), 'number'];
  return card(
    { title: 'Partitions', action: orderButton('Redrive by offset', () => redriveOffsets({ group, topic }), 'small') },
    paged('partitions', partitions, (rows) =>
      dataTable(rows, [
        ['Records from the oldest job', nameCell, 'wide'],
        column('Backlog ≤', 'backlog'),
        column('Leased', 'leased'),
        column('Waiting', 'waiting'),
        column('Dead, not yet copied', 'dead'),
        column('Oldest', 'oldestAgeMs', formatDuration),
      ]),
    ),
  );
}

/** @param {Api.QueueConfig} config */
const configFacts = (config) =>
  facts({
    Lease: formatDuration(config.leaseMs),
    'Max deliveries': config.maxDeliveries || 'unlimited',
    'Back-off': `${formatDuration(config.backoffMinMs)} to ${formatDuration(config.backoffMaxMs)}`,
    'Dead letters': deadLetterSetting(config),
    'Max open': formatCount(config.maxOpen),
    'Key order': config.keyOrder ? 'on' : 'off',
    Scheduled: config.scheduled ? 'on' : 'off',
  });

/** @param {Queue} queue */
function jobsTab(queue) {
  if (!queue.topic) return panel(emptyState('No topics', 'The group has no topic that you may see.'));
  return may('TOPIC_READ', queue.topic) ? h(JobsTab, { queue }) : missingRole('You may not see these jobs', 'TOPIC_READ', queue.topic);
}

/** @param {Queue[]} queues */
function deadLettersTab(queues) {
  const topic = queues[0].config.deadLetterTopic;
  if (!topic) return queues[0].config.followsSubscriptions ? h(DeadLettersTab, { queues }) : noDeadLetterTopic(queues);
  if (topic === HIDDEN_TOPIC)
    return missingRole('You may not read the dead-letter topic, or see its name', 'TOPIC_READ', 'DEAD_LETTER_TOPIC');
  return may('TOPIC_READ', topic) ? h(DeadLettersTab, { queues }) : missingRole('You may not read these dead letters', 'TOPIC_READ', topic);
}

/** @type {{id: string, title: string, draw: (queue: Queue, all: Queue[]) => Child}[]} */
const TABS = [
  { id: '', title: 'Jobs', draw: jobsTab },
  { id: 'dead-letters', title: 'Dead letters', draw: (_, all) => deadLettersTab(all) },
  { id: 'workers', title: 'Workers', draw: workersTab },
  { id: 'partitions', title: 'Partitions', draw: partitionsTab },
  { id: 'settings', title: 'Settings', draw: ({ config }) => panel(div({ class: 'padded' }, configFacts(config))) },
];

/** @param {{name: string, tab?: string}} props */
export function QueueScreen({ name, tab }) {
  const query = useQuery(
    async (signal) => examined(queuesOf([(await call('QueueService/GetQueueGroup', { group: name }, signal)).group ?? {}]), signal),
    [name],
  );
  const queue = query.data?.find(({ topic }) => topic === param('topic')) ?? query.data?.[0];
  const paused = queue?.config.paused;
  const current = TABS.find(({ id }) => id === tab) ?? TABS[0];
  return [
    pageHead(
      {
        title: name,
        parent: 'Queues',
        status: paused && badge('paused', 'warn'),
        about: queue?.topic && ['Jobs from ', linkTo('topics', queue.topic)],
      },
      queue && orderButton(paused ? 'Resume' : 'Pause', () => pauseQueues(name, !paused)),
    ),
    whenLoaded(query, (queues) => {
      const shown = queue ?? queues[0];
      return [
        queues.length > 1 && card({ title: 'Topics of this group' }, queueTable(queues, shown)),
        advices(shown),
        div({ class: 'queue-figures' }, queueFigures(shown)),
        nav(
          { class: 'tabs', 'aria-label': 'Queue' },
          TABS.map(({ id, title }) => a({ href: queueHref(shown, { tab: id }), 'aria-current': id === current.id && 'page' }, title)),
        ),
        current.draw(shown, queues),
      ];
    }),
  ];
}
