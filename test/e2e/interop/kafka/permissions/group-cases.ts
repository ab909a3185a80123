/** The APIs of groups of all kinds, and of transactions. */

import type { Body } from '../../../../support/side-by-side.ts';
import { DESCRIPTION, topologyOf } from '../../../../support/streams.ts';
import type { ApiCase, Sender } from './api-case.ts';
import { ADMIN } from './harness.ts';
import {
  commitBody,
  groupsNamed,
  heartbeatBody,
  joinBody,
  partitionsOf,
  someGroupsNamed,
  TOPICS_AND_MISSING,
  TOPICS_BY_ID,
  TRANSACTIONS,
  transactionsNamed,
} from './resources.ts';

const UNKNOWN_PRODUCER = { producerId: 1e12, producerEpoch: 0 };

/** One request for the member of each classic group. */
function asMembers(fields: (memberId: string, groupId: string) => Body = () => ({})) {
  return ({ side }: Sender): Body[] =>
    [...side.members].map(([groupId, memberId]) => ({
      groupId,
      memberId,
      generationId: 1,
      ...fields(memberId, groupId),
    }));
}

function describeBodies(kind: string): () => Body[] {
  const names = [
    ...someGroupsNamed(kind),
    `ALL-${kind}-of-secrets`,
    ...groupsNamed('offsets'),
    'READ-missing',
    'NONE-missing',
  ];
  return () => [
    { groups: names, groupIds: names, includeAuthorizedOperations: true, includeTopologyDescription: true },
    { groups: ['', ...names], groupIds: ['', ...names] },
  ];
}

function heartbeatBodies(kind: string): () => Body[] {
  const stranger = { memberEpoch: 5, topology: null };
  return () => [
    ...someGroupsNamed(kind).map((groupId) => ({ ...heartbeatBody(groupId, ['DESCRIBE-topic'], 'new'), ...stranger })),
    heartbeatBody(`NONE-new-${kind}`, ['READ-topic']),
    { ...heartbeatBody(`NONE-${kind}`, []), memberEpoch: -1, topology: null },
    ...['NONE-topic', 'NONE-missing', 'UNSEEN-topic', '__consumer_offsets', 'bad name'].map((name) =>
      heartbeatBody(`READ-${kind}`, ['READ-topic', name], 'new'),
    ),
    heartbeatBody('', ['READ-topic']),
    heartbeatBody(`READ-${kind}`, ['NONE-topic'], ''),
  ];
}

function streamsHeartbeatBodies(): Body[] {
  const hidden = [{ name: 'NONE-internal' }];
  const parts = [
    { repartitionSinkTopics: ['NONE-internal'] },
    { repartitionSourceTopics: hidden },
    { stateChangelogTopics: hidden },
  ];
  return [
    ...heartbeatBodies('streams')(),
    ...parts.map((part) => ({
      ...heartbeatBody('READ-new-streams', []),
      topology: topologyOf({ sourceTopics: ['READ-topic'], ...part }),
    })),
  ];
}

function offsetFetchBodies({ version }: Sender): Body[] {
  const topics = partitionsOf(version < 10 ? TOPICS_AND_MISSING : TOPICS_BY_ID);
  return (version < 2 ? [topics] : [topics, null]).flatMap((topics): Body[] => {
    const groups = groupsNamed('offsets').map((groupId) => ({ groupId, topics }));
    return version < 8 ? groups : [{ groups }];
  });
}

function findCoordinatorBodies({ version }: Sender): Body[] {
  const keysByType = [groupsNamed('offsets'), TRANSACTIONS, ['READ-share:AAAAAAAAAAAAAAAAAAAAAQ:0', 'no key']];
  return keysByType
    .slice(0, version === 0 ? 1 : undefined)
    .flatMap((keys, keyType): Body[] =>
      version < 4 ? keys.map((key) => ({ keyType, key })) : [{ keyType, coordinatorKeys: keys }],
    );
}

