import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorOf, namedError, throwIfError } from '../../../common/network/errors.ts';
import type { Acl, AclFilter } from '../../../common/protocol/acls.ts';
import { describeAclsRequest, describeAclsResponse } from '../../../common/protocol/messages/29-describe-acls.ts';
import { createAclsRequest, createAclsResponse } from '../../../common/protocol/messages/30-create-acls.ts';
import { deleteAclsRequest, deleteAclsResponse } from '../../../common/protocol/messages/31-delete-acls.ts';
import type { KafkaClient } from '../../client.ts';
import { resultOf } from '../../results.ts';
import type { CallOptions, Result } from '../../types.ts';

// Tools do not import the protocol, so they get its tables from here.
export * from '../../../common/protocol/acls.ts';

/** An operation as kafka-acls takes it: `DescribeConfigs` for `DESCRIBE_CONFIGS`. */
export function operationOption(name: string): string {
  return name.toLowerCase().replaceAll(/(?:^|_)(.)/g, (_match, letter: string) => letter.toUpperCase());
}

function filterFields(filter: AclFilter) {
  return {
    resourceTypeFilter: filter.resourceType,
    resourceNameFilter: filter.resourceName,
    patternTypeFilter: filter.patternType,
    principalFilter: filter.principal,
    hostFilter: filter.host,
    operation: filter.operation,
    permissionType: filter.permissionType,
  };
}

/** The access control entries that match a filter, as the given node or any node knows them. */
export async function describeAcls(
  client: KafkaClient,
  filter: AclFilter,
  options: CallOptions & { readonly node?: number } = {},
): Promise<Acl[]> {
  const response = await client.request({
    name: 'describeAcls',
    node: options.node ?? 'any',
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: describeAclsRequest,
    response: describeAclsResponse,
    body: () => filterFields(filter),
  });
  throwIfError(response.errorCode, response.errorMessage);
  return response.resources.flatMap(({ resourceType, resourceName, patternType, acls }) =>
    acls.map(({ principal, host, operation, permissionType }) => ({
      resourceType,
      resourceName,
      patternType,
      principal,
      host,
      operation,
      permissionType,
    })),
  );
}

/** A controller changes at most 10,000 ACLs at once, and Kafka's compares each filter of a request with every ACL. */
const BATCH_SIZE = 250;

type OnSend = (batch: readonly AclFilter[]) => void;

/** Sends one batch after the other. A failure of the first request is thrown; a later one is the result of all remaining items. */
async function inBatches<Item, T>(
  items: readonly Item[],
  send: (batch: Item[]) => Promise<Result<T>[]>,
): Promise<Result<T>[]> {
  const results = await send(items.slice(0, BATCH_SIZE));
  while (results.length < items.length) {
    const next = await resultOf(send(items.slice(results.length, results.length + BATCH_SIZE)));
    if (next instanceof KafkaError) return results.concat(items.slice(results.length).map(() => next));
    results.push(...next);
  }
  return results;
}

/** Creates access control entries. Returns undefined or the error for each ACL, in order. */
export function createAcls(client: KafkaClient, acls: readonly Acl[], onSend?: OnSend): Promise<Result<undefined>[]> {
  return inBatches(acls, (batch) => createBatch(client, batch, onSend));
}

async function createBatch(client: KafkaClient, acls: readonly Acl[], onSend?: OnSend): Promise<Result<undefined>[]> {
  const response = await client.request({
    name: 'createAcls',
    node: 'any',
    servedByControllers: true,
    request: createAclsRequest,
    response: createAclsResponse,
    body: () => {
      onSend?.(acls);
      return { creations: acls.map(({ patternType, ...rest }) => ({ ...rest, resourcePatternType: patternType })) };
    },
  });
  return acls.map((_, i) => {
    const result = response.results[i];
    if (result !== undefined) return errorOf(result.errorCode, result.errorMessage);
    return namedError('UNKNOWN_SERVER_ERROR', 'The broker reported no creation result for the given ACL.');
  });
}

/** An entry that matched a filter. */
export interface DeletedAcl {
  readonly acl: Acl;
  /** The reason why it was not deleted; undefined when it was. */
  readonly error: KafkaError | undefined;
}

/** Deletes the entries that match filters. Returns the matched entries or the error for each filter, in order. */
export function deleteAcls(
  client: KafkaClient,
  filters: readonly AclFilter[],
  onSend?: OnSend,
): Promise<Result<DeletedAcl[]>[]> {
  return inBatches(filters, (batch) => deleteBatch(client, batch, onSend));
}

async function deleteBatch(
  client: KafkaClient,
  filters: readonly AclFilter[],
  onSend?: OnSend,
): Promise<Result<DeletedAcl[]>[]> {
  const response = await client.request({
    name: 'deleteAcls',
    node: 'any',
    servedByControllers: true,
    request: deleteAclsRequest,
    response: deleteAclsResponse,
    body: () => {
      onSend?.(filters);
      return { filters: filters.map(filterFields) };
    },
  });
  return filters.map((_, i) => {
    const result = response.filterResults[i];
    if (result === undefined) {
      return namedError('UNKNOWN_SERVER_ERROR', 'The broker reported no deletion result for the given filter.');
    }
    const error = errorOf(result.errorCode, result.errorMessage);
    return error ?? result.matchingAcls.map(deletedAcl);
  });
}

function deletedAcl(matching: Acl & { readonly errorCode: number; readonly errorMessage: string | null }): DeletedAcl {
  const { errorCode, errorMessage, resourceType, resourceName, patternType, principal, host, operation } = matching;
  const { permissionType } = matching;
  const acl = { resourceType, resourceName, patternType, principal, host, operation, permissionType };
  return { acl, error: errorOf(errorCode, errorMessage) };
}
