// SPDX-License-Identifier: Apache-2.0
// Reads a topic into a bounded list of rows. The brokers apply the filter, so every record that arrives is a match.
//
// A live reader starts near the end, follows the topic and drops its oldest rows. Without a filter, it jumps ahead when it falls behind.
// If gaps leave it with too few records, it reads further back.
// Any other reader scans up to the end that it found at its start, and halts when its list is full.
// Both keep the next offset of each partition, so a pause, a hidden tab or a broken stream repeats no record.

import { ApiError, asError, call, delay, failureError, stream } from '../lib/api.js';
import { base64Size } from '../lib/bytes.js';
import { num, plural, sumOf } from '../lib/format.js';
import { PARTS } from '../orders/topic-config.js';
import { versionsOf } from '../schemas/topic-schemas.js';
import { Backfill, recordsIn } from './backfill.js';
import { isFormat, viewOf } from './formats.js';
import { offsetIn, rowOf } from './rows.js';
import { decodeAs, readable, SchemaDecoder } from './schema-decoder.js';
import { SearchTotals } from './search.js';

/** @typedef {{logStart: number, first: number, next: number, end: number, missing: number}} Cursor missing counts what the first view lacks */
/** @typedef {{records: number, bytes: number}} Budget for all partitions together */
/** @typedef {Map<Api.Record, {bySchema: Api.DecodedRecord, byFormat: Api.DecodedRecord}>} Decodings */

export const ROWS_MAX = 10_000;
const MIB = 1024 * 1024;
/** How far before the end a live reader starts, without and with a filter. */
const TAIL = { records: 300, bytes: 16 * MIB };
const SEARCH_TAIL = { records: 100_000, bytes: 64 * MIB };
/** A live reader that is further behind jumps to the tail. */
const BACKLOG = { records: ROWS_MAX, bytes: 48 * MIB };
const RETRY_MS = 1000;
const UNAVAILABLE_RETRY_MS = 10_000;

export class RecordReader {
  /** @type {Row[]} in display order; replaced, never changed */
  rows = [];
  /** @type {'connecting' | 'reading' | 'full' | 'done' | 'failed'} */
  state = 'connecting';
  /** @type {Error | undefined} */
  error;
  /** @type {number[]} partitions that cannot be read now */
  unavailable = [];
  /** Whether a broker has accepted the filter. Until then, no count means anything. */
  hasBegun = false;
  search = new SearchTotals();
  matched = 0;
  skipped = 0;
  removed = 0;
  /** Matches that their schema could not decode. */
  undecoded = 0;

  /** @type {Map<number, Cursor>} */
  #cursors = new Map();
  /** @type {Row[]} */
  #pending = [];
  /** @type {Match[]} the rest of the message that filled the list; to read it again would count its report twice */
  #waiting = [];
  #recordBytes = 0;
  #selection;
  #isHeldBack = false;
  #backfill;
  #sink;
  #decoder;

