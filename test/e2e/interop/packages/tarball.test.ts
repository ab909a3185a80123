/**
 * Goal: the tarball installs with every package manager, in every usual way and without warnings, is small, and runs the main job
 * and Kafka's quickstarts. Outside the full run, it is installed once, with npm.
 */
import { chmodSync, cpSync, lstatSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { kafkaHome, runKraftQuickstart, runZooKeeperQuickstart } from '../../../support/quickstarts.ts';
import {
  cleanMainJob,
  mainJob,
  NPM_OPTIONS,
  program,
  projectOfTest,
  runAsUser,
  succeed,
  tarball,
  warningsOf,
  withNewestNpm,
} from './installs.ts';
import { registryOfTest } from './release/registry.ts';

const MAX_PACKAGE_BYTES = 13_000_000;
const SLOWER = /the native package \S+ is not installed or cannot be loaded; everything works, but more slowly/g;

let packed: string;
let registry: string;
beforeAll(async () => {
  packed = await tarball();
  registry = (await succeed(['npm', 'config', 'get', 'registry'], {})).trim();
});

function pathsBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((path) => join(directory, path));
}

function sizeOf(directory: string): number {
  return pathsBelow(directory).reduce((sum, path) => sum + (lstatSync(path).isFile() ? lstatSync(path).size : 0), 0);
}

const commandIn = (project: string): string[] => [join(project, 'node_modules/.bin/ottla')];

test('npm install --ignore-scripts, by its name; the package has at most 13 MB, and does not grow when it runs', async () => {
  const project = projectOfTest();
  const local = await registryOfTest(packed, registry);
  const options = ['--ignore-scripts', '--noproxy=127.0.0.1', `--registry=${local.url}`, ...NPM_OPTIONS];
  await succeed(['npm', 'install', ...options, 'ottla'], { cwd: project });
  expect(local.served).toContain('/ottla');
  const size = sizeOf(join(project, 'node_modules/ottla'));
  expect(size).toBeLessThanOrEqual(MAX_PACKAGE_BYTES);
  await cleanMainJob(project, { command: commandIn(project) });
  expect(sizeOf(join(project, 'node_modules/ottla'))).toBe(size);
  const { stdout } = await runAsUser(['node_modules/.bin/kafka-topics.sh', '--version'], { cwd: project });
  expect(stdout).toMatch(/^4\.4/);
  for (const play of [runKraftQuickstart, runZooKeeperQuickstart])
    await play(await kafkaHome(join(project, 'node_modules/ottla')));
});

if (IS_FULL_RUN) {
  test('npm install --omit=optional has no native packages; each start of a broker or a cluster says so once', async () => {
    const project = projectOfTest();
    await succeed(['npm', 'install', '--omit=optional', ...NPM_OPTIONS, packed], { cwd: project });
    const binaries = pathsBelow(join(project, 'node_modules')).filter((path) => path.endsWith('.node'));
    expect(binaries.filter((path) => !path.includes('fs-native-extensions'))).toEqual([]);
    const { broker, cluster, library } = await mainJob(project, { command: commandIn(project) });
    // The job starts the broker twice, and the cluster once.
    expect([broker, cluster, library].map((stderr) => stderr.match(SLOWER)?.length ?? 0)).toEqual([2, 1, 0]);
    const exec = await runAsUser([...commandIn(project), 'exec', '--brokers', '2', '--', 'echo', 'hello'], {
      cwd: project,
    });
    expect([exec.stdout, exec.stderr.match(SLOWER)?.length]).toEqual(['hello\n', 1]);
    const suite = `const logger = { info() {}, warn: console.log, error: console.log };
    for (const i of [1, 2]) await (await (await import('ottla')).startBroker({ logger })).close();`;
    const logged = await succeed([process.execPath, '--input-type=module', '-e', suite], { cwd: project });
    expect(logged.match(SLOWER)).toHaveLength(1);
  });

  test('native packages that cannot be loaded, the one for locks included, only cause warnings', async () => {
    const project = projectOfTest();
    const env = await withNewestNpm();
    expect(await warningsOf(['npm', 'install', ...NPM_OPTIONS, packed], { cwd: project, env })).toEqual([]);
    for (const path of pathsBelow(join(project, 'node_modules')))
      if (path.endsWith('.node')) writeFileSync(path, 'no library');
    const { broker } = await mainJob(project, { command: commandIn(project) });
    const lines = broker.trim().split('\n');
    const countOf = (text: string): number => lines.filter((line) => line.includes(text)).length;
    expect([countOf('file locks do not work'), countOf('more slowly'), lines.length]).toEqual([2, 2, 4]);
  });

  test('npm install -g into a read-only directory with an odd name works for a user without a home', async () => {
    const project = projectOfTest();
    const prefix = join(project, 'größe 日本');
    const install = ['npm', 'install', '-g', '--prefix', prefix, ...NPM_OPTIONS, packed];
    expect(await warningsOf(install, { cwd: project })).toEqual([]);
    const temporary = join(project, 'tmp');
    mkdirSync(temporary);
    chmodSync(temporary, 0o777);
    chmodSync(project, 0o755);
    // Root can write everywhere. So it becomes a user who is not in /etc/passwd, with a Node that this user can reach.
    const isRoot = process.getuid?.() === 0;
    const node = isRoot ? join(prefix, 'bin/node') : process.execPath;
    if (isRoot) cpSync(process.execPath, node);
    const user = isRoot ? ['setpriv', '--reuid=54321', '--regid=54321', '--clear-groups'] : [];
    const PATH = [join(prefix, 'bin'), dirname(node), '/usr/bin', '/bin'].join(delimiter);
    await succeed(['chmod', '-R', 'a-w', prefix], {});
    try {
      await cleanMainJob(project, {
        runtime: [...user, 'env', '-i', `PATH=${PATH}`, `TMPDIR=${temporary}`, node],
        command: ['ottla'],
        args: ['--package', join(prefix, 'lib/node_modules/ottla')],
      });
    } finally {
      await succeed(['chmod', '-R', 'u+w', prefix], {});
    }
  });

  test('pnpm add gives a working package', async () => {
    const project = projectOfTest();
    const store = `--store-dir=${join(project, 'store')}`;
    await succeed([await program('pnpm'), 'add', store, `--registry=${registry}`, packed], { cwd: project });
    await cleanMainJob(project, { command: commandIn(project) });
  });

  test("yarn add, with Plug'n'Play: the package stays in its archive", async () => {
    const project = projectOfTest();
    const yarn = [process.execPath, await program('yarn')];
    const env = {
      YARN_NPM_REGISTRY_SERVER: registry.replace(/\/$/, ''),
      YARN_UNSAFE_HTTP_WHITELIST: new URL(registry).hostname,
      YARN_GLOBAL_FOLDER: join(project, 'yarn'),
      YARN_ENABLE_TELEMETRY: '0',
    };
    await succeed([...yarn, 'add', `ottla@file:${packed}`], { cwd: project, env });
    expect(readdirSync(project)).not.toContain('node_modules');
    // `yarn node` passes Plug'n'Play on to the tools, which then start without Yarn's delay.
    const launcher = (await succeed([...yarn, 'bin', 'ottla'], { cwd: project, env })).trim();
    expect(launcher).toContain('.zip/');
    const args = ['--tool-command', JSON.stringify([process.execPath, launcher])];
    await cleanMainJob(project, { runtime: [...yarn, 'node'], command: [...yarn, 'ottla'], args, env });
  });
}
