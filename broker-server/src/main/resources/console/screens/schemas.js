// SPDX-License-Identifier: Apache-2.0
// The registry's subjects, and one subject with its versions.

import { ApiError, call } from '../lib/api.js';
import { revealInvisible } from '../lib/bytes.js';
import { a, code, div, h2, header } from '../lib/dom.js';
import { formatCount, formatTime } from '../lib/format.js';
import { isJson } from '../lib/json.js';
import { POLL_MS, SLOW_POLL_MS, useCall, useQuery } from '../lib/query.js';
import { hrefWith, param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { parseWhole } from '../lib/units.js';
import { orderButton } from '../orders/order.js';
import { configureSubject, deleteSchema, registerSchema, SUBJECT_SETTINGS } from '../orders/schema-orders.js';
import { diffView } from '../schemas/diff.js';
import { prettyText, referenceLine, subjectLink, TYPES, topicOf, wordOf } from '../schemas/subjects.js';
import { CopyButton, commandBox, filterField, ParamField } from '../ui/controls.js';
import { badge, card, emptyState, facts, inRow, linkTo, muted, notice, pageHead, panel } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, paged, pager } from '../ui/table.js';
import { TextViewer } from '../ui/text-viewer.js';
import { useMemo } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

const LOADED_MAX = 100_000;
const SEARCH_POLL_MS = 60_000;
const SHOWN = Object.entries({ '': 'Live subjects', all: 'Also soft-deleted' });

/**
 * @param {Api.ListSchemasRequest} request
 * @param {AbortSignal} signal
 * @returns {Promise<Api.ListSchemasResponse>} with a token if there are more than a screen loads
 */
async function listAll(request, signal) {
  /** @type {Api.SchemaVersion[]} */
  const versions = [];
  let pageToken;
  do {
    /** @type {Api.ListSchemasResponse} */
    const page = await call('SchemaService/ListSchemas', { ...request, pageSize: 10_000, pageToken }, signal);
    versions.push(...(page.versions ?? []));
    pageToken = page.nextPageToken;
  } while (pageToken && versions.length < LOADED_MAX);
  return { versions, nextPageToken: pageToken };
}

/** @param {Api.SchemaVersion} version */
const deletedBadge = ({ deleted }) => deleted && badge('soft-deleted', 'warn');

/** @type {Column<Api.SchemaVersion>[]} */
const COLUMNS = [
  ['Id', (row) => row.schema?.id, 'number'],
  ['Format', (row) => TYPES[wordOf(row.schema?.type)], 'number'],
  ['Registered', (row) => (row.createTimeMs ? formatTime(row.createTimeMs) : '–'), 'number'],
];

/**
 * The settings that apply, and the button that changes them.
 * @param {string} subject empty for the global settings
 */
function useSettings(subject) {
  const { data } = useCall('SchemaService/GetSubjectConfig', { subject });
  const shown = SUBJECT_SETTINGS.filter(({ field, prefix, words }) => prefix || wordOf(data?.effective?.[field]) === words[1]);
  const words = shown.map(
    ({ name, field }) =>
      `${name} ${wordOf(data?.effective?.[field])}${subject && data?.config?.[field] === data?.effective?.[field] ? ' (its own)' : ''}`,
  );
  return {
    about: data && words.join(' · '),
    button: data && orderButton(subject ? 'Change settings' : 'Global settings', () => configureSubject(subject, data.config)),
  };
}

/** @param {Api.SchemaVersion[]} rows */
function subjectTable(rows) {
  const byId = param('id');
  if (rows.length > 0)
    return dataTable(rows, [
      ['Subject', (row) => inRow(subjectLink(byId ? row : { subject: row.subject }), deletedBadge(row))],
      [byId ? 'Version' : 'Latest version', (row) => row.version, 'number'],
      ...COLUMNS,
    ]);
  if (byId || param('filter') || param('page')) return emptyState('No subject matches', 'The filter looks for a part of the name.');
  return emptyState(
    'No subjects yet',
    'A subject holds the versions of a schema. The values of the topic orders have the subject orders-value.',
    commandBox(almadiaLine('schemas register', ['orders-value', 'order.avsc'])),
  );
}

