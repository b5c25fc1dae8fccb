// SPDX-License-Identifier: Apache-2.0
// Orders for queue groups, their jobs and their dead letters.

import { asError, call } from '../lib/api.js';
import { formatCount, num, partitionName, plural } from '../lib/format.js';
import { almadiaLine, curlLine } from '../lib/shell.js';
import { parseQuantity, parseWhole, parseWholes, TIME_UNITS } from '../lib/units.js';
import { errorText, letterName, placeOf } from '../queues/cells.js';
import { muted, notice } from '../ui/layout.js';
import { planTable } from './order.js';

/** @typedef {import('../queues/trouble.js').Queue} Queue */

/** @returns {Order} */
export const createQueue = () => ({
  title: 'Create a queue group',
  verb: 'Create queue',
  needs: ['GROUP_MANAGE'],
  fields: [
    { name: 'group', label: 'Name', placeholder: 'mail', required: true, size: 'half' },
    { name: 'topics', label: 'Topics', placeholder: 'jobs, urgent-jobs', required: true, size: 'half' },
    { name: 'from', label: 'Jobs', choices: Object.entries({ '': 'All records', end: 'Only new records' }), size: 'half' },
    { name: 'keyOrder', label: 'Key order', choices: Object.entries({ '': 'Off', on: 'One job of a key at a time' }), size: 'half' },
    { name: 'deadLetter', label: 'Dead-letter topic', placeholder: 'none', size: 'half' },
    { name: 'deliveries', label: 'Max deliveries', placeholder: 'default', size: 'narrow' },
    { name: 'lease', label: 'Lease', placeholder: '30s', size: 'narrow' },
  ],
  async plan({ group, topics: names, from, keyOrder, deadLetter, deliveries, lease }) {
    const topics = names.split(/[\s,]+/).filter(Boolean);
    const config = {
      keyOrder: Boolean(keyOrder),
      deadLetterTopic: deadLetter || undefined,
      maxDeliveries: deliveries ? parseWhole(deliveries) : undefined,
      leaseMs: lease ? Number(parseQuantity(lease, TIME_UNITS)) : undefined,
    };
    // The call has no dry run, so the plan checks the topics.
    for (const topic of [...topics, deadLetter].filter(Boolean)) await call('TopicService/GetTopic', { topic });
    return {
      effect: `Creates ${group}, which leases ${from ? 'new' : 'all'} records of ${topics.join(', ')} to workers.`,
      detail: !deadLetter && muted('Without a dead-letter topic, dead jobs are discarded.'),
      command: almadiaLine('queues create', [group], {
        topic: topics,
        from,
        'key-order': config.keyOrder,
        'dead-letter': deadLetter,
        'max-deliveries': config.maxDeliveries,
        lease,
      }),
      async run(goTo) {
        await call('QueueService/CreateQueueGroup', { group, topics, config, start: from ? { latest: {} } : undefined });
        goTo(['queues', group]);
        return `Created ${group}.`;
      },
    };
  },
});

/**
 * @param {string} group
 * @param {boolean} paused
 * @returns {Order}
 */
export function pauseQueues(group, paused) {
  const verb = paused ? 'Pause' : 'Resume';
  return {
    title: `${verb} ${group}`,
    verb,
    needs: ['GROUP_MANAGE', group],
    plan: () => ({
      effect: paused
        ? 'Stops all deliveries until the group is resumed. Workers keep their leases.'
        : 'Deliveries continue where they stopped.',
      command: almadiaLine(`queues ${verb.toLowerCase()}`, [group]),
      run: () => call('QueueService/UpdateQueueGroup', { group, config: { paused } }).then(() => `${verb}d ${group}.`),
    }),
  };
}

/**
 * @param {Partial<Values>} origin the group, and the first values of the fields
 * @returns {Order}
 */
