// SPDX-License-Identifier: Apache-2.0
import { type ClientOptions, Connection, type Method } from './connection';
import { Consumer } from './consumer';
import type { ConsumerOptions } from './consumer-options';
import { AlreadyExistsError, NotFoundError } from './errors';
import * as pb from './generated/v1';
import type { Job } from './job';
import { printable } from './json';
import { positionOf, type Start } from './link';
import { ANY, between, checkedConfig, checkOptions, differences, FLAG, isFields, TEXT, TEXTS } from './options';
import { Attention, type Delivery, type Stored } from './outgoing';
import { Producer, type ProducerOptions } from './producer';
import { Queue } from './queue';
import { Reader, type ReaderOptions } from './reader';
import { type Data, encode, type ReadRecord, recordOf, type SendOptions } from './records';
import { type DecodedData, type DecodedRecord, type DecodeOptions, decodeAll, type EncodeOptions, encodeAll } from './schemas';
import { Transaction, type TransactionOptions } from './transaction';
import { Worker, type WorkerOptions } from './worker';

const TOPICS = pb.TopicServiceService;
const QUEUES = pb.QueueServiceService;

export interface TopicOptions {
  /** 1 by default. 0 takes the number from the cluster's defaults for new topics. */
  partitions?: number;
  replicationFactor?: number;
  compacted?: boolean;
  /** Accepts a topic of this name as it is, and warns of the settings that differ. */
  existOk?: boolean;
  config?: Partial<pb.TopicConfig>;
}

export interface QueueGroupOptions {
  /** Where new topics start; "earliest" by default. */
  start?: Start;
  /** Accepts a group of this name as it is, and warns of the settings that differ. */
  existOk?: boolean;
  config?: Partial<pb.QueueConfig>;
}

export interface QueueGroupChanges extends Omit<QueueGroupOptions, 'existOk'> {
  addTopics?: string | string[];
  removeTopics?: string | string[];
}

const NUMBER = between(0, 2 ** 31 - 1);
const fieldsOf = (config: object) => Object.keys(config).map((field) => `config.${field}`);
const TOPIC_FIELDS = fieldsOf(pb.TopicConfig.create());
const QUEUE_FIELDS = fieldsOf(pb.QueueConfig.create());

/** The settings of a topic that are not as wanted. 0 asks for the default, which only the broker knows. */
function topicDifferences(wanted: Partial<pb.Topic>, config: Partial<pb.TopicConfig>, found: pb.Topic): string[] {
  const given = (fields: object) => Object.fromEntries(Object.entries(fields).filter(([name, value]) => value || name === 'dedupWindowMs'));
  const actual = pb.TopicConfig.create(found.config);
  // A broker shows these as unspecified while they are off.
  actual.compaction ||= pb.Compaction.COMPACTION_OFF;
  actual.tiering ||= pb.Tiering.TIERING_OFF;
  return [...differences(given(wanted), found), ...differences(given(config), actual)];
}

/** The entry point. It connects at the first call. */
export class Client {
  private readonly connection: Connection;
  private readonly shared: Producer;

  /** The default of `servers` is ALMADIA_SERVER, or 127.0.0.1:9400. */
  constructor(servers?: string | string[], options: ClientOptions = {}) {
    if (isFields(servers)) throw new TypeError('Client takes the servers first, and then the options: new Client(servers, options)');
    TEXTS('servers', servers ?? '');
    const list = String(servers ?? '') || process.env.ALMADIA_SERVER || '127.0.0.1:9400';
    this.connection = new Connection(
      list.split(',').map((server) => server.trim()),
      options,
    );
    this.shared = new Producer(this.connection, {}, true);
  }

  producer(options: ProducerOptions = {}): Producer {
    return new Producer(this.connection, options);
  }

  /** Sends with one producer that all callers share, and resolves when the record is stored. */
  send(topic: string, value: Data, options: SendOptions = {}): Promise<Stored & Delivery> {
    return this.shared.send(topic, value, options);
  }

  /** Only queues the record, and waits only for room. `result()` or `flush()` tells when it is stored. */
  sendBuffered(topic: string, value: Data, options: SendOptions = {}): Promise<Delivery> {
    return this.shared.sendBuffered(topic, value, options);
  }

  /** Resolves when all records that its producers have got so far are stored, or rejects with the first failure that nobody has seen. */
  async flush(): Promise<void> {
    await this.connection.ledger.flush(Attention.SEEN);
  }

  async reader(topic: string, options: ReaderOptions = {}): Promise<Reader> {
    return new Reader(this.connection, topic, options).start();
  }

  /** Resolves when the member is in the group. Without `idleTimeoutMs`, it waits for brokers that are not up yet. */
  async consumer(group: string, topics: string | string[], options: ConsumerOptions = {}): Promise<Consumer> {
    TEXTS('topics', topics);
    return Consumer.join(this.connection, group, [topics].flat(), options);
  }

  /** The plain calls of a queue group on one of its topics. */
  queue(group: string, topic: string): Queue {
    return new Queue(this.connection, group, topic);
  }

