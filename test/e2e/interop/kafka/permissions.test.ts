/**
 * Goal: a user gets from ottla exactly what Apache Kafka 4.4 allows. Both have the same ACLs, topics, groups and transactions.
 * An anonymous user, a user without ACLs and users with some permissions send every API in every version to the broker listener
 * and to the controller listener, and the responses are compared field by field. The requests are in the directory `permissions`.
 * The tests run in order: later ones see what earlier ones have changed.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { KafkaNode } from '../../../support/kafka-node.ts';
import { IS_KAFKA_LIVE, kafkaRecording } from '../../../support/kafka-recording.ts';
import { apacheKafka, createTempDir, freePort, isMissing, removeTempDir } from '../../../support/processes.ts';
import { scriptOf } from './permissions/api-case.ts';
import { CLUSTER_CASES, TOKEN_CASES } from './permissions/cluster-cases.ts';
import { GROUP_CASES, TRANSACTION_CASES } from './permissions/group-cases.ts';
import { apiOf, CLUSTER_ID, expectSame, LISTENER_TYPES, Side } from './permissions/harness.ts';
import { ALICE, CLUSTER_USERS, createWorld, POWERLESS, propertiesOf, stateOf } from './permissions/resources.ts';
import { rules } from './permissions/rules.ts';
import { scripts } from './permissions/scripts.ts';
import { TOPIC_CASES } from './permissions/topic-cases.ts';

const CASES = [...TOPIC_CASES, ...GROUP_CASES, ...TRANSACTION_CASES, ...TOKEN_CASES, ...CLUSTER_CASES];
const NAMED_CASES = CASES.map((apiCase) => [apiOf(apiCase.apiKey).request.name, apiCase] as const);

describe.skipIf(IS_KAFKA_LIVE && isMissing(apacheKafka))('permissions equal those of Apache Kafka 4.4', () => {
  let ottla: Broker | undefined;
  let kafka: KafkaNode | undefined;
  let firstState: unknown;
  const recording = kafkaRecording(new URL('permissions/kafka.json.br', import.meta.url));
  const sides = { ours: new Side(0), theirs: new Side(0), recording };
  const directory = createTempDir();

  beforeAll(async () => {
    const [ourPort, theirPort] = [await freePort(), await freePort()];
    ottla = await startBroker({ likeKafka: true, clusterId: CLUSTER_ID, config: propertiesOf(ourPort) });
    const properties = propertiesOf(theirPort);
    if (IS_KAFKA_LIVE)
      kafka = await KafkaNode.start({ directory, clusterId: CLUSTER_ID, properties, format: ['--standalone'] });
    Object.assign(sides, { ours: new Side(ourPort), theirs: new Side(theirPort) });
    await Promise.all([createWorld(sides.ours), IS_KAFKA_LIVE && createWorld(sides.theirs)]);
    firstState = await stateOf(sides.ours);
  }, 400_000);

  afterAll(async () => {
    sides.ours.disconnect();
    sides.theirs.disconnect();
    await ottla?.close();
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  }, 60_000);

  const expectSameState = () =>
    expectSame(sides, async (side, note) => {
      for (const [what, response] of Object.entries(await stateOf(side))) note(what, response);
    });

  test('every API that a listener advertises has a case', async () => {
    for (const listener of LISTENER_TYPES) {
      const versions = await sides.ours.versions(listener);
      expect(versions).toEqual(new Map(await recording(async () => [...(await sides.theirs.versions(listener))])));
      expect([...versions.keys()].filter((key) => !CASES.some(({ apiKey }) => apiKey === key))).toEqual([]);
    }
  });

  test('both nodes begin in the same state', expectSameState);

  describe('an anonymous user and a user without ACLs', () => {
    test.each(NAMED_CASES)('%s', (_, apiCase) => expectSame(sides, scriptOf(apiCase, POWERLESS)));
    test('their requests have changed nothing', async () => expect(await stateOf(sides.ours)).toEqual(firstState));
  });

  describe('users with some permissions', () => {
    // Only the anonymous user sends SaslHandshake: after a login, it would begin the next one.
    const cases = NAMED_CASES.filter(([name]) => name !== 'SaslHandshake');
    test.each(cases)('%s', (_, apiCase) => expectSame(sides, scriptOf(apiCase, [ALICE, ...CLUSTER_USERS])));
    test('their requests have changed the same things on both nodes', expectSameState);
  });

  describe('over several requests', () => scripts(sides));
  describe('ACLs', () => rules(sides));
});
