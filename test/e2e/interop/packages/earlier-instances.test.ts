/**
 * Goal: today's package lists every kind of instance that a release has created, under the same name. It starts each by that name
 * with its options, addresses and data, and purges it without touching the others. earlier-data.test.ts has the releases before 0.6.0.
 */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import {
  freePort,
  removeTempDir as removeDirectory,
  createTempDir as temporaryDirectory,
} from '../../../support/processes.ts';
import { type Build, buildRelease, liveReleasesSince, releasesUpTo } from '../../releases/builds.ts';
import { Machine, onMachine } from '../../releases/harness.ts';
import { type Check, CONFIG, INSTANCE_KINDS, type InstanceKind } from '../../releases/instances.ts';
import { installToday } from '../../releases/today.ts';

const SLOW_MS = 1_200_000;
const directory = temporaryDirectory();
let today: Build;
beforeAll(async () => {
  today = await installToday(directory);
}, SLOW_MS);
afterAll(() => removeDirectory(directory));

interface Row {
  readonly name: string;
  readonly kind: string;
  readonly state: string;
  readonly dataDirs: readonly string[];
}
interface Status {
  readonly nodes: readonly { readonly id: number; readonly roles: readonly string[]; readonly pid?: number }[];
}

const without = <T>(value: T, fields: readonly string[]): T =>
  JSON.parse(JSON.stringify(value, (field, inner) => (fields.includes(field) ? undefined : inner)));
const list = async (machine: Machine): Promise<Row[]> =>
  without(await machine.json<Row[]>('ottla ps --json'), ['sizeBytes', 'isOlderVersion']);
const statusOf = (machine: Machine, name: string): Promise<Status> => machine.json(`ottla status ${name} --json`);

/** Writes two records, and commits the offset between them. */
async function writeOrders(machine: Machine, name: string): Promise<Check> {
  const run = (words: string, input = '') => machine.run(`ottla ${words} --profile ${name}`, { input });
  await run('produce orders --create 1', `${name}\nunread\n`);
  await run('groups reset billing -t orders --to 1 --create --yes');
  return async () => {
    await run('produce orders', 'new');
    expect(await run('consume orders --exit')).toBe(`${name}\nunread\nnew\n`);
    expect(await run('consume orders -g billing -n 1')).toBe('unread\n');
  };
}

async function create(machine: Machine, kind: InstanceKind) {
  const port = await freePort();
  const checkOptions = await kind.create(machine, port);
  const rows = await list(machine);
  const names = kind.listed.map((pattern) => {
    const found = rows.filter((row) => pattern.test(`${row.kind} ${row.name}`));
    expect(found, `${pattern} in ${JSON.stringify(rows)}`).toHaveLength(1);
    return found[0]?.name ?? '';
  });
  const target = names.at(-1) ?? '';
  await machine.run(`ottla ready --wait 1m --profile ${target}`);
  const checkOrders = await writeOrders(machine, target);
  const statuses = await Promise.all(names.map((name) => statusOf(machine, name)));
  return { names, target, statuses, checkOrders, checkOptions };
}

