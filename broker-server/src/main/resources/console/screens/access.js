// SPDX-License-Identifier: Apache-2.0
// Who has which role, the ACLs, and the API keys.

import { ApiError, call } from '../lib/api.js';
import { code } from '../lib/dom.js';
import { formatTime } from '../lib/format.js';
import { isClusterWide, roleName, security } from '../lib/login.js';
import { useCall } from '../lib/query.js';
import { param } from '../lib/router.js';
import { almadiaLine } from '../lib/shell.js';
import { parseWhole } from '../lib/units.js';
import { orderButton, planTable } from '../orders/order.js';
import { actionButton, commandBox } from '../ui/controls.js';
import { badge, card, emptyState, muted, notice, pageHead, panel, stack } from '../ui/layout.js';
import { whenLoaded } from '../ui/problems.js';
import { dataTable, PAGE_SIZE, pager } from '../ui/table.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';
import { ROLE_COLUMNS } from './account.js';

const ROLES = ['viewer', 'reader', 'writer', 'owner', 'operator', 'admin'].map((name) => [`ACCESS_ROLE_${name.toUpperCase()}`, name]);
const KEY_PAGES_MAX = 20;
const DAY_MS = 86_400_000;
/** @type {Pick<Order, 'needs'>} */
const ADMIN = { needs: ['CLUSTER_ADMINISTER'] };

/**
 * @param {string} verb
 * @param {Api.Binding} binding
 */
const accessLine = (verb, { principal = '', role, topicPatterns, groupPatterns, producerPatterns, subjectPatterns }) =>
  almadiaLine(`access ${verb}`, [principal, roleName(role)], {
    topic: topicPatterns,
    group: groupPatterns,
    producer: producerPatterns,
    subject: subjectPatterns,
  });

/**
 * Whether a role is limited by patterns of this kind.
 * @param {string} role
 * @param {string} kind
 */
const takes = (role, kind) => (kind === 'Subjects' ? ['writer', 'owner'].includes(roleName(role)) : !isClusterWide(role));

/**
 * @param {string} name
 * @returns {Promise<boolean | undefined>} undefined if there are more keys than a plan loads
 */
async function hasKey(name) {
  let pageToken;
  for (let pages = 0; pages < KEY_PAGES_MAX; pages++) {
    /** @type {Api.ListApiKeysResponse} */
    const page = await call('AccessService/ListApiKeys', { pageToken });
    if (page.keys?.some((key) => key.name === name)) return true;
    pageToken = page.nextPageToken;
    if (!pageToken) return false;
  }
  return undefined;
}

/**
 * Sentences on the names in a binding that may be mistyped. A role may be granted before its key or topic exists.
 * @param {Api.Binding} binding
 */
async function unknownNames({ principal = '', topicPatterns = [] }) {
  const key = /^key:(.*)/.exec(principal)?.[1];
  const hints = key !== undefined && (await hasKey(key)) === false ? [`There is no API key ${key} yet.`] : [];
  for (const topic of topicPatterns.filter((pattern) => !pattern.endsWith('*'))) {
    await call('TopicService/GetTopic', { topic }).catch((thrown) => {
      if (!(thrown instanceof ApiError && thrown.permanent)) throw thrown;
      hints.push(`There is no topic ${topic} yet.`);
    });
  }
  return hints;
}

/** @returns {Order} */
const grantRole = () => ({
  ...ADMIN,
  title: 'Grant a role',
  verb: 'Grant',
  fields: [
    { name: 'principal', label: 'Principal', placeholder: 'key:shop', required: true, size: 'half' },
    { name: 'role', label: 'Role', choices: ROLES, size: 'half' },
    ...['Topics', 'Groups', 'Producers', 'Subjects'].map((label) => ({
      name: label,
      label,
      placeholder: 'names, or prefixes such as billing.*; separated by commas',
      help: label === 'Subjects' ? 'Schema subjects. TOPIC-key and TOPIC-value have the permissions of their topic.' : undefined,
      when: (/** @type {Values} */ { role }) => takes(role, label),
    })),
  ],
  async plan(values) {
    const role = /** @type {Api.AccessRole} */ (values.role);
    const patterns = (name = '') =>
      !takes(role, name)
        ? []
        : values[name]
            .split(',')
            .map((each) => each.trim())
            .filter(Boolean);
    const principal = values.principal.includes(':') ? values.principal : `spiffe://almadia/client/${values.principal}`;
    if (principal !== values.principal && (await hasKey(values.principal)))
      return { effect: `${values.principal} is an API key. Write key:${values.principal} for the key, or ${principal} for a certificate.` };
    const binding = {
      principal,
      role,
      topicPatterns: patterns('Topics'),
      groupPatterns: patterns('Groups'),
      producerPatterns: patterns('Producers'),
      subjectPatterns: patterns('Subjects'),
    };
    const hints = await unknownNames(binding);
    return {
      effect: `Gives ${principal} the ${roleName(role)} role.`,
      detail: hints.map((hint) => notice('warn', hint)),
      stakes: Object.fromEntries(hints.map((hint) => [hint, 1])),
      command: accessLine('grant', binding),
      run: () => call('AccessService/GrantRole', { binding }).then(() => 'Granted.'),
    };
  },
});

/**
 * @param {Api.Binding} binding
 * @returns {Order}
 */
