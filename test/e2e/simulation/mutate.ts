/**
 * `npm run mutate -- [--only TEXT] [--load NAME] [--seeds N] [--stop-after N] [--workers N]`: checks that the simulation
 * finds bugs. It builds a bundle of ottla with one mutation at a time, and prints after how many seeds the
 * simulation fails. A mutation that names a test is bundled with that test instead. Exits with code 1 when a mutation
 * is missed.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { getOrInsert } from '../../../src/common/base/get-or-insert.ts';
import { MUTATIONS, type Mutation } from './mutations.ts';

const CACHE_DIRECTORY = 'node_modules/.cache/ottla';
const DEFAULT_SEEDS = 3000;
const BUNDLE: BuildOptions = {
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  packages: 'external',
  logLevel: 'warning',
};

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

function report({ name }: Mutation, isFound: boolean, summary: string, failure: string): boolean {
  process.stdout.write(`${isFound ? 'found' : 'NOT FOUND'}: ${name}\n  ${summary}\n  ${failure.slice(0, 200)}\n`);
  return isFound;
}

async function simulationFinds(mutation: Mutation): Promise<boolean> {
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  const outfile = `${CACHE_DIRECTORY}/mutant-${process.pid}.mjs`;
  await build({ ...BUNDLE, entryPoints: ['test/e2e/simulation/main.ts'], outfile, plugins: [mutated(mutation)] });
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
  const failure = lines.find((line) => line.startsWith('FAILED: ')) ?? '';
  const summary = lines.find((line) => / seeds from /.test(line)) ?? '';
  const failed = / seeds from \d+: (\d+) failed/.exec(summary)?.[1];
  // When the bundle does not run at all, the simulation has not found the mutation.
  if (failed === undefined) throw new Error(`"${mutation.name}" does not run: ${stderr}`);
  return report(mutation, failed !== '0', summary, failure);
}

type Tests = NonNullable<Mutation['test']>;

interface VitestReport {
  readonly testResults: readonly { readonly assertionResults: readonly { title: string; status: string }[] }[];
}

/** Runs tests from a bundle, so that no mutation gets into the compiled sources that other runs share. Returns those that fail. */
async function failingTests({ file, name }: Tests, plugins: Plugin[]): Promise<string[]> {
  const root = resolve(CACHE_DIRECTORY, `mutant-${process.pid}`);
  const stdin = { contents: `import './test/runner/setup.ts'; import './${file}';`, resolveDir: '.' };
  const test = {
    exclude: [],
    globalSetup: resolve('test/runner/sandbox.ts'),
    testTimeout: 180_000,
    hookTimeout: 180_000,
  };
  try {
    await build({ ...BUNDLE, stdin, outfile: join(root, 'mutant.test.mjs'), plugins });
    writeFileSync(join(root, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })};`);
    const options = ['--root', root, '--testNamePattern', name, '--reporter', 'json', '--outputFile', 'report.json'];
    const { stderr } = spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...options], {
      encoding: 'utf8',
    });
    const json: VitestReport = JSON.parse(readFileSync(join(root, 'report.json'), 'utf8'));
    const results = json.testResults.flatMap(({ assertionResults }) => assertionResults);
    // When the bundle does not run at all, the tests have not found the mutation.
    if (!results.some(({ status }) => status === 'passed'))
      throw new Error(`no test of ${file} passes: ${JSON.stringify(json).slice(0, 2000)}${stderr}`);
    return results.flatMap(({ title, status }) => (status === 'failed' ? title : []));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

const baselines = new Map<string, Promise<string[]>>();

/** Only the failure of a test that passes without the mutation counts. */
async function testsFind(mutation: Mutation, tests: Tests): Promise<boolean> {
  const baseline = await getOrInsert(baselines, JSON.stringify(tests), async () => {
    const titles = await failingTests(tests, []);
    for (const title of titles) process.stdout.write(`fails without a mutation: ${title}\n`);
    return titles;
  });
  const failed = (await failingTests(tests, [mutated(mutation)])).filter((title) => !baseline.includes(title));
  return report(mutation, failed.length > 0, `${tests.file}: ${failed.length} failed`, failed.join('; '));
}

let missed = 0;
for (const mutation of MUTATIONS) {
  if (![mutation.name, mutation.file].some((text) => text.includes(option('only') ?? ''))) continue;
  if (option('load') !== undefined && mutation.load !== option('load')) continue;
  if (!(await (mutation.test === undefined ? simulationFinds(mutation) : testsFind(mutation, mutation.test)))) missed++;
}
process.exitCode = missed > 0 ? 1 : 0;
