/** The codes of ACL fields on the wire and in the metadata log, by Kafka's names. */

export const AclOperation = {
  UNKNOWN: 0,
  ANY: 1,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

export const AclResource = {
  UNKNOWN: 0,
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;

export const AclPattern = { UNKNOWN: 0, ANY: 1, MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const;

export const AclPermission = { UNKNOWN: 0, ANY: 1, DENY: 2, ALLOW: 3 } as const;

/** A concrete ACL operation, without the wildcards. */
export type Operation = Exclude<keyof typeof AclOperation, 'UNKNOWN' | 'ANY' | 'ALL'>;

/** A concrete ACL resource type, without the wildcards. */
export type ResourceType = Exclude<keyof typeof AclResource, 'UNKNOWN' | 'ANY'>;

/** The name of the only resource of type CLUSTER. */
export const CLUSTER_NAME = 'kafka-cluster';

/** The operations that each type of resource has, in the order in which kafka-acls lists them. */
export const OPERATIONS_BY_RESOURCE: Readonly<Record<ResourceType, readonly Operation[]>> = {
  TOPIC: ['CREATE', 'ALTER_CONFIGS', 'WRITE', 'DESCRIBE_CONFIGS', 'DESCRIBE', 'ALTER', 'DELETE', 'READ'],
  GROUP: ['ALTER_CONFIGS', 'DESCRIBE_CONFIGS', 'DESCRIBE', 'DELETE', 'READ'],
  CLUSTER: ['CREATE', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE', 'DESCRIBE_CONFIGS', 'CLUSTER_ACTION', 'DESCRIBE', 'ALTER'],
  TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE', 'TWO_PHASE_COMMIT'],
  DELEGATION_TOKEN: ['DESCRIBE'],
  USER: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'],
};

/** One access control entry with its resource pattern. */
export interface Acl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** A filter for access control entries; null and the number 1 (ANY) match everything. */
export interface AclFilter {
  readonly resourceType: number;
  readonly resourceName: string | null;
  readonly patternType: number;
  readonly principal: string | null;
  readonly host: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

/** A string key that identifies an ACL and sorts by resource. */
export function keyOfAcl(acl: AclFilter): string {
  const { resourceType, resourceName, patternType, principal, permissionType, host, operation } = acl;
  return JSON.stringify([resourceType, resourceName, patternType, principal, permissionType, host, operation]);
}

/** The name of a number in one of the tables above; `UNKNOWN` when the table does not have it. */
export function aclName(table: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(table).find((name) => table[name] === code) ?? 'UNKNOWN';
}
