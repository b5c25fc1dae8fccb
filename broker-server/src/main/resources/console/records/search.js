// SPDX-License-Identifier: Apache-2.0
// The search that records and dead letters share: its fields, the filter that they make, and what the brokers report about it.

import { toBase64 } from '../lib/bytes.js';
import { num, plural, zoneName } from '../lib/format.js';
import { param } from '../lib/router.js';
import { ParamField } from '../ui/controls.js';
import { h } from '../vendor/preact.js';
import { viewOf } from './formats.js';

/** @param {string} placeholder of Search */
export const searchFields = (placeholder) => [
  h(ParamField, { name: 'search', label: 'Search', type: 'search', placeholder, size: 'half' }),
  h(ParamField, {
    name: 'field',
    label: 'Field',
    placeholder: 'status = paid and total > 100',
    help: /\d{4}-\d\d/.test(param('field')) ? `A time without a zone is in ${zoneName()}.` : undefined,
    size: 'half',
  }),
];

/** In the address, `key` is the key prefix. */
export const keyField = () => h(ParamField, { name: 'exact-key', label: 'Key', size: 'narrow' });

/**
 * The filter of Search, Field and Key. Any of its fields makes a read a search, which counts against quotas, so it has only those that matter.
 * @returns {Api.Filter}
 */
export function searchInAddress() {
  const [key, text, where, messageName] = [param('exact-key'), param('search'), param('field').trim(), param('message')];
  return {
    ...(key && { key: toBase64(key) }),
    ...(text && { text }),
    ...(where && { where, timeZone: zoneName() }),
    ...((key || text) && { keyView: viewOf(param('keys')) }),
    ...((text || where) && { valueView: viewOf(param('values')) }),
    ...((key || text || where) && messageName && { messageName }),
  };
}

/** @param {Api.Filter} filter */
export const unlessEmpty = (filter) => (Object.keys(filter).length > 0 ? filter : undefined);

/** The sum of a search's reports. */
export class SearchTotals {
  records = 0;
  undecodedRecords = 0;
  binaryRecords = 0;
  jsonValues = 0;
  notJsonValues = 0;
  uncomparedValues = 0;
  /** @type {Map<string, number>} */
  #valuesWithField = new Map();

  /** @param {Api.SearchReport} report */
  add(report = {}) {
    this.records += num(report.records);
    this.undecodedRecords += num(report.undecodedRecords);
    this.binaryRecords += num(report.binaryRecords);
    this.jsonValues += num(report.jsonValues);
    this.notJsonValues += num(report.notJsonValues);
    this.uncomparedValues += num(report.uncomparedValues);
    for (const [field, count] of Object.entries(report.valuesWithField ?? {}))
      this.#valuesWithField.set(field, num(this.#valuesWithField.get(field)) + num(count));
  }

  /**
   * Sentences on why there may be more matches.
   * @param {string} binaryAdvice
   */
  omissions(binaryAdvice) {
    const { undecodedRecords, binaryRecords, notJsonValues, uncomparedValues } = this;
    return [
      undecodedRecords > 0 && `The search could not decode ${plural(undecodedRecords, 'record')}.`,
      binaryRecords > 0 && `The search saw only the bytes of ${plural(binaryRecords, 'binary record')}. ${binaryAdvice}`,
      notJsonValues > 0 && `The field filter skipped ${plural(notJsonValues, 'value that is', 'values that are')} not JSON.`,
      uncomparedValues > 0 && `The field filter could not read the number or time of ${plural(uncomparedValues, 'record')}.`,
      ...[...this.#valuesWithField].map(
        ([field, count]) => count === 0 && this.jsonValues > 0 && `No value so far has the field ${field}.`,
      ),
    ].filter(Boolean);
  }
}
