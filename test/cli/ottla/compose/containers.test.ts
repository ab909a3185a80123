/** Goal: a container keeps the mounts of its `up`, and its files last as long as in Docker. No node needs to run for that. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { COMMAND_LIST } from '../../../../src/cli/commands.ts';
import { createContext } from '../../../../src/cli/framework/context.ts';
import { withContainer } from '../../../../src/cli/ottla/compose/exec-container.ts';
import { openProject } from '../../../../src/cli/ottla/compose/files.ts';
import { purgeStoredFiles } from '../../../../src/local/compose/container/stored-files.ts';
import { ottla } from '../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { execScript, serviceWith } from '../../../support/scripts.ts';
import { TestIo } from '../../../support/tool-io.ts';

let cwd: string;
let projects: string;
beforeEach(() => {
  cwd = createTempDir();
  projects = join(cwd, 'home', 'ottla', 'compose');
  for (const name of ['data', 'other', 'data/inner']) {
    mkdirSync(join(cwd, name));
    writeFileSync(join(cwd, name, 'file'), name);
  }
  return () => removeTempDir(cwd);
});

const call = (args: string[], env = {}) => ottla(args, { cwd, env: { XDG_DATA_HOME: join(cwd, 'home'), ...env } });

/** Runs a script as `exec SERVICE` or `run [-v VOLUME] SERVICE` does, which would need a running broker. */
function sh(line: string, script: string, env = {}) {
  const [subcommand, ...words] = line.split(' ');
  const io = Object.assign(new TestIo(), { cwd, env: { XDG_DATA_HOME: join(cwd, 'home'), ...env } });
  const context = openProject({}, createContext(io, COMMAND_LIST));
  const options = subcommand === 'run' ? ({ isNewContainer: true, volume: words.slice(1, -1) } as const) : {};
  return withContainer(context, words.at(-1) ?? '', options, async ({ store, hasDoubtfulMounts, ...service }) =>
    execScript(script, { service: serviceWith(service), store, hasDoubtfulMounts: await hasDoubtfulMounts() }),
  );
}

const hostHas = (...names: string[]): boolean[] => names.map((name) => existsSync(join(cwd, name, 'file')));

async function compose(line: string, env = {}): Promise<void> {
  const { code, stderr } = await call(['compose', ...line.split(' ')], env);
  expect(code, stderr).toBe(0);
}

function write(kafka: object, rest: object = {}, name = 'compose.yaml'): void {
  const services = {
    kafka: { image: 'apache/kafka', ...kafka },
    client: { image: 'alpine', volumes: ['named:/mnt'] },
  };
  const volumes = { named: {}, shared: { external: true } };
  writeFileSync(join(cwd, name), JSON.stringify({ name: 'shop', services, volumes, ...rest }));
}

