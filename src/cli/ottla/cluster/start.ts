import { sleep } from '../../../common/base/clock.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { clusterCommand } from '../../../instances/cluster-command.ts';
import { SHUTDOWN_WAIT_REASON } from '../../../instances/lifecycle/cancellable.ts';
import { restartInstance } from '../../../instances/lifecycle/start.ts';
import { startCluster } from '../../../instances/lifecycle/start-cluster.ts';
import { killNodesWithLostData } from '../../../instances/lifecycle/stop.ts';
import { instanceIn } from '../../../instances/registry.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import { rebalanceLeaders } from '../../../local/cluster/leaders.ts';
import { isNodeResponsive } from '../../../local/cluster/readiness.ts';
import type { StartFlags } from '../../../node/options/table.ts';
import { flagOf, optionsAcceptedBy, type StartOptionName } from '../../../node/options/table.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { option, storedAs } from '../../framework/options/option.ts';
import { integerInRange } from '../../framework/options/values.ts';
import { printResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { checkBrokerCount, printStartHints } from '../../instances/resize-hints.ts';
import { printMovedTarget } from '../../instances/start-notices.ts';
import { startOptions } from '../../instances/start-options.ts';
import { restartByExec } from './inside-exec.ts';
import { interruptible } from './interruption.ts';
import { superviseInForeground } from './live-status.ts';
import {
  clientConfigText,
  type EventJson,
  eventResult,
  printNotes,
  type ReadyJson,
  readyJson,
  readyText,
} from './print.ts';
import { type ClusterContext, defineSubcommand, parseNodeId } from './subcommand.ts';

type Flags = StartFlags & { readonly detach?: true };

async function printReady(cluster: Cluster, wasRunning: boolean, io: CommandContext): Promise<undefined> {
  // Flush earlier notices first. Otherwise later stderr lines would be batched with them and precede the ready line.
  await sleep(io.clock, 0);
  await printResult(io, { json: readyJson(cluster), view: () => readyText(cluster, wasRunning, io) });
  if (io.output === 'text') io.stderr.write(clientConfigText(cluster));
}

async function startAll(context: ClusterContext, flags: Flags): Promise<undefined> {
  const { io, directory, lifecycle } = context;
  const options = await lifecycle.resolveOptions(flags, () => directory);
  checkBrokerCount(directory, flags.brokers, io.env);
  // Keep Ctrl-C handled between the ready line and foreground supervision. Otherwise it would leave the nodes running.
  await interruptible(io, SHUTDOWN_WAIT_REASON, async ({ isInterrupted }) => {
    const { cluster, instance, runningBefore } = await startCluster(context, options, lifecycle);
    await printReady(cluster, runningBefore === cluster.nodes.length, io);
    if (io.output === 'text') await printStartHints(instance.name, runningBefore === 0, io);
    // Nodes that ran before belong to another command, which stops them.
    if (!flags.detach && runningBefore === 0)
      await (isInterrupted() ? cluster.stop() : superviseInForeground(cluster, context));
  });
}

const clusterOptions = () => [
  option('-d, --detach', 'Run in the background'),
  // `rpk container start` has this option.
  storedAs('brokers', option('-n, --nodes <n>', undefined, integerInRange(1, 100))),
  startOptions('cluster'),
];

export const up = defineSubcommand<Flags, ReadyJson>({
  name: 'up',
  summary: 'Create the cluster if needed, and start all its nodes',
  options: clusterOptions,
  examples: {
    'ottla cluster up --brokers 3 -d': 'Run three brokers in the background',
    'ottla cluster up --name lab -d': 'Run a second cluster, with its own data directory and ports',
  },
  effect: () => 'create',
  run: (context, _args, flags) => startAll(context, flags),
});

export const start = defineSubcommand<Flags, ReadyJson | EventJson>({
  name: 'start',
  summary: 'Start the cluster or one node, unless it is already running',
  arguments: { '[node]': 'ID of a stopped node (default: all nodes)' },
  options: clusterOptions,
  examples: {
    'ottla cluster start --brokers 3 --detach': 'Run three brokers in the background',
    'ottla cluster start --user alice --tls': 'Require SASL authentication and TLS; prompts for the password',
    'ottla cluster start 2': 'Start a stopped node again',
  },
  effect: ([node]) => (node === undefined ? 'create' : 'change'),
  async run(context, [node], flags) {
    if (node === undefined) return startAll(context, flags);
    // Check before parsing the node ID, because that argument may be the password in `--user alice secret`.
    checkSingleNodeOptions(flags, context.io);
    const id = parseNodeId(node);
    await killNodesWithLostData(instanceIn(context.directory, context.io.env), context.lifecycle);
    if (await isNodeResponsive(context.open(), id)) return eventResult(`node ${id} runs already`);
    await restartNode(context, id);
    await printMovedTarget(context.io);
    return eventResult(`node ${id} started`);
  },
});

export const restart = defineSubcommand<object, ReadyJson | EventJson>({
  name: 'restart',
  summary: 'Shut down the cluster or one node, and start it again',
  arguments: { '[node]': 'Node ID (default: all nodes)' },
  examples: { 'ottla cluster restart 2': 'Do one step of a rolling restart' },
  async run(context, [node]) {
    if (node === undefined) {
      await restartInstance(instanceIn(context.directory, context.io.env), context.lifecycle);
      await printMovedTarget(context.io);
      return printReady(context.open(), false, context.io);
    }
    await restartNode(context, parseNodeId(node));
    await rebalanceLeaders(context.open());
    return eventResult(`node ${parseNodeId(node)} restarted`);
  },
});

const REJECTED_FOR_ONE_NODE: readonly StartOptionName[] = [
  'users',
  'noUsers',
  'tls',
  'acls',
  'faults',
  'seed',
  'containers',
];

/**
 * A node starts with the settings of its cluster. Options that earlier releases accepted for a single node only cause a
 * warning.
 */
function checkSingleNodeOptions(flags: StartFlags, io: CommandContext): void {
  for (const [name, spec] of optionsAcceptedBy('cluster')) {
    if (flags[name] === undefined) continue;
    const flag = flagOf(spec).replace('--', flags[name] === false ? '--no-' : '--');
    const extraHint = { faults: hintText`, or use: [[ottla fault add]]`, users: ', and write --user NAME:PASSWORD' }[
      name as string
    ];
    if (REJECTED_FOR_ONE_NODE.includes(name))
      throw usageError(`${flag} applies to the whole cluster`, hintText`Leave out the node ID${extraHint ?? ''}.`);
    warn(io, `${flag} has no effect on one node; it applies when the whole cluster starts`);
  }
}

/** A node cannot become ready without a controller quorum, so this reports what it is waiting for. */
async function restartNode(
  { io, isExecCluster, directory, lifecycle, open }: ClusterContext,
  id: number,
): Promise<void> {
  const cluster = open();
  const running = [cluster.node(id).id, ...cluster.runningIds()];
  const controllers = cluster.nodes.filter(({ roles }) => roles.includes('controller'));
  const stopped = controllers.filter((node) => !running.includes(node.id));
  const [next] = stopped;
  if (next !== undefined && 2 * stopped.length >= controllers.length) {
    const reason = `${stopped.length} of ${pluralize(controllers.length, 'controller')} ${plural(stopped.length, 'is', 'are')} stopped`;
    printNotes(io, `node ${id} waits for a quorum, because ${reason}.`);
    io.stderr.write(
      hintText`In another terminal, run: [[${clusterCommand(directory, ['start', String(next.id)], io.env)}]]\n`,
    );
  }
  // Under `ottla exec` a failed seed is not resumed, because the tests have already seen the failure.
  if (isExecCluster) return restartByExec(io, id);
  await restartInstance(instanceIn(directory, io.env), lifecycle, [id]);
}
