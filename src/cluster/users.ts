import { KafkaError } from '../base/kafka-error.ts';
import { requestOfController } from '../client/admin/controller-call.ts';
import { describeUserScramCredentials } from '../client/admin/scram.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../protocol/messages/51-alter-user-scram-credentials.ts';
import { type ScramUser, storeScramUsers } from '../security/setup/scram-users.ts';
import { absentNodes } from './absence.ts';
import type { Cluster } from './cluster.ts';
import { clientOf } from './cluster-client.ts';
import { ClusterError, type NodeSpec } from './layout.ts';

const TIMEOUT_MS = 30_000;
const POLL_MS = 10;

/**
 * Stores the SCRAM credentials of users, and removes those of `droppedNames`. Resolves when the brokers know the users.
 * Throws ClusterError.
 */
export async function storeUsers(
  cluster: Cluster,
  users: readonly ScramUser[],
  droppedNames: readonly string[],
): Promise<void> {
  const absent = absentNodes(cluster);
  const brokers = cluster.nodes.filter(
    ({ id, port }) => port !== undefined && !absent.has(id) && cluster.process(id).state() === 'running',
  );
  const [first] = brokers;
  if (first === undefined) return;
  const client = await clientOf(cluster, first, TIMEOUT_MS);
  try {
    await storeScramUsers(users, droppedNames, client.environment.random, (body) =>
      requestOfController(client, {
        name: 'alterUserScramCredentials',
        request: alterUserScramCredentialsRequest,
        response: alterUserScramCredentialsResponse,
        body: () => body,
        errorCodes: ({ results }) => results.map(({ errorCode }) => errorCode),
      }),
    );
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new ClusterError(`the users cannot be stored: ${error.message}`, { cause: error });
  } finally {
    client.close();
  }
}
