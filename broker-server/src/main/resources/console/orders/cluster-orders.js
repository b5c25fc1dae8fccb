// SPDX-License-Identifier: Apache-2.0
// Orders that move leaders and replicas.

import { call } from '../lib/api.js';
import { formatBytes, formatDuration, num, partitionName, plural, sumOf } from '../lib/format.js';
import { almadiaLine } from '../lib/shell.js';
import { parseQuantity, parseWhole, parseWholes, SIZE_UNITS } from '../lib/units.js';
import { notice } from '../ui/layout.js';
import { planTable } from './order.js';

/** @type {Field} */
const THROTTLE = {
  name: 'throttle',
  label: 'Copy limit per broker and second',
  placeholder: "the broker's setting",
  help: 'Such as 50MiB.',
};

/**
 * @param {Api.OperationResponse} response
 * @param {GoTo} goTo
 */
function showOperation({ operation }, goTo) {
  if (!operation?.name) return 'Nothing had to be done.';
  goTo(operation.name.split('/'));
  return `Started ${operation.name}.`;
}

/** @param {Api.OperationResponse} response */
const blockerNotices = ({ operation }) => operation?.blockers?.slice(0, 3).map((blocker) => notice('warn', blocker.message));

/**
 * Plans an operation that copies replicas.
 * @param {(options: Api.RebalanceRequest) => Promise<Api.OperationResponse>} send
 * @param {{throttle: string, command: string, afterwards?: string}} order
 * @returns {Promise<Plan>}
 */
async function planMoves(send, { throttle, command, afterwards = '' }) {
  const throttleBytesPerSecond = throttle ? parseQuantity(throttle, SIZE_UNITS) : undefined;
  const response = await send({ throttleBytesPerSecond, validateOnly: true });
  const moves = (response.plan ?? []).toSorted((x, y) => num(y.bytes) - num(x.bytes));
  if (moves.length === 0 && !afterwards) return { effect: 'No replica has to move.', command };
  const bytes = formatBytes(sumOf(moves, (move) => move.bytes));
  const seconds = num(response.operation?.etaSeconds);
  return {
    effect: `Changes the replicas of ${plural(moves.length, 'partition')} and copies ${bytes}${seconds > 0 ? ` in about ${formatDuration(seconds * 1000)}` : ''}. ${afterwards}`,
    detail: [
      planTable(moves, [
        ['Partition', partitionName],
        ['From brokers', (move) => move.fromBrokerIds?.join(', ')],
        ['To brokers', (move) => move.brokerIds?.join(', ')],
        ['To copy', (move) => formatBytes(move.bytes), 'number'],
      ]),
      planTable(response.brokers ?? [], [
        ['Broker', (one) => String(one.brokerId)],
        ['Bytes before', (one) => formatBytes(one.before?.bytes), 'number'],
        ['Bytes after', (one) => formatBytes(one.after?.bytes), 'number'],
      ]),
      blockerNotices(response),
    ],
    command,
    run: async (goTo) => showOperation(await send({ throttleBytesPerSecond }), goTo),
  };
}

/**
 * @param {Api.Broker} broker
 * @returns {Order}
 */
export const drainBroker = ({ brokerId = 0, leaders }) => ({
  title: `Drain broker ${brokerId}`,
  verb: 'Drain',
  needs: ['CLUSTER_OPERATE'],
  plan: async () => ({
    effect: `Moves ${plural(leaders, 'leader')} off the broker and keeps leaders off, so that it can be stopped. It keeps its replicas.`,
    detail: blockerNotices(await call('ClusterService/DrainBroker', { brokerId, validateOnly: true })),
    command: almadiaLine('brokers drain', [brokerId]),
    run: async (goTo) => showOperation(await call('ClusterService/DrainBroker', { brokerId }), goTo),
  }),
});

/**
 * @param {Api.Broker} broker
 * @returns {Order}
 */
export const undrainBroker = ({ brokerId = 0 }) => ({
  title: `Undrain broker ${brokerId}`,
  verb: 'Undrain',
  needs: ['CLUSTER_OPERATE'],
  plan: () => ({
    effect: 'Lets the broker lead partitions again.',
    command: almadiaLine('brokers undrain', [brokerId]),
    run: () => call('ClusterService/UndrainBroker', { brokerId }).then(() => `Broker ${brokerId} may lead again.`),
  }),
});

/**
 * @param {Api.Broker} broker
 * @returns {Order}
 */
export const decommissionBroker = ({ brokerId = 0 }) => ({
  title: `Decommission broker ${brokerId}`,
  verb: 'Decommission',
  needs: ['CLUSTER_OPERATE'],
  dangerous: true,
  fields: [THROTTLE],
  confirmation: String(brokerId),
  plan: ({ throttle }) =>
    planMoves((options) => call('ClusterService/DecommissionBroker', { brokerId, ...options }), {
      throttle,
      command: almadiaLine('brokers decommission', [brokerId], { throttle }),
      afterwards: 'The broker is then removed from the cluster.',
    }),
});