describe('mounts', () => {
  test('are those of up, whatever files a later exec has, until the next up', async () => {
    write({ volumes: ['./data:/data'] });
    write({ volumes: ['./other:/data'], working_dir: '/data' }, {}, 'test.yaml');
    await compose('-f compose.yaml -f test.yaml create');
    await sh('exec kafka', 'rm file');
    expect(hostHas('data', 'other')).toEqual([true, false]);
    await compose('create');
    expect((await sh('exec kafka', 'cat /data/file')).stdout).toBe('data');
  });

  test('are those of up, whatever variables a later exec has; run reads the file again', async () => {
    write({ volumes: [`\${WORK:-./data}:/data`] });
    await compose('create', { WORK: './other' });
    expect((await sh('exec kafka', 'cat /data/file')).stdout).toBe('other');
    expect((await sh('run kafka', 'cat /data/file')).stdout).toBe('data');
  });

  test.each([
    ['-v ./other:/data', [true, false]],
    ['-v ./other:/data/', [true, false]],
    ['-v ./data:/data:ro', [true, true]],
    ['-v named:/data', [true, true]],
    ['-v /data', [true, true]],
    ['-v ./new:/data', [true, true]],
  ])('run %s replaces the mount', async (option, expected) => {
    write({ volumes: ['./data:/data'] });
    await sh(`run ${option} kafka`, 'rm -f /data/file');
    expect(hostHas('data', 'other')).toEqual(expected);
  });

  test.each([
    { tmpfs: '/data/inner:size=1m', volumes: ['./data:/data'] },
    { volumes: ['./data:/data', { type: 'tmpfs', target: '/data/inner' }] },
    { volumes: ['./data:/data', 'named:/data/inner'] },
  ])('%j hides the files below', async (kafka) => {
    write(kafka);
    await compose('create');
    await sh('exec kafka', 'rm -f /data/inner/file; echo a > /data/inner/new');
    expect(readdirSync(join(cwd, 'data/inner'))).toEqual(['file']);
    expect((await sh('exec kafka', 'cat /data/inner/*')).stdout).toBe('a\n');
  });

  test('the text of a secret is not stored, and is unknown when it has changed', async () => {
    write({ secrets: ['token'] }, { secrets: { token: { environment: 'TOKEN' } } });
    await compose('create', { TOKEN: 'hunter2' });
    const read = (TOKEN: string) => sh('exec kafka', 'cat /run/secrets/token', { TOKEN });
    expect(await read('hunter2')).toMatchObject({ code: 0, stdout: 'hunter2' });
    expect(await read('other')).toMatchObject({ code: 1, stdout: '' });
    expect(readFileSync(metadataPath(), 'utf8')).not.toContain('hunter2');
  });

  const metadataPath = (): string => join(projects, readdirSync(projects).sort()[0] ?? '', 'compose.json');

  test('of an earlier release are read-only from another directory', async () => {
    write({ volumes: ['./data:/data'] });
    await compose('create');
    const metadata = JSON.parse(readFileSync(metadataPath(), 'utf8'));
    const inOther = (_key: string, value: unknown): unknown => (value === cwd ? join(cwd, 'other') : value);
    writeFileSync(metadataPath(), JSON.stringify({ ...metadata, containers: undefined }, inOther));
    expect((await sh('exec kafka', 'rm /data/file')).error).toContain('earlier release');
  });

  describe.each([
    ['0.8.0', {}],
    [
      '0.7.0',
      { environmentDigests: undefined, environmentNames: undefined, dataLocation: undefined, keepsData: 'always' },
    ],
  ])('of %s', (_release, fields) => {
    test.each([
      ['the same file', {}, 0, true],
      ['another variable', { HOURS: '2' }, 0, false],
      ['an edited file', {}, 60, false],
    ])('with %s', async (_name, env, laterSeconds, isWritable) => {
      write({ volumes: ['./data:/data'], environment: { KAFKA_LOG_RETENTION_HOURS: `\${HOURS:-1}` } });
      await compose('create', env);
      const metadata = JSON.parse(readFileSync(metadataPath(), 'utf8'));
      writeFileSync(metadataPath(), JSON.stringify({ ...metadata, ...fields, containers: undefined }));
      if (laterSeconds > 0) utimesSync(metadataPath(), 0, Date.now() / 1000 - laterSeconds);
      const { stdout, error } = await sh('exec kafka', 'cat /data/file > /tmp/a; cat /tmp/a; rm /data/file');
      expect([stdout, error.includes('earlier release'), hostHas('data')]).toEqual([
        'data',
        !isWritable,
        [!isWritable],
      ]);
      await compose('create');
      expect((await sh('exec kafka', 'echo a > /data/new')).code).toBe(0);
    });
  });
});

