// SPDX-License-Identifier: Apache-2.0
// Records as programs write and read them.
import { gzipSync } from 'node:zlib';
import * as pb from './generated/v1';

/** Text is sent as UTF-8. Do not change a buffer that you have sent. */
export type Data = Uint8Array | string | null;
export type Compression = 'none' | 'gzip';

export interface SendOptions {
  key?: Data;
  headers?: Record<string, Data> | [string, Data][];
  partition?: number;
  timestampMs?: number;
  recordId?: Data;
}

export interface TopicPartition {
  topic: string;
  partition: number;
}

export interface ReadRecord extends TopicPartition {
  offset: number;
  key: Buffer | null;
  /** null is a tombstone. */
  value: Buffer | null;
  headers: [string, Buffer | null][];
  /** The producer's timestamp, or else the time of the append. */
  timestampMs: number;
}

const EMPTY = Buffer.alloc(0);

export function recordOf(topic: string, partition: number, offset: number, message: pb.Record, appendTimeMs: bigint): ReadRecord {
  const headers = message.headers.map(({ key, value, valueIsNull }): [string, Buffer | null] => [
    key,
    valueIsNull && !value.length ? null : value,
  ]);
  const timestampMs = Number(message.timestampMs || appendTimeMs);
  return { topic, partition, offset, key: message.key ?? null, value: message.value ?? null, headers, timestampMs };
}

export function* recordsOf(topic: string, partition: number, batches: pb.StoredBatch[]): Generator<ReadRecord, undefined> {
  for (const { firstOffset, offsetDeltas, records, appendTimeMs } of batches) {
    const first = Number(firstOffset);
    let at = 0;
    for (const message of records?.records ?? []) {
      yield recordOf(topic, partition, first + (offsetDeltas.length ? Number(offsetDeltas[at]) : at), message, appendTimeMs);
      at++;
    }
  }
}

export function encode(data: Data | undefined): Buffer | undefined {
  if (typeof data === 'string') return Buffer.from(data);
  if (data instanceof Uint8Array) return data instanceof Buffer ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  if (data === null || data === undefined) return undefined;
  throw new TypeError(`keys and values are buffers, strings or null, not ${typeof data}: serialize them first`);
}

export function messageOf(value: Data, { key, headers = [], partition, timestampMs, recordId }: SendOptions): pb.Record {
  if (partition !== undefined && (partition | 0) !== partition) throw new TypeError(`partition must be an integer, not ${partition}`);
  return {
    key: encode(key),
    value: encode(value),
    headers: (Array.isArray(headers) ? headers : Object.entries(headers)).map(([name, data]) => ({
      key: name,
      value: encode(data) ?? EMPTY,
      valueIsNull: data === null,
    })),
    timestampMs: timestampMs ? BigInt.asIntN(64, BigInt(Math.floor(timestampMs))) : 0n,
    recordId: encode(recordId) ?? EMPTY,
  };
}

/** At least the bytes of the record in a batch. */
export function sizeOf({ key, value, headers, recordId }: pb.Record): number {
  let size = 32 + (key?.length ?? 0) + (value?.length ?? 0) + recordId.length;
  for (const header of headers) size += 17 + Buffer.byteLength(header.key) + header.value.length;
  return size;
}

export function batchOf(records: pb.Record[], compression: Compression): pb.RecordBatch {
  const recordCount = records.length;
  if (compression !== 'gzip') return { records: { records }, recordCount };
  const plain = pb.RecordSet.encode({ records }).finish();
  const data = gzipSync(plain, { level: 1 });
  return { compressed: { codec: pb.Codec.CODEC_GZIP, data, recordCount, uncompressedBytes: BigInt(plain.length) }, recordCount };
}
