#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// Reads, processes and writes exactly once. Start any number of workers, each with its own MEMBER_ID, and kill them at any time.
// usage: pipeline.js HOST:PORT[,HOST:PORT...] SOURCE_TOPIC TARGET_TOPIC MEMBER_ID
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

/** @typedef {{ key: Buffer, value: Buffer }} Event */
/** @typedef {{ partition_session_id: string, next_offset: string, batches: { records: { records: Event[] } }[] }} ConsumeRecords */
/** @typedef {InstanceType<grpc.ServiceClientConstructor>} Stub */
const files = ['consumer', 'producer', 'transaction'].map((name) => `almadia/v1/${name}_service.proto`);
const options = { includeDirs: [path.join(__dirname, '../../proto/src/main/proto')], keepCase: true, longs: String, defaults: true };
const api = /** @type {any} */ (grpc.loadPackageDefinition(loader.loadSync(files, options))).almadia.v1;
const [servers, source, target, member_id] = process.argv.slice(2);
const group = `${target}-workers`;
const KEEPALIVE = { 'grpc.keepalive_time_ms': 10_000, 'grpc.keepalive_timeout_ms': 5_000 };
const { INVALID_ARGUMENT, NOT_FOUND, UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED } = grpc.status;
const FATAL = [INVALID_ARGUMENT, NOT_FOUND, UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED];

/** Files an event under its customer and under its order. This may run twice for an event, but only one result is committed. */
const transform = (/** @type {Event} */ { key, value }) => [{ key, value }, { key: Buffer.from(JSON.parse(`${value}`).order), value }];

/** @type {(stub: Stub, method: string, request: object) => Promise<any>} */
const call = (stub, method, request) => promisify(stub[method]).call(stub, request, { deadline: Date.now() + 10_000 });

/** Stages the results. The returned commit makes them readable and moves the group's offset, or does neither. */
async function stage(/** @type {Stub[]} */ [producer, transactions], /** @type {ConsumeRecords} */ part) {
  const records = part.batches.flatMap((batch) => batch.records.records).flatMap(transform);
  const { transaction } = await call(transactions, 'BeginTransaction', { group, timeout_ms: 15_000 });
  const write = { topic: target, batch: { records: { records } }, transaction };
  /** @type {{ receipt: Buffer }[]} */
  const staged = records.length ? (await call(producer, 'Produce', write)).results : [];
  const offsets = [{ partition_session_id: part.partition_session_id, next_offset: part.next_offset }];
  return { transaction, offsets, receipts: staged.map((each) => each.receipt), record_count: records.length };
}

/** Serves one stream. It need not wait for commits: a refused commit ends the stream, and no later one counts. */
async function work(/** @type {string} */ server) {
  const services = [api.ConsumerService, api.ProducerService, api.TransactionService];
  const [consumer, ...writers] = services.map((Service) => new Service(server, grpc.credentials.createInsecure(), KEEPALIVE));
  const stream = consumer.Consume();
  stream.write({ open: { group, member_id, topics: [source], delivery: 'DELIVERY_MODE_EXACTLY_ONCE' } });
  stream.write({ credit: { bytes: 1 << 17 } });
  try {
    for await (const { opened, records, revoking, partition_error, going_away } of stream) {
      if (opened?.missing_topics.length) console.error(`${member_id} waits for the topic ${source}, which does not exist`);
      if (records) stream.write({ commit: await stage(writers, records) });
      if (records) stream.write({ credit: { bytes: records.charged_bytes } });
      // The partition's last commit precedes this message in the stream.
      if (revoking) stream.write({ revoke_done: { partition_session_ids: [revoking.partition_session_id] } });
      if (partition_error) throw new Error(partition_error.failure.message);
      if (going_away) return;
    }
  } finally {
    stream.on('error', () => {}).cancel(); // cancelling emits an error
    for (const stub of [consumer, ...writers]) stub.close();
  }
}

/** After any failure, drops the work in progress and resends nothing. The next stream starts at the committed offsets. */
async function main(/** @type {string[]} */ addresses) {
  for (let attempt = 0; ; attempt++) {
    await work(addresses[attempt % addresses.length]).catch((error) => {
      if (typeof error.code !== 'number' || FATAL.includes(error.code)) throw error;
      console.error(`${member_id} reconnects after ${grpc.status[error.code]}: ${error.details}`);
    });
    await sleep(200);
  }
}

main(servers.split(','));
