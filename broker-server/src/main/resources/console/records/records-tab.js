// SPDX-License-Identifier: Apache-2.0
// The records of a topic: filters, the state of the read, the list and the open record.

import { asError, BASE_URL } from '../lib/api.js';
import { toBase64 } from '../lib/bytes.js';
import { a, div, header } from '../lib/dom.js';
import { formatCount } from '../lib/format.js';
import { security } from '../lib/login.js';
import { hrefWith, param, setParams } from '../lib/router.js';
import { disconnected } from '../lib/session.js';
import { almadiaLine, curlTo, serverEndpoint } from '../lib/shell.js';
import { parsePairs, parseWhole, parseWholes } from '../lib/units.js';
import { orderButton } from '../orders/order.js';
import { produceRecord } from '../orders/record-orders.js';
import { isCompacted, isMirrored } from '../orders/topic-config.js';
import { actionButton, applyDrafts, commandBox, ParamField, segmented } from '../ui/controls.js';
import { badge, emptyState, inRow, notice } from '../ui/layout.js';
import { openDialog } from '../ui/overlays.js';
import { errorNotice } from '../ui/problems.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { ExportDialog } from './export-dialog.js';
import { parseColumns } from './fields.js';
import { SHOWN_AS } from './formats.js';
import { KeyLookup } from './key-lookup.js';
import { RecordReader, ROWS_MAX } from './reader.js';
import { readingProgress, useReading } from './reading-state.js';
import { RecordDetail } from './record-detail.js';
import { RecordList } from './record-list.js';
import { keyField, searchFields, searchInAddress, unlessEmpty } from './search.js';

const LANGUAGES = { shell: 'Command', curl: 'curl', java: 'Java', python: 'Python', node: 'Node.js' };
const CLOCKS = Object.entries({ '': 'Appended', timestamp: 'Timestamp' });
const STARTS = Object.entries({ '': 'Newest, live', start: 'Beginning', time: 'A time', offset: 'An offset' });

/**
 * Topic names need no escaping in any of these languages.
 * @param {string} topic
 * @returns {Record<string, string[]>}
 */
function examples(topic) {
  const url = `${BASE_URL}v1/topics/${topic}/records`;
  const tls = security.get()?.tls;
  const server = tls ? `ClientOptions.of("${serverEndpoint()}").withCerts(Path.of("CERTS"))` : `"${serverEndpoint()}"`;
  return {
    shell: [`echo hello | ${almadiaLine('produce', [topic])}`, almadiaLine('consume', [topic], { offset: 'start', 'until-end': true })],
    curl: [`${curlTo(url)} -d hello`, curlTo(`${url}?from=-5`)],
    java: [
      `try (var client = AlmadiaClient.connect(${server});`,
      `    var subscription = client.subscribe("${topic}", List.of(new Stretch(0, 0, Stretch.NO_END)))) {`,
      '  while (!subscription.isDone()) { // follows partition 0',
      '    var chunk = subscription.poll(Duration.ofSeconds(1));',
      '    if (chunk != null) chunk.records().forEach(r -> System.out.println(r.valueText()));',
      '  }',
      '}',
    ],
    python: [
      tls
        ? 'from urllib.request import build_opener\nopener = build_opener()\nopener.addheaders = [("authorization", "Bearer TOKEN")]\nurlopen = opener.open'
        : 'from urllib.request import urlopen',
      `url = ${JSON.stringify(url)}`,
      'urlopen(url, data=b"hello")',
      'print(urlopen(url + "?from=-5").read().decode())',
    ],
    node: [
      `const url = ${JSON.stringify(url)};`,
      ...(tls ? ['const headers = { authorization: "Bearer TOKEN" };'] : []),
      `await fetch(url, { method: "POST", body: "hello"${tls ? ', headers' : ''} });`,
      `console.log(await (await fetch(url + "?from=-5"${tls ? ', { headers }' : ''})).text());`,
    ],
  };
}

