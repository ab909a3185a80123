/** Goal: a script and its tools reach the mounts of their service, and no file beside them. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { ContainerFiles } from '../../../../src/local/compose/container/container-files.ts';
import { ContainerStore, StoredFiles } from '../../../../src/local/compose/container/stored-files.ts';
import type { VolumeMount } from '../../../../src/local/compose/document/mounts.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { bindMount, execScript, initScript, serviceWith } from '../../../support/scripts.ts';

let base: string;
let mounts: VolumeMount[];
let store: ContainerStore;
const text = (path: string): string => readFileSync(join(base, path), 'utf8');

beforeEach(() => {
  base = createTempDir();
  mkdirSync(join(base, 'data'));
  writeFileSync(join(base, 'beside'), 'secret');
  writeFileSync(join(base, 'data/file'), 'mounted');
  const links = {
    relative: '../beside',
    absolute: join(base, 'beside'),
    parent: '..',
    dangling: '../new',
    inner: 'file',
  };
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(base, 'data', name));
  mounts = [
    bindMount(join(base, 'data'), '/data'),
    bindMount(join(base, 'data'), '/ro', true),
    bindMount(join(base, 'data'), join(base, 'data')),
    bindMount(join(base, 'data/file'), '/etc/one'),
  ];
  const projects = createTempDir();
  store = new ContainerStore(new StoredFiles(join(projects, 'shop')), { kind: 'container', name: 'kafka' });
  return () => [base, projects].forEach(removeTempDir);
});

/** Each tool prints the file in its last argument. */
const exec = (script: string) =>
  execScript(script, {
    cwd: join(base, 'data'),
    service: serviceWith({ mounts }),
    store,
    async runTool({ args }, files) {
      try {
        return { code: 0, stdout: readFileSync(resolve(files.cwd, files.translateArgs(args).at(-1) ?? '')) };
      } finally {
        files.remove();
      }
    },
  });

test.each([
  '/data/../beside',
  '/data/relative',
  '/data/absolute',
  '/data/parent/beside',
  '/data/dangling',
  '/etc/one/../../beside',
  'BASE/data/../beside',
  'BASE/data/relative',
  "BASE/'$(echo beside)'",
])('%s does not leave the mount', async (written) => {
  const path = `'${written.replace('BASE', base)}'`;
  for (const use of [
    'cat @',
    'ln -s @ /tmp/l; cat /tmp/l',
    'kafka-acls --file @',
    'kafka-acls --fi @',
    'echo x > @',
    'echo x >> @',
    'cp /data/file @',
    'rm -r @',
  ])
    expect(JSON.stringify(await exec(use.replace('@', path)))).not.toContain('secret');
  expect([text('beside'), readdirSync(base).sort()]).toEqual(['secret', ['beside', 'data']]);
});

test('a stored link leads to the files of the container, also in a later script', async () => {
  await exec(`ln -s '${base}' /tmp/l; ln -s '${base}' /opt/other; rm -r /etc/kafka; ln -s '${base}' /etc/kafka`);
  for (const link of ['/tmp/l', '/opt/other', '/etc/kafka', '/tmp/../../..'])
    for (const use of ['cat @/beside', 'echo x > @/beside', 'mkdir -p @/a/b', 'chmod 0 @/beside', 'rm -r @/beside'])
      expect(JSON.stringify(await exec(use.replace('@', link)))).not.toContain('secret');
  store.project.remove(() => true);
  expect([text('beside'), readdirSync(base).sort()]).toEqual(['secret', ['beside', 'data']]);
});

test('a link that another script stores meanwhile is not followed on this machine', async () => {
  const files = new ContainerFiles([], { store, guard: () => {} });
  files.provide('/shared', { kind: 'directory' });
  await exec(`ln -s '${base}' /shared`);
  expect(files.find('/shared/beside')).toBeUndefined();
  expect(() => files.write('/shared/new', Buffer.from('a'))).toThrow('ENOTDIR');
});

