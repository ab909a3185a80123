/**
 * Records the surface, the outputs and the data archive of releases from their own builds, or with an option only that part:
 * `node scripts/run-ts.mjs test/e2e/releases/record.ts [--archive | --scenario NAME...] VERSION...`
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { repository } from '../../support/processes.ts';
import { buildRelease, RELEASES, releaseDirectory } from './builds.ts';
import { nameOf, playScenario, scenariosOf } from './outputs/recorder.ts';
import {
  formatRecordings,
  RECORDED_RELEASES,
  readRecordings,
  recordingOf,
  recordingsPath,
} from './outputs/recording.ts';
import { surfaceOf } from './programs.ts';

function write(path: string, text: string): void {
  writeFileSync(path, text);
  console.log(`recorded ${path}`);
}

/** The kinds of data use `expect`, which works only inside vitest. */
function recordArchive(version: string): void {
  const args = ['run', '--config', 'test/e2e/releases/archives/vitest.config.ts', '-t', `archive of ${version} `];
  execFileSync(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], { cwd: repository, stdio: 'inherit' });
}

const { positionals: versions, values } = parseArgs({
  allowPositionals: true,
  options: { archive: { type: 'boolean' }, scenario: { type: 'string', multiple: true } },
});
if (versions.length === 0 || !versions.every((version) => RELEASES.includes(version)))
  throw new Error(`name some of the releases in CHANGELOG.md: ${RELEASES.join(', ')}`);
for (const version of versions) {
  if (values.scenario === undefined) recordArchive(version);
  if (values.archive) continue;
  const build = await buildRelease(version);
  if (values.scenario === undefined)
    write(join(releaseDirectory(version), 'surface.txt'), String(await surfaceOf(build)));
  if (!RECORDED_RELEASES.includes(version)) continue;
  const only = values.scenario;
  const sections: string[] = [];
  for (const scenario of await scenariosOf(version)) {
    const kept = only?.includes(scenario.name) === false ? readRecordings(version).get(nameOf(scenario)) : undefined;
    sections.push(formatRecordings(nameOf(scenario), kept ?? (await playScenario(scenario, build)).map(recordingOf)));
  }
  write(recordingsPath(version), sections.join('\n'));
}
