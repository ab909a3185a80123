/**
 * Goal: foreign clients write and read over every combination of protocol and mechanism. With wrong credentials, or as a user
 * without permissions, each of them gets the fitting error and writes nothing.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Partitioners, type SASLOptions } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OAUTH_BEARER_MODULE } from '../../../../src/common/security/sasl/jaas.ts';
import { MECHANISMS } from '../../../../src/common/security/sasl/mechanism.ts';
import { unsecuredToken } from '../../../../src/common/security/sasl/unsecured-tokens.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { linesOf, runJava } from '../../../support/java.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import {
  AUTHORIZER,
  addScram,
  jaasConfig,
  type Properties,
  passwordOf,
  storeProperties,
  writeCertificates,
  writeProperties,
} from './secured/harness.ts';

const python = process.env['OTTLA_PYTHON'] ?? join(repository, 'node_modules/.cache/ottla-python/bin/python');
const directory = createTempDir();
const file = (name: string): string => join(directory, name);
const addresses = { SSL: '', SASL_PLAINTEXT: '', SASL_SSL: '' };
const SCOPE = 'kafka';

const OK = /^ok$/;
/** kafkajs does not read the rejection of its bearer token, and gets an error for its next request. */
const AUTHENTICATION_FAILED =
  /SASL_AUTHENTICATION_FAILED|authentication ?(?:failed|error|Exception)|current SASL state/i;
const NOT_ALLOWED = /AUTHORIZATION_FAILED|authorization ?(?:failed|Exception)|Not authorized/i;
const UNTRUSTED_BROKER = /certificate|SSL handshake failed/i;
/** With TLS 1.3, a client learns only from the closed connection that its certificate is rejected. */
const DISCONNECTED =
  /certificate|SSL|closed|disconnect|EOF|reset|broken pipe|Timeout|transport failure|brokers are down/i;

interface Attempt {
  readonly name: string;
  readonly protocol: keyof typeof addresses;
  readonly address: string;
  readonly ca?: string;
  readonly keyStore?: string;
  readonly mechanism?: string;
  readonly user: string;
  readonly password: string;
  /** The options of an unsecured bearer token, and that token. */
  readonly scope: string;
  readonly token: string;
  readonly expected: RegExp;
}

function attemptsOf(client: string): Attempt[] {
  const attempt = (
    protocol: Attempt['protocol'],
    what: string,
    expected: RegExp,
    fields: Partial<Attempt> = {},
  ): Attempt => {
    const { user = 'alice', scope = SCOPE, mechanism = 'certificate' } = fields;
    const claims = new Map([
      ['unsecuredLoginStringClaim_sub', user],
      ['unsecuredLoginStringClaim_scope', scope],
    ]);
    return {
      name: `${client} ${protocol} ${mechanism} ${what}`,
      protocol,
      address: addresses[protocol],
      ...(protocol === 'SASL_PLAINTEXT' ? {} : { ca: file('ca.pem') }),
      user,
      password: passwordOf(user),
      scope,
      token: unsecuredToken(claims, Date.now()),
      expected,
      ...fields,
    };
  };
  const logins = (['SASL_PLAINTEXT', 'SASL_SSL'] as const).flatMap((protocol) =>
    MECHANISMS.flatMap((mechanism) => [
      attempt(protocol, 'good', OK, { mechanism }),
      attempt(protocol, 'wrong', AUTHENTICATION_FAILED, { mechanism, password: 'wrong', scope: 'other' }),
    ]),
  );
  return [
    ...logins,
    attempt('SASL_SSL', 'powerless', NOT_ALLOWED, { mechanism: 'PLAIN', user: 'bob' }),
    attempt('SASL_SSL', 'distrusting', UNTRUSTED_BROKER, { mechanism: 'PLAIN', ca: file('other-ca.pem') }),
    attempt('SSL', 'good', OK, { keyStore: file('alice.pem') }),
    attempt('SSL', 'powerless', NOT_ALLOWED, { keyStore: file('bob.pem') }),
    attempt('SSL', 'forged', DISCONNECTED, { keyStore: file('stranger.pem') }),
    attempt('SSL', 'missing', DISCONNECTED),
  ];
}

