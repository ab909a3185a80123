import type { Operation, ResourceType } from '../common/protocol/acls.ts';
import type { ConnectionView, DeniedPermission } from '../server/broker/broker-view.ts';
import type { CheckedRequest, HttpResult, RequestHead } from './route.ts';

/** A set of URL paths with an access rule and a handler. `MOUNTS` lists those of a broker. */
export interface Mount {
  matches(request: RequestHead): boolean;
  readonly access: AccessRule | 'everybody';
  /** A `Router` or any other handler. It returns undefined for 404. */
  readonly handler: { handle(request: CheckedRequest): HttpResult | undefined | Promise<HttpResult | undefined> };
}

/** The rule for users of a mount. Clients authenticate as on their listener; super users need no further permission. */
export interface AccessRule {
  /**
   * The name used when reporting missing credentials. A mount for browsers has none, because they try without
   * authentication first.
   */
  readonly name?: string;
  /** True when this request is denied to a peer with a {@link Peer.restriction}. */
  isRestricted?(request: RequestHead, peer: Peer): boolean;
  /** Returns undefined when the user may send the request. */
  denialOf(request: RequestHead, user: NonSuperUser): Denial | undefined;
}

/** The client of a broker's listener. */
export interface Peer extends Pick<ConnectionView, 'listener' | 'principal' | 'remoteAddress'> {
  /**
   * The reason why this connection may use only some mounts, regardless of its principal; undefined when it may use
   * all.
   */
  readonly restriction: string | undefined;
}

/** A user other than a super user, on a broker with an authorizer. */
interface NonSuperUser {
  /** The principal, such as `User:bob`. */
  readonly name: string;
  /** The operations on a resource that the user may not do. */
  missingPermissions(resourceType: ResourceType, name: string, ...operations: Operation[]): DeniedPermission[];
  /** A hint with the command that adds an ACL with these options for the user. */
  aclHint(...aclOptions: string[]): string;
}

interface Denial {
  /** The reason and a hint, for the client. */
  readonly text: string;
  /** The name of the request, for the log. */
  readonly request: string;
  /** The permissions that would allow the request; empty when it is only for super users. */
  readonly missing: readonly DeniedPermission[];
}

/** True when the client accepts JSON. At `/` this distinguishes Schema Registry clients from browsers. */
export function acceptsJson({ headers }: RequestHead): boolean {
  return /schemaregistry|^application\/json/.test(headers.accept ?? '');
}
