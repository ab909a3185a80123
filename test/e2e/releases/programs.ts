/** Runs the programs of releases against a build. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { freePort, repository, run } from '../../support/processes.ts';
import { type Build, releaseFolder, releasesUpTo } from './builds.ts';
import { type Machine, onMachine } from './harness.ts';
import { readPackage } from './read-package.ts';
import type { Surface } from './surface.ts';

/** Reads the whole surface of a build: its package, and the answers to the command lines of all releases up to it. */
export async function surfaceOf(build: Build): Promise<Surface> {
  const surface = await readPackage(build);
  for (const version of releasesUpTo(build)) surface.addAll(await runCommands(version, build));
  return surface;
}

/** Runs the command lines of a release with a build, and returns the fields of their answers. Throws Error when one fails. */
export function runCommands(version: string, build: Build): Promise<Surface> {
  return onMachine(build, async (machine) => {
    const { commands }: { commands(machine: Machine): Promise<void> } = await import(`./${version}/commands.ts`);
    await commands(machine);
    return machine.seen;
  });
}

/**
 * Checks the types of a release's `library*.ts` against the declarations of a build, then runs `library.ts` with that build.
 * Returns its output. Throws Error when either fails.
 */
export function runLibraryProgram(version: string, build: Build): Promise<string> {
  return onMachine(build, async (machine) => {
    const { cwd, env } = machine;
    mkdirSync(join(cwd, 'node_modules'));
    symlinkSync(build.root, join(cwd, 'node_modules/ottla'), 'junction');
    for (const name of ['@types', 'kafkajs', 'vitest'])
      symlinkSync(join(repository, 'node_modules', name), join(cwd, 'node_modules', name), 'junction');
    const sources = readdirSync(releaseFolder(version)).filter((name) => name.startsWith('library'));
    for (const name of sources) copyFileSync(join(releaseFolder(version), name), join(cwd, name));
    const compilerOptions = {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      module: 'NodeNext',
      target: 'ES2022',
      lib: ['ES2023', 'ESNext.Disposable'],
      types: ['node'],
    };
    machine.write('package.json', '{ "type": "module" }');
    machine.write('tsconfig.json', JSON.stringify({ compilerOptions, files: sources }));
    const node = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await run(process.execPath, args, { cwd, env, timeoutMs: 240_000 });
      if (code !== 0) throw new Error(`the program of ${version} fails with ${build.name}: ${stdout}${stderr}`);
      return stdout;
    };
    await node(join(repository, 'node_modules/typescript/bin/tsc'), '-p', '.');
    const source = readFileSync(join(cwd, 'library.ts'), 'utf8');
    machine.write('library.js', (await transform(source, { loader: 'ts', target: 'node20' })).code);
    return node('library.js', String(await freePort()));
  });
}
