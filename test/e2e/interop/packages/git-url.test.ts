/**
 * Goal: a clone works as the README says, and the guide's installations from a git URL build the package and run the main job, also
 * with the newest npm. They print no warning that ottla can avoid.
 */
import { cpSync, existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  BackgroundProcess,
  createTempDir,
  packageRegistryEnv,
  removeTempDir,
  repository,
} from '../../../support/processes.ts';
import {
  cleanMainJob,
  copySources,
  INSTALL_MS,
  NPM_OPTIONS,
  projectOfTest,
  runAsUser,
  succeed,
  warningsOf,
  withNewestNpm,
} from './installs.ts';

let origin: string;
let url: string;
beforeAll(async () => {
  origin = createTempDir();
  url = `git+file://${origin}`;
  await copySources(origin);
  const git = ['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '--all'], ['commit', '--message=All']])
    await succeed([...git, ...args], { cwd: origin });
});
afterAll(() => removeTempDir(origin));

test('a fresh clone says what to do; then npm ci && npm start runs a broker, and leaves the tree clean', async () => {
  const cwd = join(projectOfTest(), 'clone');
  await succeed(['git', 'clone', origin, cwd], {});
  const stderr = `ottla: nothing is built yet; run "npm ci" in ${cwd}\n`;
  expect(await runAsUser(['bin/ottla', 'serve'], { cwd })).toEqual({ stdout: '', stderr, code: 1 });
  expect((await runAsUser(['npm', 'start'], { cwd })).stderr).toMatch(/^ottla: .* not installed; run "npm ci"/);
  expect(await warningsOf(['npm', 'ci', ...NPM_OPTIONS], { cwd })).toEqual([]);
  expect(await succeed(['bin/ottla', '--version'], { cwd })).toMatch(/^ottla \d/);
  const started = new BackgroundProcess('npm', ['start', '--', '--port', '0', '--ephemeral', '--until-stdin-ends'], {
    cwd,
  });
  try {
    await started.untilPrinted(/127\.0\.0\.1:\d+/, INSTALL_MS);
  } finally {
    await new Promise((resolve) => (started.exit ? resolve(0) : started.child.once('close', resolve).stdin?.end()));
  }
  expect(started.exit?.code).toBe(0);
  // Packing renames a script in package.json for a moment.
  expect(await warningsOf(['npm', 'pack', '--dry-run'], { cwd, env: await withNewestNpm() })).toEqual([]);
  expect(await succeed(['git', 'status', '--porcelain'], { cwd })).toBe('');
});

test('a package whose script was not allowed to run points to the tarball', async () => {
  const project = projectOfTest();
  cpSync(origin, join(project, 'node_modules/ottla'), { recursive: true });
  const stderr = expect.stringMatching(/^ottla: nothing is built yet; .* "npm pack" .*\n$/);
  expect(await runAsUser(['node_modules/ottla/bin/ottla'], { cwd: project })).toEqual({ stdout: '', stderr, code: 1 });
});

/** The words before the URL in each of the guide's commands. */
const [FOR_PROJECT = [], FOR_TERMINALS = [], FOR_ONE_RUN = []] = Array.from(
  readFileSync(join(repository, 'docs/guides/install.md'), 'utf8').matchAll(/^ {4}(np[mx] .*) URL\b/gm),
  ([, command = '']) => [...command.split(' '), ...NPM_OPTIONS],
);

/** Installs without a warning, except the one about `prepare`. Before npm 12, `npm install -g` runs no other script of a git URL. */
async function install(words: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<void> {
  const aboutPrepare = /install-scripts(?:$| 1 package | +ottla@\S+ \(prepare: [^;]*\)$| Run )/;
  const warnings = await warningsOf([...words, url], { cwd, env });
  expect(warnings.filter((line) => !aboutPrepare.test(line))).toEqual([]);
}

const terminalWith = async (npm: string): Promise<NodeJS.ProcessEnv> => (npm === 'newest' ? withNewestNpm() : {});
// Each installation from git takes most of a minute. For a project and for npx, both versions of npm run the same scripts.
const NPMS = IS_FULL_RUN ? ['newest', 'own'] : ['newest'];

test.each(NPMS)('npm install gives a working package, with the %s npm', async (npm) => {
  const project = projectOfTest();
  await install(FOR_PROJECT, project, await terminalWith(npm));
  expect(existsSync(join(project, 'node_modules/ottla/dist/index.d.ts'))).toBe(true);
  await cleanMainJob(project, { command: [join(project, 'node_modules/.bin/ottla')] });
});

test.each(['newest', 'own'])(
  'npm install -g gives a real directory with all its dependencies, with the %s npm',
  async (npm) => {
    const project = projectOfTest();
    const prefix = join(project, 'global');
    await install([...FOR_TERMINALS, '--prefix', prefix], project, await terminalWith(npm));
    const installed = join(prefix, 'lib/node_modules/ottla');
    expect(lstatSync(installed).isDirectory()).toBe(true);
    expect(readdirSync(join(installed, 'node_modules'))).toEqual(
      expect.arrayContaining(['re2js', 'snappy', 'lz4-napi']),
    );
    const command = [join(prefix, 'bin/ottla')];
    expect(await succeed([...command, '--version'], { cwd: project })).toMatch(/^ottla \d/);
    if (npm === 'own' || IS_FULL_RUN) await cleanMainJob(project, { command, args: ['--package', installed] });
  },
);

test.each(NPMS)('npx runs the main job, with the %s npm', async (npm) => {
  const project = projectOfTest();
  const env = { ...packageRegistryEnv(), ...(await terminalWith(npm)) };
  const npx = [...FOR_ONE_RUN, '--yes', '--loglevel=error'];
  expect(await succeed([...npx, url, '--version'], { cwd: project, env })).toMatch(/^ottla \d/);
  // npx keeps the package in npm's cache, in a directory for this URL alone.
  const find = [...npx, '--package', url, '--call', 'realpath "$(command -v ottla)"'];
  const launcher = (await succeed(find, { cwd: project, env })).trim();
  const installed = join(launcher, '../..');
  expect(installed).toMatch(/_npx\/\w+\/node_modules\/ottla$/);
  try {
    const args = ['--package', installed, '--tool-command', JSON.stringify([launcher])];
    if (IS_FULL_RUN) await cleanMainJob(project, { command: [...npx, url], args, env });
  } finally {
    removeTempDir(join(installed, '../..'));
  }
});
