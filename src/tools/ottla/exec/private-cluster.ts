import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { Cluster } from '../../../cluster/cluster.ts';
import { ottlaCommand } from '../../../cluster/processes/ottla-command.ts';
import { createMissingTopics, makeClusterFolder } from '../../../cluster/running-cluster.ts';
import { userAccess } from '../../../cluster/security/access.ts';
import { checkOverrides } from '../../../cluster/spec/plan.ts';
import type { SecurityChoice } from '../../../security/setup/choice.ts';
import { clientVariables } from '../../../security/setup/client-settings.ts';
import { EXEC_CLUSTER_VARIABLE } from '../../shared/local-nodes/running-nodes.ts';
import type { TopicSpec } from '../../shared/options/topic-spec.ts';
import type { ToolIo } from '../../shared/tool.ts';
import { addressVariables } from './variables.ts';

export interface PrivateClusterOptions {
  readonly brokers: number;
  readonly likeKafka?: boolean;
  /** The properties of every broker. */
  readonly override: Readonly<Record<string, string>>;
  readonly topics: readonly TopicSpec[];
  readonly security: SecurityChoice;
}

/** Brokers on free ports with a temporary data folder. */
export interface PrivateCluster {
  /** The environment variables for clients. Those that are undefined must be removed: they belong to another cluster. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** Stops the brokers and removes their data. */
  close(): Promise<void>;
}

/**
 * Starts brokers for one command. They stop when this process ends for any reason. Throws ClusterError with the reason when
 * they cannot start or when `isCancelled` returns true; nothing remains then.
 */
export async function startPrivateCluster(
  { brokers, likeKafka, override, topics, security }: PrivateClusterOptions,
  { clock, random, stderr }: ToolIo,
  isCancelled: () => boolean,
): Promise<PrivateCluster> {
  checkOverrides(override, 'ottla exec chooses ports and folders; for logins and TLS see --user and --tls');
  const command = ottlaCommand();
  const environment = { fileSystem: nodeFileSystem, clock, random, command, endsWithUs: true };
  const folder = await makeClusterFolder(environment);
  try {
    const cluster = await Cluster.create(
      folder,
      { brokers, port: 0, overrides: override, isLikeKafka: likeKafka, security },
      environment,
    );
    try {
      await cluster.start(isCancelled);
      await createMissingTopics(cluster, topics);
    } catch (error) {
      await cluster.purge();
      throw error;
    }
    const slower = cluster.slowerWarning();
    if (slower !== undefined) stderr.write(`ottla exec: ${slower}\n`);
    const access = userAccess(cluster);
    const variables = {
      ...addressVariables(cluster.bootstrapServers, access.tls),
      ...clientVariables(access, folder),
      [EXEC_CLUSTER_VARIABLE]: cluster.spec.clusterId,
    };
    return { variables, close: async () => void (await cluster.purge()) };
  } catch (error) {
    if (nodeFileSystem.exists(folder)) nodeFileSystem.removeDirectory(folder);
    throw error;
  }
}
