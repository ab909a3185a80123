/**
 * Goal: with OTTLA_USE the calls for tests work with Apache Kafka, leave all that is not theirs, and remove what they made. `ottla ui`
 * draws its pictures from Apache Kafka's answers.
 */
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { transactionalIds } from '../../../../src/admin/inspect/transactions.ts';
import { deleteGroups } from '../../../../src/client/admin/groups/group-changes.ts';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { listGroups } from '../../../../src/client/admin/groups/list-groups.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { listOffsetsAt, OffsetSpec } from '../../../../src/client/admin/topics/offsets.ts';
import { createTopics } from '../../../../src/client/admin/topics/topic-changes.ts';
import { unwrapResults } from '../../../../src/client/results.ts';
import { type StartBrokerOptions, startBroker, startCluster } from '../../../../src/index.ts';
import { committed, directoryWith, seedFile, valuesOf, withAdmin } from '../../../services/test-api/seeds/harness.ts';
import { findChromium, openPage, startBrowser } from '../../../support/browser.ts';
import { ottla } from '../../../support/built-ottla.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
  repository,
  run,
} from '../../../support/processes.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { untilTopicsKnown } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const SEED = `
topics:
  - { name: orders, records: [a, b] }
  - { name: users, configs: { cleanup.policy: compact }, records: [{ key: k, value: v }] }
groups:
  - { id: billing, offsets: { orders: 1 } }
