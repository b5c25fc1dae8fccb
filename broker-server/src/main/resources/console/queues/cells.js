// SPDX-License-Identifier: Apache-2.0
// What the tables of jobs and of dead letters share.

import { revealInvisible } from '../lib/bytes.js';
import { a, code, details, p, summary } from '../lib/dom.js';
import { num } from '../lib/format.js';
import { may, roleFor } from '../lib/login.js';
import { hrefOf } from '../lib/router.js';
import { muted } from '../ui/layout.js';

const SHOWN_CHARS = 140;

/**
 * A job or dead letter as the command names it.
 * @param {{partition?: number, offset?: string}} [place]
 */
export const placeOf = (place) => `${num(place?.partition)}@${num(place?.offset)}`;

/**
 * A dead letter as the command names it. Only the kept job of a share group has a topic.
 * @param {Api.DeadLetterId} [id]
 */
export const letterName = (id) => (id?.topic ? `${id.topic}/` : '') + placeOf(id);

/**
 * @param {string | undefined} topic
 * @param {{partition?: number, offset?: string}} place
 */
export const recordLink = (topic, { partition = 0, offset = '0' }, text = placeOf({ partition, offset })) =>
  a({ href: hrefOf(['topics', topic], { partition, from: 'offset', offset, record: `${partition}/${offset}` }) }, text);

/**
 * A worker's own words. The rest of a long text unfolds.
 * @param {string | undefined} text
 */
export function errorText(text) {
  if (!text) return muted('–');
  const chars = [...revealInvisible(text)];
  const cut = Math.min(SHOWN_CHARS, chars.includes('\n') ? chars.indexOf('\n') : Infinity);
  const [start, rest] = [chars.slice(0, cut), chars.slice(cut)].map((part) => code({ class: 'error-text' }, part.join('').trim()));
  return chars.length > cut ? details(summary(start, '…'), rest) : start;
}

/**
 * Says why the buttons are disabled.
 * @param {string} group
 * @param {string} action
 */
export const manageNote = (group, action) =>
  !may('GROUP_MANAGE', group) && p({ class: 'muted note' }, `To ${action}, you need the ${roleFor('GROUP_MANAGE')} role on this group.`);
