/**
 * Goal: a program that was written for a release still runs with today's package, and nothing of the release's public surface is gone.
 * With OTTLA_FULL=1 each program also runs with its own release, which proves that it is a program of that release.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { removeTempDir as removeDirectory, createTempDir as temporaryDirectory } from '../../../support/processes.ts';
import { type Build, buildRelease, RELEASES, releaseDirectory } from '../../releases/builds.ts';
import { checkLibraryTypes, runCommands, runLibraryProgram, surfaceOf } from '../../releases/programs.ts';
import { Surface } from '../../releases/surface.ts';
import { installToday } from '../../releases/today.ts';

/** The entries that a later release has replaced. CHANGELOG.md has the upgrade step of each. */
const CONTRADICTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '0.1.0': {
    'json ottla compose -f own.yml --file volume.yml --data-dir projects --output json ps':
      'with all options before the verb, 0.2.0 prints a list of services in place of the status of a cluster',
  },
};

const SLOW = { timeout: 600_000 };
const directory = temporaryDirectory();
let today: Build;
let todaysSurface: Promise<Surface> | undefined;
beforeAll(async () => {
  today = await installToday(directory);
}, 1_200_000);
afterAll(() => removeDirectory(directory));

test("the library programs of all releases type-check with today's package", SLOW, async () => {
  expect(await checkLibraryTypes(RELEASES, today)).toBe('');
});

describe.each(RELEASES)('%s', (version) => {
  const recorded = (): Surface => Surface.parse(readFileSync(join(releaseDirectory(version), 'surface.txt'), 'utf8'));

  test("its surface is part of today's, but for the known contradictions", SLOW, async () => {
    todaysSurface ??= surfaceOf(today);
    const missing = recorded().missingIn(await todaysSurface);
    const known = Object.keys(CONTRADICTIONS[version] ?? {});
    const isOf = (part: string, name: string): boolean => part === name || part.startsWith(`${name}: `);
    expect(missing.filter((part) => !known.some((name) => isOf(part, name)))).toEqual([]);
    expect(known.filter((name) => !missing.some((part) => isOf(part, name)))).toEqual([]);
  });

  test("its library program runs with today's package", SLOW, async () => {
    expect(await runLibraryProgram(version, today)).toBe('done\n');
  });

  if (!IS_FULL_RUN) return;

  test.concurrent('runs its command lines, and each of them is recorded', SLOW, async () => {
    const seen = await runCommands(version, await buildRelease(version));
    const { names } = recorded();
    expect(seen.names.filter((name) => !names.includes(name))).toEqual([]);
  });

  test.concurrent('runs its library program', SLOW, async () => {
    const build = await buildRelease(version);
    expect(await checkLibraryTypes([version], build)).toBe('');
    expect(await runLibraryProgram(version, build)).toBe('done\n');
  });
});
