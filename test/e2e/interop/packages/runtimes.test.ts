/** Goal: the oldest and the newest Node, Bun and Deno run the main job, and a Node that is too old is told so in one sentence. */
import { readdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeTempDir } from '../../../support/processes.ts';
import {
  cleanMainJob,
  mainJob,
  makeProject,
  NPM_OPTIONS,
  program,
  projectOfTest,
  runAsUser,
  succeed,
  tarball,
} from './installs.ts';

let project: string;
beforeAll(async () => {
  project = makeProject();
  await succeed(['npm', 'install', ...NPM_OPTIONS, await tarball()], { cwd: project });
});
afterAll(() => removeTempDir(project));

test.each(['node20', 'newestNode'] as const)('%s runs the main job', async (name) => {
  const node = await program(name);
  const env = { PATH: `${dirname(node)}${delimiter}${process.env['PATH']}` };
  await cleanMainJob(project, { runtime: [node], command: [join(project, 'node_modules/.bin/ottla')], env });
  const caches = readdirSync(join(project, 'cache'), { recursive: true }).join(' ');
  expect(caches).toContain((await succeed([node, '--version'], {})).trim());
});

test('Bun, as the package manager and as the runtime, runs the main job', async () => {
  const own = projectOfTest();
  const bun = await program('bun');
  const registry = (await succeed(['npm', 'config', 'get', 'registry'], {})).trim();
  const env = { BUN_INSTALL_CACHE_DIR: join(own, 'bun'), BUN_RUNTIME_TRANSPILER_CACHE_PATH: '0' };
  await succeed([bun, 'add', `--registry=${registry}`, await tarball()], { cwd: own, env });
  await cleanMainJob(own, { runtime: [bun], command: [bun, 'run', '--bun', '--silent', 'ottla'], env });
});

test('Deno runs the main job, and says in one line that its locks do not keep Apache Kafka out', async () => {
  const env = { DENO_DIR: join(project, 'deno'), DENO_NO_UPDATE_CHECK: '1' };
  const { broker } = await mainJob(project, { runtime: [await program('deno'), 'run', '-A'], env });
  const line = expect.stringMatching(/not against Apache Kafka.*Deno/);
  expect(broker.trim().split('\n')).toEqual([line, line]);
});

const TOO_OLD = /ottla needs Node 20 or newer, but this is Node 18\.\d+\.\d+\./;

test.each([
  ['ottla', 'serve'],
  ['ottla', '--version'],
  ['kafka-topics.sh', '--list'],
])('Node 18 rejects %s %s', async (command, argument) => {
  const words = [await program('node18'), `node_modules/.bin/${command}`, argument];
  const stderr = expect.stringMatching(`^${TOO_OLD.source}\n$`);
  expect(await runAsUser(words, { cwd: project })).toEqual({ stdout: '', stderr, code: 1 });
});

test.each(['ottla', 'ottla/jest', 'ottla/vitest'])('Node 18 does not load %s', async (entry) => {
  const script = `try { require('${entry}'); } catch (error) { console.log(error.message); }`;
  expect(await succeed([await program('node18'), '-e', script], { cwd: project })).toMatch(TOO_OLD);
});
