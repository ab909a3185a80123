/**
 * `npm run mutate -- [--only TEXT,…] [--seconds N] [--from N] [--workers N] [--load log]`: measures how soon the simulation finds bugs. For each
 * mutation, it prints the CPU time until a fresh seed fails that passes without the mutation. `--seconds` limits that time.
 * A mutation that names a test is bundled with that test instead. Exits with code 1 when a mutation is missed.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { getOrInsert } from '../../../src/common/base/get-or-insert.ts';
import { type Candidate, searchMutations } from './mutation-search.ts';
import { mutatedSource, switchOf, withSwitches } from './mutation-switches.ts';
import { MUTATIONS, type Mutation } from './mutations.ts';
import { SeedWorker } from './pool.ts';

const CACHE_DIRECTORY = 'node_modules/.cache/ottla';
const LIMIT_MS = 1000 * Number(option('seconds') ?? 600);
const BUNDLE: BuildOptions = {
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  packages: 'external',
  logLevel: 'error',
};

function option(name: string): string | undefined {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : process.argv[at + 1];
}

function mutated(mutation: Mutation): Plugin {
  const contents = mutatedSource(mutation);
  return {
    name: 'mutation',
    setup: ({ onLoad }) => {
      onLoad({ filter: /\.ts$/ }, ({ path }) =>
        path === resolve(mutation.file) ? { contents, loader: 'ts' } : undefined,
      );
    },
  };
}

function report({ name }: Mutation, isFound: boolean, summary: string, failure: string): boolean {
  process.stdout.write(`${isFound ? 'found' : 'NOT FOUND'}: ${name}\n  ${summary}\n  ${failure.slice(0, 200)}\n`);
  return isFound;
}

/** Returns the number of mutations that the simulation misses. */
async function simulationMisses(mutations: readonly Mutation[]): Promise<number> {
  const switches = mutations.map(switchOf);
  const outfile = `${CACHE_DIRECTORY}/mutants-${process.pid}.mjs`;
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  process.once('exit', () => rmSync(outfile, { force: true }));
  await build({ ...BUNDLE, entryPoints: ['test/e2e/simulation/main.ts'], outfile, plugins: [withSwitches(switches)] });
  const candidates = switches.map((each, index): Candidate => ({ index, switch: each, cpuMs: 0, seedCount: 0 }));
  const args = option('load') === 'log' ? ['--load', 'log'] : [];
  const workers = Array.from({ length: Number(option('workers') ?? 1) }, () => new SeedWorker(outfile, args));
  await searchMutations({
    candidates,
    workers: workers.map((worker) => worker.run.bind(worker)),
    firstSeed: Number(option('from') ?? randomInt(1_000_000, 1_000_000_000)),
    limitMs: LIMIT_MS,
    onDone: ({ switch: { mutation }, cpuMs, seedCount, failure }) => {
      const summary = `${(cpuMs / 1000).toFixed(1)} s of CPU time, ${seedCount} seeds`;
      report(mutation, failure !== undefined, summary, failure?.split('\n')[0] ?? '');
    },
    onFailureWithoutMutation: (failure) => process.stdout.write(`fails without a mutation: ${failure.slice(0, 200)}\n`),
  });
  for (const worker of workers) worker.close();
  const timesMs = candidates
    .flatMap(({ failure, cpuMs }) => (failure === undefined ? [] : cpuMs))
    .sort((a, b) => a - b);
  const medianMs = timesMs[candidates.length >> 1];
  const median = medianMs === undefined ? 'above that limit' : `${(medianMs / 1000).toFixed(1)} s`;
  process.stdout.write(
    `The simulation found ${timesMs.length} of ${candidates.length} mutations within ${LIMIT_MS / 1000} s of CPU time each. Median: ${median}\n`,
  );
  return candidates.length - timesMs.length;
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

const texts = option('only')?.split(',') ?? [''];
const chosen = MUTATIONS.filter(({ name, file }) => texts.some((text) => name.includes(text) || file.includes(text)));
const simulated = chosen.filter(({ test }) => test === undefined);
let missed = simulated.length === 0 ? 0 : await simulationMisses(simulated);
for (const mutation of chosen) if (mutation.test !== undefined && !(await testsFind(mutation, mutation.test))) missed++;
process.exitCode = missed > 0 ? 1 : 0;
