// SPDX-License-Identifier: Apache-2.0
// Logs in with an API key or a JWT over TLS, and writes a record. usage: node secure.js HOST:PORT TOPIC CA_FILE TOKEN_FILE
const { readFile } = require('node:fs/promises');
const { Client } = require('almadia');

const [server, topic, ca, tokenFile] = process.argv.slice(2);
// The file is read for each call, so a renewed token needs no restart.
const client = new Client(server, { ca, token: () => readFile(tokenFile, 'utf8') });

async function main() {
  const { offset } = await client.send(topic, 'node');
  console.log(`node: logged in with a token and wrote offset ${offset}`);
}

main().finally(() => client.close());
