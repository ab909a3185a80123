/** The user of a connection or of a forwarded request. */
export interface KafkaPrincipal {
  /** `User`. */
  readonly type: string;
  readonly name: string;
  /** True after authentication with a delegation token; `name` is then the owner of the token. */
  readonly isTokenAuthenticated?: boolean;
}

/** `User:ANONYMOUS`: every client that has neither authenticated nor shown a certificate. */
export const ANONYMOUS: KafkaPrincipal = { type: 'User', name: 'ANONYMOUS' };

/** A node that sends a request to itself. No peer can have this principal, because it is compared by identity. */
export const THIS_NODE: KafkaPrincipal = { type: 'Node', name: 'local' };

/** The form in ACLs and in `super.users`: `User:alice`. */
export function formatPrincipal({ type, name }: KafkaPrincipal): string {
  return `${type}:${name}`;
}
