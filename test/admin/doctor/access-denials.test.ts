/** Goal: the doctor and the log have every real authorization failure, also by HTTP, and none for the extras of ottla's own tools. */
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { listConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import type { Diagnosis, LiveStatus, ServerInfoJson, TopicDetail } from '../../../src/services/web-ui/api.ts';
import { EventReader } from '../../services/web-ui/event-reader.ts';
import { pageServers } from '../../services/web-ui/web-ui-server.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { allow, clientOf, http, SECURED, saslSettingsOf, settingsFile } from '../../support/secured-http.ts';

const servePage = pageServers();
let directory: string;
let broker: Broker;
let admin: KafkaClient;
let warnings: string[];

beforeEach(async () => {
  directory = createTempDir();
  warnings = [];
  const logger = { ...silentLogger, warn: (line: string) => void warnings.push(line) };
  broker = await startBroker({ page: true, keepAlive: true, config: SECURED, topics: ['orders'], logger });
  admin = await clientOf(broker.bootstrapServers, saslSettingsOf('admin'));
  await allow(admin, 'bob', 'WRITE', 'TOPIC', 'orders');
  // Only the warnings after the start count.
  warnings = [];
});
afterEach(async () => {
  admin.close();
  await broker.close();
  removeTempDir(directory);
});

const ask = (path: string, options = {}) => http(`https://${broker.bootstrapServers}${path}`, options);

async function findings(): Promise<Diagnosis['findings']> {
  return JSON.parse((await ask('/_/doctor?now', { user: 'admin' })).text).findings;
}

function run(line: string, settings: Record<string, string>, terminal = true) {
  const args = ['--command-config', settingsFile(directory, settings)];
  return ottla(line, { address: broker.bootstrapServers, args, stdin: 'one\n', terminal });
}

test('authorization failures over HTTP are problems, but the first request of a browser is not', async () => {
  await ask('/');
  await ask('/metrics', { headers: { Accept: 'text/html' } });
  await ask('/', { user: 'bob' });
  expect([await findings(), warnings]).toEqual([[], []]);

  await ask('/subjects');
  await ask('/', { user: 'bob:swordfish' });
  await ask('/metrics', { user: 'bob' });
  expect((await ask('/subjects', { user: 'bob' })).text).toMatch(/add --operation Write.* --operation Read /);
  await ask('/subjects/a/versions', { user: 'bob', method: 'POST', json: { schema: '"int"' } });
  expect((await findings()).map(({ rule, command }) => command?.split('User:bob ')[1] ?? rule)).toEqual([
    'missing-login',
    'wrong-password',
    '--operation Describe --cluster',
    '--operation Read --topic _schemas',
    '--operation Write --topic _schemas',
  ]);
  expect(warnings).toHaveLength(5);
  expect(warnings.join()).not.toContain('swordfish');
});

test('tools that succeed cause no authorization failure and give no advice', async () => {
  expect((await run('produce orders', saslSettingsOf('bob'), false)).code).toBe(0);
  expect(await run('topics', saslSettingsOf('bob'))).toMatchObject({ code: 0, stderr: '' });
  expect((await run('doctor', saslSettingsOf('bob'))).code).toBe(0);
  expect([await findings(), warnings]).toEqual([[], []]);

  expect((await run('kafka-topics --describe --topic orders', saslSettingsOf('bob'))).code).toBe(1);
  expect(await findings()).toMatchObject([{ command: expect.stringMatching(/DescribeConfigs --topic orders$/) }]);
});

test('ottla ui says what its user may not read, and causes no authorization failure', async () => {
  await run('produce orders', saslSettingsOf('bob'), false);
  const url = await servePage(broker.bootstrapServers, saslSettingsOf('bob'));
  const first = async <T>(path: string, event: string): Promise<T> => {
    const stream = await EventReader.open(`${url}/_/${path}/live`);
    return stream.next<T>(event).finally(() => stream.close());
  };
  const hello: ServerInfoJson = JSON.parse((await http(`${url}/_/hello`)).text);
  expect(hello.isLimited).toBe(true);
  expect(await first<LiveStatus>('records', 'status')).toMatchObject({ recordCount: 0, unreadableTopics: ['orders'] });
  expect(await first<TopicDetail>('topics/orders', 'topic')).toMatchObject({ recordCount: 1, configs: [] });
  for (const screen of ['topics', 'groups', 'cluster']) await first(screen, screen);
  expect((await http(`${url}/_/doctor`)).text).toContain('not-examined');
  expect([await findings(), warnings]).toEqual([[], []]);
});

test.each([
  [saslSettingsOf('bob', 'SASL_SSL', 'swordfish'), 'Invalid username or password'],
  [{}, 'speaks TLS'],
])('ottla ui does not start with settings that the broker rejects (%#)', async (settings, reason) => {
  const { code, stdout, stderr } = await run('ui --port 0', settings, false);
  expect([code, stdout, stderr]).toEqual([1, '', expect.stringContaining(reason)]);
});

test.each(['producer', 'consumer', 'admin'])(
  'the advice for client %s follows its requests, not its id',
  async (id) => {
    const client = await clientOf(broker.bootstrapServers, { ...saslSettingsOf('eve'), 'client.id': id });
    onTestFinished(() => client.close());
    await client.fetchMetadata(['orders'], Date.now() + 60_000);
    const grants = async () => (await findings()).map(({ command }) => command?.split('--operation ')[1]);
    expect(await grants()).toEqual(['Write --topic orders']);
    await listConsumerGroupOffsets(client, new Map([['billing', undefined]]));
    expect(await grants()).toEqual(['Read --topic orders', 'Read --group billing']);
  },
);
