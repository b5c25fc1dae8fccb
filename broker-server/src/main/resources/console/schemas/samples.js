// SPDX-License-Identifier: Apache-2.0
// Sample documents in the JSON that Encode takes. They show a schema's shape, and ignore rules such as patterns.
// A type that contains itself gives undefined, and whatever holds it leaves it out.

import { fromBase64, lenientText } from '../lib/bytes.js';

/** @typedef {ReturnType<typeof JSON.parse>} Json */
/** @typedef {(type: unknown, make: () => unknown) => unknown} Expand */

/** Types that use each other twice would double the sample at each level. */
const EXPANSIONS_MAX = 500;
const UUID = '00000000-0000-0000-0000-000000000000';
const INSTANT = '2026-01-31T12:30:00Z';
/** @type {Record<string, unknown>} by type, logical type or format */
const SCALARS = {
  null: null,
  boolean: false,
  int: 0,
  long: 0,
  float: 0,
  double: 0,
  integer: 0,
  number: 0,
  string: 'text',
  bytes: '',
  decimal: '0',
  'big-decimal': '0',
  uuid: UUID,
  duration: 'P1D',
  date: '2026-01-31',
  time: '12:30:00',
  timestamp: INSTANT,
  'date-time': INSTANT,
  'local-timestamp': INSTANT.slice(0, -1),
  email: 'ann@example.com',
  uri: 'https://example.com/',
};
/** @type {Record<string, unknown>} by the number of a field's type, or the name of its message; other scalars are numbers */
const PROTOBUF_SCALARS = { 8: false, 9: 'text', 12: '', 'google.protobuf.Timestamp': INSTANT, 'google.protobuf.Duration': '1s' };
/** Field numbers of descriptor.proto. */
const FILE = { package: 2, messages: 4, enums: 5 };
const TYPE = { name: 1, members: 2, messages: 3, enums: 4, options: 7 };
const FIELD = { name: 1, label: 4, type: 5, typeName: 6, oneof: 9 };
const MAP_ENTRY_OPTION = 7;
const LABEL_REPEATED = 3;

/** @param {unknown} item */
const listOf = (item) => (item === undefined ? [] : [item]);

/**
 * @param {Record<string, Api.Schema>} schemas by the names of references; the main one has the empty name. Protobuf is serialized
 * @param {string} message
 */
export function sampleOf(schemas, message = '') {
  const open = new Set();
  let left = EXPANSIONS_MAX;
  /** @type {Expand} */
  const expand = (type, make) => {
    if (open.has(type) || left-- <= 0) return undefined;
    open.add(type);
    const sample = make();
    open.delete(type);
    return sample;
  };
  const texts = Object.fromEntries(Object.entries(schemas).map(([name, { text = '' }]) => [name, text]));
  if (schemas[''].type === 'SCHEMA_TYPE_PROTOBUF') return protobufSample(texts, message, expand);
  return schemas[''].type === 'SCHEMA_TYPE_JSON' ? jsonSample(texts, expand) : avroSample(texts, expand);
}

/**
 * @param {Values} texts
 * @param {Expand} expand
 */
function avroSample(texts, expand) {
  const named = new Map();
  const simple = (name = '') => name.split('.').at(-1);
  /** @type {(key: string, node: Json) => Json} */
  const collect = (_, node) => {
    if (['record', 'enum', 'fixed'].includes(node?.type)) named.set(simple(node.name), node).set(`${node.namespace}.${node.name}`, node);
    return node;
  };
  /** @type {(type: Json) => unknown} */
  const sample = (type) => {
    if (typeof type === 'string')
      return named.has(simple(type)) ? sample(named.get(type) ?? named.get(simple(type))) : (SCALARS[type] ?? null);
    if (Array.isArray(type)) return sample(type.find((branch) => branch !== 'null') ?? 'null') ?? null;
    if (type.fields) return expand(type, () => Object.fromEntries([...type.fields].map((field) => [field.name, sample(field.type)])));
    if (type.items) return listOf(sample(type.items));
    if (type.values) return { key: sample(type.values) };
    const logical = SCALARS[type.logicalType?.replace(/-(millis|micros|nanos)$/, '')];
    return logical ?? type.symbols?.[0] ?? (type.size <= 1024 ? btoa('\0'.repeat(type.size)) : sample(type.type));
  };
  return sample(Object.values(texts).map((text) => JSON.parse(text, collect))[0]);
}

/**
 * @param {Values} texts
 * @param {Expand} expand
 */
