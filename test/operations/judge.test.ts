/**
 * Goal: through every front and under every fault, a change says what it did. Random changes run against a cluster, and kafkajs then reads
 * the truth. OTTLA_OPERATIONS_SEED chooses other cases.
 */
import { expect, test } from 'vitest';
import { type Random, seededRandom } from '../../src/base/random.ts';
import type { FaultRule } from '../../src/broker/faults/types.ts';
import { ConfigResourceType } from '../../src/client/admin/configs.ts';
import { pageServers } from '../page/page-server.ts';
import { ownTimeClock } from '../support/own-time.ts';
import { type Change, isOfGroups, lieIn, type Observation, pick, randomCase, VERBS, wantedState } from './cases.ts';
import { CLIENT_ID, commandLine, type Front, page, type Told, testCalls } from './fronts.ts';
import { type NamedCase, type World, worlds } from './harness.ts';

const SEED = Number(process.env['OTTLA_OPERATIONS_SEED'] ?? 1);
/** The outcomes must be true however early a client gives up. */
const IMPATIENT = { 'request.timeout.ms': '1000', 'default.api.timeout.ms': '2000' };
const AT_ONCE = 12;

const newWorld = worlds();
const servePage = pageServers(ownTimeClock());

interface Trial extends NamedCase {
  readonly front: Front;
  readonly rule?: FaultRule;
}

async function frontsOf({ address }: World, settings = {}): Promise<Front[]> {
  const url = await servePage(address, { ...settings, 'client.id': CLIENT_ID });
  return [commandLine(address, settings), page(url), testCalls(address, settings)];
}

/** Each round has each verb through each front that has it. */
function trialsOf(random: Random, fronts: readonly Front[], rounds: number): Trial[] {
  const all = Array.from({ length: rounds }).flatMap(() =>
    VERBS.flatMap((verb) => fronts.map((front) => ({ front, ...randomCase(random, verb, front.mostItems) }))),
  );
  return all
    .filter(({ front, change }) => front.can(change))
    .map((trial, i) => ({ ...trial, names: trial.items.map((_, item) => `case${i}-${item}`) }));
}

/** Sets the trials up, lets `run` make the changes, and compares their words with the state after all faults have ended. */
async function observe(world: World, trials: readonly Trial[], run: () => Promise<Told[][]>): Promise<Observation[]> {
  await world.setUp(trials);
  const states = await world.read(trials);
  const told = await run();
  await world.heal();
  const truth = await world.read(trials);
  return trials.flatMap(({ front, change, names, rule }, i) =>
    names.map((name, item) => {
      const [before = {}, after = {}] = [states.get(name), truth.get(name)];
      const what = `${front.name}: ${JSON.stringify({ change, name, of: names.length, rule })}`;
      return { what, ...(told[i]?.[item] as Told), before, after, wanted: wantedState(change, before) };
    }),
  );
}

