/** Goal: a profile keeps an address with its login in a private file, shows no secret, and never leads a command to another Kafka. */
import { appendFileSync, chmodSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { command as profile } from '../../../../src/cli/ottla/profile/command.ts';
import { type Broker, startBroker } from '../../../../src/testing/start-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../support/system.ts';
import { runCaptured } from '../../../support/tool-io.ts';
import { twoBrokers, type Variables } from '../../../support/two-brokers.ts';
import { wordsOf } from '../../../support/words.ts';

const PASSWORD = 's3"cr\\et$&';
const VARIABLE = ['$', '{env:STAGING_PASSWORD}'].join('');
const { addressOf, envWithBrokers, file, run } = twoBrokers();
let guarded: Broker;
let env: Variables;
sharedSetup(async () => {
  guarded = await startBroker({ users: { alice: PASSWORD }, topics: ['guarded'] });
  return () => guarded.close();
});
beforeEach(() => {
  env = envWithBrokers('left');
});

const runLine = (line: string, more: Variables = {}) =>
  run(wordsOf(line.replace('RIGHT', addressOf('right')).replace('GUARDED', guarded.bootstrapServers)), {
    env: { ...env, ...more },
  });
const pathOf = (name: string): string => join(env['XDG_CONFIG_HOME'] ?? '', 'ottla', 'profiles', `${name}.properties`);
const failure = (text: string) => ({ code: 1, reached: [], stderr: expect.stringContaining(text) });
const LOGIN = '-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN';
const jaas = (password: string): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="${password}";`;

test('a narrow terminal gets whole addresses', async () => {
  const [brokers, registry] = [
    'kafka-0.staging.example.com:9092,kafka-1.staging.example.com:9092',
    'https://registry.example.com',
  ];
  await runLine(`profile add staging -b ${brokers} --schema-registry ${registry}`);
  const { stdout } = await runCaptured(profile, ['list'], { env, terminal: true, columns: 80 });
  expect(stdout).toContain(`staging\n  Brokers          ${brokers}\n`);
  expect(stdout).toContain(registry);
});

test('a profile is added, used, listed and removed', async () => {
  expect((await runLine('profile')).stdout).toContain('There are no profiles');
  expect((await runLine('profile add staging -b RIGHT --schema-registry https://registry.example.com')).code).toBe(0);
  expect((await runLine('topics')).reached).toEqual(['left']);
  await runLine('profile use staging');
  expect((await runLine('topics')).reached).toEqual(['right']);
  expect(JSON.parse((await runLine('profile list --output json')).stdout)).toEqual({
    current: 'staging',
    profiles: [
      {
        name: 'staging',
        current: true,
        bootstrapServers: addressOf('right'),
        connectTo: [],
        securityProtocol: 'PLAINTEXT',
        saslMechanism: null,
        schemaRegistryUrl: 'https://registry.example.com',
        readOnly: false,
        file: pathOf('staging'),
        problem: null,
      },
    ],
  });
  await runLine('profile use --none');
  expect((await runLine('topics')).reached).toEqual(['left']);
  await runLine('profile use staging');
  expect((await runLine('profile remove staging')).stdout).toContain('No profile is in use');
  expect((await runLine('topics')).reached).toEqual(['left']);
});

test("the doctor's commands name the profile, and only those in JSON also the address", async () => {
  await using broker = await startBroker({
    seed: { topics: [{ name: 'orders', records: ['a', 'b'] }], groups: [{ id: 'billing', offsets: { orders: 1 } }] },
  });
  await runLine(`profile add staging -b ${broker.bootstrapServers}`);
  expect((await runLine('doctor --profile staging')).stdout).toContain('ottla consume --profile staging orders ');
  expect((await runLine('doctor --profile staging --output json')).stdout).toContain(
    `ottla consume --bootstrap-server ${broker.bootstrapServers} --profile staging orders `,
  );
});

describe('the credential', () => {
  test('of a file is copied, and no output has the password', async () => {
    const kcat = file(
      `metadata.broker.list=${guarded.bootstrapServers}\nsecurity.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=alice\nsasl.password=${PASSWORD}\n`,
    );
    const added = await runLine(
      `profile add staging --command-config ${kcat} --schema-registry https://alice:s3@x@registry.example.com/?token=s3`,
    );
    rmSync(kcat);
    const outputs = [
      added,
      await runLine('profile list'),
      await runLine('profile list --output json'),
      await runLine('doctor --profile staging'),
    ];
    expect(outputs.map(({ code }) => code)).toEqual([0, 0, 0, 0]);
    expect(JSON.stringify(outputs)).not.toMatch(/s3["@\\]|=s3/);
    expect((await runLine('topics --profile staging')).stdout).toContain('guarded');
    if (!IS_WINDOWS)
      expect([pathOf('staging'), dirname(pathOf('staging'))].map((path) => statSync(path).mode & 0o777)).toEqual([
        0o600, 0o700,
      ]);
  });

  test.each([
    ['librdkafka', ['-X', 'sasl.username=alice', '-X', `sasl.password=${VARIABLE}`]],
    ['JAAS', ['-X', `sasl.jaas.config=${jaas(VARIABLE)}`]],
  ])('takes its password from a variable, in the form of %s', async (_, login) => {
    const add = `profile add staging -b ${guarded.bootstrapServers} ${LOGIN}`.split(' ');
    expect(await run([...add, ...login], { env: { ...env, STAGING_PASSWORD: PASSWORD } })).toMatchObject({
      code: 0,
      stderr: '',
    });
    expect(readFileSync(pathOf('staging'), 'utf8')).not.toContain('s3');
    expect((await runLine('topics --profile staging', { STAGING_PASSWORD: PASSWORD })).stdout).toContain('guarded');
    expect(await runLine('topics --profile staging')).toMatchObject(failure('STAGING_PASSWORD'));
  });

  test('of -X wins over that of the file, in another spelling', async () => {
    const java = file(`sasl.jaas.config=${jaas('wrong')}`);
    await runLine(`profile add staging -b GUARDED --command-config ${java} ${LOGIN} -X user=alice -X pass=${PASSWORD}`);
    expect((await runLine('topics --profile staging')).stdout).toContain('guarded');
  });

  test('of the chosen profile does not go to an address that the user names', async () => {
    await runLine(`profile add staging -b GUARDED ${LOGIN} -X user=alice -X pass=wrong`);
    await runLine('profile use staging');
    expect(await runLine('topics -b RIGHT')).toMatchObject({ code: 0, reached: ['right'] });
    expect(await runLine('topics --profile staging -b RIGHT')).toMatchObject(failure('only for its own address'));
  });

  test('keeps the files that it names, from any directory', async () => {
    const authority = file('', 'ca.pem');
    await runLine(
      `profile add staging -b RIGHT -X ssl.truststore.location=${join(basename(dirname(authority)), 'ca.pem')}`,
    );
    expect(readFileSync(pathOf('staging'), 'utf8').replaceAll('\\\\', '\\')).toContain(`=${authority}\n`);
  });
});

