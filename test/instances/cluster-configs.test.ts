/** Goal: a variable never moves a cluster's node, and never replaces what its options or its compose file have set. */
import { expect, test } from 'vitest';
import { propertyValues, variableValues } from '../../src/common/configs/node-configs.ts';
import { clusterEnvironment } from '../../src/instances/context.ts';
import { Cluster } from '../../src/local/cluster/cluster.ts';
import type { ClusterSpec } from '../../src/local/cluster/layout.ts';
import { DataHome, format, write } from './data-home.ts';

function clusterIn(home: DataHome) {
  const { directory, spec, layout } = home.addCluster('lab');
  const configsOf = (shell: NodeJS.ProcessEnv, changes: Partial<ClusterSpec> = {}, id = 1) => {
    const cluster = Cluster.open(directory, clusterEnvironment(home.context(shell)));
    const changed = { ...spec, ...changes };
    const configs = cluster.configsOf(changed.nodes.find((node) => node.id === id) ?? cluster.node(id), changed);
    const overruled = configs.overruled.map(({ name }) => name);
    return { ...configs, values: Object.fromEntries(propertyValues(configs)), overruled };
  };
  return { spec, layout, configsOf };
}

test('variables do not replace ids, ports, directories or the properties of --user', () => {
  const { configsOf } = clusterIn(new DataHome());
  const shell = {
    KAFKA_NODE_ID: '7',
    KAFKA_BROKER_ID: '7',
    KAFKA_LISTENERS: 'PLAINTEXT://:1',
    KAFKA_LOG_DIRS: 'elsewhere',
    KAFKA_METADATA_LOG_DIR: 'elsewhere',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
  };
  const { values, overruled, variables } = configsOf(shell);
  expect(values).toEqual(configsOf({}).values);
  expect({ overruled, variables }).toEqual({ overruled: Object.keys(shell), variables: [] });
});

test('variables replace the defaults of a cluster, and unknown ones reach no file', () => {
  const own = { KAFKA_BROKER_SESSION_TIMEOUT_MS: '7000', KAFKA_BROKER_RACK: 'a' };
  const { values, variables, unknown } = clusterIn(new DataHome()).configsOf({
    ...own,
    KAFKA_API_SECRET: 'hidden',
    KAFKA_SASL_JAAS_CONFIG: 'hidden',
  });
  expect(values).toMatchObject({ 'broker.session.timeout.ms': '7000', 'broker.rack': 'a' });
  expect(Object.values(values)).not.toContain('hidden');
  expect(variableValues(variables)).toEqual(own);
  expect(unknown).toMatchObject([{ name: 'api.secret', origin: 'the variable KAFKA_API_SECRET' }]);
});

test('--override beats a variable', () => {
  const { configsOf } = clusterIn(new DataHome());
  expect(configsOf({ KAFKA_LOG_RETENTION_MS: '1' }, { overrides: { 'log.retention.ms': '-1' } })).toMatchObject({
    values: { 'log.retention.ms': '-1' },
    overruled: ['KAFKA_LOG_RETENTION_MS'],
  });
});

test('--unset drops only the named variable', () => {
  const home = new DataHome();
  const { directory, spec } = home.addCluster('lab');
  const context = { ...home.context(), unsetVariables: ['KAFKA_BROKER_RACK'] };
  const cluster = Cluster.open(directory, clusterEnvironment(context));
  const variables = { KAFKA_BROKER_RACK: 'a', KAFKA_LOG_RETENTION_MS: '-1' };
  const configs = cluster.configsOf(cluster.node(1), { ...spec, variables });
  expect(variableValues(configs.variables)).toEqual({ KAFKA_LOG_RETENTION_MS: '-1' });
});

test.for([
  ['KAFKA_LOG_DIRS', 'log.dirs'],
  ['KAFKA_METADATA_LOG_DIR', 'metadata.log.dir'],
] as const)('a node keeps the data that an earlier release has put into %s', ([variable, property]) => {
  const home = new DataHome();
  const { configsOf, spec } = clusterIn(home);
  const [own, foreign, unmounted] = [home.path('own'), home.path('foreign'), home.path('unmounted')];
  format(own, spec.clusterId);
  format(foreign);
  const remembered = { variables: { [variable]: unmounted } };
  // 0.6.0 has remembered nothing, so its scripts set the variable for each start.
  expect(configsOf({ [variable]: own })).toMatchObject({ values: { [property]: own }, overruled: [] });
  expect(configsOf({ [variable]: own }, {}, 2).values[property]).not.toBe(own);
  expect(configsOf({ [variable]: foreign }).values[property]).not.toBe(foreign);
  for (const shell of [{}, { [variable]: foreign }]) {
    const { values, variables } = configsOf(shell, remembered);
    expect([values[property], variableValues(variables)]).toEqual([unmounted, remembered.variables]);
  }
  expect(configsOf({}, remembered, 2).values[property]).not.toBe(unmounted);
});

test("a compose project keeps its addresses and its file's values, and takes the rest from the shell", () => {
  const { configsOf, spec, layout } = clusterIn(new DataHome());
  write(layout.composeStatePath, '{"keepsData":false}');
  const inFile = { 'log.retention.hours': '1', 'transaction.state.log.min.isr': '1' };
  const project = {
    security: undefined,
    overrides: { 'offsets.topic.replication.factor': '2', 'transaction.state.log.min.isr': '1' },
    nodes: spec.nodes.map((node) => ({ ...node, overrides: inFile })),
    nodeOrigins: { 1: { 'ssl.client.auth': 'the variable KAFKA_SSL_CLIENT_AUTH of the service' } },
  };
  const losing = {
    KAFKA_LOG_RETENTION_MS: '-1',
    KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '2',
    KAFKA_SSL_CLIENT_AUTH: 'none',
    KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092',
  };
  const { values, overruled } = configsOf({ ...losing, KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1' }, project);
  expect(overruled).toEqual(Object.keys(losing));
  expect(values).toEqual({ ...configsOf({}, project).values, ...inFile, 'offsets.topic.replication.factor': '1' });
});