/** @param {Api.Topic} topic */
function firstRecordAdvice(topic) {
  const language = Object.hasOwn(LANGUAGES, param('language')) ? param('language') : 'shell';
  return emptyState(
    'No records yet',
    'New records appear here as they arrive.',
    !isMirrored(topic.config) && [
      orderButton('Send the first record', () => produceRecord(topic)),
      segmented('Language', LANGUAGES, language, (chosen) => setParams({ language: chosen })),
      commandBox(examples(topic.topic ?? '')[language].join('\n')),
    ],
  );
}

/**
 * Brokers compare exactly, so an operator or a space would silently match nothing.
 * @param {string[]} pair
 */
function headerFilter([key, text]) {
  if (/[\s!<>~]$/.test(key) || /^[\s=]/.test(text)) throw new Error('Header takes only name=value, without spaces around the sign.');
  return { key, value: toBase64(text) };
}

/** @param {string} name of a parameter */
function timeIn(name) {
  const ms = Date.parse(param(name));
  if (param(name) && Number.isNaN(ms)) throw new Error(`'${param(name)}' is not a time. Choose one in its field.`);
  return param(name) ? String(ms) : undefined;
}

/**
 * The range of the records' timestamps. Timestamps are not in order, so the read goes on to the topic's end.
 * @returns {Api.Filter}
 */
function timeRange() {
  const fromTimeMs = param('from') === 'time' ? timeIn('time') : undefined;
  const toTimeMs = param('from') ? timeIn('until') : undefined;
  if (Number(toTimeMs) <= Number(fromTimeMs)) throw new Error('Until must be later than Time.');
  return { ...(fromTimeMs && { fromTimeMs }), ...(toTimeMs && { toTimeMs }) };
}

/** @returns {Api.Position | undefined} */
function startPosition() {
  const from = param('from');
  if (from === 'offset') return { offset: String(parseWhole(param('offset') || '0')) };
  if (from === 'time') return { timestampMs: timeIn('time') ?? '0' };
  return from === 'start' ? { earliest: {} } : undefined;
}

/**
 * @param {Api.Topic} topic
 * @returns {RecordSelection | Error}
 */
function selectionInAddress({ topic = '', config: { schemaKey, schemaKeySubject, schemaValue } = {} }) {
  try {
    const headers = parsePairs(param('header')).map(headerFilter);
    const filter = unlessEmpty({
      ...(param('key') && { keyPrefix: toBase64(param('key')) }),
      ...(headers.length > 0 && { headers }),
      ...searchInAddress(),
      ...timeRange(),
    });
    return {
      topic,
      config: { schemaKey, schemaKeySubject, schemaValue },
      partitions: [...new Set(parseWholes(param('partition')))],
      start: startPosition(),
      filter,
      columns: parseColumns(param('columns')),
      keys: param('keys'),
      values: param('values'),
    };
  } catch (thrown) {
    return asError(thrown);
  }
}

const filterBar = () =>
  div(
    { class: 'stack', role: 'search' },
    div(
      { class: 'fields filters' },
      searchFields('Text in key, value or headers'),
      keyField(),
      h(ParamField, { name: 'columns', label: 'Columns', placeholder: 'type, data.id', size: 'half' }),
      h(ParamField, { name: 'from', label: 'From', choices: STARTS, size: 'narrow' }),
    ),
    param('from') &&
      div(
        { class: 'fields filters' },
        param('from') === 'time' && h(ParamField, { name: 'time', label: 'Time', type: 'time', size: 'half' }),
        param('from') === 'offset' && h(ParamField, { name: 'offset', label: 'Offset', placeholder: '0', size: 'narrow' }),
        h(ParamField, { name: 'until', label: 'Until', type: 'time', size: 'half' }),
      ),
    div(
      { class: 'fields filters' },
      h(ParamField, { name: 'partition', label: 'Partitions', placeholder: 'all', size: 'narrow' }),
      h(ParamField, { name: 'key', label: 'Key prefix', size: 'narrow' }),
      h(ParamField, { name: 'header', label: 'Header', placeholder: 'name=value', size: 'narrow' }),
      h(ParamField, { name: 'keys', label: 'Keys as', choices: SHOWN_AS, size: 'narrow' }),
      h(ParamField, { name: 'values', label: 'Values as', choices: SHOWN_AS, size: 'narrow' }),
      param('message') && h(ParamField, { name: 'message', label: 'If ambiguous', size: 'half' }),
      h(ParamField, { name: 'clock', label: 'Time shown', choices: CLOCKS, size: 'narrow' }),
    ),
  );

