import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { cached } from '../support/cached.ts';
import {
  type Finished,
  forRegistry,
  type RunOptions,
  removeFolder,
  repository,
  run,
  temporaryFolder,
} from '../support/processes.ts';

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
export function runAsUser(words: readonly string[], options: RunOptions): Promise<Finished> {
  const [program = '', ...args] = words;
  return run(program, args, {
    timeoutMs: INSTALL_MS,
    ...options,
    env: { ...WITHOUT_NPM, ...forRegistry(), ...options.env },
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

/** Copies the sources into a folder. Nothing is built or installed there. */
export async function copySources(folder: string): Promise<void> {
  for (const path of await sourceFiles()) cpSync(join(repository, path), join(folder, path));
}

/** The path of the file that `npm pack` writes. It is packed in a copy, because other tests use the checkout's dist/. */
export async function tarball(): Promise<string> {
  const folder = await cached('ottla-tarball', await sourceFiles(), async (destination) => {
    const copy = temporaryFolder();
    try {
      await copySources(copy);
      mkdirSync(join(copy, 'node_modules'));
      const { bundleDependencies } = JSON.parse(readFileSync(join(copy, 'package.json'), 'utf8'));
      for (const name of readdirSync(join(repository, 'node_modules')).filter((other) => !other.startsWith('.'))) {
        const [from, to] = [join(repository, 'node_modules', name), join(copy, 'node_modules', name)];
        if (bundleDependencies.includes(name)) cpSync(from, to, { recursive: true });
        else symlinkSync(from, to);
      }
      await succeed(['npm', 'pack', '--pack-destination', destination], { cwd: copy });
    } finally {
      removeFolder(copy);
    }
  });
  return join(folder, readdirSync(folder)[0] ?? '');
}

const PROGRAMS = {
  newestNode: ['runtimes', 'node-newest/bin/node'],
  node18: ['runtimes', 'node-18/bin/node'],
  deno: ['runtimes', '@deno/linux-x64-glibc/deno'],
  bun: ['runtimes', '@oven/bun-linux-x64/bin/bun'],
  pnpm: ['package-managers', '@pnpm/exe.linux-x64/pnpm'],
  yarn: ['package-managers', '@yarnpkg/cli-dist/bin/yarn.js'],
} as const;

/** The path of a program that test/platforms/programs pins, for Linux on x64. The first use installs it. */
export async function program(name: keyof typeof PROGRAMS): Promise<string> {
  const [group, path] = PROGRAMS[name];
  const files = ['package.json', 'package-lock.json'];
  const pinned = `test/platforms/programs/${group}`;
  const folder = await cached(
    `ottla-${group}`,
    files.map((file) => `${pinned}/${file}`),
    async (destination) => {
      for (const file of files) cpSync(join(repository, pinned, file), join(destination, file));
      await succeed(['npm', 'ci', '--ignore-scripts', '--no-bin-links', ...NPM_OPTIONS], { cwd: destination });
    },
  );
  const executable = join(folder, 'node_modules', path);
  chmodSync(executable, 0o755);
  return executable;
}

/** Creates an empty project with the script of the main job. The caller removes it. */
export function makeProject(): string {
  const project = realpathSync(temporaryFolder());
  writeFileSync(join(project, 'package.json'), '{ "name": "shop", "private": true }\n');
  cpSync(join(repository, 'test/platforms/main-job.mjs'), join(project, 'main-job.mjs'));
  return project;
}

/** Creates a project that is removed at the end of the running test. */
export function projectOfTest(): string {
  const project = makeProject();
  onTestFinished(() => removeFolder(project));
  return project;
}

export interface JobOptions {
  /** The words that run the script; this Node by default. */
  readonly runtime?: readonly string[];
  /** The words that run ottla. */
  readonly command?: readonly string[];
  /** More arguments of main-job.mjs. */
  readonly args?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

export type Step = 'broker' | 'cluster' | 'library' | 'tls';

/** Runs all steps of the main job in a project, and returns what ottla wrote to stderr in each. */
export async function mainJob(project: string, options: JobOptions = {}): Promise<Record<Step, string>> {
  const { runtime = [process.execPath], command, args = [], env } = options;
  const words = [...runtime, 'main-job.mjs', ...(command ? ['--command', JSON.stringify(command)] : []), ...args];
  const ofJob = { XDG_CACHE_HOME: join(project, 'cache'), NODE_EXTRA_CA_CERTS: undefined };
  const stdout = await succeed(words, { cwd: project, env: { ...ofJob, ...env } });
  const steps: { step: Step; stderr: string }[] = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(steps.map(({ step }) => step)).toEqual(['broker', 'cluster', 'library', 'tls']);
  return Object.fromEntries(steps.map(({ step, stderr }) => [step, stderr])) as Record<Step, string>;
}

/** Runs the main job, and checks that no broker has missed a native package or anything else. */
export async function cleanMainJob(project: string, options: JobOptions = {}): Promise<void> {
  expect((await mainJob(project, options)).broker).toBe('');
}
