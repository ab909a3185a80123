import { findInstanceIn } from '../../../instances/registry.ts';
import { clusterStatus } from '../../../local/cluster/status.ts';
import { option } from '../../framework/options/option.ts';
import { integerInRange, tailCount } from '../../framework/options/values.ts';
import { type LogOptions, LogTail, printLogs } from '../../instances/follow-logs.ts';
import { recoveryHint } from '../../instances/node-rows.ts';
import { watchStatus } from './live-status.ts';
import { statusJson, statusTable } from './print.ts';
import { defineSubcommand, NODE_ARGUMENT, parseNodeId } from './subcommand.ts';

export const status = defineSubcommand({
  name: 'status',
  summary: 'Show the nodes with their roles, leaders and out-of-sync replicas',
  // Unlike the framework's --watch, this one also works in a pipe and with JSON.
  options: () => [option('-w, --watch', 'Repeat every second')],
  examples: { 'ottla cluster status --watch': 'Watch the nodes until Ctrl-C' },
  allowsExecCluster: true,
  effect: () => 'read',
  async run(context, _args, { watch }: { readonly watch?: true }) {
    if (watch) return watchStatus(context);
    const found = await clusterStatus(context.open());
    const { io, directory } = context;
    const instance = io.terminal.stdout ? findInstanceIn(directory, io.env) : undefined;
    return {
      json: statusJson(found),
      view: () => statusTable(found, io),
      notes: () => (instance?.isRunning ? recoveryHint(instance, io) : ''),
    };
  },
});

export const logs = defineSubcommand({
  name: 'logs',
  summary: 'Print the log of a node',
  description: 'The log is text, also with --output json.',
  arguments: NODE_ARGUMENT,
  options: () => [
    option('-n, --lines <n>', 'Number of last lines to print', integerInRange(1, 1_000_000)).default(100),
    option('--tail <n>', 'Same as --lines; "all" prints the whole log', tailCount),
    option('-f, --follow', 'Keep printing new lines'),
  ],
  examples: { 'ottla cluster logs 2 --follow': 'Follow the log of node 2' },
  effect: () => 'read',
  async run({ io, open }, [node], options: LogOptions): Promise<undefined> {
    const cluster = open();
    await printLogs([new LogTail(cluster.layout.logPath(cluster.node(parseNodeId(node)).id))], options, io);
  },
});
