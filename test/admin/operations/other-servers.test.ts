/** Goal: the commands follow what a server says about the named resource, where it differs from Apache Kafka. A proxy imitates that. */
import { expect, onTestFinished, test } from 'vitest';
import { ApiKey } from '../../../src/common/protocol/api-keys.ts';
import { DelayingProxy } from '../../support/delaying-proxy.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';
import { sharedSetup } from '../../support/shared-setup.ts';

const env = { OTTLA_PASSWORD: 'secret' };
let broker: SecuredBroker;
sharedSetup(async () => {
  broker = await SecuredBroker.start();
  return () => broker.close();
});
const direct = ottlaWith(() => ({ address: broker.address('PLAINTEXT'), env }));

/** Runs commands with `--json` through a proxy, which edits the responses of one API as Latin-1 text. */
async function imitate(api: keyof typeof ApiKey, edit: (response: string, request: Buffer) => string) {
  const proxy = await DelayingProxy.start(broker.address('PLAINTEXT'), {
    rewrite: (response, request) =>
      request.readInt16BE(0) === ApiKey[api]
        ? Buffer.from(edit(response.toString('latin1'), request), 'latin1')
        : response,
  });
  onTestFinished(() => proxy.close());
  return async (line: string) => {
    const result = await direct(`${line} --json`, { address: proxy.bootstrap });
    return { ...result, json: JSON.parse(result.stdout) };
  };
}

const compact = (text: string): string => String.fromCharCode(text.length + 1) + text;
const replacing = (from: string, to: string) => (response: string) => response.replaceAll(compact(from), compact(to));
const listingAs = (name: string, listed: string) => (response: string, request: Buffer) =>
  request.includes(name) ? response : replacing(name, listed)(response);

// https://docs.confluent.io/cloud/current/security/access-control/acls/operations.html
test('Confluent Cloud lists a service account under its number, unless the filter names it', async () => {
  const run = await imitate('DescribeAcls', listingAs('User:sa-abc', 'User:4711'));
  for (const created of [true, false])
    expect(await run('acls create --allow-principal sa-abc --operation read -t a')).toMatchObject({
      json: [{ created }],
      stderr: '',
    });
  expect((await run('acls list')).json).toMatchObject([{ principal: 'User:4711' }]);
  expect((await run('acls --list --principal User:sa-abc')).json).toHaveLength(1);
  expect((await run('acls delete --principal sa-abc --principal other -y')).json).toMatchObject([{ deleted: true }]);
  expect((await run('acls list')).json).toEqual([]);
});

// src/v/kafka/server/handlers/alter_user_scram_credentials.cc of Redpanda
test('Redpanda keeps only the last credential of a user', async () => {
  const [sha256, sha512] = ['\x01\0\0\x10\0\0', '\x02\0\0\x10\0\0'];
  const run = await imitate('DescribeUserScramCredentials', (response) =>
    response.replace(`\x03${sha256}${sha512}`, `\x02${sha512}`),
  );
  await run('users create second --mechanism SCRAM-SHA-256');
  for (const line of ['first', 'second --mechanism SCRAM-SHA-512'])
    expect(await run(`users create ${line}`)).toMatchObject({
      json: [{ mechanisms: ['SCRAM-SHA-512'], created: true }],
      stderr: expect.stringContaining('not kept the SCRAM-SHA-256 credential'),
    });
});

test('listeners of unknown protocols cause no warning about SASL', async () => {
  const run = await imitate('DescribeConfigs', (response) => response.replace(/[A-Z](?=:\/\/)/g, 'x'));
  expect(await run('users create third')).toMatchObject({ code: 0, stderr: '' });
});

test('a response about another user proves nothing', async () => {
  await direct('users create dora');
  const run = await imitate('DescribeUserScramCredentials', replacing('dora', 'nora'));
  for (const line of ['create dora --if-not-exists', 'delete dora --if-exists'])
    expect(await run(`users ${line}`)).toMatchObject({ code: 1, json: { outcome: 'refused' } });
});

test('a response about another topic does not confirm a config', async () => {
  await direct('topics create asked');
  const run = await imitate('IncrementalAlterConfigs', replacing('asked', 'other'));
  expect(await run('configs set flush.ms=never -t asked')).toMatchObject({ code: 1, json: [{ outcome: 'unknown' }] });
});

test('a config is reported with the value that the server has', async () => {
  await direct('topics create adjusted');
  const run = await imitate('DescribeConfigs', replacing('12345', '600000'));
  const change = 'segment.ms=12345 flush.ms=7 -X default.api.timeout.ms=3000 -X request.timeout.ms=3000';
  const results = ['configs set -t', 'topics alter'].map((command) => run(`${command} adjusted ${change}`));
  for (const { json } of await Promise.all(results))
    expect(json).toMatchObject([{ configs: { 'segment.ms': '600000', 'flush.ms': '7' } }]);
});

test('a topic or group that the listing lacks is found by its name', async () => {
  await direct('topics create unlisted');
  await direct('produce unlisted', { stdin: 'a\n' });
  await direct('consume unlisted -g unlisted -n 1');
  for (const [api, noun] of [
    ['ListGroups', 'group'],
    ['Metadata', 'topic'],
  ] as const) {
    const run = await imitate(api, listingAs('unlisted', 'another'));
    expect((await run(`${noun}s describe unlisted`)).json).toMatchObject([{ [noun]: 'unlisted' }]);
    expect((await run(`${noun}s delete unlisted`)).json).toMatchObject([{ deleted: true }]);
  }
});

test('the listing decides for a broker that would create a topic that it is asked for', async () => {
  const proxy = await DelayingProxy.start(broker.address('PLAINTEXT'), { maxVersions: { Metadata: 3 } });
  onTestFinished(() => proxy.close());
  const address = proxy.bootstrap;
  expect((await direct('topics describe absent', { address })).stderr).toContain('there is no topic absent');
  expect(await direct('topics delete absent --if-exists', { address })).toMatchObject({ code: 0 });
});

test('a user that is listed under its URL-encoded name has its own name', async () => {
  await direct('users create app@example.com');
  const run = await imitate('DescribeUserScramCredentials', listingAs('app@example.com', 'app%40example.com'));
  expect((await run('users list')).json).toContainEqual(expect.objectContaining({ user: 'app@example.com' }));
});

test("a response with another principal's ACL deletes nothing", async () => {
  await direct('acls create --allow-principal ann --allow-principal eve --operation read -t shared');
  const run = await imitate('DescribeAcls', replacing('User:ann', 'User:eve'));
  expect((await run('acls delete --principal ann -y --if-exists')).json).toEqual([]);
});
