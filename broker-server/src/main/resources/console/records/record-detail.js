// SPDX-License-Identifier: Apache-2.0
// One record in full.

import { BASE_URL } from '../lib/api.js';
import { fromBase64, lenientText, readableText, revealInvisible, schemaId } from '../lib/bytes.js';
import { a, code, div, h2, header, section, strong } from '../lib/dom.js';
import { formatBytes, formatCount, formatInstant } from '../lib/format.js';
import { useCall, useQuery } from '../lib/query.js';
import { hrefOf, param, setParams } from '../lib/router.js';
import { curlLine } from '../lib/shell.js';
import { parseWhole } from '../lib/units.js';
import { orderButton } from '../orders/order.js';
import { redriveRecord } from '../orders/queue-orders.js';
import { duplicateLetter, produceLine, produceRequest, sendAgain } from '../orders/record-orders.js';
import { isMirrored, subjectOf } from '../orders/topic-config.js';
import { errorText, manageNote } from '../queues/cells.js';
import { subjectLink } from '../schemas/subjects.js';
import { actionButton, CopyButton, download, iconButton, segmented } from '../ui/controls.js';
import { facts, inRow, muted, notice } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { jsonViewer, TextViewer, viewsOf } from '../ui/text-viewer.js';
import { h } from '../vendor/preact.js';
import { FORMATS, isFormat } from './formats.js';
import { drawPreview, previewOf } from './rows.js';
import { decodeAs, fetchRecord, originOf, readable } from './schema-decoder.js';

const FIELD_BYTES_MAX = 3072;
const HEADERS_MAX = 100;

/**
 * @param {Api.Topic} topic
 * @param {string} id partition/offset
 * @param {AbortSignal} signal
 */
async function loadRecord(topic, id, signal) {
  if (!/^\d+\/\d+$/.test(id)) throw new Error(`'${id}' is not of the form partition/offset.`);
  const [partition, offset] = id.split('/').map(parseWhole);
  const { batch, record, json } = await fetchRecord(topic, { partition, offset: String(offset) }, signal);
  const bytes = fromBase64(record.value ?? '');
  const decodedBytes = json.value?.json ? new TextEncoder().encode(json.value.json) : undefined;
  const [formatted] = await decodeAs({ topic: topic.topic, keys: param('keys'), values: param('values') }, [record], signal);
  const isOpaque = !decodedBytes && readableText(bytes) === undefined;
  // The chosen format is offered for text too, because binary formats can look like text.
  const formats = Object.keys(FORMATS).filter(
    (format) => (formatted.value?.json && format === param('values')) || (isOpaque && (format !== 'integer' || bytes.length <= 8)),
  );
  /** @type {Record<string, string>} */
  const views = {
    ...(decodedBytes && { schema: 'Decoded' }),
    ...viewsOf(bytes),
    ...Object.fromEntries(formats.map((format) => [format, FORMATS[format].title])),
  };
  return { source: { topic: topic.topic, partition }, batch, record, json, formatted, bytes, decodedBytes, views };
}

/** @param {{topic?: string, record: Api.Record, format: string}} props */
function FormattedValue({ topic, record, format }) {
  const query = useQuery((signal) => decodeAs({ topic, keys: '', values: format }, [record], signal), [], 0);
  return whenLoaded(query, ([{ value }]) =>
    value?.json
      ? jsonViewer('Value', value.json)
      : notice('warn', value?.error ?? `The value cannot be read as ${FORMATS[format].title}. It has another format, or more than 1 MiB.`),
  );
}

/**
 * Names a schema by a version that has it, if possible one of the topic's subject.
 * @param {{id: number, subject: string}} props
 */
function SchemaName({ id, subject }) {
  const { versions = [] } = useCall('SchemaService/ListSchemas', { id, includeDeleted: true }, 0).data ?? {};
  const named = versions.findLast((each) => each.subject === subject) ?? versions[0];
  return [a({ href: hrefOf(['schemas'], { id }) }, `id ${id}`), named && [' · ', subjectLink(named)]];
}

/** @param {string | undefined} base64 */
const bytesField = (base64) => code(drawPreview(previewOf(base64, FIELD_BYTES_MAX)));

/**
 * The error of an ambiguous record names what it can be.
 * @param {Api.DecodedData} data
 */
function readingButtons({ error = '' }) {
  const names = /can be read as '([^;,]+)'/.exec(error)?.[1].split("' or '");
  return names && inRow(names.map((message) => actionButton(`Read as ${message}`, () => setParams({ message }), 'small')));
}

