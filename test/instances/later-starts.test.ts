/** Goal: a later start keeps the retention of the last one, obeys its own options, and advertises only bound listeners. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type NodeConfigs, propertyValues, variableValues } from '../../src/common/configs/node-configs.ts';
import { clusterEnvironment } from '../../src/instances/context.ts';
import { planBroker } from '../../src/instances/lifecycle/broker-plan.ts';
import { withAssignedPort } from '../../src/instances/lifecycle/broker-ports.ts';
import { brokerConfigs } from '../../src/instances/options/broker-configs.ts';
import { configsOf, type ServeOptions } from '../../src/instances/options/broker-options.ts';
import { Cluster } from '../../src/local/cluster/cluster.ts';
import type { ClusterSpec } from '../../src/local/cluster/layout.ts';
import { variablesAfterUp } from '../../src/local/cluster/spec/node-configs.ts';
import { clusterPlanOf } from '../../src/node/options/cluster-plan.ts';
import { optionsAcceptedBy, START_OPTIONS, type StartOptions } from '../../src/node/options/table.ts';
import { freePort } from '../support/processes.ts';
import { DataHome, remove, write } from './data-home.ts';

type Values = Record<string, string>;

const variablesFor = (properties: Values): Values =>
  Object.fromEntries(
    Object.entries(properties).map(([name, to]) => [
      `KAFKA_${name.toUpperCase().replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_')}`,
      to,
    ]),
  );

const resultOf = (configs: NodeConfigs) => ({
  values: Object.fromEntries(propertyValues(configs)),
  variables: variableValues(configs.variables),
});

interface LaterStart {
  readonly shell?: Values;
  readonly options?: StartOptions;
  readonly unset?: string[];
  readonly isCompose?: boolean;
  readonly nodeCount?: number;
}

async function clusterStart(last: Partial<ClusterSpec>, start: LaterStart = {}) {
  const home = new DataHome();
  const { directory, spec, layout } = home.addCluster('lab');
  const nodes = spec.nodes.slice(0, start.nodeCount);
  layout.writeSpec({ ...spec, nodes, replicationFactor: nodes.length, security: undefined, ...last });
  if (start.isCompose) write(layout.composeStatePath, '{"keepsData":false}');
  const cluster = Cluster.open(
    directory,
    clusterEnvironment({ ...home.context(start.shell), unsetVariables: start.unset }),
  );
  await cluster.change(clusterPlanOf(start.options ?? {}));
  return resultOf(cluster.configsOf(cluster.node(1)));
}

function brokerStart(last: ServeOptions, variables: Values, options: ServeOptions = {}, shell: Values = {}) {
  const home = new DataHome();
  home.addBroker('shop', { options: last, variables });
  const plan = planBroker({ name: 'shop', extendsLastOptions: true, ...options }, home.context(shell));
  return resultOf(configsOf(plan.options, plan.context));
}

describe.for([
  ['log.retention.hours', '-1', '24'],
  ['log.retention.minutes', '61', '60'],
  ['log.retention.ms', '-5', '1000'],
  ['log.retention.bytes', '-2', '1000'],
  ['log.cleanup.policy', 'compact', 'compact,delete'],
  ['log.cleanup.policy', '', 'compact'],
  ['offsets.retention.minutes', '99999', '1'],
  ['log.cleaner.delete.retention.ms', '2', '1'],
  ['log.cleaner.min.compaction.lag.ms', '2', '1'],
  ['log.cleaner.enable', 'false', 'true'],
] as const)('a cluster of 0.7.0 with %s=%j in a variable, and %j', ([name, longer, shorter]) => {
  const variables = variablesFor({ [name]: longer });
  const last = { variables, overrides: { [name]: shorter } };
  const kept = { values: { [name]: longer }, variables };

  test('keeps the variable while nothing changes it', async () => {
    for (const shell of [{}, variables, { KAFKA_NUM_PARTITIONS: '2' }]) {
      expect(await clusterStart(last, { shell, isCompose: true })).toMatchObject(kept);
      const config = { ...last.overrides, 'num.io.threads': '2' };
      expect(await clusterStart(last, { shell, options: { config } })).toMatchObject(kept);
    }
  });

  test('drops it for --unset, another value of the variable, or a new --override', async () => {
    const dropped = [
      await clusterStart(last, { unset: Object.keys(variables) }),
      await clusterStart(last, { shell: variablesFor({ [name]: shorter }) }),
      await clusterStart({ variables }, { shell: variables, options: { config: last.overrides } }),
    ];
    for (const { values, variables } of dropped) expect([values[name], variables]).toEqual([shorter, {}]);
  });

  test('takes --override if that keeps data longer', async () => {
    const reversed = { variables: variablesFor({ [name]: shorter }), overrides: { [name]: longer } };
    expect((await clusterStart(reversed)).values[name]).toBe(longer);
  });
});

test('a variable does not yield if a third unit would then shorten the retention', () => {
  const last = { configFile: 'f', isFilePiped: true, fileProperties: { 'log.retention.minutes': '1' } };
  const variables = { KAFKA_LOG_RETENTION_MS: '3600000' };
  const { values } = brokerStart({ ...last, config: { 'log.retention.hours': '2' } }, variables);
  expect(values['log.retention.ms']).toBe('3600000');
});

test('a stopped cluster of 0.6.0 keeps the retention of the shell, and one of a later release that of --override', () => {
  const home = new DataHome();
  const hoursOf = (name: string) => {
    const { directory, layout, spec, file, run } = home.addCluster(name, home.path(`ottla/clusters/${name}`));
    layout.writeSpec({ ...spec, overrides: { 'log.retention.hours': '24' } });
    if (name !== 'new') remove(file);
    if (name === 'running') run(1);
    home.names();
    const cluster = Cluster.open(directory, clusterEnvironment(home.context({ KAFKA_LOG_RETENTION_HOURS: '-1' })));
    return resultOf(cluster.configsOf(cluster.node(1))).values['log.retention.hours'];
  };
  expect(['old', 'new', 'running'].map(hoursOf)).toEqual(['-1', '24', '24']);
});

test('compose up keeps a retention until the shell or the file changes it', () => {
  const { spec } = new DataHome().addCluster('shop');
  const retention = { KAFKA_LOG_RETENTION_MS: '-1' };
  const variables = { ...retention, KAFKA_NUM_PARTITIONS: '2' };
  const project = (overrides: Values) => ({
    ...spec,
    variables,
    nodes: spec.nodes.map((node) => ({ ...node, overrides })),
  });
  const before = project({ 'log.retention.hours': '24' });
  const unrelated = project({ 'log.retention.bytes': '1', 'log.retention.hours': '24' });
  const shorter = project({ 'log.retention.hours': '1' });
  expect(variablesAfterUp(before, unrelated, variables, true)).toEqual(retention);
  expect(variablesAfterUp(before, before, {}, false)).toEqual(variables);
  expect(variablesAfterUp(before, before, {}, true)).toBeUndefined();
  expect(variablesAfterUp(before, shorter, variables, true)).toBeUndefined();
  expect(variablesAfterUp(before, shorter, variables, false)).toEqual({ KAFKA_NUM_PARTITIONS: '2' });
});

test('a new --override beats a remembered retention in a smaller unit, and a repeated one does not', async () => {
  const [variables, config] = [{ KAFKA_LOG_RETENTION_MS: '-1' }, { 'log.retention.hours': '1' }];
  expect(brokerStart({}, variables, { config }).variables).toEqual({});
  expect(brokerStart({ config }, variables, { config }).variables).toEqual(variables);
  expect((await clusterStart({ variables }, { options: { config } })).variables).toEqual({});
});

test('a retention in a smaller unit survives the removal of an --override', () => {
  const variables = { KAFKA_LOG_RETENTION_MS: '-1' };
  const withHours = (hours: string) => ({ config: { 'log.retention.hours': hours } });
  expect(brokerStart(withHours('1'), variables, withHours('')).variables).toEqual(variables);
});

test.for([false, true])('a new variable in a smaller unit yields only to a compose file: %s', async (isCompose) => {
  const shell = { KAFKA_LOG_RETENTION_MS: '-1' };
  const { variables } = await clusterStart({ overrides: { 'log.retention.hours': '1' } }, { shell, isCompose });
  expect(variables).toEqual(isCompose ? {} : shell);
});

const SAMPLES: Readonly<Record<string, unknown>> = {
  count: 2,
  switch: true,
  acls: true,
  users: [{ name: 'a', password: 'b' }],
};
const SHORTHANDS = START_OPTIONS.flatMap(([name, { type, sets, negationSets, acceptedBy }]) =>
  [
    { name, value: SAMPLES[type], properties: sets ?? [], acceptedBy },
    { name, value: false, properties: negationSets ?? [], acceptedBy },
  ].filter(({ properties }) => properties.length > 0),
);

test.for(SHORTHANDS)('$name: $value drops the remembered variables for its configs', async (shorthand) => {
  const { name, value, properties, acceptedBy } = shorthand;
  const neighbor = { KAFKA_NUM_PARTITIONS: '1' };
  const variables = { ...neighbor, ...variablesFor(Object.fromEntries(properties.map((each) => [each, '1']))) };
  const users = value === true && name === 'acls' ? { users: [{ name: 'a', password: 'b' }] } : {};
  expect((await clusterStart({ variables })).variables).toEqual(variables);
  expect((await clusterStart({ variables }, { options: { ...users, [name]: value } })).variables).toEqual(neighbor);
  if (acceptedBy.includes('serve')) expect(brokerStart({}, variables, { [name]: value }).variables).toEqual(neighbor);
});

test.for(optionsAcceptedBy('cluster').filter(([name, { type }]) => type in SAMPLES && name !== 'brokers'))(
  '%s leaves no remembered variable in place of a value that it changes',
  async ([name, { type }]) => {
    const options = {
      ...(name === 'acls' && { users: [{ name: 'a', password: 'b' }] }),
      [name]: type === 'count' ? 1 : SAMPLES[type],
    };
    const { values: before } = await clusterStart({});
    const { values: after } = await clusterStart({}, { options });
    const changed = Object.keys({ ...before, ...after }).filter(
      (each) => before[each] !== after[each] && each !== 'log.dirs',
    );
    const variables = variablesFor(Object.fromEntries(changed.map((each) => [each, 'remembered'])));
    expect((await clusterStart({ variables }, { options })).variables).toEqual({});
  },
);

async function takenPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

describe('advertised listeners', () => {
  const ADVERTISED = 'advertised.listeners';
  const pair = { listeners: 'PLAINTEXT://:9600', [ADVERTISED]: 'PLAINTEXT://host:9600' };
  const firstStart = (options: ServeOptions, shell: Values = {}) =>
    resultOf(brokerConfigs({ ephemeral: true, ...options }, { env: shell, cwd: '/' }));
  const inFile = { configFile: 'f', fileProperties: pair };

  test('go with the listeners that an option or a later source moves', () => {
    const moved = { listeners: 'PLAINTEXT://:9700' };
    const results = [
      firstStart({ port: 9700 }, variablesFor(pair)),
      firstStart({ host: '0.0.0.0' }, variablesFor(pair)),
      firstStart({ config: moved }, variablesFor(pair)),
      firstStart({ ...inFile, port: 9700 }),
      brokerStart({ config: pair }, {}, { port: 9700 }),
      brokerStart({}, variablesFor(pair), { port: 9700 }),
      brokerStart({}, variablesFor(pair), {}, variablesFor(moved)),
      brokerStart({ port: 9600 }, variablesFor({ [ADVERTISED]: pair[ADVERTISED] }), { port: 9700 }),
    ];
    expect(results.map(({ values }) => values[ADVERTISED])).toEqual(results.map(() => undefined));
  });

  test('stay on the same port, for a proxy, and where Kafka keeps them', () => {
    const alone = { [ADVERTISED]: pair[ADVERTISED] };
    const results = [
      firstStart({ host: '0.0.0.0', port: 9600 }, variablesFor(pair)),
      firstStart({ ...inFile, port: 9700, config: alone }),
      firstStart({ ...inFile, config: { listeners: 'PLAINTEXT://:9700' } }),
      brokerStart({ port: 9700 }, variablesFor(alone), { port: 9700 }),
    ];
    expect(results.map(({ values }) => values[ADVERTISED])).toEqual(results.map(() => pair[ADVERTISED]));
  });

  test('of a remembered variable yield to another port of a cluster', async () => {
    const [variables, port] = [variablesFor({ [ADVERTISED]: 'PLAINTEXT://host:7001' }), await freePort()];
    const { values } = await clusterStart({ variables }, { nodeCount: 1, options: { port } });
    expect(values[ADVERTISED]).toBe(`PLAINTEXT://127.0.0.1:${port}`);
  });

  test.for(['free', 'taken'])(
    'of a remembered variable yield to --port 0 only if the last port is not free: %s',
    async (state) => {
      const port = state === 'free' ? await freePort() : await takenPort();
      const variables = variablesFor({ [ADVERTISED]: `PLAINTEXT://host:${port}` });
      const home = new DataHome();
      home.addBroker('shop', { variables, entry: { bootstrapServers: `host:${port}` } });
      const plan = planBroker({ name: 'shop', extendsLastOptions: true, port: 0 }, home.context());
      const nodes = home
        .addCluster('lab')
        .spec.nodes.slice(0, 1)
        .map((node) => ({ ...node, port }));
      const results = [
        resultOf(configsOf(await withAssignedPort(plan), plan.context)),
        await clusterStart({ variables, nodes }, { nodeCount: 1, options: { port: 0 } }),
      ];
      expect(results.map((result) => result.variables)).toEqual(results.map(() => (state === 'free' ? variables : {})));
    },
  );

  test.for([
    [1, pair, false],
    [1, { [ADVERTISED]: 'PLAINTEXT://host:9600' }, true],
    [1, { listeners: 'PLAINTEXT://:7001', [ADVERTISED]: 'PLAINTEXT://host:7001' }, false],
    [2, { [ADVERTISED]: 'PLAINTEXT://host:7001' }, false],
    [1, { [ADVERTISED]: 'PLAINTEXT://host:7001' }, true],
  ] as const)('of %d nodes with %j come from the variable: %s', async ([nodeCount, properties, applies]) => {
    const variables = variablesFor(properties);
    for (const { values } of [
      await clusterStart({}, { nodeCount, shell: variables }),
      await clusterStart({ variables }, { nodeCount }),
    ])
      expect(values[ADVERTISED]).toBe(applies ? properties[ADVERTISED] : 'PLAINTEXT://127.0.0.1:7001');
  });
});
