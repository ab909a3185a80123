/** The ACLs themselves: good and bad ones, filters, and what random sets of them allow. */

import { test } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  CLUSTER_NAME,
  OPERATIONS_BY_RESOURCE,
} from '../../../../../src/common/protocol/acls.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import { seedsOf } from '../../../../support/seeds.ts';
import type { RawRequest } from '../../../../support/side-by-side.ts';
import { ADMIN, ANONYMOUS, allow, creationOf, deny, expectSame, filterOf, type Script, type Sides } from './harness.ts';
import { commitBody, GUESTS } from './resources.ts';
import { askInEnvelope } from './scripts.ts';

const UNORDERED = { unordered: ['resources', 'acls', 'matchingAcls'] };
const PLAIN = allow('odd', 'READ', 'TOPIC', 'odd');

const HOSTS = [
  ...[
    '',
    ' ',
    'localhost',
    '10.0.0.1',
    '::1',
    '10.0.0.0/8',
    '10.1.2.3/8',
    '0.0.0.0/0',
    '10.0.0.1/32',
    '10.0.0.0/33',
    '10.0.0.0/',
  ],
  ...[
    '10.0.0.0/-1',
    '10.0.0.0/x',
    '/8',
    '10.0.0/8',
    '10.0.0.256/8',
    '010.0.0.0/8',
    '10.0.0.0/08',
    '10.0.0.0/8/8',
    '*/8',
  ],
  ...['2001:db8::/32', '::/0', '::1/128', '::1/129', '::ffff:10.0.0.0/104', '2001:db8:::/32'],
];

/** Changes that make an ACL or a filter unusual or invalid. */
const ODDITIES: readonly Partial<Acl>[] = [
  {},
  ...[0, 1, 3, 4, 5, 6, 7, 8, -1].map((resourceType) => ({ resourceType })),
  ...[0, 1, 2, 4, 5].map((patternType) => ({ patternType })),
  ...[0, 1, 2, 9, 15, 16].map((operation) => ({ operation })),
  ...[0, 1, 2, 4].map((permissionType) => ({ permissionType })),
  ...['', '*', 'bad name', 'ü'].map((resourceName) => ({ resourceName })),
  ...['', 'odd', ':', 'User:', 'Group:odd', 'user:odd', 'User:a:b'].map((principal) => ({ principal })),
  { resourceName: '*', patternType: AclPattern.PREFIXED },
  { resourceType: AclResource.CLUSTER, resourceName: CLUSTER_NAME, patternType: AclPattern.PREFIXED },
  { resourceType: AclResource.CLUSTER, resourceName: '*' },
];

const oddAcls: Script = async (side, note) => {
  const withHosts = HOSTS.map((host) => ({ ...PLAIN, host }));
  note('create with hosts', await side.ask(ADMIN, [30, 3, { creations: withHosts.map(creationOf) }]));
  note('delete with hosts', await side.ask(ADMIN, [31, 3, { filters: withHosts.map(filterOf) }]));
  for (const oddity of ODDITIES) {
    const acl = { ...PLAIN, ...oddity };
    const what = JSON.stringify(oddity);
    note(`create ${what}`, await side.ask(ADMIN, [30, 3, { creations: [acl, PLAIN, acl].map(creationOf) }]));
    // The controller knows its ACLs at once, so this shows what it has stored.
    note(`delete ${what}`, await side.ask(ADMIN, [31, 3, { filters: [acl, PLAIN].map(filterOf) }]), UNORDERED);
  }
  await side.settle();
  for (const oddity of ODDITIES)
    note(
      `describe ${JSON.stringify(oddity)}`,
      await side.ask(ADMIN, [29, 3, filterOf({ ...PLAIN, ...oddity })]),
      UNORDERED,
    );
  for (const version of [1, 2]) {
    const acl = allow('odd', 'CREATE_TOKENS', 'USER', 'User:odd');
    note(`create for a user in v${version}`, await side.ask(ADMIN, [30, version, { creations: [creationOf(acl)] }]));
    await side.settle();
    note(`describe it in v${version}`, await side.ask(ADMIN, [29, version, filterOf(acl)]));
    note(`delete it in v${version}`, await side.ask(ADMIN, [31, version, { filters: [filterOf(acl)] }]));
  }
  note('no ACLs', await side.ask(ADMIN, [30, 3, { creations: [] }]));
  note('no filters', await side.ask(ADMIN, [31, 3, { filters: [] }]));
};

