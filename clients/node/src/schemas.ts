// SPDX-License-Identifier: Apache-2.0
// Turns JSON into keys and values with the schema registry, and back.
import type { Connection } from './connection';
import { AlmadiaError, refusal } from './errors';
import * as pb from './generated/v1';
import { between, checkOptions, FLAG, isFields, TEXT } from './options';
import { messageOf, type ReadRecord, sizeOf } from './records';

const SCHEMAS = pb.SchemaServiceService;
const PART_ITEMS_MAX = 10_000;
// A quarter of what a broker takes, so that most answers are whole.
const PART_BYTES_MAX = 1 << 20;
const FRAME_BYTES = 5;
const NUMBER = between(0, 2 ** 31 - 1);

export interface EncodeOptions {
  /** The documents are keys, not values. */
  isKey?: boolean;
  /** Another subject than the topic's. */
  subject?: string;
  /** The subject's version; the latest by default. */
  version?: number;
  /** A schema, instead of subject and version. */
  schemaId?: number;
  /** The Protobuf message; the file's first by default. */
  messageName?: string;
}

export interface DecodeOptions {
  /** The Protobuf message of records that can be either of two. */
  messageName?: string;
}

/** A key or value that names a schema. */
export interface DecodedData {
  schemaId: number;
  /** It is text, because JSON.parse rounds numbers above 2^53. */
  json: string | null;
  /** Why `json` is null. */
  error: string | null;
  /** The full name of the Protobuf message. */
  messageName?: string;
}

/** A part is null if it names no schema. */
export interface DecodedRecord {
  key: DecodedData | null;
  value: DecodedData | null;
}

export async function encodeAll(
  connection: Connection,
  topic: string,
  documents: (string | DecodedData)[],
  options: EncodeOptions,
): Promise<Buffer[]> {
  TEXT('topic', topic);
  checkOptions('encode', options, { isKey: FLAG, subject: TEXT, version: NUMBER, schemaId: NUMBER, messageName: TEXT });
  const texts = Array.isArray(documents) ? documents.map((each) => (typeof each === 'string' ? each : each?.schemaId && each.json)) : null;
  if (!texts?.every((each) => typeof each === 'string'))
    throw new TypeError('documents must be an array of JSON texts, or of decoded data without an error: use [JSON.stringify(document)]');
  const request = pb.EncodeRequest.create({ ...options, topic });
  const named = request.version || request.schemaId ? { schemaId: 0 } : {};
  const origins = documents.map((each) => pb.DocumentOrigin.create(typeof each === 'string' ? {} : { ...each, ...named }));
  const hasOrigins = documents.some((each) => typeof each !== 'string');
  const sizes = texts.map((text) => Buffer.byteLength(text));
  const data: Buffer[] = [];
  do {
    request.json = texts.slice(data.length, endOfPart(sizes, data.length));
    if (hasOrigins) request.origins = { items: origins.slice(data.length, data.length + request.json.length) };
    const answer = await connection.call(SCHEMAS.encode, request).catch((error) => {
      if (error instanceof AlmadiaError && error.metadata.record)
        error.metadata.record = String(Number(error.metadata.record) + data.length);
      throw error;
    });
    checkProgress(answer.data.length, request.json.length);
    data.push(...answer.data);
    request.version = answer.version;
  } while (data.length < texts.length);
  return data;
}

export async function decodeAll(connection: Connection, records: ReadRecord[], options: DecodeOptions): Promise<DecodedRecord[]> {
  checkOptions('decode', options, { messageName: TEXT });
  if (!Array.isArray(records) || !records.every((each) => isFields(each) && typeof each.topic === 'string'))
    throw new TypeError('records must be an array of the records that were read');
  const all = records.map(({ topic, key, value, headers }, at) => ({ topic, at, message: messageOf(value, { key, headers }) }));
  const results = new Array<DecodedRecord>(all.length);
  for (const topic of new Set(all.map((each) => each.topic))) {
    const own = all.filter((each) => each.topic === topic);
    const sizes = own.map((each) => sizeOf(each.message));
    for (let done = 0; done < own.length;) {
      const part = own.slice(done, endOfPart(sizes, done)).map((each) => each.message);
      for (const decoded of await decodePart(connection, { ...options, topic, records: part })) results[own[done++].at] = decoded;
    }
  }
  return results;
}

async function decodePart(connection: Connection, request: pb.DecodeRequest): Promise<DecodedRecord[]> {
  try {
    const { records } = await connection.call(SCHEMAS.decode, request);
    checkProgress(records.length, request.records.length);
    return records.map(({ key, value }) => ({ key: dataOf(key), value: dataOf(value) }));
  } catch (error) {
    // A topic can hold a record that fits into no request.
    if (request.records.length > 1 || !(error instanceof AlmadiaError && error.reason === 'BATCH_TOO_LARGE')) throw error;
    return [{ key: null, value: { schemaId: 0, json: null, error: error.text } }];
  }
}

function dataOf(data?: pb.DecodedData): DecodedData | null {
  if (!data) return null;
  const { schemaId, json, error, messageName } = data;
  return { schemaId, json: json || null, error: error || null, ...(messageName && { messageName }) };
}

/** The end of the items that go into one request. A large item goes alone. */
function endOfPart(sizes: number[], start: number): number {
  const end = Math.min(sizes.length, start + PART_ITEMS_MAX);
  for (let at = start, total = 0; at < end; at++) {
    total += sizes[at] + FRAME_BYTES;
    if (at > start && total > PART_BYTES_MAX) return at;
  }
  return end;
}

function checkProgress(answered: number, asked: number): void {
  if (answered > asked || (answered === 0 && asked > 0))
    throw refusal(`The server gave ${answered} results for ${asked} items`, 'INTERNAL', {}, 'INTERNAL');
}
