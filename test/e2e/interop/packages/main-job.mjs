// The main job of ottla, run against an installed package. Copy this file into a project that has ottla, and run it there with
// the runtime under test. It needs no other package and no shell.
//
//   --command JSON         the words that run ottla, such as ["yarn","ottla"] (default: this runtime with the package's bin/ottla)
//   --tool-command JSON    the words for the short-lived tools, if --command is too slow for twenty calls
//   --package PATH         the package's directory, if the project cannot import 'ottla' (a global installation)
//   --skip STEP            leaves a step out; repeatable
//   --rejected STEP=REGEXP the step must fail with a matching message; repeatable
//
// The steps are broker, cluster, library and tls. Each prints one JSON line: { step, outcome, stderr }. `stderr` has what the
// step's commands wrote there. The exit code is 0 when all steps ended as expected.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { connect } from 'node:tls';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

const { values: options } = parseArgs({
  args: process.argv.slice(2),
  options: {
    command: { type: 'string' },
    'tool-command': { type: 'string' },
    package: { type: 'string' },
    skip: { type: 'string', multiple: true, default: [] },
    rejected: { type: 'string', multiple: true, default: [] },
  },
});

/** The index of a codec is its number in the attributes of a batch. */
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const TIMEOUT_MS = 100_000;

/** @returns {string[]} */
function defaultCommand() {
  const installed = options.package ?? dirname(createRequire(import.meta.url).resolve('ottla/package.json'));
  return [process.execPath, ...('Deno' in globalThis ? ['run', '-A'] : []), join(installed, 'bin', 'ottla')];
}

/** @type {string[]} */
const command = options.command === undefined ? defaultCommand() : JSON.parse(options.command);
/** @type {string[]} */
const toolCommand = options['tool-command'] === undefined ? command : JSON.parse(options['tool-command']);
const directory = mkdtempSync(join(tmpdir(), 'ottla-job-'));
let stderrOfStep = '';

/**
 * Starts ottla. `ended` gives its stdout, and rejects unless the exit code is 0.
 * @param {string[]} words
 * @param {string[]} args
 */
function start([program, ...words], args) {
  const child = spawn(program, [...words, ...args]);
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk) => {
    output.stdout += chunk;
  });
  child.stderr.on('data', (chunk) => {
    output.stderr += chunk;
    stderrOfStep += chunk;
  });
  // A command that fails early does not read its input. Its exit code reports the failure.
  child.stdin.on('error', () => {});
  const timer = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
  /** @type {Promise<string>} */
  const ended = new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (code === 0) resolve(output.stdout);
      else reject(new Error(`ottla ${args.join(' ')} ended with ${code ?? signal}: ${output.stdout}${output.stderr}`));
    });
  }).finally(() => clearTimeout(timer));
  return { child, output, ended };
}

/**
 * Runs a tool and returns the lines of its stdout.
 * @param {string[]} args
 * @param {string[]} input
 * @returns {Promise<string[]>}
 */
async function ottla(args, input = [], words = toolCommand) {
  const { child, ended } = start(words, args);
  child.stdin.end(input.map((line) => `${line}\n`).join(''));
  return (await ended).split(/\r?\n/).filter((line) => line !== '');
}

/**
 * Runs `use` with a broker, and stops the broker cleanly. The end of stdin reaches it through every wrapper and on every system.
 * @param {string} dataDir
 * @param {(at: string[], url: string) => Promise<void>} use
 */
async function withBroker(dataDir, use) {
  const args = ['serve', '--port', '0', '--data-dir', dataDir, '--output', 'json', '--until-stdin-ends'];
  const { child, output, ended } = start(command, args);
  try {
    const printed = new Promise((resolve) => {
      child.stdout.on('data', () => /\{.*\}\r?\n/.test(output.stdout) && resolve(output.stdout));
    });
    const ready = JSON.parse(/\{.*\}/.exec(await Promise.race([printed, ended]))?.[0] ?? '{}');
    assert.equal(ready.event, 'ready');
    await use(['--bootstrap-server', ready.bootstrapServers], `http://${ready.bootstrapServers}`);
  } finally {
    child.stdin.end();
    await ended;
  }
}

/**
 * @param {string[]} args
 * @returns {Promise<string[]>}
 */
async function consume(args) {
  return (await ottla(['consume', ...args, '--output', 'json'])).map((line) => JSON.parse(line).value);
}

/**
 * Returns the codecs of the batches in a partition's first segment.
 * @param {string} partitionDirectory
 * @returns {string[]}
 */
function storedCodecs(partitionDirectory) {
  const segment = readFileSync(join(partitionDirectory, '00000000000000000000.log'));
  const codecs = new Set();
  for (let at = 0; at < segment.length; at += 12 + segment.readInt32BE(at + 8))
    codecs.add(CODECS[segment[at + 22] & 7]);
  return [...codecs];
}

/** @param {string} name */
const linesOf = (name) => Array.from({ length: 20 }, (_, i) => `${name} ${i} ${'apples '.repeat(30)}.`);

