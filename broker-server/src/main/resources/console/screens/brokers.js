// SPDX-License-Identifier: Apache-2.0
// The list of brokers, and one broker.

import { call } from '../lib/api.js';
import { a, div, small } from '../lib/dom.js';
import { enumWords, formatBytes, formatCount, formatDuration, formatRate, num, plural, sumOf } from '../lib/format.js';
import { addSample, trafficSample, useHistory } from '../lib/history.js';
import { useCall, useQuery } from '../lib/query.js';
import { hrefOf } from '../lib/router.js';
import { decommissionBroker, drainBroker, rebalance, recommissionBroker, undrainBroker } from '../orders/cluster-orders.js';
import { orderButton } from '../orders/order.js';
import { Chart, latencyChart, trafficChart } from '../ui/chart.js';
import { badge, figures, inRow, linkTo, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, sorted } from '../ui/table.js';
import { h } from '../vendor/preact.js';
import { findingsOf } from './health.js';

/** @param {Api.Broker} broker */
function brokerBadge({ reachable, state, leaders }) {
  if (state === 'BROKER_STATE_ACTIVE') return reachable ? badge('active', 'good') : badge('unreachable', 'bad');
  return inRow(
    !reachable && badge('unreachable', 'bad'),
    badge(state === 'BROKER_STATE_DRAINING' && !leaders ? 'drained' : enumWords(state), 'warn'),
  );
}

/** @param {Api.Broker} broker */
function brokerActions(broker, size = '') {
  if (broker.state === 'BROKER_STATE_DECOMMISSIONING') return inRow(orderButton('Recommission', () => recommissionBroker(broker), size));
  return inRow(
    broker.state === 'BROKER_STATE_DRAINING'
      ? orderButton('Undrain', () => undrainBroker(broker), size)
      : orderButton('Drain', () => drainBroker(broker), size),
    orderButton('Decommission', () => decommissionBroker(broker), size),
  );
}

/**
 * The last known leader of a partition may be a broker that has stopped since.
 * @param {Api.Broker} broker
 */
const leaderCount = ({ reachable, leaders }) => (reachable ? formatCount(leaders) : '–');

/** @param {Api.Broker} broker */
const diskUse = ({ diskBytes, freeBytes }) => (diskBytes ? `${Math.round(100 - (100 * num(freeBytes)) / num(diskBytes))}%` : '–');

/** @param {Api.Broker} broker */
const diskOutlook = ({ diskBytes, freeBytes, diskFullInSeconds }) =>
  diskFullInSeconds ? `full in ${formatDuration(num(diskFullInSeconds) * 1000)}` : diskBytes && `${formatBytes(freeBytes)} free`;

/** @param {Api.Broker} broker */
const clockOffset = ({ reachable, clockOffsetMs }) =>
  reachable ? `${num(clockOffsetMs) > 0 ? '+' : ''}${formatCount(clockOffsetMs)} ms` : '–';

/** @param {Api.Broker} broker */
const kafkaAddresses = ({ kafkaEndpoint, kafkaListeners }) =>
  kafkaListeners?.length
    ? kafkaListeners.map(({ name, endpoint }) => `Kafka ${name} ${endpoint}`)
    : [kafkaEndpoint && `Kafka ${kafkaEndpoint}`];

/** @param {Api.Broker} broker */
const whereabouts = (broker) =>
  [broker.endpoint, ...kafkaAddresses(broker), broker.zone && `zone ${broker.zone}`].filter(Boolean).join(' · ');

/** @satisfies {Record<string, (broker: Api.Broker) => number | undefined>} */
const ORDERS = {
  leaders: (broker) => (broker.reachable ? broker.leaders : 0),
  replicas: (broker) => broker.replicas,
  in: (broker) => broker.traffic?.recordsInPerSecond,
  disk: (broker) => 1 - num(broker.freeBytes) / num(broker.diskBytes) || 0,
};

export function BrokersScreen() {
  return [
    pageHead(
      { title: 'Brokers', about: 'Drain a broker before you stop it. Decommission it to remove it for good.' },
      orderButton('Rebalance', rebalance),
    ),
    findingsOf('brokers'),
    panel(
      whenLoaded(useCall('ClusterService/ListBrokers', {}), ({ brokers = [] }) =>
        dataTable(
          sorted(brokers, ORDERS),
          [
            ['Broker', (row) => [linkTo('brokers', row.brokerId, `Broker ${row.brokerId}`), small(whereabouts(row))], undefined, 'name'],
            ['State', brokerBadge],
            ['Leaders', leaderCount, 'number', 'leaders'],
            ['Replicas', (row) => formatCount(row.replicas), 'number', 'replicas'],
            ['In', (row) => (row.reachable ? formatRate(row.traffic?.recordsInPerSecond) : '–'), 'number', 'in'],
            ['Disk', (row) => [diskUse(row), small(diskOutlook(row))], 'number', 'disk'],
            ['Clock', clockOffset, 'number'],
            ['Actions', (row) => brokerActions(row, 'small'), 'actions'],
          ],
          [
            plural(brokers.length, 'broker'),
            '',
            formatCount(sumOf(brokers, ORDERS.leaders)),
            formatCount(sumOf(brokers, ORDERS.replicas)),
            formatRate(sumOf(brokers, ORDERS.in)),
          ],
        ),
      ),
    ),
  ];
}

/**
 * @param {number} brokerId
 * @param {AbortSignal} signal
 */
async function loadBroker(brokerId, signal) {
  const broker = (await call('ClusterService/ListBrokers', {}, signal)).brokers?.find((each) => each.brokerId === brokerId);
  if (!broker) throw new Error(`The cluster has no broker ${brokerId}.`);
  if (broker.diskBytes)
    addSample(
      { brokerId },
      { ...trafficSample([broker.traffic]), produce_p99_ms: num(broker.produceP99Ms), disk_free_bytes: num(broker.freeBytes) },
    );
  return broker;
}

/** @param {{brokerId: number}} props */
export function BrokerScreen({ brokerId }) {
  const query = useQuery((signal) => loadBroker(brokerId, signal), [brokerId]);
  const series = useHistory({ brokerId });
  const { data } = query;
  return [
    pageHead(
      {
        title: `Broker ${brokerId}`,
        parent: 'Brokers',
        status: data && brokerBadge(data),
        about: data && `${whereabouts(data)} · version ${data.version ?? 'unknown'}`,
      },
      data && [a({ class: 'button', href: hrefOf(['settings'], { broker: brokerId }) }, 'Settings'), brokerActions(data)],
    ),
    findingsOf(`brokers/${brokerId}`),
    whenLoaded(query, (broker) => [
      figures([
        ['Leaders', leaderCount(broker), `preferred for ${formatCount(broker.preferredLeaders)}`],
        ['Replicas', formatCount(broker.replicas), broker.reachable && `${formatBytes(broker.logBytes)} of logs`],
        ['Disk used', diskUse(broker), diskOutlook(broker)],
        ['Clock', clockOffset(broker), 'against the median'],
      ]),
      div(
        { class: 'columns' },
        trafficChart(series, 'Records'),
        trafficChart(series, 'Bytes'),
        latencyChart(series),
        h(Chart, { title: 'Disk', lines: { free: series('disk_free_bytes') }, format: formatBytes }),
      ),
    ]),
  ];
}
