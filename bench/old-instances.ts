/** The CPU time of starts and client commands beside the records and logs that 2,500 test runs have left. Linux only. */
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { InstanceRecord } from '../src/instances/instance-records.ts';
import { createTempDir, removeTempDir, repository } from '../test/support/processes.ts';
import { cpuSeconds, type Row } from './support.ts';

const COUNT = 2500;
const CLUSTER_SHARE = 10;
/** The kernel counts CPU time in steps of 10 ms, so the figures are means of many rounds. */
const MIN_ROUNDS = 15;

function childrenCpuMs(): number {
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return 10 * (Number(fields[13]) + Number(fields[14]));
}

function ottla(home: string, ...args: string[]): string {
  const env = { ...process.env, XDG_DATA_HOME: home };
  return execFileSync(process.execPath, [join(repository, 'bin/ottla'), ...args], { env, stdio: 'pipe' }).toString();
}

/** Starts an instance in a new directory, and returns its name and processes. */
function start(home: string, ...args: string[]): { name: string; nodes: { pid: number }[] } {
  const directory = join(home, randomBytes(4).toString('hex'));
  return JSON.parse(ottla(home, 'start', '--data-dir', directory, '--port', '0', '--output', 'json', ...args));
}

function recordsIn(home: string): InstanceRecord[] {
  const parent = join(home, 'ottla/instances');
  return readdirSync(parent).map((file) => JSON.parse(readFileSync(join(parent, file), 'utf8')));
}

/** Copies the files of a real broker and of a real cluster, each with another name, directory and id, and with port 9092. */
function addOldInstances(home: string, samples: readonly InstanceRecord[], keepsData: boolean): void {
  for (const kind of ['instances', 'logs']) mkdirSync(join(home, 'ottla', kind), { recursive: true });
  for (let i = 0; i < COUNT; i++) {
    const sample = samples.find(({ node }) => (node === undefined) === (i % CLUSTER_SHARE === 0));
    const { clusterId = '', bootstrapServers = '' } = sample?.node ?? sample?.cluster ?? {};
    if (sample === undefined) throw new Error('a start has left no record');
    const [name, directory, id] = [`test-${i}`, join(home, `test-${i}`), randomBytes(16).toString('base64url')];
    const port = /:(\d+)/.exec(bootstrapServers)?.[1];
    const adapt = (text: string): string =>
      text
        .replaceAll(sample.name, name)
        .replaceAll(sample.directory, directory)
        .replaceAll(clusterId, id)
        .replaceAll(new RegExp(`\\b${port}\\b`, 'g'), '9092');
    const file = `${createHash('sha256').update(directory).digest('hex').slice(0, 16)}.json`;
    writeFileSync(join(home, 'ottla/instances', file), adapt(JSON.stringify(sample)));
    if (sample.node?.logPath) cpSync(sample.node.logPath, join(home, 'ottla/logs', `${name}.log`));
    if (!keepsData) continue;
    const files = sample.node ? ['meta.properties'] : ['cluster.json', 'node-1/data/meta.properties'];
    mkdirSync(join(directory, sample.node ? '' : 'node-1/data'), { recursive: true });
    for (const each of files)
      writeFileSync(join(directory, each), adapt(readFileSync(join(sample.directory, each), 'utf8')));
  }
}

/** The CPU time in ms of each step, with all its processes. The first `topics` follows a change of the records. */
function round(home: string): Record<string, number> {
  const times: Record<string, number> = {};
  const measure = <T>(label: string, run: () => T): T => {
    const before = childrenCpuMs();
    const result = run();
    times[label] = childrenCpuMs() - before;
    return result;
  };
  for (const args of [[], ['--brokers', '3']]) {
    const label = ['ottla start', ...args].join(' ');
    const { name, nodes } = measure(label, () => start(home, ...args));
    times[label] = nodes.reduce((sum, { pid }) => sum + 1000 * cpuSeconds(pid), times[label] ?? 0);
    try {
      if (args.length > 0) continue;
      measure('ottla topics', () => ottla(home, 'topics'));
      measure('ottla topics --profile NAME', () => ottla(home, 'topics', '--profile', name));
      ottla(home, 'topics', 'create', 'orders');
      measure('ottla topics delete', () => ottla(home, 'topics', 'delete', 'orders'));
    } finally {
      ottla(home, 'purge', name, '--yes');
    }
  }
  return times;
}

export async function oldInstances(runs: number): Promise<Row[]> {
  const root = realpathSync(createTempDir());
  try {
    const [sample, none, deleted, kept] = [join(root, 'a'), join(root, 'b'), join(root, 'c'), join(root, 'd')];
    for (const args of [[], ['--brokers', '3']]) ottla(sample, 'stop', start(sample, ...args).name);
    addOldInstances(deleted, recordsIn(sample), false);
    addOldInstances(kept, recordsIn(sample), true);
    const rounds = Math.max(runs, MIN_ROUNDS);
    // The first round fills the caches.
    const [, ...measured] = Array.from({ length: rounds + 1 }, () => [none, deleted, kept].map(round));
    const meanMs = (home: number, label: string): number =>
      measured.reduce((sum, homes) => sum + (homes[home]?.[label] ?? 0), 0) / rounds;
    return Object.keys(measured[0]?.[0] ?? {}).flatMap((label) =>
      ['deleted', 'kept'].map((data, i) => ({
        name: `CPU time of ${label}, ${COUNT} old instances against none, data ${data}`,
        unit: 'times',
        ottla: meanMs(i + 1, label) / meanMs(0, label),
        note: `${meanMs(i + 1, label).toFixed(0)} and ${meanMs(0, label).toFixed(0)} ms`,
      })),
    );
  } finally {
    removeTempDir(root);
  }
}
