import { KafkaError } from '../base/kafka-error.ts';
import type { SecurityChoice } from '../security/setup/choice.ts';
import { aclsOfRule } from './acl-rules.ts';

/** ACLs in the words of `kafka-acls --add`: a principal, operations, and one or more resources. The name `*` means all. */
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

/** The options that protect a broker or a cluster. */
export interface SecurityOptions {
  /**
   * The passwords by user name, e.g. `{ alice: 'secret' }`. Only users are let in, with PLAIN, SCRAM-SHA-256 or
   * SCRAM-SHA-512. By default there is no login.
   */
  readonly users?: Readonly<Record<string, string>>;
  /** True to let everybody in although the data folder had users. The default is false. */
  readonly noUsers?: boolean;
  /** True to encrypt all traffic, with a certificate that ottla makes. The default is false. */
  readonly tls?: boolean;
  /**
   * True to check ACLs: the first of `users` may do everything, the others what ACLs allow them. A list also creates these ACLs:
   * `[{ principal: 'User:bob', operation: 'Write', topic: 'orders' }]`. The default is false.
   */
  readonly acls?: boolean | readonly AclRule[];
}

/** An error text for the first option of a wrong type; undefined when there is none. It never has a password. */
export function wrongSecurity({ users, noUsers, tls, acls }: SecurityOptions): string | undefined {
  if (noUsers !== undefined && typeof noUsers !== 'boolean')
    return `noUsers must be true or false, received a value of the type ${typeof noUsers}`;
  if (noUsers === true && users !== undefined) return 'noUsers cannot be used with users';
  if (tls !== undefined && typeof tls !== 'boolean')
    return `tls must be true or false, received a value of the type ${typeof tls}`;
  return wrongAcls(acls) ?? wrongUsers(users);
}

function wrongAcls(acls: SecurityOptions['acls'] = false): string | undefined {
  if (typeof acls === 'boolean') return undefined;
  if (!Array.isArray(acls)) return `acls must be true, false or a list, received a value of the type ${typeof acls}`;
  try {
    for (const rule of acls) aclsOfRule(rule);
    return undefined;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return error.message;
  }
}

function wrongUsers(users: SecurityOptions['users']): string | undefined {
  if (users === undefined) return undefined;
  const isPlain = Object.prototype.toString.call(users) === '[object Object]';
  if (!isPlain) return "users must be an object with the passwords by name, such as { alice: 'secret' }";
  if (Object.keys(users).length === 0)
    return 'users is empty; name a user, or leave the option out to let everybody in';
  const [name] = Object.entries(users).find(([, password]) => typeof password !== 'string') ?? [];
  return name && `the password of ${name} must be a text, received a value of the type ${typeof users[name]}`;
}

/** The options that are set. */
export function choiceOf({ users, noUsers, tls, acls }: SecurityOptions): Partial<SecurityChoice> {
  return {
    ...(noUsers === true && { users: [] }),
    ...(users && { users: Object.entries(users).map(([name, password]) => ({ name, password })) }),
    ...(tls === undefined ? {} : { tls }),
    ...(acls === undefined ? {} : { acls: acls !== false }),
  };
}
