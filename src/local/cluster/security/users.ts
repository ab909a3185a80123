import { sendToController } from '../../../client/admin/controller-call.ts';
import { describeUserScramCredentials, ScramMechanism } from '../../../client/admin/security/scram.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../../client/index.ts';
import { resultOf, successfulResults } from '../../../client/results.ts';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from '../../../common/protocol/messages/50-describe-user-scram-credentials.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import { clientProperties } from '../../../common/security/setup/client-settings.ts';
import { type IterationsOf, type ScramUser, storeScramUsers } from '../../../common/security/setup/scram-users.ts';
import type { User } from '../../../common/security/setup/security-options.ts';
import type { Cluster } from '../cluster.ts';
import { LAUNCHER_CLIENT, nodeAdminClient } from '../cluster-client.ts';
import { reachableBrokers } from '../faults/unavailable-nodes.ts';
import { ClusterError, launcherAddress, type NodeSpec } from '../layout.ts';
import { clientSecurityOf } from './access.ts';

const TIMEOUT_MS = 30_000;
const POLL_MS = 10;

/** The names of the users whose SCRAM credentials were changed or removed: PLAIN rejects exactly these. Throws ClusterError. */
export async function usersWithChangedPassword(cluster: Cluster, users: readonly User[]): Promise<string[]> {
  const [broker] = reachableBrokers(cluster);
  if (broker === undefined) return [];
  const names: string[] = [];
  for (const user of users) {
    const credentials = Object.entries(clientProperties({ ...clientSecurityOf(cluster), users: [user] }, 'PLAIN'));
    const client = await KafkaClient.create(
      'admin',
      new Map([...credentials, LAUNCHER_CLIENT, ['bootstrap.servers', launcherAddress(broker)]]),
    );
    const result = await resultOf(listTopics(client)).finally(() => client.close());
    if (!(result instanceof KafkaError)) continue;
    if (result.errorName !== 'SASL_AUTHENTICATION_FAILED')
      throw new ClusterError(`the user ${user.name} cannot be checked: ${result.message}`, { cause: result });
    names.push(user.name);
  }
  return names;
}

/**
 * Removes the SCRAM credentials of `droppedNames`, and then stores those of `users`. Resolves when the brokers know it, because a
 * client gives up at its first failed authentication. Returns false when no broker can be reached. Throws ClusterError.
 */
export async function storeUsers(
  cluster: Cluster,
  users: readonly ScramUser[],
  droppedNames: readonly string[],
): Promise<boolean> {
  const brokers = reachableBrokers(cluster);
  const [first] = brokers;
  if (first === undefined) return false;
  const client = await nodeAdminClient(cluster, first, TIMEOUT_MS);
  try {
    const before = successfulResults(
      await describeUserScramCredentials(client, [...new Set(users.map(({ name }) => name))]),
    );
    const iterationsOf: IterationsOf = (name, id) =>
      before.get(name)?.find(({ mechanism }) => mechanism === id)?.iterations;
    await alter(client, [], droppedNames, iterationsOf);
    await waitForBrokers(client, brokers, (mechanismsByUser) =>
      droppedNames.every((name) => !mechanismsByUser.has(name)),
    );
    await alter(client, users, [], iterationsOf);
    await waitForBrokers(client, brokers, (mechanismsByUser) =>
      users.every(({ name, mechanism }) => {
        const expected = Object.entries(ScramMechanism).filter(([other]) => (mechanism ?? other) === other);
        return expected.every(([, id]) => mechanismsByUser.get(name)?.includes(id));
      }),
    );
    return true;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new ClusterError(`the users cannot be stored: ${error.message}`, { cause: error });
  } finally {
    client.close();
  }
}

function alter(
  client: KafkaClient,
  users: readonly ScramUser[],
  droppedNames: readonly string[],
  iterationsOf: IterationsOf,
): Promise<void> {
  return storeScramUsers(users, droppedNames, client.environment.random, iterationsOf, (body) =>
    sendToController(client, {
      name: 'alterUserScramCredentials',
      request: alterUserScramCredentialsRequest,
      response: alterUserScramCredentialsResponse,
      body: () => body,
      errorCodes: ({ results }) => results.map(({ errorCode }) => errorCode),
    }),
  );
}

/** Waits until the SCRAM mechanisms by user name satisfy `isUpToDate` on each broker. */
async function waitForBrokers(
  client: KafkaClient,
  brokers: readonly NodeSpec[],
  isUpToDate: (mechanismsByUser: ReadonlyMap<string, readonly number[]>) => boolean,
): Promise<void> {
  for (const { id } of brokers) {
    const hasPropagated = await pollUntil(client.pollOptions(TIMEOUT_MS, POLL_MS), async () => {
      const { results } = await client.request({
        name: 'describeUserScramCredentials',
        node: id,
        request: describeUserScramCredentialsRequest,
        response: describeUserScramCredentialsResponse,
        body: () => ({ users: null }),
      });
      const mechanismsByUser = results.map(
        ({ user, credentialInfos }) => [user, credentialInfos.map(({ mechanism }) => mechanism)] as const,
      );
      return isUpToDate(new Map(mechanismsByUser));
    });
    if (!hasPropagated) throw new KafkaError('REQUEST_TIMED_OUT', `broker ${id} does not get them`);
  }
}
