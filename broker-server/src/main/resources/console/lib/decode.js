// SPDX-License-Identifier: Apache-2.0
// Turns binary formats into JSON text. Whole numbers stay exact, and bytes that are not text become hex.

import { readableText, strictText, toHex } from './bytes.js';

const BYTES_MAX = 1024 * 1024;
const DEPTH_MAX = 40;

/** Every read past the end throws. */
export class Input {
  at = 0;

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.bytes = bytes;
  }

  get left() {
    return this.bytes.length - this.at;
  }

  /** @param {number | bigint} count */
  take(count) {
    if (count > this.left) throw new RangeError('too short');
    this.at += Number(count);
    return this.bytes.subarray(this.at - Number(count), this.at);
  }

  /** @param {number} count of bytes, the highest first */
  unsigned(count) {
    return this.take(count).reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  }

  /** @param {number} count */
  signed(count) {
    return BigInt.asIntN(8 * count, this.unsigned(count));
  }

  /** @param {number} count */
  float(count, isLittleEndian = false) {
    const view = new DataView(this.take(count).slice().buffer);
    return count === 4 ? Number(view.getFloat32(0, isLittleEndian).toPrecision(7)) : view.getFloat64(0, isLittleEndian);
  }

  varint() {
    for (let value = 0n, shift = 0n; shift < 70n; shift += 7n) {
      const [byte] = this.take(1);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new RangeError('too long');
  }
}

const quote = JSON.stringify;

/** @param {number} value */
const numberJson = (value) => (Number.isFinite(value) ? String(value) : quote(String(value)));

/**
 * @param {Input} input
 * @param {number} depth
 * @returns {string}
 */
function messagePack(input, depth) {
  const [type] = input.take(1);
  if (depth > DEPTH_MAX || type === 0xc1) throw new RangeError('not MessagePack');
  /** @type {(first: number, least?: number) => number} the size that follows a type of a family */
  const size = (first, least = 1) => Number(input.unsigned(least << (type - first)));
  /** @type {(count: number, item: () => string) => string} */
  const list = (count, item) => Array.from({ length: Math.min(count, input.left + 1) }, item).join();
  const next = () => messagePack(input, depth + 1);
  const pair = () => `${next().replace(/^[^"].*/s, (key) => quote(key))}:${next()}`;
  if (type < 0x80 || type >= 0xe0) return String((type << 24) >> 24);
  if (type < 0x90 || type >= 0xde) return `{${list(type < 0x90 ? type & 15 : size(0xde, 2), pair)}}`;
  if (type < 0xa0 || type >= 0xdc) return `[${list(type < 0xa0 ? type & 15 : size(0xdc, 2), next)}]`;
  if (type < 0xc0 || type >= 0xd9) {
    const bytes = input.take(type < 0xc0 ? type & 31 : size(0xd9));
    return quote(strictText(bytes) ?? toHex(bytes));
  }
  if (type < 0xc4) return ['null', '', 'false', 'true'][type - 0xc0];
  if (type < 0xc7) return quote(toHex(input.take(size(0xc4))));
  if (type < 0xca || type >= 0xd4) {
    const count = type < 0xca ? size(0xc7) : 1 << (type - 0xd4);
    return `{"extension":${input.signed(1)},"data":"${toHex(input.take(count))}"}`;
  }
  if (type < 0xcc) return numberJson(input.float(4 << (type - 0xca)));
  return String(type < 0xd0 ? input.unsigned(1 << (type - 0xcc)) : input.signed(1 << (type - 0xd0)));
}

/**
 * Fields by number. The wire does not say what a string of bytes is: printable text wins over a message.
 * @param {Input} input
 * @param {number} depth
 * @returns {string}
 */
function protobuf(input, depth) {
  /** @type {Map<bigint, string[]>} */
  const fields = new Map();
  while (input.left > 0) {
    const tag = input.varint();
    const [number, type] = [tag >> 3n, Number(tag & 7n)];
    if (depth > DEPTH_MAX || number === 0n || number >= 1n << 29n || ![0, 1, 2, 5].includes(type)) throw new RangeError('not Protobuf');
    const values = fields.get(number) ?? [];
    fields.set(number, values);
    if (type === 0) values.push(String(BigInt.asIntN(64, input.varint())));
    else if (type === 2) values.push(delimited(input.take(input.varint()), depth));
    else values.push(fixed(input, type === 1 ? 8 : 4));
  }
  return `{${[...fields].map(([number, values]) => `"${number}":${values.length > 1 ? `[${values}]` : values}`)}}`;
}

/**
 * @param {Uint8Array} bytes
 * @param {number} depth
 */
function delimited(bytes, depth) {
  const text = readableText(bytes);
  const message = bytes.some((byte) => byte < 32) ? whole(bytes, (input) => protobuf(input, depth + 1)) : undefined;
  return message ?? quote(text ?? toHex(bytes));
}

/**
 * A whole number read as a floating-point number is tiny, huge or not a number.
 * @param {Input} input
 * @param {number} count
 */
function fixed(input, count) {
  const bytes = input.take(count);
  const float = new Input(bytes).float(count, true);
  return String(Math.abs(float) > 1e-12 && Math.abs(float) < 1e18 ? float : new Input(bytes.toReversed()).signed(count));
}

/**
 * @param {Uint8Array} bytes
 * @param {(input: Input) => string} read
 */
function whole(bytes, read) {
  const input = new Input(bytes);
  try {
    const json = read(input);
    return input.left === 0 ? json : undefined;
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}

/**
 * The id in Confluent's prefix: a zero and four bytes. Eight bytes in all are more often a number, and registries count from 1.
 * @param {Uint8Array} bytes
 */
export const schemaId = (bytes, size = bytes.length) =>
  (size > 5 && size !== 8 && bytes[0] === 0 && bytes[1] === 0 && Number(new Input(bytes).unsigned(5))) || undefined;

/** @param {Uint8Array} bytes */
export const withoutPrefix = (bytes) => (schemaId(bytes) ? bytes.subarray(5) : bytes);

/** @type {Record<string, {title: string, decode: (bytes: Uint8Array) => string | undefined}>} */
export const FORMATS = {
  integer: {
    title: 'Integer',
    decode: (bytes) => ([1, 2, 4, 8].includes(bytes.length) ? String(new Input(bytes).signed(bytes.length)) : undefined),
  },
  msgpack: { title: 'MessagePack', decode: (bytes) => whole(bytes, (input) => messagePack(input, 0)) },
  protobuf: {
    title: 'Protobuf',
    decode: (bytes) =>
      whole(withoutPrefix(bytes), (input) => {
        // The prefix goes on with the path of the message in its schema, as zigzag numbers behind their count.
        for (let count = schemaId(bytes) ? input.varint() >> 1n : 0; count > 0; count--) input.varint();
        return protobuf(input, 0);
      }),
  },
};

/**
 * @param {Uint8Array} bytes
 * @param {string} format
 * @returns {string | undefined} undefined unless the bytes have that format
 */
export const decode = (bytes, format) =>
  Object.hasOwn(FORMATS, format) && bytes.length > 0 && bytes.length <= BYTES_MAX ? FORMATS[format].decode(bytes) : undefined;
