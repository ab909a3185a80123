/** Goal: a clone works as the README says, and an installation from a git URL builds the package and runs the main job. */
import { cpSync, existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { BackgroundProcess, forRegistry, removeFolder, temporaryFolder } from '../../support/processes.ts';
import { IS_WHOLE } from '../../support/whole.ts';
import { cleanMainJob, copySources, INSTALL_MS, NPM_OPTIONS, projectOfTest, runAsUser, succeed } from './installs.ts';

vi.setConfig({ testTimeout: INSTALL_MS, hookTimeout: INSTALL_MS });

let origin: string;
let url: string;
beforeAll(async () => {
  origin = temporaryFolder();
  url = `git+file://${origin}`;
  await copySources(origin);
  const git = ['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '--all'], ['commit', '--message=All']])
    await succeed([...git, ...args], { cwd: origin });
});
afterAll(() => removeFolder(origin));

test('a fresh clone says what to do; then npm ci && npm start runs a broker, and leaves the tree clean', async () => {
  const cwd = join(projectOfTest(), 'clone');
  await succeed(['git', 'clone', origin, cwd], {});
  const stderr = `ottla: nothing is built yet; run "npm ci" in ${cwd}\n`;
  expect(await runAsUser(['bin/ottla', 'serve'], { cwd })).toEqual({ stdout: '', stderr, code: 1 });
  expect((await runAsUser(['npm', 'start'], { cwd })).stderr).toMatch(/^ottla: .* not installed; run "npm ci"/);
  await succeed(['npm', 'ci', ...NPM_OPTIONS], { cwd });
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
  expect(await succeed(['git', 'status', '--porcelain'], { cwd })).toBe('');
});

test('a package whose script was not allowed to run points to the tarball', async () => {
  const project = projectOfTest();
  cpSync(origin, join(project, 'node_modules/ottla'), { recursive: true });
  const stderr = expect.stringMatching(/^ottla: nothing is built yet; .* "npm pack" .*\n$/);
  expect(await runAsUser(['node_modules/ottla/bin/ottla'], { cwd: project })).toEqual({ stdout: '', stderr, code: 1 });
});

test('npm install', async () => {
  const project = projectOfTest();
  await succeed(['npm', 'install', ...NPM_OPTIONS, url], { cwd: project });
  expect(existsSync(join(project, 'node_modules/ottla/dist/index.d.ts'))).toBe(true);
  await cleanMainJob(project, { command: [join(project, 'node_modules/.bin/ottla')] });
});

test('npm install -g gives a real folder with all its dependencies', async () => {
  const project = projectOfTest();
  const prefix = join(project, 'global');
  await succeed(['npm', 'install', '-g', '--prefix', prefix, ...NPM_OPTIONS, url], { cwd: project });
  const installed = join(prefix, 'lib/node_modules/ottla');
  expect(lstatSync(installed).isDirectory()).toBe(true);
  expect(readdirSync(join(installed, 'node_modules'))).toEqual(expect.arrayContaining(['re2js', 'snappy', 'lz4-napi']));
  await cleanMainJob(project, { command: [join(prefix, 'bin/ottla')], args: ['--package', installed] });
});

// Each installation from git takes most of a minute. npx builds as `npm install -g` does, and unpacks as `npm install` does.
if (IS_WHOLE)
  test('npx', async () => {
    const project = projectOfTest();
    const npx = ['npx', '--yes', '--loglevel=error', ...NPM_OPTIONS];
    // npx keeps the package in npm's cache, in a folder for this URL alone.
    const launcher = await succeed([...npx, '--package', url, '--call', 'realpath "$(command -v ottla)"'], {
      cwd: project,
    });
    const installed = join(launcher.trim(), '../..');
    expect(installed).toMatch(/_npx\/\w+\/node_modules\/ottla$/);
    try {
      const args = ['--package', installed, '--tool-command', JSON.stringify([launcher.trim()])];
      await cleanMainJob(project, { command: [...npx, url], args, env: forRegistry() });
    } finally {
      removeFolder(join(installed, '../..'));
    }
  });
