/** Goal: `--user`, `--tls` and `--acls` tell people how to get in, show no password anywhere, and last over restarts. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { redactArgs } from '../../../../src/cli/framework/process-title.ts';
import { withoutSecrets as hiddenInError } from '../../../../src/cli/kafka/admin/without-secrets.ts';
import { isSecretProperty } from '../../../../src/common/base/text/secret-names.ts';
import { readPropertiesFile } from '../../../../src/common/configs/properties.ts';
import { ottla } from '../../../support/built-ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  HAS_PTY,
  removeTempDir,
  repository,
  serve,
} from '../../../support/processes.ts';
import { MECHANISMS, mechanismsOf, visibleTopics } from '../../../support/sasl-clients.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../support/system.ts';
import { until } from '../../../support/wait.ts';

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

const OTTLA = join(repository, 'bin/ottla');

function clientOfDirectory(bootstrapServers: string): Record<string, string> {
  return {
    ...Object.fromEntries(readPropertiesFile('client.properties', directory)),
    'bootstrap.servers': bootstrapServers,
  };
}

/** The files with a text that other users of the machine can read. */
function readableFilesWith(text: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => {
    const found = statSync(join(directory, name), { throwIfNoEntry: false });
    if (found === undefined || !found.isFile() || (found.mode & 0o044) === 0 || /index$/.test(name)) return false;
    return readFileSync(join(directory, name)).includes(text);
  });
}

test('the ready lines of serve give access, and a later start without users is warned', async () => {
  const args = ['serve', '--port', '0', '--data-dir', directory, '--topic', 'orders', '--verbose'];
  const broker = new BackgroundProcess(process.execPath, [
    OTTLA,
    ...args,
    '--user',
    'alice:hunter2',
    '--tls',
    '--acls',
  ]);
  onTestFinished(async () => void (await broker.stop()));
  const [, address = ''] = await broker.untilPrinted(/ready on (\S+)[\s\S]*web UI on https:\/\/localhost/);
  const [, file = ''] = await until(
    'the commands',
    () =>
      /(?:export |set "|\$env:)OTTLA_COMMAND_CONFIG(?:=| = ")([^\s"]+)[\s\S]*Ctrl-C/.exec(broker.stderr) ?? undefined,
  );
  expect(broker.stdout).toContain(`SASL users: alice (super user); ACLs enforced; TLS with the CA ${directory}`);
  const listed = await ottla('kafka-topics', ['--bootstrap-server', address, '--list'], {
    env: { OTTLA_COMMAND_CONFIG: file },
  });
  expect(listed.stdout).toBe('orders\n');
  if (process.platform === 'linux')
    expect(readFileSync(`/proc/${broker.child.pid}/cmdline`, 'utf8')).toContain('--user alice:* --tls');
  await broker.stop();
  expect(broker.stdout + broker.stderr).not.toContain('hunter2');
  if (!IS_WINDOWS) expect(readableFilesWith('hunter2')).toEqual([]);

  const rejected = await ottla('ottla', ['serve', '--port', '0', '--data-dir', directory]);
  expect(rejected).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringContaining('Add --user alice --tls --acls, or --no-users'),
  });
  const open = await serve(['--no-users'], { dataDir: directory });
  const withOldExport = () => ottla('ottla', ['topics', '--list'], { env: { OTTLA_COMMAND_CONFIG: file } });
  expect((await withOldExport()).stdout).toBe('orders\n');
  await open.stop();
  const down = await ottla('ottla', ['topics'], { env: { OTTLA_COMMAND_CONFIG: file } });
  expect(down.stderr).toMatch(/Start your stopped broker with: ottla start \S+\n$/);
  const unknown = await ottla('ottla', ['topics'], {
    env: { ...isolatedInstancesEnv(join(directory, 'other')), OTTLA_COMMAND_CONFIG: file },
  });
  expect(unknown.stderr).toMatch(/Start one \(add the --user, --tls and --acls that it had\) with: ottla start/);
});

test('OTTLA_USERS names users, and the JSON names the files', async () => {
  const broker = await serve([], { dataDir: directory, env: { OTTLA_USERS: 'alice:a:1,bob:b' } });
  onTestFinished(async () => void (await broker.stop()));
  const commandConfig = join(directory, 'client.properties');
  expect(broker.ready).toMatchObject({
    security: { protocol: 'SASL_PLAINTEXT', users: ['alice', 'bob'], commandConfig },
  });
  expect(await mechanismsOf(clientOfDirectory(broker.bootstrap), 'alice', 'a:1')).toEqual(MECHANISMS);
});

