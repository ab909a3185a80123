/** Sets and deletes the SCRAM credentials of users (KIP-554). */

import { unescape as urlDecoded } from 'node:querystring';
import { KafkaError } from '../base/kafka-error.ts';
import {
  alterUserScramCredentials,
  describeUserScramCredentials,
  type ScramCredentialInfo,
  ScramMechanism,
} from '../client/admin/security/scram.ts';
import type { KafkaClient } from '../client/index.ts';
import { allSucceeded } from '../client/results.ts';
import { nameText } from '../inspect/words.ts';
import { namedError } from '../network/errors.ts';
import type { Ending, Site } from './outcome.ts';
import { carryOut, joinEndings, type Question, type Step, unlessShown } from './step.ts';

export type Mechanism = keyof typeof ScramMechanism;

export const MECHANISMS = Object.keys(ScramMechanism) as readonly Mechanism[];
/** The default of kafka-configs. */
const ITERATIONS = 4096;

export interface Credential {
  readonly mechanism: Mechanism;
  readonly iterations: number;
}

function credentialsOf(infos: readonly ScramCredentialInfo[]): Credential[] {
  return MECHANISMS.flatMap((mechanism) =>
    infos.flatMap((info) =>
      info.mechanism === ScramMechanism[mechanism] ? { mechanism, iterations: info.iterations } : [],
    ),
  );
}

/**
 * The credentials of those named users that exist. Throws KafkaError unless the response has a result for each name.
 */
export async function readUsers(
  client: KafkaClient,
  names: readonly string[],
  question?: Question,
): Promise<Map<string, Credential[]>> {
  const users = new Map<string, Credential[]>();
  const asked = [...new Set(names)].filter((name) => name !== '');
  if (asked.length === 0) return users;
  const results = await describeUserScramCredentials(client, asked, question);
  for (const name of asked) {
    const result =
      results.get(name) ?? namedError('UNKNOWN_SERVER_ERROR', `the response has no result for user ${nameText(name)}`);
    if (!(result instanceof KafkaError)) users.set(name, credentialsOf(result));
    else if (result.errorName !== 'RESOURCE_NOT_FOUND') throw result;
  }
  return users;
}

/**
 * With ZooKeeper, older brokers list URL-encoded names (KAFKA-15243), so both the raw and the decoded name are
 * described.
 */
export async function readAllUsers(client: KafkaClient, question?: Question): Promise<Map<string, Credential[]>> {
  const all = allSucceeded(await describeUserScramCredentials(client, [], question));
  const readings = [...all.keys()].flatMap((name) => (name.includes('%') ? [name, urlDecoded(name)] : []));
  const users = await readUsers(client, readings, question);
  for (const [name, infos] of all) if (!name.includes('%')) users.set(name, credentialsOf(infos));
  return users;
}

function finder({ client }: Site, mechanism: Mechanism, isPresent: boolean): Step['findChanged'] {
  return async (names, question) => {
    const users = await readUsers(client, names, question);
    return names.filter((name) => (users.get(name) ?? []).some((it) => it.mechanism === mechanism) === isPresent);
  };
}

/**
 * Sets a password for some mechanisms. Each gets its own request, because a KRaft controller rejects a request that names a user twice.
 * @param before the user's credentials, which keep their iterations. Only a new credential shows as a change.
 */
export async function setPassword(
  site: Site,
  user: string,
  mechanisms: readonly Mechanism[],
  password: string,
  before: readonly Credential[],
): Promise<Ending> {
  const endings: Ending[] = [];
  for (const mechanism of mechanisms) {
    const old = before.find((credential) => credential.mechanism === mechanism);
    const upsertion = {
      user,
      mechanism: ScramMechanism[mechanism],
      iterations: old?.iterations ?? ITERATIONS,
      password,
    };
    const findChanged = finder(site, mechanism, true);
    // A broker that has applied the last change has applied the earlier ones.
    const findDelay = mechanism === mechanisms.at(-1) ? { findDelay: unlessShown(findChanged) } : {};
    const step: Step = {
      keys: [user],
      send: (options) => alterUserScramCredentials(site.client, [upsertion], [], options),
      ...(old === undefined ? { findChanged, ...findDelay } : { findChanged: async () => [] }),
    };
    endings.push(...(await carryOut(site, step)).values());
    if (endings.at(-1)?.outcome !== 'done') break;
  }
  return joinEndings(endings);
}

/** Deletes the given mechanisms of each user. Returns the results by user. */
export async function deleteCredentials(
  site: Site,
  users: ReadonlyMap<string, readonly Mechanism[]>,
): Promise<Map<string, Ending>> {
  const steps: Map<string, Ending>[] = [];
  for (const mechanism of MECHANISMS) {
    const keys = [...users].flatMap(([user, own]) => (own.includes(mechanism) ? user : []));
    const deletions = keys.map((user) => ({ user, mechanism: ScramMechanism[mechanism] }));
    const findChanged = finder(site, mechanism, false);
    const send: Step['send'] = (options) => alterUserScramCredentials(site.client, [], deletions, options);
    steps.push(await carryOut(site, { keys, send, findChanged, findDelay: unlessShown(findChanged) }));
  }
  return new Map([...users.keys()].map((user) => [user, joinEndings(steps.flatMap((step) => step.get(user) ?? []))]));
}
