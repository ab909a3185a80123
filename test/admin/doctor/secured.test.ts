/** Goal: the doctor says in plain words why it is not let in, and never calls healthy what its user may not see. */

import { describe, expect, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { createTopics } from '../../../src/client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { DAY_MS } from '../../../src/common/security/certificates/certificates.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import { registerNode } from '../../../src/instances/running-nodes.ts';
import type { Diagnosis } from '../../../src/services/web-ui/api.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import {
  allow,
  certificateOf,
  clientOf,
  keyStore,
  plainUsers,
  SECURED,
  saslSettingsOf,
  settingsFile,
  TRUST_STORE,
} from '../../support/secured-http.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { isolatedInstancesEnv } from '../../support/system.ts';
import { until } from '../../support/wait.ts';

let directory: string;
let broker: Broker;
let admin: KafkaClient;
const ports = { open: 0, login: 0, expired: 0, foreign: 0, mutual: 0 };
const prefixed = (name: string, settings: Record<string, string>) =>
  Object.fromEntries(Object.entries(settings).map(([key, value]) => [`listener.name.${name}.${key}`, value]));

sharedSetup(async () => {
  directory = createTempDir();
  const names = Object.keys(ports) as (keyof typeof ports)[];
  for (const name of names) ports[name] = await freePort();
  const config = {
    ...SECURED,
    listeners: [SECURED.listeners, ...names.map((name) => `${name.toUpperCase()}://localhost:${ports[name]}`)].join(
      ',',
    ),
    'listener.security.protocol.map':
      'CLIENTS:SASL_SSL,OPEN:PLAINTEXT,LOGIN:SASL_PLAINTEXT,EXPIRED:SSL,FOREIGN:SSL,MUTUAL:SSL',
    ...plainUsers('LOGIN'),
    ...prefixed('expired', keyStore(certificateOf('CN=old', { nowMs: Date.now() - 10 * DAY_MS, validDays: 2 }))),
    ...prefixed('foreign', keyStore(certificateOf('CN=other', { hosts: ['kafka.example.com'] }))),
    'listener.name.mutual.ssl.client.auth': 'required',
  };
  broker = await startBroker({ page: true, keepAlive: true, config });
  admin = await clientOf(broker.bootstrapServers, saslSettingsOf('admin'));
  await createTopics(
    admin,
    ['orders', 'salaries'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1 })),
  );
  await alterConsumerGroupOffsets(admin, 'payroll', [{ topic: 'salaries', partition: 0, offset: 0 }]);
  const { nodeId, clusterId, bootstrapServers } = broker;
  registerNode(isolatedInstancesEnv(directory), {
    nodeId,
    clusterId,
    bootstrapServers,
    roles: ['broker'],
    startedAtMs: 0,
  });
  // The first request loads the page, which takes seconds while tests compile it.
  await fetch(`http://localhost:${ports.open}/healthz`);
  return async () => {
    admin.close();
    await broker.close();
    removeTempDir(directory);
  };
});

function run(settings: Record<string, string>, argv: readonly string[] = [], port = broker.port) {
  const connection = ['--bootstrap-server', `localhost:${port}`, '--command-config', settingsFile(directory, settings)];
  return ottla(['doctor', ...connection, ...argv], { env: isolatedInstancesEnv(directory) });
}

async function diagnose(user: string, ...argv: string[]): Promise<Diagnosis & { readonly rules: string[] }> {
  const diagnosis: Diagnosis = JSON.parse((await run(saslSettingsOf(user), ['--output', 'json', ...argv])).stdout);
  return { ...diagnosis, rules: diagnosis.findings.map(({ rule }) => rule) };
}

