/** The public types of the security options. */

/** ACLs in the terms of `kafka-acls --add`: a principal, operations, and one or more resources. The name `*` means all. */
export interface AclRule {
  /** `User:name`, or `User:*` for everybody. */
  readonly principal: string;
  /** `Read`, `Write`, `Create`, `Describe`, `DescribeConfigs`, `All` and so on, or a list of them. */
  readonly operation: string | readonly string[];
  readonly topic?: string;
  readonly group?: string;
  readonly cluster?: boolean;
  readonly transactionalId?: string;
  readonly delegationToken?: string;
  readonly userPrincipal?: string;
  /** True for all resources whose names begin with the given ones. */
  readonly prefixed?: boolean;
  /** True to deny the operations. The default allows them. */
  readonly deny?: boolean;
  /** The IP address of the client. The default is every address. */
  readonly host?: string;
}

/** The security options of a broker or a cluster. */
export interface SecurityOptions {
  /**
   * The passwords by user name, e.g. `{ alice: 'secret' }`. Clients must authenticate with PLAIN, SCRAM-SHA-256 or
   * SCRAM-SHA-512. By default there is no authentication.
   */
  readonly users?: Readonly<Record<string, string>>;
  /** True to disable authentication although the data directory had users. The default is false. */
  readonly noUsers?: boolean;
  /** True to require TLS, with a generated certificate. The default is false. */
  readonly tls?: boolean;
  /**
   * True to enforce ACLs: the first of `users` is a super user, and the others need ACLs. A list also creates these ACLs:
   * `[{ principal: 'User:bob', operation: 'Write', topic: 'orders' }]`. The default is false.
   */
  readonly acls?: boolean | readonly AclRule[];
}
