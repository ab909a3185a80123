/**
 * Goal: in the versions that KIP-896 removed, a client gets from ottla what it gets from Apache Kafka 3.9. Users with different
 * ACLs send the requests of `permissions` in each of these versions. The tests run in order.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { AclOperation } from '../../../../src/common/protocol/acls.ts';
import type { ApiVersionsResponse } from '../../../../src/common/protocol/messages/18-api-versions.ts';
import { APIS_WITH_REMOVED_VERSIONS } from '../../../../src/common/protocol/removed-versions.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { batchOf } from '../../../support/batches.ts';
import { startKafka3 } from '../../../support/kafka-3.ts';
import { IS_KAFKA_LIVE, kafkaRecording } from '../../../support/kafka-recording.ts';
import { parseMessageSet } from '../../../support/message-sets.ts';
import {
  apacheKafka,
  type BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { type ApiCase, scriptOf } from './permissions/api-case.ts';
import { CLUSTER_CASES, TOKEN_CASES } from './permissions/cluster-cases.ts';
import { GROUP_CASES } from './permissions/group-cases.ts';
import {
  ADMIN,
  apiOf,
  CLUSTER_ID,
  expectSame,
  type Leeway,
  type ListenerType,
  PORTS,
  Side,
} from './permissions/harness.ts';
import {
  ACLS,
  ALICE,
  CLUSTER_USERS,
  createTokens,
  createTopics,
  POWERLESS,
  produceBody,
  propertiesOf,
  TOPICS,
} from './permissions/resources.ts';
import { TOPIC_CASES } from './permissions/topic-cases.ts';
import { ADMIN_SCRIPTS, CASES_OF_KAFKA_3 } from './removed-versions/admin.ts';
import { RECORD_SCRIPTS } from './removed-versions/records.ts';

const CASES = [...CASES_OF_KAFKA_3, ...TOPIC_CASES, ...GROUP_CASES, ...TOKEN_CASES, ...CLUSTER_CASES];
const WRITE_TXN_MARKERS = 27;

class OldSide extends Side {
  override comparable(value: unknown, leeway: Leeway, key = ''): unknown {
    if (key === 'records' && value instanceof Buffer) return parseMessageSet(value);
    // Kafka 3.9 prints its request object there, and ottla has the sentence of 4.4.
    const isDenial = key === 'errorMessage' && /is not authorized\.$|^The request needs/.test(String(value));
    return isDenial ? 'not authorized' : super.comparable(value, leeway, key);
  }

  override async versions(listener: ListenerType) {
    const keys = listener === 'broker' ? [...APIS_WITH_REMOVED_VERSIONS] : [];
    return new Map(keys.map((key) => [key, [...Array(apiOf(key).request.versions.min).keys()]]));
  }
}

function kafka3Properties(port: number): Record<string, string> {
  const common = Object.entries(propertiesOf(port)).filter(
    ([name]) => !/^(group\.(share|streams)|controller\.quorum)/.test(name),
  );
  return {
    ...Object.fromEntries(common),
    'controller.quorum.voters': `1@127.0.0.1:${port + PORTS.CONTROLLER}`,
    'advertised.listeners': `OPEN://127.0.0.1:${port},LOGIN://127.0.0.1:${port + PORTS.LOGIN}`,
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'log.cleaner.backoff.ms': '100',
  };
}

async function populate(side: Side): Promise<void> {
  await side.createAcls(ACLS.filter(({ operation }) => operation !== AclOperation.TWO_PHASE_COMMIT));
  await createTopics(side);
  await side.askUntil(ADMIN, [0, 9, produceBody(TOPICS, batchOf(['a', 'b', 'c']))]);
  for (const keyType of [0, 1]) await side.askUntil(ADMIN, [10, 3, { keyType, key: 'any' }]);
  await side.askUntil(ADMIN, [9, 5, { groupId: 'any', topics: null }]);
  await createTokens(side);
  await side.settle();
}

describe.skipIf(IS_KAFKA_LIVE && isMissing(apacheKafka))('responses equal those of Apache Kafka 3.9', () => {
  let ottla: Broker | undefined;
  let kafka: BackgroundProcess | undefined;
  const recording = kafkaRecording(new URL('removed-versions/kafka.json.br', import.meta.url));
  const sides = { ours: new OldSide(0), theirs: new OldSide(0), recording };
  const directory = createTempDir();

  beforeAll(async () => {
    const [ourPort, theirPort] = [await freePort(), await freePort()];
    ottla = await startBroker({ clusterId: CLUSTER_ID, config: kafka3Properties(ourPort) });
    if (IS_KAFKA_LIVE) kafka = await startKafka3(directory, CLUSTER_ID, kafka3Properties(theirPort));
    Object.assign(sides, { ours: new OldSide(ourPort), theirs: new OldSide(theirPort) });
    await Promise.all([populate(sides.ours), IS_KAFKA_LIVE && populate(sides.theirs)]);
  }, 600_000);

  afterAll(async () => {
    sides.ours.disconnect();
    sides.theirs.disconnect();
    await ottla?.close();
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  }, 60_000);

  test('each client API of 3.9 is advertised from the same version on', async () => {
    const oldestVersions = async (side: Side) =>
      (await side.ask<ApiVersionsResponse>(ADMIN, [18, 0, {}])).apiKeys.map(({ apiKey, minVersion }) => [
        apiKey,
        minVersion,
      ]);
    const theirs = (await recording(() => oldestVersions(sides.theirs))).filter(([key]) => key !== WRITE_TXN_MARKERS);
    expect(theirs.length).toBeGreaterThan(50);
    expect(await oldestVersions(sides.ours)).toEqual(expect.arrayContaining(theirs));
  });

  test.each([...APIS_WITH_REMOVED_VERSIONS].map((key) => [apiOf(key).request.name, key] as const))(
    'permissions for %s',
    (_, key) => {
      const apiCase = CASES.find(({ apiKey }) => apiKey === key) as ApiCase;
      return expectSame(sides, scriptOf(apiCase, [...POWERLESS, ALICE, ...CLUSTER_USERS]));
    },
  );

  test.each(Object.entries({ ...ADMIN_SCRIPTS, ...RECORD_SCRIPTS }))('%s', (_, script) => expectSame(sides, script));
});