test.skipIf(!HAS_PTY)('a terminal asks for a missing password and does not show it', async () => {
  const line = `${process.execPath} ${OTTLA} serve --port 0 --data-dir ${directory} --user alice`;
  const terminal = new BackgroundProcess('script', ['-qfec', line, '/dev/null'], { env: { TERM: 'xterm' } });
  onTestFinished(async () => void (await terminal.stop()));
  await terminal.untilPrinted(/Password for alice:/);
  terminal.child.stdin.write('hunter2\r');
  const [, address = ''] = await terminal.untilPrinted(/ready on (\S+)\s/);
  expect(await mechanismsOf(clientOfDirectory(address), 'alice', 'hunter2')).toEqual(MECHANISMS);
  expect(terminal.stdout).not.toContain('hunter2');
  terminal.child.stdin.write('\x03');
  await terminal.untilPrinted(/has stopped/);
});

test.each([
  [['serve', '--user', 'hunter2'], 'user 1 has no password, and there is no terminal to ask'],
  [['serve', '--usr=alice:hunter2'], 'unknown option --usr.'],
  [['--user=alice:hunter2', 'serve'], 'unknown option --user.'],
  [['cluster', 'start', '--user', 'alice', 'hunter2'], '--user applies to the whole cluster'],
])('%j is rejected without its password', async (args, text) => {
  const { code, stderr } = await ottla('ottla', [...args, '--data-dir', directory]);
  expect([code, stderr.includes('hunter2')]).toEqual([1, false]);
  expect(stderr).toContain(text);
});

test('a command line is shown without its secrets', () => {
  const words =
    '--user a:b --user=c:d:e --override ssl.key.password=x=y --override=a.sasl.jaas.config=z --override a=b';
  expect(redactArgs(words.split(' ')).join(' ')).toBe(
    '--user a:* --user=c:* --override ssl.key.password=* --override=a.sasl.jaas.config=* --override a=b',
  );
  const ofTools = [
    '--add-config',
    'SCRAM-SHA-512=[password=x]',
    '-S=SCRAM-SHA-256=[name=a,saltedpassword=x]',
    '--hmac',
    'x',
  ];
  expect(redactArgs(ofTools).join(' ')).toBe('--add-config SCRAM-SHA-512=* -S=SCRAM-SHA-256=* --hmac *');
  const passphrase = 'sasl.oauthbearer.assertion.private.key.passphrase';
  expect(redactArgs([`${passphrase}=x`, 'KAFKA_SASL_JAAS_CONFIG=x'])).toEqual([
    `${passphrase}=*`,
    'KAFKA_SASL_JAAS_CONFIG=*',
  ]);
  expect([hiddenInError(`${passphrase}=x`), isSecretProperty(passphrase)]).toEqual([`${passphrase}=[hidden]`, true]);
});

test('a cluster keeps its protection for all commands, until start changes it', { timeout: 180_000 }, async () => {
  let printed = '';
  const cluster = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await ottla('ottla', ['cluster', ...args, '--data-dir', directory], {
      timeoutMs: 90_000,
    });
    expect(code, stderr).toBe(0);
    printed += stdout + stderr;
    return stdout;
  };
  const start = async (...args: string[]) =>
    clientOfDirectory(JSON.parse(await cluster('start', '--detach', '--output', 'json', ...args)).bootstrapServers);
  try {
    await start(
      '--brokers',
      '1',
      '--port',
      `${await freePort()}`,
      '--user',
      'alice:hunter2',
      '--user',
      'bob:b',
      '--tls',
      '--acls',
    );
    await cluster('add-broker', '--port', '0');
    expect(JSON.parse(await cluster('status', '--output', 'json'))).toMatchObject({ problem: null, unaware: [] });
    await cluster('remove-broker', '2');
    await cluster('stop');
    const properties = await start('--user', 'alice:hunter3');
    expect(printed).toContain('alice has a new password');
    expect(properties['security.protocol']).toBe('SASL_SSL');
    expect(await visibleTopics(properties)).toEqual([]);
    expect(await mechanismsOf(properties, 'alice', 'hunter2')).toEqual([]);
    expect(await mechanismsOf(properties, 'bob', 'b')).toEqual([]);
    await cluster('stop');
    expect(printed).not.toContain('hunter');
    if (!IS_WINDOWS) expect(readableFilesWith('hunter')).toEqual([]);
  } finally {
    await cluster('purge', '--yes');
  }
  expect(printed).toContain(`removed ${directory}`);
});
