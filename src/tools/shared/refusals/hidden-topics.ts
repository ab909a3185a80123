import { AclOperation } from '../../../client/admin/acls.ts';
import { describeCluster } from '../../../client/admin/cluster.ts';
import type { KafkaClient } from '../../../client/index.ts';

const TIMEOUT_MS = 5000;

/** True when ACLs may hide topics from a client. Super users, and all users of a cluster without ACLs, have ClusterAction. */
export async function mayMissTopics(client: KafkaClient): Promise<boolean> {
  const options = { includeAuthorizedOperations: true, timeoutMs: TIMEOUT_MS };
  const operations = (await describeCluster(client, options).catch(() => undefined))?.authorizedOperations;
  return operations !== undefined && (operations & (1 << AclOperation.CLUSTER_ACTION)) === 0;
}

/** The words to add to "there is no ..." for a client from which ACLs may hide topics and groups. */
export async function orHidden(client: KafkaClient): Promise<string> {
  return (await mayMissTopics(client)) ? ', or none that you may see' : '';
}

/** The sentence for an empty list of topics. `command` is the one that creates topics. */
export async function noTopicsSentence(client: KafkaClient, command: string): Promise<string> {
  return (await mayMissTopics(client))
    ? 'There are no topics, or none that you may see.'
    : `There are no topics yet; ${command} --create --topic NAME makes one.`;
}
