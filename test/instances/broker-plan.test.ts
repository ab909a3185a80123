/** Goal: the start of a broker repeats its last options, or is rejected when they cannot be recovered. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { propertyOrigins, variableValues } from '../../src/common/configs/node-configs.ts';
import { writeInstanceRecord } from '../../src/instances/instance-records.ts';
import { type BrokerPlan, planBroker } from '../../src/instances/lifecycle/broker-plan.ts';
import { withAssignedPort } from '../../src/instances/lifecycle/broker-ports.ts';
import { configsOf } from '../../src/instances/options/broker-options.ts';
import { changedOptions } from '../../src/instances/options/last-start.ts';
import { DataHome, remove, write } from './data-home.ts';

const SERVE = { name: 'shop' };
const START = { ...SERVE, extendsLastOptions: true };
const options = { users: ['alice:secret'], config: { 'num.partitions': '3' } };
const variables = { KAFKA_LOG_RETENTION_MS: '-1' };

const variablesOf = (plan: BrokerPlan) => variableValues(configsOf(plan.options, plan.context).variables);

test.for([SERVE, START])('%j repeats options, variables and port after the data is deleted', async (line) => {
  const home = new DataHome();
  remove(home.addBroker('shop', { options: { ...options, topics: ['orders'] }, variables }).directory);
  const plan = planBroker(line, home.context({ KAFKA_TOPIC: 'orders' }));
  expect(plan).toMatchObject({ options, problem: undefined });
  expect(variablesOf(plan)).toEqual(variables);
  expect(plan.options.topics).toBeUndefined();
  expect(await withAssignedPort(plan)).toMatchObject({ assignedPort: 7001 });
});

test('the options and variables of ottla start add to the last ones, and win', () => {
  const home = new DataHome();
  home.addBroker('shop', { options, variables: { ...variables, KAFKA_BROKER_RACK: 'a' } });
  const [config, shell] = [{ 'compression.type': 'gzip' }, { KAFKA_BROKER_RACK: 'b' }];
  const plan = planBroker({ ...START, config, noUsers: true }, home.context(shell));
  expect(plan.options.config).toEqual({ ...options.config, ...config });
  expect(plan.options.users).toBeUndefined();
  expect(variablesOf(plan)).toEqual({ ...variables, ...shell });
});

test('ottla serve with other options names those that it drops', () => {
  const home = new DataHome();
  home.addBroker('shop', { options, variables });
  expect(planBroker({ ...SERVE, config: {} }, home.context()).notice).toMatch(
    /without.*--user, KAFKA_LOG_RETENTION_MS/,
  );
});

test('a name in a new directory is a new broker for ottla serve, and the same one for ottla start', () => {
  const home = new DataHome();
  remove(home.addBroker('shop', { options }).directory);
  const users = [SERVE, START].map((line) => planBroker({ ...line, dataDir: 'new' }, home.context()).options.users);
  expect(users).toEqual([undefined, options.users]);
});

test('an unmounted disk and the directory of a cluster are rejected', () => {
  const home = new DataHome();
  home.addBroker('shop');
  const dataDir = home.addCluster('lab').directory;
  expect(() => planBroker({ dataDir }, home.context())).toThrow('belongs to cluster "lab"');
  remove(home.path('disk'));
  expect(() => planBroker(SERVE, home.context())).toThrow('is missing');
});

test.for([
  ['truncated', 'disk/shop', write],
  ['truncated', 'ottla/brokers/shop', write],
  ['deleted', 'ottla/brokers/shop', remove],
] as const)('with a %s record, the broker in %s needs --data-dir', ([, path, damage]) => {
  const home = new DataHome();
  const dataDir = home.path(path);
  damage(home.addBroker('shop', { options, entry: { dataDir } }).file);
  expect(planBroker(SERVE, home.context()).problem?.message).toContain('were not recorded');
  expect(planBroker({ ...SERVE, dataDir }, home.context()).problem).toBeUndefined();
  expect(planBroker({ name: 'other' }, home.context()).problem).toBeUndefined();
});

test.for([
  [variables, {}, true],
  [variables, variables, false],
  [{}, variables, false],
] as const)('a broker of 0.5.0 with %j, in a shell with %j, is rejected: %s', ([last, shell, isRejected]) => {
  const home = new DataHome();
  const { record } = home.addBroker('shop', { variables: last });
  const { environment: _, ...start } = record.start;
  writeInstanceRecord({ ...record, start }, home.env);
  expect(planBroker(START, home.context(shell)).problem !== undefined).toBe(isRejected);
});

test.for([
  ['KAFKA_SSL_KEY_PASSWORD', 'secret'],
  ['KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG', 'PlainLoginModule required user_bob="secret";'],
  ['KAFKA_OPTS', '-Djava.security.auth.login.config=jaas.conf -Djavax.net.ssl.keyStorePassword=secret'],
] as const)('a plain ottla serve does not record %s, so a start needs it again', ([name, value]) => {
  const home = new DataHome();
  const { file } = home.addBroker('shop', { options: { ...options, name: undefined }, variables: { [name]: value } });
  expect(readFileSync(file, 'utf8')).not.toContain('secret');
  expect(planBroker(START, home.context()).problem?.message).toContain(name);
  expect(planBroker(START, home.context({ [name]: value })).problem).toBeUndefined();
});

test("a broker records only the variables that take effect, and not an application's", () => {
  const others = { KAFKA_API_SECRET: 'secret', KAFKA_PORT: '1', KAFKA_OPTS: '-Xmx1g', KAFKA_NUM_PARTITIONS: '9' };
  const { record } = new DataHome().addBroker('shop', { options, variables: { ...variables, ...others } });
  expect(record.start.environment).toEqual(variables);
});

test('a broker with zookeeper.connect also records the variables that only it reads', () => {
  const home = new DataHome();
  const configFile = write(home.path('server.properties'), 'broker.id=1');
  const classic = { KAFKA_ZOOKEEPER_CONNECT: 'localhost:2181', KAFKA_ADVERTISED_HOST_NAME: 'localhost' };
  const { record } = home.addBroker('shop', { options: { configFile }, variables: classic });
  expect(record.start.environment).toEqual(classic);
});

test('--unset drops only the named variable', () => {
  const home = new DataHome();
  home.addBroker('shop', { variables: { ...variables, KAFKA_BROKER_RACK: 'a' } });
  const plan = planBroker(START, { ...home.context(), unsetVariables: ['KAFKA_BROKER_RACK'] });
  expect(variablesOf(plan)).toEqual(variables);
});

test('the unused variables in a record of 0.7.0 neither block a start nor count as a change', () => {
  const home = new DataHome();
  const { record } = home.addBroker('shop', { options: { config: options.config, name: undefined }, variables });
  const environment = { ...variables, KAFKA_API_SECRET: '*', KAFKA_TOPIC: 'orders', KAFKA_NUM_PARTITIONS: '9' };
  const start = { ...record.start, environment, variables: 'another digest' };
  writeInstanceRecord({ ...record, start }, home.env);
  const changesIn = (shell: NodeJS.ProcessEnv) => {
    const plan = planBroker(START, home.context(shell));
    expect(plan.problem).toBeUndefined();
    return changedOptions(plan.options, start, plan.context);
  };
  expect(changesIn({ KAFKA_QUEUE: 'other' })).toEqual([]);
  expect(changesIn({ KAFKA_LOG_RETENTION_MS: '1' })).toEqual(['KAFKA_* variables']);
});

test('only the sources that were not given again are called remembered', () => {
  const home = new DataHome();
  const configFile = write(home.path('server.properties'), 'broker.rack=a');
  home.addBroker('shop', { options: { configFile, config: { 'num.partitions': '3', 'log.roll.ms': '9' } }, variables });
  const originsFor = (line: object) => {
    const plan = planBroker({ ...START, ...line }, home.context());
    return Object.fromEntries(propertyOrigins(configsOf(plan.options, plan.context)));
  };
  expect(originsFor({ config: { 'num.partitions': 'x' } })).toEqual({
    'broker.rack': `${configFile}, remembered from the last start`,
    'log.retention.ms': 'the variable KAFKA_LOG_RETENTION_MS, remembered from the last start',
    'log.roll.ms': '--override, remembered from the last start',
    'num.partitions': '--override',
  });
  expect(originsFor({ configFile })['broker.rack']).toBe(configFile);
});

test('an empty --override removes a number and its variable, as in a cluster, and stays the value of a list', () => {
  const home = new DataHome();
  home.addBroker('shop', { options, variables: { ...variables, KAFKA_BROKER_RACK: 'a' } });
  const config = { 'num.partitions': '', 'log.retention.ms': '', 'log.cleanup.policy': '' };
  const plan = planBroker({ ...START, config }, home.context());
  expect(plan.options.config).toEqual({ 'log.cleanup.policy': '' });
  expect(variablesOf(plan)).toEqual({ KAFKA_BROKER_RACK: 'a' });
});

test.for(['KAFKA_LOG_DIRS', 'KAFKA_LOG_DIR'])('ottla serve takes a deleted directory again from %s', (variable) => {
  const home = new DataHome();
  const context = home.context({ [variable]: home.addBroker('shop').directory });
  remove(home.path('disk'));
  for (const name of ['shop', 'Shop', 'other']) expect(planBroker({ name }, context).problem).toBeUndefined();
  expect(() => planBroker(START, context)).toThrow('is missing');
});