function SubjectList() {
  const [filter, id] = [param('filter').toLowerCase(), param('id')];
  const includeDeleted = Boolean(param('show') || id);
  // The broker knows only prefixes, so a search loads all names once and runs here.
  const pageToken = filter ? undefined : param('page');
  const query = useQuery(
    (signal) => {
      const request = { id: parseWhole(id || '0'), latestOnly: !id, includeDeleted };
      return filter ? listAll(request, signal) : call('SchemaService/ListSchemas', { ...request, pageSize: PAGE_SIZE, pageToken }, signal);
    },
    [id, includeDeleted, pageToken],
    filter ? SEARCH_POLL_MS : POLL_MS,
  );
  const { about, button } = useSettings('');
  /** @param {Api.ListSchemasResponse} list */
  const draw = ({ versions = [], nextPageToken }) => {
    if (!filter) return [subjectTable(versions), pager(nextPageToken)];
    const matches = versions.filter(({ subject = '' }) => subject.toLowerCase().includes(filter));
    return [
      nextPageToken && notice('warn', `Only the first ${formatCount(versions.length)} subjects were searched.`),
      paged('page', matches, subjectTable),
    ];
  };
  return [
    pageHead(
      { title: 'Schemas', about },
      button,
      orderButton('Register schema', () => registerSchema(), 'primary'),
    ),
    panel(
      header(
        inRow(
          filterField('Filter subjects'),
          h(ParamField, { name: 'id', label: 'Schema id', placeholder: 'Schema id', size: 'bare' }),
          !id && h(ParamField, { name: 'show', label: 'Show', choices: SHOWN, size: 'bare' }),
        ),
      ),
      whenLoaded(query, draw),
    ),
  ];
}

/**
 * All that tells two schemas apart, as text.
 * @param {Api.Schema} schema
 */
const comparedText = ({ text, references = [], metadataJson, ruleSetJson }) =>
  [
    prettyText(text).trimEnd(),
    ...references.map((each) => `reference ${referenceLine(each)}`),
    metadataJson && `metadata ${prettyText(metadataJson)}`,
    ruleSetJson && `rules ${prettyText(ruleSetJson)}`,
  ]
    .filter(Boolean)
    .join('\n');

/**
 * A version number can be given again after a permanent delete, but an id cannot.
 * @param {Api.SchemaVersion | undefined} version
 */
function useSchema(version) {
  const id = version?.schema?.id;
  return useQuery(async (signal) => id && (await call('SchemaService/GetSchema', { id }, signal)).version?.schema, [id], 0);
}

/**
 * @param {string} title
 * @param {string} text
 */
const textView = (title, text) =>
  h(TextViewer, { key: text, title, bytes: new TextEncoder().encode(text), view: isJson(text) ? 'json' : 'text' });

/** @param {{shown: Api.SchemaVersion, versions: Api.SchemaVersion[], query: ReturnType<typeof useSchema>}} props */
function VersionCard({ shown, versions, query }) {
  const { subject, version = 0, deleted, schema: { id, guid, references } = {} } = shown;
  const others = versions.filter((each) => each !== shown);
  const other = others.find((each) => String(each.version) === param('compare'));
  const compared = useSchema(other);
  const referring = { referringTo: { subject, version }, includeDeleted: true, pageSize: PAGE_SIZE };
  const referrers = useCall('SchemaService/ListSchemas', referring, SLOW_POLL_MS);
  const schema = query.data || undefined;
  const content = useMemo(() => {
    if (!schema || !other) return schema && textView('Schema', schema.text?.replaceAll('\r\n', '\n') ?? '');
    const [old, next] = Number(other.version) < version ? [compared.data, schema] : [schema, compared.data];
    return old && next && diffView(comparedText(old), comparedText(next));
  }, [schema, compared.data, other?.version]);
  const choices = [['', 'Text'], ...others.map((each) => [String(each.version), `Compared with version ${each.version}`])];
  return card(
    {
      title: `Version ${version}`,
      action: orderButton(
        deleted ? 'Delete permanently' : 'Delete version',
        () => deleteSchema({ subject, version, permanent: deleted }, versions.length),
        'small risky',
      ),
    },
    div(
      { class: 'stack padded' },
      facts({
        Id: id,
        GUID: guid && code(guid),
        References: references?.map((each) => div(code(revealInvisible(each.name ?? '')), ' is ', subjectLink(each))) ?? muted('none'),
        'Referred to by': whenLoaded(referrers, (page) => [
          page.versions?.map((each) => inRow(subjectLink(each), deletedBadge(each))) ?? muted('none'),
          page.nextPageToken && muted('and more'),
        ]),
      }),
      div(
        { class: 'row spread' },
        h(ParamField, { name: 'compare', label: 'View', choices, size: 'bare' }),
        schema && h(CopyButton, { caption: 'Schema', text: () => schema.text ?? '' }),
      ),
      whenLoaded({ data: content, error: query.error ?? compared.error }, (drawn) => drawn),
      !other &&
        Object.entries({ Metadata: schema?.metadataJson, Rules: schema?.ruleSetJson }).map(
          ([title, json]) => json && [h2(title), textView(title, json)],
        ),
    ),
  );
}

