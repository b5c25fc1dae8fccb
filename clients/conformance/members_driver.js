// SPDX-License-Identifier: Apache-2.0
// The commands of members.py with the Node package.
const { createInterface } = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Client } = require('almadia');

const TIMES = {
  resume_window: 'resumeWindowMs',
  revoke_timeout: 'revokeTimeoutMs',
  session_timeout: 'sessionTimeoutMs',
  idle: 'idleTimeoutMs',
};
const FAILURE = new Error('the record comes again');
const QUIT = new Error('the program closes its consumer');

class Member {
  /** @type {import('almadia').Consumer | undefined} */
  consumer;
  seen = new Set();
  isReleased = false;
  isStopped = false;

  /** @param {string} name @param {string[]} settings */
  constructor(name, settings) {
    this.name = name;
    this.given = Object.fromEntries(settings.map((each) => each.split('=')));
  }

  /** @param {Client} client @param {string} group @param {string} topics */
  async run(client, group, topics) {
    const { given } = this;
    const times = Object.entries(TIMES).filter(([word]) => word in given);
    while (!this.isStopped) {
      const consumer = await client.consumer(group, topics.split(','), {
        ...Object.fromEntries(times.map(([word, option]) => [option, 1000 * given[word]])),
        start: given.latest ? 'latest' : 'earliest',
        memberId: given.member_id,
        exactlyOnce: 'output' in given,
        autoCommit: !given.manual && !given.never_commits,
        onRevoke: async ({ topic, partition }) => {
          console.log(`${this.name} revoke ${topic} ${partition}`);
          if (given.manual) await this.consumer?.commit();
        },
      });
      this.consumer = consumer;
      if (this.isStopped) return;
      try {
        if (given.handler) await consumer.run((record) => this.handle(consumer, record), { concurrency: Number(given.handler) });
        else for await (const record of consumer) await this.handle(consumer, record);
        return;
      } catch (error) {
        if (error !== FAILURE || given.handler) throw error;
      }
    }
  }

  /** @param {import('almadia').Consumer} consumer @param {import('almadia').ReadRecord} record */
  async handle(consumer, record) {
    const place = `${record.topic} ${record.partition} ${record.offset}`;
    console.log(`${this.name} begin ${place}`);
    const [kind, number = 0] = String(record.value).split('-');
    const isNew = !this.seen.has(place);
    this.seen.add(place);
    if (kind === 'rewind' || (kind === 'back' && isNew)) {
      await consumer.seek(record, record.offset - Number(number));
      if (kind === 'rewind') await consumer.commit().then(() => consumer.stop());
      return;
    }
    if (this.given.output) await consumer.send(this.given.output, `debit ${record.offset}`);
    while (kind === 'hold' && !this.isReleased) await sleep(100);
    if (kind === 'slow') await sleep(Number(number));
    if (kind === 'quit') {
      consumer.stop();
      throw QUIT;
    }
    if ((kind === 'fail' && isNew) || (kind === 'broken' && !this.isReleased)) throw FAILURE;
    console.log(`${this.name} done ${place}`);
    if (this.given.output) await consumer.send(this.given.output, `credit ${record.offset}`);
  }

  /** @param {string} verb */
  steer(verb) {
    this.isStopped ||= verb === 'stop';
    this.isReleased ||= verb === 'stop' || verb === 'release';
    if (verb === 'stop' || verb === 'pause' || verb === 'resume') this.consumer?.[verb]();
    if (verb === 'pause') console.log(`${this.name} paused`);
    if (verb === 'list')
      for (const { topic, partition } of this.consumer?.stoppedPartitions() ?? []) console.log(`${this.name} stopped ${topic} ${partition}`);
  }
}

/** @param {Client} client @param {string[]} words */
async function send(client, [topic, partition, count, pauseMs]) {
  const producer = client.producer();
  for (let number = 0; number < Number(count); number++) {
    await producer.sendBuffered(topic, String(number), { partition: Number(partition) });
    await sleep(Number(pauseMs));
  }
  await producer.flush();
}

/** @param {string} name @param {string} servers @param {(client: Client) => Promise<void>} work */
function report(name, servers, work) {
  const client = new Client(servers);
  work(client)
    .finally(() => client.close())
    .then(
      () => console.log(`${name} ended`),
      (error) => console.log(`${name} ended ${error === QUIT ? '' : String(error).replaceAll('\n', ' ')}`),
    );
}

/** @type {Record<string, Member>} */
const members = {};
createInterface({ input: process.stdin })
  .on('close', () => process.exit())
  .on('line', (line) => {
    const [verb, name, servers, ...rest] = line.split(' ');
    if (verb === 'start') {
      members[name] = new Member(name, rest.slice(2));
      report(name, servers, (client) => members[name].run(client, rest[0], rest[1]));
    } else if (verb === 'send') report(name, servers, (client) => send(client, rest));
    else members[name].steer(verb);
  });