function javaProperties({
  name,
  address,
  protocol,
  ca,
  keyStore,
  mechanism,
  user,
  password,
  scope,
  expected,
}: Attempt): Properties {
  const claims = `unsecuredLoginStringClaim_sub="${user}" unsecuredLoginStringClaim_scope="${scope}"`;
  return {
    'client.id': name,
    'bootstrap.servers': address,
    'security.protocol': protocol,
    'max.block.ms': expected === DISCONNECTED ? '1000' : '30000',
    ...(ca && storeProperties(ca, keyStore)),
    ...(mechanism && {
      'sasl.mechanism': mechanism,
      'sasl.jaas.config':
        mechanism === 'OAUTHBEARER'
          ? `${OAUTH_BEARER_MODULE} required ${claims};`
          : jaasConfig(mechanism, user, password),
    }),
  };
}

function librdkafkaProperties({
  name,
  address,
  protocol,
  ca,
  keyStore,
  mechanism,
  user,
  password,
  scope,
}: Attempt): Properties {
  const login =
    mechanism === 'OAUTHBEARER'
      ? {
          'enable.sasl.oauthbearer.unsecure.jwt': 'true',
          'sasl.oauthbearer.config': `principal=${user} scope=${scope}`,
        }
      : { 'sasl.username': user, 'sasl.password': password };
  return {
    'client.id': name,
    'bootstrap.servers': address,
    'security.protocol': protocol,
    'fetch.wait.max.ms': '10',
    ...(ca && { 'ssl.ca.location': ca }),
    ...(keyStore && { 'ssl.key.location': keyStore, 'ssl.certificate.location': keyStore }),
    ...(mechanism && { 'sasl.mechanism': mechanism, ...login }),
  };
}

async function useKcat(attempt: Attempt): Promise<string> {
  const config = ['-F', writeProperties(file('kcat.conf'), librdkafkaProperties(attempt)), '-t', 'orders'];
  const { code, stderr } = await run('kcat', ['-P', ...config], { input: attempt.name });
  if (code !== 0) return stderr;
  const { stdout } = await run('kcat', ['-C', ...config, '-o', '-1', '-c', '1']);
  return stdout.trim() === attempt.name ? 'ok' : `read ${stdout}`;
}

async function useKafkaJs({ name, address, ca, keyStore, mechanism, user, password, token }: Attempt): Promise<string> {
  const own = keyStore === undefined ? undefined : readFileSync(keyStore);
  const oauthBearerProvider = () => Promise.resolve({ value: token });
  const sasl = { mechanism: mechanism?.toLowerCase(), username: user, password, oauthBearerProvider } as SASLOptions;
  const kafka = createKafka(address, {
    retry: { retries: 0 },
    ssl: ca === undefined ? false : { ca: readFileSync(ca), key: own, cert: own },
    ...(mechanism === undefined ? {} : { sasl }),
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 10, retry: { retries: 5 } });
  try {
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: name }] });
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    return await new Promise((resolve, reject) => {
      const eachMessage = async ({ message }: { message: { value: Buffer | null } }): Promise<void> => {
        if (String(message.value) === name) resolve('ok');
      };
      consumer.run({ eachMessage }).catch(reject);
    });
  } catch (error) {
    return String(error);
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}

async function oneByOne(attempts: readonly Attempt[], use: (attempt: Attempt) => Promise<string>): Promise<string[]> {
  const outcomes: string[] = [];
  for (const attempt of attempts) outcomes.push(await use(attempt));
  return outcomes;
}

let broker: BackgroundProcess;

function expectOutcomes(attempts: readonly Attempt[], outcomes: readonly string[]): void {
  for (const [i, { name, expected }] of attempts.entries()) expect.soft(outcomes[i], name).toMatch(expected);
  const log = readFileSync(file('data/orders-0/00000000000000000000.log'), 'latin1');
  const written = attempts.filter(({ name }) => log.includes(name));
  expect(written.map(({ name }) => name)).toEqual(
    attempts.flatMap(({ name, expected }) => (expected === OK ? name : [])),
  );
}

