/**
 * The users, ACLs, topics, groups and transactions that both nodes have. The name of a resource begins with what alice may do with
 * it: she may read `READ-topic` and `READ-classic`, and do nothing with `NONE-topic`. With `UNSEEN-topic` she may do everything
 * except DESCRIBE. The user `may-ALTER` has that one operation on the cluster.
 */

import { IN_MEMORY_DESCRIPTION_PLUGIN } from '../../../../../src/common/configs/group-configs.ts';
import { type Acl, CLUSTER_NAME, OPERATIONS_BY_RESOURCE } from '../../../../../src/common/protocol/acls.ts';
import type { JoinGroupResponse } from '../../../../../src/common/protocol/messages/11-join-group.ts';
import type { InitProducerIdResponse } from '../../../../../src/common/protocol/messages/22-init-producer-id.ts';
import { batchOf } from '../../../../support/batches.ts';
import type { Body, RawRequest } from '../../../../support/side-by-side.ts';
import { OWNS_NOTHING, topologyOf } from '../../../../support/streams.ts';
import { ADMIN, ANONYMOUS, allow, deny, filterOf, type Leeway, PASSWORD, PORTS, type Side } from './harness.ts';

export const ALICE = 'alice';
export const POWERLESS = [ANONYMOUS, 'nobody'];
/** DELETE is no operation of the cluster, but DeleteTopics asks for it. */
const CLUSTER_OPERATIONS = [...OPERATIONS_BY_RESOURCE.CLUSTER, 'DELETE'] as const;
export const CLUSTER_USERS = CLUSTER_OPERATIONS.map((operation) => `may-${operation}`);
/** These users have no ACLs but those that a test gives them. */
export const GUESTS = ['bob', 'carol', 'dave'];

const HOUR_MS = 3_600_000;
export const GROUP_RESOURCE = 32;

