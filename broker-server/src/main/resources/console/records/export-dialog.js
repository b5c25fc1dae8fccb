// SPDX-License-Identifier: Apache-2.0
// Exports the matches. It reads them again, because the list keeps only some rows, and only their first bytes.

import { div, p } from '../lib/dom.js';
import { formatInstant, plural, zoneName } from '../lib/format.js';
import { actionButton, download, segmented } from '../ui/controls.js';
import { inRow, notice, stack } from '../ui/layout.js';
import { errorNotice } from '../ui/problems.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { ExportFile } from './export-file.js';
import { RecordReader } from './reader.js';
import { readingProgress, useReading } from './reading-state.js';

/** @param {{selection: RecordSelection, topic: Api.Topic, format: string}} props */
function Export({ selection, topic, format }) {
  const [file] = useState(() => new ExportFile(format, selection.columns, topic));
  const [reader] = useState(() => new RecordReader({ ...selection, start: selection.start ?? { earliest: {} } }, file));
  useReading(reader);
  const { state, matched, omissions, error } = reader;
  const isWhole = state === 'done' && reader.removed === 0;
  const save = () => download(file.lines, `${selection.topic}${isWhole ? '' : '-partial'}.${format}`);
  return [
    inRow(readingProgress(reader)),
    error && errorNotice(error),
    state === 'full' &&
      notice('warn', 'The file is full at about 100 MB, and lacks the other matches. Narrow the filters, or use “almadia consume”.'),
    omissions.length > 0 ? notice('warn', omissions.join(' ')) : isWhole && notice('good', 'The file has all matches.'),
    div(
      { class: 'row end' },
      isWhole
        ? actionButton(`Download ${plural(matched, 'record')}`, save, 'primary')
        : matched > 0 && actionButton('Download a partial file', save),
    ),
  ];
}

/** @param {Api.Filter} filter */
function rangeSentence({ fromTimeMs, toTimeMs } = {}) {
  /** @param {string} ms */
  const time = (ms) => formatInstant(ms).replace(/\.000$/, '');
  const ends = [fromTimeMs && `at or after ${time(fromTimeMs)}`, toTimeMs && `before ${time(toTimeMs)}`].filter(Boolean);
  return ends.length > 0 && p(`It keeps the records whose timestamps are ${ends.join(' and ')} (${zoneName()}).`);
}

/** @param {{selection: RecordSelection, topic: Api.Topic}} props */
export function ExportDialog({ selection, topic }) {
  const [format, setFormat] = useState('csv');
  return stack(
    p(`The export reads from ${selection.start ? 'the chosen start' : 'the beginning'} to the current end, with the filters of the list.`),
    rangeSentence(selection.filter),
    segmented('Format', { csv: 'CSV', jsonl: 'JSON lines' }, format, setFormat),
    h(Export, { key: format, selection, topic, format }),
  );
}
