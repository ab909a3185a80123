/** The rules of Kafka's StandardAuthorizer (KIP-801): who may do what, by the ACLs in the metadata log. */

import { getOrInsert } from '../../base/get-or-insert.ts';
import { addressBytes, formatIpAddress, isInRange, parseAddressRange } from '../../base/java/host-address.ts';
import {
  type Acl,
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  type Operation,
  type ResourceType,
} from '../../protocol/acls.ts';
import { formatPrincipal, type KafkaPrincipal, THIS_NODE } from '../principal.ts';
import { AclIndex, WILDCARD } from './acl-index.ts';

/** The permissions of one user on one host. */
export interface Permissions {
  /** The allowed operations on a resource; see {@link operationBit}. */
  authorizedOperations(resourceType: ResourceType, name: string): number;
  /** True when the operation is allowed on at least one resource of the type. */
  allowsAny(operation: Operation, resourceType: ResourceType): boolean;
}

/** The bit of an operation in {@link Permissions.authorizedOperations} and in the response field of the same name. */
export function operationBit(operation: Operation): number {
  return 1 << AclOperation[operation];
}

const ALL_OPERATIONS = 0xffff;
const WILDCARD_PRINCIPAL = 'User:*';
const IMPLY_DESCRIBE = operationBit('READ') | operationBit('WRITE') | operationBit('DELETE') | operationBit('ALTER');
/** The size of the authorization cache. Clients choose the resource names, so it must be bounded. */
const MAX_CACHE_ENTRIES = 50_000;
const MAX_CACHED_NAME_LENGTH = 256;

/** The permissions of a super user, and of everybody on a node without an authorizer. */
export const ALL_PERMISSIONS: Permissions = { authorizedOperations: () => ALL_OPERATIONS, allowsAny: () => true };
const NO_PERMISSIONS: Permissions = { authorizedOperations: () => 0, allowsAny: () => false };

export interface AuthorizerOptions {
  /** `super.users`, each in the form `User:alice`. */
  readonly superUsers: ReadonlySet<string>;
  /** `allow.everyone.if.no.acl.found`. */
  readonly allowIfNoAclFound: boolean;
  acls(): Pick<AclIndex, 'ofResource' | 'ofPrincipal'>;
  /** False while the node has not read all ACLs after its start. Only super users may do anything then. */
  isLoaded(): boolean;
}

/** A user on a host. */
interface Caller {
  readonly principal: string;
  readonly address: Buffer;
  /** The address in the form that Java prints, which ACLs have to use. */
  readonly host: string;
}

export class Authorizer {
  readonly #options: AuthorizerOptions;
  readonly #byCaller = new Map<string, Permissions>();
  /** All requests of a connection have the same principal object. Finding it here is faster than making a key of its name. */
  #byPrincipal = new WeakMap<KafkaPrincipal, { readonly address: string; readonly permissions: Permissions }>();
  /** The cached results of {@link Permissions.authorizedOperations}, for all callers. */
  readonly #decisions = new Set<Map<string, number>>();
  #cacheSize = 0;

  constructor(options: AuthorizerOptions) {
    this.#options = options;
  }

  isSuperUser(principal: KafkaPrincipal): boolean {
    return principal === THIS_NODE || this.#options.superUsers.has(formatPrincipal(principal));
  }

