// SPDX-License-Identifier: Apache-2.0
// What the tests share: one real broker, and servers whose answers a test gives.
const { EventEmitter, on, once } = require('node:events');
const { createServer } = require('node:net');
const { test: untimed } = require('node:test');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { Client } = require('almadia');
const { startBroker } = require('almadia/testing');
const { GetGroupRequest, GroupServiceService } = require('almadia/v1');

const HANG_MS = 120_000;

const test = (rule, body) => untimed(rule, { timeout: HANG_MS }, body);
const range = (count) => [...Array(count).keys()];

/** The broker of run.js. A file that runs alone starts its own. */
async function sharedBroker() {
  const server = process.env.ALMADIA_TEST_SERVER;
  return server ? { server, stop() {} } : startBroker();
}

/** An address at which nobody listens. */
async function closedPort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await promisify(server.close).call(server);
  return `127.0.0.1:${port}`;
}

/** A client that the test's end closes. Its `warnings` has the log, and `warned` waits for a line. */
function clientFor(context, server, options) {
  const [warnings, lines] = [[], new EventEmitter()];
  const client = new Client(server, { logger: { warn: (text) => warnings.push(text) && lines.emit('line') }, ...options });
  context.after(() => client.close().catch(() => {}));
  async function warned(pattern) {
    while (!warnings.some((text) => pattern.test(text))) await once(lines, 'line');
  }
  return Object.assign(client, { warnings, warned });
}

/** Serves these methods. `next(name)` gives their calls in order, as [call, answer], and `count` how many have come. */
async function fakeServer(context, service, names, address = '127.0.0.1:0', options = {}) {
  const [server, calls] = [new grpc.Server(options), new EventEmitter()];
  const queues = Object.fromEntries(names.map((name) => [name, on(calls, name)]));
  const count = Object.fromEntries(names.map((name) => [name, 0]));
  const handlerOf = (name) => (call, answer) => ++count[name] && calls.emit(name, call, answer);
  server.addService(service, Object.fromEntries(names.map((name) => [name, handlerOf(name)])));
  const port = await promisify(server.bindAsync).call(server, address, grpc.ServerCredentials.createInsecure());
  const kill = () => server.forceShutdown();
  context.after(kill);
  return { address: `127.0.0.1:${port}`, next: async (name) => (await queues[name].next()).value, count, kill };
}

/** A status as a broker sends it. */
function statusOf(code, reason, fields = {}) {
  const { ErrorInfo, Status } = require('../dist/generated/almadia/rpc/status');
  const value = Buffer.from(ErrorInfo.encode(ErrorInfo.create({ reason, metadata: { outcome: 'NOT_APPLIED', ...fields } })).finish());
  const details = Status.encode(Status.create({ details: [{ typeUrl: 'type.googleapis.com/google.rpc.ErrorInfo', value }] })).finish();
  const metadata = new grpc.Metadata();
  metadata.set('grpc-status-details-bin', Buffer.from(details));
  return { code: grpc.status[code], details: reason, metadata };
}

async function recordsOf(client, topic) {
  const records = [];
  for await (const record of await client.reader(topic, { untilEnd: true })) records.push(record);
  return records;
}

const valuesOf = async (client, topic) => (await recordsOf(client, topic)).map(({ value }) => String(value).trim());

/** The committed offsets of a group that reads one topic, in the order of the partitions. */
async function committedOf(client, name) {
  const { group } = await client.call(GroupServiceService.getGroup, GetGroupRequest.create({ group: name }));
  return group.partitions.sort((a, b) => a.source.partition - b.source.partition).map((each) => Number(each.committedOffset ?? 0));
}

async function fill(client, topic, values, options) {
  const producer = client.producer();
  for (const value of values) await producer.sendBuffered(topic, String(value), options);
  await producer.close();
}

module.exports = { clientFor, closedPort, committedOf, fakeServer, fill, range, recordsOf, sharedBroker, statusOf, test, valuesOf };
