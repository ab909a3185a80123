import { usageError } from '../../framework/error.ts';
import { eventResult } from './print.ts';
import { defineSubcommand, NODE_ARGUMENT, parseNodeId } from './subcommand.ts';

export const kill = defineSubcommand({
  name: 'kill',
  summary: 'Crash a node (kill -9)',
  keywords: 'crash failover outage',
  arguments: NODE_ARGUMENT,
  examples: { 'ottla cluster kill 2': 'Force a failover of the partitions that node 2 leads' },
  async run({ open }, [node]) {
    await open().process(parseNodeId(node)).kill();
    return eventResult(`node ${parseNodeId(node)} killed`);
  },
});

export const pause = defineSubcommand({
  name: 'pause',
  summary: 'Freeze a node: it keeps its connections, but does not respond',
  arguments: NODE_ARGUMENT,
  examples: { 'ottla cluster pause 2': 'Simulate a long GC pause' },
  async run({ open }, [node]) {
    open().process(parseNodeId(node)).pause();
    return eventResult(`node ${parseNodeId(node)} paused`);
  },
});

export const resume = defineSubcommand({
  name: 'resume',
  summary: 'Resume a paused node',
  keywords: 'unpause thaw',
  arguments: NODE_ARGUMENT,
  examples: { 'ottla cluster resume 2': 'End the pause of node 2' },
  async run({ open }, [node]) {
    open().process(parseNodeId(node)).resume();
    return eventResult(`node ${parseNodeId(node)} resumed`);
  },
});

export const partition = defineSubcommand({
  name: 'partition',
  summary: 'Partition the network between groups of nodes',
  keywords: 'isolate disconnect split',
  arguments: { '<groups...>': 'Node IDs, with commas or spaces within a group and / between groups' },
  examples: { 'ottla cluster partition 1 / 2,3': 'Isolate node 1 from nodes 2 and 3' },
  async run({ open }, args) {
    const texts = args.join(' ').split('/');
    const groups = texts.map((group) => group.match(/[^\s,]+/g)?.map(parseNodeId) ?? []);
    if (groups.length < 2)
      throw usageError('a partition needs two groups of nodes', 'Separate them with a slash: 1 / 2,3');
    await open().partition(groups);
    return eventResult(`cut: ${groups.map((group) => group.join(',')).join(' / ')}`);
  },
});

export const heal = defineSubcommand({
  name: 'heal',
  summary: 'End a network partition',
  examples: { 'ottla cluster heal': 'Reconnect all nodes' },
  allowsExecCluster: true,
  async run({ open }) {
    await open().heal();
    return eventResult('healed');
  },
});
