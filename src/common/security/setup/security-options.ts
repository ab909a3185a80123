import { KafkaError } from '../../base/kafka-error.ts';
import type { Random } from '../../base/random.ts';

export interface User {
  readonly name: string;
  readonly password: string;
}

/** The options `--user`, `--tls` and `--acls`. */
export interface SecurityFlags {
  /** The first user is a super user. Without users there is no authentication. */
  readonly users: readonly User[];
  readonly tls: boolean;
  readonly acls: boolean;
}

export const NO_SECURITY: SecurityFlags = { users: [], tls: false, acls: false };

export function isSecured({ users, tls, acls }: SecurityFlags): boolean {
  return users.length > 0 || tls || acls;
}

/** The super user that nodes, and the process that launches a local cluster, authenticate as. */
export const NODE_USER = 'ottla-node';

export function makeNodePassword(random: Random): string {
  return random.bytes(24).toString('base64url');
}

// A name does not begin with a digit, because JavaScript puts such keys of an object first, and the first user is special.
const USER_NAME = /^[A-Za-z_][\w.@-]*$/;

/** Throws KafkaError INVALID_CONFIG. A wrong name is not repeated in the message, because it may be a password. */
export function validateSecurityFlags({ users, acls }: SecurityFlags): void {
  const invalid = (reason: string): KafkaError => new KafkaError('INVALID_CONFIG', reason);
  if (acls && users.length === 0) throw invalid('ACLs need a user (--user), who becomes the super user');
  for (const [i, { name, password }] of users.entries()) {
    if (!USER_NAME.test(name))
      throw invalid(`the name of user ${i + 1} must begin with a letter and may have A-Z, a-z, digits and . _ - @`);
    if (name === NODE_USER || name === 'ANONYMOUS') throw invalid(`the user name ${name} is reserved`);
    if (users.findIndex((other) => other.name === name) < i) throw invalid(`the user ${name} is given twice`);
    if (password === '') throw invalid(`the password of ${name} is empty`);
    if (/\p{Cc}/u.test(password))
      throw invalid(`the password of ${name} has a line break or another control character`);
  }
}

/** The message for a user whose credentials were replaced at startup. */
export function passwordResetText(name: string): string {
  return `${name} had another password or none, and now has that of --user`;
}

/** Writes a `sasl.jaas.config` with one login module of Kafka. */
export function jaasConfig(
  module: 'plain.Plain' | 'scram.Scram',
  options: Iterable<readonly [string, string]>,
): string {
  const quoted = (text: string): string => `"${text.replaceAll(/["\\]/g, '\\$&')}"`;
  const pairs = [...options].map(
    ([name, value]) => ` ${/^[\w.-]+$/.test(name) ? name : quoted(name)}=${quoted(value)}`,
  );
  return `org.apache.kafka.common.security.${module}LoginModule required${pairs.join('')};`;
}
