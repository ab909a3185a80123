/** ACLs, grouped by their resource. */
import type { Acl } from '../../client/admin/security/acls.ts';

/** A resource that the command line names. */
export type ResourceFilter = Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'>;

/** Kafka's AccessControlEntry: an ACL without its resource pattern. */
export type RequestedAclEntry = Pick<Acl, 'principal' | 'host' | 'operation' | 'permissionType'>;

/** A resource with its requested entries; an empty list means all entries. */
export interface ResourceEntries {
  readonly resource: ResourceFilter;
  readonly entries: readonly RequestedAclEntry[];
}