function shareBodies(shareSessionEpoch: number): () => Body[] {
  const acknowledgementBatches =
    shareSessionEpoch === 0 ? [] : [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }];
  // No topic is unknown: with an authorizer, Kafka 4.4 answers an unknown id with UNKNOWN_SERVER_ERROR.
  const topics = partitionsOf(['NONE-topic', 'DESCRIBE-topic', 'WRITE-topic'], { acknowledgementBatches });
  const body = { memberId: `member ${shareSessionEpoch}`, shareSessionEpoch, maxRecords: 10, batchSize: 10, topics };
  return () => [
    ...[...someGroupsNamed('share'), null].map((groupId) => ({ ...body, groupId })),
    { ...body, groupId: 'NONE-share', memberId: null },
  ];
}

export const GROUP_CASES: readonly ApiCase[] = [
  { apiKey: 10, bodies: findCoordinatorBodies },
  {
    apiKey: 8,
    bodies: ({ version }) =>
      someGroupsNamed('offsets').map((groupId) =>
        commitBody(groupId, version < 10 ? TOPICS_AND_MISSING : TOPICS_BY_ID, 2),
      ),
  },
  { apiKey: 9, bodies: offsetFetchBodies, unordered: ['topics'] },
  {
    apiKey: 11,
    bodies: () => [
      ...someGroupsNamed('classic').map((groupId) => joinBody(groupId, 'other')),
      joinBody('NONE-new'),
      joinBody(''),
    ],
  },
  { apiKey: 12, bodies: asMembers() },
  {
    apiKey: 14,
    bodies: (sender) => [
      ...asMembers(() => ({ protocolType: 'test', protocolName: 'range' }))(sender),
      ...asMembers()(sender),
    ],
  },
  {
    apiKey: 13,
    bodies: asMembers((id, groupId) => {
      const memberId = groupId.startsWith('READ') ? 'stranger' : id;
      return { memberId, members: [{ memberId }] };
    }),
  },
  { apiKey: 15, bodies: describeBodies('classic') },
  { apiKey: 16, bodies: () => [{}, { statesFilter: ['Stable'], typesFilter: ['share'] }], unordered: ['groups'] },
  { apiKey: 68, bodies: heartbeatBodies('consumer') },
  { apiKey: 69, bodies: describeBodies('consumer') },
  { apiKey: 76, bodies: heartbeatBodies('share') },
  { apiKey: 77, bodies: describeBodies('share') },
  { apiKey: 78, bodies: shareBodies(0), unordered: ['responses'] },
  { apiKey: 79, bodies: shareBodies(1), unordered: ['responses'] },
  { apiKey: 88, bodies: streamsHeartbeatBodies },
  {
    apiKey: 93,
    bodies: () =>
      someGroupsNamed('streams').map((groupId) => ({ groupId, memberId: 'member', topologyDescription: DESCRIPTION })),
  },
  { apiKey: 89, bodies: describeBodies('streams') },
  {
    apiKey: 90,
    bodies: () =>
      [TOPICS_AND_MISSING.map((topicName) => ({ topicName, partitions: [0] })), [], null].map((topics) => ({
        groups: [...someGroupsNamed('queue'), 'READ-missing'].map((groupId) => ({ groupId, topics })),
      })),
    unordered: ['topics'],
  },
  {
    apiKey: 91,
    bodies: () =>
      [...someGroupsNamed('queue'), 'READ-share'].flatMap((groupId) =>
        [TOPICS_AND_MISSING, ['NONE-topic']].map((names) => ({
          groupId,
          topics: partitionsOf(names, { startOffset: 2 }),
        })),
      ),
  },
  {
    apiKey: 92,
    bodies: () =>
      [...someGroupsNamed('queue'), 'DELETE-share', 'DELETE-missing'].flatMap((groupId) =>
        [TOPICS_AND_MISSING, ['NONE-topic']].map((names) => ({ groupId, topics: partitionsOf(names) })),
      ),
    unordered: ['responses'],
  },
  {
    apiKey: 47,
    bodies: () =>
      [...someGroupsNamed('offsets'), 'DELETE-missing'].flatMap((groupId) =>
        [TOPICS_AND_MISSING, ['NONE-topic']].map((names) => ({ groupId, topics: partitionsOf(names) })),
      ),
  },
  {
    apiKey: 42,
    bodies: () => [
      {
        groupsNames: [
          ...groupsNamed('doomed'),
          'NONE-doomed',
          ...someGroupsNamed('classic'),
          ...someGroupsNamed('missing'),
        ],
      },
    ],
    prepare: (side) => side.askUntil(ADMIN, [8, 9, commitBody('DELETE-doomed', ['READ-topic'], 1)]),
  },
];

