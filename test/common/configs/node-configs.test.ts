/** Goal: of any two config sources the later one wins, and every variable is either in effect, overruled or unused. */
import { describe, expect, test } from 'vitest';
import type { ConfigSources } from '../../../src/common/configs/node-configs.ts';
import {
  propertyValues,
  resolveNodeConfigs,
  usedVariablesIn,
  variableValues,
} from '../../../src/common/configs/node-configs.ts';

const ORDER = ['defaults', 'file', 'rememberedVariables', 'shell', 'overrides', 'options'] as const;
type Source = (typeof ORDER)[number];
const PAIRS = ORDER.flatMap((earlier, i) => ORDER.slice(i + 1).map((later) => [earlier, later] as const));
const VARIABLE = 'KAFKA_LOG_RETENTION_MS';

const isVariable = (source: Source) => source === 'shell' || source === 'rememberedVariables';

function setting(source: Source, name: string, value: string): ConfigSources {
  const variable = `KAFKA_${name.toUpperCase().replaceAll('.', '_')}`;
  return { [source]: isVariable(source) ? { [variable]: value } : [{ name, value, origin: source }] };
}

function originOf(source: Source, variable = VARIABLE): string {
  if (!isVariable(source)) return source;
  return `the variable ${variable}${source === 'shell' ? '' : ', remembered from the last start'}`;
}

test.for(PAIRS)('%s yields to %s', ([earlier, later]) => {
  const name = 'log.retention.ms';
  const configs = resolveNodeConfigs({ ...setting(earlier, name, '1'), ...setting(later, name, '2') });
  expect(configs.properties).toMatchObject([{ name, value: '2', origin: originOf(later) }]);
  expect(variableValues(configs.variables)).toEqual(isVariable(later) ? { [VARIABLE]: '2' } : {});
  // A new value for a remembered variable replaces it.
  const overruled = { name: VARIABLE, value: '1', isRemembered: earlier !== 'shell', property: name, origin: later };
  expect(configs.overruled).toEqual(isVariable(earlier) && !isVariable(later) ? [overruled] : []);
});

describe.for([
  ['log.retention.ms', 'log.retention.hours'],
  ['log.retention.minutes', 'log.retention.hours'],
  ['log.retention.hours', 'log.retention.ms'],
  ['log.roll.ms', 'log.roll.hours'],
] as const)('%s and %s', ([first, second]) => {
  test.for(PAIRS)('from %s and %s: the earlier one is overruled only if it is a variable', ([earlier, later]) => {
    const configs = resolveNodeConfigs({ ...setting(earlier, first, '1'), ...setting(later, second, '2') });
    // Between other sources, Kafka's own rule applies.
    expect([...propertyValues(configs).keys()]).toEqual(isVariable(earlier) ? [second] : [first, second]);
    expect(configs.overruled.map(({ property }) => property)).toEqual(isVariable(earlier) ? [second] : []);
  });
});

test('a variable for another setting with a similar name stays', () => {
  const shell = { KAFKA_LOG_RETENTION_BYTES: '1', KAFKA_LOG_ROLL_JITTER_MS: '1', KAFKA_LOG_DIRS: 'a' };
  const overrides = ['log.retention.hours', 'log.roll.hours', 'log.dir'].map((name) => ({ name, value: '2' }));
  expect(variableValues(resolveNodeConfigs({ shell, overrides }).variables)).toEqual(shell);
});

test('a variable that agrees with a later source is neither remembered nor overruled', () => {
  const sources = { ...setting('shell', 'num.partitions', '3'), ...setting('overrides', 'num.partitions', '3') };
  expect(resolveNodeConfigs(sources)).toMatchObject({ variables: [], overruled: [] });
});

test('the same number in another unit does not agree', () => {
  const sources = { ...setting('shell', 'log.roll.ms', '1'), ...setting('overrides', 'log.roll.hours', '1') };
  expect(resolveNodeConfigs(sources).overruled).toMatchObject([{ name: 'KAFKA_LOG_ROLL_MS' }]);
});

