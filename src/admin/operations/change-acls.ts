/** Creates and deletes ACLs. */

import {
  type Acl,
  type AclFilter,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  createAcls,
  deleteAcls,
  describeAcls,
  keyOfAcl,
} from '../../client/admin/security/acls.ts';
import type { KafkaClient } from '../../client/index.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import type { AdminContext, ItemResult } from './outcome.ts';
import { type ChangeStep, executeStep, type ProbeOptions, propagationCheck } from './step.ts';

const EVERY_ACL: AclFilter = {
  resourceType: AclResource.ANY,
  resourceName: null,
  patternType: AclPattern.ANY,
  principal: null,
  host: null,
  operation: AclOperation.ANY,
  permissionType: AclPermission.ANY,
};

/** The ACLs to describe. An empty scope matches all of them. */
export interface AclScope {
  readonly principals?: readonly string[] | undefined;
  readonly resource?: Pick<AclFilter, 'resourceType' | 'resourceName' | 'patternType'> | undefined;
}

/**
 * The ACLs by their keys, in the order of the keys. Each principal gets its own request, because a server may have several names for
 * it: Confluent Cloud lists `User:sa-abc` under a number unless the filter names it.
 */
export async function readAcls(
  client: KafkaClient,
  { principals, resource }: AclScope = {},
  requestOptions?: ProbeOptions,
): Promise<Map<string, Acl>> {
  const responses = Array.from(new Set<string | null>(principals ?? [null]), async (principal) => {
    const described = await describeAcls(client, { ...EVERY_ACL, ...resource, principal }, requestOptions);
    return described.filter((acl) => principal === null || acl.principal === principal);
  });
  const acls = (await Promise.all(responses)).flat().map((acl) => [keyOfAcl(acl), acl] as const);
  return new Map(acls.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Creates or deletes exactly these ACLs, which are all in the scope. Returns the results by ACL key. */
export function changeAcls(
  context: AdminContext,
  change: 'create' | 'delete',
  acls: readonly Acl[],
  scope: AclScope,
): Promise<Map<string, ItemResult>> {
  const { client } = context;
  const keys = acls.map(keyOfAcl);
  const findApplied: ChangeStep['findApplied'] = async (pendingKeys, requestOptions) => {
    const present = await readAcls(client, scope, requestOptions);
    return pendingKeys.filter((key) => present.has(key) === (change === 'create'));
  };
  const send: ChangeStep['send'] = async ({ onSend }) => {
    const onBatchSent = (batch: readonly AclFilter[]): void => onSend?.(batch.map(keyOfAcl));
    const errors =
      change === 'create'
        ? await createAcls(client, acls, onBatchSent)
        : (await deleteAcls(client, acls, onBatchSent)).map((result) =>
            result instanceof KafkaError ? result : result.find(({ error }) => error !== undefined)?.error,
          );
    return new Map(keys.map((key, i) => [key, errors[i]]));
  };
  return executeStep(context, { keys, send, findApplied, checkPropagation: propagationCheck(findApplied) });
}
