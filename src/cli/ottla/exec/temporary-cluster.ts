import { join } from 'node:path';
import { nodeFileSystem, unsyncedFileSystem } from '../../../common/base/system/files/file-system.ts';
import { SECURITY_FILE_NAMES } from '../../../common/base/system/files/safe-removal.ts';
import { clientVariables } from '../../../common/security/setup/client-settings.ts';
import { NO_SECURITY } from '../../../common/security/setup/security-options.ts';
import { launchedVariables } from '../../../instances/lifecycle/cluster-variables.ts';
import { writeStartSeed } from '../../../instances/lifecycle/start-seed.ts';
import { variableNotices } from '../../../instances/options/variable-notices.ts';
import { EXEC_CLUSTER_VARIABLE, EXEC_DIRECTORY_VARIABLE } from '../../../instances/running-nodes.ts';
import { type ContainerAddresses, containerAddressesOf } from '../../../local/cluster/container-addresses.ts';
import { launchCluster } from '../../../local/cluster/running-cluster.ts';
import { clientSecurityOf } from '../../../local/cluster/security/access.ts';
import { checkOverrides } from '../../../local/cluster/spec/plan.ts';
import { clusterPlanOf } from '../../../node/options/cluster-plan.ts';
import type { StartOptions } from '../../../node/options/table.ts';
import { launchedTestCluster } from '../../../services/test-api/launched-test-cluster.ts';
import type { CommandContext } from '../../framework/context.ts';
import { missingBridgeText } from '../../instances/container-access.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { openTestApiPort, report } from './test-api-port.ts';
import { addressVariables } from './variables.ts';

/** Brokers on free ports with a temporary data directory. */
export interface TemporaryCluster {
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
export async function startTemporaryCluster(
  options: StartOptions,
  io: CommandContext,
  isCancelled: () => boolean,
): Promise<TemporaryCluster> {
  const { clock, random } = io;
  const { config = {}, seed } = options;
  checkOverrides(config, 'ottla exec chooses ports and directories; for authentication and TLS see --user and --tls');
  const plan = clusterPlanOf({ brokers: 1, ...options });
  const security = { ...NO_SECURITY, ...plan.security };
  const environment = { fileSystem: unsyncedFileSystem, clock, random, skipsFsync: true };
  const { running, cluster } = await launchCluster(plan, { ...options, environment, isCancelled });
  const dataDir = running.dataDir;
  try {
    const target = launchedTestCluster(cluster, running);
    if (seed !== undefined && !isCancelled())
      await writeStartSeed(target, { seed, startedMs: 0 }, createLifecycleContext(io, io.name));
    const keyStore = security.tls ? nodeFileSystem.readFile(join(dataDir, SECURITY_FILE_NAMES.keyStore)) : undefined;
    const testApi = await openTestApiPort({ target, security, keyStore, brokerUrl: () => running.url }, io);
    for (const notice of variableNotices(launchedVariables(cluster), undefined)) report(io, notice);
    for (const warning of cluster.startWarnings()) report(io, warning);
    const access = clientSecurityOf(cluster);
    const containers = containerAddressesOf(cluster.spec);
    const missingBridge = containers && missingBridgeText(containers);
    if (missingBridge !== undefined) report(io, missingBridge);
    const variables = {
      ...addressVariables(cluster.bootstrapServers, access.tls),
      ...clientVariables(access, dataDir),
      OTTLA_URL: testApi.url,
      OTTLA_CONTAINER_BOOTSTRAP_SERVERS: containers?.bootstrapServers,
      OTTLA_CONTAINER_SCHEMA_REGISTRY_URL: containers?.registryUrl,
      OTTLA_CONTAINER_URL: containers?.registryUrl,
      [EXEC_CLUSTER_VARIABLE]: cluster.spec.clusterId,
      [EXEC_DIRECTORY_VARIABLE]: dataDir,
    };
    const close = (): Promise<void> => {
      testApi.close();
      return running.close();
    };
    return { variables, containers, close };
  } catch (error) {
    await running.close();
    throw error;
  }
}
