/** The subcommands that show projects, services and their addresses. */
import { basename } from 'node:path';
import { groupBy } from '../../../common/base/get-or-insert.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { clusterStatus } from '../../../local/cluster/status.ts';
import { registryPort } from '../../../local/compose/planning/schema-registry.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { printResult } from '../../framework/render.ts';
import { nodeTable } from '../../terminal/node-table.ts';
import { type EventJson, eventResult, type StatusJson, statusJson, tableText } from '../cluster/print.ts';
import { allNodes, type ComposeContext, nodesOf, registriesOf, startedNodes } from './context.ts';
import { registryRow, type ServiceRow, serviceRow } from './print.ts';
import { findClusters, type ProjectCluster, projectsDirectory } from './project.ts';
import { defineSubcommand, SERVICES_ARGUMENT } from './subcommand.ts';

type PsOptions = { readonly quiet?: true; readonly services?: true; readonly format?: string };

export const listServices = defineSubcommand<PsOptions, ServiceRow[] | StatusJson | EventJson>({
  name: 'ps',
  summary: 'List the services with their addresses',
  description:
    'For the services as JSON, use --format json. With --output json after ps, it prints the status of each cluster.',
  arguments: SERVICES_ARGUMENT,
  options: () => [
    option('-q, --quiet', 'Print only process IDs'),
    option('--services', 'Print only service names'),
    option('--format <format>', 'Output format: table or json'),
  ],
  ignoredOptions: '-a, --all | --no-trunc | --orphans | --status <status> | --filter <filter>',
  examples: { 'ottla compose ps': 'Show which services are running' },
  async run(context, names, { quiet, services, format }) {
    const { io, project } = context;
    // --output after the subcommand selects the JSON format of version 0.1.0.
    if (io.output === 'json' && context.hasLateOptions && format === undefined) {
      const nodes = names.length === 0 ? allNodes(project.clusters()) : nodesOf(context, names);
      for (const { cluster } of new Set(nodes.map(({ projectCluster }) => projectCluster)))
        await printResult(io, { json: statusJson(await clusterStatus(cluster)) });
      return nodes.length > 0
        ? {}
        : eventResult(hintText`no service of this file was started; run: [[ottla compose up -d]]`);
    }
    const registries = registriesOf(nodesOf(context, []), names);
    const json = [...nodesOf(context, names).map(serviceRow), ...registries.map(registryRow)];
    if (format === 'json') return { json, text: JSON.stringify(json) };
    if (quiet || services)
      return {
        json,
        text: [...new Set(json.flatMap(({ service, pid }) => (services ? service : (pid?.toString() ?? []))))],
      };
    if (json.length === 0)
      return { json, text: hintText`no service of this file was started; run: [[ottla compose up -d]]` };
    if (io.terminal.stdout) {
      const nodes = nodesOf(context, names).map(({ id, projectCluster }) => projectCluster.cluster.node(id));
      const rows = json.map(({ node, service, state, addresses, pid }, i) => ({
        id: node,
        name: service,
        state,
        address: addresses.join(','),
        roles: nodes[i]?.roles ?? ['schema registry'],
        pid,
      }));
      return { json, view: () => nodeTable(rows, io.columns) };
    }
    const rows = json.map(({ service, state, addresses }) => [service, state, addresses.join(', ') || 'controller']);
    return { json, view: () => tableText(['Service', 'State', 'Address'], rows, io) };
  },
});

export const ls = defineSubcommand({
  name: 'ls',
  summary: 'List all compose projects on this machine',
  ignoredOptions: '-a, --all',
  examples: { 'ottla compose ls': 'Show their status and bootstrap servers' },
  readsFile: false,
  async run({ io, environment }, _args, { dataDir }: { readonly dataDir?: string }) {
    const keyOf = ({ metadata, directory }: ProjectCluster): string =>
      `${metadata.project ?? directory} ${metadata.folder ?? ''}`;
    const json = [...groupBy(findClusters(projectsDirectory(dataDir, io), environment), keyOf).values()].map((all) => ({
      name: all[0]?.metadata.project ?? basename(all[0]?.directory ?? ''),
      running: all.flatMap(({ cluster }) => cluster.runningIds()).length,
      nodes: all.flatMap(({ cluster }) => cluster.nodes).length,
      bootstrapServers: all.map(({ cluster }) => cluster.bootstrapServers).join(','),
      folder: all[0]?.metadata.folder ?? null,
    }));
    const rows = json.map(({ name, running, nodes, bootstrapServers, folder }) => {
      return [name, running === 0 ? 'stopped' : `running(${running}/${nodes})`, bootstrapServers, folder ?? '-'];
    });
    // Piped output keeps the old column title for compatibility.
    const titles = ['Name', 'Status', 'Brokers', io.terminal.stdout ? 'Directory' : 'Folder'];
    return { json, view: () => tableText(titles, rows, io) };
  },
});

/** Maps container ports to host ports. */
function portsOf(context: ComposeContext, service: string): Readonly<Record<string, number>> {
  const [served] = registriesOf(nodesOf(context, []), [service]);
  if (served === undefined)
    return startedNodes(context, [service])[0]?.projectCluster.metadata.addresses?.[service]?.ports ?? {};
  const registry = context.file?.services.find(({ name }) => name === service);
  return { [registry === undefined ? served.port : registryPort(registry).container]: served.port };
}

export const port = defineSubcommand({
  name: 'port',
  summary: 'Print the local address for a port of a service',
  description: 'The address is text, also with --output json.',
  arguments: { '<service>': 'Service name', '<port>': 'Port in the container' },
  examples: { 'ottla compose port kafka 9092': 'Find the published port of a listener' },
  async run(context, [service = '', containerPort = '']): Promise<undefined> {
    const { 0: _main, ...ports } = portsOf(context, service);
    const hint = `Its ports: ${Object.keys(ports).join(', ') || 'none'}`;
    if (!Object.hasOwn(ports, containerPort))
      throw new CommandError('NOT_FOUND', `${service} has no listener on port ${containerPort}`, { hint });
    context.io.stdout.write(`localhost:${ports[containerPort]}\n`);
  },
});
