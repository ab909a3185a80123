/** The ACLs that a test declares in the option `acls`. */

import { describeCluster } from '../client/admin/cluster/cluster.ts';
import { createAcls, describeAcls, operationOption } from '../client/admin/security/acls.ts';
import { KafkaClient } from '../client/index.ts';
import { pollUntil } from '../common/base/async/deadline.ts';
import { TEST_API_CLIENT_ID } from '../common/base/client-ids.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  CLUSTER_NAME,
  OPERATIONS_BY_RESOURCE,
} from '../common/protocol/acls.ts';
import { unknownOptionMessage } from '../services/test-api/options.ts';
import type { AclRule, SecurityOptions } from './security-options.ts';
import type { SuiteHelpers } from './suite-helpers.ts';

const RESOURCE_TYPES = [
  ['topic', 'TOPIC'],
  ['group', 'GROUP'],
  ['cluster', 'CLUSTER'],
  ['transactionalId', 'TRANSACTIONAL_ID'],
  ['delegationToken', 'DELEGATION_TOKEN'],
  ['userPrincipal', 'USER'],
] as const;
const RESOURCE_OPTIONS = RESOURCE_TYPES.map(([option]) => option);
const RULE_OPTIONS = ['principal', 'operation', ...RESOURCE_OPTIONS, 'prefixed', 'deny', 'host'];
const TIMEOUT_MS = 30_000;
const POLL_MS = 10;

/** The ACLs of a rule: one for each resource and operation. Throws KafkaError INVALID_CONFIG. */
export function aclsOfRule(rule: AclRule): Acl[] {
  const invalid = (why: string): KafkaError =>
    new KafkaError('INVALID_CONFIG', `${why}, received ${JSON.stringify(rule)}`);
  if (typeof rule !== 'object' || rule === null) throw invalid('an ACL must be { principal, operation, topic, … }');
  const unknown = unknownOptionMessage('an ACL', rule, RULE_OPTIONS);
  if (unknown !== undefined) throw new KafkaError('INVALID_CONFIG', unknown);
  const { principal, host = '*' } = rule;
  if (!/^User:./.test(principal)) throw invalid("the principal of an ACL must be 'User:name' or 'User:*'");
  const resources = RESOURCE_TYPES.filter(([option]) => rule[option]);
  if (resources.length === 0) throw invalid(`an ACL needs a resource (${RESOURCE_OPTIONS.join(', ')})`);
  const permissionType = rule.deny ? AclPermission.DENY : AclPermission.ALLOW;
  return resources.flatMap(([option, type]) => {
    const isCluster = type === 'CLUSTER';
    const resourceName = isCluster ? CLUSTER_NAME : rule[option];
    if (typeof resourceName !== 'string') throw invalid(`the ${option} of an ACL must be one name`);
    const patternType = rule.prefixed && !isCluster ? AclPattern.PREFIXED : AclPattern.LITERAL;
    const resource = { resourceType: AclResource[type], resourceName, patternType };
    const valid = [...OPERATIONS_BY_RESOURCE[type], 'ALL' as const];
    return [rule.operation].flat().map((text) => {
      const name = valid.find((candidate) => operationOption(candidate) === text);
      if (name === undefined)
        throw invalid(`the operations on a ${option} are ${valid.map(operationOption).join(', ')}`);
      return { ...resource, principal, host, operation: AclOperation[name], permissionType };
    });
  });
}

/**
 * Creates the ACLs of the option `acls`. Resolves when every broker has them, because authorization errors are not
 * retriable.
 */
export async function createAclRules(helpers: SuiteHelpers, rules: SecurityOptions['acls']): Promise<void> {
  const acls = Array.isArray(rules) ? rules.flatMap(aclsOfRule) : [];
  if (acls.length === 0) return;
  const client = await KafkaClient.create(
    'admin',
    new Map(Object.entries({ ...helpers.clientOptions().properties, 'client.id': TEST_API_CLIENT_ID })),
  );
  try {
    const failure = (await createAcls(client, acls)).find((error) => error !== undefined);
    if (failure !== undefined) throw new KafkaError('INVALID_CONFIG', `an ACL cannot be created: ${failure.message}`);
    for (const { id: node } of (await describeCluster(client)).nodes) {
      for (const acl of acls) {
        const isKnown = async () => (await describeAcls(client, acl, { node })).length > 0;
        if (!(await pollUntil(client.pollOptions(TIMEOUT_MS, POLL_MS), isKnown)))
          throw new KafkaError('REQUEST_TIMED_OUT', `broker ${node} does not get the ACLs`);
      }
    }
  } finally {
    client.close();
  }
}
