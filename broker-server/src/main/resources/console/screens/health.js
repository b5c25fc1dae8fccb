// SPDX-License-Identifier: Apache-2.0
// The health of the cluster, as the brokers judge it.

import { div, h2, span } from '../lib/dom.js';
import { plural } from '../lib/format.js';
import { clusterHealth, disconnected, serverInfo } from '../lib/session.js';
import { icon } from '../ui/icons.js';
import { badge, inRow, muted, panel } from '../ui/layout.js';
import { findingList, findingTone, whenLoaded } from '../ui/problems.js';
import { isInMinority } from './connectivity.js';

/** Everything that needs attention, most severe first. An unreachable broker leads the warnings, because it usually causes them. */
export function currentProblems() {
  const { findings = [], warnings = [], advisories = [] } = clusterHealth.get().data ?? {};
  /** @param {Api.Finding} finding */
  const rank = (finding) => (findingTone(finding) === 'bad' ? 0 : finding.code === 'BROKER_UNREACHABLE' ? 1 : 2);
  return [...findings, ...warnings, ...advisories].sort((x, y) => rank(x) - rank(y));
}

/** Two brokers run, and one cannot reach the other. The cluster can still count as healthy. */
const hasCutLink = () => currentProblems().some(({ code }) => code === 'BROKER_LINK_DOWN');

export function healthBadge() {
  const { data, error } = clusterHealth.get();
  const kinds = new Set(currentProblems().map((finding) => finding.code)).size;
  if (disconnected.get()) return badge('Disconnected', 'bad');
  if (isInMinority()) return badge('Cut off', 'bad');
  if (!data) return error ? badge('Health unknown', 'warn') : badge('Connecting');
  if (data.healthy && hasCutLink()) return badge('Network cut', 'warn');
  if (data.healthy) return inRow(badge('Healthy', 'good'), kinds > 0 && badge(plural(kinds, 'warning'), 'warn'));
  return badge(plural(kinds, 'finding'), verdict(data)[0]);
}

/**
 * @param {Api.GetClusterHealthResponse} health
 * @returns {[Tone, string, string]}
 */
function verdict({ healthy, findings = [] }) {
  if (isInMinority())
    return [
      'bad',
      `The cluster is down, or broker ${serverInfo.get().brokerId} is isolated`,
      'It reaches no majority. If a network partition is the cause, the brokers on the other side may still serve clients.',
    ];
  if (healthy && !hasCutLink()) return ['good', 'The cluster is healthy', 'Every partition has a leader and all its replicas.'];
  const has = (code = '') => findings.some((finding) => finding.code === code);
  if (has('METADATA_NO_LEADER'))
    return [
      'bad',
      'The cluster is down',
      'Too few brokers can be reached. Partitions without a majority take no writes and serve no reads.',
    ];
  if (has('NO_LEADER')) return ['bad', 'Some partitions are down', 'They take no writes and serve no reads.'];
  if (findings.some((finding) => findingTone(finding) === 'bad'))
    return ['bad', 'The cluster needs attention now', 'Some requests fail, or data is at risk.'];
  if (hasCutLink())
    return ['warn', 'The cluster works, but the network between some brokers is cut', 'Both ends of each cut link are running.'];
  return ['warn', 'The cluster works, with less safety or speed', 'Producers and consumers are still served.'];
}

/** @param {number} troubledQueues */
export const healthCard = (troubledQueues) =>
  !disconnected.get() &&
  panel(
    whenLoaded(clusterHealth.get(), (health) => {
      const [tone, title, meaning] = verdict(health);
      const butQueues = tone === 'good' && troubledQueues > 0 && `, but ${plural(troubledQueues, 'queue needs', 'queues need')} attention`;
      const listed = [...currentProblems(), ...(health.notes ?? [])];
      return [
        div(
          { class: 'verdict' },
          span({ class: `symbol ${butQueues ? 'warn' : tone}` }, icon(tone === 'good' && !butQueues ? 'check' : 'warning')),
          div(h2(title, butQueues), muted(meaning)),
        ),
        listed.length > 0 && findingList(listed),
      ];
    }),
  );

/**
 * The findings about a resource and its parts.
 * @param {string} resource
 */
export function findingsOf(resource) {
  const problems = currentProblems().filter((finding) => `${finding.resource}/`.startsWith(`${resource}/`));
  return problems.length > 0 && panel(findingList(problems));
}
