// SPDX-License-Identifier: Apache-2.0
// The choices of "Keys as" and "Values as", by their names in the address.

/** @type {Record<string, {title: string, view: Api.View}>} the formats that the broker decodes without a schema */
export const FORMATS = {
  integer: { title: 'Integer', view: 'VIEW_INTEGER' },
  msgpack: { title: 'MessagePack', view: 'VIEW_MESSAGE_PACK' },
  protobuf: { title: 'Protobuf', view: 'VIEW_PROTOBUF' },
};

export const SHOWN_AS = [
  ['', 'Schema or text'],
  ['raw', 'Stored bytes'],
  ...Object.entries(FORMATS).map(([format, { title }]) => [format, title]),
];

/** @param {string} choice */
export const isFormat = (choice) => Object.hasOwn(FORMATS, choice);

/**
 * @param {string} choice
 * @returns {Api.View | undefined} undefined for the default, which is the schema
 */
export function viewOf(choice) {
  if (!choice) return undefined;
  return isFormat(choice) ? FORMATS[choice].view : 'VIEW_STORED';
}
