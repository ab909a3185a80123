import { dirname, sep } from 'node:path';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { defaultDirectory, homeDirectory } from '../../../common/base/system/files/user-directories.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { clusterEnvironment } from '../../../instances/context.ts';
import { clustersOf } from '../../../instances/instance.ts';
import { syncInstances } from '../../../instances/registry.ts';
import { Cluster } from '../../../local/cluster/cluster.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { notEmpty } from '../../framework/options/values.ts';
import { getInstanceByName } from '../../instances/choose-instance.ts';

export const list = defineCommand({
  name: 'list',
  summary: 'List the clusters in your user data directory, also those of compose projects',
  examples: { 'ottla cluster list': 'Show their state and bootstrap servers' },
  options: () => [option('--name <cluster-name>', 'List only this cluster', notEmpty), option('--data-dir <dir>')],
  json: 'lines',
  async run(_args, { name }: { readonly name?: string }, io) {
    const environment = clusterEnvironment(io);
    const instances = syncInstances(io.env);
    const all = name === undefined ? instances : [getInstanceByName(name, instances)];
    const home = dirname(defaultDirectory('cluster', io.env) ?? '') + sep;
    const paths = all
      .filter(({ isMissing }) => !isMissing)
      .flatMap(clustersOf)
      .flatMap(({ path, spec }) => (spec && (name || path.startsWith(home)) ? path : []));
    const json = paths
      .sort()
      .map((path) => Cluster.open(path, environment))
      .map((cluster) => ({
        directory: cluster.layout.directory,
        nodes: cluster.nodes.length,
        running: cluster.runningIds().length,
        bootstrapServers: cluster.bootstrapServers,
      }));
    const text: Message[] = json.flatMap(({ directory, nodes, running, bootstrapServers }) => {
      const state = running === 0 ? 'stopped' : running === nodes ? 'running' : `${running} of ${nodes} nodes running`;
      return [directory, `  ${state}, ${bootstrapServers}`];
    });
    const listedDirs = json.map(({ directory }) => realDirectory(directory));
    const others = all.flatMap(({ directory, name }) => (listedDirs.includes(directory) ? [] : name));
    // Scripts depend on the "no cluster" message. On a terminal it would be misleading next to the names of other
    // instances.
    if (json.length === 0 && (others.length === 0 || !io.terminal.stdout))
      text.push(
        hintText`there is no cluster; start one with: [[ottla ${io.terminal.stdout ? 'start --brokers 3' : 'cluster start'}]]`,
      );
    const hasNote =
      others.length > 0 && (io.terminal.stderr || (json.length === 0 && homeDirectory(io.env) !== undefined));
    const note = hintText`Single brokers, and clusters in other directories: ${others.join(', ')}. For all instances, run: [[ottla ps]]\n`;
    return { json, text, notes: () => (hasNote ? note : '') };
  },
});