/**
 * Newest first. A topic links to its subject before that has a version.
 * @param {string} subject
 * @param {AbortSignal} signal
 */
const loadVersions = (subject, signal) =>
  listAll({ subject, includeDeleted: true }, signal).then(
    ({ versions = [] }) => versions.reverse(),
    (thrown) => (thrown instanceof ApiError && thrown.reason === 'SUBJECT_NOT_FOUND' ? [] : Promise.reject(thrown)),
  );

/** @param {{subject: string}} props */
function SubjectScreen({ subject }) {
  const query = useQuery((signal) => loadVersions(subject, signal), [subject], SLOW_POLL_MS);
  const { about, button } = useSettings(subject);
  const versions = query.data ?? [];
  const latest = versions.find(({ deleted }) => !deleted);
  const shown = param('version') ? versions.find(({ version }) => String(version) === param('version')) : (latest ?? versions[0]);
  const schemaQuery = useSchema(shown);
  const topic = topicOf(subject);
  /** @param {Api.SchemaVersion} row */
  const versionCell = (row) =>
    inRow(
      a({ href: hrefWith({ version: row.version, compare: '' }), 'aria-current': row === shown }, `Version ${row.version}`),
      deletedBadge(row),
    );
  /** @param {Api.SchemaVersion} row */
  const changesCell = (row) => {
    const before = versions[versions.indexOf(row) + 1];
    return before && a({ href: hrefWith({ version: row.version, compare: before.version }) }, 'Changes');
  };
  return [
    pageHead(
      {
        title: revealInvisible(subject),
        parent: 'Schemas',
        status: deletedBadge({ deleted: versions.length > 0 && !latest }),
        about: [topic && ['Topic ', linkTo('topics', topic), about && ' · '], about],
      },
      button,
      query.data &&
        (!shown || schemaQuery.data || schemaQuery.error) &&
        orderButton('Register version', () => registerSchema(subject, schemaQuery.data || undefined), 'primary'),
    ),
    whenLoaded(query, () =>
      versions.length === 0
        ? panel(emptyState('No versions', 'Register the first one, or let a producer do it.'))
        : [
            div(
              { class: 'versions' },
              panel(
                paged('versions', versions, (rows) =>
                  dataTable(rows, [['Version', versionCell], ...COLUMNS, ['Actions', changesCell, 'actions']]),
                ),
              ),
              shown
                ? h(VersionCard, { shown, versions, query: schemaQuery })
                : panel(emptyState('No such version', 'It may have been deleted permanently.')),
            ),
            panel(
              div(
                { class: 'row spread padded' },
                div(h2('Delete this subject'), muted('A soft delete comes first. A permanent one then removes its schemas.')),
                orderButton(
                  latest ? 'Delete subject' : 'Delete subject permanently',
                  () => deleteSchema({ subject, permanent: !latest }, versions.length),
                  'risky',
                ),
              ),
            ),
          ],
    ),
  ];
}

/** @param {string} [subject] */
export function schemasScreen(subject) {
  return subject ? h(SubjectScreen, { subject }) : h(SubjectList, {});
}