/**
 * @param {Api.Broker} broker
 * @returns {Order}
 */
export const recommissionBroker = ({ brokerId = 0 }) => ({
  title: `Recommission broker ${brokerId}`,
  verb: 'Recommission',
  needs: ['CLUSTER_OPERATE'],
  plan: () => ({
    effect: 'Cancels the decommission. Replicas that have already moved do not move back.',
    command: almadiaLine('brokers recommission', [brokerId]),
    run: () => call('ClusterService/RecommissionBroker', { brokerId }).then(() => `Broker ${brokerId} stays in the cluster.`),
  }),
});

/** @returns {Order} */
export const rebalance = () => ({
  title: 'Rebalance replicas',
  verb: 'Rebalance',
  needs: ['CLUSTER_OPERATE'],
  fields: [THROTTLE],
  plan: ({ throttle }) =>
    planMoves((options) => call('ClusterService/Rebalance', options), {
      throttle,
      command: almadiaLine('cluster balance run', [], { throttle }),
    }),
});

/**
 * @param {Api.Partition} source
 * @returns {Order}
 */
export const moveReplicas = (source) => ({
  title: `Move ${partitionName(source)}`,
  verb: 'Move replicas',
  needs: ['CLUSTER_OPERATE'],
  fields: [
    { name: 'to', label: 'Brokers', initial: source.targetBrokerIds?.join(), required: true, help: 'The first is the preferred leader.' },
    THROTTLE,
  ],
  plan({ to, throttle }) {
    const move = { topic: source.topic, partition: source.partition, brokerIds: parseWholes(to), fromBrokerIds: source.targetBrokerIds };
    const command = almadiaLine('partitions move', [partitionName(source)], { to: move.brokerIds.join(), throttle });
    return planMoves((options) => call('ClusterService/MoveReplicas', { moves: [move], ...options }), { throttle, command });
  },
});

/**
 * @param {Api.Topic} topic
 * @returns {Order}
 */
export const changeReplication = ({ topic = '', replicationFactor }) => ({
  title: `Change the replicas of ${topic}`,
  verb: 'Apply',
  needs: ['CLUSTER_OPERATE'],
  fields: [{ name: 'factor', label: 'Replication factor', initial: String(replicationFactor), required: true }, THROTTLE],
  plan({ factor, throttle }) {
    const request = { topic, replicationFactor: parseWhole(factor) };
    const command = almadiaLine('topics alter', [topic], { 'replication-factor': request.replicationFactor, throttle });
    return planMoves((options) => call('ClusterService/ChangeReplicationFactor', { ...request, ...options }), { throttle, command });
  },
});

/**
 * @param {Api.Partition} source
 * @returns {Order}
 */
export function transferLeader(source) {
  const { topic, partition, leaderBrokerId, replicas = [] } = source;
  const followers = replicas
    .filter(({ role }) => role === 'REPLICA_ROLE_FOLLOWER')
    .map(({ brokerId }) => [String(brokerId), `Broker ${brokerId}`]);
  return {
    title: `Change the leader of ${partitionName(source)}`,
    verb: 'Change leader',
    needs: ['CLUSTER_OPERATE'],
    fields: [{ name: 'to', label: 'New leader', choices: [['', 'The best follower'], ...followers] }],
    plan({ to }) {
      if (!leaderBrokerId || followers.length === 0) return { effect: 'This needs a leader and at least one reachable follower.' };
      return {
        effect: `Broker ${leaderBrokerId} hands over to ${to ? `broker ${to}` : 'its best follower'}. Writes wait briefly, but none fails.`,
        command: almadiaLine('partitions transfer-leader', [partitionName(source)], { to }),
        async run() {
          const done = await call('ClusterService/TransferLeadership', { topic, partition, toBrokerId: Number(to) });
          return `Broker ${done.leaderBrokerId} leads ${partitionName(source)}.`;
        },
      };
    },
  };
}

/**
 * @param {Api.Operation} operation
 * @returns {Order}
 */
export const cancelOperation = ({ name = '', kind }) => ({
  title: `Cancel ${name}`,
  verb: 'Stop the operation',
  needs: ['CLUSTER_OPERATE'],
  dangerous: true,
  plan: () => ({
    effect: `Stops the ${kind}. Replicas that have not moved yet stay where they are.`,
    command: almadiaLine('operations cancel', [name]),
    run: () => call('ClusterService/CancelOperation', { name }).then(() => `Cancelled ${name}.`),
  }),
});
