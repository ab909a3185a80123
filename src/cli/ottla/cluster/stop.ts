import { remainingFilesMessage } from '../../../common/base/system/files/safe-removal.ts';
import type { LifecycleContext } from '../../../instances/context.ts';
import { isStaleInstance, type LocalInstance } from '../../../instances/instance.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { stopInstance } from '../../../instances/lifecycle/stop.ts';
import { findInstanceIn, instanceIn } from '../../../instances/registry.ts';
import { ClusterLayout } from '../../../local/cluster/layout.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import type { CommandResult } from '../../framework/render.ts';
import { stoppedText } from '../../instances/stopped-text.ts';
import { canPrompt, confirmDeletion } from '../../terminal/terminal.ts';
import { type EventJson, eventResult, printNotes } from './print.ts';
import { defineSubcommand, parseNodeId } from './subcommand.ts';

function stoppedResult(instance: LocalInstance, io: CommandContext): CommandResult<EventJson> {
  return { ...eventResult('stopped'), ...(io.terminal.stdout && { text: stoppedText(instance) }) };
}

export const stop = defineSubcommand({
  name: 'stop',
  summary: 'Shut down the cluster or one node, and keep the data',
  arguments: { '[node]': 'Node ID (default: all nodes)' },
  examples: {
    'ottla cluster stop': 'Stop all nodes',
    'ottla cluster stop 2': 'Stop node 2 with a controlled shutdown',
  },
  async run({ io, directory, lifecycle }, [node]) {
    const instance = instanceIn(directory, io.env);
    if (node === undefined && !instance.isRunning && !io.terminal.stdout)
      printNotes(io, `the cluster in ${directory} was not running; --name selects another one`);
    await stopInstance(instance, lifecycle, node === undefined ? undefined : [parseNodeId(node)]);
    return node === undefined ? stoppedResult(instance, io) : eventResult(`node ${parseNodeId(node)} stopped`);
  },
});

export const purge = defineSubcommand({
  name: 'purge',
  summary: 'Kill all nodes, and delete the cluster with its data',
  options: () => [option('-y, --yes', 'Do not ask for confirmation')],
  examples: { 'ottla cluster purge --yes': 'Delete the cluster in a script' },
  writes: true,
  effect: () => 'delete',
  async run({ io, directory, lifecycle }, _args, { yes }: { readonly yes?: true }) {
    instanceIn(directory, io.env);
    const description = `the cluster in ${directory} with all its data`;
    if (!yes && !canPrompt(io)) throw usageError(`purge deletes ${description}`, 'Confirm with --yes.');
    if (!yes) await confirmDeletion(io, `Delete ${description}?`);
    return remove(directory, lifecycle);
  },
});

export const down = defineSubcommand({
  name: 'down',
  summary: 'Shut down all nodes; with -v, also delete the cluster with its data',
  options: () => [option('-v, --volumes', 'Delete the data, without a prompt'), option('-y, --yes')],
  examples: {
    'ottla cluster down': 'Stop all nodes, and keep the data',
    'ottla cluster down -v --name lab': 'Remove the cluster named lab',
  },
  writes: true,
  effect: (_args, { volumes }: { readonly volumes?: true }) => (volumes ? 'delete' : 'change'),
  async run({ io, directory, lifecycle, environment }, _args, { volumes }) {
    const instance = (new ClusterLayout(directory, environment.fileSystem).exists() ? instanceIn : findInstanceIn)(
      directory,
      io.env,
    );
    if (volumes && instance?.isMissing === false) return remove(directory, lifecycle);
    if (instance !== undefined) await (volumes ? purgeInstance : stopInstance)(instance, lifecycle);
    // A script may clean up twice, as with Docker.
    if (instance === undefined || isStaleInstance(instance)) return eventResult('there is nothing to stop');
    return volumes ? eventResult('stopped') : stoppedResult(instance, io);
  },
});

async function remove(directory: string, context: LifecycleContext): Promise<CommandResult<EventJson>> {
  const retainedFiles = await purgeInstance(instanceIn(directory, context.env), context);
  const retainedNote = remainingFilesMessage(directory, [...retainedFiles.values()].flat());
  return eventResult(retainedNote === undefined ? `removed ${directory}` : `removed the cluster; ${retainedNote}`);
}