export function propertiesOf(firstPort: number): Record<string, string> {
  const listeners = Object.entries(PORTS).map(([name, distance]) => `${name}://127.0.0.1:${firstPort + distance}`);
  const users = [ADMIN, ALICE, 'nobody', ...CLUSTER_USERS, ...GUESTS].map((user) => `user_${user}="${PASSWORD}"`);
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  const jaas = `${module} required username="${ADMIN}" password="${PASSWORD}" ${users.join(' ')};`;
  const properties: Record<string, string | number | boolean> = {
    'process.roles': 'broker,controller',
    'node.id': 1,
    listeners: listeners.join(),
    'advertised.listeners': listeners.join(),
    'listener.security.protocol.map':
      'OPEN:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,OPEN_CONTROLLER:PLAINTEXT',
    'controller.listener.names': 'CONTROLLER,OPEN_CONTROLLER',
    'controller.quorum.bootstrap.servers': `127.0.0.1:${firstPort + PORTS.CONTROLLER}`,
    'inter.broker.listener.name': 'LOGIN',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.login.plain.sasl.jaas.config': jaas,
    'listener.name.controller.plain.sasl.jaas.config': jaas,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': `User:${ADMIN}`,
    'delegation.token.secret.key': 'the key of the tokens',
    // Nothing may expire or wait for an interval, however slow the machine is.
    'log.retention.ms': -1,
    'broker.session.timeout.ms': HOUR_MS,
    'group.share.max.record.lock.duration.ms': HOUR_MS,
    'group.share.record.lock.duration.ms': HOUR_MS,
    'group.initial.rebalance.delay.ms': 0,
    'group.streams.initial.rebalance.delay.ms': 0,
    'group.coordinator.append.linger.ms': 0,
    'share.coordinator.append.linger.ms': 0,
    'group.streams.topology.description.plugin.class': IN_MEMORY_DESCRIPTION_PLUGIN,
  };
  for (const topic of ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'])
    properties[`${topic}.num.partitions`] = 1;
  for (const kind of ['consumer', 'share', 'streams']) {
    properties[`group.${kind}.max.session.timeout.ms`] = HOUR_MS;
    properties[`group.${kind}.session.timeout.ms`] = HOUR_MS;
    properties[`group.${kind}.assignment.interval.ms`] = 0;
    properties[`group.${kind}.assignor.offload.enable`] = false;
  }
  return Object.fromEntries(Object.entries(properties).map(([name, value]) => [name, String(value)]));
}

const named = (grants: readonly string[]) => (name: string) => grants.map((grant) => `${grant}-${name}`);
/** One name for each permission that alice can have on a topic, a group or a transactional id. */
export const topicsNamed = named(['NONE', ...OPERATIONS_BY_RESOURCE.TOPIC, 'UNSEEN']);
export const groupsNamed = named(['NONE', ...OPERATIONS_BY_RESOURCE.GROUP, 'UNSEEN']);
export const transactionsNamed = named(['NONE', ...OPERATIONS_BY_RESOURCE.TRANSACTIONAL_ID, 'UNSEEN']);
/** A shorter choice, for requests that name only one group. */
export const someGroupsNamed = named(['NONE', 'DESCRIBE', 'READ', 'DELETE']);

export const TOPICS = topicsNamed('topic');
export const TOPICS_AND_MISSING = TOPICS.flatMap((name) => [name, name.replace('-topic', '-missing')]);
/** The missing topics all have the same id, so a request with ids names only one of them. */
export const TOPICS_BY_ID = [...TOPICS, 'READ-missing'];
export const DOOMED_TOPICS = named(['NONE', 'DESCRIBE', 'DELETE', 'UNSEEN'])('doomed');
export const TRANSACTIONS = transactionsNamed('transaction');

export const ACLS: readonly Acl[] = [
  ...(['TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const).flatMap((type) => [
    ...OPERATIONS_BY_RESOURCE[type].map((operation) => allow(ALICE, operation, type, `${operation}-`)),
    allow(ALICE, 'ALL', type, 'ALL-'),
    allow(ALICE, 'ALL', type, 'UNSEEN-'),
    deny(ALICE, 'DESCRIBE', type, 'UNSEEN-'),
  ]),
  allow(ALICE, 'CREATE_TOKENS', 'USER', 'User:bob'),
  allow(ALICE, 'DESCRIBE_TOKENS', 'USER', 'User:carol'),
  ...CLUSTER_OPERATIONS.map((operation) => allow(`may-${operation}`, operation, 'CLUSTER', CLUSTER_NAME)),
];

/** Partition 0 of each topic, under all the names that requests have for these fields. */
export function partitionsOf(names: readonly string[], partition: Body = {}): Body[] {
  const partitions = [{ index: 0, partition: 0, partitionIndex: 0, ...partition }];
  return names.map((name) => ({
    ...{ name, topic: name, topicName: name, topicId: name },
    ...{ partitions, partitionData: partitions, partitionIndexes: [0] },
  }));
}

export function produceBody(names: readonly string[], records: Buffer, transactionalId: string | null = null): Body {
  return { transactionalId, acks: -1, timeoutMs: 60_000, topicData: partitionsOf(names, { records }) };
}

export function commitBody(groupId: string, names: readonly string[], committedOffset: number): Body {
  return { groupId, generationIdOrMemberEpoch: -1, topics: partitionsOf(names, { committedOffset }) };
}

export function joinBody(groupId: string, protocolType = 'test'): Body {
  const protocols = [{ name: 'range', metadata: Buffer.from('subscription') }];
  return { groupId, sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000, protocolType, protocols };
}

/** The first heartbeat of a member of a consumer group, a share group or a streams group. */
export function heartbeatBody(groupId: string, names: readonly string[], memberId = 'member'): Body {
  return {
    ...{ groupId, memberId, memberEpoch: 0, rebalanceTimeoutMs: HOUR_MS },
    ...{ subscribedTopicNames: names, topicPartitions: [] },
    ...{ topology: topologyOf({ sourceTopics: names }), processId: memberId, ...OWNS_NOTHING },
  };
}

/** Sends heartbeats until the response passes the check, by default until it assigns a partition. */
export async function joinUntil(
  side: Side,
  user: string,
  [apiKey, version, body]: RawRequest,
  isDone = /"partitions":\[0/,
) {
  const next: Record<string, unknown> = { ...body };
  return side.askUntil<Body>(user, [apiKey, version, next], (text) => {
    const { errorCode, memberEpoch } = JSON.parse(text);
    if (errorCode === 0) Object.assign(next, { memberEpoch, topology: null });
    return isDone.test(text);
  });
}

async function createGroups(side: Side): Promise<void> {
  await side.askUntil(ADMIN, [10, 6, { keyType: 2, coordinatorKeys: ['group:AAAAAAAAAAAAAAAAAAAAAQ:0'] }]);
  await side.askUntil(ADMIN, [10, 6, { keyType: 0, coordinatorKeys: ['group'] }]);
  for (const groupId of [...groupsNamed('offsets'), ...groupsNamed('doomed')])
    await side.askUntil(ADMIN, [8, 9, commitBody(groupId, TOPICS, 1)]);
  for (const groupId of someGroupsNamed('classic')) {
    const { memberId } = await side.ask<JoinGroupResponse>(ADMIN, [11, 3, joinBody(groupId)]);
    const assignments = [{ memberId, assignment: Buffer.from('assignment') }];
    await side.askUntil(ADMIN, [14, 3, { groupId, memberId, generationId: 1, assignments }]);
    side.members.set(groupId, memberId);
  }
  for (const [apiKey, kind] of [
    [68, 'consumer'],
    [76, 'share'],
    [88, 'streams'],
  ] as const) {
    for (const groupId of someGroupsNamed(kind))
      await joinUntil(side, ADMIN, [apiKey, 1, heartbeatBody(groupId, ['READ-topic'])]);
    await joinUntil(side, ADMIN, [apiKey, 1, heartbeatBody(`ALL-${kind}-of-secrets`, ['NONE-topic'])]);
  }
  for (const groupId of someGroupsNamed('queue'))
    await side.askUntil(ADMIN, [91, 0, { groupId, topics: partitionsOf(TOPICS, { startOffset: 1 }) }]);
}

/** Leaves a transaction open for each id, with a record in every topic. */
async function beginTransactions(side: Side): Promise<void> {
  await side.askUntil(ADMIN, [10, 6, { keyType: 1, coordinatorKeys: ['transaction'] }]);
  for (const transactionalId of TRANSACTIONS) {
    const init: RawRequest = [22, 5, { transactionalId, transactionTimeoutMs: 900_000 }];
    const { producerId, producerEpoch } = await side.askUntil<InitProducerIdResponse>(ADMIN, init);
    side.producers.set(transactionalId, { producerId: Number(producerId), producerEpoch });
    const records = batchOf(['open'], { producerId, producerEpoch, baseSequence: 0, isTransactional: true });
    await side.askUntil(ADMIN, [0, 12, produceBody(TOPICS, records, transactionalId)]);
  }
}

/** Alice may describe the token of carol and renew one of dave's. */
export async function createTokens(side: Side): Promise<void> {
  const renewers = [{ principalType: 'User', principalName: ALICE }];
  for (const token of [
    { ownerPrincipalName: 'carol' },
    { ownerPrincipalName: 'dave' },
    { ownerPrincipalName: 'dave', renewers },
  ]) {
    const { hmac } = await side.ask<{ hmac: Buffer }>(ADMIN, [
      38,
      3,
      { ownerPrincipalType: 'User', maxLifetimeMs: -1, ...token },
    ]);
    side.tokenHmacs.push(hmac);
  }
}

export async function createTopics(side: Side): Promise<void> {
  await side.createTopics([...TOPICS, ...DOOMED_TOPICS]);
  await side.askUntil(ADMIN, [2, 7, { replicaId: -1, topics: partitionsOf(TOPICS, { timestamp: -1 }) }]);
}

export async function createWorld(side: Side): Promise<void> {
  await side.createAcls(ACLS);
  await createTopics(side);
  await side.askUntil(ADMIN, [0, 12, produceBody(TOPICS, batchOf(['a', 'b', 'c']))]);
  await createGroups(side);
  await beginTransactions(side);
  await createTokens(side);
  await side.settle();
  await side.learnTopicIds();
}

const STATE_LEEWAY: Leeway = {
  unordered: [
    'topics',
    'groups',
    'transactionStates',
    'resources',
    'acls',
    'configResources',
    'entries',
    'results',
    'configs',
    'members',
    'finalizedFeatures',
    'supportedFeatures',
  ],
  own: ['producerId', 'transactionStartTimeMs', 'finalizedFeaturesEpoch'],
};

/** All that requests can change, as the super user sees it. */
export async function stateOf(side: Side): Promise<Record<string, unknown>> {
  await side.settle();
  await side.learnTopicIds();
  const configurationKeys = [
    'retention.bytes',
    'consumer.heartbeat.interval.ms',
    'log.cleaner.backoff.ms',
    'interval.ms',
  ];
  const resources = [
    ...TOPICS.map((resourceName) => ({ resourceType: 2, resourceName })),
    ...groupsNamed('offsets').map((resourceName) => ({ resourceType: GROUP_RESOURCE, resourceName })),
    { resourceType: 4, resourceName: '1' },
  ].map((resource) => ({ ...resource, configurationKeys }));
  const offsetsAt = (timestamp: number): RawRequest => [
    2,
    7,
    { replicaId: -1, topics: partitionsOf(TOPICS, { timestamp }) },
  ];
  const groups = (names: string[]) => ({ groups: names.map((groupId) => ({ groupId, topics: null })) });
  const questions: Record<string, RawRequest> = {
    topics: [3, 12, { topics: null }],
    'log starts': offsetsAt(-2),
    'log ends': offsetsAt(-1),
    groups: [16, 5, {}],
    'classic groups': [15, 5, { groups: someGroupsNamed('classic') }],
    'consumer groups': [69, 1, { groupIds: someGroupsNamed('consumer') }],
    'share groups': [77, 1, { groupIds: someGroupsNamed('share') }],
    'streams groups': [89, 1, { groupIds: someGroupsNamed('streams'), includeTopologyDescription: true }],
    offsets: [9, 9, { ...groups(groupsNamed('offsets')), requireStable: true }],
    'share offsets': [90, 0, groups(someGroupsNamed('queue'))],
    'transactional ids': [66, 0, {}],
    transactions: [65, 0, { transactionalIds: TRANSACTIONS }],
    configs: [32, 4, { resources }],
    'resources with configs': [74, 1, { resourceTypes: [16, GROUP_RESOURCE] }],
    quotas: [48, 1, { components: [] }],
    'SCRAM users': [50, 0, { users: null }],
    'ACLs of alice': [29, 3, filterOf({ principal: `User:${ALICE}` })],
    'ACLs of a stranger': [29, 3, filterOf({ principal: 'User:stranger' })],
    reassignments: [46, 0, { topics: null }],
    features: [18, 4, { clientSoftwareName: 'test', clientSoftwareVersion: '1' }],
  };
  const state: Record<string, unknown> = {};
  for (const [what, request] of Object.entries(questions))
    state[what] = side.comparable(await side.ask(ADMIN, request), STATE_LEEWAY);
  return state;
}
