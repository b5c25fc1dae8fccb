// SPDX-License-Identifier: Apache-2.0
// An error doubts the address and the TLS settings only if nothing has shown that they fit.
const assert = require('node:assert/strict');
const pb = require('almadia/v1');
const { clientFor, fakeServer, test } = require('./support');

const serve = (context) => fakeServer(context, pb.TopicServiceService, ['getTopic']);

/** Makes one attempt. */
function adviceOf({ connection }) {
  const call = connection.call(pb.TopicServiceService.getTopic, { topic: 't' }, undefined, { mayRetry: () => false });
  return call.then(assert.fail, (error) => error.advice);
}

test('a client that never connects gets advice on TLS', async (context) => {
  const fake = await serve(context);
  assert.match(await adviceOf(clientFor(context, fake.address.replace('127.0.0.1', 'localhost'), { tls: true })), /TLS/);
});

test('a client that has lost an answer gets no advice on TLS', async (context) => {
  const fake = await serve(context);
  const client = clientFor(context, fake.address);
  const lost = adviceOf(client);
  await fake.next('getTopic');
  fake.kill();
  assert.doesNotMatch(await lost, /TLS/);
});

test('a client that had an answer gets no advice on TLS when its broker is gone', async (context) => {
  const fake = await serve(context);
  const client = clientFor(context, fake.address);
  await Promise.all([client.getTopic('t'), fake.next('getTopic').then(([, answer]) => answer(null, pb.GetTopicResponse.create()))]);
  fake.kill();
  assert.doesNotMatch((await adviceOf(client)) + (await adviceOf(client)), /TLS/);
});

test('a call that times out gets no advice on TLS', async (context) => {
  const fake = await serve(context);
  assert.doesNotMatch(await adviceOf(clientFor(context, fake.address, { timeoutMs: 200 })), /TLS/);
});
