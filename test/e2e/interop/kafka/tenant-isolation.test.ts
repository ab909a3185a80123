/**
 * Goal: with OTTLA_USE, on Apache Kafka with ACLs, nothing changes that belongs to another team, although that team creates, deletes and
 * commits under the same names. The tests' user may use all groups, but sees only the topics `test-*`. OTTLA_GUEST_SEEDS=FIRST,COUNT
 * chooses other seeds.
 */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ConfigResourceType, describeConfigs } from '../../../../src/client/admin/configs.ts';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  createAcls,
} from '../../../../src/client/admin/security/acls.ts';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { createPartitions } from '../../../../src/client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../../../src/client/index.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { type StartBrokerOptions, startBroker } from '../../../../src/index.ts';
import { committed, directoryWith, valuesOf } from '../../../services/test-api/seeds/harness.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { AUTHORIZER, clientOf, plainUsers, saslSettingsOf, settingsFile } from '../../../support/secured-http.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { tempDirEnv } from '../../../support/system.ts';
import { until } from '../../../support/wait.ts';
import { Party } from './tenant-isolation/other-tenant.ts';

const NAMES = ['test-orders', 'test-users', 'test-audit'];
const GROUPS = ['billing', 'shipping'];
const HIDDEN = 'payments';
const COMPACT = { 'cleanup.policy': 'compact' };
const SEEDS = seedsOf(1, 3, 'OTTLA_GUEST_SEEDS');