test('no setting makes a read-only profile writable', async () => {
  await runLine('profile add live -b RIGHT --read-only');
  for (const line of [
    'topics delete right',
    'topics delete right -X ottla.read.only=',
    'topics --delete --topic right',
  ])
    expect(await runLine(`${line} --profile live`), line).toMatchObject({ code: 1 });
  expect((await runLine('topics --profile live')).stdout).toContain('right');
});

test('the chosen profile holds for its address, however a command names that', async () => {
  await runLine('profile add live -b RIGHT --read-only');
  await runLine('profile use live');
  const own = file(`brokers=${addressOf('right')}`);
  for (const way of ['-b RIGHT', '-X brokers=RIGHT', `--command-config ${own}`])
    for (const line of ['topics delete right', 'kafka-topics --delete --topic right -X client.id=me'])
      expect((await runLine(`${line} ${way}`)).stderr, `${line} ${way}`).toContain('is read-only');
  expect((await runLine('kafka-topics --delete --topic right --bootstrap-server RIGHT')).stderr).toContain(
    'is read-only',
  );
  const { stderr } = await runLine('topics delete right', { OTTLA_COMMAND_CONFIG: own });
  expect(stderr).toContain('is read-only');
  const url = { OTTLA_URL: `http://${addressOf('right')}` };
  expect((await runLine('fault remove --all', url)).stderr).toContain('is read-only');
  const producer = `kafka-verifiable-producer --topic right --max-messages 1 --bootstrap-server ${addressOf('left')}`;
  const java = file(`bootstrap.servers=${addressOf('right')}`);
  expect((await runLine(`${producer} --command-config ${java}`)).stderr).toContain('is read-only');
  const measure = 'kafka-producer-perf-test --topic right --num-records 1 --record-size 1 --throughput -1';
  for (const way of ['--producer-props bootstrap.servers=RIGHT', `--command-config ${own}`])
    expect((await runLine(`${measure} ${way}`)).stderr, way).toContain('is read-only');
  expect((await runLine('topics empty right', { OTTLA_BOOTSTRAP_SERVERS: addressOf('right') })).stderr).toContain(
    'is read-only',
  );
  // A test run names its brokers with this variable.
  expect((await runLine('topics empty left', { OTTLA_BOOTSTRAP_SERVERS: addressOf('left') })).code).toBe(0);

  await runLine(`profile add staging -b GUARDED ${LOGIN} -X user=alice -X pass=${VARIABLE}`);
  const chosen = { OTTLA_PROFILE: 'staging', STAGING_PASSWORD: PASSWORD };
  expect((await runLine('topics -b GUARDED', chosen)).stdout).toContain('guarded');
});

