import { resolve } from 'node:path';
import { commandName } from '../../../cluster/processes/command-name.ts';
import { INTERNAL_LISTENER } from '../../../cluster/spec/server-properties.ts';
import type { StartedNode } from '../../../node/start-node.ts';
import { clientFilesIn } from '../../../security/setup/client-settings.ts';
import {
  exportLine,
  otherClientsText,
  protectionJson,
  protectionText,
} from '../../shared/local-nodes/client-access.ts';
import { clusterFolderOf, noteRunningNode } from '../../shared/local-nodes/running-nodes.ts';
import { isAmong } from '../../shared/targeting/local-default.ts';
import { findTarget } from '../../shared/targeting/target.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { ServeOptions } from './properties.ts';

/** The file of client settings that the tools need: none, the one that ottla has written, or one of the user's. */
type SettingsFile = 'none' | 'written' | 'missing';

/** Returns example commands that the user can paste into another terminal. */
async function firstCommands(bootstrapServers: string, settings: SettingsFile, io: ToolIo): Promise<string> {
  const ottla = commandName(io.env, io.cwd);
  // The tools find this broker without an address, unless they would find a profile or another running broker first.
  const env = { ...io.env, OTTLA_BOOTSTRAP_SERVERS: undefined, OTTLA_COMMAND_CONFIG: undefined };
  const found = await findTarget({}, { env, cwd: io.cwd, clock: io.clock }).catch(() => undefined);
  const isFound = settings === 'written' || isAmong(bootstrapServers, found?.bootstrapServers ?? '');
  const file = settings === 'missing' ? ' --command-config client.properties' : '';
  const server = `${isFound ? '' : ` --bootstrap-server ${bootstrapServers}`}${file}`;
  return [
    `${ottla} topics create${server} first-topic -p 3`,
    `${ottla} produce${server} first-topic`,
    `${ottla} consume${server} first-topic`,
  ]
    .map((line) => `  ${line}\n`)
    .join('');
}

/** Registers the running node. Tools then find it without an address, and kafka-server-stop without a process id. */
function noteNode({ broker, access }: Pick<StartedNode, 'broker' | 'access'>, io: ToolIo, isStarting = false): void {
  const { node, clusterId, bootstrapServers: bound } = broker;
  const { nodeId, roles } = node;
  const bootstrapServers = bound.replace(/^(?:0\.0\.0\.0|\[::\]):/, 'localhost:');
  const startedAtMs = io.clock.nowMs();
  const dataDir = resolve(node.logDirs[0] ?? '');
  // The nodes of a cluster share the file in the cluster's folder.
  const directory = access !== undefined ? dataDir : clusterFolderOf(dataDir);
  const commandConfig = directory && clientFilesIn(directory).commandConfig;
  const note = { nodeId, roles: [...roles], bootstrapServers, clusterId, startedAtMs, commandConfig };
  const listeners = node.listeners.filter(({ type }) => type === 'broker');
  const addresses = listeners.map(broker.addressOf);
  const internalAddress = addresses.find((_, i) => listeners[i]?.name === INTERNAL_LISTENER);
  const forget = noteRunningNode(io.env, { ...note, dataDir, addresses, internalAddress, isStarting });
  process.once('exit', forget);
}

/** A node that waits for its controllers is not announced, and kafka-server-stop must find it all the same. */
export function noteStart(broker: StartedNode['broker'], options: ServeOptions, io: ToolIo): void {
  const { quorumVoters, quorumBootstrapServers } = broker.node;
  const mayWait = quorumVoters.length + quorumBootstrapServers.length > 0;
  if (mayWait && options.untilStdinEnds !== true) noteNode({ broker, access: undefined }, io, true);
}

async function containersOf(started: StartedNode) {
  const { containerAddressesOfNode } = await import('../../../node/containers.ts');
  const { containersText } = await import('../../shared/local-nodes/container-access.ts');
  const addresses = containerAddressesOfNode(started);
  return { addresses, text: containersText(addresses, 'ottla: ') };
}

