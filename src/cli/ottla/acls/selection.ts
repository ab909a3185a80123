/** Turns the options into principals, resources and operations, and into new ACLs. */
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  CLUSTER_NAME,
  keyOfAcl,
  OPERATIONS_BY_RESOURCE,
  operationOption,
  type ResourceType,
} from '../../../client/admin/security/acls.ts';
import { usageError } from '../../framework/error.ts';
import type { AclOperationName, AclOptions } from './options.ts';

type Role = Readonly<Partial<Record<string, readonly AclOperationName[]>>>;

/** The operations that `--producer` and `--consumer` stand for in kafka-acls, by resource type. */
const PRODUCER: Role = { TOPIC: ['WRITE', 'DESCRIBE', 'CREATE'], TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'] };
const CONSUMER: Role = { TOPIC: ['READ', 'DESCRIBE'], GROUP: ['READ'] };

/** Adds `User:` to a name without a type. A type begins with a capital, so `arn:aws:...` is a name. */
export function principalOf(text: string): string {
  const name = text.trim();
  if (name === '' || /^\w+:$/.test(name)) throw usageError('the name of a principal is empty');
  return !/^user:/i.test(name) && /^[A-Z]\w*:/.test(name) ? name : `User:${name.replace(/^user:/i, '')}`;
}

/** A name with a trailing `*` is a prefix, unless the options give a pattern type. */
export function resourcesOf(options: AclOptions): { type: ResourceType; name: string; isPrefix: boolean }[] {
  const namesByType = [
    ['TOPIC', options.topic],
    ['GROUP', options.group],
    ['CLUSTER', options.cluster && [CLUSTER_NAME]],
    ['TRANSACTIONAL_ID', options.transactionalId],
    ['DELEGATION_TOKEN', options.delegationToken],
    ['USER', options.userPrincipal],
  ] as const;
  return namesByType.flatMap(([type, names = []]) =>
    names.map((name) => {
      const isPrefix = options.resourcePatternType === undefined && /^[^*]+\*$/.test(name);
      return { type, name: isPrefix ? name.slice(0, -1) : name, isPrefix };
    }),
  );
}

export function optionsByPermission({ allowPrincipal = [], denyPrincipal = [], allowHost, denyHost }: AclOptions) {
  return [
    {
      permissionName: 'allow',
      permissionType: AclPermission.ALLOW,
      principals: allowPrincipal,
      hosts: allowHost,
    },
    { permissionName: 'deny', permissionType: AclPermission.DENY, principals: denyPrincipal, hosts: denyHost },
  ];
}

export function operationsOn(type: string, { operation = [], producer, consumer }: AclOptions): AclOperationName[] {
  return [...operation, ...((producer && PRODUCER[type]) ?? []), ...((consumer && CONSUMER[type]) ?? [])];
}

export const hasOperations = ({ operation, producer, consumer }: AclOptions): boolean =>
  (operation ?? producer ?? consumer) !== undefined;

function validateCreateOptions(options: AclOptions): void {
  const { principal, resourcePatternType: pattern, operation, producer, consumer, topic, group } = options;
  const permissions = optionsByPermission(options).filter(
    ({ principals, hosts }) => principals.length > 0 || hosts !== undefined,
  );
  if (principal !== undefined || permissions.length === 0)
    throw usageError('a new ACL needs --allow-principal or --deny-principal');
  const hostOnlyPermission = permissions.find(({ principals }) => principals.length === 0)?.permissionName;
  if (hostOnlyPermission !== undefined)
    throw usageError(`--${hostOnlyPermission}-host needs --${hostOnlyPermission}-principal`);
  if (resourcesOf(options).length === 0)
    throw usageError('the resource is missing', 'Add --topic, --group, --transactional-id or --cluster.');
  if (!hasOperations(options))
    throw usageError(
      'the operation is missing',
      'Add --producer, --consumer or --operation, such as --operation read.',
    );
  if (pattern === 'ANY' || pattern === 'MATCH')
    throw usageError(`the pattern type ${pattern.toLowerCase()} is only a filter`, 'Use literal or prefixed.');
  if (operation?.includes('ANY')) throw usageError('the operation Any is only a filter', 'Use --operation all.');
  if (producer && topic === undefined) throw usageError('--producer needs --topic');
  if (consumer && (topic === undefined || group === undefined))
    throw usageError('--consumer needs --topic and --group');
}

/** The ACLs to create. Each resource gets those of the operations that its type has. Throws CommandError. */
export function newAcls(options: AclOptions): Acl[] {
  validateCreateOptions(options);
  const acls = resourcesOf(options).flatMap(({ type, name: resourceName, isPrefix }) => {
    const valid: readonly AclOperationName[] = [...OPERATIONS_BY_RESOURCE[type], 'ALL'];
    const operations = operationsOn(type, options).filter((name) => valid.includes(name));
    if (operations.length === 0)
      throw usageError(
        `none of the operations applies to a ${type.toLowerCase().replace('_', ' ')}`,
        `It has ${valid.map(operationOption).sort().join(', ')}.`,
      );
    const pattern = options.resourcePatternType ?? (isPrefix ? 'PREFIXED' : 'LITERAL');
    const patternType = AclPattern[type === 'CLUSTER' ? 'LITERAL' : pattern];
    const resource = { resourceType: AclResource[type], resourceName, patternType };
    return optionsByPermission(options).flatMap(({ permissionType, principals, hosts = ['*'] }) =>
      principals
        .map(principalOf)
        .flatMap((principal) =>
          hosts.flatMap((host) =>
            operations.map((name) => ({ ...resource, principal, host, operation: AclOperation[name], permissionType })),
          ),
        ),
    );
  });
  const unused = options.operation?.find((name) => acls.every(({ operation }) => operation !== AclOperation[name]));
  if (unused !== undefined)
    throw usageError(`the operation ${operationOption(unused)} applies to none of the resources`);
  return [...new Map(acls.map((acl) => [keyOfAcl(acl), acl])).values()];
}
