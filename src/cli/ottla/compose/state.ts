/** The subcommands that change the state of existing services. */

import { groupBy } from '../../../common/base/get-or-insert.ts';
import { restartInstance, startInstance } from '../../../instances/lifecycle/start.ts';
import { killNodesWithLostData, stopInstance } from '../../../instances/lifecycle/stop.ts';
import { printMovedTarget } from '../../instances/start-notices.ts';
import { eventResult } from '../cluster/print.ts';
import type { ComposeContext, ServiceNode } from './context.ts';
import { forEachCluster, instanceOfProject, startedNodes } from './context.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

type StateChange = (
  nodes: readonly ServiceNode[],
  context: ComposeContext,
  names: readonly string[],
) => Promise<unknown>;

function defineStateCommand(
  name: string,
  summary: string,
  pastTense: string,
  change: StateChange,
  ignoredOptions?: string,
) {
  return defineSubcommand({
    name,
    summary,
    arguments: SERVICES_ARGUMENT,
    isDisruptive: name !== 'start' && name !== 'unpause',
    ...(ignoredOptions && { ignoredOptions }),
    examples: { [`ottla compose ${name} kafka`]: 'Only the service kafka' },
    async run(context, names) {
      const instance = name === 'stop' && names.length === 0 ? instanceOfProject(context) : undefined;
      await killNodesWithLostData(instance, context.lifecycle);
      if (instance?.isMissing && instance.isRunning) return eventResult(pastTense);
      const nodes = startedNodes(context, names);
      await change(nodes, context, names);
      if (/^(?:stop|kill|restart)$/.test(name))
        context.project.files.remove(
          (store) => store.kind === 'tmpfs' && (names.length === 0 || names.includes(store.name)),
        );
      if (name.endsWith('start')) await printMovedTarget(context.io);
      return eventResult(`${[...new Set(nodes.map(({ service }) => service))].join(', ')} ${pastTense}`);
    },
  });
}

function signal(method: 'kill' | 'pause' | 'resume'): StateChange {
  return (nodes) => Promise.all(nodes.map(({ id, projectCluster }) => projectCluster.cluster.process(id)[method]()));
}

const stopNodes: StateChange = (nodes, context) => forEachCluster(nodes, context, stopInstance);

const startNodes: StateChange = async (nodes, context, names) => {
  await forEachCluster(nodes, context, (instance, lifecycle, ids) => startInstance(instance, lifecycle, { ids }));
  await (await import('./start-project.ts')).warnOfChanges(context, names);
};

const restartNodes: StateChange = async (nodes, context, names) => {
  await forEachCluster(nodes, context, restartInstance);
  await (await import('./start-project.ts')).warnOfChanges(context, names);
  const { rebalanceLeaders } = await import('../../../local/cluster/leaders.ts');
  // Starting a whole cluster already rebalances the leaders.
  for (const [{ cluster }, clusterNodes] of groupBy(nodes, ({ projectCluster }) => projectCluster))
    if (clusterNodes.length < cluster.nodes.length) await rebalanceLeaders(cluster);
};
const TIMEOUT = '-t, --timeout <seconds>';

export const kill = defineStateCommand('kill', 'Crash services (kill -9)', 'killed', signal('kill'));
export const pause = defineStateCommand('pause', 'Freeze services', 'paused', signal('pause'));
export const restart = defineStateCommand(
  'restart',
  'Restart services',
  'restarted',
  restartNodes,
  `${TIMEOUT} | --no-deps`,
);
export const start = defineStateCommand('start', 'Start stopped services', 'started', startNodes);
export const stop = defineStateCommand('stop', 'Stop services, and keep their data', 'stopped', stopNodes, TIMEOUT);
export const unpause = defineStateCommand('unpause', 'Resume paused services', 'unpaused', signal('resume'));
