/** Runs the programs of releases against a build. */
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { freePort, repository, run } from '../../support/processes.ts';
import { type Build, releaseDirectory, releasesUpTo } from './builds.ts';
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
    machine.launchesInProcess = true;
    await commands(machine);
    return machine.seen;
  });
}

/** Makes the machine's working directory a project that has its build and the packages of the library programs. */
function createProject(machine: Machine): void {
  const modules = join(machine.cwd, 'node_modules');
  mkdirSync(modules);
  symlinkSync(machine.build.root, join(modules, 'ottla'), 'junction');
  for (const name of ['@types', 'kafkajs', 'vitest'])
    symlinkSync(join(repository, 'node_modules', name), join(modules, name), 'junction');
  machine.write('package.json', '{ "type": "module" }');
}

function copyLibrarySources(version: string, directory: string): void {
  for (const name of readdirSync(releaseDirectory(version)))
    if (name.startsWith('library')) cpSync(join(releaseDirectory(version), name), join(directory, name));
}

async function runNode({ build, cwd, env }: Machine, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(process.execPath, args, { cwd, env, timeoutMs: 240_000 });
  if (code !== 0) throw new Error(`${args[0]} fails with ${build.name}: ${stdout}${stderr}`);
  return stdout;
}

/** Checks the `library*.ts` of releases against the declarations of a build. Returns the output of tsc; throws Error when it fails. */
export function checkLibraryTypes(versions: readonly string[], build: Build): Promise<string> {
  return onMachine(build, (machine) => {
    createProject(machine);
    for (const version of versions) copyLibrarySources(version, join(machine.cwd, version));
    const compilerOptions = {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      module: 'NodeNext',
      target: 'ES2022',
      lib: ['ES2023', 'ESNext.Disposable'],
      types: ['node'],
    };
    machine.write('tsconfig.json', JSON.stringify({ compilerOptions, include: ['*/library*.ts'] }));
    return runNode(machine, join(repository, 'node_modules/typescript/bin/tsc'), '-p', '.');
  });
}

/** Runs a release's `library.ts` with a build. Returns its output; throws Error when it fails. */
export function runLibraryProgram(version: string, build: Build): Promise<string> {
  return onMachine(build, async (machine) => {
    createProject(machine);
    copyLibrarySources(version, machine.cwd);
    const source = readFileSync(join(machine.cwd, 'library.ts'), 'utf8');
    machine.write('library.js', (await transform(source, { loader: 'ts', target: 'node20' })).code);
    return runNode(machine, 'library.js', String(await freePort()));
  });
}