export const redriveOffsets = ({ group, ...origin }) => ({
  title: `Redrive in ${group}`,
  verb: 'Redrive',
  needs: ['GROUP_MANAGE', group],
  fields: [
    { name: 'topic', label: 'Topic', initial: origin.topic, size: 'half', required: true },
    { name: 'partition', label: 'Partition', initial: origin.partition ?? '0', size: 'half', required: true },
    {
      name: 'offsets',
      label: 'Offsets',
      initial: origin.offset,
      required: true,
      help: 'Of finished jobs, such as 0,3.',
    },
  ],
  plan: (values) => planOffsets({ ...values, group }),
});

/**
 * @param {Partial<Values>} origin
 * @returns {Plan}
 */
function planOffsets({ group, topic, partition = '', offsets = '' }) {
  const request = { group, topic, partition: parseWhole(partition), offsets: parseWholes(offsets).map(String) };
  return {
    effect: `Delivers ${plural(request.offsets.length, 'record')} of ${partitionName(request)} again, only to this group.`,
    command: curlLine('QueueService/Redrive', JSON.stringify(request)),
    async run() {
      const { outcomes = [] } = await call('QueueService/Redrive', request);
      const { REDRIVE_OUTCOME_GONE: gone = [], REDRIVE_OUTCOME_LATER: later = [] } = Object.groupBy(
        request.offsets,
        (_, at) => outcomes[at],
      );
      const done = `${plural(outcomes.length - gone.length - later.length, 'record')} will be delivered.`;
      const refusals = [gone[0] && `Not in the topic: ${gone.join(', ')}.`, later[0] && `Try again later: ${later.join(', ')}.`];
      if (refusals.some(Boolean)) throw new Error([done, ...refusals].join(' '));
      return done;
    },
  };
}

/**
 * @param {Queue} queue
 * @param {Api.OpenJob} job
 * @param {Api.ChangeJobRequest} change
 * @param {string} done
 */
function jobChange({ group, topic }, { partition = 0, offset = '0' }, change, done) {
  const request = { group, topic, partition, offset, ...change };
  const verb = change.change === 'JOB_CHANGE_RELEASE' ? 'release' : 'reject';
  return {
    command: almadiaLine(`queues ${verb}`, [group, topic ?? '', placeOf(request)], { reason: change.reason }),
    run: () => call('QueueService/ChangeJob', request).then(() => done),
  };
}

/** @param {Api.OpenJob} job */
const stillRuns = ({ state }, consequence = '') =>
  state === 'JOB_STATE_LEASED' && notice('warn', `Its worker loses the lease, but is not stopped. ${consequence}`);

/**
 * @param {Queue} queue
 * @param {Api.OpenJob} job
 * @returns {Order}
 */
export const releaseJob = (queue, job) => ({
  title: `Release job ${placeOf(job)}`,
  verb: 'Release',
  needs: ['GROUP_MANAGE', queue.group],
  plan: () => ({
    effect: 'Ends its lease or its wait, so that the next worker gets it now.',
    detail: stillRuns(job, 'The job can run twice at the same time.'),
    ...jobChange(queue, job, { change: 'JOB_CHANGE_RELEASE' }, `Released job ${placeOf(job)}.`),
  }),
});

/**
 * @param {Queue} queue
 * @param {Api.OpenJob} job
 * @returns {Order}
 */
export const rejectJob = (queue, job) => ({
  title: job.deathTimeMs ? `Discard job ${placeOf(job)}` : `Make job ${placeOf(job)} dead`,
  verb: job.deathTimeMs ? 'Discard' : 'Make dead',
  needs: ['GROUP_MANAGE', queue.group],
  dangerous: true,
  fields: [{ name: 'reason', label: 'Reason', placeholder: 'who made it dead, and its last error' }],
  plan: ({ reason }) => ({
    effect: queue.config.deadLetterTopic
      ? `Copies the job to ${queue.config.deadLetterTopic}. It is not delivered again until you redrive it.`
      : 'Discards the job, because the group has no dead-letter topic.',
    detail: stillRuns(job),
    ...jobChange(queue, job, { change: 'JOB_CHANGE_REJECT', reason: reason || undefined }, `Job ${placeOf(job)} is dead.`),
  }),
});

