/** Records the surface of releases from their own builds: `node scripts/run-ts.mjs test/releases/record.ts VERSION...` */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildRelease, RELEASES, releaseFolder } from './builds.ts';
import { surfaceOf } from './programs.ts';

const versions = process.argv.slice(2);
if (versions.length === 0 || !versions.every((version) => RELEASES.includes(version)))
  throw new Error(`name some of the releases in CHANGELOG.md: ${RELEASES.join(', ')}`);
for (const version of versions) {
  const path = join(releaseFolder(version), 'surface.txt');
  writeFileSync(path, String(await surfaceOf(await buildRelease(version))));
  console.log(`recorded ${path}`);
}