/** The real producer where the request must be rejected; otherwise an unknown one, so that the transaction stays open. */
function producerOf({ side, user }: Sender, transactionalId: string): Body {
  const mayWrite = user === 'alice' && /^(WRITE|UNSEEN)/.test(transactionalId);
  return { transactionalId, ...(mayWrite ? UNKNOWN_PRODUCER : side.producers.get(transactionalId)) };
}

function addPartitionsBodies(sender: Sender): Body[] {
  return [['WRITE-topic'], TOPICS_AND_MISSING, ['WRITE-topic', '__consumer_offsets']].flatMap((names) =>
    TRANSACTIONS.map((transactionalId) => {
      const topics = names.map((name) => ({ name, partitions: [0] }));
      const producer = producerOf(sender, transactionalId);
      return {
        transactions: [{ ...producer, verifyOnly: true, topics }],
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producer['producerId'],
        v3AndBelowProducerEpoch: producer['producerEpoch'],
        v3AndBelowTopics: topics,
      };
    }),
  );
}

/** The pairs of a transactional id and a group: each of them allowed and forbidden. */
function withGroups(sender: Sender): Body[] {
  return ['DESCRIBE-transaction', 'WRITE-transaction'].flatMap((transactionalId) =>
    ['DESCRIBE-offsets', 'READ-offsets'].map((groupId) => ({ ...producerOf(sender, transactionalId), groupId })),
  );
}

export const TRANSACTION_CASES: readonly ApiCase[] = [
  {
    apiKey: 22,
    bodies: ({ version }) => [
      ...[null, '', 'NONE-transaction', ...transactionsNamed(`new-${version}`)].map((transactionalId) => ({
        transactionalId,
        transactionTimeoutMs: 900_000,
      })),
      { transactionalId: null, producerId: 5, producerEpoch: -1 },
    ],
    own: ['producerId'],
  },
  { apiKey: 24, bodies: addPartitionsBodies, unordered: ['resultsByTopicV3AndBelow', 'topicResults'] },
  { apiKey: 25, bodies: withGroups },
  {
    apiKey: 28,
    bodies: (sender) => {
      const topics = partitionsOf(sender.version < 6 ? TOPICS_AND_MISSING : TOPICS_BY_ID, { committedOffset: 3 });
      return withGroups(sender).map((body) => ({ ...body, topics }));
    },
  },
  { apiKey: 26, bodies: (sender) => TRANSACTIONS.map((id) => ({ ...producerOf(sender, id), committed: true })) },
  {
    apiKey: 27,
    bodies: ({ side, isPowerless }) => {
      const topics = partitionsOf([isPowerless ? 'READ-topic' : 'READ-missing']);
      return [{ markers: [{ ...side.producers.get('NONE-transaction'), topics }] }, { markers: [] }];
    },
    own: ['producerId'],
  },
  {
    apiKey: 65,
    bodies: () => [{ transactionalIds: [...TRANSACTIONS, ...transactionsNamed('missing'), ''] }],
    unordered: ['topics'],
    own: ['producerId', 'transactionStartTimeMs'],
  },
  {
    apiKey: 66,
    bodies: () => [{}, { stateFilters: ['Ongoing', 'Odd'], transactionalIdPattern: '.*E-.*' }],
    unordered: ['transactionStates'],
    own: ['producerId'],
  },
];
