import { pbkdf2Sync } from 'node:crypto';
import { KafkaError } from '../../base/kafka-error.ts';
import type { Random } from '../../base/random.ts';
import { errorNameOf } from '../../protocol/error-codes.ts';
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponseInput,
} from '../../protocol/messages/51-alter-user-scram-credentials.ts';
import { MIN_ITERATIONS, SCRAM_HASHES } from '../sasl/scram-keys.ts';
import type { User } from './security-options.ts';

const SALT_BYTES = 24;

/** A user with SCRAM credentials. */
export interface ScramUser extends User {
  /** The only mechanism of the user; default: both. */
  readonly mechanism?: string;
}

/** The iterations of an existing credential, which a new password keeps. */
export type IterationsOf = (user: string, mechanism: number) => number | undefined;

/**
 * Gives users their passwords in the metadata log, and removes the users of `formerNames` who are no longer among them.
 * Other users stay. Throws KafkaError when the controller rejects.
 */
export async function storeScramUsers(
  users: readonly ScramUser[],
  formerNames: readonly string[],
  random: Random,
  iterationsOf: IterationsOf,
  alter: (request: AlterUserScramCredentialsRequest) => Promise<AlterUserScramCredentialsResponseInput>,
): Promise<void> {
  const dropped = formerNames.filter((former) => users.every(({ name }) => name !== former));
  const untagged = { unknownTaggedFields: undefined };
  // A request may name a user only once, so each mechanism has its own.
  for (const [mechanismName, { id: mechanism, algorithm, sizeBytes }] of Object.entries(SCRAM_HASHES)) {
    const mechanismUsers = users.filter((user) => (user.mechanism ?? mechanismName) === mechanismName);
    const upsertions = [...new Map(mechanismUsers.map((user) => [user.name, user.password]))].map(
      ([name, password]) => {
        const salt = random.bytes(SALT_BYTES);
        const iterations = iterationsOf(name, mechanism) ?? MIN_ITERATIONS;
        const saltedPassword = pbkdf2Sync(password, salt, iterations, sizeBytes, algorithm);
        return { name, mechanism, iterations, salt, saltedPassword, ...untagged };
      },
    );
    const deletions = dropped.map((name) => ({ name, mechanism, ...untagged }));
    if (upsertions.length + deletions.length === 0) continue;
    const { results = [] } = await alter({ upsertions, deletions, ...untagged });
    for (const { user, errorCode = 0, errorMessage } of results) {
      const errorName = errorNameOf(errorCode);
      if (errorCode === 0 || errorName === 'RESOURCE_NOT_FOUND') continue;
      throw new KafkaError(errorName, `the user ${user} cannot be stored: ${errorMessage ?? errorName}`);
    }
  }
}
