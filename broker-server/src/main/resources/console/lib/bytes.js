// SPDX-License-Identifier: Apache-2.0
// Keys, values and headers are bytes, which the API writes as base64.

const STRICT_UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const LENIENT_UTF8 = new TextDecoder('utf-8', { ignoreBOM: true });
/** Control characters other than tab and line feed, and characters that hide or reorder text. */
const INVISIBLE = /[^\P{Cc}\t\n]|[\p{Bidi_Control}\u200b\ufeff]/gu;
const HEX_LINE_BYTES = 8;

/** @param {string} binary one character per byte, as from atob */
export function binaryToBytes(binary) {
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** @param {string} base64 */
export const fromBase64 = (base64) => binaryToBytes(atob(base64));

/** @param {string} text */
export const toBase64 = (text) => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

export const base64Size = (base64 = '') => (base64.length / 4) * 3 - (base64.endsWith('==') ? 2 : Number(base64.endsWith('=')));

/**
 * @param {Uint8Array} bytes
 * @param {boolean} cut the bytes may end inside a character
 * @returns {string | undefined} undefined unless the bytes are UTF-8
 */
export function strictText(bytes, cut = false) {
  try {
    return STRICT_UTF8.decode(
      cut
        ? bytes.subarray(
            0,
            bytes.findLastIndex((byte) => (byte & 0xc0) !== 0x80),
          )
        : bytes,
    );
  } catch {
    return undefined;
  }
}

/** @param {Uint8Array} bytes */
export const lenientText = (bytes) => LENIENT_UTF8.decode(bytes);

/**
 * Small numbers and protobuf messages are often valid UTF-8, but text has no bytes below the tab.
 * @param {Uint8Array} bytes
 */
export const readableText = (bytes, cut = false) => (bytes.subarray(0, 1024).some((byte) => byte < 9) ? undefined : strictText(bytes, cut));

/**
 * The id in Confluent's prefix: a zero and four bytes. Eight bytes in all are more often a number, and registries count from 1.
 * @param {Uint8Array} bytes
 */
export const schemaId = (bytes, size = bytes.length) =>
  (size > 5 && size !== 8 && bytes[0] === 0 && bytes[1] === 0 && (bytes[2] << 16) | (bytes[3] << 8) | bytes[4]) || undefined;

/** @param {Uint8Array} bytes */
export const withoutPrefix = (bytes) => (schemaId(bytes) ? bytes.subarray(5) : bytes);

/** @param {number} value */
const hex = (value, digits = 2) => value.toString(16).padStart(digits, '0');

/** @param {string} text */
export const revealInvisible = (text) => text.replace(INVISIBLE, (each) => `‹U+${hex(each.charCodeAt(0), 4).toUpperCase()}›`);

/** @param {Uint8Array} bytes */
export const toHex = (bytes) => Array.from(bytes, (byte) => hex(byte)).join(' ');

/**
 * @param {Uint8Array} bytes
 * @param {number} from
 * @param {number} to exclusive
 */
export function hexDump(bytes, from, to) {
  const lines = [];
  for (let at = from; at < Math.min(to, bytes.length); at += HEX_LINE_BYTES) {
    const line = bytes.subarray(at, at + HEX_LINE_BYTES);
    lines.push(`${hex(at, 6)}  ${toHex(line).padEnd(HEX_LINE_BYTES * 3)} ${String.fromCharCode(...line).replace(/[^ -~]/g, '.')}`);
  }
  return lines.join('\n');
}

/**
 * A member of a record's JSON line. Bytes that are not UTF-8 go by a name such as valueBase64.
 * @param {string} name
 * @param {string | undefined} base64
 */
export function jsonField(name, base64) {
  const text = base64 === undefined ? null : strictText(fromBase64(base64));
  return text === undefined ? { [`${name}Base64`]: base64 } : { [name]: text };
}

/** @param {Api.Header[]} headers */
export const jsonHeaders = (headers) =>
  headers.map(({ key = '', value, valueIsNull }) => ({ key, ...jsonField('value', value || (valueIsNull ? undefined : '')) }));
