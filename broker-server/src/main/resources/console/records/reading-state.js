// SPDX-License-Identifier: Apache-2.0
// Runs a reader, and tells how far it has come. The list and the export share this.

import { progress, span } from '../lib/dom.js';
import { formatCount, plural } from '../lib/format.js';
import { useTask } from '../lib/query.js';
import { useState } from '../vendor/hooks.js';
import { ROWS_MAX } from './reader.js';

/** @typedef {import('./reader.js').RecordReader} RecordReader */

const REDRAW_MS = 200;

/**
 * @param {RecordReader} reader
 * @param {number} round a change starts it again
 */
export function useReading(reader, paused = false, round = 0) {
  const [, setDrawn] = useState('');
  useTask(
    async (signal) => {
      const redrawIfChanged = () => {
        reader.flush();
        setDrawn(
          [
            reader.state,
            reader.matched,
            reader.search.records,
            reader.scanned,
            reader.skipped,
            reader.removed,
            reader.unavailable,
            reader.error,
          ].join(),
        );
      };
      const timer = setInterval(redrawIfChanged, REDRAW_MS);
      if (!paused) await reader.run(signal);
      clearInterval(timer);
      redrawIfChanged();
    },
    [paused, round],
  );
}

/** @param {RecordReader} reader */
export function readingProgress({ filtered, hasBegun, search, matched, scanned, remaining, skipped, undecoded, live }) {
  // The filter may yet be refused, and "0 matches" would be believed.
  if (filtered && !hasBegun) return null;
  // Brokers count the records that they pass over only in a search.
  const searched = search.records > 0 ? plural(search.records, 'record') : plural(scanned, 'offset');
  const notDecoded = undecoded + search.undecodedRecords;
  const parts = [
    filtered ? `${plural(matched, 'match', 'matches')} in ${searched}` : `${plural(matched, 'record')} read`,
    live && matched > ROWS_MAX && `newest ${formatCount(ROWS_MAX)} kept`,
    skipped > 0 && `up to ${formatCount(skipped)} skipped to keep up`,
    notDecoded > 0 && `${formatCount(notDecoded)} not decoded`,
    remaining > 0 && `up to ${formatCount(remaining)} not read yet`,
  ];
  return [
    span({ class: 'muted counts' }, parts.filter(Boolean).join(' · ')),
    remaining > 0 && progress({ value: scanned, max: scanned + remaining, 'aria-label': 'Progress' }),
  ];
}
