// SPDX-License-Identifier: Apache-2.0
// The dead letters of a queue group that were not redriven.

import { code, div, header, input, label, small } from '../lib/dom.js';
import { formatCount, formatTime, plural, sumOf } from '../lib/format.js';
import { useCall, useQuery } from '../lib/query.js';
import { param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { orderButton } from '../orders/order.js';
import { redriveLetters } from '../orders/queue-orders.js';
import { drawPreview, notDecoded, previewOf } from '../records/rows.js';
import { fetchRecord, hasPrefix, isBinary, readable } from '../records/schema-decoder.js';
import { commandBox } from '../ui/controls.js';
import { emptyState, inRow, panel } from '../ui/layout.js';
import { errorNotice, whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, pager } from '../ui/table.js';
import { useState } from '../vendor/hooks.js';
import { errorText, letterName, manageNote, placeOf, recordLink } from './cells.js';

/** @typedef {import('./trouble.js').Queue} Queue */

const PREVIEW_BYTES = 60;

/** @param {Api.DeadLetter} letter */
const idOf = ({ id }) => letterName(id);

/**
 * The list has only the first bytes of each letter, and no headers. After one without a schema, only those with a prefix are fetched.
 * @param {string | undefined} topic
 * @param {Api.DeadLetter[]} letters
 * @param {AbortSignal} signal
 */
async function decodeLetters(topic, letters, signal) {
  /** @type {Record<string, Api.DecodedRecord | undefined>} */
  const decoded = {};
  let isSchemaless = false;
  for (const letter of letters) {
    if (![letter.key, letter.value].some(isSchemaless ? hasPrefix : isBinary)) continue;
    const { json } = await fetchRecord({ topic }, letter.id ?? {}, signal);
    isSchemaless ||= !(json.key ?? json.value);
    // The page keeps only what it shows.
    for (const data of Object.values(json)) data.json &&= data.json.slice(0, 2 * PREVIEW_BYTES);
    decoded[idOf(letter)] = json;
  }
  return decoded;
}

/**
 * @param {Api.DeadLetter} letter
 * @param {Api.DecodedRecord} json
 */
const jobCell = (letter, { key, value } = {}) => [
  !letter.id?.topic &&
    div(code(notDecoded(value?.error ?? key?.error), drawPreview(previewOf(readable(letter.value, value), PREVIEW_BYTES)))),
  small(
    recordLink(letter.topic, letter, `${letter.topic}/${placeOf(letter)}`),
    letter.key && [' · key ', drawPreview(previewOf(readable(letter.key, key), PREVIEW_BYTES))],
  ),
];

/** @param {Queue[]} queues of one group */
export const noDeadLetterTopic = (queues) =>
  panel(
    emptyState(
      'This group has no dead-letter topic',
      `It has discarded ${plural(
        sumOf(queues, ({ stats }) => stats?.discarded),
        'dead job',
      )}. To keep dead jobs with their reasons, create a topic and set it:`,
      commandBox(almadiaLine('queues alter', [queues[0].group], { 'dead-letter': 'TOPIC' })),
    ),
  );

/** @param {{queues: Queue[]}} props the queues of one group */
export function DeadLettersTab({ queues }) {
  const [{ group, config }] = queues;
  const query = useCall('QueueService/ListDeadLetters', { group, pageSize: PAGE_SIZE, pageToken: param('page') });
  const [ticked, setTicked] = useState(/** @type {string[]} */ ([]));
  const { deadLetters: letters = [], nextPageToken } = query.data ?? {};
  const decoded = useQuery((signal) => decodeLetters(config.deadLetterTopic, letters, signal), letters.map(idOf), 0);
  const selected = letters.filter((letter) => ticked.includes(idOf(letter)));
  const paged = Boolean(nextPageToken || param('page'));
  const total = queues.every(({ deadLetters }) => deadLetters) ? sumOf(queues, ({ deadLetters }) => deadLetters) : undefined;
  /**
   * @param {Api.DeadLetter[]} some
   * @param {string} [name]
   */
  const checkbox = (some, name) => {
    const checked = some.every((letter) => selected.includes(letter));
    const others = selected.filter((letter) => !some.includes(letter));
    return input({
      type: 'checkbox',
      'aria-label': name,
      checked,
      onChange: () => setTicked([...others, ...(checked ? [] : some)].map(idOf)),
    });
  };
  /** @type {Column<Api.DeadLetter>[]} */
  const columns = [
    [
      'Dead letter',
      (row) => inRow(checkbox([row], `Select ${idOf(row)}`), recordLink(row.id?.topic ?? config.deadLetterTopic, row.id ?? {})),
      'short',
    ],
    ['Job', (row) => jobCell(row, (decoded.data ?? decoded.previous)?.[idOf(row)]), 'wide'],
    ['Reason', (row) => errorText(row.reason), 'wide'],
    ['Deliveries', (row) => formatCount(row.deliveryCount), 'number'],
    ['Died', (row) => formatTime(row.appendTimeMs), 'number'],
    ['Actions', (row) => orderButton('Redrive', () => redriveLetters(group, [row]), 'small'), 'actions'],
  ];
  return panel(
    letters.length > 0 && [
      header(
        { class: 'row' },
        label({ class: 'row' }, checkbox(letters), 'Select this page'),
        inRow(
          selected.length > 0 && orderButton(`Redrive ${selected.length} selected`, () => redriveLetters(group, selected), 'small primary'),
          orderButton('Redrive all', () => redriveLetters(group, undefined, total), 'small'),
        ),
      ),
      manageNote(group, 'redrive'),
      decoded.error && !query.error && errorNotice(decoded.error),
    ],
    whenLoaded(query, () => {
      if (letters.length > 0) return dataTable(letters, columns, undefined, idOf);
      return paged
        ? emptyState('No dead letters on this page', 'Other pages may have some.')
        : emptyState(
            'No dead letters',
            `A job appears here when ${config.deadLetterTopic ? 'it is rejected, or ' : ''}its final attempt fails.`,
          );
    }),
    pager(nextPageToken),
  );
}