describe('clients of a secured broker', () => {
  beforeAll(async () => {
    writeCertificates(directory);
    for (const protocol of ['SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const)
      addresses[protocol] = `localhost:${await freePort()}`;
    const controller = `localhost:${await freePort()}`;
    const logins = ['sasl_plaintext', 'sasl_ssl'].flatMap((listener) =>
      MECHANISMS.map((mechanism) => [
        `listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`,
        mechanism === 'OAUTHBEARER'
          ? `${OAUTH_BEARER_MODULE} required unsecuredLoginStringClaim_sub="node" unsecuredValidatorRequiredScope="${SCOPE}";`
          : jaasConfig(mechanism, 'node', undefined, mechanism === 'PLAIN' ? ['alice', 'bob'] : []),
      ]),
    );
    const properties = writeProperties(file('server.properties'), {
      'process.roles': 'broker,controller',
      'node.id': '1',
      listeners: Object.entries({ ...addresses, CONTROLLER: controller })
        .map((entry) => entry.join('://'))
        .join(','),
      'listener.security.protocol.map': 'SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:SSL',
      'inter.broker.listener.name': 'SSL',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': controller,
      'log.dirs': file('data'),
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '1',
      'group.initial.rebalance.delay.ms': '0',
      ...storeProperties(file('ca.pem'), file('node.pem')),
      'listener.name.ssl.ssl.client.auth': 'required',
      'listener.name.controller.ssl.client.auth': 'required',
      'ssl.principal.mapping.rules': 'RULE:^CN=([a-z]+),O=Shop$/$1/',
      'sasl.enabled.mechanisms': MECHANISMS.join(','),
      ...Object.fromEntries(logins),
      'connection.failed.authentication.delay.ms': '0',
      'authorizer.class.name': AUTHORIZER,
      'super.users': 'User:node',
    });
    const users = addScram(['SCRAM-SHA-256', 'SCRAM-SHA-512'], ['alice', 'bob']);
    const format = await ottla('kafka-storage', [
      'format',
      '--standalone',
      '-t',
      'AAAAAAAAAAAAAAAAAAABAA',
      '-c',
      properties,
      ...users,
    ]);
    expect(format.stderr).toBe('');
    broker = new BackgroundProcess(process.execPath, [
      join(repository, 'bin/ottla'),
      'serve',
      '--output',
      'json',
      '--config',
      properties,
    ]);
    await broker.untilPrinted(/"event":"ready"/, 60_000);
    const admin = { 'security.protocol': 'SSL', ...storeProperties(file('ca.pem'), file('node.pem')) };
    const asAdmin = [
      '--bootstrap-server',
      addresses.SSL,
      '--command-config',
      writeProperties(file('admin.properties'), admin),
    ];
    expect((await ottla('kafka-topics', [...asAdmin, '--create', '--topic', 'orders'])).code).toBe(0);
    const grant = [
      '--add',
      '--allow-principal',
      'User:alice',
      '--producer',
      '--consumer',
      '--topic',
      'orders',
      '--group',
      '*',
    ];
    expect((await ottla('kafka-acls', [...asAdmin, ...grant])).code).toBe(0);
  }, 120_000);
  afterAll(async () => {
    await broker.stop();
    removeTempDir(directory);
  });

  test.skipIf(isMissing(apacheKafka, 'java'))(
    "Apache Kafka's client and kafka-topics connect only with valid credentials",
    async () => {
      const attempts = attemptsOf('java');
      const files = attempts.map((attempt, i) => writeProperties(file(`${i}.properties`), javaProperties(attempt)));
      expectOutcomes(
        attempts,
        await runJava(join(repository, 'test/e2e/interop/clients/secured/Logins.java'), ...files),
      );
    },
    120_000,
  );

  test.skipIf(isMissing('kcat'))(
    'kcat connects only with valid credentials',
    async () => {
      const attempts = attemptsOf('kcat');
      expectOutcomes(attempts, await oneByOne(attempts, useKcat));
    },
    120_000,
  );

  test('kafkajs connects only with valid credentials', async () => {
    const attempts = attemptsOf('kafkajs');
    expectOutcomes(attempts, await oneByOne(attempts, useKafkaJs));
  }, 120_000);

  test.skipIf(isMissing(python))(
    'confluent-kafka connects only with valid credentials',
    async () => {
      const attempts = attemptsOf('python');
      const args = [
        join(repository, 'test/e2e/interop/clients/secured/sasl_clients.py'),
        JSON.stringify(attempts.map(librdkafkaProperties)),
      ];
      expectOutcomes(attempts, await linesOf(python, args));
    },
    120_000,
  );

  test.skipIf(isMissing('go'))(
    'franz-go connects only with valid credentials',
    async () => {
      const attempts = attemptsOf('go');
      const args = ['run', '-C', 'test/e2e/interop/clients/franz-go', './sasl', JSON.stringify(attempts)];
      const { stdout, stderr } = await run('go', args, { timeoutMs: 290_000 });
      expect(stdout, stderr).not.toBe('');
      expectOutcomes(attempts, stdout.trim().split('\n'));
    },
    300_000,
  );

  test('the log of the broker has no password', () => {
    expect(broker.stdout + broker.stderr).toContain('wrong password');
    expect(broker.stdout + broker.stderr).not.toContain('-secret');
  });
});
