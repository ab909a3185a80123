/**
 * A permission that a request needs. Each handler lists them: `permissions: [onGroup('READ'), checkedByHandler('READ',
 * 'TOPIC')]`.
 *
 * A permission with `resourceNameOf` is checked before the handler runs. The handler checks the others itself, with
 * {@link Access}, because it rejects or omits individual topics or groups.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  CLUSTER_NAME,
  OPERATIONS_BY_RESOURCE,
  type Operation,
  type ResourceType,
} from '../../../common/protocol/acls.ts';
import { operationBit, type Permissions } from '../../../common/security/acls/authorizer.ts';

export interface RequiredPermission<Request> {
  readonly operation: Operation;
  readonly resourceType: ResourceType;
  /** The resource on which the whole request depends, or null for none. Missing when the handler checks by itself. */
  readonly resourceNameOf?: (request: Request) => string | null;
}

export function onCluster(operation: Operation): RequiredPermission<unknown> {
  return { operation, resourceType: 'CLUSTER', resourceNameOf: () => CLUSTER_NAME };
}

export function onGroup(operation: Operation): RequiredPermission<{ readonly groupId: string | null }> {
  return { operation, resourceType: 'GROUP', resourceNameOf: ({ groupId }) => groupId ?? '' };
}

/** A permission that only a request with a transactional id needs. */
export function onTransactionalId(
  operation: Operation,
): RequiredPermission<{ readonly transactionalId: string | null }> {
  return { operation, resourceType: 'TRANSACTIONAL_ID', resourceNameOf: ({ transactionalId }) => transactionalId };
}

export function checkedByHandler(operation: Operation, resourceType: ResourceType): RequiredPermission<unknown> {
  return { operation, resourceType };
}

/** The operations that a handler has listed, as bits by type of resource. */
export type DeclaredOperations = Readonly<Partial<Record<ResourceType, number>>>;

export function declaredOperations(permissions: readonly RequiredPermission<never>[]): DeclaredOperations {
  const declared: Partial<Record<ResourceType, number>> = {};
  for (const { operation, resourceType } of permissions) {
    declared[resourceType] = (declared[resourceType] ?? 0) | operationBit(operation);
  }
  return declared;
}

/** Called when a request is denied a permission. */
export type DenialListener = (operation: Operation, resourceType: ResourceType, name: string) => void;

/** The value of `authorizedOperations` when the request did not ask for it. */
export const AUTHORIZED_OPERATIONS_OMITTED = -0x8000_0000;

/**
 * The permissions of the sender of one request. Checking a permission that the handler has not declared is a bug and
 * throws RangeError, also on a node without an authorizer. The name of the cluster can be omitted.
 */
export class Access {
  readonly #permissions: Permissions;
  readonly #declared: DeclaredOperations;
  readonly #onDenied: DenialListener | undefined;

  constructor(permissions: Permissions, declared: DeclaredOperations, onDenied?: DenialListener) {
    this.#permissions = permissions;
    this.#declared = declared;
    this.#onDenied = onDenied;
  }

  /** Checks a permission, and logs a denial. */
  authorize(operation: Operation, resourceType: ResourceType, name = CLUSTER_NAME): boolean {
    if (this.has(operation, resourceType, name)) return true;
    this.#onDenied?.(operation, resourceType, name);
    return false;
  }

  /** Checks a permission without logging a denial: to filter a list, or when another permission is enough. */
  has(operation: Operation, resourceType: ResourceType, name = CLUSTER_NAME): boolean {
    return (this.#permissions.authorizedOperations(resourceType, name) & this.#bit(operation, resourceType)) !== 0;
  }

  /** CREATE on the cluster allows to create any topic. */
  authorizeCreate(topic: string): boolean {
    return this.has('CREATE', 'CLUSTER') || this.authorize('CREATE', 'TOPIC', topic);
  }

  /** True when the operation is allowed on at least one resource of the type. */
  hasOnAny(operation: Operation, resourceType: ResourceType): boolean {
    return this.#bit(operation, resourceType) !== 0 && this.#permissions.allowsAny(operation, resourceType);
  }

  /** Throws an {@link authorizationError} when the permission is missing. */
  require(operation: Operation, resourceType: ResourceType, name = CLUSTER_NAME): void {
    if (!this.authorize(operation, resourceType, name)) throw authorizationError(operation, resourceType);
  }

  /** The value of a field `authorizedOperations`. */
  authorizedOperations(resourceType: ResourceType, name = CLUSTER_NAME): number {
    const supported = OPERATIONS_BY_RESOURCE[resourceType].reduce((bits, next) => bits | operationBit(next), 0);
    return this.#permissions.authorizedOperations(resourceType, name) & supported;
  }

  /** The value of a field `clusterAuthorizedOperations`. */
  clusterAuthorizedOperations(): number {
    return this.has('DESCRIBE', 'CLUSTER') ? this.authorizedOperations('CLUSTER') : 0;
  }

  #bit(operation: Operation, resourceType: ResourceType): number {
    const bit = operationBit(operation);
    if (((this.#declared[resourceType] ?? 0) & bit) !== 0) return bit;
    throw new RangeError(`the handler does not list ${operation} on ${resourceType} in its needs`);
  }
}

/** The error for a missing permission. Only that of the cluster has a message, as in Kafka. */
function authorizationError(operation: Operation, resourceType: ResourceType): KafkaError {
  if (resourceType === 'CLUSTER') {
    return new KafkaError('CLUSTER_AUTHORIZATION_FAILED', `The request needs ${operation} permission.`);
  }
  return new KafkaError(`${resourceType === 'USER' ? 'DELEGATION_TOKEN' : resourceType}_AUTHORIZATION_FAILED`);
}

/** The message of an error, for the APIs in which Kafka does not say which permission on the cluster is missing. */
export function redactedErrorMessage(error: { readonly name: string; readonly message: string | null }): string | null {
  return error.name === 'CLUSTER_AUTHORIZATION_FAILED' ? 'Cluster authorization failed.' : error.message;
}

/** Splits items into those that pass a check and those that do not. */
export function partitionBy<T>(items: readonly T[], isAllowed: (item: T) => boolean): [allowed: T[], denied: T[]] {
  const allowed: T[] = [];
  const denied: T[] = [];
  for (const item of items) (isAllowed(item) ? allowed : denied).push(item);
  return [allowed, denied];
}
