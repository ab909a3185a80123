/**
 * Goal: on a healthy cluster, each interface does or rejects a generated change exactly as a model predicts. Under faults, each reported
 * outcome is true. kafkajs reads the resulting state. OTTLA_OPERATIONS_SEED chooses other cases, and `npm run mutate -- --only
 * src/admin/operations` checks that this file finds deliberate mistakes.
 */
import { describe, expect, test } from 'vitest';
import { ConfigResourceType } from '../../../src/client/admin/configs.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { type Random, seededRandom } from '../../../src/common/base/random.ts';
import type { FaultRule } from '../../../src/server/broker/faults/types.ts';
import { pageServers } from '../../services/web-ui/web-ui-server.ts';
import { seedOf } from '../../support/seeds.ts';
import { until } from '../../support/wait.ts';
import {
  BROKERS,
  type Case,
  type Change,
  CONSUMED_TOPIC,
  generateCase,
  isOfGroups,
  pick,
  SCENARIOS,
  type Scenario,
} from './cases.ts';
import { type TestCluster, testClusters } from './harness.ts';
import { CLIENT_ID, type Connection, INTERFACES, type Interface, USER_INTERFACES } from './interfaces.ts';
import { type Move, movesOf, predict } from './model.ts';
import { type Observation, type Result, violationUnderFaults, violationWhenHealthy } from './oracle.ts';

const SEED = seedOf(1, 'OTTLA_OPERATIONS_SEED');
/** The outcomes must be true however early a client gives up. */
const SHORT_TIMEOUTS = { 'request.timeout.ms': '1000', 'default.api.timeout.ms': '2000' };

const startCluster = testClusters();
const servePage = pageServers(systemClock);

interface Trial extends Case {
  readonly scenario: string;
  readonly via: Interface;
  readonly rule?: FaultRule;
}

const namesOf = ({ items }: Case): string[] => items.map(({ name }) => name);
const isValid = (trial: Trial): boolean => predict(trial).every(({ errorName }) => errorName === undefined);

function generateTrial(
  random: Random,
  scenario: Scenario,
  via: Interface,
  count = 1 + random.int(via.maxItems),
): Trial {
  return { scenario: scenario.name, via, ...generateCase(random, scenario, `case${random.int(2 ** 32)}`, count) };
}

async function connect({ address }: TestCluster, via: Interface, timeouts = {}): Promise<Connection> {
  const settings = { ...timeouts, 'client.id': CLIENT_ID };
  return via.connect({ address, settings, serveWebUi: () => servePage(address, settings) });
}

/** Connects each interface once, and returns the connection for a trial. */
async function connectAll(cluster: TestCluster, timeouts = {}): Promise<(trial: Trial) => Connection> {
  const connections = await Promise.all(INTERFACES.map((via) => connect(cluster, via, timeouts)));
  return ({ via }) => connections[INTERFACES.indexOf(via)] as Connection;
}

async function mapConcurrently<T>(
  trials: readonly Trial[],
  limit: number,
  run: (trial: Trial) => Promise<T>,
): Promise<T[]> {
  const [results, queue] = [[] as T[], trials.entries()];
  const work = async (): Promise<void> => {
    for (const [i, trial] of queue) results[i] = await run(trial);
  };
  await Promise.all(Array.from({ length: limit }, work));
  return results;
}

/** Sets the trials up, lets `run` make the changes, and reads the state after all faults have ended. */
async function observe(
  cluster: TestCluster,
  trials: readonly Trial[],
  run: () => Promise<Result[][]>,
): Promise<Observation[][]> {
  await cluster.setUp(trials);
  const results = await run();
  await cluster.heal();
  const states = await cluster.read(trials);
  return trials.map((trial, i) =>
    predict(trial).map((predicted, index) => {
      const { via, change, items, rule } = trial;
      const item = items[index];
      return {
        description: `seed ${SEED}, ${via.name}: ${JSON.stringify({ change, item, of: items.length, rule })}`,
        ...(results[i]?.[index] as Result),
        predicted,
        predictedErrorKind: predicted.errorName && via.errorKindOf(predicted.errorName),
        actual: states.get(item?.name ?? '') ?? {},
      };
    }),
  );
}

