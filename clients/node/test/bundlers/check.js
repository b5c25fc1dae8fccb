// SPDX-License-Identifier: Apache-2.0
// The checks of `run`, in its folder, where the package is installed.
const assert = require('node:assert/strict');
const { execSync } = require('node:child_process');
const { copyFileSync, readFileSync } = require('node:fs');
const { after, before, test } = require('node:test');
const { startBroker } = require('almadia/testing');

let broker;
before(async () => {
  broker = await startBroker();
});
after(() => broker.stop());

function shell(command) {
  try {
    return execSync(command, { encoding: 'utf8', stdio: 'pipe', timeout: 600_000 });
  } catch (error) {
    assert.fail(`${command}\n${error.stdout}${error.stderr}`);
  }
}

/** A bundle runs in a folder without node_modules. */
function expectToWork(file, isBundle = true) {
  if (isBundle) copyFileSync(file, `../${file}`);
  assert.equal(shell(`node ${isBundle ? '..' : '.'}/${file} ${broker.server}`), 'NotFoundError NotFoundError NotFoundError\n');
}

const SETTINGS = [
  ['node10', 'commonjs', 'ts', 'js'],
  ['node16', 'node16', 'cts', 'cjs'],
  ['node16', 'node16', 'mts', 'mjs'],
  ['bundler', 'esnext', 'mts', 'mjs'],
];
for (const [resolution, module, source, result] of SETTINGS)
  test(`TypeScript finds all types with ${resolution}, in a .${source} file`, () => {
    copyFileSync('app.js', `typed.${source}`);
    // Without skipLibCheck, a type that the declarations cannot find is an error.
    shell(`tsc --strict --target es2020 --lib es2020 --types node --module ${module} --moduleResolution ${resolution} typed.${source}`);
    expectToWork(`typed.${result}`, false);
  });

const commands = readFileSync('node_modules/almadia/README.md', 'utf8').match(/^ {4}esbuild (.*\\\n)*.*/gm);
for (const command of commands) {
  const [, file] = command.match(/--outfile=(\S+)/);
  test(`the README's command makes a working ${file}`, () => {
    shell(command);
    expectToWork(file);
  });
}

const OUTPUTS = { 'webpack.cjs': {}, 'webpack.mjs': { module: true, chunkFormat: 'module' } };
for (const [filename, output] of Object.entries(OUTPUTS))
  test(`webpack makes a working ${filename}`, async () => {
    copyFileSync('app.js', 'app.mjs');
    const config = { mode: 'production', target: 'node26', entry: './app.mjs', output: { path: process.cwd(), filename, ...output } };
    const stats = await require('node:util').promisify(require('webpack'))({ ...config, experiments: { outputModule: output.module } });
    assert.ok(!stats.hasErrors() && !stats.hasWarnings(), stats.toString());
    expectToWork(filename);
  });
