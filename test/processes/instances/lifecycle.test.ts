/**
 * Goal: after each step of a random sequence over several local instances, `ottla ps` matches the model, and only the intended
 * cluster has changed. OTTLA_LIFECYCLE_SEEDS=FIRST,COUNT chooses other seeds.
 */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { freePort } from '../../support/processes.ts';
import { hasChosenSeeds, hasFreshSeeds, seedsOf } from '../../support/seeds.ts';
import { Machine } from './machine.ts';
import { Model } from './model.ts';
import { STEPS } from './steps.ts';

const STEP_COUNT = 60;
const IS_SEARCH = hasFreshSeeds() || hasChosenSeeds('OTTLA_LIFECYCLE_SEEDS');
/** It starts the default cluster while another one is selected. */
const REGRESSION_SEEDS = [11422558];
const SEEDS = seedsOf(8, 2, 'OTTLA_LIFECYCLE_SEEDS').concat(IS_FULL_RUN && !IS_SEARCH ? REGRESSION_SEEDS : []);
const triedCases = new Set<string>();

async function expectMatch(model: Model, machine: Machine): Promise<void> {
  const expected = model.all.map(({ name, kind, state, clusterId, port }) => ({
    name,
    kind,
    state,
    ...(state !== 'missing' && { clusterId, bootstrapServers: expect.stringContaining(`:${port}`) }),
  }));
  expect(await machine.ps()).toMatchObject(expected);
  for (const instance of model.inState('running')) {
    const { name, clusterId, topics } = instance;
    expect(await machine.observe(instance), name).toEqual({ clusterId, topics: [...topics].sort() });
  }
}

test.each(SEEDS)('ps and the clusters match the model (seed %i)', { timeout: 900_000 }, async (seed) => {
  const random = seededRandom(seed);
  const [model, machine] = [new Model(), new Machine(seededRandom(seed + 1))];
  const ports = [await freePort(), await freePort(), await freePort()];
  try {
    for (let stepNumber = 0; stepNumber < STEP_COUNT; ) {
      const tried = await STEPS[random.int(STEPS.length)]?.({ model, machine, random, ports, stepNumber });
      if (tried === undefined) continue;
      triedCases.add(tried);
      await expectMatch(model, machine);
      stepNumber++;
    }
  } catch (error) {
    throw new Error(`${error}\nafter:\n${machine.history.slice(-25).join('\n')}`, { cause: error });
  } finally {
    await machine.close();
  }
});

if (!IS_SEARCH)
  test('the fixed seeds reach the hard cases', () => {
    expect([...triedCases]).toEqual(
      expect.arrayContaining([
        ...[
          'create a cluster',
          'reuse a port',
          'create on a busy port',
          'start on a busy port',
          'kill',
          'clean TMPDIR',
        ],
        ...['start without the directory', 'the directory returns', 'change one whose port is taken', 'purge'],
        ...['delete without a name', 'stop while another is selected', 'purge while another is selected'],
      ]),
    );
  });
