import { diskProblemText, majorityOf, quorumText } from '../../../admin/inspect/problems/cluster-health.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine, safeText } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message, mapMessage, safeMessage } from '../../../common/base/text/hint.ts';
import { exportLine, otherClientsText, securityJson, securityText } from '../../../instances/client-access.ts';
import { clusterCommand } from '../../../instances/cluster-command.ts';
import { instanceIn } from '../../../instances/registry.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import { containerAddressesOf } from '../../../local/cluster/container-addresses.ts';
import { countControllers } from '../../../local/cluster/faults/unavailable-nodes.ts';
import { isBroker, type NodeSpec, webUiUrlOf } from '../../../local/cluster/layout.ts';
import { type ClusterStatus, NO_RESPONSE, type NodeStatus } from '../../../local/cluster/status.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandResult } from '../../framework/render.ts';
import { messageText } from '../../framework/render.ts';
import { clientAccessOf } from '../../instances/cluster-access.ts';
import { containersText } from '../../instances/container-access.ts';
import { clusterRows, nodeRow } from '../../instances/node-rows.ts';
import { readyView } from '../../instances/ready-view.ts';
import { type NodeRow, nodeTable, rolesText } from '../../terminal/node-table.ts';
import { plainTable, shortenTo, type TableColumn } from '../../terminal/table-width.ts';
import { type Cell, loadChalk, terminalTable, textOf } from '../../terminal/terminal.ts';

export interface EventJson {
  /** A message such as `node 2 stopped`. */
  readonly event: string;
}

export function eventResult(event: Message): CommandResult<EventJson> {
  return { text: event, json: { event: event.toString() } };
}

/** Prints notes on stderr, each escaped to one line because it may contain names from a compose file. */
export function printNotes(io: CommandContext, ...notes: readonly (Message | undefined)[]): void {
  for (const note of notes) if (note !== undefined) io.stderr.write(hintText`${io.name}: ${safeMessage(note)}\n`);
}

/** A table that fits a terminal, or plain columns with titles in capitals for a pipe. */
export async function tableText(
  columns: readonly (string | TableColumn)[],
  rows: readonly (readonly Cell[])[],
  io: CommandContext,
): Promise<string> {
  if (io.terminal.stdout) return terminalTable(columns, rows, io.columns);
  const titles = columns.map((column) => (typeof column === 'string' ? column : column.title).toUpperCase());
  const texts = rows.map((row) => row.map((cell) => safeLine(textOf(cell))));
  return plainTable([titles, ...texts]);
}

/** Client configuration snippets for a secured cluster. */
export function clientConfigText(cluster: Cluster): Message {
  const clientAccess = clientAccessOf(cluster);
  return clientAccess === undefined
    ? ''
    : hintText`\nFor ottla's tools:\n  [[${exportLine(clientAccess)}]]\n\n${otherClientsText(clientAccess)}\n`;
}

export type ReadyJson = ReturnType<typeof readyJson>;

/** Everything that an application needs to connect to the cluster. */
export function readyJson(cluster: Cluster, containers = containerAddressesOf(cluster.spec)) {
  const { spec, bootstrapServers, controllerBootstrapServers } = cluster;
  const nodes = cluster.nodes.map(({ id, roles, host, port = null, controllerPort = null, rack = null }) => {
    const pid = cluster.process(id).identity()?.pid ?? null;
    return { id, roles, host, port, controllerPort, pid, dataDir: cluster.layout.dataDir(id), rack };
  });
  const clientAccess = clientAccessOf(cluster);
  const security = clientAccess && securityJson(clientAccess);
  const { clusterId } = spec;
  return {
    event: 'ready' as const,
    clusterId,
    bootstrapServers,
    controllerBootstrapServers,
    nodes,
    security,
    containers,
  };
}

function terminalReadyText(cluster: Cluster, wasRunning: boolean, io: CommandContext): string {
  const { spec, nodes, bootstrapServers, layout } = cluster;
  const access = clientAccessOf(cluster);
  const view = readyView(
    {
      servers: [['cluster', bootstrapServers]],
      wasRunning,
      name: instanceIn(layout.directory, io.env).name,
      url: webUiUrlOf(spec, nodes),
      security: access && securityText(access),
      dataDir: layout.directory,
    },
    io.columns,
  );
  return view + messageText(io, containersText(containerAddressesOf(spec)));
}

export function readyText(cluster: Cluster, wasRunning: boolean, io: CommandContext): string {
  if (io.terminal.stdout) return terminalReadyText(cluster, wasRunning, io);
  const count = cluster.nodes.filter((node) => node.port !== undefined).length;
  const state = wasRunning ? 'is running already' : 'ready';
  const details = `${state} on ${cluster.bootstrapServers} (data in ${safeLine(cluster.layout.directory)})`;
  const clientAccess = clientAccessOf(cluster);
  const securitySummary = clientAccess === undefined ? '' : `${securityText(clientAccess)}\n`;
  return `ottla: cluster of ${pluralize(count, 'broker', String)} ${details}\n${securitySummary}${webUiText(cluster)}${containersText(containerAddressesOf(cluster.spec))}`;
}

export function webUiText({ nodes, spec }: Cluster, candidateNodes = nodes): string {
  const url = webUiUrlOf(spec, candidateNodes);
  return url === undefined ? '' : `web UI on ${url}\n`;
}

