// SPDX-License-Identifier: Apache-2.0
// The frame of the console: navigation, connection state, and the screen that the address names.

import { asError } from './lib/api.js';
import { a, div, footer, header, img, kbd, main, nav, p, small } from './lib/dom.js';
import { finishIssuerLogin, loginError, may, needsLogin } from './lib/login.js';
import { address, hrefOf, param } from './lib/router.js';
import { apiAccess, serverInfo, useSession } from './lib/session.js';
import { colorScheme, onSharedChange, timeZone } from './lib/state.js';
import { topicOf } from './schemas/subjects.js';
import { AccessScreen } from './screens/access.js';
import { AccountScreen, accountLinks, loginScreen, missingRole } from './screens/account.js';
import { ApiScreen } from './screens/api-explorer.js';
import { BrokerScreen, BrokersScreen } from './screens/brokers.js';
import { connectivityBanner } from './screens/connectivity.js';
import { EventsScreen } from './screens/events.js';
import { GroupScreen, GroupsScreen } from './screens/groups.js';
import { healthBadge } from './screens/health.js';
import { OperationScreen, OperationsScreen } from './screens/operations.js';
import { OverviewScreen } from './screens/overview.js';
import { QueueScreen, QueuesScreen } from './screens/queues.js';
import { schemasScreen } from './screens/schemas.js';
import { SettingsScreen } from './screens/settings.js';
import { TopicScreen, TopicsScreen } from './screens/topics.js';
import { actionButton, segmented } from './ui/controls.js';
import { icon } from './ui/icons.js';
import { listenForShortcuts, showShortcuts } from './ui/keyboard.js';
import { badge, pageHead, stack } from './ui/layout.js';
import { closeDialogs, overlays } from './ui/overlays.js';
import { errorNotice } from './ui/problems.js';
import { useErrorBoundary, useLayoutEffect, useState } from './vendor/hooks.js';
import { h, render } from './vendor/preact.js';

/** @type {{id: IconName, title: string, key: string, screen: (name?: string, tab?: string) => Child}[]} */
const SECTIONS = [
  { id: 'overview', title: 'Overview', key: 'o', screen: () => h(OverviewScreen, {}) },
  { id: 'topics', title: 'Topics', key: 't', screen: (name, tab) => (name ? h(TopicScreen, { name, tab }) : h(TopicsScreen, {})) },
  { id: 'groups', title: 'Groups', key: 'g', screen: (name) => (name ? h(GroupScreen, { name }) : h(GroupsScreen, {})) },
  { id: 'queues', title: 'Queues', key: 'q', screen: (name, tab) => (name ? h(QueueScreen, { name, tab }) : h(QueuesScreen, {})) },
  { id: 'schemas', title: 'Schemas', key: 'm', screen: schemasScreen },
  { id: 'brokers', title: 'Brokers', key: 'b', screen: (id) => (id ? h(BrokerScreen, { brokerId: Number(id) }) : h(BrokersScreen, {})) },
  { id: 'operations', title: 'Operations', key: 'p', screen: (id) => (id ? h(OperationScreen, { id }) : h(OperationsScreen, {})) },
  { id: 'events', title: 'Cluster events', key: 'e', screen: () => h(EventsScreen, {}) },
  { id: 'access', title: 'Access', key: 'c', screen: () => h(AccessScreen, {}) },
  { id: 'settings', title: 'Settings', key: 's', screen: () => h(SettingsScreen, {}) },
  { id: 'api', title: 'API', key: 'a', screen: (service, method) => h(ApiScreen, { service, method }) },
];
const DESTINATIONS = SECTIONS.map((each) => ({ ...each, href: hrefOf([each.id]) }));

/** @type {Record<string, string | undefined>} */
const PERMISSIONS = {
  topics: 'TOPIC_DESCRIBE',
  groups: 'GROUP_DESCRIBE',
  queues: 'GROUP_DESCRIBE',
  schemas: 'TOPIC_DESCRIBE',
  access: 'CLUSTER_ADMINISTER',
};

/** @param {string} id of a section */
const permissionOf = (id) => PERMISSIONS[id] ?? 'CLUSTER_DESCRIBE';

/**
 * The topic or group whose rights a screen has.
 * @param {string} id of a section
 * @param {string} [name]
 */
