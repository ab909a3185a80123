/** Goal: a wrong command leads to the one that was meant, keeps its error code, and shows no password. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startBroker } from '../../../src/index.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { untilTrue } from '../../support/wait.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
let env: Record<string, string>;
const ottla = ottlaWith(() => ({ defaultAddress: broker.bootstrapServers, env }));
sharedSetup(async () => {
  env = { XDG_DATA_HOME: mkdtempSync(join(tmpdir(), 'suggestions-')) };
  const demo = ottlaWith({ env })('serve --name demo --port 0');
  await untilTrue(() => (demo.io.stdout.text + demo.io.stderr.text).includes('ready'));
  demo.io.interrupt('SIGINT');
  await demo;
  broker = await startBroker({ topics: ['payments:3', 'audit'] });
  await ottla('produce payments', { stdin: 'a\nb\n' });
  await ottla('consume payments -g mailer -e');
  return async () => {
    await broker.close();
    rmSync(env['XDG_DATA_HOME'] ?? '', { recursive: true });
  };
});

const GUESSES = readFileSync(new URL('guesses.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => /^[^#]/.test(line))
  .map((line) => line.split(/ => ?/));

test.each(GUESSES)('ottla %s leads to "%s"', async (guess = '', command = '') => {
  const { code, stdout, stderr } = await ottla(guess);
  expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  expect(/Did you mean: (.*)/.exec(stderr)?.[1] ?? '').toBe(command);
  if (command === '')
    expect(stderr).toMatch(/Nothing similar was found\. For a list, run: ottla (?:help --all|.* --help)\n$/);
});

test.each([
  ['topics resize payments 6', 'UNKNOWN_TOPIC_OR_PARTITION', 'there is no subcommand or topic resize'],
  ['topics describe resize payments 6', 'UNKNOWN_TOPIC_OR_PARTITION', 'there is no topic resize, 6'],
  ['topics count', 'UNKNOWN_TOPIC_OR_PARTITION', 'there is no topic count'],
  ['groups members mailer', 'GROUP_ID_NOT_FOUND', 'there is no subcommand or group members'],
  ['topics truncate audit', 'USAGE_ERROR', 'unknown command "truncate"'],
  ['head payments', 'USAGE_ERROR', 'unknown command "head"'],
  ['purge audit', 'NOT_FOUND', 'unknown instance "audit"'],
])('ottla %s fails with %s', async (line, code, message) => {
  expect(JSON.parse((await ottla(`${line} --json`)).stdout)).toMatchObject({
    message,
    code,
  });
});

test('after a subcommand, an unknown name is not taken for a verb', async () => {
  expect((await ottla('topics describe count payments')).stderr).not.toContain('Did you mean');
  expect((await ottla('groups describe members')).stderr).not.toContain('Did you mean');
});

test.each(['topics events', 'topics data', 'status test', 'purge test', 'purge data --yes'])(
  'the name in %s is not taken for a word',
  async (line) => {
    expect((await ottla(line)).stderr).not.toMatch(/Did you mean: (?!ottla topics empty)/);
  },
);

test.each(['delete partition audit 5', 'delete group mailer messages'])('%s leads to no other change', async (line) => {
  expect((await ottla(line)).stderr).not.toMatch(/mean: .*(?:delete|alter)/);
});

test.each(['dump payments', 'export audit --config payments.jsonl'])('%s overwrites no file', async (line) => {
  const cwd = env['XDG_DATA_HOME'] ?? '';
  writeFileSync(join(cwd, 'payments.jsonl'), '');
  expect((await ottla(line, { cwd })).stderr).toMatch(/ > FILE\n$/);
});

test('a very long line is not searched', async () => {
  expect((await ottla(`send payments${' x'.repeat(10_000)}`)).stderr).toContain('Nothing similar was found.');
});

test('a similar name comes before a similar command', async () => {
  expect((await ottla('topics audi payments')).stderr).toContain('Did you mean audit?');
});

test('the hint names the options that it leaves out, and for an unknown instance those that exist', async () => {
  expect((await ottla('head payments --pretty')).stderr).toContain('Nothing similar to --pretty was found.');
  expect((await ottla('logs payments')).stderr).toContain('Instances: demo\n');
});

test('the name of a profile is not lost to a switch with a similar name', async () => {
  expect((await ottla('compose confg --profile prod')).stderr).not.toContain('--profiles');
});

test('each command of a pipeline gets the cluster, and names are quoted', async () => {
  expect((await ottla('--profile prod copy payments audit')).stderr).toMatch(
    /consume .* --profile prod \| .* --profile prod\n$/,
  );
  expect((await ottla(['ottla', 'send', 'payments', '$(id); x'])).stderr).toContain(
    "echo '$(id); x' | ottla produce payments\n",
  );
});

test('the suggested copy works, also into a topic with fewer partitions', async () => {
  const [consume = '', produce = ''] =
    /Did you mean: (.*)/.exec((await ottla('cp payments copy1')).stderr)?.[1]?.split(' | ') ?? [];
  expect(await ottla(produce, { stdin: (await ottla(consume)).stdout })).toMatchObject({ code: 0 });
  expect((await ottla('consume copy1 -e')).stdout.split('\n').sort()).toEqual(['', 'a', 'b']);
});

test.each([
  'create user bob 4711',
  'create user bob:4711',
  'create user bob=4711',
  'create user bob -p 4711',
  'useradd bob -p 4711',
  'users craete bob 4711',
  'create user bob --passw 4711',
  'create user bob --password --4711',
  'subscribe orders -X sasl.password=4711',
  'subscribe orders -Xsasl.password=4711',
  'subscribe orders -X sasl.password 4711',
  'subscribe orders -X some.setting=4711',
  'subscribe orders --pw 4711',
  'subscribe orders -b bob:4711@localhost:24001',
  'subscribe orders --schema-registry http://bob:4711@localhost:24001',
  'alter broker 1 ssl.key.password 4711',
  'run --user bob 4711',
  'start two --user=bob:4711',
])('the hint for %s has no password', async (line) => {
  const { stderr } = await ottla(line);
  expect(stderr).toMatch(/(?:mean|run): ottla /);
  expect(stderr).not.toContain('4711');
});

test('the hint for an unknown instance keeps the options of the start', async () => {
  expect((await ottla('start two --port 24002')).stderr).toContain(' ottla start two --create --port 24002\n');
});
