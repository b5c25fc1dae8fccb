// SPDX-License-Identifier: Apache-2.0
// The state of each screen is in the address, behind '#', so links work below any path of a proxy.

import { shared } from './state.js';

/** @typedef {Record<string, string | number | undefined>} Params */

function parse() {
  const [, route = '', query = ''] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  const params = new URLSearchParams(query);
  try {
    return { segments: route.split('/').map(decodeURIComponent), params };
  } catch {
    return { segments: [route], params };
  }
}

export const address = shared(parse());
addEventListener('hashchange', () => address.set(parse()));

export const currentPath = () => hrefOf(parse().segments);

/** @param {string} name */
export const param = (name) => address.get().params.get(name) ?? '';

/**
 * @param {(string | number | undefined)[]} segments
 * @param {Params} params empty ones are left out
 */
export function hrefOf(segments, params = {}) {
  const pairs = Object.entries(params).map(([name, value]) => [name, String(value ?? '')]);
  const query = String(new URLSearchParams(pairs.filter(([, value]) => value))).replaceAll('%2F', '/');
  return `#/${segments.map((each) => encodeURIComponent(each ?? '')).join('/')}${query && `?${query}`}`;
}

/**
 * The current address with some parameters changed.
 * @param {Params} changes
 */
export function hrefWith(changes) {
  const { segments, params } = parse();
  return hrefOf(segments, { ...Object.fromEntries(params), ...changes });
}

/**
 * Changes parameters without adding to the browser's history.
 * @param {Params} changes
 */
export function setParams(changes) {
  history.replaceState(null, '', hrefWith(changes));
  address.set(parse());
}

/**
 * The screen of a resource such as topics/orders/partitions/3, if it has one.
 * @param {string} resource
 */
export function resourceHref(resource) {
  const [kind, name, tab, ...rest] = resource.split('/');
  // A group's name may contain slashes.
  if (resource.startsWith('groups/')) return hrefOf([kind, resource.slice('groups/'.length)]);
  if (tab === 'queues') return hrefOf([tab, rest.join('/')], { topic: name });
  if (!name) return undefined;
  // Names with a leading dot are the brokers' own topics.
  if (kind === 'topics' && !name.startsWith('.')) return hrefOf(tab ? [kind, name, 'partitions'] : [kind, name]);
  return ['brokers', 'operations'].includes(kind) ? hrefOf([kind, name]) : undefined;
}
