// SPDX-License-Identifier: Apache-2.0
// The login, the caller's roles, and the stand-in for a screen that they do not allow.

import { asError } from '../lib/api.js';
import { revealInvisible } from '../lib/bytes.js';
import { a, button, code, div, form, h1, img, p } from '../lib/dom.js';
import { formatInstant, num } from '../lib/format.js';
import { caller, isClusterWide, logIn, loginError, logOut, roleFor, roleName, security, startIssuerLogin } from '../lib/login.js';
import { almadiaLine } from '../lib/shell.js';
import { actionButton, commandBox, FormField } from '../ui/controls.js';
import { card, emptyState, facts, muted, notice, pageHead, panel } from '../ui/layout.js';
import { showToast } from '../ui/overlays.js';
import { dataTable } from '../ui/table.js';
import { useState } from '../vendor/hooks.js';
import { h } from '../vendor/preact.js';

/** @type {Field} */
const TOKEN_FIELD = {
  name: 'token',
  label: 'API key or JWT',
  type: 'password',
  help: 'An administrator makes a key with “almadia keys create”.',
};

/** @param {{error?: Error}} props */
function LoginForm(props) {
  const [token, setToken] = useState('');
  const [failure, setFailure] = useState(/** @type {Error | undefined} */ (undefined));
  const { tls, issuer } = security.get() ?? {};
  const error = failure ?? props.error;
  if (!tls || location.protocol !== 'https:')
    return div(
      { class: 'stack padded' },
      p('Logging in needs HTTPS all the way to the broker.'),
      location.protocol !== 'https:' &&
        a({ class: 'button primary', href: location.href.replace('http:', 'https:') }, 'Continue with HTTPS'),
    );
  /** @param {Event} event */
  function onSubmit(event) {
    event.preventDefault();
    logIn(token.trim()).catch(setFailure);
  }
  return form(
    { class: 'stack padded', onSubmit },
    error && notice('bad', error.message),
    issuer && actionButton('Log in with single sign-on', () => startIssuerLogin().catch(setFailure), 'primary'),
    h(FormField, { field: TOKEN_FIELD, value: token, onChange: setToken }),
    button({ class: issuer ? '' : 'primary', disabled: !token.trim() }, 'Log in'),
  );
}

export const loginScreen = () => [
  div({ class: 'row' }, img({ src: 'console/icon.svg', alt: '', width: 30, height: 30 }), h1('Log in to Almadia')),
  panel(h(LoginForm, { error: loginError.get() })),
  p({ class: 'muted' }, 'A client certificate that is installed in the browser logs you in without this form.'),
];

export function accountLinks() {
  const name = caller.get().principal?.replace('spiffe://almadia/client/', '');
  return (
    security.get() &&
    div(
      { class: 'account' },
      a({ href: '#/account', title: name && `Logged in as ${name}` }, name ?? 'Log in'),
      security.get()?.credentials === 'token' &&
        actionButton(
          'Log out',
          () => logOut().catch((thrown) => showToast(`You are still logged in. ${asError(thrown).message}`)),
          'small',
        ),
    )
  );
}

/**
 * @param {string} title
 * @param {string} permission
 */
export function missingRole(title, permission, name = '*') {
  const role = roleFor(permission);
  const limit = permission.startsWith('GROUP') ? { group: name } : { topic: name };
  const patterns = isClusterWide(`ACCESS_ROLE_${role.toUpperCase()}`) ? {} : limit;
  return panel(
    emptyState(
      title,
      `An administrator can give you the ${role} role:`,
      commandBox(almadiaLine('access grant', [caller.get().principal ?? '', role], patterns)),
    ),
  );
}

/**
 * @param {Api.Binding} binding
 * @param {string[] | undefined} patterns
 */
const covered = ({ role }, patterns) =>
  patterns ? code(revealInvisible(patterns.join(', '))) : muted(isClusterWide(role) ? 'all' : 'none');

/** @type {Column<Api.Binding>[]} */
export const ROLE_COLUMNS = [
  ['Role', (row) => roleName(row.role)],
  ['Granted to', (row) => row.principal],
  ['Topics', (row) => covered(row, row.topicPatterns)],
  ['Groups', (row) => covered(row, row.groupPatterns)],
  ['Producers', (row) => covered(row, row.producerPatterns)],
  ['Subjects', (row) => covered(row, row.subjectPatterns)],
];

export function AccountScreen() {
  const { principal, groupPrincipals = [], bindings, expireTimeMs } = caller.get();
  const state = security.get();
  if (!state) return pageHead({ title: 'Account', about: 'Security is off, so everybody may do everything.' });
  const byToken = state.credentials === 'token';
  return [
    pageHead({ title: 'Account', about: !state.enforced && 'Security is not enforced yet. Calls without a role are reported and served.' }),
    principal && [
      panel(
        div(
          { class: 'padded' },
          facts({
            Principal: code(principal),
            'Member of': groupPrincipals.join(', '),
            Credentials: byToken ? 'Token' : 'Client certificate. To log out, close the browser.',
            'Valid until': expireTimeMs && formatInstant(num(expireTimeMs)),
          }),
        ),
      ),
      bindings
        ? card({ title: 'Roles', action: muted('An ACL can deny what they allow') }, dataTable(bindings, ROLE_COLUMNS))
        : missingRole('You have no role yet', 'TOPIC_DESCRIBE'),
    ],
    !(principal && byToken) && card({ title: principal ? 'Use other credentials' : 'Log in' }, h(LoginForm, { error: loginError.get() })),
  ];
}
