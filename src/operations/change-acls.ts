/** Creates and deletes ACLs. */
import { KafkaError } from '../base/kafka-error.ts';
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
} from '../client/admin/security/acls.ts';
import type { KafkaClient } from '../client/index.ts';
import type { Ending, Site } from './outcome.ts';
import { carryOut, type Question, type Step, unlessShown } from './step.ts';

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
  question?: Question,
): Promise<Map<string, Acl>> {
  const responses = Array.from(new Set<string | null>(principals ?? [null]), async (principal) => {
    const described = await describeAcls(client, { ...EVERY_ACL, ...resource, principal }, question);
    return described.filter((acl) => principal === null || acl.principal === principal);
  });
  const acls = (await Promise.all(responses)).flat().map((acl) => [keyOfAcl(acl), acl] as const);
  return new Map(acls.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Creates or deletes exactly these ACLs, which are all in the scope. Returns the results by ACL key. */
export function changeAcls(
  site: Site,
  change: 'create' | 'delete',
  acls: readonly Acl[],
  scope: AclScope,
): Promise<Map<string, Ending>> {
  const { client } = site;
  const keys = acls.map(keyOfAcl);
  const findChanged: Step['findChanged'] = async (asked, question) => {
    const present = await readAcls(client, scope, question);
    return asked.filter((key) => present.has(key) === (change === 'create'));
  };
  const send: Step['send'] = async ({ onSend }) => {
    const sent = (batch: readonly AclFilter[]): void => onSend?.(batch.map(keyOfAcl));
    const errors =
      change === 'create'
        ? await createAcls(client, acls, sent)
        : (await deleteAcls(client, acls, sent)).map((result) =>
            result instanceof KafkaError ? result : result.find(({ error }) => error !== undefined)?.error,
          );
    return new Map(keys.map((key, i) => [key, errors[i]]));
  };
  return carryOut(site, { keys, send, findChanged, findDelay: unlessShown(findChanged) });
}