describe('files', () => {
  const PLACES = ['tmp', 'etc/memory', 'etc/anonymous', 'etc/named', 'etc/shared'];
  const KAFKA = { tmpfs: '/etc/memory', volumes: ['/etc/anonymous', 'named:/etc/named', 'shared:/etc/shared'] };
  const remaining = async (start = 'exec kafka'): Promise<string> => {
    const script = `for p in ${PLACES.join(' ')}; do [ -f /$p/a ] && cat /$p/a; done`;
    return (await sh(start, script)).stdout.trim().replaceAll('\n', ' ');
  };
  beforeEach(async () => {
    write(KAFKA);
    await compose('create');
    await sh('exec kafka', `for p in ${PLACES.join(' ')}; do echo \${p#*/} > /$p/a; done`);
  });

  test.each([
    ['create', 'tmp memory anonymous named shared'],
    ['stop', 'tmp anonymous named shared'],
    ['create --force-recreate', 'anonymous named shared'],
    ['rm -f', 'named shared'],
    ['down', 'named shared'],
    ['down -v client', 'tmp memory anonymous named shared'],
    ['down -v kafka', 'named shared'],
    ['down -v', 'shared'],
  ])('after %s: %s', async (line, expected) => {
    await compose(line);
    await compose('create');
    expect(await remaining()).toBe(expected);
  });

  test('up recreates only a changed service', async () => {
    await sh('exec client', 'echo client > /tmp/a');
    write({ ...KAFKA, labels: ['a=b'] });
    await compose('create');
    expect([await remaining(), await remaining('exec client')]).toEqual(['anonymous named shared', 'client']);
  });

  test('up recreates no service that it does not name, and none with --no-recreate', async () => {
    await sh('exec client', 'echo client > /tmp/a');
    await compose('create --force-recreate kafka');
    expect(await remaining('exec client')).toBe('client');
    write({});
    await compose('create --no-recreate');
    expect(await remaining()).toBe('anonymous named shared');
  });

  test('rm removes the files of a service that ottla does not run', async () => {
    await sh('exec client', 'echo client > /tmp/a');
    await compose('rm -f client');
    expect([await remaining('exec client'), await remaining()]).toEqual(['', expect.stringContaining('tmp')]);
  });

  test('down -v SERVICE keeps a volume that no service mounts', async () => {
    write(KAFKA, { volumes: { named: {}, shared: { external: true }, spare: {} } });
    await sh('run -v spare:/spare kafka', 'echo dump > /spare/a');
    await compose('down -v kafka');
    expect((await sh('run -v spare:/spare kafka', 'cat /spare/a')).stdout).toBe('dump\n');
  });

  test('the files stay until the last cluster of the project is purged', () => {
    const [first = '', files = ''] = readdirSync(projects).sort();
    const both = [first, `${first}.second`].map((name) => join(projects, name));
    purgeStoredFiles(both.slice(1));
    expect(existsSync(join(projects, files))).toBe(true);
    rmSync(join(projects, first), { recursive: true });
    purgeStoredFiles(both.slice(1));
    expect(readdirSync(projects)).toEqual([]);
  });

  test('other services and run share only the volumes', async () => {
    await sh('run client', 'echo run | tee /tmp/a >> /mnt/a');
    expect([await remaining('run kafka'), await remaining('run client')]).toEqual(['named run shared', '']);
  });

  test('down -v also removes a volume that an earlier down has left', async () => {
    await compose('down');
    await compose('down -v');
    expect(await remaining()).toBe('shared');
  });

  test('down -v keeps the volumes that its files do not declare', async () => {
    await sh('run -v backup:/backup kafka', 'echo dump > /backup/a');
    write({}, { services: { kafka: { image: 'apache/kafka' } }, volumes: {} }, 'other.yaml');
    await compose('-f other.yaml down -v');
    expect(await remaining()).toBe('named shared');
    await compose('down -v');
    expect((await sh('run -v backup:/backup kafka', 'cat /backup/a')).stdout).toBe('dump\n');
  });

  test.each([
    ['ls /tmp /etc/memory /etc/named', 1],
    ['rm /etc/memory/a; echo /etc/memory/* /etc/named/*', 1],
    ['rm /etc/named/a; ls /etc/named', 0],
    ['echo a > /etc/kafka/a; ls /etc/kafka', 0],
  ])('after %s, %i tools delete', async (script, count) => {
    expect((await sh('exec kafka', `${script}; kafka-topics --delete`)).calls).toHaveLength(count);
  });

  test('the files of a volume in which nothing is stored are unknown', async () => {
    expect((await sh('run -v new:/new kafka', 'ls /new; kafka-topics --delete')).calls).toEqual([]);
  });

  test.each([
    ['compose down -v', ['external.shared']],
    ['purge shop --yes', []],
  ])('%s finishes one that was interrupted', async (line, expected) => {
    const [cluster = '', files = ''] = readdirSync(projects)
      .sort()
      .map((name) => join(projects, name));
    // Each removes these first.
    rmSync(line.includes('down') ? cluster : join(files, 'container.kafka', 'tmp'), { recursive: true });
    expect(await call(line.split(' '))).toMatchObject({ code: 0 });
    expect(existsSync(files) ? readdirSync(files) : []).toEqual(expected);
  });

  test('down -v and purge of a project with a similar name, or in another --data-dir, keep the files', async () => {
    for (const options of ['-p shop', '--data-dir shop.data'])
      for (const line of ['create', 'down -v']) await compose(`${options} ${line}`);
    await compose('-p sho create');
    expect(await call(['purge', 'sho', '--yes'])).toMatchObject({ code: 0 });
    expect(await remaining()).toBe('tmp memory anonymous named shared');
  });

  test('purge removes all, but no file of the user', async () => {
    const directory = join(projects, readdirSync(projects).find((name) => name.endsWith('+files')) ?? '');
    writeFileSync(join(directory, 'notes'), '');
    symlinkSync(join(cwd, 'data'), join(directory, 'volume.mine'));
    expect(await call(['purge', 'shop', '--yes'])).toMatchObject({ code: 0 });
    expect([readdirSync(directory).sort(), hostHas('data')]).toEqual([['notes', 'volume.mine'], [true]]);
  });

  test.each(['rm -r /etc/named/$UNSET*', 'curl a > /etc/named/a'])(
    '%s does not lose the file of a volume',
    async (script) => {
      expect([(await sh('exec kafka', script)).code, await remaining()]).toEqual([1, expect.stringContaining('named')]);
    },
  );
});
