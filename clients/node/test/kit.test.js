// SPDX-License-Identifier: Apache-2.0
// The test cluster, against a script. clients/conformance/kits/run.py has real brokers.
const assert = require('node:assert/strict');
const { mkdtempSync, readFileSync, rmSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { join } = require('node:path');
const { startCluster } = require('almadia/testing');
const { test } = require('./support');

/** Returns a function that lists the commands so far. */
function useScript(context, name = 'scripted-almadia') {
  const folder = mkdtempSync(join(tmpdir(), 'almadia-kit-'));
  context.after(() => rmSync(folder, { recursive: true }));
  Object.assign(process.env, { ALMADIA: join(__dirname, '../../conformance/kits', name), COMMANDS: join(folder, 'commands') });
  return () => readFileSync(process.env.COMMANDS, 'utf8').trim().replaceAll('\n', '; ');
}

test('each fault is one command, and a refused one fails alone', async (context) => {
  const commands = useScript(context);
  const cluster = await startCluster('--brokers', '2');
  context.after(cluster.stop);
  assert.deepEqual([cluster.server, cluster.kafkaServer, cluster.httpUrls], ['a,b', 'c,d', ['e', 'f']]);
  const refused = assert.rejects(cluster.kill(9), /`kill 9` failed: there is no broker 9/);
  await Promise.all([refused, cluster.isolate(2), cluster.split([1], [2, 3]), cluster.delay(2, 200), cluster.loseAnswers(1)]);
  assert.equal(commands(), 'chaos cluster --brokers 2; kill 9; isolate 2; split 1 2,3; delay 2 200ms; lose-answers 1');
});

test('a recovery ends every kind of fault', async (context) => {
  const commands = useScript(context);
  const cluster = await startCluster();
  context.after(cluster.stop);
  await cluster.pause(1);
  await cluster.recover();
  assert.equal(commands(), 'chaos cluster; pause 1; heal; start 1; resume 1; start 2; resume 2; wait');
});

test('a cluster that dies fails the waiting commands', async (context) => {
  useScript(context);
  const cluster = await startCluster();
  await Promise.all([assert.rejects(cluster.kill(8), /`kill 8`: out of memory/), assert.rejects(cluster.heal(), /is stopped/)]);
});

test('a command that does not start shows its error, and a missing one gets advice', async (context) => {
  useScript(context);
  await assert.rejects(startCluster('--wrong'), /did not start: unknown flag/);
  useScript(context, 'missing');
  await assert.rejects(startCluster(), /ENOENT.*set ALMADIA/);
});