const filters: Script = async (side, note) => {
  const principal = 'User:filtered';
  await side.createAcls([
    ...['*', 'f-', 'f-a-', 'f-a-b', 'f-b'].map((name) => allow('filtered', 'READ', 'TOPIC', name)),
    { ...allow('filtered', 'ALL', 'TOPIC', 'f-'), patternType: AclPattern.LITERAL },
    { ...deny('filtered', 'WRITE', 'TOPIC', 'f-a-b'), host: '10.0.0.0/8' },
    allow('filtered', 'READ', 'GROUP', 'f-'),
  ]);
  const byPattern = [AclPattern.ANY, AclPattern.MATCH, AclPattern.LITERAL, AclPattern.PREFIXED].flatMap(
    (patternType) => [
      { patternType },
      ...['*', '', 'f-', 'f-a-b', 'other'].map((resourceName) => ({ patternType, resourceName })),
    ],
  );
  const all: Partial<Acl>[] = [
    ...['*', '', '10.0.0.1', '10.0.0.0/8'].map((host) => ({ host })),
    ...[AclOperation.ALL, AclOperation.DESCRIBE].map((operation) => ({ operation })),
    { permissionType: AclPermission.DENY },
    { resourceType: AclResource.GROUP },
    { principal: 'User:*' },
    ...byPattern,
  ].map((filter) => ({ principal, ...filter }));
  for (const filter of all) note(JSON.stringify(filter), await side.ask(ADMIN, [29, 3, filterOf(filter)]), UNORDERED);
  note('delete with all of them', await side.ask(ADMIN, [31, 3, { filters: all.map(filterOf) }]), UNORDERED);
};

const NAMES = ['r', 'ra', 'rab', 'rabc', 'rb', 'rba'];
const RANDOM_USERS = [...GUESTS, ANONYMOUS];
const RANDOM_HOSTS = [
  '*',
  '*',
  '*',
  '*',
  '127.0.0.1',
  '127.0.0.0/8',
  '10.0.0.1',
  '10.0.0.0/8',
  '0:0:0:0:0:0:0:1',
  '::1',
  '::/64',
  'localhost',
];
const ADDRESSES = [
  [10, 0, 0, 1],
  [10, 9, 9, 9],
  [...Array<number>(15).fill(0), 1],
];
const ROUNDS = 25;

function randomAcls(seed: number): Acl[] {
  const random = seededRandom(seed);
  const pick = <T>(choices: readonly T[]): T => choices[random.int(choices.length)] as T;
  return Array.from({ length: 4 + random.int(50) }, () => {
    const type = pick(['TOPIC', 'TOPIC', 'TOPIC', 'GROUP', 'CLUSTER'] as const);
    const usual = type === 'TOPIC' ? (['ALL', 'ALL', 'WRITE', 'WRITE', 'WRITE'] as const) : (['ALL', 'WRITE'] as const);
    return {
      resourceType: AclResource[type],
      resourceName: type === 'CLUSTER' ? CLUSTER_NAME : pick([...NAMES, '*']),
      patternType: pick([AclPattern.LITERAL, AclPattern.PREFIXED]),
      principal: pick([...RANDOM_USERS.map((user) => `User:${user}`), 'User:*', 'Group:bob']),
      host: pick(RANDOM_HOSTS),
      operation: AclOperation[pick([...OPERATIONS_BY_RESOURCE[type], ...usual])],
      permissionType: pick([AclPermission.ALLOW, AclPermission.ALLOW, AclPermission.DENY]),
    };
  });
}

const randomRules: Script = async (side, note) => {
  await side.createTopics(NAMES);
  for (const groupId of NAMES) await side.askUntil(ADMIN, [8, 9, commitBody(groupId, ['r'], 0)]);
  const topics = NAMES.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
  const operations = { includeTopicAuthorizedOperations: true, includeClusterAuthorizedOperations: true };
  const metadata: RawRequest = [3, 10, { topics, allowAutoTopicCreation: false, ...operations }];
  let acls: Partial<Acl>[] = RANDOM_USERS.map((user) => ({ principal: `User:${user}` }));
  for (const seed of seedsOf(1, ROUNDS)) {
    await side.ask(ADMIN, [31, 3, { filters: acls.map(filterOf) }]);
    const next = randomAcls(seed);
    await side.createAcls(next);
    acls = next;
    for (const user of RANDOM_USERS) {
      const what = `seed ${seed}, ${user}`;
      const { topics: found, clusterAuthorizedOperations } = await side.ask<MetadataResponse>(user, metadata);
      const byTopic = Object.fromEntries(found.map((topic) => [topic.name, topic.topicAuthorizedOperations]));
      note(`${what}: topics and cluster`, { byTopic, clusterAuthorizedOperations });
      note(`${what}: groups`, await side.ask(user, [15, 5, { groups: NAMES, includeAuthorizedOperations: true }]));
      note(`${what}: write on any topic`, await side.ask(user, [22, 5, { transactionalId: null }]), {
        own: ['producerId'],
      });
    }
    for (const address of ADDRESSES) {
      const response = await askInEnvelope(side, 'bob', [19, 4, { topics, timeoutMs: 60_000 }], address);
      note(`seed ${seed}, bob from ${address}`, response, { unordered: ['topics'] });
    }
  }
  await side.deleteAcls(acls);
};

export function rules(sides: Sides): void {
  test('unusual and invalid ACLs are accepted and refused alike', () => expectSame(sides, oddAcls));
  test('filters find the same ACLs', () => expectSame(sides, filters));
  test('random sets of ACLs allow the same operations', () => expectSame(sides, randomRules));
}
