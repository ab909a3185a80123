/**
 * `npm run mutate -- [--only TEXT,…] [--seconds N] [--from N] [--workers N]`: measures how soon the simulation finds bugs. It bundles
 * ottla with one mutation at a time, and prints the CPU time until a fresh seed fails that passes without the mutation. `--seconds`
 * limits that time. A mutation that names a test is bundled with that test instead. Exits with code 1 when a mutation is missed.
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { getOrInsert } from '../../../src/common/base/get-or-insert.ts';
import { MUTATIONS, type Mutation } from './mutations.ts';
import { runPool, type SeedReport } from './pool.ts';

const CACHE_DIRECTORY = 'node_modules/.cache/ottla';
const LIMIT_MS = 1000 * Number(option('seconds') ?? 600);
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

async function bundleSimulation(name: string, plugins: Plugin[]): Promise<string> {
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  const outfile = `${CACHE_DIRECTORY}/${name}-${process.pid}.mjs`;
  process.once('exit', () => rmSync(outfile, { force: true }));
  await build({ ...BUNDLE, entryPoints: ['test/e2e/simulation/main.ts'], outfile, plugins });
  return outfile;
}

let original: Promise<string> | undefined;

async function failsWithoutMutation({ seed }: SeedReport): Promise<boolean> {
  original ??= bundleSimulation('original', []);
  const { failed } = await runPool({ file: await original, args: [], workers: 1, seeds: [seed].values() });
  for (const { failures } of failed) process.stdout.write(`fails without a mutation: ${failures[0]?.slice(0, 200)}\n`);
  return failed.length > 0;
}

/** The CPU time that each mutation took; Infinity when it was missed. */
const timesMs: number[] = [];

async function simulationFinds(mutation: Mutation): Promise<boolean> {
  const file = await bundleSimulation('mutant', [mutated(mutation)]);
  const firstSeed = Number(option('from') ?? randomInt(1_000_000, 1_000_000_000));
  let [nextSeed, usedMs, hasFailed] = [firstSeed, 0, false];
  function* seeds(): Generator<number> {
    for (hasFailed = false; !hasFailed && usedMs < LIMIT_MS; ) yield nextSeed++;
  }
  const onReport = ({ cpuMs, failures }: SeedReport): void => {
    usedMs += cpuMs;
    hasFailed ||= failures.length > 0;
  };
  let found: SeedReport | undefined;
  while (found === undefined && usedMs < LIMIT_MS) {
    const { failed } = await runPool({
      file,
      args: [],
      workers: Number(option('workers') ?? 1),
      seeds: seeds(),
      onReport,
    });
    for (const failure of failed) if (found === undefined && !(await failsWithoutMutation(failure))) found = failure;
  }
  timesMs.push(found === undefined ? Number.POSITIVE_INFINITY : usedMs);
  const summary = `${(usedMs / 1000).toFixed(1)} s of CPU time, ${nextSeed - firstSeed} seeds`;
  return report(mutation, found !== undefined, summary, found?.failures[0]?.split('\n')[0] ?? '');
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

process.setMaxListeners(0);
const texts = option('only')?.split(',') ?? [''];
let missed = 0;
for (const mutation of MUTATIONS) {
  if (!texts.some((text) => mutation.name.includes(text) || mutation.file.includes(text))) continue;
  if (!(await (mutation.test === undefined ? simulationFinds(mutation) : testsFind(mutation, mutation.test)))) missed++;
}
if (timesMs.length > 0) {
  const medianMs = timesMs.sort((a, b) => a - b)[timesMs.length >> 1] ?? 0;
  const median = Number.isFinite(medianMs) ? `${(medianMs / 1000).toFixed(1)} s` : 'above that limit';
  const foundCount = timesMs.filter(Number.isFinite).length;
  process.stdout.write(
    `The simulation found ${foundCount} of ${timesMs.length} mutations within ${LIMIT_MS / 1000} s of CPU time each. Median: ${median}\n`,
  );
}
process.exitCode = missed > 0 ? 1 : 0;
