// SPDX-License-Identifier: Apache-2.0
// A mock OpenID Connect issuer on loopback. It demands PKCE, and takes each code and refresh token once.

const crypto = require('node:crypto');
const http = require('node:http');
const { text } = require('node:stream/consumers');

const ISSUER = process.argv[2];
const { publicKey, privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });

/** @type {Map<string | null, URLSearchParams>} the authorization request of each code and refresh token */
const grants = new Map();

/** @param {URLSearchParams} request */
function newGrant(request) {
  const secret = `canary;${crypto.randomUUID()}`;
  grants.set(secret, request);
  return secret;
}

/** @param {string[]} groups */
function signedToken(groups) {
  // The padding makes the token too long for one cookie.
  const claims = { iss: ISSUER, aud: 'almadia', sub: 'ann', groups, exp: Math.floor(Date.now() / 1000) + 300, padding: 'x'.repeat(3200) };
  const content = [{ alg: 'ES256', kid: 'one' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${content}.${crypto.sign('sha256', Buffer.from(content), { key: privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
}

/** @param {URLSearchParams} form */
function tokens(form) {
  const isRefresh = form.get('grant_type') === 'refresh_token';
  const secret = form.get(isRefresh ? 'refresh_token' : 'code');
  const request = grants.get(secret);
  grants.delete(secret);
  if (request?.get('client_id') !== 'console' || form.get('client_id') !== 'console') return undefined;
  // Some issuers have opaque access tokens, so that only the ID token is of use.
  if (isRefresh) return { access_token: 'canary', id_token: signedToken(['ops', 'renewed']), refresh_token: newGrant(request) };
  const challenge = crypto
    .createHash('sha256')
    .update(form.get('code_verifier') ?? '')
    .digest('base64url');
  const isProven = request.get('code_challenge') === challenge && request.get('redirect_uri') === form.get('redirect_uri');
  return isProven ? { access_token: signedToken(['ops']), refresh_token: newGrant(request) } : undefined;
}

/** @param {URLSearchParams} request */
function loginPage(request) {
  /** @param {Record<string, string>} result */
  const back = (result) => `${request.get('redirect_uri')}?${new URLSearchParams({ ...result, state: request.get('state') ?? '' })}`;
  return `<a href="${back({ code: newGrant(request) })}">Continue as ann</a> <a href="${back({ error: 'access_denied' })}">Decline</a>`;
}

/** @type {Record<string, ((fields: URLSearchParams) => object | string | undefined) | undefined>} */
const ROUTES = {
  '/.well-known/openid-configuration': () => ({
    issuer: ISSUER,
    jwks_uri: `${ISSUER}/keys`,
    authorization_endpoint: `${ISSUER}/authorize`,
    token_endpoint: `${ISSUER}/token`,
  }),
  '/keys': () => ({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'one' }] }),
  '/authorize': loginPage,
  '/token': tokens,
  '/': () => 'Another site',
};

http
  .createServer(async (request, response) => {
    const url = new URL(request.url ?? '', ISSUER);
    const body = ROUTES[url.pathname]?.(new URLSearchParams(url.search || (await text(request))));
    response.writeHead(body ? 200 : 400, { 'content-type': typeof body === 'string' ? 'text/html' : 'application/json' });
    response.end(typeof body === 'string' ? body : JSON.stringify(body ?? { error: 'invalid_grant' }));
  })
  .listen(Number(new URL(ISSUER).port), '127.0.0.1', () => console.log('ready'));
