import { chmodSync, cpSync, existsSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { cached } from '../../../support/cached.ts';
import {
  createTempDir,
  isInstalled,
  type ProcessResult,
  packageRegistryEnv,
  type RunOptions,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';

/** The shared parts of the tests that install ottla as a user does, outside the checkout. */

/** The limit for an installation with empty caches on a crowded machine. */
export const INSTALL_MS = 600_000;
export const NPM_OPTIONS = ['--no-audit', '--no-fund', '--prefer-offline'];

/** npm, npx and the test runner pass their settings on in variables. A user's terminal has none of them. */
const WITHOUT_NPM = Object.fromEntries(
  Object.keys(process.env)
    .filter((name) => /^(?:npm_(?!config_(?:registry|cache|cafile)$)|KAFKA_|INIT_CWD$|NODE_PATH$)/.test(name))
    .map((name) => [name, undefined]),
);

/** Runs a command as in a user's terminal. */
export function runAsUser(words: readonly string[], options: RunOptions): Promise<ProcessResult> {
  const [program = '', ...args] = words;
  return run(program, args, {
    timeoutMs: INSTALL_MS,
    ...options,
    env: { ...WITHOUT_NPM, ...packageRegistryEnv(), ...options.env },
  });
}

/** Runs a command that has to succeed, and returns its stdout. */
export async function succeed(words: readonly string[], options: RunOptions): Promise<string> {
  const { stdout, stderr, code } = await runAsUser(words, options);
  if (code !== 0) throw new Error(`${words.join(' ')} ended with ${code}:\n${stdout}\n${stderr}`);
  return stdout;
}

/** The files that the package is made from, with the changes that are not committed. */
async function sourceFiles(): Promise<string[]> {
  const list = ['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', '.', ':!test', ':!bench'];
  return (await succeed(list, {})).split('\0').filter((path) => path !== '' && existsSync(join(repository, path)));
}

/** Copies the sources into a directory. Nothing is built or installed there. */
export async function copySources(directory: string): Promise<void> {
  for (const path of await sourceFiles()) cpSync(join(repository, path), join(directory, path));
}

/** What the release of the tests is told about its owner. */
export const OWNER = {
  GITHUB_SERVER_URL: 'https://git.example',
  GITHUB_REPOSITORY: 'team/ottla',
  RELEASE_DEVELOPER: 'Tests & <Prüfer>',
  RELEASE_EMAIL: 'tests@git.example',
  RELEASE_REPOSITORY: undefined,
};

/** Makes a key that signs nothing but the release of the tests. Returns its secret part, and writes its public part. */
async function throwawayKey(passphrase: string, publicFile: string): Promise<string> {
  const home = createTempDir();
  const gpg = ['gpg', '--homedir', home, '--batch', '--pinentry-mode=loopback', '--passphrase', passphrase];
  try {
    await succeed([...gpg, '--quick-generate-key', 'tests', 'ed25519', 'sign', 'never'], {});
    await succeed([...gpg, '--output', publicFile, '--export'], {});
    return await succeed([...gpg, '--armor', '--export-secret-keys'], {});
  } finally {
    await succeed(['gpgconf', '--homedir', home, '--kill', 'gpg-agent'], {});
    removeTempDir(home);
  }
}

/** The directory that `npm run release` has written, with `key.gpg` beside it. All test files share one run. */
export async function release(): Promise<string> {
  const directory = await cached('ottla-release', await sourceFiles(), async (destination) => {
    const hasJava = ['javac', 'mvn'].every(isInstalled);
    const RELEASE_GPG_PASSPHRASE = 'twö words';
    const RELEASE_GPG_KEY =
      hasJava && isInstalled('gpg') ? await throwawayKey(RELEASE_GPG_PASSPHRASE, join(destination, 'key.gpg')) : '';
    const words = ['npm', 'run', '--prefix', repository, 'release', '--', 'files', ...(hasJava ? [] : ['--no-java'])];
    await succeed(words, { cwd: destination, env: { ...OWNER, RELEASE_GPG_KEY, RELEASE_GPG_PASSPHRASE } });
  });
  return join(directory, 'files');
}

export const VERSION: string = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')).version;

/** The path of the release's tarball. */
export async function tarball(): Promise<string> {
  return join(await release(), `ottla-${VERSION}.tgz`);
}

const PROGRAMS = {
  newestNode: ['runtimes', 'node-newest/bin/node'],
  node20: ['runtimes', 'node-20/bin/node'],
  node18: ['runtimes', 'node-18/bin/node'],
  deno: ['runtimes', '@deno/linux-x64-glibc/deno'],
  bun: ['runtimes', '@oven/bun-linux-x64/bin/bun'],
  pnpm: ['package-managers', '@pnpm/exe.linux-x64/pnpm'],
  npm12: ['package-managers', 'npm/bin/npm-cli.js'],
  npx12: ['package-managers', 'npm/bin/npx-cli.js'],
  yarn: ['package-managers', '@yarnpkg/cli-dist/bin/yarn.js'],
  publint: ['linters', 'publint/src/cli.js'],
  attw: ['linters', '@arethetypeswrong/cli/dist/index.js'],
} as const;

/** The path of a program that test/e2e/interop/packages/programs pins, for Linux on x64. The first use installs it. */
export async function program(name: keyof typeof PROGRAMS): Promise<string> {
  const [group, path] = PROGRAMS[name];
  const files = ['package.json', 'package-lock.json'];
  const pinned = `test/e2e/interop/packages/programs/${group}`;
  const directory = await cached(
    `ottla-${group}`,
    files.map((file) => `${pinned}/${file}`),
    async (destination) => {
      for (const file of files) cpSync(join(repository, pinned, file), join(destination, file));
      await succeed(['npm', 'ci', '--ignore-scripts', '--no-bin-links', ...NPM_OPTIONS], { cwd: destination });
    },
  );
  const executable = join(directory, 'node_modules', path);
  chmodSync(executable, 0o755);
  return executable;
}

/** The variables of a terminal in which `node`, `npm` and `npx` are the newest ones, until the running test ends. */
export async function withNewestNpm(): Promise<NodeJS.ProcessEnv> {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  symlinkSync(await program('newestNode'), join(directory, 'node'));
  symlinkSync(await program('npm12'), join(directory, 'npm'));
  symlinkSync(await program('npx12'), join(directory, 'npx'));
  return { PATH: `${directory}${delimiter}${process.env['PATH']}` };
}

/** Runs a command that has to succeed, and returns its warnings. Those about the machine's own settings of npm are left out. */
export async function warningsOf(words: readonly string[], options: RunOptions): Promise<string[]> {
  const { stdout, stderr, code } = await runAsUser(words, options);
  expect(code, stdout + stderr).toBe(0);
  const lines = `${stdout}\n${stderr}`.split('\n');
  return lines.filter((line) => /\bwarn|warning\b|deprecat/i.test(line) && !/Unknown \w+ config/.test(line));
}

/** Creates an empty project with the script of the main job. The caller removes it. */
export function makeProject(): string {
  const project = realpathSync(createTempDir());
  writeFileSync(join(project, 'package.json'), '{ "name": "shop", "private": true }\n');
  cpSync(join(repository, 'test/e2e/interop/packages/main-job.mjs'), join(project, 'main-job.mjs'));
  return project;
}

/** Creates a project that is removed at the end of the running test. */
export function projectOfTest(): string {
  const project = makeProject();
  onTestFinished(() => removeTempDir(project));
  return project;
}

export interface JobOptions {
  /** The words that run the script; this Node by default. */
  readonly runtime?: readonly string[];
  /** The words that run ottla. */
  readonly command?: readonly string[];
  /** More arguments of main-job.mjs. */
  readonly args?: readonly string[];
  /** The steps to leave out. Only the tarball has the library for Node. */
  readonly skip?: readonly Step[];
  readonly env?: NodeJS.ProcessEnv;
}

const STEPS = ['broker', 'cluster', 'library', 'tls'] as const;
export type Step = (typeof STEPS)[number];

/** Runs the steps of the main job in a project, and returns what ottla wrote to stderr in each. */
export async function mainJob(project: string, options: JobOptions = {}): Promise<Record<Step, string>> {
  const { runtime = [process.execPath], command, args = [], skip = [], env } = options;
  const words = [...runtime, 'main-job.mjs', ...(command ? ['--command', JSON.stringify(command)] : []), ...args];
  words.push(...skip.flatMap((step) => ['--skip', step]));
  const ofJob = { XDG_CACHE_HOME: join(project, 'cache'), NODE_EXTRA_CA_CERTS: undefined };
  const stdout = await succeed(words, { cwd: project, env: { ...ofJob, ...env } });
  const steps: { step: Step; stderr: string }[] = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(steps.map(({ step }) => step)).toEqual(STEPS.filter((step) => !skip.includes(step)));
  return Object.fromEntries(steps.map(({ step, stderr }) => [step, stderr])) as Record<Step, string>;
}

/** Runs the main job, and checks that no broker has missed a native package or anything else. */
export async function cleanMainJob(project: string, options: JobOptions = {}): Promise<void> {
  expect((await mainJob(project, options)).broker).toBe('');
}
