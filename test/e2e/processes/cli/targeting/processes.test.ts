/** Goal: the target is also right where other processes take part: in `ottla exec`, with a pipe as the file, and for a named broker. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  createTempDir,
  ottla,
  removeTempDir,
  repository,
  run,
  type ServedBroker,
  serve,
} from '../../../../support/processes.ts';
import { IS_WINDOWS, tempDirEnv } from '../../../../support/system.ts';

const OTTLA = join(repository, 'bin/ottla');
let directory: string;
let env: NodeJS.ProcessEnv;
let guarded: ServedBroker;
beforeAll(async () => {
  directory = createTempDir();
  env = { ...tempDirEnv(directory), XDG_CONFIG_HOME: directory, XDG_DATA_HOME: directory };
  guarded = await serve(['--name', 'shop', '--user', 'alice:secret', '--topic', 'guarded'], { env });
});
afterAll(async () => {
  await guarded.stop();
  removeTempDir(directory);
});

test('the name of a protected local broker brings its credentials', async () => {
  expect(await ottla('ottla', ['--profile', 'shop', 'topics', '--list'], { env })).toEqual({
    code: 0,
    stdout: 'guarded\n',
    stderr: '',
  });
});

test('a command in ottla exec ignores the profiles', async () => {
  const own = { ...env, XDG_CONFIG_HOME: join(directory, 'chosen') };
  expect((await ottla('ottla', ['profile', 'use', 'shop'], { env: own })).code).toBe(0);
  const line = ['exec', '--topic', 'private', '--', process.execPath, OTTLA, 'topics', 'delete', 'private'];
  const result = await ottla('ottla', line, { env: { ...own, OTTLA_PROFILE: 'shop' } });
  expect(result).toEqual({ code: 0, stdout: 'Deleted topic private.\n', stderr: '' });
});

test.skipIf(IS_WINDOWS).each(['topics --list', 'ready'])(
  'ottla %s takes its address and its credentials from one pipe',
  async (line) => {
    const login = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nuser=alice\npass=secret';
    const script = `printf %s "$1" | "$2" "$3" ${line} --command-config /dev/stdin`;
    const words = [`brokers=${guarded.bootstrap}\n${login}`, process.execPath, OTTLA];
    const { code, stderr } = await run('sh', ['-c', script, 'sh', ...words], { env });
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  },
);
