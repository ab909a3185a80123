/** The APIs that need a permission on the cluster, those of delegation tokens, and those that need no permission. */

import { ZERO_UUID } from '../../../../../src/common/base/uuid.ts';
import type { Body } from '../../../../support/side-by-side.ts';
import type { ApiCase, Sender } from './api-case.ts';
import { allow, CLUSTER_ID, creationOf, filterOf } from './harness.ts';
import { ALICE, partitionsOf } from './resources.ts';
import { envelopeOf } from './scripts.ts';

const SOME_UUID = 'c29tZS1vdGhlci11dWlkLg';
const timeoutMs = 60_000;
const listeners = [{ name: 'CONTROLLER', host: 'localhost', port: 1, securityProtocol: 0 }];
const numbered = (names: string[]) => names.map((name) => ({ name, topic: name, topicId: name, partitions: [0] }));

/** The node itself for a user who must be rejected, and an unknown node for the others. */
const nodeIdFor = ({ isPowerless }: Sender): number => (isPowerless ? 1 : 99);

/** A request of the quorum with a high epoch. A wrong cluster id keeps it harmless when the user may send it. */
function quorumBodies({ isPowerless }: Sender): Body[] {
  const epochs = { replicaEpoch: 99, leaderEpoch: 99, currentLeaderEpoch: 99, lastOffsetEpoch: 98, lastOffset: 1e6 };
  return [
    {
      ...{ clusterId: isPowerless ? CLUSTER_ID : SOME_UUID, timeoutMs, listeners, leaderEndpoints: listeners },
      ...{ replicaId: 7, voterId: 1, voterDirectoryId: SOME_UUID, currentLeaderEpoch: 1 },
      topics: partitionsOf(['__cluster_metadata'], { ...epochs, replicaId: 7, leaderId: 7 }),
    },
  ];
}

function shareStateBodies({ isPowerless }: Sender): Body[] {
  const topics = partitionsOf(['READ-topic'], { partition: isPowerless ? 0 : -1, stateEpoch: 99, startOffset: 3 });
  return [
    { groupId: 'READ-queue', topics },
    { groupId: 'READ-queue', topics: [] },
  ];
}

const STRANGER_ACL = allow('stranger', 'ALL', 'TOPIC', '*');

