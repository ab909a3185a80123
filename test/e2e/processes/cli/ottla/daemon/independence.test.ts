/** Goal: a daemon needs nothing of its caller: no descriptor, working directory, writable log or unchanged installation. */
import { cpSync, mkdirSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { attempt } from '../../../../../../src/common/base/errors.ts';
import { runningNodes } from '../../../../../../src/instances/running-nodes.ts';
import { repository, run } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { User } from './harness.ts';

const user = new User();
const bash = (script: string) =>
  run('bash', ['--norc', '-c', `PATH="$0:$PATH"; set -e; ${script}`, join(repository, 'bin')], {
    env: user.env,
    cwd: user.directory,
  });
async function succeeds(script: string): Promise<string> {
  const { code, stdout, stderr } = await bash(script);
  expect(code, stderr).toBe(0);
  return stdout;
}
const node = () => until('the node runs', () => runningNodes(user.env)[0]);
const ROUND_TRIP = 'ottla topics create t >&2; echo one | ottla produce t; ottla consume t --exit';

describe.skipIf(process.platform !== 'linux')('on Linux', () => {
  describe.each([
    'ottla serve --detach --port 0',
    'kafka-server-start.sh -daemon <(echo listeners=PLAINTEXT://127.0.0.1:0)',
    'ottla cluster start --detach --brokers 1 --port 0',
  ])('%s', (start) => {
    test('keeps no descriptor and no directory of its caller', async () => {
      // The script would not end while the daemon has its stdout on descriptor 30.
      await succeeds(`mkdir project; cd project; ${start} 9>low 30>&1 200>high`);
      const { pid } = await node();
      const links = ['cwd', ...readdirSync(`/proc/${pid}/fd`).map((name) => `fd/${name}`)];
      const targets = links.map((link) => attempt(() => readlinkSync(`/proc/${pid}/${link}`)));
      expect(targets.filter((target) => target?.startsWith(user.path('project')))).toEqual([]);
    });

    test('starts, works and stops in a deleted directory', async () => {
      const script = `mkdir gone; cd gone; rmdir ../gone; ${start} >&2; ${ROUND_TRIP}; env -u PWD ottla stop >&2`;
      expect(await succeeds(script)).toBe('one\n');
    });

    test('returns when its log cannot be written', async () => {
      await succeeds(start);
      const { logPath = '' } = await node();
      await succeeds('ottla stop');
      rmSync(logPath);
      symlinkSync('/dev/full', logPath);
      expect(await succeeds(`${start} >&2; ${ROUND_TRIP}; ottla stop >&2`)).toBe('one\n');
    });
  });

  test('with a log that cannot be written, a start says so, and a failed start names its cause', async () => {
    mkdirSync(user.path('ottla/logs'), { recursive: true });
    for (const name of ['good', 'bad']) symlinkSync('/dev/full', user.path(`ottla/logs/${name}.log`));
    expect((await user.detach('--name', 'good', '--port', '0')).stderr).toMatch(/good\.log.*no space left/);
    const failed = await bash('ottla serve -d --name bad --port 0 --override num.partitions=many');
    expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining('num.partitions') });
  });

  test('a relative log.dirs stays in its place', async () => {
    await succeeds(`ottla serve -d --port 0 --override log.dirs=here; ${ROUND_TRIP}`);
    expect(readdirSync(user.path('here'))).toContain('t-0');
  });

  test('ottla exec runs its command in a deleted directory', async () => {
    expect(await succeeds('mkdir gone; cd gone; rmdir ../gone; ottla exec -- echo ran')).toBe('ran\n');
  });

  test('a broker recovers when its package is reinstalled', async () => {
    for (const name of ['bin', 'dist', 'package.json'])
      cpSync(join(repository, name), user.path('package', name), { recursive: true });
    const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8'));
    for (const path of Object.keys(packages).filter((name) => name !== '' && packages[name].dev !== true))
      attempt(() => cpSync(join(repository, path), user.path('package', path), { recursive: true }));
    await succeeds('package/bin/ottla serve -d --port 0 --topic t');
    const { pid, url = '', logPath = '', bootstrapServers } = await node();
    const produce = (codec: string) => `echo ${codec} | ottla produce t -X compression.type=${codec}`;
    const subscribe = `kafka-console-consumer --bootstrap-server ${bootstrapServers} --include 't.*' --from-beginning --command-property group.protocol=consumer`;
    const body = JSON.stringify({ schemaType: 'JSON', schema: '{"type":"string","pattern":"^a+$"}' });
    const register = () =>
      fetch(`${url}/subjects/s/versions`, { method: 'POST', body, headers: { 'content-type': 'application/json' } });

    renameSync(user.path('package'), user.path('away'));
    expect(await (await fetch(`${url}/subjects`)).json()).toEqual([]);
    expect((await fetch(url)).ok).toBe(false);
    await register();
    await succeeds(produce('snappy'));
    // Newer versions of Node have zstd built in. Otherwise the error must be one that producers retry.
    const { code, stderr } = await bash(`${produce('zstd')} -X retries=0 -X enable.idempotence=false`);
    if (code !== 0) expect(stderr).toMatch(/KAFKA_STORAGE_ERROR|Disk error|zstd-wasm cannot be loaded/);
    renameSync(user.path('away'), user.path('package'));

    expect((await fetch(url)).ok).toBe(true);
    expect(await (await register()).json()).toMatchObject({ id: 1 });
    await succeeds(`${produce('zstd')}; ${produce('snappy')}`);
    expect(await succeeds(`${subscribe} --max-messages 2`)).toBe('snappy\nzstd\n');
    expect(readFileSync(`/proc/${pid}/maps`, 'utf8')).toMatch(/snappy.*\.node/);
    expect(readFileSync(logPath, 'utf8')).not.toContain('native package');
  });
});
