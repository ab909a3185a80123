import type { ConfigVariable } from '../../common/configs/node-configs.ts';
import type { Cluster } from '../../local/cluster/cluster.ts';
import type { LifecycleContext } from '../context.ts';
import { variableNotices } from '../options/variable-notices.ts';
import { findInstanceIn } from '../registry.ts';

const byName = <Variable extends ConfigVariable>(variables: readonly Variable[]): Variable[] => [
  ...new Map(variables.map((variable) => [`${variable.name} ${variable.isRemembered}`, variable])).values(),
];

/** The variables of all nodes that this object has started, each once. */
export function launchedVariables(cluster: Cluster) {
  const configs = [...cluster.launchedConfigs.values()];
  return {
    variables: byName(configs.flatMap(({ variables }) => variables)),
    overruled: byName(configs.flatMap(({ overruled }) => overruled)),
    outlasted: configs.flatMap(({ outlasted }) => outlasted),
  };
}

/** Names the variables with which nodes have just started. */
export function reportVariables(cluster: Cluster, { env, report }: LifecycleContext): void {
  const launched = launchedVariables(cluster);
  const name = launched.variables.length > 0 ? findInstanceIn(cluster.layout.directory, env)?.name : undefined;
  const isWhole = cluster.launchedConfigs.size === cluster.nodes.length;
  // The start of some nodes does not store the shell's variables, but the cluster may remember the same ones.
  const variables = launched.variables.map((each) =>
    !isWhole && cluster.spec.variables?.[each.name] === each.value ? { ...each, isRemembered: true } : each,
  );
  for (const notice of variableNotices({ ...launched, variables }, name, isWhole)) report(notice);
}