test('a variable is overruled by the source that takes effect, also if it agrees with an earlier one', () => {
  const { overruled } = resolveNodeConfigs({
    ...setting('shell', 'log.dirs', 'a'),
    ...setting('overrides', 'log.dirs', 'a'),
    ...setting('options', 'log.dirs', 'b'),
  });
  expect(overruled).toMatchObject([{ name: 'KAFKA_LOG_DIRS', origin: 'options' }]);
});

test('an option without a value unsets a property', () => {
  const sources = { ...setting('file', 'log.dirs', 'a'), ...setting('shell', 'log.dirs', 'b') };
  expect(resolveNodeConfigs({ ...sources, options: [{ name: 'log.dirs', origin: '--ephemeral' }] })).toMatchObject({
    properties: [],
    overruled: [{ name: 'KAFKA_LOG_DIRS', origin: '--ephemeral' }],
  });
});

test("only the variables of brokers are used, and not an application's", () => {
  const own = {
    KAFKA_LOG_RETENTION_MS: '-1',
    KAFKA_OPTS: '-Djava.security.auth.login.config=jaas.conf -Da=b',
    KAFKA_SUPER_USERS: 'User:a',
    KAFKA_LISTENER_NAME_A_PLAIN_SASL_JAAS_CONFIG: 'c',
    KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '',
  };
  expect(
    usedVariablesIn({
      ...own,
      KAFKA_API_SECRET: 'secret',
      KAFKA_SASL_JAAS_CONFIG: 'of a client',
      KAFKA_HEAP_OPTS: '-Xmx1g',
    }),
  ).toEqual(own);
  expect(usedVariablesIn({ KAFKA_OPTS: '-Dpassword=secret' })).toEqual({});
});

test('an unused variable is dropped when it was remembered, and never called overruled', () => {
  const sources = { rememberedVariables: { KAFKA_API_SECRET: 'a' }, shell: { KAFKA_PORT: '1' } };
  const configs = resolveNodeConfigs({ ...sources, options: [{ name: 'port' }] });
  expect(configs).toEqual({ properties: [], variables: [], overruled: [], outlasted: [] });
});

test.for([
  ['-Xmx1g', 'old'],
  ['-Djava.security.auth.login.config=new', 'new'],
] as const)('with KAFKA_OPTS=%s in the shell, the JAAS file is the %s one', ([value, file]) => {
  const rememberedVariables = { KAFKA_OPTS: '-Djava.security.auth.login.config=old' };
  const { variables } = resolveNodeConfigs({ rememberedVariables, shell: { KAFKA_OPTS: value } });
  expect(variables).toEqual([
    { name: 'KAFKA_OPTS', value: `-Djava.security.auth.login.config=${file}`, isRemembered: file === 'old' },
  ]);
});

test.for([
  ['rememberedVariables', 'log.retention.ms', '-1', 'overrides', '1', false, true],
  ['rememberedVariables', 'log.retention.ms', '-1', 'overrides', '1', true, true],
  ['rememberedVariables', 'log.retention.ms', '-1', 'shell', '1', false, true],
  ['shell', 'log.retention.ms', '3600001', 'overrides', '1', false, true],
  ['shell', 'log.retention.minutes', '61', 'overrides', '1', false, true],
  ['shell', 'log.retention.minutes', '60', 'overrides', '1', false, false],
  ['shell', 'log.retention.ms', '3600001', 'overrides', '-1', false, false],
  ['shell', 'log.retention.hours', '-1', 'overrides', '1', false, false],
  ['shell', 'log.retention.ms', '-1', 'overrides', '1', true, false],
] as const)(
  '%s with %s=%s, and %s with %s hours (compose file: %s): the variable stays: %s',
  ([earlier, name, value, later, hours, hasComposeFile, stays]) => {
    const sources = { ...setting(earlier, name, value), ...setting(later, 'log.retention.hours', hours) };
    const configs = resolveNodeConfigs({ ...sources, hasComposeFile });
    expect(propertyValues(configs).get(name) === value).toBe(stays);
    expect([configs.outlasted.length, configs.overruled.length]).toEqual(stays ? [1, 0] : [0, 1]);
  },
);
