import { cpSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { cached } from '../../support/cached.ts';
import { repository } from '../../support/processes.ts';
import { NPM_OPTIONS, succeed, tarball } from '../interop/packages/installs.ts';
import type { Build } from './builds.ts';

/** Installs the tarball of `npm run release` into an empty directory. All test files share one run of npm. */
export async function installToday(directory: string): Promise<Build> {
  const packed = await tarball();
  const installed = await cached('ottla-installed', [relative(repository, packed)], async (project) => {
    writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
    await succeed(['npm', 'install', '--ignore-scripts', ...NPM_OPTIONS, packed], { cwd: project });
  });
  // Inside the checkout, the package would also find the devDependencies.
  cpSync(installed, directory, { recursive: true, verbatimSymlinks: true });
  return { name: 'today', root: join(directory, 'node_modules/ottla') };
}