`;
const OTTLA = join(repository, 'bin/ottla');
const FOREIGN = { topics: ['foreign'], groups: ['foreign-group'], transactions: ['foreign-transaction'] };

describe.skipIf(isMissing(apacheKafka))('Apache Kafka', () => {
  const kafka = { bootstrapServers: '' };
  let directory: string;
  let server: BackgroundProcess;

  beforeAll(async () => {
    directory = createTempDir();
    const port = await freePort();
    server = new BackgroundProcess(apacheKafka, ['broker', directory, String(port)], { env: { HEAP: '-Xmx384m' } });
    await until('Kafka has started', () => /Kafka Server started/.test(server.stdout + server.stderr), 120_000);
    kafka.bootstrapServers = `localhost:${port}`;
    await withAdmin(kafka, async (client) => {
      await createTopics(client, [{ name: 'foreign', numPartitions: 1 }]);
      await untilTopicsKnown(kafka.bootstrapServers, 'foreign');
      await (await RawProducer.start(kafka.bootstrapServers, 'foreign-transaction')).untilWritten('foreign', 'theirs');
      unwrapResults(
        await alterConsumerGroupOffsets(client, 'foreign-group', [{ topic: 'foreign', partition: 0, offset: 1 }]),
      );
    });
  }, 240_000);
  afterAll(async () => {
    await server.stop('SIGKILL');
    removeTempDir(directory);
  });

  const inKafka = () =>
    withAdmin(kafka, async (client) => ({
      topics: (await listTopics(client)).map(({ name }) => name),
      groups: (await listGroups(client)).groups.map(({ groupId }) => groupId).sort(),
      transactions: await transactionalIds(client, { states: ['Ongoing'] }),
    }));

  async function expectOnlyForeign(): Promise<void> {
    await expect.poll(inKafka, { timeout: 30_000 }).toEqual(FOREIGN);
    const offsets = await withAdmin(kafka, async (client) => {
      const at = async (time: number) =>
        unwrapResults(await listOffsetsAt(client, [{ topic: 'foreign', partition: 0 }], time));
      return [await at(OffsetSpec.EARLIEST), await at(OffsetSpec.LATEST)].map(
        (found) => found.get('foreign-0')?.offset,
      );
    });
    expect(offsets).toEqual([0, 1]);
    expect(await committed(kafka, 'foreign-group')).toEqual({ 'foreign-0': 1 });
  }

  function useKafka(): void {
    vi.stubEnv('OTTLA_USE', kafka.bootstrapServers);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  async function guest(options: StartBrokerOptions = {}) {
    useKafka();
    const broker = await startBroker(options);
    onTestFinished(() => broker.close());
    return broker;
  }

  test('clear and close touch only the topics, groups and transactions of the run', async () => {
    const broker = await guest({ topics: [{ name: 'first', records: ['f'] }], seed: seedFile(SEED) });
    expect(await committed(broker, 'billing')).toEqual({ 'orders-0': 1 });
    await broker.produce('made', ['m']);
    await (await RawProducer.start(kafka.bootstrapServers, 'own-transaction')).untilWritten('orders', 'open');
    await broker.clear();
    expect(await inKafka()).toEqual({ ...FOREIGN, topics: ['first', 'foreign', 'made', 'orders', 'users'] });
    const values = () => Promise.all(['first', 'made', 'orders', 'users'].map((name) => valuesOf(broker, name)));
    expect(await values()).toEqual([[], [], [], []]);
    await broker.clear({ reseed: true });
    expect(await values()).toEqual([['f'], [], ['a', 'b'], ['v']]);
    expect(await committed(broker, 'billing')).toEqual({ 'orders-0': (await broker.records('orders'))[1]?.offset });
    await broker.close();
    await expectOnlyForeign();
  });

  test.skipIf(findChromium() === undefined)(
    'ottla ui shows the flow, the log, the charts and the replicas',
    async () => {
      const broker = await guest({ seed: seedFile(SEED) });
      const ui = new BackgroundProcess(process.execPath, [
        OTTLA,
        'ui',
        '--bootstrap-server',
        kafka.bootstrapServers,
        '--port',
        '0',
      ]);
      onTestFinished(async () => void (await ui.stop('SIGKILL')));
      // The group belongs to no run. After a failure it would stay, and fail the next tests.
      onTestFinished(async () => void (await withAdmin(kafka, (client) => deleteGroups(client, ['audit']))));
      const reader = new BackgroundProcess(process.execPath, [
        ...[join(repository, 'bin/kafka-console-consumer'), '--bootstrap-server', kafka.bootstrapServers],
        ...['--topic', 'users', '--group', 'audit', '--command-property', 'enable.auto.commit=false'],
      ]);
      onTestFinished(async () => void (await reader.stop('SIGTERM')));
      const browser = await startBrowser();
      onTestFinished(() => browser.close());
      const [url] = await ui.untilPrinted(/http:\S+/);
      const page = await openPage(browser, `${url}/flow`);
      page.setDefaultTimeout(60_000);
      await page.getByRole('link', { name: 'audit consumes users: unknown' }).waitFor();
      await reader.stop('SIGTERM');
      await page.getByRole('link', { name: 'billing consumes orders: stopped, lag 1;' }).click();
      await page.getByText('Lag 1, peak 1').waitFor();
      await broker.produce('orders', ['c']);
      for (const text of ['billing Lag 2 unassigned', 'Lag 2, peak 2']) await page.getByText(text).waitFor();
      await page.locator('.findings li', { hasText: /billing.*\b2\b/ }).waitFor();
      await page.getByRole('link', { name: 'orders', exact: true }).click();
      await page.getByRole('slider', { name: 'Records per second' }).waitFor();
      await page.getByText('offsets 0 to 2').waitFor();
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page
        .getByRole('region', { name: 'Broker 1' })
        .getByText(/orders\s*0 leader/)
        .waitFor();
      expect(page.errors).toEqual([]);
      await fetch(`${url}/_/groups/audit`, { method: 'DELETE' });
      await broker.close();
      await expectOnlyForeign();
    },
    240_000,
  );

  test('a name that belongs to somebody else is rejected', async () => {
    const broker = await guest({ topics: ['mine'] });
    const collision = /the topic foreign exists in the Kafka of OTTLA_USE/;
    await expect(startBroker({ topics: ['foreign'] })).rejects.toThrow(collision);
    await expect(broker.produce('foreign', ['x'])).rejects.toThrow(collision);
    await expect(broker.createTopic('foreign')).rejects.toThrow(collision);
    await expect(broker.seed({ topics: [{ name: 'foreign', records: ['x'] }] })).rejects.toThrow(collision);
    await expect(broker.seed({ groups: [{ id: 'foreign-group', offsets: { mine: 0 } }] })).rejects.toThrow(
      'left alone',
    );
    await expect(startBroker({ topics: ['mine'] })).rejects.toThrow('another run uses it now');
    await broker.close();
    await expectOnlyForeign();
  });

  test('calls and options that need ottla name OTTLA_USE', async () => {
    const broker = await guest();
    const cluster = await startCluster();
    onTestFinished(() => cluster.close());
    const calls = [
      () => startBroker({ config: { 'num.partitions': 3 } }),
      () => startBroker({ users: { alice: 'secret' } }),
      () => startBroker({ schemaRegistry: true }),
      async () => broker.fail('Produce', 'NOT_ENOUGH_REPLICAS'),
      async () => broker.url,
      () => broker.fault({ api: 'Produce', delayMs: 1 }),
      () => broker.requests(),
      () => broker.rebalance('foreign-group'),
      () => broker.expireTransaction('foreign-transaction'),
      () => broker.applyRetention('foreign'),
      () => broker.moveLeader('foreign', 0),
      () => broker.doctor(),
      () => broker.clear({ schemas: true }),
      () => broker.seed({ schemas: [{ subject: 'a-value', schema: '"long"' }] }),
      () => cluster.kill(1),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toThrow('OTTLA_USE');
    await expect(broker.waitForRecords('none', 1, { timeoutMs: 1 })).rejects.toMatchObject({
      errorName: 'REQUEST_TIMED_OUT',
    });
  });

  test('ottla exec serves the calls, and repeats a run that was killed', async () => {
    const env = { OTTLA_USE: kafka.bootstrapServers };
    const args = [OTTLA, 'exec', '--seed', seedFile(SEED), '--topic', 'named:2', '--until-stdin-ends'];
    const start = async () => {
      const exec = new BackgroundProcess(process.execPath, args, { env });
      const { url, variables } = JSON.parse((await exec.untilPrinted(/\{.*\}\n/))[0]);
      return { exec, url, variables };
    };
    await (await start()).exec.stop('SIGKILL');
    const { exec, url, variables } = await start();
    expect(variables).toMatchObject({ KAFKA_BOOTSTRAP_SERVERS: kafka.bootstrapServers });
    const orders = async () => (await fetch(`${url}/ottla/v1/topics/orders/records`)).json();
    expect(await orders()).toMatchObject({ records: [{ offset: 0 }, { offset: 1 }] });
    expect(await ottla('ottla', ['clear', '--reseed'], { env: { ...env, ...variables } })).toMatchObject({ code: 0 });
    expect(await orders()).toMatchObject({ records: [{ offset: 2 }, { offset: 3 }] });
    for (const path of ['/', '/ottla/v1/nodes', '/ottla/v1/faults'])
      expect(await (await fetch(url + path, { redirect: 'manual' })).text()).toContain('OTTLA_USE');
    const direct = await ottla('ottla', ['clear', '--bootstrap-server', kafka.bootstrapServers], { env });
    expect(direct).toMatchObject({ code: 1, stderr: expect.stringContaining('takes no calls by HTTP') });
    exec.child.stdin.end();
    expect(await until('exec ends', () => exec.exit, 60_000)).toMatchObject({ code: 0 });
    await expectOnlyForeign();
  });

  test('each file of vitest gets the seeded topics', async () => {
    const from = JSON.stringify(join(repository, 'dist/vitest.js'));
    const file = `import { broker } from ${from};
      test('seeded', async () => {
        await broker.produce('made', ['m']);
        await broker.clear({ reseed: true });
        await broker.produce('orders', ['c']);
        expect((await broker.records('orders')).map(({ value }) => value)).toEqual(['a', 'b', 'c']);
        await expect(broker.fail('Produce', 'NOT_ENOUGH_REPLICAS')).rejects.toThrow('OTTLA_USE');
      });`;
    const cwd = directoryWith({ 'kafka.yaml': SEED, 'a.test.mjs': file, 'b.test.mjs': file });
    const settings = `{ plugins: [ottla({ seed: 'kafka.yaml' })], test: { globals: true, testTimeout: 60000,
      server: { deps: { external: [/dist\\/[a-z-]+\\.js$/] } } } }`;
    const load = `import { createRequire } from 'node:module'; const { ottla } = createRequire(import.meta.url)(${from});`;
    writeFileSync(join(cwd, 'vitest.config.mjs'), `${load} export default ${settings};`);
    symlinkSync(join(repository, 'node_modules'), join(cwd, 'node_modules'));
    const vitest = join(repository, 'node_modules/vitest/vitest.mjs');
    const env = { OTTLA_USE: kafka.bootstrapServers, NO_COLOR: '1' };
    const { stdout, stderr } = await run(process.execPath, [vitest, 'run'], { cwd, env, timeoutMs: 180_000 });
    expect(stdout, stderr).toContain('2 passed (2)');
    await expectOnlyForeign();
  });
});
