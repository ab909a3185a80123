/** Changes of users that must be in force before a node serves its first client. */
import type { ScramUsers } from '../sasl/scram.ts';
import type { ScramUser } from './scram-users.ts';

export interface UserChanges {
  /** Called by the node when it replaces a password that was changed while it ran. */
  readonly onPasswordReset?: (name: string) => void;
  /** Users who must have exactly these passwords. */
  readonly users: readonly ScramUser[];
  /** The user in the generated client settings. A warning says when these no longer work. */
  readonly clientUser?: ScramUser | undefined;
  /** Users whose credentials and delegation tokens are removed. */
  readonly droppedNames: readonly string[];
  /** Users whose passwords were stored before. A warning says when one of them is replaced. */
  readonly storedNames: readonly string[];
}

/** Hides the users who are about to change, because the controller listener opens before the changes can be made. */
export function withoutPendingUsers(all: ScramUsers, { users, droppedNames }: UserChanges): ScramUsers {
  const names = new Set([...droppedNames, ...users.map(({ name }) => name)]);
  const owners = new Set(droppedNames.map((name) => `User:${name}`));
  return {
    scramCredential: (name, mechanism) => (names.has(name) ? undefined : all.scramCredential(name, mechanism)),
    delegationTokens: new Map([...all.delegationTokens].filter(([, { owner }]) => !owners.has(owner))),
  };
}

/**
 * The process that launches a local cluster passes the changes to its nodes in this variable, because a command line
 * would show the passwords.
 */
const VARIABLE = 'OTTLA_NODE_USER_CHANGES';

export function userChangesVariable(changes: UserChanges | undefined): Record<string, string | undefined> {
  return { [VARIABLE]: changes && JSON.stringify(changes) };
}

export function userChangesIn(env: Readonly<Record<string, string | undefined>>): UserChanges | undefined {
  const text = env[VARIABLE];
  return text === undefined ? undefined : (JSON.parse(text) as UserChanges);
}
