/** Goal: scripts/map-trace.mjs maps real stack traces of the release's tarball to the source, and notices another build. */
import { appendFileSync, cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createTempDir, ottla, removeTempDir, repository, run } from '../../../support/processes.ts';
import { INSTALL_MS, succeed, tarball } from './installs.ts';

const directory = createTempDir();
const installed = join(directory, 'Program Files (x86)');
let commandTrace: string;
let libraryTrace: string;

const mapTrace = (input: string, ...args: string[]) =>
  run(process.execPath, [join(repository, 'scripts/map-trace.mjs'), ...args], { input, timeoutMs: INSTALL_MS });

/** The source text at each mapped frame, to the end of its line. */
function sourcesAt(trace: string): string[] {
  return Array.from(trace.matchAll(/(?:\(|at |async )(src\/\S+):(\d+):(\d+)/g), ([, path = '', line, column]) => {
    const lines = readFileSync(join(repository, path), 'utf8').split('\n');
    return `${path} ${lines[Number(line) - 1]?.slice(Number(column) - 1)}`;
  });
}

beforeAll(async () => {
  mkdirSync(installed);
  await succeed(['tar', '-xzf', await tarball(), '--strip-components=1'], { cwd: installed });
  const options = { cwd: installed, env: { OTTLA_DEBUG: '1', NODE_OPTIONS: '--stack-trace-limit=50' } };
  commandTrace = (await ottla('kafka-storage', ['info', '-c', 'missing.properties'], options, installed)).stderr;
  const program =
    "try { require('./dist/vitest.js').ottla({ per: 'day' }) } catch (error) { console.log(error.stack) }";
  libraryTrace = await succeed([process.execPath, '-e', program], options);
}, INSTALL_MS);
afterAll(() => removeTempDir(directory));

test('the frames of a command and of the library point at their calls, also with Windows paths', async () => {
  const { stdout, stderr, code } = await mapTrace(commandTrace + libraryTrace.replaceAll('/', '\\'));
  expect([code, stderr]).toEqual([0, '']);
  expect(stdout).toContain('Error: per must be');
  expect(stdout).not.toMatch(/-bundle\.js|launch\.cjs/);
  const sources = sourcesAt(stdout).join('\n');
  expect(sources).toContain('src/cli/kafka/storage/info.ts readNodeConfig(');
  expect(sources).toContain('src/cli/main-launch.ts await ');
  expect(sources).toContain('src/testing/setups/suite.ts new Error(`per must be');
  expect(sources).toContain('src/testing/setups/vitest.ts registerOptions(');
});

test('a trace whose lines have moved is reported as that of another build', async () => {
  const moved = [1, 2, 3].map((by) => commandTrace.replaceAll(/(?<=js:)\d+/g, (line) => String(Number(line) + by)));
  expect(await mapTrace(moved.join(''))).toMatchObject({ code: 1, stderr: expect.stringContaining('do not fit') });
});

test('the release has the same bytes as the mapped build, and a changed package is rejected', async () => {
  expect(await mapTrace(libraryTrace, '--package', installed)).toMatchObject({ code: 0, stderr: '' });
  const changed = join(directory, 'changed');
  cpSync(join(installed, 'dist'), join(changed, 'dist'), { recursive: true });
  appendFileSync(join(changed, 'dist/library-bundle.js'), ';');
  const stderr = expect.stringContaining('dist/library-bundle.js differs');
  expect(await mapTrace(libraryTrace, '--package', changed)).toEqual({ code: 1, stdout: '', stderr });
});
