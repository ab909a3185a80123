/** Records the surface of releases from their own builds: `node scripts/run-ts.mjs test/releases/record.ts COMMIT...` */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildRelease, RELEASES, releaseFolder } from './builds.ts';
import { surfaceOf } from './programs.ts';

const commits = process.argv.slice(2);
if (commits.length === 0 || !commits.every((commit) => RELEASES.includes(commit)))
  throw new Error(`name some of the releases in builds.ts: ${RELEASES.join(', ')}`);
for (const commit of commits) {
  const path = join(releaseFolder(commit), 'surface.txt');
  writeFileSync(path, String(await surfaceOf(await buildRelease(commit))));
  console.log(`recorded ${path}`);
}
