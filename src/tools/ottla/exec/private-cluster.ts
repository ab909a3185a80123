import { join } from 'node:path';
import { silentLogger } from '../../../base/logger.ts';
import { nodeFileSystem, unsyncedFileSystem } from '../../../base/system/files/file-system.ts';
import { SECURITY_FILE_NAMES } from '../../../base/system/files/safe-removal.ts';
import { Cluster } from '../../../cluster/cluster.ts';
import type { FirstRule } from '../../../cluster/faults/first-rules.ts';
import { ClusterNodes } from '../../../cluster/node-control.ts';
import { ottlaCommand } from '../../../cluster/processes/ottla-command.ts';
import { brokerUrl, createMissingTopics, makeClusterFolder } from '../../../cluster/running-cluster.ts';
import { userAccess } from '../../../cluster/security/access.ts';
import { checkOverrides } from '../../../cluster/spec/plan.ts';
import type { TopicSpec } from '../../../configs/topic-spec.ts';
import { clusterTarget } from '../../../control/cluster-target.ts';
import type { SeedSource } from '../../../control/seeds/memory.ts';
import type { SecurityChoice } from '../../../security/setup/choice.ts';
import { clientVariables } from '../../../security/setup/client-settings.ts';
import { writeStartSeed } from '../../shared/control/start-seed.ts';
import {
  type ContainerAddresses,
  containerAddressesOf,
  missingBridgeText,
} from '../../shared/local-nodes/container-access.ts';
import { EXEC_CLUSTER_VARIABLE, EXEC_FOLDER_VARIABLE } from '../../shared/local-nodes/running-nodes.ts';
import type { ContainerOptions } from '../../shared/options/container-options.ts';
import type { ToolIo } from '../../shared/tool.ts';
import { type ControlPort, openControlPort } from './control-port.ts';
import { addressVariables } from './variables.ts';

export interface PrivateClusterOptions extends ContainerOptions {
  readonly brokers: number;
  readonly likeKafka?: boolean;
  /** The properties of every broker. */
  readonly override: Readonly<Record<string, string>>;
  readonly topics: readonly TopicSpec[];
  readonly faults: readonly FirstRule[];
  readonly security: SecurityChoice;
  readonly seed: SeedSource | undefined;
}

/** Brokers on free ports with a temporary data folder. */
export interface PrivateCluster {
  /** The environment variables for clients. Those that are undefined must be removed: they belong to another cluster. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly containers?: ContainerAddresses | undefined;
  /** Stops the brokers and removes their data. */
  close(): Promise<void>;
}

/**
 * Starts brokers for one command. They stop when this process ends for any reason. Throws ClusterError with the reason when
 * they cannot start or when `isCancelled` returns true; nothing remains then.
 */
export async function startPrivateCluster(
  { brokers, likeKafka, override, topics, faults, security, seed, ...options }: PrivateClusterOptions,
  io: ToolIo,
  isCancelled: () => boolean,
): Promise<PrivateCluster> {
  const { clock, random, stderr } = io;
  checkOverrides(override, 'ottla exec chooses ports and folders; for logins and TLS see --user and --tls');
  const command = ottlaCommand();
  const environment = { fileSystem: unsyncedFileSystem, clock, random, command, endsWithUs: true, skipsSyncs: true };
  const folder = await makeClusterFolder(environment);
  try {
    const cluster = await Cluster.create(
      folder,
      {
        brokers,
        port: 0,
        overrides: override,
        isLikeKafka: likeKafka,
        isForTests: true,
        security,
        hasContainers: options.containers,
        containerPort: options.containersPort,
      },
      environment,
    );
    cluster.allowsControl = true;
    cluster.firstRules.push(...faults);
    const nodes = new ClusterNodes(cluster, true);
    let control: ControlPort;
    try {
      await cluster.start(isCancelled);
      await createMissingTopics(cluster, topics);
      const target = clusterTarget(cluster, nodes);
      if (seed !== undefined && !isCancelled()) await writeStartSeed('ottla exec', target, seed, io);
      control = await openControlPort({
        clock,
        logger: { ...silentLogger, error: (message, cause) => stderr.write(`ottla exec: ${message}: ${cause}\n`) },
        target,
        security,
        keyStore: security.tls ? nodeFileSystem.readFile(join(folder, SECURITY_FILE_NAMES.keyStore)) : undefined,
        brokerUrl: () => brokerUrl(nodes, security.tls),
      });
    } catch (error) {
      await cluster.purge();
      throw error;
    }
    for (const warning of cluster.startWarnings()) stderr.write(`ottla exec: ${warning}\n`);
    const access = userAccess(cluster);
    const containers = containerAddressesOf(cluster.spec);
    const missingBridge = containers && missingBridgeText(containers);
    if (missingBridge !== undefined) stderr.write(`ottla exec: ${missingBridge}\n`);
    const variables = {
      ...addressVariables(cluster.bootstrapServers, access.tls),
      ...clientVariables(access, folder),
      OTTLA_URL: control.url,
      OTTLA_CONTAINER_BOOTSTRAP_SERVERS: containers?.bootstrapServers,
      OTTLA_CONTAINER_SCHEMA_REGISTRY_URL: containers?.registryUrl,
      OTTLA_CONTAINER_URL: containers?.registryUrl,
      [EXEC_CLUSTER_VARIABLE]: cluster.spec.clusterId,
      [EXEC_FOLDER_VARIABLE]: folder,
    };
    const close = async (): Promise<void> => {
      control.close();
      nodes.endGuards();
      await cluster.purge();
    };
    return { variables, containers, close };
  } catch (error) {
    if (nodeFileSystem.exists(folder)) nodeFileSystem.removeDirectory(folder);
    throw error;
  }
}
