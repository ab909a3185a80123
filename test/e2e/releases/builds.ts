/** The earlier releases, and their packages. */
import { cpSync, existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from '../../support/cached.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import {
  packageRegistryEnv as forRegistry,
  removeTempDir as removeDirectory,
  repository,
  run,
  createTempDir as temporaryDirectory,
} from '../../support/processes.ts';
import { tableOf } from '../../tidy/harness.ts';

/** The commit of each release, from the table in the changelog. */
const COMMITS = new Map(
  tableOf('../CHANGELOG.md', '| release | commit |').map(([version = '', commit = '']) => [version, commit]),
);

/**
 * The released versions, oldest first. Each has a directory here with its programs (`library.ts`, `commands.ts`) and its recorded
 * surface (`surface.txt`, written by record.ts).
 */
export const RELEASES: readonly string[] = [...COMMITS.keys()];

export const PREVIOUS_RELEASE = RELEASES.at(-1) ?? '';

/** The releases that this run builds and runs. The archives and recordings stand in for the others. */
export const LIVE_RELEASES = IS_FULL_RUN ? RELEASES : [PREVIOUS_RELEASE];

/** An installed package of ottla. */
export interface Build {
  /** The version of a release, or `today`. */
  readonly name: string;
  /** The directory with its package.json. */
  readonly root: string;
}

/** Today's version as the test run has built it, without an installation. */
export const CHECKOUT: Build = { name: 'today', root: repository };

/** The releases whose programs a build must run: itself and the earlier ones. */
export function releasesUpTo({ name }: Pick<Build, 'name'>): readonly string[] {
  return RELEASES.includes(name) ? RELEASES.slice(0, RELEASES.indexOf(name) + 1) : RELEASES;
}

export function liveReleasesSince(first: string): string[] {
  return LIVE_RELEASES.filter((name) => releasesUpTo({ name }).includes(first));
}

export function releaseDirectory(version: string): string {
  return join(repository, 'test/e2e/releases', version);
}

/** All runs of a build share its compiled code. A release has its own cache, because one holds the commands of only two versions. */
export function cacheHomeOf({ name }: Build): string {
  return join(repository, 'node_modules/.cache', name === 'today' ? '' : `ottla-code-${name}`);
}

const INSTALL_TIMEOUT_MS = 600_000;

async function mustRun(cwd: string, command: string, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await run(command, args, { cwd, env: forRegistry(), timeoutMs: INSTALL_TIMEOUT_MS });
  if (code !== 0) throw new Error(`${command} ${args.join(' ')} ended with ${code}: ${stdout}${stderr}`);
}

/** Builds a release from the history, with the packages of its own lock file. The result is kept in node_modules/.cache. */
export async function buildRelease(version: string, { hasTypes = true } = {}): Promise<Build> {
  const commit = COMMITS.get(version);
  if (commit === undefined) throw new Error(`CHANGELOG.md has no commit for the release ${version}`);
  const name = `ottla-${commit}${hasTypes ? '' : '-without-types'}`;
  return {
    name: version,
    root: await cached(name, ['package-lock.json'], (directory) => buildInto(directory, commit, hasTypes)),
  };
}

async function buildInto(directory: string, commit: string, hasTypes: boolean): Promise<void> {
  if ((await run('git', ['cat-file', '-e', `${commit}^{commit}`])).code !== 0) {
    throw new Error(`the commit ${commit} is not in the history of this clone; get it with: git fetch --unshallow`);
  }
  // TypeScript writes no declarations for sources below node_modules, so the build runs elsewhere.
  const source = temporaryDirectory();
  try {
    await mustRun(repository, 'git', 'archive', '--output', join(source, 'source.tar'), commit);
    await mustRun(source, 'tar', '-xf', 'source.tar');
    const [locked, installed] = [lockedPackages(source), new Map(lockedPackages(repository))];
    const isInstalled = locked.every(([path, { version }]) => installed.get(path)?.version === version);
    if (isInstalled) symlinkSync(join(repository, 'node_modules'), join(source, 'node_modules'), 'junction');
    else await mustRun(source, 'npm', 'ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund');
    await mustRun(source, process.execPath, 'scripts/build.mjs', ...(hasTypes ? ['--types'] : []));
    // The result lies below node_modules, so it finds the installed packages.
    const own = locked.filter(([path, { dev }]) => !isInstalled && dev !== true && existsSync(join(source, path)));
    for (const path of ['package.json', 'bin', 'dist', ...own.map(([path]) => path)])
      cpSync(join(source, path), join(directory, path), { recursive: true });
  } finally {
    removeDirectory(source);
  }
}

interface LockedPackage {
  readonly version: string;
  /** True when users do not get the package. */
  readonly dev?: boolean;
}

/** The packages in the lock file of a project, each with its directory. */
function lockedPackages(project: string): [string, LockedPackage][] {
  const lock: { packages: Record<string, LockedPackage> } = JSON.parse(
    readFileSync(join(project, 'package-lock.json'), 'utf8'),
  );
  return Object.entries(lock.packages).filter(([path]) => path !== '');
}
