/**
 * Goal: a generated script has the stdout and exit code that it has in bash with the real programs, or ottla rejects it.
 * `OTTLA_SCRIPT_SEEDS=FIRST,COUNT` chooses the cases.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createTempDir, removeTempDir, run } from '../../../../support/processes.ts';
import { bindMount, execScript, serviceWith } from '../../../../support/scripts.ts';
import { hasFreshSeeds, seedsOf } from '../../../../support/seeds.ts';
import { caseOf, type Derivation, generate, simplerThan } from './generated/grammar.ts';

const SEEDS = seedsOf(1, hasFreshSeeds() ? 1000 : 100, 'OTTLA_SCRIPT_SEEDS');
const BATCH_SIZE = 50;
const base = createTempDir();
const directory = join(base, 'work');
mkdirSync(directory);
// Debian's `awk` may be mawk.
writeFileSync(join(base, 'awk'), '#!/bin/sh\nexec gawk "$@"\n', { mode: 0o755 });
afterAll(() => removeTempDir(base));
const env = { PATH: `${base}:${process.env['PATH']}`, LC_ALL: 'C.UTF-8', TZ: 'UTC' };
const hasPrograms = (await run('sh', ['-c', 'command -v gawk && command -v jq'])).code === 0;

async function compare(derivation: Derivation) {
  const { script, input } = caseOf(derivation);
  writeFileSync(join(directory, 'input'), input);
  const service = serviceWith({ mounts: [bindMount(directory, '/work', true)], workingDirectory: '/work' });
  const [bash, ottla] = await Promise.all([
    run('sh', ['-c', 'cat input | bash -c "$0"', script], { cwd: directory, env }),
    execScript(script, { input, service }),
  ]);
  const isRejected = ottla.error.startsWith("ottla's bash does not support");
  const isSame = ottla.error === '' && ottla.code === bash.code && ottla.stdout === bash.stdout;
  // With pipefail, it is a race in bash whether a reader that ends early kills the writer.
  const isRace = bash.code === 141;
  return { isRejected, differs: !isRejected && !isSame && !isRace, script, input, bash, ottla };
}

async function shrink(derivation: Derivation): Promise<Derivation> {
  for (const simpler of simplerThan(derivation)) if ((await compare(simpler)).differs) return shrink(simpler);
  return derivation;
}

const batches = SEEDS.flatMap((first, i) => (i % BATCH_SIZE ? [] : { first, seeds: SEEDS.slice(i, i + BATCH_SIZE) }));
let rejectedCount = 0;

test.runIf(hasPrograms).each(batches)('the scripts from seed $first on behave as in bash', async ({ seeds }) => {
  for (const seed of seeds) {
    const { isRejected, differs } = await compare(generate(seed));
    rejectedCount += Number(isRejected);
    if (differs) expect.fail(`seed ${seed}: ${JSON.stringify(await compare(await shrink(generate(seed))), null, 2)}`);
  }
});

test.runIf(hasPrograms)('at least nine of ten scripts run', () => {
  expect(rejectedCount).toBeLessThanOrEqual(Math.ceil(SEEDS.length / 10));
});
