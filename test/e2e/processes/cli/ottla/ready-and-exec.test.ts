/** Goal: scripts can wait for a broker with `ottla ready`, and run a command with a broker of its own with `ottla exec`. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  ADDRESS_VARIABLES,
  addressVariables,
  REGISTRY_VARIABLES,
} from '../../../../../src/cli/ottla/exec/variables.ts';
import { identifyProcess } from '../../../../../src/common/base/system/processes/process-identity.ts';
import {
  BackgroundProcess,
  createTempDir,
  ottla,
  removeTempDir,
  repository,
  serve,
} from '../../../../support/processes.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../../support/system.ts';
import { until } from '../../../../support/wait.ts';

let directory: string;
let env: NodeJS.ProcessEnv;
beforeEach(() => {
  directory = createTempDir();
  env = isolatedInstancesEnv(directory);
});
afterEach(() => removeTempDir(directory));

/** The files of ottla. Newer versions of Node keep compiled code in the temporary directory, too. */
const ours = () => readdirSync(directory).filter((name) => name.startsWith('ottla-'));

describe('ready', () => {
  test('waits for a broker that is starting, and for a topic', async () => {
    // Until this broker runs, the tool looks at localhost:9092, where the developer's own broker may have usual topics.
    const topic = `awaited-${process.pid}`;
    const waiting = ottla('ottla', ['ready', '--wait', '30s', '--topic', topic], { env });
    const broker = await serve(['--topic', topic], { env });
    expect(await waiting).toEqual({ stdout: `ottla: ${broker.bootstrap} is ready\n`, stderr: '', code: 0 });
    const missing = await ottla('ottla', ['ready', '--topic', 'ordres'], { env });
    expect(missing).toMatchObject({ stdout: '', code: 1 });
    expect(missing.stderr).toContain('there is no topic ordres');
    const json = async (...words: string[]) =>
      JSON.parse((await ottla('ottla', ['ready', '--json', ...words], { env })).stdout);
    expect(await json()).toEqual({ ready: true, bootstrapServers: broker.bootstrap });
    expect(await json('-t', 'ordres')).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' });
    await broker.stop();
  });

  test('ends with exit code 1 when nothing listens at the address, or another program does', async () => {
    const nobody = await ottla('ottla', ['ready', '--bootstrap-server', '127.0.0.1:1'], { env });
    expect(nobody).toEqual({
      stdout: '',
      stderr:
        'ottla ready: 127.0.0.1:1 is not ready: no broker is running. To wait for a broker that is starting, add --wait 10s\n',
      code: 1,
    });
    const server = createServer(() => {});
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' ? address?.port : 0;
    const silent = await ottla('ottla', ['ready', '--bootstrap-server', `127.0.0.1:${port}`], { env });
    expect(silent).toMatchObject({ stdout: '', code: 1 });
    server.close();
  });
});