function violationsAmong(observations: readonly Observation[], violationOf = violationUnderFaults): object[] {
  return observations.flatMap((observation) => {
    const violation = violationOf(observation);
    return violation === undefined ? [] : { violation, ...observation };
  });
}

describe('on a healthy cluster', () => {
  const random = seededRandom(SEED);
  // A single item and a batch take different paths: the web UI always has one item, and the operations have two.
  const trials = SCENARIOS.flatMap((scenario) =>
    INTERFACES.map((via) => generateTrial(random, scenario, via, via.name === 'operations' ? 2 : undefined)),
  ).filter(({ via, change }) => via.supports(change));
  const previews = new Map<Trial, Move[] | undefined>();
  /** The number of different views that the brokers had of each item when its change returned. */
  const viewCounts = new Map<Trial, number[]>();

  async function runAll(): Promise<Observation[][]> {
    const cluster = await startCluster();
    const connectionOf = await connectAll(cluster);
    const viewsOf = (name: string): string[] =>
      [...cluster.nodes.values()].map(({ view: { metadata }, internals }) =>
        JSON.stringify([
          metadata.topic(name)?.partitions.length,
          [...internals.loader.image.configs(ConfigResourceType.TOPIC, name)],
        ]),
      );
    const run = async (trial: Trial): Promise<Result[]> => {
      const [{ change }, names, { preview, run }] = [trial, namesOf(trial), connectionOf(trial)];
      if (change.operation === 'reset' && preview !== undefined && isValid(trial))
        previews.set(trial, await preview(change, names[0] ?? ''));
      const results = await run(change, names);
      viewCounts.set(
        trial,
        names.map((name) => new Set(viewsOf(name)).size),
      );
      return results;
    };
    return observe(cluster, trials, () => mapConcurrently(trials, 6, run));
  }

  // The first test runs all trials in one cluster, and each test checks its own.
  let observations: Promise<Observation[][]> | undefined;
  for (const [i, trial] of trials.entries())
    test(`${trial.scenario} (${trial.via.name})`, async () => {
      observations ??= runAll();
      expect(violationsAmong((await observations)[i] ?? [], violationWhenHealthy)).toEqual([]);
      const { change, items } = trial;
      expect(viewCounts.get(trial), 'it returns when every broker knows the change').toEqual(items.map(() => 1));
      if (change.operation === 'reset' && previews.has(trial))
        expect(previews.get(trial), 'the preview').toEqual(items.flatMap((item) => movesOf(change, item)));
    });
});

/** Each round has each operation through each interface that supports it. Most input is valid, so that it meets the fault. */
function trialsUnderFaults(random: Random, rounds: number): Trial[] {
  const round = (via: Interface): Trial[] => {
    const all = SCENARIOS.map((scenario) => generateTrial(random, scenario, via)).filter(({ change }) =>
      via.supports(change),
    );
    return [...new Set(all.map(({ change }) => change.operation))].map((operation) => {
      const mayBeInvalid = random.int(4) === 0;
      return pick(
        random,
        all.filter((trial) => trial.change.operation === operation && (mayBeInvalid || isValid(trial))),
      );
    });
  };
  return Array.from({ length: rounds }).flatMap(() => USER_INTERFACES.flatMap(round));
}

/** Most of the time goes into timeouts, so several changes run at once. Too many would all time out before they are sent. */
function runUnderFaults(
  trials: readonly Trial[],
  connectionOf: (trial: Trial) => Connection | undefined,
): Promise<Result[][]> {
  return mapConcurrently(trials, 12, async (trial) => connectionOf(trial)?.run(trial.change, namesOf(trial)) ?? []);
}

const API_OF = {
  create: 'CreateTopics',
  empty: 'DeleteRecords',
  delete: 'DeleteTopics',
  reset: 'OffsetCommit',
  'delete group': 'DeleteGroups',
};

function apisOf(change: Change): string[] {
  if (change.operation !== 'alter') return [API_OF[change.operation]];
  return [
    (change.configs ?? change.deletedConfig) && 'IncrementalAlterConfigs',
    (change.partitions ?? change.addedPartitions) && 'CreatePartitions',
    change.replicas && 'AlterPartitionReassignments',
  ].filter((api) => typeof api === 'string');
}

