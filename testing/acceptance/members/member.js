#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// A member of a consumer group on plain stubs. Writes a line for each record, `time partition offset`, before it commits it.
// usage: member.js HOST:PORT[,HOST:PORT...] GROUP TOPIC MEMBER_ID     (SIGTERM leaves the group)
'use strict';
const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const protos = path.join(__dirname, '../../../proto/src/main/proto');
const options = { includeDirs: [protos], keepCase: true, longs: Number, enums: String, defaults: true, oneofs: true };
const api = grpc.loadPackageDefinition(loader.loadSync('almadia/v1/consumer_service.proto', options)).almadia.v1;
const keepalive = { 'grpc.keepalive_time_ms': 10_000, 'grpc.keepalive_timeout_ms': 3_000 };

const [servers, group, topic, member_id] = process.argv.slice(2);
let leaving = false;
process.on('SIGTERM', () => { leaving = true; });

/** One stream, until it breaks or has left. */
function session(server) {
  const client = new api.ConsumerService(server, grpc.credentials.createInsecure(), keepalive);
  const stream = client.Consume();
  const sources = new Map();
  stream.write({ open: { group, topics: [topic], member_id, progress_interval_ms: 500 } });
  stream.write({ credit: { records: 10_000, bytes: 4 << 20 } });
  return new Promise((resolve) => {
    const end = (error) => { client.close(); resolve(error); };
    stream.on('error', end);
    stream.on('end', end);
    stream.on('data', ({ message, assigned, records, revoking }) => {
      if (leaving) stream.write({ leave: {} });
      if (message === 'assigned') {
        sources.set(assigned.partition_session_id, assigned.source.partition);
      } else if (message === 'records') {
        const { partition_session_id, next_offset, charged_records, charged_bytes } = records;
        const lines = [];
        for (const { first_offset, record_count } of records.batches) {
          for (let i = 0; i < record_count; i++) lines.push(`${Date.now()} ${sources.get(partition_session_id)} ${first_offset + i}\n`);
        }
        fs.writeSync(1, lines.join(''));
        stream.write({ commit: { offsets: [{ partition_session_id, next_offset }] } });
        stream.write({ credit: { records: charged_records, bytes: charged_bytes } });
      } else if (message === 'revoking') {
        stream.write({ revoke_done: { partition_session_ids: [revoking.partition_session_id] } });
      }
    });
  });
}

async function main() {
  const addresses = servers.split(',');
  for (let i = 0; !leaving; i++) {
    const error = await session(addresses[i % addresses.length]);
    if (error) {
      console.error(`${member_id} at ${addresses[i % addresses.length]}: ${error.message}`);
      await new Promise((resolve) => { setTimeout(resolve, 100); });
    }
  }
}

main().then(() => process.exit(0));
