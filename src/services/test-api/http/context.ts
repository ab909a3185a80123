/** The broker that serves a request, and the cluster that it belongs to. */

import type { Finding } from '../../../admin/doctor/types.ts';
import type { ClientEnvironment } from '../../../client/index.ts';
import type { Clock } from '../../../common/base/clock.ts';
import type { Random } from '../../../common/base/random.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { startDetached } from '../../../common/base/system/processes/detached.ts';
import type { HttpTarget } from '../../../http/client.ts';
import type { RouteRequest } from '../../../http/route.ts';
import { Cluster } from '../../../local/cluster/cluster.ts';
import { ClusterNodes, type NodeControl } from '../../../local/cluster/node-control.ts';
import { checkCanPause } from '../../../local/cluster/processes/node-process.ts';
import { ottlaCommand } from '../../../local/cluster/processes/ottla-command.ts';
import { readTestApiPermission, type TestApiPermission } from '../../../local/cluster/test-api-permission.ts';
import type { BrokerView } from '../../../server/broker/broker-view.ts';
import type { BrokerOperations } from '../../../server/broker/operations.ts';

export interface TestApiContext {
  readonly clock: Clock;
  readonly random: Random;
  /** The settings of this server's Kafka clients, with `bootstrap.servers` and `client.id`. */
  readonly clientProperties: ReadonlyMap<string, string>;
  readonly clientEnvironment: ClientEnvironment;
  /** The broker in this process; undefined when the server is attached to an external cluster (`ottla ui`). */
  readonly broker: BrokerView | undefined;
  /** The operations on that broker. */
  readonly localBroker: LocalBroker | undefined;
  /** The HTTP endpoint of another broker of the cluster, with this broker's credentials; undefined when it is gone. */
  httpTargetOf(nodeId: number): HttpTarget | undefined;
  /** The directory of the cluster that this node belongs to, when `ottla cluster` started it. */
  readonly clusterDirectory: string | undefined;
}

export interface LocalBroker {
  readonly operations: BrokerOperations;
  /** True when the broker is ephemeral, or calls that destroy data or disrupt clients were enabled at startup. */
  readonly allowsDisruptiveCalls: boolean;
  /** Runs the doctor on this broker. */
  findings(): Promise<readonly Finding[]>;
}

/** The subcommands after which a node cannot respond. */
const HALTING_SUBCOMMANDS = ['kill', 'stop', 'restart', 'pause'] as const;

/** The cluster whose launcher has started this node; undefined when there is none. */
export function findCluster({ clusterDirectory, clock, random }: TestApiContext): Cluster | undefined {
  if (clusterDirectory === undefined) return undefined;
  return Cluster.find(clusterDirectory, { fileSystem: nodeFileSystem, clock, random, command: ottlaCommand() });
}

/**
 * Node control for a request that one of the nodes serves; undefined when no launcher started this node. Stopping or
 * pausing this node itself is delegated to a detached process after the response, because a process cannot record that
 * it was paused or killed.
 */
export function nodeControlForRequest(context: TestApiContext, request: RouteRequest): NodeControl | undefined {
  const cluster = findCluster(context);
  if (cluster === undefined) return undefined;
  const nodes = new ClusterNodes(cluster, false);
  for (const subcommand of HALTING_SUBCOMMANDS) {
    const runDirectly = nodes[subcommand].bind(nodes);
    nodes[subcommand] = async (id) => {
      if (id !== context.broker?.node.nodeId) return runDirectly(id);
      if (subcommand === 'pause') checkCanPause();
      const { program, args } = ottlaCommand();
      const commandArgs = [...args, 'cluster', subcommand, String(id), '--data-dir', cluster.layout.directory];
      request.onClose(() => startDetached(program, commandArgs));
    };
  }
  return nodes;
}

/** The permission for disruptive calls, from the broker's startup options or from its cluster. */
export function permissionOf(context: TestApiContext): TestApiPermission {
  const cluster = findCluster(context);
  const { isForAll = false, key = '' } = (cluster && readTestApiPermission(cluster.layout)) ?? {};
  return { isForAll: isForAll || context.localBroker?.allowsDisruptiveCalls === true, key };
}