async function broker() {
  const dataDir = join(directory, 'broker');
  const all = CODECS.flatMap(linesOf);
  await withBroker(dataDir, async (at, url) => {
    assert.deepEqual(await ottla(['kafka-topics', ...at, '--create', '--topic', 'orders']), ['Created topic orders.']);
    assert.deepEqual(await ottla(['kafka-topics', ...at, '--list']), ['orders']);
    for (const codec of CODECS) {
      await ottla(['produce', 'orders', ...at, '--command-property', `compression.type=${codec}`], linesOf(codec));
    }
    assert.deepEqual(await consume(['orders', ...at, '--group', 'workers', '--max', '60']), all.slice(0, 60));
    assert.match(await (await fetch(url, { headers: { accept: 'text/html' } })).text(), /<script type="module">/);
    assert.match(await (await fetch(`${url}/metrics`)).text(), /^\w+\{[^}]*topic="orders"[^}]*\} 100$/m);
  });
  assert.deepEqual(storedCodecs(join(dataDir, 'orders-0')), CODECS);
  await withBroker(dataDir, async (at) => {
    assert.deepEqual(await consume(['orders', ...at, '--exit']), all);
    // The group continues where it was before the restart.
    assert.deepEqual(await consume(['orders', ...at, '--group', 'workers', '--max', '40']), all.slice(60));
  });
}

async function cluster() {
  const inDirectory = ['--data-dir', join(directory, 'cluster'), '--output', 'json'];
  /** @param {string[]} args */
  const control = async (args, words = toolCommand) =>
    JSON.parse((await ottla(['cluster', ...args, ...inDirectory], [], words)).at(-1) ?? '');
  /** @returns {Promise<string[]>} */
  const states = async () =>
    (await control(['status'])).nodes.map((/** @type {{ state: string }} */ node) => node.state);
  const quickFailover = ['broker.session.timeout.ms=1500', 'broker.heartbeat.interval.ms=200'];
  const overrides = quickFailover.flatMap((property) => ['--override', property]);
  const ready = await control(['start', '--brokers', '3', '--port', '0', '--detach', ...overrides], command);
  try {
    const at = ['--bootstrap-server', ready.bootstrapServers];
    const replicas = ['--replica-assignment', '1:2:3', '--config', 'min.insync.replicas=2'];
    await ottla(['kafka-topics', ...at, '--create', '--topic', 'orders', ...replicas]);
    await ottla(['produce', 'orders', ...at], linesOf('replicated'));
    await control(['kill', '1']);
    assert.deepEqual(await consume(['orders', ...at, '--max', '20']), linesOf('replicated'));
    assert.deepEqual(await states(), ['stopped', 'running', 'running']);
    await control(['start', '1', '--detach']);
    assert.deepEqual(await states(), ['running', 'running', 'running']);
  } finally {
    await control(['stop']);
  }
  assert.deepEqual(await states(), ['stopped', 'stopped', 'stopped']);
}

/**
 * Starts a broker in this process, and checks that a record comes back from it.
 * @param {import('ottla').StartBrokerOptions} brokerOptions
 * @param {(broker: import('ottla').Broker) => Promise<void>} use
 */
async function withLibrary(brokerOptions, use) {
  const entry = options.package === undefined ? 'ottla' : pathToFileURL(join(options.package, 'dist/index.js')).href;
  const { startBroker } = await import(entry);
  const started = await startBroker({ ...brokerOptions, topics: ['orders'] });
  try {
    await started.produce('orders', [{ key: '1', value: 'two apples' }]);
    const [{ key, value }] = await started.waitForRecords('orders', 1, { timeoutMs: TIMEOUT_MS });
    assert.deepEqual({ key, value }, { key: '1', value: 'two apples' });
    await use(started);
  } finally {
    await started.close();
  }
}

function library() {
  return withLibrary({}, async ({ bootstrapServers }) => {
    assert.deepEqual(await consume(['orders', '--bootstrap-server', bootstrapServers, '--exit']), ['two apples']);
  });
}

function tls() {
  return withLibrary({ tls: true, users: { alice: 'secret' } }, async (started) => {
    const { ca } = started.clientOptions();
    await new Promise((resolve, reject) => {
      const socket = connect({ host: 'localhost', port: started.port, ca }, () => resolve(socket.destroy()));
      socket.on('error', reject);
    });
    const login = ['--command-config', join(started.dataDir, 'client.properties')];
    const values = await consume(['orders', '--bootstrap-server', started.bootstrapServers, ...login, '--exit']);
    assert.deepEqual(values, ['two apples']);
  });
}

const steps = { broker, cluster, library, tls };
const rejections = new Map(options.rejected.map((text) => [text.split('=')[0], text.slice(text.indexOf('=') + 1)]));
for (const name of [...options.skip, ...rejections.keys()]) assert.ok(name in steps, `there is no step named ${name}`);
try {
  for (const [step, run] of Object.entries(steps)) {
    if (options.skip.includes(step)) continue;
    stderrOfStep = '';
    const rejection = rejections.get(step);
    await (rejection === undefined ? run() : assert.rejects(run, new RegExp(rejection)));
    console.log(JSON.stringify({ step, outcome: rejection === undefined ? 'done' : 'rejected', stderr: stderrOfStep }));
  }
} finally {
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}
