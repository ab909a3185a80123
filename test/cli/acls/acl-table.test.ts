/** Goal: a table of ACLs shows clearly who may do what, and loses nothing in a narrow window. */
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { aclTable } from '../../../src/cli/acls/acl-table.ts';
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource } from '../../../src/common/protocol/acls.ts';

const READ: Acl = {
  resourceType: AclResource.TOPIC,
  resourceName: 'orders-',
  patternType: AclPattern.PREFIXED,
  principal: 'User:alice',
  host: '*',
  operation: AclOperation.READ,
  permissionType: AclPermission.ALLOW,
};
const ACLS = [
  { ...READ, principal: 'User:bob', host: '10.0.0.0/8', permissionType: AclPermission.DENY },
  READ,
  { ...READ, operation: AclOperation.DESCRIBE_CONFIGS },
  { ...READ, resourceType: AclResource.GROUP, resourceName: '*', patternType: AclPattern.LITERAL },
];

const linesOf = async (acls: readonly Acl[], columns: number) =>
  stripVTControlCharacters(await aclTable(acls, columns))
    .split('\n')
    .slice(0, -1);

test('rows are sorted, and the operations of a user share one row', async () => {
  expect(await linesOf(ACLS, 80)).toEqual([
    'RESOURCE                 PRINCIPAL   ACCESS  OPERATIONS             FROM-HOST',
    'every group              User:alice  allow   Read                   *',
    'topic orders-* (prefix)  User:alice  allow   DescribeConfigs, Read  *',
    'topic orders-* (prefix)  User:bob    deny    Read                   10.0.0.0/8',
  ]);
});

test('a narrow window gets all of it in blocks', async () => {
  expect(await linesOf(ACLS, 36)).toEqual([
    'every group',
    '  allow User:alice: Read',
    'topic orders-* (prefix)',
    '  allow User:alice:',
    '    DescribeConfigs, Read',
    '  deny User:bob from 10.0.0.0/8:',
    '    Read',
  ]);
});

test('control characters in a name do not reach the terminal', async () => {
  expect(await aclTable([{ ...READ, principal: 'User:\u001b[2J' }], 80)).toContain('User:\\x1b[2J');
});
