/**
 * Goal: every tool can log in, and one that is rejected ends by itself. A script gets the exception of Kafka's clients, a person
 * gets advice that works, and nobody gets a password.
 */

import { describe, expect, test } from 'vitest';
import type { Tool } from '../../../src/cli/framework/tool.ts';
import { OAUTH_BEARER_MODULE } from '../../../src/common/security/sasl/jaas.ts';
import { certified, otherAuthority, serverKey, stores } from '../../server/broker/tls/harness.ts';
import { loadTool } from '../../support/commands.ts';
import { SecuredBroker, saslPlainSettings } from '../../support/secured-broker.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { type CapturedOptions, runCaptured } from '../../support/tool-io.ts';
import { wordsOf } from '../../support/words.ts';

let broker: SecuredBroker;
sharedSetup(async () => {
  const tls = { ...stores(serverKey), 'listener.name.mutual.ssl.client.auth': 'required' };
  const bearer = {
    'listener.name.login.sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    'listener.name.login.oauthbearer.sasl.jaas.config': `${OAUTH_BEARER_MODULE} required unsecuredLoginStringClaim_sub=node unsecuredLoginListClaim_scope=",kafka" unsecuredValidatorRequiredScope=kafka;`,
  };
  broker = await SecuredBroker.start({ ...tls, ...bearer }, ['SSL', 'MUTUAL']);
  await run('kafka-console-producer @ --topic orders', saslPlainSettings('admin'));
  await broker.allow('carol', '--operation Describe --topic orders --group seen');
  await broker.allow('carol', '--operation Read --group joined --group shared');
  await broker.allow('carol', '--operation Write --topic other');
  return () => broker.close();
});

async function toolNamed(name = ''): Promise<Tool> {
  const module = await loadTool(name);
  if (module === undefined) throw new Error(`there is no tool ${name}`);
  return module.tool as Tool;
}

/** Runs a command line with settings from OTTLA_COMMAND_CONFIG. `@` stands for the address. */
async function run(
  line: string,
  settings: Record<string, string>,
  options: CapturedOptions & { listener?: string } = {},
) {
  const [name, ...argv] = wordsOf(line.replace('@', `--bootstrap-server ${broker.address(options.listener)}`));
  const env = { OTTLA_COMMAND_CONFIG: broker.settingsFile(settings) };
  const result = await runCaptured(await toolNamed(name), argv, { stdin: 'one\n', env, ...options });
  return { ...result, text: result.stdout + result.stderr };
}

describe('OTTLA_COMMAND_CONFIG', () => {
  test.each([
    'kafka-topics @ --list',
    'kafka-consumer-groups @ --list',
    'kafka-transactions @ list',
    'kafka-leader-election @ --election-type preferred --all-topic-partitions',
    'kafka-delegation-tokens @ --describe',
    'kafka-console-consumer @ --topic orders --from-beginning --max-messages 1',
    'kafka-producer-perf-test @ --topic perf --num-records 1 --record-size 1 --throughput -1',
    'kafka-verifiable-producer @ --topic perf --max-messages 1',
    'topics @',
    'ready @ --wait 20s',
    'produce @ orders',
  ])('%s authenticates with it', async (line) => {
    const { code, text } = await run(line, saslPlainSettings('admin'));
    expect([code, text]).toEqual([0, expect.not.stringMatching(/Exception|ERROR|login/)]);
  });

  test.each(['kafka-topics @ --list', 'kafka-consumer-groups @ --list', 'kafka-transactions @ list', 'topics @'])(
    '%s takes nothing from it when an option names a file',
    async (line) => {
      const withOption = line.replace('@', `@ --command-config ${broker.settingsFile({})}`);
      const { code, text } = await run(withOption, saslPlainSettings('admin'), { listener: 'PLAINTEXT' });
      expect([code, text]).toEqual([0, expect.not.stringMatching(/Exception|SASL/)]);
    },
  );
});

describe('a connection that is rejected', () => {
  const tls = (more: Record<string, string>) => ({ 'security.protocol': 'SSL', ...more });
  const stranger = certified('CN=stranger', {}, otherAuthority);
  const wrongPassword = saslPlainSettings('alice', 'wrong-secret');

  test.each([
    [
      'no login',
      'LOGIN',
      {},
      'requires authentication (security.protocol=SASL_PLAINTEXT, sasl.mechanism=PLAIN',
      'put that into a file',
    ],
    [
      'a wrong password',
      'LOGIN',
      wrongPassword,
      'SaslAuthenticationException: Authentication failed',
      'check the user and the password',
    ],
    [
      'another mechanism',
      'LOGIN',
      { ...wrongPassword, 'sasl.mechanism': 'SCRAM-SHA-256' },
      'UnsupportedSaslMechanismException',
      'set sasl.mechanism',
    ],
    ['a needless login', 'PLAINTEXT', wrongPassword, 'Sasl', 'does not use authentication'],
    ['no TLS', 'SSL', {}, 'it speaks TLS', 'speaks TLS: put security.protocol=SSL'],
    ['needless TLS', 'PLAINTEXT', tls(stores(undefined)), 'does not use TLS', 'security.protocol=PLAINTEXT'],
    [
      'an untrusted broker',
      'SSL',
      tls({}),
      'SslAuthenticationException: SSL handshake failed',
      'ssl.truststore.location',
    ],
    [
      'no client certificate',
      'MUTUAL',
      tls(stores(undefined)),
      'SslAuthenticationException',
      'wants a client certificate',
    ],
    [
      'an untrusted client',
      'MUTUAL',
      tls(stores(stranger)),
      'it may not trust the certificate of this client',
      'ssl.keystore.location',
    ],
  ])('%s ends a tool with the reason', async (_, listener, settings, forScripts, forPeople) => {
    const script = await run('kafka-topics @ --list', settings, { listener });
    expect([script.code, script.text]).toEqual([1, expect.stringContaining(forScripts)]);
    const person = await run('kafka-topics @ --list', settings, { listener, terminal: true });
    expect(person.stderr.split('\n')[0]).toContain(forPeople);
    expect(script.text + person.text).not.toContain('wrong-secret');
  });

  test.each([
    'kafka-console-producer @ --topic orders',
    'kafka-console-consumer @ --topic orders',
    'kafka-console-consumer @ --topic orders --partition 0',
    'kafka-console-share-consumer @ --topic orders',
    'kafka-consumer-groups @ --describe --group seen',
    'consume @ orders',
    'produce @ orders',
    'ready @ --wait 1h',
  ])('%s does not wait for a broker that rejects it', async (line) => {
    expect((await run(line, {})).text).toContain('requires authentication');
    expect((await run(line, wrongPassword)).text).toContain('Invalid username or password');
  });
});

