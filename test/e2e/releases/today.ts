import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NPM_OPTIONS, succeed, tarball } from '../interop/packages/installs.ts';
import type { Build } from './builds.ts';

/** Installs today's packed package into an empty folder. */
export async function installToday(folder: string): Promise<Build> {
  writeFileSync(join(folder, 'package.json'), '{ "private": true }\n');
  await succeed(['npm', 'install', '--ignore-scripts', ...NPM_OPTIONS, await tarball()], { cwd: folder });
  return { name: 'today', root: join(folder, 'node_modules/ottla') };
}