function jsonSample(texts, expand) {
  const files = new Map(Object.entries(texts).map(([name, text]) => [name, JSON.parse(text)]));
  /** @type {(node: Json, file: string) => unknown} */
  const sample = (node, file) => {
    if (!(node instanceof Object)) return null;
    const given = node.const ?? node.examples?.[0] ?? node.default ?? node.enum?.[0];
    if (given !== undefined) return given;
    if (node.$ref) {
      const [name, pointer = ''] = String(node.$ref).split('#');
      const target = pointer
        .split('/')
        .slice(1)
        .reduce((outer, key) => outer?.[key], files.get(name || file));
      return expand(target, () => sample(target, name || file));
    }
    const type = [node.type].flat().find((each) => each !== 'null');
    const choice = [...(node.oneOf ?? node.anyOf ?? [])].find((each) => each.type !== 'null');
    const parts = [...(node.allOf ?? []), ...listOf(choice)].map((each) => sample(each, file));
    if (node.properties || type === 'object' || parts.length > 1)
      return Object.assign(
        {},
        ...parts,
        Object.fromEntries(Object.entries(node.properties ?? {}).map(([name, each]) => [name, sample(each, file)])),
      );
    if (type === 'array') return listOf(node.items && sample(node.items, file));
    return parts[0] ?? node.minimum ?? SCALARS[node.format] ?? SCALARS[type] ?? null;
  };
  return sample({ $ref: '#' }, '');
}

/** Reads Protobuf's wire format. Every read past the end throws. */
class Input {
  #at = 0;
  #bytes;

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.#bytes = bytes;
  }

  get left() {
    return this.#bytes.length - this.#at;
  }

  /** @param {number | bigint} count */
  take(count) {
    if (count > this.left) throw new RangeError('too short');
    this.#at += Number(count);
    return this.#bytes.subarray(this.#at - Number(count), this.#at);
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

/** A message of descriptor.proto, with its fields by number. */
class Descriptor {
  /** @type {Record<number, number | undefined>} */
  numbers = {};
  /** @type {[number, Uint8Array][]} */
  #parts = [];

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    for (const input = new Input(bytes); input.left > 0;) {
      const tag = Number(input.varint());
      const [number, wireType] = [tag >>> 3, tag & 7];
      if (wireType === 0) this.numbers[number] = Number(input.varint());
      else if (wireType === 2) this.#parts.push([number, input.take(input.varint())]);
      else input.take(wireType === 1 ? 8 : 4);
    }
  }

  /** @param {number} number */
  text(number) {
    return lenientText(this.#parts.find(([each]) => each === number)?.[1] ?? new Uint8Array());
  }

  /** @param {number} number */
  list(number) {
    return this.#parts.filter(([each]) => each === number).map(([, bytes]) => new Descriptor(bytes));
  }
}

/**
 * The messages and enums in a file or message, with their full names.
 * @param {Descriptor} outer
 * @param {{messages: number, enums: number}} numbers
 * @param {string} scope
 * @returns {{name: string, type: Descriptor, isEnum: boolean}[]}
 */
const typesIn = (outer, { messages, enums }, scope) =>
  [messages, enums].flatMap((kind) =>
    outer.list(kind).flatMap((type) => {
      const name = `${scope}.${type.text(TYPE.name)}`;
      return [{ name, type, isEnum: kind === enums }, ...(kind === enums ? [] : typesIn(type, TYPE, name))];
    }),
  );

/**
 * @param {Values} texts
 * @param {string} message
 * @param {Expand} expand
 */
function protobufSample(texts, message, expand) {
  const files = Object.values(texts).map((text) => new Descriptor(fromBase64(text)));
  const types = files.flatMap((file) => typesIn(file, FILE, `.${file.text(FILE.package)}`));
  /** @param {string} name */
  const find = (name) => types.find((each) => each.name.endsWith(`.${name}`));
  /** @type {(field: Descriptor) => unknown} */
  const fieldSample = (field) => {
    const name = field.text(FIELD.typeName).replace(/^\./, '');
    if (find(name)?.type.list(TYPE.options)[0]?.numbers[MAP_ENTRY_OPTION]) return {};
    const one = name ? (PROTOBUF_SCALARS[name] ?? sample(find(name))) : (PROTOBUF_SCALARS[field.numbers[FIELD.type] ?? 0] ?? 0);
    return field.numbers[FIELD.label] === LABEL_REPEATED ? listOf(one) : (one ?? null);
  };
  /** @type {(found: ReturnType<typeof find>) => unknown} */
  const sample = (found) => {
    const members = found?.type.list(TYPE.members) ?? [];
    if (!found || found.isEnum) return members[0]?.text(FIELD.name);
    // Only one field of a oneof may be set.
    const choices = [...Map.groupBy(members, (field) => field.numbers[FIELD.oneof] ?? field).values()];
    return expand(found, () => Object.fromEntries(choices.map(([field]) => [field.text(FIELD.name), fieldSample(field)])));
  };
  return sample(message ? find(message) : types[0]);
}
