import { hintText } from '../../../common/base/text/hint.ts';
import type { LifecycleContext } from '../../../instances/context.ts';
import { clusterEnvironment } from '../../../instances/context.ts';
import { rethrowWithPortOwner } from '../../../instances/ports.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { Cluster, type ClusterEnvironment } from '../../../local/cluster/cluster.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandDeclaration } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import type { CommandResult } from '../../framework/render.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { canPrompt, promptChoice } from '../../terminal/terminal.ts';
import { type ClusterSelector, chooseCluster, type SelectedCluster } from './choose-cluster.ts';

export interface ClusterContext extends SelectedCluster {
  readonly io: CommandContext;
  readonly environment: ClusterEnvironment;
  readonly lifecycle: LifecycleContext;
  /** Throws ClusterError when the directory has no cluster. */
  open(): Cluster;
}

interface Subcommand<Options, Json> extends Omit<CommandDeclaration, 'run'> {
  /**
   * True when the subcommand may apply to the cluster of an enclosing `ottla exec`. Defaults to true when a node is
   * given.
   */
  readonly allowsExecCluster?: boolean;
  /** The effect of the subcommand on its cluster; by default `change`. */
  readonly effect?: (args: readonly string[], options: Options) => ClusterSelector['effect'];
  run(context: ClusterContext, args: readonly string[], options: Options): Promise<CommandResult<Json> | undefined>;
}

interface LocationOptions {
  readonly name?: string;
  readonly dataDir?: string;
}

/** Adds `--name`, `--data-dir` and JSON output to a declaration, and gives its action the cluster. */
export function defineSubcommand<Options = object, Json = never>(
  declaration: Subcommand<Options, Json>,
): CommandDeclaration<Options & LocationOptions, Json> {
  const help = 'Data directory of the cluster (default: ottla/cluster in your user data directory)';
  return {
    ...declaration,
    json: 'lines',
    options: (io) => [
      option('--name <cluster-name>', 'Name of the cluster in ottla ps (default: cluster)', notEmpty),
      option('--data-dir <dir>', help, notEmpty),
      ...(declaration.options?.(io) ?? []),
    ],
    async run(args, options, io) {
      const lacksNode = declaration.arguments === NODE_ARGUMENT && args.length === 0;
      if (lacksNode && !(canPrompt(io) && io.output === 'text'))
        throw usageError(
          "missing required argument 'node'",
          hintText`For examples, run: [[ottla cluster ${declaration.name} --help]]`,
        );
      const { allowsExecCluster = lacksNode || args.length > 0 } = declaration;
      const { name, dataDir } = options;
      const effect = declaration.effect?.(args, options) ?? 'change';
      // A stray argument may be a password, so hints repeat only node IDs.
      const hintArgs = [declaration.name, ...args.filter((arg) => /^[\d,/]+$/.test(arg))];
      const selected = await chooseCluster({ name, dataDir, effect, allowsExecCluster, args: hintArgs }, io);
      const lifecycle = createLifecycleContext(io, io.name);
      const environment = clusterEnvironment(lifecycle);
      // Syncing before the command restores a lost cluster.json; syncing afterwards records changes. A start does both
      // itself.
      const sync = () => syncInstances(io.env, { directories: [selected.directory] });
      if (effect !== 'create') sync();
      const open = (): Cluster => Cluster.open(selected.directory, environment);
      const allArgs = lacksNode ? [await promptForNode(open(), declaration.name)] : args;
      return declaration
        .run({ ...selected, io, environment, lifecycle, open }, allArgs, options)
        .catch((error: unknown) => rethrowWithPortOwner(error, allowsExecCluster, io.env))
        .finally(() => effect === 'change' && sync());
    },
  };
}

export const NODE_ARGUMENT = { '[node]': 'Node ID; without it, a terminal prompts' };

async function promptForNode(cluster: Cluster, subcommand: string): Promise<string> {
  const choices = cluster.nodes.map(
    ({ id, host, port, controllerPort }) => `${id}  ${host}:${port ?? controllerPort}  ${cluster.process(id).state()}`,
  );
  const chosen = await promptChoice(subcommand === 'logs' ? 'Node:' : `Node to ${subcommand}:`, choices);
  return String(cluster.nodes[choices.indexOf(chosen)]?.id);
}

export function parseNodeId(text = ''): number {
  if (!/^\d+$/.test(text))
    throw usageError(
      `a node ID must be a number, received ${JSON.stringify(text)}`,
      'To name a cluster, use --name NAME.',
    );
  return Number(text);
}