describe.each(liveReleasesSince('0.6.0'))('instances of %s', { timeout: SLOW_MS }, (version) => {
  const isAtLeast = (other: string): boolean => releasesUpTo({ name: version }).includes(other);
  const kinds = INSTANCE_KINDS.filter(({ since = '0.6.0' }) => isAtLeast(since));
  let release: Build;
  beforeAll(async () => {
    release = await buildRelease(version, { hasTypes: false });
  }, SLOW_MS);

  // All kinds share one machine, so their names and records have neighbours. earlier-data.test.ts also upgrades a running broker and cluster.
  describe.each(['stopped', ...(IS_FULL_RUN ? ['running'] : [])])('that are %s at the upgrade', (state) => {
    const created = new Map<InstanceKind, Awaited<ReturnType<typeof create>>>();
    let machine: Machine;
    let rows: Row[];
    beforeAll(async () => {
      machine = new Machine(release);
      for (const kind of kinds) created.set(kind, await create(machine, kind));
      if (state === 'stopped') await machine.run('ottla stop --all');
      rows = await list(machine);
      machine.build = today;
    }, SLOW_MS);
    afterAll(() => machine.close());

    test('are listed as before', async () => {
      expect(rows.map((row) => row.state)).toEqual(kinds.flatMap(({ listed }) => listed.map(() => state)));
      expect(await list(machine)).toMatchObject(rows);
    });

    for (const kind of kinds) {
      test(`${kind.title} can still be stopped, started and removed`, async () => {
        const { names, target, statuses, checkOrders, checkOptions } = created.get(kind) ?? expect.unreachable();
        // Relative paths in the stored options must not depend on the working directory.
        const elsewhere = { cwd: machine.directory };
        const start = () => machine.jsonLines(`ottla start ${names.join(' ')} --json`, elsewhere);
        expect(await machine.run(`ottla logs ${target}`, elsewhere)).not.toBe('');
        if (state === 'running') {
          expect(await start()).toMatchObject(statuses.map((status) => ({ ...status, wasRunning: true })));
          await machine.run(`ottla stop ${names.toReversed().join(' ')}`, elsewhere);
        }
        expect(await start()).toMatchObject(
          statuses.map((status) => ({ ...without(status, ['pid']), wasRunning: false })),
        );
        const broker = statuses.at(-1)?.nodes.findLast(({ roles }) => roles.includes('broker'))?.id;
        const getConfig = `ottla configs get ${CONFIG.name} --broker ${broker} --profile ${target} --json`;
        expect(await machine.json(getConfig)).toMatchObject([CONFIG]);
        await checkOrders();
        await checkOptions?.();

        await machine.run(`ottla purge ${names.toReversed().join(' ')} --yes`, elsewhere);
        const dataDirs = rows.filter(({ name }) => names.includes(name)).flatMap((row) => row.dataDirs);
        rows = rows.filter(({ name }) => !names.includes(name));
        expect(dataDirs.filter(existsSync)).toEqual([]);
        expect((await list(machine)).map(({ name }) => name)).toEqual(rows.map(({ name }) => name));
      });
    }
  });

  test.each([
    ['broker', 'serve'],
    ['cluster', 'cluster up --brokers 1'],
  ])('a killed %s whose directory is missing at the upgrade starts when it is back', (_, command) =>
    onMachine(release, async (machine) => {
      await machine.run(`ottla ${command} -d --name usb --data-dir mounted --port ${await freePort()}`);
      const checkOrders = await writeOrders(machine, 'usb');
      const status = await statusOf(machine, 'usb');
      for (const { pid } of status.nodes) process.kill(pid ?? expect.unreachable(), 'SIGKILL');
      await expect.poll(() => list(machine)).toMatchObject([{ state: 'stopped' }]);
      renameSync(join(machine.cwd, 'mounted'), join(machine.cwd, 'unmounted'));
      const [row] = await list(machine);

      machine.build = today;
      expect(await list(machine)).toMatchObject([{ ...row, name: 'usb', isMissing: true }]);
      renameSync(join(machine.cwd, 'unmounted'), join(machine.cwd, 'mounted'));
      expect(await machine.json('ottla start usb --json')).toMatchObject(without(status, ['pid']));
      await checkOrders();
    }),
  );

  if (isAtLeast('0.7.0')) {
    test('a cluster that has lost its cluster.json starts with its options and variables', () =>
      onMachine(release, async (machine) => {
        const options = `--brokers 1 --data-dir nodes --port ${await freePort()} --user admin:secret`;
        await machine.run(`ottla cluster up -d --name lab ${options}`, { env: { KAFKA_NUM_PARTITIONS: CONFIG.value } });
        const checkOrders = await writeOrders(machine, 'lab');
        const status = await statusOf(machine, 'lab');
        await machine.run('ottla stop lab');
        rmSync(join(machine.cwd, 'nodes/cluster.json'));

        machine.build = today;
        expect(await machine.json('ottla start lab --json')).toMatchObject(without(status, ['pid']));
        const getConfig = `ottla configs get ${CONFIG.name} --broker 1 --profile lab --json`;
        expect(await machine.json(getConfig)).toMatchObject([CONFIG]);
        await checkOrders();
      }));
  }

  if (isAtLeast('0.8.0')) {
    test('a running broker that was restarted stays older than another, which remains the default target', () =>
      onMachine(release, async (machine) => {
        for (const name of ['older', 'newer'])
          await machine.run(`ottla start ${name} --create --port ${await freePort()} --topic ${name}`);
        await machine.run('ottla restart older');

        machine.build = today;
        expect(await machine.json('ottla status --json')).toMatchObject({ name: 'newer' });
      }));
  }

  test('a running ephemeral broker is found, and leaves nothing when it stops', () =>
    onMachine(release, async (machine) => {
      await machine.run('ottla serve -d --ephemeral --port 0');
      const rows = await list(machine);
      const { name, dataDirs } = rows[0] ?? expect.unreachable();
      const checkOrders = await writeOrders(machine, name);

      machine.build = today;
      expect(await list(machine)).toMatchObject(rows);
      await checkOrders();
      await machine.run(`ottla stop ${name}`);
      expect([await list(machine), dataDirs.filter(existsSync)]).toEqual([[], []]);
    }));

  test('a read-only profile keeps its tunnel, and guards the cluster whose id it remembers', () =>
    onMachine(release, async (machine) => {
      const port = await freePort();
      const [first, closed, second] = [port, port + 1, port + 2].map((number) => `127.0.0.1:${number}`);
      await machine.run(`ottla serve -d --name shop --port ${port} --topic orders`);
      await machine.run(`ottla profile add guarded -b ${closed} --connect-to ${closed}=${first} --read-only`);
      await machine.run('ottla profile use guarded');
      expect(await machine.run('kafka-topics --list --profile guarded')).toBe('orders\n');
      const profiles = await machine.json<object>('ottla profile list --json');

      machine.build = today;
      expect(await machine.json('ottla profile list --json')).toMatchObject(profiles);
      const moveTo = async (newPort: number): Promise<void> => {
        await machine.run('ottla stop shop');
        await machine.run(`ottla start shop --port ${newPort}`);
      };
      // Now the profile's own address does not answer.
      await moveTo(port + 2);
      expect(await machine.run(`ottla topics delete orders -b ${second} --json`, { code: 1 })).toContain('READ_ONLY');
      await moveTo(port);
      expect(await machine.run('kafka-topics --list --profile guarded')).toBe('orders\n');
    }));
});