/** @param {Api.Header[]} headers */
const headerList = (headers) => [
  headers.slice(0, HEADERS_MAX).map(({ key = '', value = '' }) => div(code(muted(revealInvisible(key), ': ')), bytesField(value))),
  headers.length > HEADERS_MAX && muted(`and ${formatCount(headers.length - HEADERS_MAX)} more`),
];

/**
 * @param {Values} origin
 * @param {Api.TopicPartition & {offset: string}} place
 */
const deadLetterBox = (origin, place) =>
  div(
    { class: 'dead-letter' },
    orderButton('Redrive', () => redriveRecord(origin, place), 'small primary'),
    strong('Dead letter of ', a({ href: hrefOf(['queues', origin.group, 'dead-letters']) }, revealInvisible(origin.group.slice(0, 255)))),
    div(errorText(origin.message.slice(0, FIELD_BYTES_MAX))),
    manageNote(origin.group, 'redrive'),
  );

/**
 * @param {Api.Topic} topic
 * @param {string} id
 * @param {Awaited<ReturnType<typeof loadRecord>>} loaded
 */
function drawRecord(topic, id, { source, batch, record, json, formatted, bytes, decodedBytes, views }) {
  const chosenFormat = formatted.value?.json ? param('values') : '';
  const view = [param('view'), chosenFormat].find((each) => Object.hasOwn(views, each)) ?? Object.keys(views)[0];
  const origin = originOf(record);
  const shown = view === 'schema' && decodedBytes;
  /** @param {Part} part */
  const schemaName = (part) => json[part]?.schemaId && h(SchemaName, { id: json[part].schemaId, subject: subjectOf(topic, part) });
  return [
    origin && deadLetterBox(origin, { ...source, offset: id.split('/')[1] }),
    Object.entries(json).map(([part, { error }]) => error && notice('warn', `The ${part} was not decoded: ${revealInvisible(error)}`)),
    Object.values(json).map(readingButtons),
    facts({
      Key: bytesField(readable(record.key, param('keys') ? formatted.key : json.key)),
      'Stored key': json.key?.json && !param('keys') && bytesField(record.key),
      'Key schema': schemaName('key'),
      'Key message': json.key?.messageName,
      Schema: schemaName('value'),
      Message: json.value?.messageName,
      'Schema id': !json.value?.schemaId && schemaId(bytes),
      Value: bytes.length === 0 && bytesField(record.value),
      Headers: record.headers && headerList(record.headers),
      Appended: formatInstant(batch.appendTimeMs),
      Timestamp: record.timestampMs && formatInstant(record.timestampMs),
      'Record id': record.recordId && bytesField(record.recordId),
      Transaction: batch.transactionId,
    }),
    (bytes.length > 0 || decodedBytes) && [
      div(
        { class: 'row spread' },
        segmented('Value format', views, view, (chosen) => setParams({ view: chosen })),
        inRow(
          actionButton(
            `Download ${formatBytes(bytes.length)}`,
            () => download([bytes], `${source.topic}-${id.replace('/', '-')}.bin`),
            'quiet small',
          ),
          (shown || views.text) && h(CopyButton, { text: () => lenientText(shown || bytes) }),
        ),
      ),
      isFormat(view)
        ? h(FormattedValue, { key: `${id} ${view}`, topic: source.topic, record, format: view })
        : h(TextViewer, { key: view, title: 'Value', bytes: shown || bytes, view: shown ? 'json' : view }),
    ],
    inRow(
      h(CopyButton, { caption: 'Link', text: () => BASE_URL + hrefOf(['topics', source.topic], { record: id }) }),
      !isMirrored(topic.config) && [
        h(CopyButton, { caption: 'Command', text: () => produceLine(source, record) }),
        h(CopyButton, { caption: 'curl', text: () => curlLine('ProducerService/Produce', JSON.stringify(produceRequest(source, record))) }),
        origin
          ? orderButton('Duplicate here', () => duplicateLetter(source, record), 'small')
          : orderButton('Send again', () => sendAgain(source, record), 'small'),
      ],
    ),
  ];
}

/** @param {{topic: Api.Topic, id: string}} props */
export function RecordDetail({ topic, id }) {
  const query = useQuery((signal) => loadRecord(topic, id, signal), [topic.topic, id, ...['message', 'keys', 'values'].map(param)], 0);
  return section(
    { class: 'card record-detail', 'aria-label': 'Record' },
    header(
      h2(`Record ${id}`),
      iconButton('close', 'Close', () => setParams({ record: '' })),
    ),
    div(
      { class: 'stack padded' },
      whenLoaded(query, (loaded) => drawRecord(topic, id, loaded)),
    ),
  );
}
