/**
 * Goal: `ottla acls delete` and `kafka-acls --remove` delete exactly the ACLs that their filter matches. Each case starts with one
 * target ACL, and with neighbours that differ from it in one field.
 */

import { isDeepStrictEqual } from 'node:util';
import { beforeEach, expect, test } from 'vitest';
import { readAcls } from '../../../../src/admin/operations/change-acls.ts';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  createAcls,
} from '../../../../src/client/admin/security/acls.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { SecuredBroker } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';

const TARGET: Acl = {
  resourceType: AclResource.TOPIC,
  resourceName: 'orders',
  patternType: AclPattern.LITERAL,
  principal: 'User:bob',
  host: '10.0.0.1',
  operation: AclOperation.READ,
  permissionType: AclPermission.ALLOW,
};

const DIFFERENCES = {
  target: {},
  group: { resourceType: AclResource.GROUP },
  longerName: { resourceName: 'orders-eu' },
  shorterName: { resourceName: 'order' },
  nameWithPrefix: { resourceName: 'eu-orders' },
  upperCaseName: { resourceName: 'ORDERS' },
  anyName: { resourceName: '*' },
  prefixed: { patternType: AclPattern.PREFIXED },
  shorterPrefix: { patternType: AclPattern.PREFIXED, resourceName: 'order' },
  longerPrefix: { patternType: AclPattern.PREFIXED, resourceName: 'orders-eu' },
  longerUser: { principal: 'User:bobby' },
  upperCaseUser: { principal: 'User:Bob' },
  principalType: { principal: 'Group:bob' },
  anyUser: { principal: 'User:*' },
  longerHost: { host: '10.0.0.10' },
  anyHost: { host: '*' },
  write: { operation: AclOperation.WRITE },
  describe: { operation: AclOperation.DESCRIBE },
  allOperations: { operation: AclOperation.ALL },
  deny: { permissionType: AclPermission.DENY },
  denyLongerHost: { permissionType: AclPermission.DENY, host: '10.0.0.10' },
} satisfies Record<string, Partial<Acl>>;

type Case = [filter: string, deleted: (keyof typeof DIFFERENCES)[]];

const ACLS = Object.entries(DIFFERENCES).map(([name, difference]) => ({ name, acl: { ...TARGET, ...difference } }));
const BOB = '--allow-principal User:bob';
const HOST = '--allow-host 10.0.0.1';
const READ = '--operation Read';
const ORDERS = '--topic orders --resource-pattern-type literal';

let broker: SecuredBroker;
let admin: KafkaClient;
sharedSetup(async () => {
  broker = await SecuredBroker.start();
  admin = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.address('PLAINTEXT')]]));
  return () => {
    admin.close();
    return broker.close();
  };
});
beforeEach(() =>
  createAcls(
    admin,
    ACLS.map(({ acl }) => acl),
  ),
);

const ottla = ottlaWith(() => ({ address: broker.address('PLAINTEXT') }));

async function deletedBy(line: string): Promise<Set<string>> {
  expect(await ottla(line)).toMatchObject({ code: 0 });
  const left = [...(await readAcls(admin)).values()];
  return new Set(ACLS.flatMap(({ name, acl }) => (left.some((other) => isDeepStrictEqual(other, acl)) ? [] : name)));
}

const IN_BOTH_TOOLS: Case[] = [
  [`${BOB} ${HOST} ${READ} ${ORDERS}`, ['target']],
  [`${BOB} ${HOST} ${READ} ${ORDERS} --topic order`, ['target', 'shorterName']],
  [`${BOB} ${HOST} ${READ} --group orders`, ['group']],
  [`${BOB} ${HOST} ${READ} --topic *`, ['anyName']],
  [`${BOB} ${HOST} ${READ} --topic orders --resource-pattern-type prefixed`, ['prefixed']],
  [`${BOB} ${HOST} ${READ} --topic orders --resource-pattern-type any`, ['target', 'prefixed']],
  [
    `${BOB} ${HOST} ${READ} --topic orders --resource-pattern-type match`,
    ['target', 'anyName', 'prefixed', 'shorterPrefix'],
  ],
  [`${BOB} ${HOST} --operation All ${ORDERS}`, ['allOperations']],
  [`${BOB} ${HOST} --producer ${ORDERS}`, ['write', 'describe']],
  [`${BOB} ${HOST} --consumer ${ORDERS} --group orders`, ['target', 'describe', 'group']],
  [`${BOB} --allow-host * ${READ} ${ORDERS}`, ['anyHost']],
  [`--allow-principal User:* ${HOST} ${READ} ${ORDERS}`, ['anyUser']],
  [`--allow-principal Group:bob ${HOST} ${READ} ${ORDERS}`, ['principalType']],
  [`--deny-principal User:bob --deny-host 10.0.0.1 ${READ} ${ORDERS}`, ['deny']],
  ['--group orders', ['group']],
];

test.each<Case>([
  ...IN_BOTH_TOOLS,
  ['--topic order', ['shorterName', 'shorterPrefix']],
  ['--topic orders*', ['prefixed']],
  ['--principal bobby', ['longerUser']],
  ['--deny-principal bob', ['deny', 'denyLongerHost']],
  [`--principal bob ${READ} ${ORDERS}`, ['target', 'longerHost', 'anyHost', 'deny', 'denyLongerHost']],
  [`--allow-host 10.0.0.10 ${ORDERS}`, ['longerHost']],
  [`${BOB} ${HOST} ${ORDERS}`, ['target', 'write', 'describe', 'allOperations']],
  ['--principal bob --allow-host 10.0.0.10', ['longerHost']],
  ['--deny-principal bob --allow-host 10.0.0.1 --if-exists', []],
  [`${BOB} --allow-host 10.0.0.10 --deny-principal bob`, ['longerHost', 'deny', 'denyLongerHost']],
  ['--all --operation Write', ['write']],
  ['--all --dry-run', []],
  ['--transactional-id orders --if-exists', []],
  ['--cluster --if-exists', []],
])('ottla acls delete %s deletes exactly %j', async (filter, deleted) => {
  expect(await deletedBy(`acls delete --yes ${filter}`)).toEqual(new Set(deleted));
});

// Kafka's defaults are values, not wildcards: the pattern type literal, the host * and the operation All.
test.each<Case>([
  ...IN_BOTH_TOOLS,
  ['--topic order', ['shorterName']],
  [`${BOB} ${READ} ${ORDERS}`, ['anyHost']],
  [`${BOB} ${HOST} ${ORDERS}`, ['allOperations']],
  ['--transactional-id orders', []],
  ['--cluster', []],
])('kafka-acls --remove %s deletes exactly %j', async (filter, deleted) => {
  expect(await deletedBy(`kafka-acls --remove --force ${filter}`)).toEqual(new Set(deleted));
});

test.each<readonly [string, RegExp]>([
  ['-t orders', /also matches prefixed ACLs, on .?orders\*/],
  ['--deny-principal bob --allow-host 10.0.0.1', /--allow-host matches nothing without --allow-principal/],
  ['--principal bob,bobby', /is one principal/],
  ['--principal bob --allow-host localhost', /never matches/],
  ['-t orders* --pattern-type prefixed', /no wildcard/],
  ...['-t orders*', ORDERS, '-t orders --pattern-type any', '--principal bob', '-g orders'].map(
    (it) => [it, /^$/] as const,
  ),
])('the warning of acls delete %s is %s', async (filter, warning) => {
  expect((await ottla(`acls delete --dry-run --json ${filter}`)).stderr).toMatch(warning);
});
