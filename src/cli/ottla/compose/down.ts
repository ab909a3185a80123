import { safeLine } from '../../../common/base/text/escape.ts';
import { joinMessages } from '../../../common/base/text/hint.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { hasLostData, killNodesWithLostData, stopInstance } from '../../../instances/lifecycle/stop.ts';
import { option } from '../../framework/options/option.ts';
import type { CommandResult } from '../../framework/render.ts';
import { confirmDeletion } from '../../terminal/terminal.ts';
import { type EventJson, eventResult, printNotes } from '../cluster/print.ts';
import type { ComposeContext } from './context.ts';
import { allNodes, forEachCluster, instanceOfProject, isRunning, orphansOf, processesOf } from './context.ts';
import { isVolume, removeContainers, removeVolumes } from './created-containers.ts';
import type { ProjectCluster } from './project.ts';
import { removeClusters } from './remove-clusters.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

export const down = defineSubcommand({
  name: 'down',
  summary: 'Stop the brokers, and remove the data that is not in a volume',
  arguments: SERVICES_ARGUMENT,
  options: () => [
    option('-v, --volumes', 'Also remove the data of volumes'),
    option('--remove-orphans', 'Also stop and remove services that are no longer in the file'),
  ],
  ignoredOptions: '--rmi <type> | -t, --timeout <seconds>',
  examples: { 'ottla compose down --volumes': 'Stop the brokers, and remove all their data' },
  writes: true,
  isDisruptive: true,
  run: takeDown,
});

export const rm = defineSubcommand({
  name: 'rm',
  summary: 'Remove stopped services, and their data that is not in a volume',
  arguments: SERVICES_ARGUMENT,
  options: () => [option('-f, --force', 'Do not ask for confirmation'), option('-s, --stop', 'Stop them first')],
  ignoredOptions: '-v, --volumes',
  examples: { 'ottla compose rm --stop --force kafka': 'Stop one service and remove it' },
  writes: true,
  isDisruptive: true,
  async run(context, services, { force, stop }: { readonly force?: true; readonly stop?: true }) {
    const names = processesOf(context, services).flatMap((node) => (stop || !isRunning(node) ? node.service : []));
    if (names.length > 0 && !force && context.io.terminal.stdin)
      await confirmDeletion(context.io, `Remove ${safeLine(names.join(', '))}?`);
    const nodes = allNodes(context.project.clusters());
    const isNamed = (name: string): boolean => services.length === 0 || services.includes(name);
    // A service that ottla does not run has stopped with the last broker.
    if (stop || !nodes.some(isRunning))
      removeContainers(context, (name) => isNamed(name) && nodes.every(({ service }) => service !== name));
    if (names.length === 0) return eventResult('there is no stopped service to remove');
    return takeDown(context, names, {});
  },
});

async function takeDown(
  context: ComposeContext,
  services: readonly string[],
  { volumes, removeOrphans }: { readonly volumes?: true; readonly removeOrphans?: true },
): Promise<CommandResult<EventJson>> {
  const { io, project, lifecycle, hasLateOptions } = context;
  const instance = services.length === 0 ? instanceOfProject(context) : undefined;
  await (instance?.isMissing && volumes
    ? purgeInstance(instance, lifecycle, { keepsStoredFiles: true })
    : killNodesWithLostData(instance, lifecycle));
  const all = project.clusters();
  const selectedNodes = processesOf(context, services);
  const nodesIn = ({ directory }: ProjectCluster) =>
    selectedNodes.filter(({ projectCluster }) => projectCluster.directory === directory);
  // Without service names, --remove-orphans removes every cluster. With names, it adds only the clusters that are no
  // longer in the file.
  const orphans = !removeOrphans ? [] : services.length === 0 ? all : orphansOf(context);
  const isFullySelected = (cluster: ProjectCluster): boolean =>
    nodesIn(cluster).length === cluster.spec.nodes.length ||
    orphans.some(({ directory }) => directory === cluster.directory);
  const fullClusters = all.filter(isFullySelected);
  const sharedNodes = all.filter((cluster) => !isFullySelected(cluster)).flatMap(nodesIn);
  const retainedDataLabel = hasLateOptions && io.output === 'json' ? 'its data' : undefined;
  const results =
    fullClusters.length === 0
      ? []
      : [(await removeClusters(fullClusters, volumes === true, context, retainedDataLabel)).message];
  if (sharedNodes.length > 0) {
    // The rest of the cluster belongs to another file and may need the data of these nodes.
    await forEachCluster(sharedNodes, context, stopInstance);
    results.push(`${sharedNodes.map(({ service }) => service).join(', ')} stopped; the data stays with the cluster`);
  }
  const removed = [...allNodes(fullClusters), ...sharedNodes].map(({ service }) => service);
  const isRemoved = (name: string): boolean =>
    removed.includes(name) ||
    (services.length > 0 ? services.includes(name) : allNodes(all).every(({ service }) => service !== name));
  removeContainers(context, isRemoved);
  if (volumes) removeVolumes(context, all, isRemoved, services.length === 0);
  if (fullClusters.length > 0 && services.length === 0 && project.files.list().some(isVolume))
    printNotes(
      io,
      safeLine(`the files of ${volumes ? 'external and undeclared ' : ''}volumes stay in ${project.files.directory}`),
    );
  const running = allNodes(all).flatMap((node) => (isRunning(node) ? node.service : []));
  if (running.length > 0 && services.length === 0)
    printNotes(io, `left running, not in these files: ${running.join(', ')} (--remove-orphans)`);
  return eventResult(
    joinMessages(results, '; ') || (instance?.nodes.some(hasLostData) ? 'stopped' : 'there is nothing to stop'),
  );
}