describe.skipIf(isMissing(apacheKafka))('Apache Kafka with ACLs', () => {
  const kafka = { bootstrapServers: '' };
  const variables: Record<string, string> = {};
  let directory: string;
  let server: BackgroundProcess;
  let admin: KafkaClient;
  let party: Party;

  beforeAll(async () => {
    directory = createTempDir();
    const [port, loginPort, controllerPort] = [await freePort(), await freePort(), await freePort()];
    const listeners = `PLAINTEXT://localhost:${port},LOGIN://localhost:${loginPort},CONTROLLER://localhost:${controllerPort}`;
    const properties = Object.entries({
      ...{ listeners, 'advertised.listeners': listeners, ...plainUsers('LOGIN'), ...AUTHORIZER },
      'controller.quorum.bootstrap.servers': `localhost:${controllerPort}`,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
      'super.users': 'User:ANONYMOUS',
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 1,
    }).map((pair) => pair.join('='));
    server = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...properties], {
      env: { HEAP: '-Xmx384m' },
    });
    await until('Kafka has started', () => /Kafka Server started/.test(server.stdout + server.stderr), 120_000);
    kafka.bootstrapServers = `localhost:${port}`;
    admin = await clientOf(kafka.bootstrapServers, {});
    const granted = {
      principal: 'User:bob',
      host: '*',
      operation: AclOperation.ALL,
      permissionType: AclPermission.ALLOW,
    };
    const all = { ...granted, resourceName: '*', patternType: AclPattern.LITERAL };
    await createAcls(admin, [
      { ...all, resourceType: AclResource.GROUP },
      { ...all, resourceType: AclResource.TRANSACTIONAL_ID },
      { ...granted, resourceType: AclResource.TOPIC, resourceName: 'test-', patternType: AclPattern.PREFIXED },
    ]);
    party = new Party(admin, kafka.bootstrapServers);
    await party.create(HIDDEN);
    variables['OTTLA_USE'] = `localhost:${loginPort}`;
    // A call waits in vain for a topic that the party has deleted.
    variables['OTTLA_COMMAND_CONFIG'] = settingsFile(directory, {
      ...saslSettingsOf('bob', 'SASL_PLAINTEXT'),
      'request.timeout.ms': '10000',
    });
  }, 240_000);
  afterAll(async () => {
    admin.close();
    await server.stop('SIGKILL');
    removeTempDir(directory);
  });

  /** Starts a run. Runs with different temporary directories are as if on different machines. */
  async function guest(options: StartBrokerOptions = {}, machine = directoryWith()) {
    for (const [name, value] of Object.entries({ ...variables, ...tempDirEnv(machine) })) vi.stubEnv(name, value);
    const broker = await startBroker(options).finally(() => vi.unstubAllEnvs());
    onTestFinished(() => broker.close());
    return broker;
  }

  function warnings(): string[] {
    const texts: string[] = [];
    const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void texts.push(String(text)));
    onTestFinished(() => spy.mockRestore());
    return texts;
  }

  async function expectOnlyTheirs(): Promise<void> {
    expect(await party.inKafka()).toEqual(party.ledger);
    expect((await listTopics(admin)).map(({ name }) => name)).toEqual([...party.ledger.keys()].sort());
  }

  test('a topic that has taken the place of one of the run is left alone, and a warning says so', async () => {
    const texts = warnings();
    const broker = await guest({ seed: { topics: [{ name: 'test-orders', partitions: 1, records: ['ours'] }] } });
    await broker.createTopic('test-orders');
    const state = await broker.remember();
    await party.replace('test-orders');
    await broker.clear();
    const calls = [
      () => broker.clear({ reseed: true }),
      () => broker.restore(state),
      () => broker.produce('test-orders', ['x']),
      () => broker.createTopic('test-orders'),
      () => broker.deleteTopic('test-orders'),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toThrow('left alone');
    await broker.close();
    expect(texts).toEqual([expect.stringContaining('the topic test-orders stays')]);
    await expectOnlyTheirs();
    await party.delete('test-orders');
  });

  test('groups and transactions that may use hidden topics stay', async () => {
    const texts = warnings();
    await party.commit('seeded', HIDDEN, 1);
    await party.commit('reader', HIDDEN, 2);
    const groups = ['seeded', 'made'].map((id) => ({ id, offsets: { 'test-orders': 1 } }));
    const broker = await guest({ seed: { topics: [{ name: 'test-orders', records: ['ours'] }], groups } });
    await party.commit('made', HIDDEN, 3);
    await alterConsumerGroupOffsets(admin, 'reader', [{ topic: 'test-orders', partition: 0, offset: 1 }]);
    const producer = await RawProducer.start(kafka.bootstrapServers, 'theirs');
    await producer.untilWritten(HIDDEN, 'hidden', { index: 1 });
    await producer.untilWritten('test-orders', 'visible');
    await broker.clear();
    expect(await committed(kafka, 'seeded')).toEqual({ 'payments-0': 1 });
    expect(texts).toEqual([expect.stringContaining('the transaction theirs is open in test-orders')]);
    expect((await producer.end(true)).errorCode).toBe(0);
    await broker.close();
    await expectOnlyTheirs();
  });

  test('a run on another machine keeps its topics', async () => {
    const first = await guest({ topics: [{ name: 'test-orders', records: ['first'] }] });
    await expect(guest({ topics: ['test-orders'] })).rejects.toThrow('That run may still use it');
    expect(await valuesOf(first, 'test-orders')).toEqual(['first']);
    await first.close();
    await party.create('test-orders', { 'max.compaction.lag.ms': '8071230000042001' });
    await expect(guest({ topics: ['test-orders'] })).rejects.toThrow('That run may still use it');
    await expectOnlyTheirs();
    await party.delete('test-orders');
  });

  test('a return gives the topics of the run their shapes and seeds', async () => {
    const records = [{ key: 'k', value: 'seeded' }];
    const broker = await guest({
      topics: ['test-orders:1'],
      seed: { topics: [{ name: 'test-users', configs: COMPACT, records }] },
    });
    const state = await broker.remember();
    await broker.seed({ topics: [{ name: 'test-audit', records }] });
    await broker.produce('test-users', [{ key: 'other', value: 'of the test' }]);
    await createPartitions(admin, new Map([['test-orders', { totalCount: 3 }]]));
    await until('the broker knows the partitions', () =>
      broker.createTopic('test-orders:3').then(
        () => true,
        () => false,
      ),
    );
    await Promise.all([broker.restore(state), broker.clear({ reseed: true })]);
    expect(await broker.topics()).toEqual(['test-orders', 'test-users']);
    expect(await valuesOf(broker, 'test-users')).toEqual(['seeded']);
    await broker.createTopic('test-orders:1');
    const [users] = await describeConfigs(admin, [{ type: ConfigResourceType.TOPIC, name: 'test-users' }], {
      names: ['cleanup.policy'],
    });
    expect(users?.entries).toMatchObject([{ value: 'compact' }]);
  });

  test.each(SEEDS)(
    'random calls beside a random party, seed %i',
    async (seed) => {
      warnings();
      const random = seededRandom(seed);
      const any = <T>(values: readonly T[]): T => values[random.int(values.length)] as T;
      const broker = await guest();
      let state = await broker.remember();
      const records = [{ key: 'k', value: 'ours' }];
      const calls: ((name: string, group: string) => Promise<unknown>)[] = [
        (name) => broker.createTopic({ name, configs: COMPACT }),
        (name) => broker.produce(name, records),
        (name, id) => broker.seed({ topics: [{ name, records }], groups: [{ id, offsets: { [name]: 1 } }] }),
        (name) => broker.deleteTopic(name),
        () => broker.clear(),
        () => broker.clear({ reseed: true }),
        () => broker.restore(state),
        async () => {
          state = await broker.remember();
        },
      ];
      const steps: ((name: string, group: string) => Promise<unknown>)[] = [
        (name) => party.create(name, any([{}, COMPACT])),
        (name) => party.delete(name),
        (name) => party.delete(name),
        (name, group) => party.commit(group, name, 1 + random.int(4)),
        (_, group) => party.commit(group, HIDDEN, 1 + random.int(4)),
      ];
      let successes = 0;
      for (let round = 0; round < 30; round++) {
        const name = any(NAMES);
        // Kafka changes records and configs only by name. So the party takes a topic from the run between its calls, not during one.
        if (random.int(6) === 0) await party.replace(any(NAMES));
        const call = any(calls)(name, any(GROUPS)).then(
          () => successes++,
          (error) => expect(error.name, error.stack).toBe('KafkaError'),
        );
        await Promise.all([call, any(steps)(any([name, ...NAMES]), any(GROUPS))]);
        expect(await party.inKafka(), `round ${round}`).toEqual(party.ledger);
      }
      expect(successes).toBeGreaterThan(5);
      await broker.close();
      await expectOnlyTheirs();
    },
    600_000,
  );
});
