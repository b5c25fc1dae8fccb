// SPDX-License-Identifier: Apache-2.0
// A client refuses brokers of an earlier release, before it sends them a request.
const assert = require('node:assert/strict');
const { status } = require('@grpc/grpc-js');
const pb = require('almadia/v1');
const { version: own } = require('../package.json');
const { clientFor, fakeServer, range, test } = require('./support');

const NEEDED = own.replace(/^(\d+\.\d+).*/, '$1.0');
const SERVICES = { ...pb.ClusterServiceService, ...pb.TopicServiceService, ...pb.ProducerServiceService, ...pb.ConsumerServiceService };
const REQUESTS = ['listTopics', 'produceStream', 'resolveOffsets', 'consume', 'receive'];
const USES = {
  call: (client) => client.listTopics(),
  producer: (client) => client.send('t', ''),
  reader: (client) => client.reader('t'),
  consumer: (client) => client.consumer('g', 't'),
  worker: (client) => client.worker('g', 't', String).run(),
};

/** `tell` answers the next GetServerInfo with a version, or with a status code. */
async function scripted(context) {
  const fake = await fakeServer(context, { ...SERVICES, ...pb.QueueServiceService }, ['getServerInfo', 'getCluster', ...REQUESTS]);
  const client = clientFor(context, fake.address);
  async function tell(version) {
    const [, answer] = await fake.next('getServerInfo');
    answer(typeof version === 'string' ? null : { code: version }, pb.GetServerInfoResponse.create({ version: String(version) }));
  }
  async function list() {
    const listed = client.listTopics();
    (await fake.next('listTopics'))[1](null, pb.ListTopicsResponse.create());
    await listed;
  }
  return { fake, client, tell, list };
}

for (const [name, use] of Object.entries(USES))
  test(`an older broker ends a ${name} and gets no request, also if it comes up late`, async (context) => {
    const { fake, client, tell } = await scripted(context);
    const text = `Broker ${fake.address} runs version 0.6.0, and this client needs ${NEEDED} or later; upgrade the brokers first`;
    const refused = assert.rejects(async () => use(client), { text, reason: 'VERSION_TOO_OLD', outcome: 'NOT_APPLIED' });
    await Promise.all([refused, tell(status.UNAVAILABLE), tell('0.6.0')]);
    assert.deepEqual([fake.count.getServerInfo, REQUESTS.filter((each) => fake.count[each])], [2, []]);
  });

test('the ClusterService of an older broker can be called', async (context) => {
  const { fake, client } = await scripted(context);
  const called = client.call(pb.ClusterServiceService.getCluster, {});
  (await fake.next('getCluster'))[1](null, pb.GetClusterResponse.create());
  await called;
  assert.equal(fake.count.getServerInfo, 0);
});

test('a broker that is not known to be older is asked once, also by concurrent calls', async (context) => {
  for (const version of [`${NEEDED}-SNAPSHOT`, '0.100.0', '100.0.0', '', 'dev', status.PERMISSION_DENIED, status.UNIMPLEMENTED]) {
    const { fake, tell, list } = await scripted(context);
    await Promise.all([...range(3).map(list), tell(version)]);
    await list();
    assert.equal(fake.count.getServerInfo, 1);
  }
});

test('a refused client works after the upgrade', async (context) => {
  const { client, tell, list } = await scripted(context);
  await Promise.all([assert.rejects(client.listTopics(), { reason: 'VERSION_TOO_OLD' }), tell('0.6.0')]);
  await Promise.all([list(), tell(NEEDED)]);
});

test('a signal ends the wait of its own call for the check, and of no other', async (context) => {
  const { fake, client, list } = await scripted(context);
  const stop = new AbortController();
  const first = client.connection.call(pb.TopicServiceService.listTopics, pb.ListTopicsRequest.create(), undefined, stop);
  const [second, [, answer]] = [list(), await fake.next('getServerInfo')];
  stop.abort();
  await assert.rejects(first, { code: 'CANCELLED', outcome: 'NOT_APPLIED' });
  answer(null, pb.GetServerInfoResponse.create({ version: NEEDED }));
  await second;
  assert.equal(fake.count.getServerInfo, 1);
});
