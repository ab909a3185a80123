/** Goal: a list whose commas PowerShell has turned into blanks works, or gets a warning. So does a name that can never match. */
import { expect, test } from 'vitest';
import type { CommandContext } from '../../src/cli/framework/context.ts';
import { collectPairs } from '../../src/cli/framework/options/values.ts';
import { restoreListCommas } from '../../src/cli/kafka/parsers/list-options.ts';
import { splitConfigs } from '../../src/cli/ottla/topics/configs.ts';
import { splitRegistryUrls } from '../../src/cli/serde/registry-access.ts';
import { normalizeConfigs, parseTopicSpec } from '../../src/common/configs/topic-spec.ts';
import { ottlaWith } from '../support/ottla.ts';
import { SecuredBroker } from '../support/secured-broker.ts';
import { sharedSetup } from '../support/shared-setup.ts';

let broker: SecuredBroker;
const ottla = ottlaWith(() => ({ address: broker.address('PLAINTEXT'), env: { OTTLA_PASSWORD: 'secret' } }));
const viaShim = (line: string) => ottla(line.split(' ').map((word) => word.replaceAll(',', ' ')));

sharedSetup(async () => {
  broker = await SecuredBroker.start();
  await ottla('topics create a b -p 3');
  await ottla('produce a -p 2', { stdin: 'x\n' });
  await ottla('consume a -g g -n 1');
  return () => broker.close();
});

test.each([
  'consume a -p 0,2 -e',
  'groups reset g --to earliest --dry-run -t a,b',
  'groups reset g --to earliest --dry-run -t a:0,2',
  'groups reset g --to earliest --dry-run -t a -p 0,2',
  'topics alter b -c cleanup.policy=compact,delete,flush.ms=5 --json',
  'topics alter b --delete-config cleanup.policy,flush.ms --json',
  'kafka-configs --alter --topic b --add-config flush.ms=5,cleanup.policy=[compact,delete],segment.ms=9 --output json',
  'kafka-configs --alter --user u --add-config producer_byte_rate=5,consumer_byte_rate=6 --output json',
  'kafka-configs --alter --user u --add-config SCRAM-SHA-256=[iterations=5000,password=x]',
  'kafka-consumer-groups --list --state stable,empty --type classic,consumer',
  'kafka-consumer-groups --reset-offsets --group g --to-earliest --dry-run --topic a:0,2',
  'kafka-get-offsets --topic a --partitions 0,2',
  'kafka-get-offsets --topic-partitions a:0,b:1-',
  'kafka-log-dirs --describe --topic-list a --broker-list 1,1',
])('%s means the same with blanks', async (line) => {
  expect(await viaShim(line)).toMatchObject({
    code: 0,
    stdout: (await ottla(line)).stdout,
    stderr: expect.not.stringContaining('PowerShell'),
  });
});

test('kafka-topics takes an assignment and a config with blanks', async () => {
  await viaShim('kafka-topics --create --topic c --replica-assignment 1,1 --config cleanup.policy=compact,delete');
  expect((await ottla('kafka-topics --describe --topic c')).stdout).toMatch(/PartitionCount: 2.*=compact,delete/);
});

test.each([
  ['kafka-configs --alter --topic b --delete-config flush.ms,segment.ms --output json', '"flush.ms segment.ms"'],
  ['kafka-configs --alter --broker 1 --add-config plugin.names=[a,b] --output json', '"a b"'],
  ['kafka-log-dirs --describe --topic-list a,b', '"partitions":[]'],
])('Kafka accepts %s with blanks, so it only gets a warning', async (line, output) => {
  expect(await viaShim(line)).toEqual({
    code: 0,
    stdout: expect.stringContaining(output),
    stderr: expect.stringContaining('in quotes'),
  });
});

test('start options and registry URLs get their commas back, and paths and secrets keep their blanks', () => {
  const { configs } = parseTopicSpec('t:1:1:cleanup.policy=compact delete retention.ms=1 hour');
  expect(normalizeConfigs(configs, () => {})).toEqual({
    'cleanup.policy': 'compact,delete',
    'retention.ms': '3600000',
  });
  expect(collectPairs('listeners=A://:1 B://[::1]:2')).toEqual({ listeners: 'A://:1,B://[::1]:2' });
  expect(collectPairs('log.dirs=/my logs')).toEqual({ 'log.dirs': '/my logs' });
  expect(splitRegistryUrls('http://a http://b')).toEqual(['http://a', 'http://b']);
  for (const name of ['ssl.key.password', 'listener.name.a.plain.sasl.jaas.config', 'plugin.rule'])
    expect([...splitConfigs([`${name}=a b.c=d,e.f=g`]).rawConfigs]).toEqual([[name, 'a b.c=d,e.f=g']]);
});

