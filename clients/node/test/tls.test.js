// SPDX-License-Identifier: Apache-2.0
// TLS to servers that are named by their IP addresses.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { mkdtempDisposableSync, readFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const { Client } = require('almadia');
const pb = require('almadia/v1');
const { test } = require('./support');

test('a certificate is checked against the address that the client dials', async (context) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'almadia-tls-'));
  execFileSync(process.env.ALMADIA ?? 'almadia', ['certs', 'init', '--brokers', '1=127.0.0.1'], { cwd: folder.path, stdio: 'ignore' });
  const [ca, key, chain] = ['ca.crt', 'tls.key', 'tls.crt'].map((name) => join(folder.path, 'certs/broker-1', name));
  const server = new grpc.Server();
  context.after(() => server.forceShutdown());
  server.addService(pb.TopicServiceService, { listTopics: (_, answer) => answer(null, pb.ListTopicsResponse.create()) });
  server.addService(pb.ClusterServiceService, { getServerInfo: (_, answer) => answer(null, pb.GetServerInfoResponse.create()) });
  const credentials = grpc.ServerCredentials.createSsl(null, [{ private_key: readFileSync(key), cert_chain: readFileSync(chain) }]);

  async function listAt(host, timeoutMs) {
    const port = await promisify(server.bindAsync).call(server, `${host}:0`, credentials);
    const client = new Client(`${host}:${port}`, { ca, timeoutMs, logger: { warn() {} } });
    return client.listTopics().finally(() => client.close());
  }

  assert.deepEqual(await listAt('127.0.0.1', 60_000), []);
  await assert.rejects(listAt('127.0.0.2', 5000), /127\.0\.0\.2 is not in the cert/);
});
