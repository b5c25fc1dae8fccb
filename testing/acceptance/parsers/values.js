// SPDX-License-Identifier: Apache-2.0
// As values.py, with protobuf.js. usage: node values.js FOLDER-OF-PROTOS
const fs = require('node:fs');
const path = require('node:path');
const protobuf = require('protobufjs');

/** @typedef {{ records: { value?: Uint8Array }[] }} RecordSet */

const root = new protobuf.Root();
root.resolvePath = (/** @type {string} */ _origin, /** @type {string} */ target) => path.join(process.argv[2], target);
root.loadSync(['almadia/v1/consumer_service.proto']);

const line = JSON.parse(fs.readFileSync(0, 'utf8'));
const isFetched = line.type === 'FetchResponse';
/** @type {string[] | null} */
let values = null;
try {
  /** @type {any} */
  const message = root.lookupType(`almadia.v1.${line.type}`).decode(Buffer.from(line.hex, 'hex'));
  /** @type {RecordSet[]} */
  const sets = isFetched ? message.batches.map((/** @type {{ records: RecordSet }} */ batch) => batch.records) : [message];
  values = sets.flatMap((set) => set.records.map((record) => Buffer.from(record.value || []).toString()));
} catch (error) {
  process.stderr.write(`${error}\n`);
}
process.stdout.write(JSON.stringify(values));