/** An error response for one item, or a lost response. With `skip`, the request that only validates passes. */
function ruleOf(random: Random, trial: Trial): FaultRule {
  const [{ change }, names] = [trial, namesOf(trial)];
  const name = pick(random, names);
  const partition = change.operation === 'empty' && random.int(2) === 0 && { partition: 1 };
  const selector = {
    api: pick(random, apisOf(change)),
    ...(isOfGroups(change) ? { group: name } : { topic: name, ...partition }),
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
  return { ...selector, ...action, skip: names.length > 1 ? random.int(2) : 0 };
}

/** The other brokers can carry most changes through a fault, but not this one. */
const NEEDS_EVERY_BROKER: Scenario = {
  name: 'empty a topic with replication factor 1',
  change: () => ({ operation: 'empty' }),
  item: () => ({ replicas: 1 }),
};

describe('each outcome is true', () => {
  test('with error responses for single items, and responses that are lost before or after the effect', async () => {
    const [cluster, random] = [await startCluster(), seededRandom(SEED)];
    const trials = trialsUnderFaults(random, 5).map((trial): Trial => ({ ...trial, rule: ruleOf(random, trial) }));
    const run = async (): Promise<Result[][]> => {
      for (const [node, { operations }] of cluster.nodes)
        for (const { rule } of trials) await operations.addFault({ ...rule, node });
      // A web UI has one client, whose connections would share the faults of all its changes.
      const connections = await Promise.all(trials.map(({ via }) => connect(cluster, via, SHORT_TIMEOUTS)));
      return runUnderFaults(trials, (trial) => connections[trials.indexOf(trial)]);
    };
    const observations = (await observe(cluster, trials, run)).flat();
    expect(violationsAmong(observations)).toEqual([]);
    expect(new Set(observations.map(({ outcome }) => outcome))).toEqual(new Set(['done', 'refused', 'unknown']));

    // A deliberate mistake in each direction: a lost response counts as "nothing was changed", or as a success.
    const isLost = ({ description }: Observation): boolean => /disconnect|silence/.test(description);
    for (const [outcome, violation] of [
      ['refused', 'it has changed'],
      ['done', 'it is not done'],
    ] as const) {
      const mistaken = observations.filter(isLost).map((observation) => ({ ...observation, outcome, message: 'lost' }));
      expect(violationsAmong(mistaken)).toContainEqual(expect.objectContaining({ violation }));
    }
  });

  const fillDisk = (cluster: TestCluster): void => cluster.disk.fail('ENOSPC', 'write');
  test.each<[string, number, (cluster: TestCluster) => unknown]>([
    ['a dead broker', SEED, (cluster) => cluster.kill(2)],
    ['no quorum', SEED, (cluster) => cluster.kill(2, 3)],
    ['a full disk', SEED, fillDisk],
    // None of the generated changes of this seed needs the broker with that disk.
    ['a full disk', 777_001, fillDisk],
  ])('with %s (seed %i)', async (name, seed, injectFault) => {
    const [cluster, random] = [await startCluster(), seededRandom(seed + name.length)];
    const generated = trialsUnderFaults(random, 2);
    const interfaces = USER_INTERFACES.filter((via) => via.supports({ operation: 'empty' }));
    const last = generateTrial(random, NEEDS_EVERY_BROKER, pick(random, interfaces), 1);
    const trials = [...generated, last];
    const connectionOf = await connectAll(cluster, SHORT_TIMEOUTS);
    const isLeaderless = (topic: string) =>
      cluster.nodes
        .get(1)
        ?.view.metadata.topic(topic)
        ?.partitions.some(({ leader }) => leader < 0);
    const run = async (): Promise<Result[][]> => {
      await injectFault(cluster);
      const results = await runUnderFaults(generated, connectionOf);
      if (injectFault === fillDisk) await cluster.produceToFullDisk(CONSUMED_TOPIC);
      await until('a broker is down or fenced', () => cluster.nodes.size < BROKERS || namesOf(last).some(isLeaderless));
      return [...results, ...(await runUnderFaults([last], connectionOf))];
    };
    const observations = (await observe(cluster, trials, run)).flat();
    expect(violationsAmong(observations)).toEqual([]);
    const hasMetFault = ({ outcome, predicted }: Observation) =>
      outcome !== 'done' && predicted.errorName === undefined;
    expect(observations.some(hasMetFault)).toBe(true);
  });
});
