import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { errorOf, namedError, throwIfError } from '../../../common/network/errors.ts';
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from '../../../common/protocol/messages/50-describe-user-scram-credentials.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import type { KafkaClient } from '../../client.ts';
import type { CallOptions, ChangeOptions, Results } from '../../types.ts';
import { sendToController } from '../controller-call.ts';

/** SCRAM mechanisms, with their protocol ids. */
export const ScramMechanism = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 } as const;

export interface ScramCredentialInfo {
  readonly mechanism: number;
  readonly iterations: number;
}

/** The SCRAM credentials of users (KIP-554); an empty `users` means all users with credentials. */
export async function describeUserScramCredentials(
  client: KafkaClient,
  users: readonly string[],
  options: CallOptions & { readonly node?: number } = {},
): Promise<Results<string, ScramCredentialInfo[]>> {
  const response = await client.request({
    name: 'describeUserScramCredentials',
    node: options.node ?? 'any',
    timeoutMs: options.timeoutMs,
    request: describeUserScramCredentialsRequest,
    response: describeUserScramCredentialsResponse,
    // Null also means all users, but Kafka 4.4 then fails to build an error response, and never responds.
    body: () => ({ users: users.map((name) => ({ name })) }),
  });
  throwIfError(response.errorCode, response.errorMessage);
  return new Map(
    response.results.map(({ user, errorCode, errorMessage, credentialInfos }) => {
      const infos = credentialInfos.map(({ mechanism, iterations }) => ({ mechanism, iterations }));
      return [user, errorOf(errorCode, errorMessage) ?? infos];
    }),
  );
}

export interface ScramUpsertion extends ScramCredentialInfo {
  readonly user: string;
  readonly password: string | Uint8Array;
  /** Default: random bytes. */
  readonly salt?: Uint8Array | undefined;
}

/** A credential in the form in which a controller stores it. Only ottla's controller accepts it. */
interface StoredUpsertion extends ScramCredentialInfo {
  readonly user: string;
  readonly salt: Uint8Array;
  /** The stored key, followed by the server key. */
  readonly storedKeys: Uint8Array;
}

export interface ScramDeletion {
  readonly user: string;
  readonly mechanism: number;
}

const SALT_BYTES = 24;

// Only the salted password is sent, never the password itself.
async function toWireUpsertion(client: KafkaClient, upsertion: ScramUpsertion | StoredUpsertion) {
  const { user, mechanism, iterations } = upsertion;
  if ('storedKeys' in upsertion)
    return {
      name: user,
      mechanism: -mechanism,
      iterations,
      salt: upsertion.salt,
      saltedPassword: upsertion.storedKeys,
    };
  const salt = upsertion.salt ?? client.environment.random.bytes(SALT_BYTES);
  const [hash, length] = mechanism === ScramMechanism['SCRAM-SHA-512'] ? ['sha512', 64] : ['sha256', 32];
  const saltedPassword = await promisify(pbkdf2)(upsertion.password, salt, iterations, Number(length), String(hash));
  return { name: user, mechanism, iterations, salt, saltedPassword };
}

/** Sets and deletes credentials; results by user. */
export async function alterUserScramCredentials(
  client: KafkaClient,
  upsertions: readonly (ScramUpsertion | StoredUpsertion)[],
  deletions: readonly ScramDeletion[],
  options: ChangeOptions & { readonly servedByControllers?: boolean } = {},
): Promise<Results<string, undefined>> {
  const upserted = await Promise.all(upsertions.map((upsertion) => toWireUpsertion(client, upsertion)));
  const users = new Set([...upsertions, ...deletions].map((change) => change.user));
  const response = await sendToController(client, {
    name: 'alterUserScramCredentials',
    servedByControllers: options.servedByControllers === true,
    request: alterUserScramCredentialsRequest,
    response: alterUserScramCredentialsResponse,
    body: () => {
      options.onSend?.([...users]);
      return { deletions: deletions.map(({ user, mechanism }) => ({ name: user, mechanism })), upsertions: upserted };
    },
    errorCodes: (reply) => reply.results.map((result) => result.errorCode),
  });
  const text = 'The response did not contain a result for the user.';
  const results: Results<string, undefined> = new Map(
    [...users].map((user) => [user, namedError('UNKNOWN_SERVER_ERROR', text)]),
  );
  for (const { user, errorCode, errorMessage } of response.results) results.set(user, errorOf(errorCode, errorMessage));
  return results;
}