test.each([
  'kafka-topics @ --describe --topic unseen',
  'kafka-consumer-groups @ --list',
  'kafka-share-groups @ --list',
])('%s says that ACLs may hide what it does not find', async (line) => {
  expect((await run(line, saslPlainSettings('bob'), { terminal: true })).text).toContain('or none that you may see.');
  expect((await run(line, saslPlainSettings('admin'), { terminal: true })).text).not.toContain('may see');
});

test.each([
  ['gives no token', { 'sasl.oauthbearer.token.endpoint.url': 'file:/no/such/token' }, "check the provider's address"],
  ['is rejected', {}, "only the broker's log says why"],
])('authentication whose provider or token %s does not blame a password', async (_, more, advice) => {
  const options = 'unsecuredLoginStringClaim_sub=bob unsecuredLoginListClaim_scope=",other"';
  const login = { 'sasl.mechanism': 'OAUTHBEARER', 'sasl.jaas.config': `${OAUTH_BEARER_MODULE} required ${options};` };
  const settings = { 'security.protocol': 'SASL_PLAINTEXT', ...login, ...more };
  expect((await run('kafka-topics @ --list', settings, { terminal: true })).stderr).toContain(advice);
});

describe('a missing permission', () => {
  const TOPIC = 'TopicAuthorizationException: Not authorized to access topics: [orders]';
  const group = (id: string) => `GroupAuthorizationException: Not authorized to access group: ${id}`;
  const CONSUME = 'kafka-console-consumer @ --topic orders';
  const SHARE = 'kafka-console-share-consumer @ --topic orders';

  test.each([
    ['bob', 'kafka-console-producer @ --topic orders', TOPIC],
    ['carol', 'kafka-console-producer @ --topic orders', TOPIC],
    ['bob', `${CONSUME} --partition 0 --offset 0`, TOPIC],
    ['bob', `${CONSUME} --partition 0`, TOPIC],
    ['carol', `${CONSUME} --group joined`, TOPIC],
    ['carol', `${CONSUME} --group unseen`, group('unseen')],
    ['carol', `${CONSUME} --group seen`, group('seen')],
    ['carol', `${CONSUME} --group seen --command-property group.protocol=consumer`, group('seen')],
    ['carol', `${SHARE} --group seen`, group('seen')],
    ['carol', `${SHARE} --group shared`, TOPIC],
    [
      'bob',
      'kafka-consumer-groups @ --describe --group g',
      "groupId `CoordinatorKey(idValue='g', type=GROUP)` failed due to",
    ],
  ])('%s gets the exception of Kafka from %s', async (user, line, exception) => {
    expect((await run(line, saslPlainSettings(user))).text).toContain(exception);
  });

  test.each([
    ['kafka-topics @ --create --topic made', ['--operation Create --topic made']],
    ['kafka-acls @ --list', ['--operation Describe --cluster']],
    [
      'kafka-configs @ --alter --topic orders --add-config retention.ms=-1',
      ['--operation AlterConfigs --topic orders'],
    ],
    ['kafka-verifiable-producer @ --topic fresh --max-messages 1', ['--producer --topic fresh']],
    [
      'kafka-console-consumer @ --topic orders --group mine --from-beginning --max-messages 1',
      ['--operation Read --topic orders', '--operation Read --group mine'],
    ],
  ])('%s works after the commands that it advises', async (line, expected) => {
    const advised: string[] = [];
    for (;;) {
      const { code, stderr } = await run(line, saslPlainSettings('alice'), { terminal: true });
      const grants = [...stderr.matchAll(/^ {2}ottla acls create .* --allow-principal User:alice (.*)$/gm)];
      if (grants.length === 0 || advised.length > expected.length) {
        expect([code, advised.sort()]).toEqual([0, expected.toSorted()]);
        return;
      }
      for (const [, grant = ''] of grants) {
        advised.push(grant);
        await run(`acls create @ --allow-principal User:alice ${grant}`, saslPlainSettings('admin'));
      }
    }
  });
});

test.each([
  'kafka-configs @ --alter --entity-type users --entity-name x --add-config SCRAM-SHA-256=[password=top-secret]',
  'kafka-configs @ --alter --entity-type users --entity-name x --add-config SCRAM-SHA-256=[pasword=top-secret]',
  'kafka-configs @ --alter --broker 1 --add-config listener.name.ssl.ssl.key.password=top-secret',
  'kafka-producer-perf-test @ --topic t --num-records 1 --record-size 1 --throughput -1 --command-property sasl.jaas.config=password="top-secret"',
])('the error of %s hides the password', async (line) => {
  const { text } = await run(line, saslPlainSettings('bob')).catch((error: Error) => ({ text: error.message }));
  expect(text).toContain('=[hidden]');
  expect(text).not.toContain('top-secret');
});
