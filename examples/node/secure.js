#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// Logs in with an API key or a JWT over TLS, and writes a record.
// usage: secure.js HOST:PORT TOPIC CA_FILE TOKEN_FILE
const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const options = { includeDirs: [path.join(__dirname, '../../proto/src/main/proto')], keepCase: true, longs: String, defaults: true };
const api = /** @type {any} */ (grpc.loadPackageDefinition(loader.loadSync('almadia/v1/producer_service.proto', options))).almadia.v1;
const [server, topic, caFile, tokenFile] = process.argv.slice(2);
const producer = new api.ProducerService(server, grpc.credentials.createSsl(fs.readFileSync(caFile)));

// This line logs in. Pass it to every call and stream.
const login = grpc.Metadata.fromHttp2Headers({ authorization: `Bearer ${fs.readFileSync(tokenFile, 'utf8').trim()}` });

/** @type {grpc.requestCallback<{ results: { first_offset: string }[] }>} */
const done = (error, answer) => {
  if (error) throw error;
  console.log(`node: logged in with a token and wrote offset ${answer?.results[0].first_offset}`);
  producer.close();
};
const batch = { records: { records: [{ value: Buffer.from('node') }] } };
producer.Produce({ topic, partition: 0, batch }, login, { deadline: Date.now() + 30_000 }, done);
