/** Goal: a start names its variables and how to drop them, and prints no secret. */
import { expect, test } from 'vitest';
import { resolveNodeConfigs } from '../../src/common/configs/node-configs.ts';
import { brokerConfigs } from '../../src/instances/options/broker-configs.ts';
import { variableNotices } from '../../src/instances/options/variable-notices.ts';

const noticeTexts = (...args: Parameters<typeof variableNotices>): string[] => variableNotices(...args).map(String);

const configs = resolveNodeConfigs({
  rememberedVariables: { KAFKA_LOG_RETENTION_MS: '1000', KAFKA_NUM_PARTITIONS: '2' },
  shell: { KAFKA_DELETE_TOPIC_ENABLE: 'false', KAFKA_BROKER_RACK: 'a', KAFKA_LOG_ROLL_MS: '5' },
  overrides: ['num.partitions', 'log.roll.hours'].map((name) => ({ name, value: '3', origin: '--override' })),
});
const OVERRULED_IN_SHELL =
  'KAFKA_LOG_ROLL_MS=5 is overruled, because log.roll.hours comes from --override. To drop the variable: unset KAFKA_LOG_ROLL_MS';

test('a start names the remembered, the new and the overruled variables', () => {
  expect(noticeTexts(configs, 'shop')).toEqual([
    'shop remembers from an earlier start: KAFKA_LOG_RETENTION_MS=1000. To drop it: ottla restart shop --unset KAFKA_LOG_RETENTION_MS',
    'shop remembers from this shell, for later starts: KAFKA_DELETE_TOPIC_ENABLE=false, KAFKA_BROKER_RACK. To drop them: unset KAFKA_DELETE_TOPIC_ENABLE KAFKA_BROKER_RACK && ottla restart shop --unset KAFKA_DELETE_TOPIC_ENABLE --unset KAFKA_BROKER_RACK',
    'KAFKA_NUM_PARTITIONS=2 of the last start is overruled, because num.partitions comes from --override. It is dropped',
    OVERRULED_IN_SHELL,
  ]);
});

test('the start of one node of a cluster does not claim to store or drop a variable', () => {
  const text = noticeTexts(configs, 'lab', false).join('\n');
  expect(text).toContain('until their next start: KAFKA_DELETE_TOPIC_ENABLE');
  expect(text).toContain('unset KAFKA_DELETE_TOPIC_ENABLE KAFKA_BROKER_RACK && ottla restart lab\n');
  expect(text).not.toMatch(/later starts|is dropped/);
});

test('a node without an instance names only the overruled variables', () => {
  expect(noticeTexts({ ...configs, overruled: configs.overruled.slice(1) }, undefined)).toEqual([OVERRULED_IN_SHELL]);
});

test.for([
  ['KAFKA_SSL_KEY_PASSWORD', '123456'],
  ['KAFKA_DELEGATION_TOKEN_SECRET_KEY', '123456'],
  ['KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL', 'https://localhost/keys?token=123456'],
  ['KAFKA_OPTS', '-Djava.security.auth.login.config=jaas.conf -Dpin=123456'],
] as const)('the value of %s is not shown', ([name, value]) => {
  const [notice] = noticeTexts(resolveNodeConfigs({ shell: { [name]: value } }), 'shop');
  expect(notice).toContain(name);
  expect(notice).not.toContain('123456');
});

test.for([
  [{ KAFKA_LOG_DIRS: 'a' }, { dataDir: 'b' }, /KAFKA_LOG_DIRS is overruled.* from --data-dir/],
  [{ KAFKA_LOG_DIR: 'a' }, { ephemeral: true }, /KAFKA_LOG_DIR is overruled.* from --ephemeral/],
  [{ KAFKA_LISTENERS: 'PLAINTEXT://:1' }, { port: 2 }, /KAFKA_LISTENERS is overruled.* from --port/],
  [{ KAFKA_LISTENERS: 'SSL://:1' }, { port: 2 }, /^shop remembers .*KAFKA_LISTENERS/],
] as const)('%j with the options %j gets one notice', ([shell, options, expected]) => {
  const resolved = brokerConfigs(options, { env: { ...shell, XDG_DATA_HOME: '/d', LOCALAPPDATA: '/d' }, cwd: '/' });
  expect(noticeTexts(resolved, 'shop')).toEqual([expect.stringMatching(expected)]);
});

test('no hint drops the variable that locates the data', () => {
  const rememberedVariables = { KAFKA_LOG_DIRS: 'a', KAFKA_BROKER_RACK: 'b' };
  expect(
    noticeTexts(resolveNodeConfigs({ rememberedVariables, shell: { KAFKA_METADATA_LOG_DIR: 'c' } }), 'lab'),
  ).toEqual([
    expect.stringMatching(/To drop the rest: ottla restart lab --unset KAFKA_BROKER_RACK$/),
    expect.stringMatching(/KAFKA_METADATA_LOG_DIR \(the place of its data\)$/),
  ]);
});

test('a start names the retention that a variable outlasts', () => {
  const overrides = [{ name: 'log.retention.hours', value: '1', origin: '--override' }];
  expect(noticeTexts(resolveNodeConfigs({ shell: { KAFKA_LOG_RETENTION_MS: '-1' }, overrides }), undefined)).toEqual([
    'log.retention.hours from --override has no effect, because a variable in a smaller unit keeps records longer',
  ]);
});