/** Says why no broker knows an active controller; undefined when one does. */
function problemOf({ nodes, problem }: ClusterStatus): string | undefined {
  const { all, present } = countControllers(nodes.map(({ node: { roles }, state }) => ({ roles, state })));
  const hasBroker = nodes.some(({ node, state }) => isBroker(node) && state === 'running');
  // A controller that has just lost its quorum still considers itself the leader for a few seconds.
  return hasBroker && (present < majorityOf(all) || problem === NO_RESPONSE) ? quorumText(all, present) : problem;
}

export interface StatusJson extends Omit<ClusterStatus, 'problem' | 'nodes'> {
  /** Why no broker knows an active controller; null when one does. */
  readonly problem: string | null;
  readonly nodes: readonly (NodeSpec & Omit<NodeStatus, 'node'>)[];
}

export function statusJson(status: ClusterStatus): StatusJson {
  const nodes = status.nodes.map(({ node, ...rest }) => ({ ...node, ...rest }));
  return { ...status, problem: problemOf(status) ?? null, nodes };
}

function pipedCells(row: NodeRow): string[] {
  const { id, address, rack, pid, state, leads, follows, outOfSync, metadataLag } = row;
  return [id, rolesText(row), address, rack, pid, state, leads, follows, outOfSync, metadataLag].map((cell) =>
    String(cell ?? '-'),
  );
}

/** A line for each running broker whose disk cannot store records. */
function diskLines({ nodes }: ClusterStatus): Message {
  const problems = nodes.flatMap(({ node: { id }, state, diskTrouble }) =>
    state === 'running' && diskTrouble !== undefined ? diskProblemText(id, diskTrouble) : [],
  );
  return joinMessages(problems.map((text) => hintText`${text}; for details, run [[ottla doctor]]\n`));
}

function summary(status: ClusterStatus, isTerminal: boolean): string {
  // `unaware` lists the brokers that do not know the active controller.
  const unaware = status.unaware.length === 0 ? '' : `, unknown to node ${status.unaware.join(', ')}`;
  const problem = problemOf(status);
  if (problem !== undefined) return `No broker knows an active controller: ${problem}\n`;
  // A terminal counts internal topics apart.
  const apart = (field: keyof ClusterStatus['internal']): number => (isTerminal ? status.internal[field] : 0);
  const size = (field: 'topics' | 'partitions', noun: string) => pluralize(status[field] - apart(field), noun, String);
  const affected = (field: 'underReplicated' | 'withoutLeader', label: string) =>
    `${status[field] - apart(field)} ${label}${apart(field) > 0 ? ` (and ${apart(field)} internal)` : ''}`;
  return (
    `${size('topics', 'topic')}, ${size('partitions', 'partition')}, ${affected('underReplicated', 'under-replicated')}, ` +
    `${affected('withoutLeader', 'without a leader')}; controller ${status.activeController} in epoch ${status.controllerEpoch}${unaware}\n`
  );
}

const PIPED_TITLES = [
  'Node',
  'Roles',
  'Address',
  'Rack',
  'PID',
  'State',
  'Leads',
  'Follows',
  'Out of sync',
  'Metadata lag',
];

export async function statusTable(status: ClusterStatus, io: CommandContext): Promise<string> {
  const rows = status.nodes.map((node) => nodeRow(node));
  const footer = joinMessages([summary(status, io.terminal.stdout), diskLines(status)]);
  if (!io.terminal.stdout) return (await tableText(PIPED_TITLES, rows.map(pipedCells), io)) + footer.toString();
  const table = await nodeTable(clusterRows(status), io.columns);
  const counts = status.unaware.length + status.underReplicated + status.withoutLeader;
  const isHealthy = problemOf(status) === undefined && diskLines(status) === '' && counts === 0;
  const wrappedFooter = messageText(io, mapMessage(footer, safeText));
  return `${table}\n${isHealthy ? wrappedFooter : (await loadChalk()).yellow(wrappedFooter)}`;
}

/** The present state for a live view at a terminal: the table, the web UI of a running broker, and suggested commands. */
export async function liveText(
  status: ClusterStatus,
  cluster: Cluster,
  io: CommandContext,
  announcedWebUi = '',
): Promise<string> {
  const command = (...args: (string | number)[]): string =>
    clusterCommand(cluster.layout.directory, args.map(String), io.env);
  const problems = status.nodes.flatMap(({ node: { id }, state }) => {
    if (state === 'running') return [];
    if (state === 'paused') return hintText`node ${id} is paused; to resume it: [[${command('resume', id)}]]`;
    const [exitReason = ''] = safeText(cluster.process(id).exitReason()).split('\n');
    return hintText`${shortenTo(`node ${id} ended: ${exitReason}`, io.columns, 'end')}\n  to start it again: [[${command('start', id)}]]`;
  });
  if (status.nodes.some(({ cutOffFrom }) => cutOffFrom.length > 0))
    problems.push(hintText`to end the network partition: [[${command('heal')}]]`);
  const running = status.nodes.filter(({ state }) => state === 'running').map(({ node }) => node);
  const [, victim] = running.filter(isBroker);
  const suggestion = victim === undefined ? [] : [hintText`to see a failover, try: [[${command('kill', victim.id)}]]`];
  const lines = (problems.length > 0 ? problems : suggestion).map((line) => hintText`${line}\n`);
  return `${await statusTable(status, io)}${webUiText(cluster, running).replace(announcedWebUi, '')}${messageText(io, joinMessages(lines))}`;
}

/** The message for a node that exited unexpectedly, with the last lines of its log. */
export function exitNotice(cluster: Cluster, id: number): string {
  const lastLines = cluster.process(id).lastLines().replaceAll('\n', '\n  ');
  return `node ${id} ended; its last output (${cluster.layout.logPath(id)}):\n  ${lastLines}\n`;
}
