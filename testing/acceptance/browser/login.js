// SPDX-License-Identifier: Apache-2.0
// Logins to a broker that enforces security, and the screens of callers with few rights.

const assert = require('node:assert/strict');
const { settings } = require('./broker');
const { runSteps } = require('./user');

/** @typedef {import('./user').Step} Step */
/** @typedef {InstanceType<typeof import('./user').User>} User */

const LOGIN = 'Log in to Almadia';

/**
 * @param {User} user
 * @param {string} route
 */
async function startAt(user, route) {
  await user.page.goto('about:blank');
  await user.page.context().clearCookies();
  await user.open(route);
}

/**
 * @param {User} user
 * @param {string} token
 */
async function logIn(user, token, route = '') {
  await startAt(user, route);
  await user.fill({ 'API key or JWT': token });
  await user.click('Log in');
}

/** @type {Step} */
async function isLedToHttpsAndRefusedAWrongToken(user) {
  await user.page.goto(settings.url.replace('https:', 'http:'));
  await user.click('Continue with HTTPS');
  await user.sees('API key or JWT');
  await logIn(user, 'alm_canary');
  await user.sees('The API key is wrong');
  await user.inspect('login');
}

/** @type {Step} */
async function aWriterProducesButDoesNotRead(user) {
  await logIn(user, settings.tokens.writer, 'topics/billing.invoices');
  await user.sees('almadia access grant key:writer reader --topic billing.invoices');
  await user.click('Produce');
  await user.order({ Value: 'hello' }, 'a value of 5 B');
  await user.inspect('writer');
}

/** @type {Step} */
async function aWriterRegistersOnlyInItsSubjects(user) {
  await user.open('schemas/salaries-value');
  await user.sees('almadia access grant key:writer viewer --topic salaries');
  for (const [subject, isAllowed] of Object.entries({ 'billing.invoices-key': true, 'billing.other': false, 'common/money': true })) {
    await user.open(`schemas/${encodeURIComponent(subject)}`);
    await user.sees(subject, user.main.locator('h1'));
    assert.equal(await user.page.getByRole('button', { name: 'Register version' }).isEnabled(), isAllowed);
    assert.ok(await user.page.getByRole('button', { name: 'Change settings' }).isDisabled());
  }
  await user.click('Register version');
  await user.order({ Schema: '"long"' }, 'Adds version 1');
  await user.click('key:writer');
  await user.sees('common/*', user.main.locator('[data-title=Subjects]'));
}

/** @type {Step} */
async function aReaderSeesOnlyItsTopicsAndLogsOut(user) {
  await logIn(user, settings.tokens.reader);
  await user.sees('billing.invoices');
  assert.doesNotMatch(await user.main.innerText(), /salaries/);
  assert.deepEqual(await user.page.locator('.sidebar nav a').allInnerTexts(), ['Topics', 'Schemas', 'API']);
  await user.click('billing.invoices');
  await user.sees('hello', user.records);
  assert.ok(await user.page.getByRole('button', { name: 'Produce' }).isDisabled());
  for (const tab of ['Partitions', 'Groups', 'Traffic', 'Settings']) {
    await user.click(tab, user.main);
    await user.page.locator('.loading').waitFor({ state: 'detached' });
  }
  await user.open('brokers');
  await user.sees('Your roles do not cover this screen');
  await user.click('Log out');
  await user.sees(LOGIN);
  assert.deepEqual(await user.page.context().cookies(), []);
}

/** @type {Step} */
async function aQueueSaysWhichRightIsMissing(user) {
  await logIn(user, settings.tokens.worker, 'queues/mailer');
  await user.sees('To release a job or make it dead, you need the owner role');
  await user.click('Dead letters');
  await user.sees('almadia access grant key:worker reader --topic DEAD_LETTER_TOPIC');
  await user.click('Settings', user.main);
  await user.sees('kept in a topic that you may not see');
  await logIn(user, settings.tokens.viewer, 'queues/mailer');
  await user.sees('You may not see these jobs');
  await user.click('Queues');
  await user.sees('no workers', user.row('mailer'));
}

/** @type {Step} */
async function theCookieServesOnlyTheConsole(user) {
  await logIn(user, settings.tokens.nobody);
  await user.sees('You have no role yet');
  assert.equal(await user.page.evaluate(() => document.cookie + JSON.stringify([localStorage, sessionStorage])), '[{},{}]');
  assert.equal(await user.page.evaluate(async () => (await fetch('almadia.v1.AccessService/WhoAmI')).status), 401);
  assert.equal(await postFromAnotherSite(user, 'console/session/logout'), 403);
  await user.open('account');
  await user.sees('key:nobody');
}

/**
 * Submits a form of another site, and returns the status.
 * @param {User} user
 * @param {string} path
 */
async function postFromAnotherSite(user, path) {
  const url = `${settings.url}/${path}`;
  await user.page.goto(settings.issuer);
  await user.page.setContent(`<form method="post" action="${url}"><button name="forged">Win</button></form>`);
  const [response] = await Promise.all([user.page.waitForResponse(url), user.click('Win')]);
  await user.sees('HTTP_ACCESS_DENIED');
  return response.status();
}