export const CLUSTER_CASES: readonly ApiCase[] = [
  {
    apiKey: 18,
    bodies: () => [{ clientSoftwareName: 'test', clientSoftwareVersion: '1' }],
    unordered: ['apiKeys', 'supportedFeatures', 'finalizedFeatures'],
    own: ['finalizedFeaturesEpoch'],
  },
  // After a login, this request begins the next login.
  { apiKey: 17, bodies: ({ user }) => (user === 'ANONYMOUS' ? [{ mechanism: 'PLAIN' }] : []) },
  { apiKey: 36, bodies: () => [{ authBytes: Buffer.from('\0admin\0secret') }] },
  {
    apiKey: 60,
    bodies: () => [1, 2].map((endpointType) => ({ endpointType, includeClusterAuthorizedOperations: true })),
  },
  { apiKey: 30, bodies: () => [{ creations: [STRANGER_ACL, { ...STRANGER_ACL, resourceName: '' }].map(creationOf) }] },
  {
    apiKey: 29,
    bodies: () => [filterOf({ principal: `User:${ALICE}` })],
    unordered: ['resources', 'acls'],
  },
  { apiKey: 31, bodies: ({ isPowerless }) => [{ filters: [filterOf(isPowerless ? {} : STRANGER_ACL)] }] },
  { apiKey: 34, bodies: () => [{ dirs: [{ path: '/no/such/directory', topics: numbered(['NONE-topic']) }] }] },
  {
    apiKey: 35,
    bodies: () => [{ topics: numbered(['NONE-topic']) }],
    own: ['logDir', 'totalBytes', 'usableBytes'],
  },
  {
    apiKey: 43,
    bodies: () => [{ topicPartitions: numbered(['NONE-topic', 'ALTER-missing']) }, { topicPartitions: null }],
    unordered: ['replicaElectionResults'],
  },
  { apiKey: 45, bodies: () => [{ topics: partitionsOf(['NONE-topic', 'ALTER-topic'], { replicas: [1] }) }] },
  { apiKey: 46, bodies: () => [{ topics: null }, { topics: partitionsOf(['NONE-topic', 'DESCRIBE-topic']) }] },
  {
    apiKey: 49,
    bodies: () => [
      {
        entries: [
          {
            entity: [{ entityType: 'user', entityName: 'stranger' }],
            ops: [{ key: 'producer_byte_rate', value: 1e6 }],
          },
        ],
      },
    ],
  },
  { apiKey: 48, bodies: () => [{ components: [] }] },
  {
    apiKey: 51,
    bodies: () => [
      {
        deletions: [{ name: 'gone', mechanism: 1 }],
        upsertions: [
          {
            name: 'stranger',
            mechanism: 1,
            iterations: 4096,
            salt: Buffer.alloc(16),
            saltedPassword: Buffer.alloc(32),
          },
        ],
      },
    ],
    unordered: ['results'],
  },
  {
    apiKey: 50,
    // In Kafka 4.4, a broker's rejection of `users: null` never arrives.
    bodies: () => [{ users: [{ name: 'stranger' }, { name: ALICE }] }, { users: [] }],
    unordered: ['results'],
  },
  {
    apiKey: 55,
    bodies: () => [{ topics: partitionsOf(['__cluster_metadata']) }],
    own: ['highWatermark', 'logEndOffset', 'replicaDirectoryId', 'lastFetchTimestamp', 'lastCaughtUpTimestamp'],
    unordered: ['listeners'],
  },
  {
    apiKey: 57,
    bodies: ({ isPowerless }) => [
      {
        featureUpdates: [
          {
            feature: 'share.version',
            maxVersionLevel: isPowerless ? 0 : 99,
            allowDowngrade: true,
            upgradeType: isPowerless ? 2 : 1,
          },
        ],
      },
    ],
  },
  { apiKey: 64, bodies: (sender) => [{ brokerId: nodeIdFor(sender) }] },
  { apiKey: 94, bodies: (sender) => [{ controllerId: nodeIdFor(sender) }] },
  ...[52, 53, 54, 59, 80, 81, 82].map((apiKey) => ({ apiKey, bodies: quorumBodies })),
  ...[56, 63, 67, 73].map((apiKey) => ({
    apiKey,
    bodies: () => [{ brokerId: 99, brokerEpoch: 5, topics: partitionsOf(['NONE-topic']) }],
  })),
  {
    apiKey: 62,
    bodies: ({ isPowerless }) => [
      {
        brokerId: 99,
        clusterId: isPowerless ? CLUSTER_ID : SOME_UUID,
        incarnationId: SOME_UUID,
        listeners,
        logDirs: [SOME_UUID],
      },
    ],
  },
  {
    apiKey: 70,
    bodies: () => [
      {
        controllerId: 98,
        incarnationId: ZERO_UUID,
        listeners,
        features: [{ name: 'metadata.version', minSupportedVersion: 1, maxSupportedVersion: 99 }],
      },
    ],
  },
  {
    apiKey: 58,
    bodies: ({ side }) => [envelopeOf(side, 'admin', [20, 5, { topicNames: ['NONE-missing'], timeoutMs }])],
  },
  ...[83, 84, 85, 86, 87].map((apiKey) => ({ apiKey, bodies: shareStateBodies })),
];

const OWN_IN_TOKENS = [
  'tokenId',
  'issueTimestampMs',
  'expiryTimestampMs',
  'maxTimestampMs',
  'issueTimestamp',
  'expiryTimestamp',
  'maxTimestamp',
];
const userNamed = (principalName: string) => ({ principalType: 'User', principalName });

/** The tokens that the super user has made, and one that does not exist. */
function tokenBodies({ side }: Sender): Body[] {
  return [...side.tokenHmacs, Buffer.alloc(64)].map((hmac) => ({
    hmac,
    renewPeriodMs: 3_600_000,
    expiryTimePeriodMs: 3_600_000,
  }));
}

export const TOKEN_CASES: readonly ApiCase[] = [
  {
    apiKey: 38,
    bodies: () => [
      ...[null, 'bob', 'carol'].map((name) => ({
        ownerPrincipalType: name && 'User',
        ownerPrincipalName: name,
        maxLifetimeMs: -1,
      })),
      {
        ownerPrincipalType: null,
        ownerPrincipalName: null,
        renewers: [{ principalType: 'Group', principalName: 'all' }],
      },
    ],
    own: OWN_IN_TOKENS,
  },
  { apiKey: 39, bodies: tokenBodies, own: OWN_IN_TOKENS },
  { apiKey: 40, bodies: tokenBodies, own: OWN_IN_TOKENS },
  {
    apiKey: 41,
    bodies: () => [null, [], [userNamed('carol')], [userNamed('dave')]].map((owners) => ({ owners })),
    own: OWN_IN_TOKENS,
    unordered: ['tokens'],
  },
];