  /**
   * @param {RecordSelection} selection
   * @param {{isFull: boolean, add(match: Match): void}} [sink] takes the matches instead of the list
   */
  constructor(selection, sink) {
    this.#selection = selection;
    this.#sink = sink;
    this.#backfill = new Backfill(selection.topic);
    this.#decoder = new SchemaDecoder(
      { topic: selection.topic, config: selection.config },
      PARTS.filter((part) => !selection[`${part}s`]),
    );
    this.live = !selection.start;
    this.filtered = Boolean(selection.filter);
  }

  /** The topic may have records before the reader's start. */
  get hasOlder() {
    return [...this.#cursors.values()].some(({ first, logStart }) => first > logStart);
  }

  /** Sentences on what the result may lack, although the reader has passed it. */
  get omissions() {
    const { unavailable, removed } = this;
    return [
      unavailable.length > 0 && `${plural(unavailable.length, 'partition')} cannot be read now: ${unavailable.slice(0, 20).join(', ')}.`,
      removed > 0 && `Up to ${plural(removed, 'record was', 'records were')} removed during the read.`,
      this.#isHeldBack && 'An open Kafka transaction held back the newest records when the read began.',
      ...this.search.omissions('Try “Keys as” or “Values as”.'),
    ].filter(Boolean);
  }

  /** Offsets, which can be more than records. */
  get scanned() {
    return sumOf([...this.#cursors.values()], ({ first, next }) => next - first) - this.skipped - this.removed;
  }

  /** Offsets up to the end that the reader found at its start. */
  get remaining() {
    return sumOf([...this.#cursors.values()], ({ next, end }) => Math.max(0, end - next)) + this.#waiting.length;
  }

  /** Moves the records that have arrived into the rows. */
  flush() {
    if (this.#pending.length === 0) return;
    const direction = this.live ? -1 : 1;
    const rows = this.rows.concat(this.#pending);
    this.rows = rows
      .sort((x, y) => direction * (x.timeMs - y.timeMs || x.partition - y.partition || x.offset - y.offset))
      .slice(0, ROWS_MAX);
    this.#pending = [];
  }

  /** Empties a full list, so that the next run continues the scan. */
  clear() {
    this.rows = [];
    this.#pending = [];
    this.state = 'connecting';
    this.#deliver();
  }

  get active() {
    return this.state === 'connecting' || this.state === 'reading';
  }

  /** @param {AbortSignal} signal */
  async run(signal) {
    while (this.active && !signal.aborted) {
      try {
        const filter = await filterOf(this.#selection, signal);
        const cursors = await this.#position(signal);
        await this.#readBack(cursors, signal);
        await this.#read(cursors, filter, signal);
      } catch (thrown) {
        if (signal.aborted) return;
        this.error = asError(thrown);
        this.state = thrown instanceof ApiError && !thrown.permanent ? 'connecting' : 'failed';
      }
      if (this.state === 'connecting') await delay(RETRY_MS);
    }
  }

  /**
   * Records of each partition that fit a budget.
   * @param {Budget} budget
   * @param {number} partitions
   */
  #share({ records, bytes }, partitions) {
    return Math.ceil(Math.min(records, bytes / Math.max(1, this.#recordBytes)) / partitions);
  }

  /**
   * @param {Cursor} cursor
   * @param {number} end
   */
  #tooFarBehind(cursor, end) {
    return this.live && !this.filtered && end - cursor.next > this.#share(BACKLOG, Math.min(4, this.#cursors.size));
  }

  /**
   * @param {AbortSignal} signal
   * @returns {Promise<Map<number, Cursor>>} the partitions to read
   */
  async #position(signal) {
    const { topic, partitions, start = { latest: {} } } = this.#selection;
    if (this.live && !this.#recordBytes) this.#recordBytes = await averageRecordBytes(topic, signal);
    const position = start.offset ? { earliest: {} } : start;
    const { offsets = [] } = await call('ConsumerService/ResolveOffsets', { topic, partitions, position }, signal);
    signal.throwIfAborted();
    const failed = offsets.filter(({ failure }) => failure);
    if (failed.length === offsets.length) throw failureError(failed[0].failure ?? {});
    this.unavailable = failed.map(({ partition = 0 }) => partition);
    const tail = this.#share(this.filtered ? SEARCH_TAIL : TAIL, offsets.length);
    const cursors = new Map();
    for (const { partition = 0, offset, logStartOffset, highWatermark, logEndOffset } of offsets.filter(({ failure }) => !failure)) {
      const end = num(highWatermark);
      const first = Math.max(num(logStartOffset), Math.min(end, this.live ? end - tail : num(start.offset ?? offset)));
      const missing = this.live && !this.filtered ? tail : 0;
      const cursor = { first, next: first, end, missing, ...this.#cursors.get(partition), logStart: num(logStartOffset) };
      this.#cursors.set(partition, cursor);
      this.#isHeldBack ||= (this.filtered || !this.live) && cursor.end === end && num(logEndOffset) > end;
      if (this.#tooFarBehind(cursor, end)) {
        this.skipped += first - cursor.next;
        cursor.next = first;
        cursor.missing = 0;
      }
      if (this.live || cursor.next < cursor.end) cursors.set(partition, cursor);
    }
    // Only a broker can refuse a wrong filter, so a read without records still asks for one partition.
    return cursors.size > 0 || this.hasBegun ? cursors : new Map([...this.#cursors].slice(0, 1));
  }

  /**
   * @param {Map<number, Cursor>} cursors
   * @param {AbortSignal} signal
   */
  async #readBack(cursors, signal) {
    for (const [partition, cursor] of cursors) {
      if (!isShort(cursor)) continue;
      const { first, batches } = await this.#backfill.before(partition, cursor, signal);
      this.#take({ partition, batches }, cursor, await this.#decode(batches, signal));
      Object.assign(cursor, { first, missing: 0 });
      this.#deliver();
    }
  }

  /**
   * @param {Api.StoredBatch[]} batches
   * @param {AbortSignal} signal
   * @returns {Promise<Decodings>}
   */
  async #decode(batches, signal) {
    const records = recordsIn(batches);
    const [bySchema, byFormat] = await Promise.all([this.#decoder.decode(records, signal), decodeAs(this.#selection, records, signal)]);
    signal.throwIfAborted();
    return new Map(records.map((record, at) => [record, { bySchema: bySchema[at], byFormat: byFormat[at] }]));
  }

  /**
   * @param {Map<number, Cursor>} cursors
   * @param {Api.Filter | undefined} filter
   * @param {AbortSignal} signal
   */
  async #read(cursors, filter, signal) {
    /** @type {Api.SubscribeRequest} */
    const request = {
      topic: this.#selection.topic,
      filter,
      partitions: [...cursors.keys()],
      startOffsets: [...cursors.values()].map(({ next }) => String(next)),
      stopOffsets: this.live ? [] : [...cursors.values()].map(({ end }) => String(end)),
      onDataLoss: 'ON_DATA_LOSS_SKIP',
      progressIntervalMs: 1000,
    };
    const retryAt = this.unavailable.length > 0 ? performance.now() + UNAVAILABLE_RETRY_MS : Infinity;
    for await (const messages of cursors.size > 0 ? stream('ConsumerService/Subscribe', request, signal) : []) {
      // One call serves all that arrived during the last one. If it fails, no cursor has moved.
      const batches = messages.flatMap((each) => each.records?.batches ?? []);
      const json = await this.#decode(batches, signal);
      for (const message of messages) {
        this.state = 'reading';
        this.hasBegun = true;
        this.error = undefined;
        const update = message.records ?? message.progress ?? message.dataLoss;
        const cursor = update && cursors.get(num(update.partition));
        if (!update || !cursor) continue;
        if (message.records) this.#take(message.records, cursor, json);
        this.search.add((message.records ?? message.progress)?.search);
        this.removed += num(message.dataLoss?.lostRecords);
        cursor.next = message.progress?.done ? cursor.end : Math.max(cursor.next, num(update.nextOffset));
        if (!this.#deliver()) return;
        if (this.#tooFarBehind(cursor, num(message.records?.highWatermark)) || performance.now() > retryAt) return;
      }
      if (this.remaining === 0 && [...cursors.values()].some(isShort)) return;
    }
    this.error = undefined;
    this.state = this.live || this.remaining > 0 || this.unavailable.length > 0 ? 'connecting' : 'done';
  }

  /**
   * @param {Api.SubscribedRecords} records
   * @param {Cursor} cursor
   * @param {Decodings} json
   */
  #take({ partition = 0, batches = [] }, cursor, json) {
    for (const batch of batches) {
      for (const [index, stored] of (batch.records?.records ?? []).entries()) {
        const size = base64Size(stored.value);
        this.#recordBytes += (size - this.#recordBytes) / 64;
        cursor.missing--;
        const { bySchema, byFormat } = json.get(stored) ?? {};
        const { key, value } = { ...bySchema, ...byFormat };
        const record = { ...stored, key: readable(stored.key, key), value: readable(stored.value, value) };
        const place = { partition, offset: offsetIn(batch, index), timeMs: num(batch.appendTimeMs), transactionId: batch.transactionId };
        this.#waiting.push({ ...place, record, stored, bySchema, size, error: value?.error ?? key?.error });
      }
    }
  }

  /**
   * Hands the waiting matches to the list or the sink.
   * @returns {boolean} false if that is full
   */
  #deliver() {
    let count = 0;
    for (const match of this.#waiting) {
      if (!this.live && (this.#sink?.isFull ?? this.rows.length + this.#pending.length === ROWS_MAX)) break;
      if (this.#sink) this.#sink.add(match);
      else this.#pending.push(rowOf(match, this.#selection.columns));
      if (match.error) this.undecoded++;
      if (this.#pending.length >= ROWS_MAX) this.flush();
      count++;
    }
    this.matched += count;
    this.#waiting = this.#waiting.slice(count);
    if (this.#waiting.length > 0) this.state = 'full';
    return this.#waiting.length === 0;
  }
}

/**
 * @param {string} topic
 * @param {AbortSignal} signal
 */
async function averageRecordBytes(topic, signal) {
  const { partitions = [] } = await call('TopicService/ListPartitions', { topic, pageSize: 16 }, signal);
  const records = sumOf(partitions, (each) => num(each.highWatermark) - num(each.logStartOffset));
  return sumOf(partitions, (each) => each.logBytes) / Math.max(1, records);
}

/** @param {Cursor} cursor */
const isShort = ({ logStart, first, next, end, missing }) => next >= end && missing > 0 && first > logStart;

/**
 * A prefix applies to decoded keys only if the filter names their view. That makes it a search, so keys that are not encoded get no view.
 * @param {RecordSelection} selection
 * @param {AbortSignal} signal
 * @returns {Promise<Api.Filter | undefined>}
 */
async function filterOf({ topic, config, filter, keys }, signal) {
  if (!filter?.keyPrefix) return filter;
  const isEncoded = keys ? isFormat(keys) : (await versionsOf({ topic, config }, 'key', signal)).length > 0;
  return isEncoded ? { ...filter, keyView: viewOf(keys) ?? 'VIEW_SCHEMA' } : filter;
}
