// SPDX-License-Identifier: Apache-2.0
export { Client, type QueueGroupChanges, type QueueGroupOptions, type TopicOptions } from './client';
export type { ClientOptions } from './connection';
export { Consumer } from './consumer';
export type { BatchOptions, ConsumerOptions, RunOptions } from './consumer-options';
export {
  AccessError,
  AlmadiaError,
  AlreadyExistsError,
  ConflictError,
  DataLossError,
  InvalidRequestError,
  NotFoundError,
  UnavailableError,
} from './errors';
export type { Job } from './job';
export type { Delivery, Stored } from './outgoing';
export { Producer, type ProducerOptions } from './producer';
export { type LeasedRecord, type PostponeOptions, Queue, type ReceiveOptions, type ReleaseOptions } from './queue';
export { Reader, type ReaderOptions } from './reader';
export type { Data, ReadRecord, SendOptions, TopicPartition } from './records';
export type { DecodedData, DecodedRecord, DecodeOptions, EncodeOptions } from './schemas';
export { Transaction, type TransactionOptions } from './transaction';
export { Worker, type WorkerOptions } from './worker';
