// SPDX-License-Identifier: Apache-2.0
// The list of records. It draws only the visible rows, and holds still while someone scrolls or selects.

import { div, span } from '../lib/dom.js';
import { formatBytes, formatTime, plural } from '../lib/format.js';
import { param, setParams } from '../lib/router.js';
import { actionButton, applyDrafts } from '../ui/controls.js';
import { useLayoutEffect, useRef, useState } from '../vendor/hooks.js';
import { ROWS_MAX } from './reader.js';
import { drawPreview, notDecoded, rowId } from './rows.js';

const NARROW = matchMedia('(max-width: 760px)');
/** @type {Record<string, number | undefined>} */
const KEY_STEPS = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: 10, PageUp: -10, End: ROWS_MAX, Home: -ROWS_MAX };

/**
 * A filter that was applied afterwards would close the record again.
 * @param {string} id
 */
export function openRecord(id) {
  applyDrafts();
  setParams({ record: id });
}

const showsTimestamp = () => param('clock') === 'timestamp';

/** @param {Row} row */
function timeCell({ timeMs, timestampMs }) {
  if (!showsTimestamp()) return formatTime(timeMs, true);
  return timestampMs ? formatTime(timestampMs, true) : span({ class: 'tag' }, 'none');
}

/**
 * Chosen fields take the place of the value, unless it has none of them.
 * @param {Row} row
 */
const valueCell = ({ fields, value, error }) =>
  fields.some(Boolean)
    ? span(
        { class: 'value split' },
        fields.map((field) => span(field ? drawPreview(field, param('search')) : span({ class: 'tag' }, 'absent'))),
      )
    : span({ class: 'value' }, notDecoded(error), drawPreview(value, param('search'), true));

/** @param {Row} row */
const cells = (row) => [
  span({ class: 'time' }, timeCell(row)),
  span({ class: 'offset' }, rowId(row)),
  span({ class: 'key' }, drawPreview(row.key, param('search'))),
  valueCell(row),
  span({ class: 'size' }, row.value && formatBytes(row.size)),
];

/** @param {FieldPath[]} columns */
const columnTitles = (columns) =>
  div(
    { class: 'record titles', 'aria-hidden': true },
    span({ class: 'time' }, showsTimestamp() ? 'Timestamp' : 'Appended'),
    span({ class: 'offset' }, 'Partition/offset'),
    span({ class: 'key' }, 'Key'),
    span({ class: 'value split' }, columns.length > 0 ? columns.map(({ title }) => span({ title }, title)) : 'Value'),
    span({ class: 'size' }, 'Size'),
  );

/**
 * Scrolls just enough to show a row.
 * @param {Element} list
 * @param {number} top
 * @param {number} height
 */
function reveal(list, top, height) {
  list.scrollTop = Math.max(top + height - list.clientHeight, Math.min(list.scrollTop, top));
}

/**
 * Freezes the rows of a live reader on request, until the list is back at its top with no record open.
 * @param {import('./reader.js').RecordReader} reader
 * @param {boolean} inUse
 */
function useHeldRows(reader, inUse) {
  const [held, setHeld] = useState(/** @type {{rows: Row[], matched: number} | undefined} */ (undefined));
  const shown = held ?? { rows: reader.rows, matched: reader.matched };
  const release = () => setHeld(undefined);
  useLayoutEffect(() => {
    if (!inUse) release();
  }, [inUse]);
  return { rows: shown.rows, unseen: reader.matched - shown.matched, hold: () => setHeld(reader.live ? shown : undefined), release };
}

/** @param {{reader: import('./reader.js').RecordReader, columns: FieldPath[]}} props */
export function RecordList({ reader, columns }) {
  const [scrollTop, setScrollTop] = useState(0);
  const ref = useRef(/** @type {HTMLDivElement | null} */ (null));
  const selectedId = param('record');
  const { rows, unseen, hold, release } = useHeldRows(reader, scrollTop > 0 || selectedId !== '');
  const height = NARROW.matches ? 52 : 32;
  const first = Math.max(0, Math.floor(scrollTop / height) - 2);
  const drawn = rows.slice(first, first + Math.ceil(innerHeight / height));

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const step = KEY_STEPS[event.key];
    if (!step || !ref.current) return;
    event.preventDefault();
    hold();
    const index = Math.max(0, Math.min(rows.length - 1, rows.findIndex((row) => rowId(row) === selectedId) + step));
    reveal(ref.current, index * height, height);
    openRecord(rowId(rows[index]));
  }

  function onScroll() {
    if (ref.current?.scrollTop) hold();
    setScrollTop(ref.current?.scrollTop ?? 0);
  }

  function showNewest() {
    ref.current?.scrollTo(0, 0);
    release();
  }

  const active = drawn.some((row) => rowId(row) === selectedId) ? `record-${selectedId}` : undefined;
  const handlers = { onKeyDown, onScroll, onPointerDown: hold };
  return div(
    { class: 'record-list' },
    columnTitles(columns),
    unseen > 0 && actionButton(`Show ${plural(unseen, 'new record')}`, showNewest, 'primary small unseen'),
    div(
      { ref, role: 'listbox', tabIndex: 0, 'aria-label': 'Records', 'aria-activedescendant': active, ...handlers },
      div(
        { style: { height: `${rows.length * height}px`, paddingTop: `${first * height}px`, '--row-height': `${height}px` } },
        drawn.map((row, i) => rowOption(row, first + i, rows.length)),
      ),
    ),
  );
}

/**
 * @param {Row} row
 * @param {number} index
 * @param {number} count
 */
function rowOption(row, index, count) {
  const id = rowId(row);
  const state = { 'aria-selected': id === param('record'), 'aria-posinset': index + 1, 'aria-setsize': count };
  return div({ id: `record-${id}`, class: 'record', role: 'option', onClick: () => openRecord(id), ...state }, cells(row));
}
