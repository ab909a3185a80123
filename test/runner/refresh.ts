/** Brings the compiled sources and the built package up to date before each run of tests, also in watch mode. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { TestProject } from 'vitest/node';
import { compileSources } from './compiled-sources.ts';

const INPUTS = ['src', 'scripts', 'package.json', 'package-lock.json', 'tsconfig.json'];
const OUTPUTS = ['dist', 'bin'];

/** A digest of the names and contents of all files at or below these paths. */
function digestOf(root: string, paths: readonly string[]): string {
  const digest = createHash('sha256');
  const add = (path: string): void => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(path).sort()) add(join(path, name));
    else if (stats?.isFile()) digest.update(`${relative(root, path)} ${stats.size} `).update(readFileSync(path));
  };
  for (const path of paths) add(join(root, path));
  return digest.digest('hex');
}

/** Builds the package, unless it is still what these sources gave the last time. Returns true when it has built. */
export function buildPackage(root: string): boolean {
  const stampPath = join(root, 'node_modules/.cache/ottla-build');
  const inputs = digestOf(root, INPUTS);
  const stamp = (): string => `${inputs} ${digestOf(root, OUTPUTS)}`;
  if (existsSync(stampPath) && readFileSync(stampPath, 'utf8') === stamp()) return false;
  execFileSync(process.execPath, [join(root, 'scripts/build.mjs')], { cwd: root, stdio: 'inherit' });
  mkdirSync(dirname(stampPath), { recursive: true });
  writeFileSync(stampPath, stamp());
  return true;
}

export default async function setUp(project: TestProject): Promise<void> {
  const { root, watch } = project.vitest.config;
  const refresh = async (): Promise<void> => {
    try {
      await compileSources(root);
      buildPackage(root);
    } catch (error) {
      project.vitest.logger.error(String(error));
      // After an exception, vitest would first say that there are no test files. A watch goes on, and the file's tests fail.
      if (!watch) process.exit(1);
    }
  };
  project.onTestsRerun(refresh);
  await refresh();
}
