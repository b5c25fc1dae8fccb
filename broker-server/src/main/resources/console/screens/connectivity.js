// SPDX-License-Identifier: Apache-2.0
// Which brokers the page and its broker can reach. A broker cannot tell a stopped peer from one behind a network partition,
// so the texts name both, and link to the consoles on the other side.

import { a, span, strong } from '../lib/dom.js';
import { security } from '../lib/login.js';
import { disconnected, knownBrokers, serverInfo } from '../lib/session.js';
import { inRow, notice } from '../ui/layout.js';

const LINKS_MAX = 4;

export const silentBrokers = () => knownBrokers().filter(({ reachable }) => !reachable);

/** Whether the page's broker reaches no majority of the metadata voters. */
export function isInMinority() {
  const voters = knownBrokers().filter(({ metadataVoter }) => metadataVoter);
  return voters.length > 0 && 2 * voters.filter(({ reachable }) => reachable).length <= voters.length;
}

/**
 * @param {Tone} tone
 * @param {string} title
 * @param {string} meaning
 * @param {Api.Broker[]} others
 */
function noticeWithLinks(tone, title, meaning, others) {
  const scheme = security.get()?.tls ? 'https' : 'http';
  const links = others
    .filter(({ brokerId, httpEndpoint }) => httpEndpoint && brokerId !== serverInfo.get().brokerId)
    .map(({ brokerId, httpEndpoint }) =>
      a({ class: 'button small', href: `${scheme}://${httpEndpoint}/${location.hash}` }, `Open on broker ${brokerId}`),
    );
  return notice(tone, span(strong(title), ' ', meaning), inRow(links.slice(0, LINKS_MAX)));
}

/** @param {boolean} isAboutBrokers other screens get a banner only if their data may be wrong */
export function connectivityBanner(isAboutBrokers) {
  const { brokerId } = serverInfo.get();
  const own = brokerId ? `Broker ${brokerId}` : 'The broker';
  if (disconnected.get())
    return noticeWithLinks('bad', `${own} does not answer.`, 'This page shows old data until it reconnects.', knownBrokers());
  const silent = silentBrokers();
  const names = `${silent.length === 1 ? 'broker' : 'brokers'} ${new Intl.ListFormat('en').format(silent.map((each) => String(each.brokerId)))}`;
  if (isInMinority())
    return noticeWithLinks(
      'bad',
      `${own} is cut off from ${names}.`,
      'The network is cut, or those brokers are stopped. This page may be out of date.',
      silent,
    );
  const advice = 'The cause is a network partition or a stopped broker. If the console opens there, it is the network.';
  return isAboutBrokers && silent.length > 0 && noticeWithLinks('warn', `${own} cannot reach ${names}.`, advice, silent);
}
