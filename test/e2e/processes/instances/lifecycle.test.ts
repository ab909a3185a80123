/**
 * Goal: after each step of a random sequence over local instances of all kinds, `ottla ps` and the default target match the
 * model, and each running broker has its configs, users and records. That includes a bystander, which no step means.
 * OTTLA_LIFECYCLE_SEEDS=FIRST,COUNT chooses other seeds. A failure prints its steps as a script for scripts.test.ts.
 */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { Run } from './run.ts';
import { SETUPS, type Setup } from './setups.ts';
import { STEPS } from './steps/table.ts';

const STEP_COUNT = 40;
/** With few instances, each has a long history. */
const SETUP_COUNT = 4;
const SEEDS = seedsOf(1, IS_FULL_RUN ? 4 : 1, 'OTTLA_LIFECYCLE_SEEDS');
const WEIGHTED_STEPS = STEPS.flatMap((step) => Array.from({ length: step.weight }, () => step));

test.each(SEEDS)('the instances match the model (seed %i)', { timeout: 900_000 }, async (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] ?? expect.unreachable();
  const setups = new Set<Setup>();
  while (setups.size < SETUP_COUNT) setups.add(pick(SETUPS));
  await using run = await Run.create(seed + 1, (options) => random.int(options.length));
  for (let count = 0; count < STEP_COUNT;) {
    const { name, step } = pick(WEIGHTED_STEPS);
    if (await run.take(name, step, pick([...setups]))) count++;
  }
});
