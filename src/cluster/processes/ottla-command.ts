import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterError } from '../layout.ts';
import type { OttlaCommand } from './node-process.ts';

/** The command that runs this package, from source or from the bundle: `bin/ottla` in a parent folder of this file. */
export function ottlaCommand(): OttlaCommand {
  let folder = dirname(fileURLToPath(import.meta.url));
  for (;;) {
    const launcher = join(folder, 'bin', 'ottla');
    if (existsSync(launcher) && existsSync(join(folder, 'package.json')))
      return { program: process.execPath, args: [launcher] };
    const parent = dirname(folder);
    if (parent === folder) throw new ClusterError('bin/ottla is missing; in a clone run: npm run build');
    folder = parent;
  }
}
