/**
 * Records the surface and the outputs of releases from their own builds:
 * `node scripts/run-ts.mjs test/e2e/releases/record.ts [--scenario NAME]... VERSION...`
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildRelease, RELEASES, releaseFolder } from './builds.ts';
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

const { positionals: versions, values } = parseArgs({
  allowPositionals: true,
  options: { scenario: { type: 'string', multiple: true } },
});
if (versions.length === 0 || !versions.every((version) => RELEASES.includes(version)))
  throw new Error(`name some of the releases in CHANGELOG.md: ${RELEASES.join(', ')}`);
for (const version of versions) {
  const build = await buildRelease(version);
  if (values.scenario === undefined) write(join(releaseFolder(version), 'surface.txt'), String(await surfaceOf(build)));
  if (!RECORDED_RELEASES.includes(version)) continue;
  const only = values.scenario;
  const sections: string[] = [];
  for (const scenario of await scenariosOf(version)) {
    const kept = only?.includes(scenario.name) === false ? readRecordings(version).get(nameOf(scenario)) : undefined;
    sections.push(formatRecordings(nameOf(scenario), kept ?? (await playScenario(scenario, build)).map(recordingOf)));
  }
  write(recordingsPath(version), sections.join('\n'));
}