/**
 * @param {RecordReader} reader
 * @param {boolean} paused
 */
function stateBadge({ state, live, active, error, filtered, remaining }, paused) {
  if (state === 'failed') return badge('Failed', 'bad');
  if (!active) return badge(state === 'full' ? 'List full' : 'Done');
  if (paused) return badge(live ? 'Paused' : 'Stopped');
  if (state === 'connecting') return error ? badge('Reconnecting', 'warn') : badge('Connecting');
  return live && remaining === 0 ? badge('Live', 'good') : badge(filtered ? 'Searching' : 'Reading', 'accent');
}

/**
 * @param {RecordReader} reader
 * @param {Api.Topic} topic
 */
function withoutRows(reader, topic) {
  if (reader.error) return null;
  if (reader.state === 'connecting' || reader.remaining > 0 || reader.matched > 0) return emptyState('', 'Nothing found so far.');
  if (reader.live && reader.hasOlder) return emptyState('Nothing among the newest records', 'Earlier records were not read.');
  if (reader.omissions.length > 0) return emptyState('Nothing found', 'The note above says why a record may have been missed.');
  if (!reader.filtered && !reader.hasOlder && !param('partition')) return firstRecordAdvice(topic);
  return emptyState(
    'No matching records',
    reader.live ? 'New records appear here if they match.' : 'Try an earlier start or fewer filters.',
  );
}

/** @param {Api.Topic} topic */
function openExport(topic) {
  applyDrafts();
  const selection = selectionInAddress(topic);
  // The screen shows the error of a malformed filter.
  if (!(selection instanceof Error)) openDialog(`Export from ${topic.topic}`, h(ExportDialog, { selection, topic }));
}

/** @param {{topic: Api.Topic, selection: RecordSelection}} props */
function Reading({ topic, selection }) {
  const [reader] = useState(() => new RecordReader(selection));
  const [paused, setPaused] = useState(false);
  const [round, setRound] = useState(0);
  useReading(reader, paused, round);
  const readOn = () => {
    reader.clear();
    setRound(round + 1);
  };
  const { live, omissions } = reader;
  const [halt, proceed] = live ? ['Pause', 'Resume'] : ['Stop', 'Continue'];
  return div(
    { class: 'card reading' },
    header(
      inRow(
        stateBadge(reader, paused),
        readingProgress(reader),
        live &&
          reader.hasOlder &&
          a({ href: hrefWith({ from: 'start' }) }, reader.filtered ? 'Search older records too' : 'Show older records'),
      ),
      div(
        { class: 'row end' },
        reader.active && actionButton(paused ? proceed : halt, () => setPaused(!paused), 'small'),
        reader.state === 'full' && actionButton(`Next ${formatCount(ROWS_MAX)}`, readOn, 'small'),
        actionButton('Export', () => openExport(topic), 'small'),
      ),
    ),
    reader.error && !disconnected.get() && errorNotice(reader.error),
    omissions.length > 0 && notice('warn', omissions.join(' ')),
    reader.rows.length > 0 ? h(RecordList, { reader, columns: selection.columns }) : withoutRows(reader, topic),
  );
}

/** @param {{topic: Api.Topic}} props */
export function RecordsTab({ topic }) {
  const selection = selectionInAddress(topic);
  return [
    isCompacted(topic.config) && h(KeyLookup, { topic }),
    filterBar(),
    div(
      { class: 'records' },
      selection instanceof Error
        ? div({ class: 'card reading' }, errorNotice(selection))
        : h(Reading, { key: JSON.stringify([selection, topic.partitions, param('message')]), topic, selection }),
      param('record') && h(RecordDetail, { topic, id: param('record') }),
    ),
  ];
}
