// SPDX-License-Identifier: Apache-2.0
// The latest value of a key in a compacted topic.

import { call } from '../lib/api.js';
import { toBase64 } from '../lib/bytes.js';
import { a, code, div } from '../lib/dom.js';
import { num } from '../lib/format.js';
import { useQuery } from '../lib/query.js';
import { hrefWith, param } from '../lib/router.js';
import { ParamField } from '../ui/controls.js';
import { inRow, muted } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { h } from '../vendor/preact.js';
import { drawPreview, previewOf } from './rows.js';

/** @param {{topic: string, text: string}} props */
function LatestValue({ topic, text }) {
  const query = useQuery((signal) => call('ConsumerService/GetLatest', { topic, key: toBase64(text) }, signal), [topic, text]);
  return whenLoaded(query, ({ partition, offset, record }) => {
    const id = `${num(partition)}/${num(offset)}`;
    return record
      ? inRow(code(drawPreview(previewOf(record.value))), a({ href: hrefWith({ record: id }) }, `Record ${id}`))
      : muted('This key has no value.');
  });
}

/** @param {{topic: string}} props */
export const KeyLookup = ({ topic }) =>
  div(
    { class: 'stack' },
    div(
      { class: 'fields filters' },
      h(ParamField, { name: 'latest', label: 'Latest value of a key', placeholder: 'The whole key', size: 'half' }),
    ),
    param('latest') && div({ class: 'card padded', role: 'status' }, h(LatestValue, { topic, text: param('latest') })),
  );