describe('exec', () => {
  const inner = `"${process.execPath}" "${join(repository, 'bin/ottla')}"`;

  test('starts a broker with topics for the command, returns its exit code, and removes all files', async () => {
    const list = JSON.stringify([join(repository, 'bin/ottla'), 'topics', '--list']);
    const script = `console.log(process.env.KAFKA_BOOTSTRAP_SERVERS);
      process.stdout.write(child_process.execFileSync(process.execPath, ${list}));
      fetch(process.env.SCHEMA_REGISTRY_URL + '/subjects').then((r) => r.text()).then(console.log);
      process.exitCode = 7;`;
    const command = [process.execPath, '-e', script];
    const { stdout, code } = await ottla('ottla', ['exec', '--topic', 'orders:3', '--', ...command], { env });
    expect(code).toBe(7);
    expect(stdout).toMatch(/^localhost:\d+\norders\n\[\]\n$/);
    expect(ours()).toEqual([]);
  });

  test.skipIf(IS_WINDOWS)('protects the broker, and gives the command its credentials', async () => {
    const { stdout, stderr } = await ottla(
      'ottla',
      [
        ...['exec', '--tls', '--acls', '--topic', 'orders', '--', 'sh', '-c'],
        `${inner} topics --list
        sed 's/"alice"/"bob"/' $OTTLA_COMMAND_CONFIG > $TMPDIR/bob.properties
        echo "bob sees: $(${inner} topics --list --command-config $TMPDIR/bob.properties)."
        echo $OTTLA_SECURITY_PROTOCOL $OTTLA_SASL_MECHANISM $OTTLA_SASL_USERNAME $OTTLA_SASL_PASSWORD \${SCHEMA_REGISTRY_URL%:*}
        head -n 1 $OTTLA_CA_FILE; grep username $KCAT_CONFIG`,
      ],
      { env: { ...env, OTTLA_USERS: 'alice:secret,bob:secret' } },
    );
    expect(stderr).toBe('');
    expect(stdout.split('\n')).toEqual([
      ...['orders', 'bob sees: .', 'SASL_SSL PLAIN alice secret https://localhost'],
      ...['-----BEGIN CERTIFICATE-----', 'sasl.username=alice', ''],
    ]);
    expect(ours()).toEqual([]);
  });

  test.skipIf(IS_WINDOWS)('lets the doctor see the clients that were rejected, but not an earlier doctor', async () => {
    const script = `sed 's/"alice"/"bob"/' $OTTLA_COMMAND_CONFIG > $TMPDIR/bob.properties
      ${inner} doctor --command-config /dev/null > /dev/null
      ${inner} topics --create --topic made --command-config $TMPDIR/bob.properties; ${inner} doctor --output json`;
    const users = { OTTLA_USERS: 'alice:secret,bob:secret' };
    const { stdout } = await ottla('ottla', ['exec', '--acls', '--', 'sh', '-c', script], {
      env: { ...env, ...users },
    });
    expect(stdout).toContain('is denied CreateTopics');
    expect(stdout).not.toMatch(/tls-client|missing-login/);
  });

  test.each([
    [[], 'alice', 'OTTLA_USERS must be name:password'],
    [['--user', 'alice:'], '', 'the password of alice is empty'],
    [['--override', 'listeners=SSL://:0'], '', 'see --user and --tls'],
  ])('does not run the command with %j and OTTLA_USERS=%s', async (args, users, text) => {
    const result = await ottla('ottla', ['exec', ...args, '--', 'echo', 'ran'], {
      env: { ...env, OTTLA_USERS: users },
    });
    expect(result).toEqual({ stdout: '', stderr: expect.stringContaining(text), code: 1 });
    expect(ours()).toEqual([]);
  });

  test('removes the directory that a killed one has left', async () => {
    const killer = [process.execPath, '-e', "process.kill(process.ppid, 'SIGKILL')"];
    const killed = await ottla('ottla', ['exec', '--', ...killer], { env });
    expect(killed.code, killed.stderr).toBe(IS_WINDOWS ? 1 : null);
    const { pid } = JSON.parse(readFileSync(join(directory, ours()[0] ?? '', 'node-1', 'process.json'), 'utf8'));
    await until('its broker has stopped', () => identifyProcess(pid) === undefined);
    expect((await ottla('ottla', ['exec', '--', process.execPath, '--version'], { env })).code).toBe(0);
    expect(ours()).toEqual([]);
  });

  test.skipIf(IS_WINDOWS)('forwards a signal', async () => {
    const script = `trap 'echo bye; exit 3' TERM; echo up $$; while :; do sleep 0.05; done`;
    const args = [join(repository, 'bin/ottla'), 'exec', '--', 'sh', '-c', script];
    const process = new BackgroundProcess(globalThis.process.execPath, args, { env });
    const [, pid] = await process.untilPrinted(/up (\d+)/);
    expect((await process.stop('SIGTERM')).code).toBe(3);
    expect(process.stdout).toContain('bye');
    await until('the command has ended', () => identifyProcess(Number(pid)) === undefined);
    expect(ours()).toEqual([]);
  });

  test('ends with exit code 127 when the command does not exist', async () => {
    const missing = await ottla('ottla', ['exec', '--', 'no-such-command'], { env });
    const text = 'ottla exec: no-such-command: command not found\n';
    // On Windows cmd.exe looks for the command, and says so first.
    expect(missing).toEqual({ stdout: '', stderr: IS_WINDOWS ? expect.stringContaining(text) : text, code: 127 });
    for (const line of ['echo a b', 'FOO=1']) {
      expect((await ottla('ottla', ['exec', '--', line])).stderr).toContain('No shell reads the command');
    }
    expect(existsSync(directory)).toBe(true);
  });

  test('sets all variables; those for a single broker have the first address', () => {
    const variables = addressVariables('a:1,b:2', false);
    expect(Object.keys(variables)).toEqual([...ADDRESS_VARIABLES, ...REGISTRY_VARIABLES]);
    expect(variables).toMatchObject({ SPRING_KAFKA_BOOTSTRAP_SERVERS: 'a:1,b:2', KAFKA_BROKER: 'a:1' });
    expect(variables).toMatchObject({ SCHEMA_REGISTRY_URL: 'http://a:1', RPK_REGISTRY_HOSTS: 'a:1' });
  });
});
