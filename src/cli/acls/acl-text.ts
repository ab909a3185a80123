/** Formats ACLs like Kafka's tool, and as JSON. */
import {
  type Acl,
  type AclFilter,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  aclName,
} from '../../client/admin/security/acls.ts';

type Pattern = Pick<AclFilter, 'resourceType' | 'resourceName' | 'patternType'>;

/** Formats a resource: `ResourcePattern(resourceType=TOPIC, name=t, patternType=LITERAL)`. */
export function patternText({ resourceType, resourceName, patternType }: Pattern): string {
  const type = aclName(AclResource, resourceType);
  return `ResourcePattern(resourceType=${type}, name=${resourceName}, patternType=${aclName(AclPattern, patternType)})`;
}

/** Formats an entry: `(principal=User:bob, host=*, operation=READ, permissionType=ALLOW)`. */
export function entryText(acl: Acl): string {
  const { principal, host, operation, permissionType } = aclJson(acl);
  return `(principal=${principal}, host=${host}, operation=${operation}, permissionType=${permissionType})`;
}

/** Converts an ACL to JSON, with names instead of numbers. */
export function aclJson(acl: Acl): Record<keyof Acl, string> {
  return {
    resourceType: aclName(AclResource, acl.resourceType),
    resourceName: acl.resourceName,
    patternType: aclName(AclPattern, acl.patternType),
    principal: acl.principal,
    host: acl.host,
    operation: aclName(AclOperation, acl.operation),
    permissionType: aclName(AclPermission, acl.permissionType),
  };
}

export function aclKey(acl: Acl): string {
  return JSON.stringify(aclJson(acl));
}