const resourceOf = (id, name) => (id === 'schemas' ? topicOf(name) : name || undefined);

/**
 * Everybody reads the subjects that belong to no topic.
 * @param {string} id of a section
 * @param {string} [name]
 */
const mayOpen = (id, name) => id === 'api' || (id === 'schemas' && !topicOf(name)) || may(permissionOf(id), resourceOf(id, name));

const homeId = () => ['overview', 'topics', 'groups'].find((id) => mayOpen(id)) ?? 'account';

const focusScreen = () => document.querySelector('main')?.focus({ preventScroll: true });

/** @param {string} current */
const sidebar = (current) =>
  header(
    { class: 'sidebar' },
    actionButton('Skip to content', focusScreen, 'skip'),
    a({ class: 'brand', href: '#/' }, img({ src: 'console/icon.svg', alt: '', width: 26, height: 26 }), 'Almadia'),
    div(
      { class: 'cluster-state row' },
      mayOpen('overview') && a({ href: '#/' }, healthBadge()),
      apiAccess.get() === 'read' && badge('Read-only'),
    ),
    nav(
      { 'aria-label': 'Screens' },
      DESTINATIONS.filter(({ id }) => mayOpen(id)).map(({ id, title, href }) =>
        a({ href, 'aria-current': id === current && 'page' }, icon(id), title),
      ),
    ),
  );

function preferences() {
  const { brokerId, version } = serverInfo.get();
  return footer(
    { class: 'preferences' },
    accountLinks(),
    segmented('Time zone', { local: 'Local time', utc: 'UTC' }, timeZone.get(), timeZone.set),
    segmented('Theme', { auto: 'Auto', light: 'Light', dark: 'Dark' }, colorScheme.get(), colorScheme.set),
    actionButton(['Shortcuts', kbd('?')], () => showShortcuts(DESTINATIONS), 'quiet small'),
    small(version && `Broker ${brokerId} · ${version.split('+')[0]}`),
  );
}

/**
 * Keeps the navigation working if a screen fails to draw.
 * @param {{content: Child}} props
 */
function Boundary({ content }) {
  const [thrown] = useErrorBoundary((error) => reportError(error));
  return stack(thrown ? errorNotice(asError(thrown)) : content);
}

/**
 * @param {string} id
 * @param {string} [name]
 * @param {string} [tab]
 */
function screenAt(id, name, tab) {
  const section = SECTIONS.find((each) => each.id === id);
  if (id === 'account') return h(AccountScreen, {});
  if (!section) return pageHead({ title: 'Page not found', about: 'The console has no screen at this address.' });
  if (mayOpen(id, name)) return section.screen(name, tab);
  return [
    pageHead({ title: section.title }),
    missingRole('Your roles do not cover this screen', permissionOf(id), PERMISSIONS[id] && resourceOf(id, name)),
  ];
}

function App() {
  const [, redraw] = useState({});
  onSharedChange(() => redraw({}));
  useSession();
  const [first, name, tab] = address.get().segments;
  const id = first || homeId();
  const current = SECTIONS.find((each) => each.id === id);
  const key = id === 'api' ? id : `${id}/${name}`;
  useLayoutEffect(() => {
    document.documentElement.dataset.scheme = colorScheme.get();
    document.title = [name, current?.title, 'Almadia'].filter(Boolean).join(' · ');
  }, [colorScheme.get(), id, name]);
  useLayoutEffect(() => {
    closeDialogs();
    scrollTo(0, 0);
  }, [id, name, tab, param('page')]);
  useLayoutEffect(focusScreen, [key]);
  const banner = connectivityBanner(['overview', 'brokers'].includes(id));
  if (needsLogin()) return main({ class: 'stack login', tabIndex: -1 }, banner, loginScreen());
  // No screen calls the broker before the caller is known.
  const content = apiAccess.get() ? screenAt(id, name, tab) : p({ class: 'loading' }, 'Loading…');
  return [sidebar(id), main({ class: 'stack', tabIndex: -1 }, banner, h(Boundary, { key, content })), preferences(), overlays()];
}

await finishIssuerLogin().catch(loginError.set);
listenForShortcuts(DESTINATIONS);
render(h(App, {}), document.body);