test('a read-only profile stays so when it is replaced, unless that is turned off', async () => {
  await runLine('profile add live -b RIGHT --read-only');
  expect((await runLine('profile add live -b RIGHT --replace')).stdout).toContain('the read-only profile');
  expect((await runLine('profile add live -b RIGHT --replace --no-read-only')).stdout).toContain('Added the profile');
});

test('a misspelt switch on a command gets a warning, and a malformed OTTLA_URL shows no password', async () => {
  expect((await runLine('topics -X ottla.readonly=true')).stderr).toContain('did you mean ottla.read.only?');
  expect(await runLine('fault list', { OTTLA_URL: 'alice:hush@host:1' })).toMatchObject(failure('"[hidden]@host:1"'));
});

test('a password that the shell has emptied gets a warning', async () => {
  expect((await runLine(`profile add staging -b RIGHT ${LOGIN} -X user=alice -X pass=`)).stderr).toContain(
    'pass is empty',
  );
});

describe('a profile that cannot be used leads to no other Kafka', () => {
  beforeEach(async () => {
    await runLine('profile add staging -b RIGHT');
    await runLine('profile use staging');
  });

  test('a misspelt name', async () => {
    expect(await runLine('topics --profile stagin')).toMatchObject(failure('Did you mean staging?'));
    expect(await runLine('topics', { OTTLA_PROFILE: '../staging' })).toMatchObject(failure('in OTTLA_PROFILE'));
  });

  test('a file that is gone', async () => {
    rmSync(pathOf('staging'));
    expect(await runLine('topics')).toMatchObject(failure('ottla profile use --none'));
  });

  test('a misspelt switch', async () => {
    appendFileSync(pathOf('staging'), 'ottla.readonly=true\n');
    expect(await runLine('topics')).toMatchObject(failure('Did you mean ottla.read.only?'));
    expect((await runLine('profile list')).stderr).toContain('ottla.readonly');
  });

  test.skipIf(IS_WINDOWS)('a file that others can change', async () => {
    chmodSync(pathOf('staging'), 0o666);
    expect(await runLine('topics')).toMatchObject(failure('other users can change'));
  });

  test('a name that a local broker has got, too', async () => {
    await runLine('profile add local-right -b RIGHT');
    expect(
      await runLine('topics --profile local-right', isolatedInstancesEnv(envWithBrokers('right')['TMPDIR'] ?? '')),
    ).toMatchObject(failure('is both'));
  });
});

