import { safeLine } from '../../common/base/text/escape.ts';
import {
  ADVERTISED_LISTENERS,
  type ConfigVariable,
  type NodeConfigs,
  portsByListener,
} from '../../common/configs/node-configs.ts';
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

/** The ports that a variable advertises, and on which the node does not listen. */
function foreignPortsOf({ properties }: NodeConfigs): string[] {
  const [bound, advertised] = ['listeners', ADVERTISED_LISTENERS].map((each) =>
    properties.find(({ name }) => name === each),
  );
  const ports = [...portsByListener(bound?.value).values()];
  return advertised?.variable
    ? [...portsByListener(advertised.value).values()].filter((port) => !ports.includes(port))
    : [];
}

/** Names the variables with which nodes have just started. */
export function reportVariables(cluster: Cluster, { env, report, warn }: LifecycleContext): void {
  const launched = launchedVariables(cluster);
  const name = launched.variables.length > 0 ? findInstanceIn(cluster.layout.directory, env)?.name : undefined;
  const isWhole = cluster.launchedConfigs.size === cluster.nodes.length;
  // The start of some nodes does not store the shell's variables, but the cluster may remember the same ones.
  const variables = launched.variables.map((each) =>
    !isWhole && cluster.spec.variables?.[each.name] === each.value ? { ...each, isRemembered: true } : each,
  );
  for (const notice of variableNotices({ ...launched, variables }, name, isWhole)) report(notice);
  for (const port of [...cluster.launchedConfigs.values()].flatMap(foreignPortsOf))
    warn(
      safeLine(
        `KAFKA_ADVERTISED_LISTENERS sends clients to port ${port}, so they reach the cluster only through a proxy there`,
      ),
    );
}