  /** The permissions of a user who connects from an IP address. They follow later changes of the ACLs. */
  permissionsOf(principal: KafkaPrincipal, address: string): Permissions {
    if (principal === THIS_NODE) return ALL_PERMISSIONS;
    const last = this.#byPrincipal.get(principal);
    if (last?.address === address) return last.permissions;
    const key = `${address} ${formatPrincipal(principal)}`;
    let permissions = this.#byCaller.get(key);
    if (permissions === undefined) {
      const isSuperUser = this.isSuperUser(principal);
      if (!isSuperUser && !this.#options.isLoaded()) return NO_PERMISSIONS;
      permissions = isSuperUser ? ALL_PERMISSIONS : this.#permissions(formatPrincipal(principal), address);
      this.#reserveCacheEntry();
      this.#byCaller.set(key, permissions);
    }
    this.#byPrincipal.set(principal, { address, permissions });
    return permissions;
  }

  aclsChanged(): void {
    this.#clearCache();
  }

  #reserveCacheEntry(): void {
    if (++this.#cacheSize > MAX_CACHE_ENTRIES) this.#clearCache();
  }

  #clearCache(): void {
    for (const decisions of this.#decisions) decisions.clear();
    this.#decisions.clear();
    this.#byCaller.clear();
    this.#byPrincipal = new WeakMap();
    this.#cacheSize = 0;
  }

  #permissions(principal: string, addressAsText: string): Permissions {
    const address = addressBytes(addressAsText);
    const caller = { principal, address, host: formatIpAddress(address) ?? addressAsText };
    const byType = new Map<ResourceType, Map<string, number>>();
    const authorizedOperations = (resourceType: ResourceType, name: string): number => {
      const cached = byType.get(resourceType)?.get(name);
      if (cached !== undefined) return cached;
      const operations = this.#computeOperations(caller, resourceType, name);
      if (name.length > MAX_CACHED_NAME_LENGTH) return operations;
      this.#reserveCacheEntry();
      this.#decisions.add(getOrInsert(byType, resourceType, () => new Map()).set(name, operations));
      return operations;
    };
    return {
      authorizedOperations,
      allowsAny: (operation, resourceType) => this.#allowsAny(caller, operation, resourceType),
    };
  }

  #computeOperations(caller: Caller, resourceType: ResourceType, name: string): number {
    const acls = this.#options.acls().ofResource(AclResource[resourceType], name);
    if (acls.length === 0) return this.#options.allowIfNoAclFound ? ALL_OPERATIONS : 0;
    let allowed = 0;
    let denied = 0;
    for (const acl of acls) {
      if (!matchesCaller(caller, acl)) continue;
      if (acl.permissionType === AclPermission.ALLOW) allowed |= bitsOf(acl);
      else denied |= bitsOf(acl);
    }
    // Only an ALLOW implies other operations: a user who must not read a topic may still describe it.
    if (allowed & IMPLY_DESCRIBE) allowed |= operationBit('DESCRIBE');
    if (allowed & operationBit('ALTER_CONFIGS')) allowed |= operationBit('DESCRIBE_CONFIGS');
    return allowed & ~denied;
  }

  // The same rules as Kafka's Authorizer.authorizeByResourceType, which first tries a resource with this name.
  #allowsAny(caller: Caller, operation: Operation, resourceType: ResourceType): boolean {
    const bit = operationBit(operation);
    if (this.#computeOperations(caller, resourceType, 'hardcode') & bit) return true;
    const acls = [caller.principal, WILDCARD_PRINCIPAL]
      .flatMap((principal) => [...this.#options.acls().ofPrincipal(principal)])
      .filter(
        (acl) => acl.resourceType === AclResource[resourceType] && bitsOf(acl) & bit && matchesCaller(caller, acl),
      );
    const denials = new AclIndex(acls.filter(({ permissionType }) => permissionType === AclPermission.DENY));
    // A prefix stays usable when only the resource with exactly that name is denied.
    const covers = (denial: Acl, acl: Acl): boolean =>
      denial.patternType === AclPattern.PREFIXED
        ? !isWildcard(acl)
        : isWildcard(denial) || acl.patternType === AclPattern.LITERAL;
    return acls.some(
      (acl) =>
        acl.permissionType === AclPermission.ALLOW &&
        !denials.ofResource(acl.resourceType, acl.resourceName).some((denial) => covers(denial, acl)),
    );
  }
}

function bitsOf({ operation }: Acl): number {
  return operation === AclOperation.ALL ? ALL_OPERATIONS : 1 << operation;
}

function isWildcard({ patternType, resourceName }: Acl): boolean {
  return patternType === AclPattern.LITERAL && resourceName === WILDCARD;
}

function matchesCaller(caller: Caller, { principal, host }: Acl): boolean {
  if (principal !== caller.principal && principal !== WILDCARD_PRINCIPAL) return false;
  if (host === WILDCARD || host === caller.host) return true;
  const range = parseAddressRange(host);
  return range !== undefined && isInRange(caller.address, range);
}