test.each([
  ['add ../up -b RIGHT', 'cannot be the name'],
  ['add local-left -b RIGHT', 'is a local instance'],
  ['add staging', 'Add -b HOST:PORT'],
  ['add staging -X broker=RIGHT', '"broker" is no setting'],
  ['add staging -b nowhere', 'HOST:PORT'],
  ['add staging -b RIGHT --command-config missing.properties', 'does not exist'],
  ['add staging -b RIGHT --schema-registry registry:8081', 'begins with http'],
  ['add staging -b SASL_SSL://alice:hush@RIGHT', 'received "[hidden]@'],
  ['add staging -b RIGHT -X ottla.readonly=true', 'Did you mean ottla.read.only?'],
  ['use', 'the name is missing'],
  ['use nothing', 'unknown profile'],
  ['remove local-left', 'ottla purge'],
])('ottla profile %s is rejected', async (line, text) => {
  expect(await runLine(`profile ${line}`)).toMatchObject(failure(text));
  expect((await runLine('profile list')).stdout).toContain('There are no profiles');
});

test('a tunnel for an existing profile gets a line that keeps its settings', async () => {
  await runLine('profile add pf -b RIGHT --read-only -X client.id=kept');
  const { code, stderr } = await runLine('profile add pf --connect-to kafka-0:9092=localhost:9192');
  expect([code, stderr]).toEqual([1, expect.stringContaining('the profile pf exists')]);
  const [, line = '', path = ''] =
    /ottla (profile add .*--command-config (.+\.properties).*)/.exec(stderr.replace(/['"]/g, '')) ?? [];
  expect(await runLine(line)).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining('read-only') });
  expect(readFileSync(path, 'utf8')).toMatch(/client.id=kept.*ottla.connect.to=kafka-0/s);
});

test('a profile is only replaced on request', async () => {
  await runLine('profile add staging -b RIGHT');
  expect(await runLine('profile add staging -b GUARDED')).toMatchObject(failure('--replace'));
  expect((await runLine('topics --profile staging')).reached).toEqual(['right']);
  expect((await runLine('profile add staging -b GUARDED --replace')).code).toBe(0);
  expect((await runLine('profile list')).stdout).toContain(guarded.bootstrapServers);
});

test('ottla profile use warns of a variable that comes first', async () => {
  await runLine('profile add staging -b RIGHT');
  const { stderr } = await runLine('profile use staging', { OTTLA_BOOTSTRAP_SERVERS: addressOf('left') });
  expect(stderr).toContain('until you unset OTTLA_BOOTSTRAP_SERVERS');
  const exported = { OTTLA_COMMAND_CONFIG: file(`brokers=${addressOf('left')}`) };
  expect((await runLine('profile list', exported)).stderr).toContain('until you unset OTTLA_COMMAND_CONFIG');
  expect((await runLine('topics empty left', exported)).stderr).toContain('ottla profile use has no effect');
});

test('the Tab key offers the names, and the topics of the profile', async () => {
  await runLine('profile add staging -b RIGHT');
  const offered = async (line: string) =>
    (await runLine(`completion candidates ottla ${line}`)).stdout.split('\t\n').filter(Boolean);
  for (const line of ['topics --profile ', '--profile ', 'profile use ', 'configs --profile '])
    expect(await offered(line), line).toEqual(['staging', 'local-left']);
  expect(await offered('profile remove ')).toEqual(['staging']);
  for (const line of ['--profile staging consume ', 'consume --profile staging ', 'consume -X brokers=RIGHT '])
    expect(await offered(line), line).toEqual(['orders', 'right']);
});
