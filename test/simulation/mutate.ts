/**
 * `npm run mutate -- [--only TEXT] [--load NAME] [--seeds N] [--stop-after N] [--workers N]`: checks that the simulation
 * finds bugs. It builds a bundle of ottla with one deliberate mistake at a time, and prints after how many seeds the
 * simulation fails. Ends with exit code 1 when the simulation misses a mistake.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { MUTATIONS, type Mutation } from './mutations.ts';

const FOLDER = 'node_modules/.cache/ottla';
const DEFAULT_SEEDS = 3000;

function option(name: string): string | undefined {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : process.argv[at + 1];
}

function mutated({ name, file, from, to }: Mutation): Plugin {
  const path = join(process.cwd(), file);
  const source = readFileSync(path, 'utf8');
  if (source.split(from).length !== 2) throw new Error(`"${name}": ${file} must have this text exactly once: ${from}`);
  return {
    name: 'mutation',
    setup: ({ onLoad }) => {
      onLoad({ filter: /\.ts$/ }, (loaded) =>
        loaded.path === path ? { contents: source.replace(from, () => to), loader: 'ts' } : undefined,
      );
    },
  };
}

async function run(mutation: Mutation): Promise<boolean> {
  mkdirSync(FOLDER, { recursive: true });
  const outfile = `${FOLDER}/mutant-${process.pid}.mjs`;
  await build({
    entryPoints: ['test/simulation/main.ts'],
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    packages: 'external',
    logLevel: 'warning',
    plugins: [mutated(mutation)],
  });
  const seeds = option('seeds') ?? String(DEFAULT_SEEDS);
  const options = [
    '--seeds',
    seeds,
    '--stop-after',
    option('stop-after') ?? '3',
    '--workers',
    option('workers') ?? '2',
    ...(mutation.load === undefined ? [] : ['--load', mutation.load]),
  ];
  const { stdout, stderr } = spawnSync(process.execPath, [outfile, '--from', option('from') ?? '1', ...options], {
    encoding: 'utf8',
  });
  rmSync(outfile);
  const lines = stdout.split('\n');
  const failure = lines.find((line) => line.startsWith('seed ')) ?? '';
  const summary = lines.find((line) => / seeds from /.test(line)) ?? '';
  const failed = / seeds from \d+: (\d+) failed/.exec(summary)?.[1];
  // When the bundle does not run at all, the simulation has not found the mistake.
  if (failed === undefined) throw new Error(`"${mutation.name}" does not run: ${stderr}`);
  const isFound = failed !== '0';
  process.stdout.write(
    `${isFound ? 'found' : 'NOT FOUND'}: ${mutation.name}\n  ${summary}\n  ${failure.slice(0, 200)}\n`,
  );
  return isFound;
}

let missed = 0;
for (const mutation of MUTATIONS) {
  if (!mutation.name.includes(option('only') ?? '')) continue;
  if (option('load') !== undefined && mutation.load !== option('load')) continue;
  if (!(await run(mutation))) missed++;
}
process.exitCode = missed > 0 ? 1 : 0;
