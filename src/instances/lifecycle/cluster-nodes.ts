/** Validates and starts the nodes of an existing cluster or compose project. */
import { settleAll } from '../../common/base/async/settle-all.ts';
import { Cluster } from '../../local/cluster/cluster.ts';
import type { ClusterSpec, NodeSpec } from '../../local/cluster/layout.ts';
import { portsOf } from '../../local/cluster/layout.ts';
import { isNodeResponsive } from '../../local/cluster/readiness.ts';
import type { LifecycleContext } from '../context.ts';
import { clusterEnvironment } from '../context.ts';
import type { LocalInstance, ManagedCluster } from '../instance.ts';
import { rethrowWithPortOwner } from '../ports.ts';
import { cancellable } from './cancellable.ts';
import { writeClusterSeed } from './cluster-seed.ts';
import { reportVariables } from './cluster-variables.ts';
import { dryRun } from './detached-broker.ts';
import type { PreparedStart } from './start.ts';
import { lostClusterError, startCluster } from './start-cluster.ts';
import { killNodesWithLostData } from './stop.ts';

/** Validates the start of some nodes with a spec that need not be the stored one. */
export async function checkNodes(
  cluster: Cluster,
  spec: ClusterSpec,
  ids: readonly number[],
  context: LifecycleContext,
): Promise<void> {
  const { layout, securityDowngradeFlags: flags } = cluster;
  // A start writes several files, so it fails on a full disk.
  layout.writeSpec(cluster.spec);
  const ownPorts = cluster.runningIds().flatMap((id) => portsOf(cluster.node(id)));
  const securityOptOuts = {
    noUsers: flags.includes('--no-users'),
    ...(flags.includes('--no-acls') && { acls: false }),
  };
  const shared = { ...securityOptOuts, clusterDir: layout.directory, clusterId: spec.clusterId, controllersAt: [] };
  const check = async (node: NodeSpec): Promise<void> => {
    clusterEnvironment(context).checkPorts?.(portsOf(node), layout.directory);
    const configs = { ...cluster.configsOf(node, spec), hasListeners: true, warnings: [] };
    // A busy controller port is replaced.
    await dryRun({ ...shared, configs }, [...ownPorts, node.controllerPort ?? 0], context);
  };
  await settleAll(spec.nodes.filter(({ id }) => ids.includes(id)).map(check));
}

export function prepareCluster(
  instance: LocalInstance,
  { path, spec, layout }: ManagedCluster,
  ids: readonly number[] | undefined,
  context: LifecycleContext,
): PreparedStart {
  const isCompose = instance.kind === 'compose';
  // The users, ACLs and topics of a compose project are in its file.
  if (!layout.exists() && (spec === undefined || isCompose)) throw lostClusterError(instance);
  const open = (): Cluster => Cluster.open(path, clusterEnvironment(context));
  const selected = ids ?? spec?.nodes.map(({ id }) => id) ?? [];
  return {
    check: async () => checkNodes(open(), open().spec, selected, context),
    async run(): Promise<undefined> {
      await killNodesWithLostData(instance, context);
      // This rejects a paused node, as Docker does. Only the start of a whole cluster leaves it paused.
      const responsive = await Promise.all(ids || isCompose ? selected.map((id) => isNodeResponsive(open(), id)) : []);
      if (ids === undefined) {
        await startCluster({ directory: path }, {}, context);
        return;
      }
      const [cluster, startedMs] = [open(), context.clock.nowMs()];
      const starts = ids.filter((_, i) => !responsive[i]).map((id) => cluster.startNode(id));
      await settleAll(starts).catch((error: unknown) => rethrowWithPortOwner(error, true, context.env));
      reportVariables(cluster, context);
      await cancellable(context, { start: () => writeClusterSeed(cluster, { seed: undefined, startedMs }, context) });
    },
  };
}