/** The doctor's sentence about an advertised address that does not lead to this broker. A start connects to no other machine. */
async function wrongAddressText({ broker }: StartedNode, io: ToolIo): Promise<string | undefined> {
  if (broker.firstListener.advertised === undefined) return undefined;
  const { AddressCheck } = await import('../../../doctor/addresses.ts');
  return (await new AddressCheck(broker, io.clock).finding('this machine'))?.sentence;
}

/**
 * Announces on stdout that the broker is ready. Example commands for the user go to stderr. From now on tools find the broker,
 * unless it belongs to the program that started it.
 */
export async function announce(started: StartedNode, options: ServeOptions, io: ToolIo): Promise<void> {
  if (options.untilStdinEnds !== true) noteNode(started, io);
  const { broker, http, access } = started;
  const { nodeId, logDirs } = broker.node;
  const dataDir = logDirs.join(',');
  const { bootstrapServers, clusterId } = broker;
  const acls = broker.node.authorizer !== undefined;
  const clientAccess = access && { ...access, directory: logDirs[0] ?? '', bootstrapServers, acls };
  const containers = options.containers === true ? await containersOf(started) : undefined;
  if (options.output === 'json') {
    // A person reads this at a terminal, or in the log of `kafka-server-start -daemon`. A cluster chooses its addresses itself.
    const isRead = io.terminal.stderr || (options.logTimes === true && options.clusterDir === undefined);
    const warning = isRead ? await wrongAddressText(started, io) : undefined;
    if (warning !== undefined) {
      io.stderr.write(`ottla: ${warning}\n`);
      await io.stderr.drained();
    }
    const { url, registryUrls: [registryUrl] = [] } = http ?? {};
    const ready = { event: 'ready', nodeId, clusterId, bootstrapServers, dataDir, url, registryUrl, pid: process.pid };
    io.stdout.write(
      `${JSON.stringify({ ...ready, security: clientAccess && protectionJson(clientAccess), containers: containers?.addresses })}\n`,
    );
    return;
  }
  io.stdout.write(`ottla: broker ${nodeId} ready on ${bootstrapServers} (data in ${dataDir})\n`);
  if (clientAccess !== undefined) io.stdout.write(`ottla: ${protectionText(clientAccess)}\n`);
  if (http?.url !== undefined) io.stdout.write(`ottla: to see what happens, open ${http.url}\n`);
  else if (http?.localUrl !== undefined && http.registryUrls.length === 0)
    io.stdout.write(
      `ottla: schema registry on ${http.localUrl}, only for this machine; --page opens it and the page to all\n`,
    );
  for (const url of http?.registryUrls ?? []) io.stdout.write(`ottla: schema registry on ${url}\n`);
  if (containers !== undefined) io.stdout.write(containers.text);
  const wrongAddress = await wrongAddressText(started, io);
  if (wrongAddress !== undefined) {
    await io.stdout.drained();
    io.stderr.write(`ottla: ${wrongAddress}\n\nCtrl-C stops the broker.\n`);
    return;
  }
  const { securityProtocol } = broker.firstListener;
  const settings = clientAccess !== undefined ? 'written' : securityProtocol === 'PLAINTEXT' ? 'none' : 'missing';
  const commands = await firstCommands(bootstrapServers, settings, io);
  const lines =
    clientAccess === undefined
      ? commands
      : `  ${exportLine(clientAccess)}\n${commands}\n${otherClientsText(clientAccess)}`;
  const needs = settings === 'missing' ? `, with your settings for ${securityProtocol} in client.properties` : '';
  // The ready lines must be out before stderr continues them.
  await io.stdout.drained();
  io.stderr.write(`\nIn another terminal${needs}:\n${lines}\nCtrl-C stops the broker.\n`);
}