test('an ACL whose topic has a blank can be deleted by that name', async () => {
  await viaShim('kafka-acls --add --deny-principal User:eve --operation Read --topic c,d --topic c --topic d');
  const deleted = async () => JSON.parse((await viaShim('acls delete -t c,d --yes --json')).stdout);
  expect(await deleted()).toMatchObject([{ resourceName: 'c d' }]);
  expect(await deleted()).toMatchObject([{ resourceName: 'c' }, { resourceName: 'd' }]);
});

test.each([
  ['--deny-principal', 'User:ann,User:bob', /is one principal/],
  ['--deny-principal', 'ann bob', /is one principal/],
  ['--deny-principal', 'CN=ann O=shop', /never matches a certificate.*quotes/],
  ['--deny-principal', 'app-*', /no wildcard/],
  ['--deny-principal', 'CN=Ann Lee,O=shop', /^$/],
  ['--deny-principal', '*', /^$/],
  ['--deny-host', '192.0.2.1 192.0.2.2', /repeat the option/],
  ['--group', 'g,h', /is one name/],
  ['--topic', 'a/b', /never matches/],
])('acls create %s %s keeps the name, and warns %s', async (option, name, warning) => {
  const result = await ottla('acls create --deny-principal x --operation read -t z --json', { args: [option, name] });
  expect(result).toEqual({
    code: 0,
    stdout: expect.stringContaining(`${name}"`),
    stderr: expect.stringMatching(warning),
  });
});

test.each([
  ['users create zoë', 'can never authenticate'],
  ['kafka-configs --alter --user zoé --add-config SCRAM-SHA-256=[password=x]', 'can never authenticate'],
  ['users create ann,bob', 'is one user'],
  ['topics delete a,b --if-exists', 'is one name'],
  ['groups delete g,h --if-exists', 'is one name'],
  ['users delete ann,eve --if-exists', 'is one name'],
])('%s warns', async (line, warning) => {
  expect(await ottla(line, { terminal: { stderr: true } })).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(warning),
  });
});

/** The value that one of Kafka's tools gets for an option, and the number of warnings. */
function received(tool: string, name: string, value: string) {
  const io = { stderr: { write() {} }, warnings: { printed: new Set() } } as unknown as CommandContext;
  return [restoreListCommas(tool, [{ name, value }], io)[0]?.value, io.warnings.printed.size];
}

test.each([
  'kafka-client-metrics match a=1,b=2 warns',
  'kafka-client-metrics metrics a,b warns',
  'kafka-configs add-config flush.ms=1,segment.ms=2 works',
  'kafka-configs add-config SCRAM-SHA-256=[iterations=8192,password=a],SCRAM-SHA-512=[iterations=8192,password=b] works',
  'kafka-configs delete-config a,b warns',
  'kafka-console-consumer include a,b warns',
  'kafka-console-consumer command-property partition.assignment.strategy=a,b warns',
  'kafka-consumer-groups topic a:0,1 works',
  'kafka-consumer-groups topic a,b warns',
  'kafka-consumer-groups state stable,empty works',
  'kafka-consumer-groups type classic,consumer works',
  'kafka-dump-log files 0.log,0.index warns',
  'kafka-get-offsets topic a,b warns',
  'kafka-get-offsets partitions 0,1 works',
  'kafka-get-offsets topic-partitions a:0,b works',
  'kafka-get-offsets topic-partitions a,b:0 warns',
  'kafka-log-dirs broker-list 1,2 works',
  'kafka-log-dirs topic-list a,b warns',
  'kafka-reassign-partitions broker-list 1,2 works',
  'kafka-replica-verification topics-include a,b warns',
  'kafka-share-groups topic a:0,1 works',
  'kafka-share-groups state stable,empty works',
  'kafka-streams-application-reset input-topics a,b warns',
  'kafka-streams-application-reset intermediate-topics a,b warns',
  'kafka-streams-application-reset internal-topics a,b warns',
  'kafka-streams-groups input-topic a:0,1 works',
  'kafka-streams-groups state stable,empty works',
  'kafka-topics topic a,b warns',
  'kafka-topics replica-assignment 1:2,2:1 works',
  'kafka-topics config cleanup.policy=compact,delete works',
])('a list with blanks works or warns: %s', async (row) => {
  const [tool = '', name = '', value = '', effect] = row.split(' ');
  const withBlanks = value.replaceAll(',', ' ');
  expect(received(tool, name, value)).toEqual([value, 0]);
  expect(received(tool, name, withBlanks)).toEqual(effect === 'works' ? [value, 0] : [withBlanks, 1]);
  const { stdout, stderr } = await ottla([tool, '--help'], { address: undefined });
  expect(stdout + stderr).toContain(`--${name} `);
});
