import { readAddressRange } from '../../../../common/base/java/host-address.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../../common/base/random.ts';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  aclName,
  CLUSTER_NAME,
  keyOfAcl,
} from '../../../../common/protocol/acls.ts';
import type {
  CreateAclsRequest,
  CreateAclsResponseInput,
} from '../../../../common/protocol/messages/30-create-acls.ts';
import type {
  DeleteAclsRequest,
  DeleteAclsResponseInput,
} from '../../../../common/protocol/messages/31-delete-acls.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata-record.ts';
import { supportsAddressRanges } from '../../record-versions.ts';
import type { AccessControlEntry, SecurityImage } from '../../security-image.ts';
import { addRecords, apiError, type ControllerResult, type ControllerState } from '../controller-state.ts';

type Creation = CreateAclsRequest['creations'][number];
type Filter = Omit<DeleteAclsRequest['filters'][number], 'unknownTaggedFields'>;

const { ANY, MATCH } = AclPattern;
const MAX_DELETIONS = 10_000;

/** CreateAcls: an entry that already exists is reported as a success and not written again. */
export function processCreateAcls(
  state: ControllerState,
  request: CreateAclsRequest,
): ControllerResult<CreateAclsResponseInput> {
  // Kafka cannot even build such an ACL, and has no better error for the request.
  if (request.creations.some(hasFilterElements)) throw new KafkaError('UNKNOWN_SERVER_ERROR');
  const added = new Set<string>();
  const records: MetadataRecord[] = [];
  const results = request.creations.map((creation) => {
    try {
      checkNewAcl(creation);
      checkHost(creation.host, state.image.metadataVersion);
      const { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType } = creation;
      const entry = { resourceType, resourceName, principal, host, operation, permissionType };
      const body = { ...entry, patternType: resourcePatternType };
      const key = keyOfAcl(body);
      if (!added.has(key) && state.image.security.aclIndex.matching(body).length === 0) {
        added.add(key);
        addRecords(records, [metadataRecord('AccessControlEntryRecord', { id: randomUuid(state.random), ...body })]);
      }
      return { errorMessage: '' };
    } catch (error) {
      return apiError(error);
    }
  });
  return { records, response: { results }, isAtomic: true };
}

function hasFilterElements({ resourceType, resourcePatternType, operation, permissionType }: Creation): boolean {
  return resourcePatternType === MATCH || [resourceType, resourcePatternType, operation, permissionType].includes(ANY);
}

function checkNewAcl(acl: Creation): void {
  const invalidAcl = (message: string): KafkaError => new KafkaError('INVALID_REQUEST', message);
  if (acl.resourceType === AclResource.CLUSTER && acl.resourceName !== CLUSTER_NAME) {
    throw invalidAcl(`The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`);
  }
  if (acl.resourceName === '') throw invalidAcl('Invalid empty resource name');
  const fields = {
    resourceType: aclName(AclResource, acl.resourceType),
    patternType: aclName(AclPattern, acl.resourcePatternType),
    operation: aclName(AclOperation, acl.operation),
    permissionType: aclName(AclPermission, acl.permissionType),
  };
  for (const [field, name] of Object.entries(fields)) {
    if (name === 'UNKNOWN') throw invalidAcl(`Invalid ${field} ${name}`);
  }
  if (!acl.principal.includes(':')) {
    throw invalidAcl(
      `Could not parse principal from \`${acl.principal}\` (no colon is present separating the principal type ` +
        'from the principal name)',
    );
  }
}

// A host is `*`, an address, or a range of addresses (KIP-1276).
function checkHost(host: string, metadataVersion: number): void {
  if (host === '') throw new KafkaError('INVALID_REQUEST', 'Host pattern cannot be null or empty');
  if (!host.includes('/')) return;
  if (!supportsAddressRanges(metadataVersion)) {
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      'CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.',
    );
  }
  const range = readAddressRange(host);
  if (typeof range === 'string') throw new KafkaError('INVALID_REQUEST', `Invalid CIDR notation '${host}': ${range}`);
}

/** True when a filter or a new ACL has the code UNKNOWN in one of its fields. Kafka then closes the connection. */
export function hasUnknownElements(acl: Filter | Creation): boolean {
  const pattern =
    'resourceType' in acl
      ? [acl.resourceType, acl.resourcePatternType]
      : [acl.resourceTypeFilter, acl.patternTypeFilter];
  return [...pattern, acl.operation, acl.permissionType].includes(0);
}

/** DeleteAcls: removes every entry that matches a filter. */
export function processDeleteAcls(
  state: ControllerState,
  request: DeleteAclsRequest,
): ControllerResult<DeleteAclsResponseInput> {
  const removed = new Set<string>();
  const filterResults = request.filters.map((filter) => {
    const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
    if ([aclName(AclResource, resourceTypeFilter), aclName(AclPattern, patternTypeFilter)].includes('UNKNOWN')) {
      return { ...apiError(new KafkaError('INVALID_REQUEST', 'Unknown patternFilter.')), matchingAcls: [] };
    }
    if ([aclName(AclOperation, operation), aclName(AclPermission, permissionType)].includes('UNKNOWN')) {
      return { ...apiError(new KafkaError('INVALID_REQUEST', 'Unknown entryFilter.')), matchingAcls: [] };
    }
    const matching = aclsMatching(state.image.security, filter);
    for (const { id } of matching) removed.add(id);
    if (removed.size > MAX_DELETIONS) {
      throw new KafkaError(
        'INVALID_REQUEST',
        `Cannot remove more than ${MAX_DELETIONS} acls in a single delete operation.`,
      );
    }
    const matchingAcls = matching.map(({ id: _, ...acl }) => ({ ...acl, errorMessage: null }));
    return { errorMessage: null, matchingAcls };
  });
  const records = [...removed].map((id) => metadataRecord('RemoveAccessControlEntryRecord', { id }));
  return { records, response: { filterResults }, isAtomic: true };
}

/** The ACLs that match the filter of a request. */
export function aclsMatching(security: SecurityImage, filter: Filter): AccessControlEntry[] {
  return security.aclIndex.matching({
    resourceType: filter.resourceTypeFilter,
    resourceName: filter.resourceNameFilter,
    patternType: filter.patternTypeFilter,
    principal: filter.principalFilter,
    host: filter.hostFilter,
    operation: filter.operation,
    permissionType: filter.permissionType,
  });
}