  /** Its `run` calls the handler for each record. Returning accepts a record, and throwing releases it. */
  worker(group: string, topic: string, handler: (job: Job) => unknown, options: WorkerOptions = {}): Worker {
    return new Worker(this.connection, this.queue(group, topic), handler, options);
  }

  /** Commits what `work` sends, or aborts if it throws. After an error with the outcome NOT_APPLIED, none of it counts. */
  transaction<T>(work: (transaction: Transaction) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    return Transaction.run(this.connection, work, options);
  }

  /**
   * The newest record of a key in a compacted topic; null if it has no value. With `hashedOnly`, only the partition of the key's
   * hash is asked. That is cheaper, but misses a key that was placed otherwise.
   */
  async getLatest(topic: string, key: Data, { hashedOnly = false }: { hashedOnly?: boolean } = {}): Promise<ReadRecord | null> {
    if (key === undefined) throw new TypeError('the key is undefined');
    const request = pb.GetLatestRequest.create({ topic, key: encode(key, 'key'), hashedOnly });
    const found = await this.connection.call(pb.ConsumerServiceService.getLatest, request);
    const lost = Number(found.lostRecords);
    if (lost) this.connection.log.warn(`${topic} has lost records to damage (${lost}), so this answer may be outdated`);
    return found.record ? recordOf(topic, found.partition, Number(found.offset), found.record, found.appendTimeMs) : null;
  }

  /**
   * Turns JSON texts into values or keys for a topic, all with one version of its subject.
   * A key or value that `decode` returned keeps its Protobuf message, and its schema unless you name a version.
   * If one does not match, the error's reason is SCHEMA_MISMATCH, and `metadata.record` is its position.
   */
  encode(topic: string, documents: string[] | DecodedData[], options: EncodeOptions = {}): Promise<Buffer[]> {
    return encodeAll(this.connection, topic, documents, options);
  }

  /** Turns the keys and values of records into JSON texts. One that cannot be decoded has an error instead. */
  decode(records: ReadRecord[], options: DecodeOptions = {}): Promise<DecodedRecord[]> {
    return decodeAll(this.connection, records, options);
  }

  async createTopic(name: string, options: TopicOptions = {}): Promise<pb.Topic> {
    TEXT('name', name);
    const checks = { partitions: NUMBER, replicationFactor: NUMBER, compacted: FLAG, existOk: FLAG, config: ANY };
    checkOptions('createTopic', options, checks, TOPIC_FIELDS);
    const { partitions, replicationFactor, compacted, existOk } = options;
    const config = { compaction: compacted ? pb.Compaction.COMPACTION_ON : undefined, ...checkedConfig(pb.TopicConfig, options.config) };
    // An unset compaction would take the cluster's default.
    if (compacted === false) config.compaction ??= pb.Compaction.COMPACTION_OFF;
    const request = pb.CreateTopicRequest.create({ topic: { topic: name, partitions: partitions ?? 1, replicationFactor, config } });
    const deadline = this.connection.deadline();
    try {
      return (await this.ask(TOPICS.createTopic, request, deadline)).topic as pb.Topic;
    } catch (error) {
      if (!(error instanceof AlreadyExistsError && (existOk || error.outcome === 'UNKNOWN'))) throw error;
    }
    const found = (await this.ask(TOPICS.getTopic, { topic: name }, deadline)).topic as pb.Topic;
    this.warnOf(topicDifferences({ partitions, replicationFactor }, config, found), `Topic '${name}'`, 'updateTopic');
    return found;
  }

  async getTopic(name: string): Promise<pb.Topic> {
    TEXT('name', name);
    return (await this.call(TOPICS.getTopic, { topic: name })).topic as pb.Topic;
  }

  async listTopics(): Promise<pb.Topic[]> {
    const topics: pb.Topic[] = [];
    const [request, deadline] = [pb.ListTopicsRequest.create(), this.connection.deadline()];
    do {
      const page = await this.ask(TOPICS.listTopics, request, deadline);
      topics.push(...page.topics);
      request.pageToken = page.nextPageToken;
    } while (request.pageToken);
    return topics;
  }

  /** Changes settings, or raises the number of partitions. A setting that is null gets its default. */
  async updateTopic(name: string, changes: Pick<TopicOptions, 'partitions' | 'config'>): Promise<pb.Topic> {
    checkOptions('updateTopic', changes, { partitions: NUMBER, config: ANY }, TOPIC_FIELDS);
    const [{ partitions }, config] = [changes, checkedConfig(pb.TopicConfig, changes.config)];
    const updateMask = Object.entries(changes.config ?? {}).map(([field, value]) => {
      if (value === undefined) throw new TypeError(`config.${field} is undefined: leave it out, or give null for its default`);
      return `config.${field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`;
    });
    if (partitions) updateMask.push('partitions');
    const request = pb.UpdateTopicRequest.create({ topic: { topic: name, partitions, config }, updateMask });
    return (await this.call(TOPICS.updateTopic, request)).topic as pb.Topic;
  }