describe('a doctor that authenticates', () => {
  test('a super user gets the findings of the broker itself, over https with the same credentials', async () => {
    const { code, stdout } = await run(saslSettingsOf('admin'));
    expect(code).toBe(0);
    expect(stdout).toMatch(/All is well\./);
    expect((await diagnose('admin')).checked).toContain('no client lacks a permission');
  });

  test('a user without permissions is told what was not seen', async () => {
    expect((await run(saslSettingsOf('eve'))).stdout).not.toContain('All is well');
    const { rules, checked } = await diagnose('eve');
    expect({ rules, checked }).toEqual({
      rules: ['not-examined', 'clients-not-examined'],
      checked: ['all brokers answer'],
    });
  });

  test('its own denied requests are no problem of the application whose client.id it has', async () => {
    await run({ ...saslSettingsOf('eve'), 'client.id': 'shop-app' }, ['--topic', 'salaries']);
    expect(JSON.stringify((await diagnose('admin')).findings)).not.toContain('shop-app');
  });

  test('a hidden topic or group is not said to be missing', async () => {
    expect((await diagnose('eve', '--topic', 'salaries')).rules[0]).toBe('topic-not-examined');
    expect((await diagnose('eve', '--group', 'payroll')).rules[0]).toBe('group-not-examined');
  });

  test('hidden topics and groups are counted, and the suggested command opens them', async () => {
    await allow(admin, 'bob', 'DESCRIBE', 'CLUSTER', 'kafka-cluster');
    await allow(admin, 'bob', 'DESCRIBE', 'TOPIC', 'orders');
    const { findings, checked } = await diagnose('bob');
    expect(findings[0]?.evidence).toEqual([
      '2 topics (DESCRIBE)',
      '1 group (DESCRIBE)',
      'min.insync.replicas of some topics (DESCRIBE_CONFIGS)',
    ]);
    expect(checked).toContain('disks have space');
    expect(checked).not.toContain('every partition has a leader');
    expect(findings[0]?.command).toContain('--command-config ADMIN.properties --allow-principal User:bob ');
    await runAsAdmin(findings[0]?.command);
    const granted = await diagnose('bob');
    expect(granted.rules).toEqual(['clients-not-examined', 'history-not-examined']);
    expect(granted.findings[0]?.evidence).toEqual(['only the users in super.users may see them']);
  });

  test('a rejected client is named with the command that grants its permission', async () => {
    const client = await clientOf(broker.bootstrapServers, { ...saslSettingsOf('eve'), 'client.id': 'billing' });
    const create = async () =>
      (await createTopics(client, [{ name: 'bills', numPartitions: 1, replicationFactor: 1 }])).get('bills');
    expect(await create()).toMatchObject({ errorName: 'TOPIC_AUTHORIZATION_FAILED' });
    const { findings } = await diagnose('admin');
    expect(findings).toMatchObject([{ rule: 'not-allowed', about: { client: 'billing', topic: 'bills' } }]);
    expect(findings[0]?.command).toMatch(
      / acls create .* --allow-principal User:eve --operation Create --topic bills$/,
    );
    await runAsAdmin(findings[0]?.command);
    await until('eve may create the topic', async () => !((await create()) instanceof Error));
    client.close();
    expect((await diagnose('admin')).rules).not.toContain('not-allowed');
  });

  test.each([
    ['producer', '--topic orders', ['Write --topic orders']],
    [
      'consumer',
      '--topic orders --from-beginning --max-messages 1',
      ['Read --group console-consumer-*', 'Read --topic orders'],
    ],
  ])('a rejected %s works after the suggested commands, and is then no longer listed', async (client, line, grants) => {
    const connection = ['--bootstrap-server', broker.bootstrapServers, '--command-config'];
    const argv = [...connection, settingsFile(directory, saslSettingsOf('eve')), ...line.split(' ')];
    await ottla(
      ['console-producer', ...connection, settingsFile(directory, saslSettingsOf('admin')), '--topic', 'orders'],
      {
        stdin: 'one\n',
      },
    );
    const offered: string[] = [];
    for (let round = 0; round <= grants.length; round++) {
      const { stderr } = await ottla([`console-${client}`, ...argv], { stdin: 'two\n' });
      if (!stderr.includes('Authorization')) break;
      for (const { rule, command } of (await diagnose('admin')).findings) {
        if (rule !== 'not-allowed') continue;
        offered.push(command?.split('--operation ')[1]?.replaceAll(/['"]/g, '') ?? '');
        await runAsAdmin(command);
      }
    }
    expect(offered.sort()).toEqual(grants);
    expect((await diagnose('admin')).rules).not.toContain('not-allowed');
  });

  async function runAsAdmin(command: string | null | undefined): Promise<void> {
    const words = (command ?? '').replaceAll(/['"]/g, '').split(' ');
    const connection = [
      '--bootstrap-server',
      broker.bootstrapServers,
      '--command-config',
      settingsFile(directory, saslSettingsOf('admin')),
    ];
    expect(
      (await ottla(['acls', 'create', ...connection, ...words.slice(words.indexOf('--allow-principal'))])).code,
    ).toBe(0);
  }
});

describe('a doctor that cannot authenticate', () => {
  const SSL = { 'security.protocol': 'SSL', ...TRUST_STORE };
  const cases: readonly (readonly [rule: string, port: keyof typeof ports | 'clients', Record<string, string>])[] = [
    ['tls-port', 'clients', {}],
    ['missing-login', 'clients', SSL],
    ['missing-login', 'login', {}],
    ['wrong-password', 'clients', saslSettingsOf('bob', 'SASL_SSL', 'swordfish')],
    ['wrong-mechanism', 'clients', { ...saslSettingsOf('bob'), 'sasl.mechanism': 'SCRAM-SHA-512' }],
    ['needless-login', 'open', saslSettingsOf('bob', 'SASL_PLAINTEXT')],
    ['needless-tls', 'open', SSL],
    ['certificate-untrusted', 'clients', { 'security.protocol': 'SSL' }],
    ['certificate-expired', 'expired', SSL],
    ['certificate-of-other-host', 'foreign', SSL],
    ['client-certificate', 'mutual', SSL],
  ];

  const patient = { 'request.timeout.ms': '60000', 'default.api.timeout.ms': '60000' };
  test.concurrent.for(cases)('reports %s on the listener %s', async ([rule, name, settings], { expect }) => {
    const { code, stdout } = await run(
      { ...patient, ...settings },
      ['--output', 'json'],
      name === 'clients' ? broker.port : ports[name],
    );
    const report = { findings: [{ rule }], checked: [], error: expect.any(String), code: expect.any(String) };
    expect([code, JSON.parse(stdout)]).toMatchObject([2, report]);
    expect(stdout).not.toMatch(/swordfish|-secret/);
  });
});

test('ottla ui does not lend credentials to other machines', async () => {
  const connection = [
    '--bootstrap-server',
    broker.bootstrapServers,
    '--command-config',
    settingsFile(directory, saslSettingsOf('admin')),
  ];
  const { code, stderr } = await ottla(['ui', ...connection, '--host', '0.0.0.0', '--port', '0']);
  expect(code).not.toBe(0);
  expect(stderr).toContain('everybody who reaches it could use the cluster with your credentials');
});
