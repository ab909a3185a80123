/** Goal: the authorizer decides like Kafka's StandardAuthorizer. */
import { describe, expect, test } from 'vitest';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  type Operation,
} from '../../../src/common/protocol/acls.ts';
import { AclIndex } from '../../../src/common/security/acls/acl-index.ts';
import { Authorizer, type AuthorizerOptions, operationBit } from '../../../src/common/security/acls/authorizer.ts';
import { THIS_NODE } from '../../../src/common/security/principal.ts';

const ALICE = { type: 'User', name: 'alice' };

/** An ACL of a topic from `ALLOW READ orders [principal] [host]`; a name that ends with `…` is a prefix. */
function acl(text: string): Acl {
  const [permission, operation, name = '', principal = 'User:alice', host = '*'] = text.split(' ');
  return {
    resourceType: AclResource.TOPIC,
    resourceName: name.replace('…', ''),
    patternType: name.endsWith('…') ? AclPattern.PREFIXED : AclPattern.LITERAL,
    principal,
    host,
    operation: AclOperation[operation as Operation],
    permissionType: AclPermission[permission as 'ALLOW'],
  };
}

function authorizer(acls: readonly string[], options: Partial<AuthorizerOptions> = {}): Authorizer {
  const defaults = { superUsers: new Set<string>(), allowIfNoAclFound: false, isLoaded: () => true };
  return new Authorizer({ ...defaults, acls: () => new AclIndex(acls.map(acl)), ...options });
}

function allowed(rules: Authorizer, topic = 'orders', address = '10.1.2.3'): string {
  const bits = rules.permissionsOf(ALICE, address).authorizedOperations('TOPIC', topic);
  const operations = ['READ', 'WRITE', 'DESCRIBE', 'DESCRIBE_CONFIGS'] as const;
  return operations.filter((operation) => bits & operationBit(operation)).join(' ');
}

const ALL = 'READ WRITE DESCRIBE DESCRIBE_CONFIGS';

test.each<[string, string[], string]>([
  ['nothing is allowed without an ACL', [], ''],
  ['READ implies DESCRIBE', ['ALLOW READ orders'], 'READ DESCRIBE'],
  ['ALTER_CONFIGS implies DESCRIBE_CONFIGS', ['ALLOW ALTER_CONFIGS orders'], 'DESCRIBE_CONFIGS'],
  ['CREATE implies nothing', ['ALLOW CREATE orders'], ''],
  ['ALL allows everything', ['ALLOW ALL orders'], ALL],
  ['a literal name is not a prefix', ['ALLOW ALL order'], ''],
  ['a prefix matches longer names and itself', ['ALLOW READ ord…', 'ALLOW WRITE orders…'], 'READ WRITE DESCRIBE'],
  ['a prefix does not match a shorter name', ['ALLOW ALL orders-eu…'], ''],
  ['the wildcard matches every name', ['ALLOW WRITE *'], 'WRITE DESCRIBE'],
  ['a star is no wildcard in a prefix', ['ALLOW ALL *…'], ''],
  ['a denial wins over a closer permission', ['ALLOW ALL orders', 'DENY WRITE *'], 'READ DESCRIBE DESCRIBE_CONFIGS'],
  ['a denial of READ leaves the implied DESCRIBE', ['ALLOW READ orders', 'DENY READ orders'], 'DESCRIBE'],
  ['a denial of DESCRIBE leaves READ', ['ALLOW READ orders', 'DENY DESCRIBE o…'], 'READ'],
  ["another user's ACLs do not count", ['ALLOW ALL orders User:bob', 'ALLOW READ orders Group:alice'], ''],
  ['User:* is every user', ['ALLOW READ orders User:*'], 'READ DESCRIBE'],
  [
    'a host must be equal',
    ['ALLOW READ orders User:* 10.1.2.3', 'ALLOW WRITE orders User:* 10.1.2.30'],
    'READ DESCRIBE',
  ],
  [
    'a range counts bits',
    ['ALLOW READ orders User:* 10.1.2.0/30', 'ALLOW WRITE orders User:* 10.1.2.0/31'],
    'READ DESCRIBE',
  ],
  ['a range of IPv6 has no IPv4 address', ['ALLOW ALL orders User:* ::/0'], ''],
])('%s', (_, acls, expected) => {
  expect(allowed(authorizer(acls))).toBe(expected);
});

test('an IPv6 host has to be written as Java prints it', () => {
  const rules = authorizer(['ALLOW READ orders User:* 0:0:0:0:0:0:0:1', 'ALLOW WRITE orders User:* ::1']);
  expect(allowed(rules, 'orders', '::1')).toBe('READ DESCRIBE');
});

test("allow.everyone.if.no.acl.found ends with anybody's ACL on the resource", () => {
  const rules = authorizer(['ALLOW READ orders User:bob'], { allowIfNoAclFound: true });
  expect([allowed(rules, 'orders'), allowed(rules, 'payments')]).toEqual(['', ALL]);
});

test('no ACL stops a super user or the node itself, but a peer cannot claim to be the node', () => {
  const rules = authorizer(['DENY ALL * User:*'], { superUsers: new Set(['User:alice']) });
  expect(allowed(rules)).toBe(ALL);
  expect(rules.permissionsOf(THIS_NODE, '::1').authorizedOperations('TOPIC', 'orders')).not.toBe(0);
  expect(rules.permissionsOf({ ...THIS_NODE }, '::1').authorizedOperations('TOPIC', 'orders')).toBe(0);
});

test('nothing is allowed while the ACLs are being read', () => {
  let isLoaded = false;
  const rules = authorizer([], { allowIfNoAclFound: true, isLoaded: () => isLoaded });
  expect(allowed(rules)).toBe('');
  isLoaded = true;
  expect(allowed(rules)).toBe(ALL);
});

test('a removed ACL ends the permissions that a waiting request holds', () => {
  const acls = ['ALLOW READ orders'];
  const rules = authorizer(acls);
  const permissions = rules.permissionsOf(ALICE, '10.1.2.3');
  expect(permissions.authorizedOperations('TOPIC', 'orders')).not.toBe(0);
  acls.pop();
  rules.aclsChanged();
  expect(permissions.authorizedOperations('TOPIC', 'orders')).toBe(0);
});

describe('the permission to write to any topic', () => {
  test.each<[string[], boolean]>([
    [[], false],
    [['ALLOW READ orders'], false],
    [['ALLOW WRITE orders'], true],
    [['ALLOW WRITE orders', 'DENY WRITE orders'], false],
    [['ALLOW WRITE orders', 'DENY ALL ord…'], false],
    [['ALLOW WRITE orders…', 'DENY WRITE orders'], true],
    [['ALLOW WRITE ord…', 'DENY WRITE orders…'], true],
    [['ALLOW WRITE *', 'DENY WRITE h…', 'DENY WRITE *…'], true],
    [['ALLOW WRITE orders', 'DENY WRITE *'], false],
  ])('with %j is %s', (acls, expected) => {
    expect(authorizer(acls).permissionsOf(ALICE, '10.1.2.3').allowsAny('WRITE', 'TOPIC')).toBe(expected);
  });
});
