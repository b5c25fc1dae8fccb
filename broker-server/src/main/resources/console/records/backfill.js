// SPDX-License-Identifier: Apache-2.0
// Finds the records just before an offset. Compaction, mirrors and Kafka's transactions leave gaps, so subtracting offsets is not enough.
//
// It reads ranges of offsets backwards. They grow while they hold too few records, and halve once one has held too many.

import { call } from '../lib/api.js';
import { base64Size } from '../lib/bytes.js';
import { num, sumOf } from '../lib/format.js';

const GROWTH = 8;

/** @param {Api.StoredBatch[]} batches */
export const recordsIn = (batches) => batches.flatMap((batch) => batch.records?.records ?? []);

export class Backfill {
  /** New records wait meanwhile, so all partitions share these limits. */
  #callsLeft = 1000;
  #bytesLeft = 64 * 1024 * 1024;
  #topic;

  /** @param {string} topic */
  constructor(topic) {
    this.#topic = topic;
  }

  get #isSpent() {
    return this.#callsLeft <= 0 || this.#bytesLeft <= 0;
  }

  /**
   * @param {number} partition
   * @param {{logStart: number, first: number, missing: number}} cursor
   * @param {AbortSignal} signal
   * @returns {Promise<{first: number, batches: Api.StoredBatch[]}>} all records from the new first offset to the old one
   */
  async before(partition, { logStart, first, missing }, signal) {
    /** @type {Api.StoredBatch[]} */
    const batches = [];
    const recordsMax = 2 * missing + 10;
    let span = recordsMax;
    let [floor, halves] = [logStart, false];
    while (missing > 0 && first > floor && !this.#isSpent) {
      const from = halves ? Math.floor((floor + first) / 2) : Math.max(floor, first - span);
      const found = await this.#range({ partition, from, to: first }, recordsMax, signal);
      if (found) {
        batches.push(...found);
        missing -= recordsIn(found).length;
        first = from;
        span *= GROWTH;
      } else [floor, halves] = [from + 1, true];
    }
    return { first, batches };
  }

  /**
   * Undefined if the range holds too much.
   * @param {{partition: number, from: number, to: number}} range
   * @param {number} recordsMax
   * @param {AbortSignal} signal
   */
  async #range({ partition, from, to }, recordsMax, signal) {
    /** @type {Api.StoredBatch[]} */
    const found = [];
    for (let next = from; next < to; this.#callsLeft--) {
      const maxRecords = recordsMax - recordsIn(found).length;
      if (maxRecords <= 0 || this.#isSpent) return undefined;
      const request = { topic: this.#topic, partition, position: { offset: String(next) }, endOffset: String(to), maxRecords };
      const { batches = [], nextOffset } = await call('ConsumerService/Fetch', request, signal);
      this.#bytesLeft -= sumOf(recordsIn(batches), ({ value }) => base64Size(value));
      found.push(...batches);
      next = num(nextOffset);
    }
    return found;
  }
}
