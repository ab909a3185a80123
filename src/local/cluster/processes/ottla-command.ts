import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ClusterError } from '../layout.ts';

/** The program and the first arguments that run ottla; the node's own arguments follow. */
export interface OttlaCommand {
  readonly program: string;
  readonly args: readonly string[];
}

let root: string | undefined;

/** A path in this package. Its directory is looked up once, because the files are absent during a reinstall. */
export function packagePath(...names: string[]): string {
  root ??= findPackage(dirname(fileURLToPath(import.meta.url)));
  return join(root, ...names);
}

/** The command that runs this package. */
export function ottlaCommand(): OttlaCommand {
  return { program: process.execPath, args: [packagePath('bin', 'ottla')] };
}

/** The source and the bundles lie at different depths. */
function findPackage(directory: string): string {
  if (existsSync(join(directory, 'bin', 'ottla')) && existsSync(join(directory, 'package.json'))) return directory;
  if (dirname(directory) === directory) throw new ClusterError('bin/ottla is missing; in a clone run: npm run build');
  return findPackage(dirname(directory));
}
