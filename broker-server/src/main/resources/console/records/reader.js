// SPDX-License-Identifier: Apache-2.0
// Reads a topic into a bounded list of rows.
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
import { RecordMatcher } from './matcher.js';
import { decoded, offsetIn, rowOf } from './rows.js';
import { readable, SchemaDecoder } from './schema-decoder.js';

/** @typedef {{logStart: number, first: number, next: number, end: number, missing: number}} Cursor missing counts what the first view lacks */
/** @typedef {{records: number, bytes: number}} Budget for all partitions together */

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
  /** Records that reached the browser. */
  examined = 0;
  matched = 0;
  skipped = 0;
  removed = 0;
  /** Records that their schema could not decode. */
  undecoded = 0;
  /** @type {Api.Filter | undefined} the part of the selection that the brokers apply */
  brokerFilter;

  /** @type {Map<number, Cursor>} */
  #cursors = new Map();
  /** @type {Row[]} */
  #pending = [];
  #recordBytes = 0;
  #selection;
  #isHeldBack = false;
  #matcher;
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
    this.#matcher = new RecordMatcher(selection);
    this.#backfill = new Backfill(selection.topic);
    this.#decoder = new SchemaDecoder(
      { topic: selection.topic, config: selection.config },
      PARTS.filter((part) => !selection[`${part}s`]),
    );
    this.live = !selection.start;
    this.filtered = Boolean(selection.search || selection.field || selection.filter);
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
      ...this.#matcher.doubts,
    ].filter(Boolean);
  }

  /** Offsets, which can be more than records. */
  get scanned() {
    return sumOf([...this.#cursors.values()], ({ first, next }) => next - first) - this.skipped - this.removed;
  }

  /** Offsets up to the end that the reader found at its start. */
  get remaining() {
    return sumOf([...this.#cursors.values()], ({ next, end }) => Math.max(0, end - next));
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
  }

  get active() {
    return this.state === 'connecting' || this.state === 'reading';
  }

  /** @param {AbortSignal} signal */
  async run(signal) {
    while (this.active && !signal.aborted) {
      try {
        this.brokerFilter = await brokerFilterOf(this.#selection, signal);
        const cursors = await this.#position(signal);
        await this.#readBack(cursors, signal);
        await this.#read(cursors, signal);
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
    return cursors;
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
    }
  }

  /**
   * @param {Api.StoredBatch[]} batches
   * @param {AbortSignal} signal
   */
  async #decode(batches, signal) {
    const records = recordsIn(batches);
    const results = await this.#decoder.decode(records, signal);
    signal.throwIfAborted();
    return new Map(records.map((record, at) => [record, results[at]]));
  }

  /**
   * @param {Map<number, Cursor>} cursors
   * @param {AbortSignal} signal
   */
  async #read(cursors, signal) {
    /** @type {Api.SubscribeRequest} */
    const request = {
      topic: this.#selection.topic,
      filter: this.brokerFilter,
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
        this.error = undefined;
        const update = message.records ?? message.progress ?? message.dataLoss;
        const cursor = update && cursors.get(num(update.partition));
        if (!update || !cursor) continue;
        if (message.records && !this.#take(message.records, cursor, json)) return;
        this.removed += num(message.dataLoss?.lostRecords);
        cursor.next = message.progress?.done ? cursor.end : Math.max(cursor.next, num(update.nextOffset));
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
   * @param {Map<Api.Record, Api.DecodedRecord>} json
   * @returns {boolean} false if the list is full
   */
  #take({ partition = 0, batches = [] }, cursor, json) {
    const { keys, values, columns } = this.#selection;
    for (const batch of batches) {
      for (const [index, stored] of (batch.records?.records ?? []).entries()) {
        this.#recordBytes += (base64Size(stored.value) - this.#recordBytes) / 64;
        const { key, value } = json.get(stored) ?? {};
        const record = { ...stored, key: decoded(readable(stored.key, key), keys), value: decoded(readable(stored.value, value), values) };
        const isMatch = this.#matcher.matches(record, stored);
        const offset = offsetIn(batch, index);
        if (isMatch && !this.live && (this.#sink?.isFull ?? this.rows.length + this.#pending.length === ROWS_MAX)) {
          cursor.next = offset;
          this.state = 'full';
          return false;
        }
        const error = value?.error ?? key?.error;
        this.examined++;
        cursor.missing--;
        if (error) this.undecoded++;
        if (!isMatch) continue;
        const match = { partition, offset, timeMs: num(batch.appendTimeMs), record, size: base64Size(stored.value), error };
        if (this.#sink) this.#sink.add({ ...match, stored, bySchema: { key, value }, transactionId: batch.transactionId });
        else this.#pending.push(rowOf(match, columns));
        this.matched++;
      }
      if (this.#pending.length >= ROWS_MAX) this.flush();
    }
    return true;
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
 * Brokers compare the stored bytes, so the prefix of an encoded key is left to the browser.
 * @param {RecordSelection} selection
 * @param {AbortSignal} signal
 */
async function brokerFilterOf({ topic, config, filter, keys }, signal) {
  if (!filter?.keyPrefix || keys === 'raw') return filter;
  if (!keys && (await versionsOf({ topic, config }, 'key', signal)).length === 0) return filter;
  return filter.headers?.length ? { headers: filter.headers } : undefined;
}
