/** Sets and deletes the SCRAM credentials of users (KIP-554). */

import { unescape as urlDecoded } from 'node:querystring';
import {
  alterUserScramCredentials,
  describeUserScramCredentials,
  type ScramCredentialInfo,
  ScramMechanism,
} from '../../client/admin/security/scram.ts';
import type { KafkaClient } from '../../client/index.ts';
import { unwrapResults } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { namedError } from '../../common/network/errors.ts';
import { nameText } from '../inspect/format.ts';
import type { AdminContext, ItemResult } from './outcome.ts';
import { type ChangeStep, executeStep, mergeResults, type ProbeOptions, propagationCheck } from './step.ts';

export type ScramMechanismName = keyof typeof ScramMechanism;

export const MECHANISMS = Object.keys(ScramMechanism) as readonly ScramMechanismName[];
/** The default of kafka-configs. */
const ITERATIONS = 4096;

export interface Credential {
  readonly mechanism: ScramMechanismName;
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
  requestOptions?: ProbeOptions,
): Promise<Map<string, Credential[]>> {
  const users = new Map<string, Credential[]>();
  const uniqueNames = [...new Set(names)].filter((name) => name !== '');
  if (uniqueNames.length === 0) return users;
  const results = await describeUserScramCredentials(client, uniqueNames, requestOptions);
  for (const name of uniqueNames) {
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
export async function readAllUsers(
  client: KafkaClient,
  requestOptions?: ProbeOptions,
): Promise<Map<string, Credential[]>> {
  const all = unwrapResults(await describeUserScramCredentials(client, [], requestOptions));
  const candidates = [...all.keys()].flatMap((name) => (name.includes('%') ? [name, urlDecoded(name)] : []));
  const users = await readUsers(client, candidates, requestOptions);
  for (const [name, infos] of all) if (!name.includes('%')) users.set(name, credentialsOf(infos));
  return users;
}

function credentialCheck(
  { client }: AdminContext,
  mechanism: ScramMechanismName,
  isPresent: boolean,
): ChangeStep['findApplied'] {
  return async (names, requestOptions) => {
    const users = await readUsers(client, names, requestOptions);
    return names.filter((name) => (users.get(name) ?? []).some((it) => it.mechanism === mechanism) === isPresent);
  };
}

/**
 * Sets a password for some mechanisms. Each gets its own request, because a KRaft controller rejects a request that
 * names a user twice.
 * @param before the user's existing credentials, whose iterations are kept. Only a new credential can be verified by
 *   describing it.
 */
export async function setPassword(
  context: AdminContext,
  user: string,
  mechanisms: readonly ScramMechanismName[],
  password: string,
  before: readonly Credential[],
): Promise<ItemResult> {
  const results: ItemResult[] = [];
  for (const mechanism of mechanisms) {
    const old = before.find((credential) => credential.mechanism === mechanism);
    const upsertion = {
      user,
      mechanism: ScramMechanism[mechanism],
      iterations: old?.iterations ?? ITERATIONS,
      password,
    };
    const findApplied = credentialCheck(context, mechanism, true);
    // A broker that has applied the last change has applied the earlier ones.
    const propagation = mechanism === mechanisms.at(-1) ? { checkPropagation: propagationCheck(findApplied) } : {};
    const step: ChangeStep = {
      keys: [user],
      send: (options) => alterUserScramCredentials(context.client, [upsertion], [], options),
      ...(old === undefined ? { findApplied, ...propagation } : { findApplied: async () => [] }),
    };
    results.push(...(await executeStep(context, step)).values());
    if (results.at(-1)?.outcome !== 'done') break;
  }
  return mergeResults(results);
}

/** Deletes the given mechanisms of each user. Returns the results by user. */
export async function deleteCredentials(
  context: AdminContext,
  users: ReadonlyMap<string, readonly ScramMechanismName[]>,
): Promise<Map<string, ItemResult>> {
  const stepResults: Map<string, ItemResult>[] = [];
  for (const mechanism of MECHANISMS) {
    const keys = [...users].flatMap(([user, mechanisms]) => (mechanisms.includes(mechanism) ? user : []));
    const deletions = keys.map((user) => ({ user, mechanism: ScramMechanism[mechanism] }));
    const findApplied = credentialCheck(context, mechanism, false);
    const send: ChangeStep['send'] = (options) => alterUserScramCredentials(context.client, [], deletions, options);
    stepResults.push(
      await executeStep(context, { keys, send, findApplied, checkPropagation: propagationCheck(findApplied) }),
    );
  }
  return new Map(
    [...users.keys()].map((user) => [user, mergeResults(stepResults.flatMap((step) => step.get(user) ?? []))]),
  );
}
