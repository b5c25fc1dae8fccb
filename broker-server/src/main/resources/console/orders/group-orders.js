// SPDX-License-Identifier: Apache-2.0
// Orders for consumer groups.

import { call } from '../lib/api.js';
import { formatCount, formatDuration, fromTimeInput, partitionName, plural, sumOf, toTimeInput, upToRecords } from '../lib/format.js';
import { almadiaLine } from '../lib/shell.js';
import { parseQuantity, parseWhole, parseWholes, TIME_UNITS } from '../lib/units.js';
import { planTable } from './order.js';

/**
 * @param {Values} values
 * @returns {[Api.ResetOffsetsRequest, Record<string, string>]} the target for the API and for the command
 */
function resetTarget({ to, time, amount, like }) {
  if (to === 'start' || to === 'end') return [{ position: to === 'start' ? { earliest: {} } : { latest: {} } }, { to }];
  if (to === 'time') return [{ position: { timestampMs: String(Date.parse(fromTimeInput(time))) } }, { to: `@${fromTimeInput(time)}` }];
  if (to === 'like') return [{ fromGroup: like }, { like }];
  const number = String(parseWhole(amount));
  return to === 'shift' ? [{ shift: number }, { shift: number }] : [{ position: { offset: number } }, { to: number }];
}

/**
 * @param {string} group
 * @param {string[]} topics
 * @returns {Order}
 */
export function resetOffsets(group, topics) {
  return {
    title: `Reset the offsets of ${group}`,
    verb: 'Reset offsets',
    needs: ['GROUP_MANAGE', group],
    dangerous: true,
    fields: [
      {
        name: 'to',
        label: 'Reset to',
        size: 'half',
        choices: Object.entries({
          start: 'The beginning',
          end: 'The end',
          time: 'A time',
          offset: 'An offset',
          shift: 'A distance from now',
          like: "Another group's offsets",
        }),
      },
      { name: 'time', label: 'Time', type: 'time', initial: toTimeInput(Date.now() - 3_600_000), ...onlyFor('time') },
      { name: 'amount', label: 'Offset', ...onlyFor('offset') },
      { name: 'amount', label: 'Offsets', placeholder: '-100 goes back', ...onlyFor('shift') },
      { name: 'like', label: 'Group', ...onlyFor('like') },
      { name: 'topic', label: 'Topic', size: 'half', choices: [['', 'All topics'], ...topics.map((name) => [name, name])] },
      { name: 'partitions', label: 'Partitions', placeholder: 'all, or such as 0,3', size: 'half', when: ({ topic }) => topic !== '' },
    ],
    async plan(values) {
      const [target, options] = resetTarget(values);
      const request = {
        group,
        topics: values.topic ? [values.topic] : [],
        partitions: values.topic ? parseWholes(values.partitions) : [],
        ...target,
      };
      const { changes = [] } = await call('GroupService/ResetOffsets', { ...request, validateOnly: true });
      // With an id, a second attempt after a lost response does not shift twice.
      const requestId = crypto.getRandomValues(new Uint32Array(4)).join('-');
      const replayed = upToRecords(sumOf(changes, (change) => change.replayedRecords));
      const skipped = sumOf(changes, (change) => change.skippedRecords);
      return {
        effect: `The group reads ${replayed} again and skips ${upToRecords(skipped)}.`,
        stakes: { records: skipped },
        detail: changeTable(changes),
        command: almadiaLine('groups seek', [group, ...request.topics], { ...options, partition: request.partitions.join() }),
        run: () => call('GroupService/ResetOffsets', { ...request, requestId }).then(() => `Reset the offsets of ${group}.`),
      };
    },
  };
}

/**
 * @param {string} target
 * @returns {Partial<Field>}
 */
const onlyFor = (target) => ({ size: 'half', required: true, when: ({ to }) => to === target });

/** @param {Api.OffsetChange[]} changes */
const changeTable = (changes) =>
  planTable(changes, [
    ['Partition', (change) => partitionName(change.source)],
    ['From', (change) => (change.fromOffset ? formatCount(change.fromOffset) : 'none'), 'number'],
    ['To', (change) => formatCount(change.toOffset), 'number'],
    ['Read again', (change) => formatCount(change.replayedRecords), 'number'],
    ['Skipped', (change) => formatCount(change.skippedRecords), 'number'],
  ]);

/**
 * @param {string} group
 * @returns {Order}
 */
export const pauseGroup = (group) => ({
  title: `Pause ${group}`,
  verb: 'Pause',
  needs: ['GROUP_MANAGE', group],
  fields: [{ name: 'time', label: 'Duration', placeholder: 'until resumed', help: 'Such as 30s, 10m or 2h.' }],
  plan({ time }) {
    const durationMs = time ? parseQuantity(time, TIME_UNITS) : '0';
    const limited = durationMs !== '0';
    return {
      effect: `Stops all deliveries ${limited ? `for ${formatDuration(durationMs)}` : 'until the group is resumed'}. Members keep their partitions.`,
      command: almadiaLine('groups pause', [group], { for: limited && time }),
      run: () => call('GroupService/PauseGroup', { group, durationMs }).then(() => `Paused ${group}.`),
    };
  },
});

/**
 * @param {string} group
 * @returns {Order}
 */
export const resumeGroup = (group) => ({
  title: `Resume ${group}`,
  verb: 'Resume',
  needs: ['GROUP_MANAGE', group],
  plan: () => ({
    effect: 'Deliveries continue where they stopped.',
    command: almadiaLine('groups resume', [group]),
    run: () => call('GroupService/ResumeGroup', { group }).then(() => `Resumed ${group}.`),
  }),
});

/**
 * @param {string} group
 * @param {Api.GroupMember} member
 * @returns {Order}
 */
export const removeMember = (group, { memberId = '', memberName, partitions }) => ({
  title: `Remove ${memberName ?? memberId}`,
  verb: 'Remove member',
  needs: ['GROUP_MANAGE', group],
  dangerous: true,
  plan: () => ({
    effect: `Stops this consumer and reassigns its ${plural(partitions, 'partition')}. Uncommitted records are delivered again.`,
    command: almadiaLine('groups kick', [group, memberId]),
    run: () => call('GroupService/RemoveMember', { group, memberId }).then(() => 'Removed the member.'),
  }),
});

/**
 * @param {Api.Group} group
 * @returns {Order}
 */
export const deleteGroup = ({ group = '', members = [] }) => ({
  title: `Delete ${group}`,
  verb: 'Delete group',
  needs: ['GROUP_MANAGE', group],
  dangerous: true,
  plan() {
    if (members.length > 0)
      return { effect: `The group still has ${plural(members.length, 'member')}. Only a group without members can be deleted.` };
    return {
      effect: 'Deletes the group and its committed offsets. The records stay.',
      command: almadiaLine('groups delete', [group]),
      async run(goTo) {
        await call('GroupService/DeleteGroup', { group });
        goTo(['groups']);
        return `Deleted ${group}.`;
      },
    };
  },
});
