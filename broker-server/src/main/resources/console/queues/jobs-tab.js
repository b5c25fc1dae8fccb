// SPDX-License-Identifier: Apache-2.0
// The open jobs of a queue.

import { revealInvisible } from '../lib/bytes.js';
import { a, header, small } from '../lib/dom.js';
import { enumWords, formatCount, formatDuration, formatTime, num, plural } from '../lib/format.js';
import { useCall } from '../lib/query.js';
import { hrefOf, param } from '../lib/router.js';
import { orderButton } from '../orders/order.js';
import { rejectJob, releaseJob } from '../orders/queue-orders.js';
import { ParamField } from '../ui/controls.js';
import { badge, emptyState, inRow, muted, notice, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, pager } from '../ui/table.js';
import { h } from '../vendor/preact.js';
import { errorText, manageNote, placeOf, recordLink } from './cells.js';

/** @typedef {import('./trouble.js').Queue} Queue */

const FILTERS = {
  '': 'All unfinished jobs',
  failed: 'Jobs that have failed',
  JOB_STATE_READY: 'Ready for a worker',
  JOB_STATE_LEASED: 'Leased',
  JOB_STATE_DELAYED: 'Delayed',
  JOB_STATE_BEHIND_KEY: 'Behind their key',
  JOB_STATE_IN_TRANSACTION: 'In a transaction',
  JOB_STATE_DEAD: 'Dead, and not copied',
};
/** @type {Record<string, Tone>} */
const TONES = { leased: 'accent', 'in transaction': 'accent', delayed: 'warn', dead: 'bad' };

/** @param {Api.OpenJob} job */
function nextAttempt({ state, nextAttemptMs }) {
  if (state === 'JOB_STATE_READY') return 'now';
  if (!nextAttemptMs) return muted('–');
  const wait = `in ${formatDuration(Math.max(0, num(nextAttemptMs) - Date.now()))}`;
  return [wait, small(state === 'JOB_STATE_LEASED' ? 'unless renewed' : formatTime(nextAttemptMs))];
}

/** @param {Api.OpenJob} job */
const holderCell = ({ state, holder, leaseTimeMs }) => [
  holder ? revealInvisible(holder) : muted(state === 'JOB_STATE_LEASED' ? 'unknown' : '–'),
  leaseTimeMs && small(`for ${formatDuration(Math.max(0, Date.now() - num(leaseTimeMs)))}`),
];

/**
 * @param {Queue} queue
 * @param {Api.OpenJob} job
 */
const actions = (queue, job) =>
  inRow(
    ['JOB_STATE_LEASED', 'JOB_STATE_DELAYED'].includes(job.state ?? '') && orderButton('Release', () => releaseJob(queue, job), 'small'),
    !['JOB_STATE_DEAD', 'JOB_STATE_IN_TRANSACTION'].includes(job.state ?? '') &&
      orderButton('Make dead', () => rejectJob(queue, job), 'small risky'),
    job.deathTimeMs && orderButton('Discard', () => rejectJob(queue, job), 'small risky'),
  );

/**
 * @param {Queue} queue
 * @param {Api.OpenJob[]} jobs
 */
function jobTable(queue, jobs) {
  const limit = queue.config.maxDeliveries ? ` of ${queue.config.maxDeliveries}` : '';
  /** @type {Column<Api.OpenJob>[]} */
  const columns = [
    ['Job', (job) => recordLink(queue.topic, job), 'short'],
    ['State', ({ state }) => badge(enumWords(state), TONES[enumWords(state)]), 'short'],
    ['Deliveries', (job) => formatCount(job.deliveryCount) + limit, 'short'],
    ['Next attempt', nextAttempt, 'short'],
    ['Holder', holderCell, 'wide'],
    ['Last error', (job) => errorText(job.lastError), 'wide'],
    ['Actions', (job) => actions(queue, job), 'actions'],
  ];
  return dataTable(jobs, columns, undefined, placeOf);
}

/**
 * @param {Queue} queue
 * @param {Api.ListJobsResponse} page
 */
function noJobs({ topic, stats, unavailablePartitions }, { nextPageToken }) {
  if (nextPageToken || param('page')) return emptyState('No jobs on this page', 'Other pages may have some.');
  const untouched = num(stats?.backlog) - num(stats?.leased) - num(stats?.waiting) - num(stats?.dead);
  if (untouched > 0 && ['', 'JOB_STATE_READY'].includes(param('show')))
    return emptyState(
      `${plural(untouched, 'job of this queue waits', 'jobs of this queue wait')} for a worker`,
      'Jobs are listed here once a worker has asked for them. Until then, they are records of the topic.',
      a({ class: 'button', href: hrefOf(['topics', topic], { partition: param('partition') }) }, 'Show the records'),
    );
  if (param('show') || param('partition')) return emptyState('No job matches', 'Finished jobs and dead letters are not in this list.');
  return stats?.backlog || unavailablePartitions
    ? emptyState('No jobs are listed', 'The tab Partitions shows the backlog.')
    : emptyState('No unfinished jobs', 'All jobs are finished.');
}

/** @param {{queue: Queue}} props */
export function JobsTab({ queue }) {
  const { group, topic, partitions = [] } = queue;
  const show = Object.hasOwn(FILTERS, param('show')) ? param('show') : '';
  const query = useCall('QueueService/ListJobs', {
    group,
    topic,
    partition: param('partition') ? Number(param('partition')) : undefined,
    state: show.startsWith('JOB') ? /** @type {Api.JobState} */ (show) : undefined,
    onlyFailed: show === 'failed',
    pageSize: PAGE_SIZE,
    pageToken: param('page'),
  });
  const numbers = partitions.map(({ partition = 0 }) => [String(partition), `Partition ${partition}`]);
  const missing = query.data?.unavailablePartitions;
  return panel(
    header(
      inRow(
        h(ParamField, { name: 'show', label: 'Show', choices: Object.entries(FILTERS), size: 'bare' }),
        numbers.length > 1 &&
          h(ParamField, { name: 'partition', label: 'Partition', choices: [['', 'All partitions'], ...numbers], size: 'bare' }),
      ),
    ),
    missing && notice('warn', `The jobs of ${plural(missing.length, 'partition')} are missing: ${missing.slice(0, 20).join(', ')}`),
    manageNote(group, 'release a job or make it dead'),
    whenLoaded(query, (page) => (page.jobs ? jobTable(queue, page.jobs) : noJobs(queue, page))),
    pager(query.data?.nextPageToken),
  );
}