/** Most of the time goes into timeouts, so several changes run at once. Too many would all time out before they are sent. */
async function runAll(trials: readonly Trial[]): Promise<Told[][]> {
  const [told, queue] = [[] as Told[][], trials.entries()];
  const work = async (): Promise<void> => {
    for (const [i, { front, change, names }] of queue) told[i] = await front.run(change, names);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return told;
}

function liesAmong(observations: readonly Observation[]): object[] {
  return observations.flatMap((observation) => {
    const lie = lieIn(observation);
    return lie === undefined ? [] : { lie, ...observation };
  });
}

function apiOf(random: Random, change: Change): string {
  if (change.verb === 'alter') {
    const apis = [change.added && 'CreatePartitions', change.retentionMs && 'IncrementalAlterConfigs'];
    return pick(
      random,
      apis.filter((api) => typeof api === 'string'),
    );
  }
  const apis = { create: 'CreateTopics', empty: 'DeleteRecords', delete: 'DeleteTopics', reset: 'OffsetCommit' };
  return change.verb === 'delete group' ? 'DeleteGroups' : apis[change.verb];
}

/** A refusal of one item, or a lost response. With `skip`, the request that only validates passes. */
function ruleOf(random: Random, { change, names }: Trial): FaultRule {
  const item = pick(random, names);
  const partition = change.verb === 'empty' && random.int(2) === 0 && { partition: 1 };
  const choice = {
    api: apiOf(random, change),
    ...(isOfGroups(change) ? { group: item } : { topic: item, ...partition }),
  };
  const times = pick(random, [{ times: 1 }, {}]);
  const when = pick(random, ['before', 'after'] as const);
  const action = pick<FaultRule>(random, [
    { error: isOfGroups(change) ? 'GROUP_AUTHORIZATION_FAILED' : 'POLICY_VIOLATION' },
    { error: 'REQUEST_TIMED_OUT', when, ...times },
    { disconnect: true, when, ...times },
    { disconnect: true, when: 'after', ...times },
    { silence: true, when, ...times },
  ]);
  return { ...choice, ...action, skip: names.length > 1 ? random.int(2) : 0 };
}

test('refusals of single items, and responses that are lost before or after the effect', async () => {
  const [world, random] = [await newWorld(), seededRandom(SEED)];
  const fronts = await frontsOf(world, IMPATIENT);
  const trials = trialsOf(random, fronts, 5).map((trial) => ({ ...trial, rule: ruleOf(random, trial) }));
  const observations = await observe(world, trials, async () => {
    for (const [node, { operations }] of world.nodes)
      for (const { rule } of trials) await operations.addFault({ ...rule, node });
    // A page has one client, whose connections would share the faults of all its changes.
    const own = await Promise.all(
      trials.map(async (trial) => ({
        ...trial,
        front: (await frontsOf(world, IMPATIENT))[fronts.indexOf(trial.front)] as Front,
      })),
    );
    return runAll(own);
  });
  expect(liesAmong(observations)).toEqual([]);
  expect(new Set(observations.map(({ outcome }) => outcome))).toEqual(new Set(['done', 'refused', 'unknown']));

  // A deliberate mistake in each direction: a lost response counts as "nothing was changed", or as a success.
  const isLost = ({ what }: Observation): boolean => /disconnect|silence/.test(what);
  for (const [outcome, lie] of [
    ['refused', 'it has changed'],
    ['done', 'it is not done'],
  ] as const) {
    const mistaken = observations.filter(isLost).map((observation) => ({ ...observation, outcome, text: 'lost' }));
    expect(liesAmong(mistaken)).toContainEqual(expect.objectContaining({ lie }));
  }
});

test.each<[string, (world: World) => unknown]>([
  ['a dead broker', (world) => world.kill(2)],
  ['no quorum', (world) => world.kill(2, 3)],
  ['a full disk', (world) => world.disk.fail('ENOSPC', 'write')],
])('%s', async (name, breakIt) => {
  const world = await newWorld();
  const trials = trialsOf(seededRandom(SEED + name.length), await frontsOf(world, IMPATIENT), 2);
  const observations = await observe(world, trials, async () => {
    await breakIt(world);
    return runAll(trials);
  });
  expect(liesAmong(observations)).toEqual([]);
  expect(observations.some(({ outcome }) => outcome !== 'done')).toBe(true);
});

test('all fronts plan and do the same, and return when every broker knows it', async () => {
  const [world, random] = [await newWorld(), seededRandom(SEED)];
  const fronts = await frontsOf(world);
  const verbs = [...VERBS, ...VERBS, ...Array<Change['verb']>(8).fill('reset')];
  const twins = verbs.map((verb, i) => {
    const { change, items } = randomCase(random, verb, 1);
    // A test call has its own answer for a topic that exists or is missing.
    const able = fronts.filter(
      (front) => front.can(change) && (front.preview !== undefined || items[0]?.quirk === undefined),
    );
    return able.map((front, j): Trial => ({ front, change, items, names: [`case${i}-${j}`] }));
  });
  const knowledgeOf = (name: string): string[] =>
    [...world.nodes.values()].map(({ view: { metadata }, internals }) =>
      JSON.stringify([
        metadata.topic(name)?.partitions.length,
        [...internals.loader.image.configs(ConfigResourceType.TOPIC, name)],
      ]),
    );
  const plans: unknown[] = [];
  const observations = await observe(world, twins.flat(), async () => {
    const told: Told[][] = [];
    for (const { front, change, names } of twins.flat()) {
      plans.push(change.verb === 'reset' ? await front.preview?.(change.place, names[0] ?? '') : undefined);
      told.push(await front.run(change, names));
      const known = knowledgeOf(names[0] ?? '');
      expect(known, JSON.stringify([front.name, change, told.at(-1)])).toEqual(known.map(() => known[0]));
    }
    return told;
  });
  expect(liesAmong(observations)).toEqual([]);
  const results = observations.map(({ outcome, after }, i) => ({ outcome, after, plan: plans[i] }));
  for (const { length } of twins) {
    const [first, ...others] = results.splice(0, length);
    expect(others).toEqual(others.map(() => first));
  }
  expect(observations.filter(({ outcome }) => outcome === 'unknown')).toEqual([]);
  expect(plans.some((plan) => plan !== undefined)).toBe(true);
});
