// SPDX-License-Identifier: Apache-2.0
import { type ClientOptions, Connection, type Method } from './connection';
import { Consumer, type ConsumerOptions } from './consumer';
import { AlreadyExistsError, NotFoundError } from './errors';
import * as pb from './generated/v1';
import { Producer, type ProducerOptions } from './producer';
import { Reader, type ReaderOptions } from './reader';
import { type Data, encode, type ReadRecord, recordOf } from './records';
import { Transaction, type TransactionOptions } from './transaction';

const TOPICS = pb.TopicServiceService;

export interface TopicOptions {
  /** 1 by default. */
  partitions?: number;
  replicationFactor?: number;
  compacted?: boolean;
  /** Accepts a topic of this name as it is. */
  existOk?: boolean;
  config?: Partial<pb.TopicConfig>;
}

/** The entry point. It connects at the first call. */
export class Client {
  private readonly connection: Connection;

  /** The default of `servers` is ALMADIA_SERVER, or 127.0.0.1:9400. */
  constructor(servers?: string | string[], options: ClientOptions = {}) {
    const list = String(servers ?? '') || process.env.ALMADIA_SERVER || '127.0.0.1:9400';
    this.connection = new Connection(
      list.split(',').map((server) => server.trim()),
      options,
    );
  }

  producer(options: ProducerOptions = {}): Producer {
    return new Producer(this.connection, options);
  }

  async reader(topic: string, options: ReaderOptions = {}): Promise<Reader> {
    return new Reader(this.connection, topic, options).start();
  }

  /** Resolves when the member is in the group. */
  async consumer(group: string, topics: string | string[], options: ConsumerOptions = {}): Promise<Consumer> {
    return new Consumer(this.connection, group, [topics].flat(), options).start();
  }

  /** Commits what `work` sends, or aborts if it throws. After an error with the outcome NOT_APPLIED, none of it counts. */
  transaction<T>(work: (transaction: Transaction) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    return Transaction.run(this.connection, work, options);
  }

  /** The newest record of a key in a compacted topic; null if it has no value. */
  async getLatest(topic: string, key: Data): Promise<ReadRecord | null> {
    const found = await this.call(pb.ConsumerServiceService.getLatest, pb.GetLatestRequest.create({ topic, key: encode(key) }));
    return found.record ? recordOf(topic, found.partition, Number(found.offset), found.record, found.appendTimeMs) : null;
  }

  async createTopic(name: string, { partitions = 1, replicationFactor, compacted, existOk, config }: TopicOptions = {}): Promise<pb.Topic> {
    const compaction = compacted ? pb.Compaction.COMPACTION_ON : undefined;
    const request = pb.CreateTopicRequest.create({
      topic: { topic: name, partitions, replicationFactor, config: { compaction, ...config } },
    });
    try {
      return (await this.call(TOPICS.createTopic, request)).topic as pb.Topic;
    } catch (error) {
      if (error instanceof AlreadyExistsError && (existOk || error.outcome === 'UNKNOWN')) return this.getTopic(name);
      throw error;
    }
  }

  async getTopic(name: string): Promise<pb.Topic> {
    return (await this.call(TOPICS.getTopic, { topic: name })).topic as pb.Topic;
  }

  async listTopics(): Promise<pb.Topic[]> {
    const topics: pb.Topic[] = [];
    const request = pb.ListTopicsRequest.create();
    do {
      const page = await this.call(TOPICS.listTopics, request);
      topics.push(...page.topics);
      request.pageToken = page.nextPageToken;
    } while (request.pageToken);
    return topics;
  }

  /** Changes settings, or raises the number of partitions. */
  async updateTopic(name: string, { partitions, config = {} }: Pick<TopicOptions, 'partitions' | 'config'>): Promise<pb.Topic> {
    const updateMask = Object.keys(config).map((field) => `config.${field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`);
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

  /** Makes any unary call of `almadia/v1`, such as `GroupServiceService.getGroup`. It is repeated after a lost answer. */
  call<Request, Answer>(method: Method<Request, Answer>, request: Request): Promise<Answer> {
    return this.connection.call(method, request);
  }

  /** Closes the producers, readers and consumers that are still open, and then the connections. */
  async close(): Promise<void> {
    // Offsets are committed only after the records that were produced for them are stored.
    const children = [...this.connection.children].sort((a, b) => Number(b instanceof Producer) - Number(a instanceof Producer));
    try {
      for (const child of children) await child.close();
    } finally {
      this.connection.close();
    }
  }
}