/** @type {Step} */
async function aDeclinedOrForgedIssuerLoginFails(user) {
  await startAt(user, '');
  await user.click('Log in with single sign-on');
  const stolen = new URL((await user.page.getByText('Continue as ann').getAttribute('href')) ?? '');
  await user.click('Decline');
  await user.sees('The issuer refused the login: access_denied');
  await user.page.goto(stolen.href);
  await user.sees('This login was not started in this tab');

  // With the right state, the code still belongs to another PKCE verifier.
  await user.click('Log in with single sign-on');
  await user.sees('Decline');
  stolen.searchParams.set('state', new URL(user.page.url()).searchParams.get('state') ?? '');
  await user.page.goto(stolen.href);
  await user.sees('The issuer did not complete the login');
}

/** @type {Step} */
async function anOperatorLogsInAtTheIssuerAndStaysLoggedIn(user) {
  await startAt(user, 'brokers');
  await user.click('Log in with single sign-on');
  await user.click('Continue as ann');
  await user.sees('Rebalance');
  assert.equal(user.page.url(), `${settings.url}/#/brokers`);
  await user.click('Overview');
  await user.sees('salaries');
  await user.click('jwt:ann');
  await user.inspect('account');
  await user.page.clock.setSystemTime(Date.now() + 280_000);
  await user.sees('group:renewed');
  await user.click('Log out');
  await user.sees(LOGIN);
  assert.deepEqual(await user.page.context().cookies(), []);
}

/** @type {Step} */
async function aCertificateLogsInAndOutlastsADeletedKey(user) {
  assert.equal(await postFromAnotherSite(user, 'v1/topics/salaries/records'), 403);
  await user.open('');
  await user.sees('The cluster is healthy');
  await logIn(user, settings.tokens.nobody, 'account');
  await user.sees('You have no role yet');

  const deleted = await user.page.request.post(`${settings.url}/almadia.v1.AccessService/DeleteApiKey`, { data: { name: 'nobody' } });
  assert.ok(deleted.ok());
  await user.sees('spiffe://almadia/client/admin');
}

/** @type {Step} */
async function anAdministratorManagesKeysAndRoles(user) {
  await startAt(user, 'access');
  await user.click('Create key');
  await user.order({ Name: 'shop', 'Valid for days': '30' }, 'key:shop');
  const token = await user.main.locator('.notice code').innerText();
  const headers = { authorization: `Bearer ${token}` };
  const write = async () => (await user.page.request.post(`${settings.url}/v1/topics/salaries/records`, { headers, data: '1' })).status();
  await user.click('Grant role');
  await user.order(
    { Principal: 'key:shop', Role: 'writer', Topics: 'salaries, billing.*', Subjects: 'shop/*' },
    'Gives key:shop the writer role',
  );
  await user.sees('key:shop', user.main.locator('table').first());
  assert.equal(await write(), 200);
  await user.sees(/^User:interndenyREAD10.0.0.0\/8every topic that starts with sal$/);
  await user.sees(/^User:internallowREADany hostevery topic$/);
  await user.inspect('access');
  await user.click('Hide');
  await user.click('Revoke', user.row('key:shop'));
  assert.match(await user.plan({}, 'Takes the writer role'), / --subject 'shop\/\*' /);
  await user.confirm();
  await user.row('key:shop').waitFor({ state: 'detached' });
  await user.click('Delete', user.row('shop'));
  await user.order({ 'Type shop to confirm': 'shop' }, 'are refused');
  assert.equal(await write(), 401);
}

/** @type {Step} */
async function plansNameUnknownNamesAndInheritedRoles(user) {
  await startAt(user, 'access');
  await user.click('Grant role');
  await user.fill({ Principal: 'reader', Role: 'reader', Topics: 'salaries' }, user.dialog);
  await user.sees('Write key:reader for the key');
  assert.ok(await user.dialog.getByRole('button', { name: 'Grant' }).isDisabled());
  await user.plan({ Principal: 'key:ann', Topics: 'salarys, billing.*' }, 'There is no topic salarys');
  await user.order({}, 'There is no API key ann');
  await user.click('Create key');
  await user.plan({ Name: 'ann' }, 'The new key has these roles at once');
  await user.sees('salarys', user.dialog);
  await user.dismiss();
}

/** @type {Step} */
async function advisesAClusterWideRoleWithoutPatterns(user) {
  await logIn(user, settings.tokens.reader, 'access');
  await user.sees(/^almadia access grant key:reader admin( --(server|certs) \S+)*$/);
}

async function run() {
  // The browser does not know the scenario's CA.
  const options = { ignoreHTTPSErrors: true };
  const admin = `${settings.directory}/certs/admin/tls`;
  await runSteps(
    [
      isLedToHttpsAndRefusedAWrongToken,
      aWriterProducesButDoesNotRead,
      aWriterRegistersOnlyInItsSubjects,
      aReaderSeesOnlyItsTopicsAndLogsOut,
      advisesAClusterWideRoleWithoutPatterns,
      aQueueSaysWhichRightIsMissing,
      theCookieServesOnlyTheConsole,
      aDeclinedOrForgedIssuerLoginFails,
      anOperatorLogsInAtTheIssuerAndStaysLoggedIn,
    ],
    settings.url,
    options,
  );
  await runSteps(
    [aCertificateLogsInAndOutlastsADeletedKey, anAdministratorManagesKeysAndRoles, plansNameUnknownNamesAndInheritedRoles],
    settings.url,
    {
      ...options,
      clientCertificates: [{ origin: settings.url, certPath: `${admin}.crt`, keyPath: `${admin}.key` }],
    },
  );
}

run();
