import { unsyncedFileSystem } from '../../common/base/system/files/file-system.ts';
import { CONTAINER_HOSTS } from '../../common/configs/container-listener.ts';
import { lenienciesOf } from '../../common/configs/leniencies.ts';
import { NO_SECURITY } from '../../common/security/setup/security-options.ts';
import type { SecurityRequest } from '../security/prepare.ts';
import type { AllowedDowngrade } from '../security/security-state.ts';
import type { NodeOptions } from '../start-node.ts';
import { securityFlagsOf } from './cluster-plan.ts';
import type { StartOptions } from './table.ts';

/** The settings in which `ottla serve` and `startBroker` differ. */
interface CallerOptions extends Omit<NodeOptions, 'security'> {
  readonly security: Pick<AllowedDowngrade, 'hasExplicitListeners' | 'optionStyle'> &
    Pick<SecurityRequest, 'launcherListener' | 'unchangedUsers'>;
}

/** The names that clients may use for a node, beside those of its listeners. */
export function extraHostsOf({ allowedHosts = [], containers }: StartOptions): readonly string[] {
  return containers === true ? [...allowedHosts, ...CONTAINER_HOSTS] : allowedHosts;
}

/** Converts startup options to NodeOptions. Used for every node, including those of a cluster. */
export function nodeOptionsOf(options: StartOptions, caller: CallerOptions): NodeOptions {
  const { clusterId, directoryId, initialControllers, topics = [], noUsers = false, tls, acls } = options;
  const { launcherListener, unchangedUsers, ...downgradeContext } = caller.security;
  return {
    ...caller,
    clusterId,
    directoryId,
    initialControllers,
    topics,
    allowsControl: options.allowControl === true,
    faults: { rules: options.faults ?? [] },
    clusterDirectory: options.clusterDir,
    containers: options.containers === true ? { port: options.containersPort } : undefined,
    security: {
      flags: { ...NO_SECURITY, ...securityFlagsOf(options) },
      downgrade: { noUsers, noTls: tls === false, noAcls: acls === false, ...downgradeContext },
      extraHosts: extraHostsOf(options),
      launcherListener,
      unchangedUsers,
    },
    environment: {
      ...caller.environment,
      leniencies: lenienciesOf(options.likeKafka),
      controllerAddresses: options.controllersAt ?? [],
      ...(options.unsynced === true && { fileSystem: unsyncedFileSystem }),
    },
  };
}