  async deleteTopic(name: string): Promise<void> {
    try {
      await this.call(TOPICS.deleteTopic, pb.DeleteTopicRequest.create({ topic: name }));
    } catch (error) {
      if (!(error instanceof NotFoundError && error.outcome === 'UNKNOWN')) throw error;
    }
  }

  async createQueueGroup(name: string, topics: string | string[], options: QueueGroupOptions = {}): Promise<pb.QueueGroup> {
    TEXT('name', name);
    TEXTS('topics', topics);
    checkOptions('createQueueGroup', options, { start: ANY, existOk: FLAG, config: ANY }, QUEUE_FIELDS);
    const config = checkedConfig(pb.QueueConfig, options.config);
    const request = pb.CreateQueueGroupRequest.create({ group: name, topics: [topics].flat(), start: positionOf(options.start), config });
    const deadline = this.connection.deadline();
    try {
      return (await this.ask(QUEUES.createQueueGroup, request, deadline)).group as pb.QueueGroup;
    } catch (error) {
      if (!(error instanceof AlreadyExistsError && (options.existOk || error.outcome === 'UNKNOWN'))) throw error;
    }
    const found = (await this.ask(QUEUES.getQueueGroup, pb.GetQueueGroupRequest.create({ group: name }), deadline)).group as pb.QueueGroup;
    const missing = request.topics.filter((topic) => !found.queues.some((queue) => queue.topic === topic));
    const different = [...differences(config, found.config ?? {}), ...missing.map((topic) => `it lacks the topic '${topic}'`)];
    this.warnOf(different, `Queue group '${name}'`, 'updateQueueGroup');
    return found;
  }

  /** Its settings, and the figures of each topic and partition. */
  async getQueueGroup(name: string): Promise<pb.QueueGroup> {
    return (await this.call(QUEUES.getQueueGroup, pb.GetQueueGroupRequest.create({ group: name }))).group as pb.QueueGroup;
  }

  async listQueueGroups(): Promise<pb.QueueGroup[]> {
    const groups: pb.QueueGroup[] = [];
    const [request, deadline] = [pb.ListQueueGroupsRequest.create(), this.connection.deadline()];
    do {
      const page = await this.ask(QUEUES.listQueueGroups, request, deadline);
      groups.push(...page.groups);
      request.pageToken = page.nextPageToken;
    } while (request.pageToken);
    return groups;
  }

  async updateQueueGroup(name: string, changes: QueueGroupChanges): Promise<pb.QueueGroup> {
    checkOptions('updateQueueGroup', changes, { addTopics: TEXTS, removeTopics: TEXTS, start: ANY, config: ANY }, QUEUE_FIELDS);
    const { addTopics = [], removeTopics = [], start } = changes;
    const topics = { addTopics: [addTopics].flat(), removeTopics: [removeTopics].flat() };
    const config = checkedConfig(pb.QueueConfig, changes.config);
    const request = pb.UpdateQueueGroupRequest.create({ group: name, ...topics, start: positionOf(start), config });
    return (await this.call(QUEUES.updateQueueGroup, request)).group as pb.QueueGroup;
  }

  async deleteQueueGroup(name: string): Promise<void> {
    try {
      await this.call(QUEUES.deleteQueueGroup, pb.DeleteQueueGroupRequest.create({ group: name }));
    } catch (error) {
      if (!(error instanceof NotFoundError && error.outcome === 'UNKNOWN')) throw error;
    }
  }

  /** Makes any unary call of `almadia/v1`, such as `GroupServiceService.getGroup`. It is repeated after a lost answer. */
  call<Request, Answer>(method: Method<Request, Answer>, request: Request): Promise<Answer> {
    return this.ask(method, request, this.connection.deadline());
  }

  /** Closes its consumers, workers and readers, then flushes its producers, and ends the connections. It throws the first error. */
  async close(): Promise<void> {
    const { children, ledger, rules } = this.connection;
    const errors: unknown[] = [];
    const note = (error: unknown) => void errors.push(error);
    const closeAll = (all: { close(): Promise<void> }[]) => Promise.all(all.map((each) => each.close().catch(note)));
    // Running handlers may still read and send.
    await closeAll([...children].filter((child) => !(child instanceof Reader)));
    await closeAll([...children]);
    ledger.isClosed = true;
    await closeAll([...ledger.sources]);
    await ledger.flush(Attention.THROWN).catch(note);
    await rules.settled();
    this.connection.close();
    if (errors.length > 0) throw errors[0];
  }

  /** @internal Its options may hold a token. */
  toJSON(): object {
    return { server: this.connection.server };
  }

  private async ask<Request, Answer>(method: Method<Request, Answer>, request: Request, deadline: number): Promise<Answer> {
    return printable(await this.connection.call(method, request, deadline));
  }

  private warnOf(different: string[], subject: string, remedy: string): void {
    if (different.length > 0) this.connection.log.warn(`${subject} exists and stays as it is, but ${different.join(', ')}. Use ${remedy}`);
  }
}