const revokeRole = (binding) => ({
  ...ADMIN,
  title: 'Revoke a role',
  verb: 'Revoke',
  dangerous: true,
  plan: () => ({
    effect: `Takes the ${roleName(binding.role)} role from ${binding.principal}. Its streams that need the role end.`,
    command: accessLine('revoke', binding),
    run: () => call('AccessService/RevokeRole', { binding }).then(() => 'Revoked.'),
  }),
});

/**
 * @param {(token?: string) => void} showToken
 * @returns {Order}
 */
const createKey = (showToken) => ({
  ...ADMIN,
  title: 'Create an API key',
  verb: 'Create key',
  fields: [
    { name: 'name', label: 'Name', required: true, size: 'half' },
    { name: 'days', label: 'Valid for days', placeholder: 'for ever', size: 'half' },
  ],
  async plan({ name, days }) {
    const lifetimeMs = parseWhole(days || '0') * DAY_MS;
    const { bindings = [] } = await call('AccessService/ListBindings', { principal: `key:${name}` });
    return {
      effect: `Creates a key for the principal key:${name}.`,
      detail: bindings.length > 0 && [
        notice('warn', `The new key has these roles at once, because key:${name} has them already.`),
        planTable(bindings, ROLE_COLUMNS),
      ],
      stakes: Object.fromEntries(bindings.map((binding) => [JSON.stringify(binding), 1])),
      command: almadiaLine('keys create', [name], { valid: lifetimeMs > 0 && `${lifetimeMs / DAY_MS}d` }),
      async run() {
        showToken((await call('AccessService/CreateApiKey', { name, lifetimeMs: String(lifetimeMs) })).token);
        return `Created ${name}.`;
      },
    };
  },
});

/**
 * @param {Api.ApiKey} key
 * @returns {Order}
 */
const deleteKey = ({ name = '', id }) => ({
  ...ADMIN,
  title: `Delete a key of ${name}`,
  verb: 'Delete key',
  dangerous: true,
  confirmation: name,
  plan: () => ({
    effect: `Clients with the key ${id} are refused from now on. The roles of key:${name} stay.`,
    command: almadiaLine('keys delete', [name], { id }),
    run: () => call('AccessService/DeleteApiKey', { name, id }).then(() => 'Deleted.'),
  }),
});

/** @param {Api.Acl} acl */
function aclResource({ resourceType = '', resourceName, prefixed }) {
  const kind = resourceType.toLowerCase().replace('_', ' ');
  if (resourceType === 'CLUSTER') return kind;
  if (prefixed) return [`every ${kind} that starts with `, code(resourceName)];
  return resourceName === '*' ? `every ${kind}` : [`${kind} `, code(resourceName)];
}

function Acls() {
  const query = useCall('AccessService/ListAcls', { pageSize: PAGE_SIZE, pageToken: param('acls') });
  return (
    (query.error || query.data?.acls || param('acls')) &&
    card(
      { title: 'ACLs', action: muted('A deny wins over every role and ACL') },
      whenLoaded(query, ({ acls = [] }) =>
        dataTable(acls, [
          ['Principal', (row) => row.principal],
          ['Effect', (row) => (row.deny ? badge('deny', 'bad') : badge('allow', 'good'))],
          ['Operation', (row) => code(row.operation)],
          ['From', ({ host = '*' }) => (host === '*' ? 'any host' : code(host))],
          ['Resource', aclResource, 'wide'],
        ]),
      ),
      pager(query.data?.nextPageToken, 'acls'),
    )
  );
}

function RolesAndKeys() {
  const [token, setToken] = useState(/** @type {string | undefined} */ (undefined));
  const roles = useCall('AccessService/ListBindings', { pageSize: PAGE_SIZE, pageToken: param('page') });
  const keys = useCall('AccessService/ListApiKeys', { pageSize: PAGE_SIZE, pageToken: param('keys') });
  return [
    token &&
      notice(
        'good',
        stack('Copy this token now. It is never shown again.', commandBox(token)),
        actionButton('Hide', () => setToken(undefined), 'small'),
      ),
    card(
      { title: 'Roles', action: orderButton('Grant role', grantRole, 'small') },
      whenLoaded(roles, ({ bindings }) =>
        bindings
          ? dataTable(bindings, [...ROLE_COLUMNS, ['Actions', (row) => orderButton('Revoke', () => revokeRole(row), 'small'), 'actions']])
          : emptyState('No roles yet', 'Only the setting admins and ACLs give access.'),
      ),
      pager(roles.data?.nextPageToken),
    ),
    h(Acls, {}),
    card(
      { title: 'API keys', action: orderButton('Create key', () => createKey(setToken), 'small') },
      whenLoaded(keys, (page) =>
        page.keys
          ? dataTable(page.keys, [
              ['Name', (row) => row.name],
              ['Id', (row) => code(row.id)],
              ['Created', (row) => formatTime(row.createTimeMs), 'number'],
              ['Expires', (row) => (row.expireTimeMs ? formatTime(row.expireTimeMs) : 'never'), 'number'],
              ['Actions', (row) => orderButton('Delete', () => deleteKey(row), 'small'), 'actions'],
            ])
          : emptyState('No keys yet', 'A key logs a program in. It can do nothing until it has a role.'),
      ),
      pager(keys.data?.nextPageToken, 'keys'),
    ),
  ];
}

export const AccessScreen = () => [
  pageHead({ title: 'Access' }),
  security.get()
    ? h(RolesAndKeys, {})
    : panel(
        emptyState(
          'Security is off',
          'Everybody may do everything. Roles and keys need brokers with certificates: see “almadia certs --help”.',
        ),
      ),
];
