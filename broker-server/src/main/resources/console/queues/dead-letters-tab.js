// SPDX-License-Identifier: Apache-2.0
// The dead letters of a queue group that were not redriven.

import { call } from '../lib/api.js';
import { code, div, header, input, label, p, small } from '../lib/dom.js';
import { formatCount, formatTime, plural, sumOf } from '../lib/format.js';
import { POLL_MS, useQuery } from '../lib/query.js';
import { param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { orderButton } from '../orders/order.js';
import { redriveLetters } from '../orders/queue-orders.js';
import { drawPreview, notDecoded } from '../records/rows.js';
import { keyField, SearchTotals, searchFields, searchInAddress, unlessEmpty } from '../records/search.js';
import { commandBox } from '../ui/controls.js';
import { emptyState, inRow, notice, panel } from '../ui/layout.js';
import { errorNotice, whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, pager } from '../ui/table.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { errorText, letterName, manageNote, placeOf, recordLink } from './cells.js';
import { fetchPreviews, letterPreviews } from './letter-previews.js';

/** @typedef {import('./trouble.js').Queue} Queue */

/** A search counts against quotas, so it is repeated seldom. A redrive repeats it at once. */
const SEARCH_POLL_MS = 60_000;

/** @param {Api.DeadLetter} letter */
const idOf = ({ id }) => letterName(id);

/**
 * Loads one page. The broker's pages of a search can be empty, so a search goes on until its page is full or the letters end.
 * @param {Api.ListDeadLettersRequest} request
 * @param {(records: number) => void} onProgress
 * @param {AbortSignal} signal
 */
async function loadPage(request, onProgress, signal) {
  /** @type {Api.DeadLetter[]} */
  const letters = [];
  const search = new SearchTotals();
  let { pageToken } = request;
  do {
    const page = await call('QueueService/ListDeadLetters', { ...request, pageToken, pageSize: PAGE_SIZE - letters.length }, signal);
    letters.push(...(page.deadLetters ?? []));
    search.add(page.search);
    onProgress(search.records);
    pageToken = page.nextPageToken;
  } while (request.filter && pageToken && letters.length < PAGE_SIZE);
  return { letters, nextPageToken: pageToken, omissions: search.omissions('Search the dead-letter topic to choose their format.') };
}

/** @param {import('./letter-previews.js').Excerpt} excerpt */
const drawExcerpt = ({ preview, isStartCut }) => [isStartCut && '…', drawPreview(preview, param('search'))];

/**
 * @param {Api.DeadLetter} letter
 * @param {ReturnType<ReturnType<typeof letterPreviews>['get']>} shown
 */
const jobCell = (letter, shown) => [
  shown && !letter.id?.topic && div(code(notDecoded(shown.error), drawExcerpt(shown.value))),
  small(recordLink(letter.topic, letter, `${letter.topic}/${placeOf(letter)}`), shown && letter.key && [' · key ', drawExcerpt(shown.key)]),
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
  const request = { group: queues[0].group, pageToken: param('page'), filter: unlessEmpty(searchInAddress()) };
  return [
    div({ class: 'fields filters', role: 'search' }, searchFields('Text in key, value, headers or reason'), keyField()),
    h(LetterPage, { key: JSON.stringify(request), queues, request }),
  ];
}

/** @param {{queues: Queue[], request: Api.ListDeadLettersRequest}} props */
function LetterPage({ queues, request }) {
  const [{ group, config }] = queues;
  const { filter } = request;
  const [searched, setSearched] = useState(0);
  const query = useQuery((signal) => loadPage(request, setSearched, signal), [], filter ? SEARCH_POLL_MS : POLL_MS);
  const [ticked, setTicked] = useState(/** @type {string[]} */ ([]));
  const { letters = [], nextPageToken, omissions = [] } = query.data ?? {};
  const fetched = useQuery((signal) => fetchPreviews(config.deadLetterTopic, letters, signal), letters.map(idOf), 0);
  const previews = fetched.data ?? new Map([...letterPreviews(letters), ...(fetched.previous ?? [])]);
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
    ['Job', (row) => jobCell(row, previews.get(idOf(row))), 'wide'],
    ['Reason', (row) => errorText(row.reason), 'wide'],
    ['Deliveries', (row) => formatCount(row.deliveryCount), 'number'],
    ['Died', (row) => formatTime(row.appendTimeMs), 'number'],
    ['Actions', (row) => orderButton('Redrive', () => redriveLetters(group, [row]), 'small'), 'actions'],
  ];
  if (searched > 0 && !query.data && !query.error)
    return panel(p({ class: 'loading', role: 'status' }, `Searching… ${plural(searched, 'dead letter')} so far`));
  const matches = `${plural(letters.length, 'match', 'matches')}${paged ? ' of this page' : ''}`;
  return panel(
    omissions.length > 0 && notice('warn', omissions.join(' ')),
    letters.length > 0 && [
      header(
        { class: 'row' },
        label({ class: 'row' }, checkbox(letters), 'Select this page'),
        inRow(
          selected.length > 0 && orderButton(`Redrive ${selected.length} selected`, () => redriveLetters(group, selected), 'small primary'),
          // Beside a search, "Redrive all" would seem to mean its matches.
          filter
            ? orderButton(`Redrive ${matches}`, () => redriveLetters(group, letters), 'small')
            : orderButton('Redrive all', () => redriveLetters(group, undefined, total), 'small'),
        ),
      ),
      manageNote(group, 'redrive'),
      fetched.error && !query.error && errorNotice(fetched.error),
    ],
    whenLoaded(query, () => {
      if (letters.length > 0) return dataTable(letters, columns, undefined, idOf);
      if (filter) return emptyState(paged ? 'No further matches' : 'No matching dead letters', 'Clear the search to see all dead letters.');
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