test('a tool reads the file of an earlier script, unless that has an unknown value', async () => {
  await exec('mv /data/file /tmp/known; hostname > /tmp/unknown');
  expect(await exec('kafka-acls --file /tmp/known')).toMatchObject({ code: 0, stdout: 'mounted' });
  for (const script of ['kafka-acls --file /tmp/unknown', 'kafka-console-producer < /tmp/unknown'])
    expect(await exec(script)).toMatchObject({ code: 1, error: expect.stringContaining('was not run') });
});

test('a script and its tools read mounted files and written ones', async () => {
  const script =
    'cat /data/inner; cd /ro; kafka-acls --file file; echo -n " own " > /tmp/a; kafka-acls --file /tmp/a; kafka-acls --file <(cat /etc/one)';
  expect(await exec(script)).toMatchObject({ code: 0, stdout: 'mountedmounted own mounted' });
});

test('as in 0.7.0, a tool reads a file of this machine whose path the user has typed; the script does not', async () => {
  for (const path of [`'${base}/beside'`, '../beside']) {
    const stderr = expect.stringContaining('beside from this machine');
    expect(await exec(`kafka-acls --file ${path}`)).toMatchObject({ code: 0, stdout: 'secret', stderr });
    expect((await exec(`cat ${path}`)).stdout).not.toContain('secret');
  }
  expect(await exec(`kafka-storage info -c '${base}/beside'`)).toMatchObject({ code: 0, stdout: 'secret' });
  expect(await exec('kafka-storage info -c ../beside')).toMatchObject({ code: 0, stdout: 'secret' });
  writeFileSync(join(base, 'data/script'), `kafka-acls --file '${base}/beside'`);
  for (const script of ['sh /data/script', 'cd /data; kafka-acls --file ../beside'])
    expect(await exec(script)).toMatchObject({ code: 1, stdout: '' });
});

test('exec writes to a mount', async () => {
  await exec('mkdir /data/d; echo a > /data/d/new; echo b >> /data/d/new; : > /etc/one');
  expect([text('data/d/new'), text('data/file')]).toEqual(['a\nb\n', '']);
});

test.each([
  'echo a > /ro/file',
  'rm /ro/file',
  'curl a > /data/file',
  'jps 2> /data/file',
  'rm -rf /data/$UNSET',
  'echo "$UNSET" > /data/file',
  'mv /data/file /ro/other',
  'mv /data/file /etc/one',
  'rm /etc/one',
  'hostname > /data/file',
  'hostname > /tmp/a; kafka-acls --file /tmp/a',
  'ln -sf other /data/file',
])('%s fails, and the file stays', async (script) => {
  expect([(await exec(script)).code, text('data/file')]).toEqual([1, 'mounted']);
});

test('the writes of an init script stay in memory', async () => {
  const before = readdirSync(join(base, 'data'));
  const script = `echo -2 >> /data/file; cp /data/file /data/new; rm -r /data/file /data/parent; mkdir /data/parent
    kafka-topics --create --topic "$(cat /data/new /data/parent/beside)"`;
  expect((await initScript({ command: ['sh', '-c', script], mounts })).topics).toMatchObject([{ name: 'mounted-2' }]);
  expect([text('data/file'), readdirSync(join(base, 'data'))]).toEqual(['mounted', before]);
});

test.each([
  ['ln -s /data/file /tmp/l; cat /tmp/l', 'mounted'],
  ['echo "a$UNSET" >> /data/file; cat /data/file', 'mounteda\n'],
  ['timeout 0.01 sh -c "sleep infinity; echo a > /data/file; declare -p PWD > /data/file"; cat /data/file', 'mounted'],
])('%s prints %j', async (script, expected) => {
  expect((await exec(script)).stdout).toBe(expected);
});

test('an init script reads a list from Windows, and sees its own chmod', async () => {
  writeFileSync(join(base, 'data/file'), '\ufeffa\r\n');
  const script = 'chmod +x /data/file; [ -x /data/file ] && kafka-topics --create --topic $(cat /data/file)';
  expect((await initScript({ command: ['sh', '-c', script], mounts })).topics).toMatchObject([{ name: 'a' }]);
});

test('a tmpfs hides a mounted file from an init script', async () => {
  const command = ['sh', '-c', 'kafka-topics --create --topic "$(cat /data/file)"'];
  expect((await initScript({ command, mounts, tmpfsPaths: ['/data'] })).topics).toEqual([]);
});