/**
 * Fails if some stay, and says how far it came.
 * @param {Api.RedriveDeadLettersRequest} request
 */
async function runRedrive(request) {
  const sums = { redriven: 0, skipped: 0, left: 0, advice: '' };
  const done = () =>
    `${plural(sums.redriven, 'job')} will be delivered again.${sums.skipped ? ` Done before, or skipped: ${formatCount(sums.skipped)}.` : ''}`;
  let pageToken;
  do {
    /** @type {Api.RedriveDeadLettersResponse} */
    const page = await call('QueueService/RedriveDeadLetters', { ...request, pageToken }).catch((thrown) => {
      throw Object.assign(asError(thrown), sums.redriven > 0 && { message: `${asError(thrown).message} So far, ${done()}` });
    });
    sums.redriven += num(page.redriven);
    sums.skipped += num(page.skipped);
    sums.left += num(page.left);
    sums.advice = page.advice ?? sums.advice;
    pageToken = page.nextPageToken;
  } while (pageToken);
  if (sums.left > 0) throw new Error(`${done()} ${plural(sums.left, 'dead letter stays', 'dead letters stay')}. ${sums.advice}`);
  return done();
}

/**
 * @param {Api.RedriveDeadLettersRequest} request
 * @param {string} jobs
 * @returns {Plan}
 */
const planLetters = (request, jobs) => ({
  effect: `Delivers ${jobs} again, only to this group, with a new count of deliveries.`,
  command: almadiaLine('queues redrive', [request.group ?? '', ...(request.ids ?? []).map(letterName)], { 'skip-gone': request.skipGone }),
  run: () => runRedrive(request),
});

/**
 * @param {string} group
 * @param {Api.DeadLetter[]} [letters] without them, all
 * @param {number} [total] the number of all, if it is known
 * @returns {Order}
 */
export const redriveLetters = (group, letters, total) => ({
  title: `Redrive in ${group}`,
  verb: 'Redrive',
  needs: ['GROUP_MANAGE', group],
  fields: [
    {
      name: 'gone',
      label: 'If retention has removed the job',
      choices: Object.entries({ '': 'Keep its dead letter in the list', skip: 'Take its dead letter off the list' }),
    },
  ],
  plan({ gone }) {
    const skipGone = Boolean(gone) || undefined;
    if (!letters)
      return planLetters({ group, all: true, skipGone }, `the jobs of all dead letters${total ? ` (now ${formatCount(total)})` : ''}`);
    return {
      ...planLetters({ group, ids: letters.map(({ id = {} }) => id), skipGone }, plural(letters.length, 'job')),
      detail: planTable(letters, [
        ['Job', placeOf, 'short'],
        ['Reason', (letter) => errorText(letter.reason), 'wide'],
      ]),
    };
  },
});

/**
 * Redrives a record that has the headers of a dead letter.
 * @param {Values} origin from those headers
 * @param {Api.TopicPartition & {offset: string}} place of the record
 * @returns {Order}
 */
export const redriveRecord = ({ group, topic, partition, offset }, place) => ({
  title: `Redrive in ${group}`,
  verb: 'Redrive',
  needs: ['GROUP_MANAGE', group],
  async plan() {
    const { config } = (await call('QueueService/GetQueueGroup', { group })).group ?? {};
    // In another topic, the same place would name another dead letter.
    if (config?.deadLetterTopic === place.topic)
      return planLetters({ group, ids: [{ partition: place.partition, offset: place.offset }] }, `job ${partition}@${offset} of ${topic}`);
    return {
      ...planOffsets({ group, topic, partition, offsets: offset }),
      detail: muted('This is not the dead-letter topic of the group, so the group does not remember the redrive.'),
    };
  },
});
