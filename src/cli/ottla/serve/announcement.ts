import { basename, dirname } from 'node:path';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { exportLine, otherClientsText, securityJson, securityText } from '../../../instances/client-access.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import type { ReadyEvent, StartupInfo } from '../../../instances/startup-info.ts';
import { commandName } from '../../../local/cluster/processes/command-name.ts';
import type { StartedNode } from '../../../node/start-node.ts';
import type { CommandContext } from '../../framework/context.ts';
import { messageText } from '../../framework/render.ts';
import { readyView } from '../../instances/ready-view.ts';
import { printMovedTarget } from '../../instances/start-notices.ts';
import { sharesAddress } from '../../targeting/local-default.ts';
import { findTarget } from '../../targeting/target.ts';

/**
 * The client config file that tools need: `none`, one `written` by ottla, or one that the user must supply (`missing`).
 */
type SettingsFile = 'none' | 'written' | 'missing';

/** Returns example commands that the user can paste. */
async function exampleCommands(
  { bootstrapServers, name, dataDir }: ReadyEvent,
  settings: SettingsFile,
  io: CommandContext,
): Promise<Message> {
  const ottla = commandName(io.env, io.cwd);
  // The tools find this broker without an address, unless a variable, a profile or another running broker takes
  // precedence.
  const found = await findTarget({}, { env: io.env, cwd: io.cwd, clock: io.clock }).catch(() => undefined);
  const isFound = settings === 'written' || sharesAddress(bootstrapServers, found?.bootstrapServers ?? '');
  const file = settings === 'missing' ? ' --command-config client.properties' : '';
  // Always name a named broker, because another one may become the default later.
  const isNamedBroker =
    name !== undefined &&
    settings !== 'written' &&
    basename(dirname(dataDir)) === 'brokers' &&
    basename(dataDir) === name;
  const address = isNamedBroker ? ` --profile ${name}` : isFound ? '' : ` --bootstrap-server ${bootstrapServers}`;
  const server = address + file;
  return joinMessages(
    [
      `${ottla} topics create${server} first-topic -p 3`,
      `${ottla} produce${server} first-topic`,
      `${ottla} consume${server} first-topic`,
    ].map((line) => hintText`  [[${line}]]\n`),
  );
}

export const ZOOKEEPER_REPLACEMENT_TEXT = "a KRaft controller in ZooKeeper's place is";
export const ZOOKEEPER_NOTE =
  "New brokers whose zookeeper.connect names it join one cluster. ZooKeeper's own protocol is not served.";

async function containersOf(started: StartedNode) {
  const { containerAddressesOfNode } = await import('../../../node/containers.ts');
  const { containersText } = await import('../../instances/container-access.ts');
  const addresses = containerAddressesOfNode(started);
  return { addresses, text: containersText(addresses, 'ottla: ') };
}

/**
 * The doctor's message about an advertised address that does not lead to this broker. Startup probes only local
 * addresses.
 */
async function wrongAddressText({ broker }: StartedNode, io: CommandContext): Promise<string | undefined> {
  if (broker.firstListener.advertised === undefined) return undefined;
  const { AddressCheck } = await import('../../../admin/doctor/addresses.ts');
  return (await new AddressCheck(broker, io.clock).finding({ isLocalOnly: true }))?.sentence;
}

function httpText({ http }: StartedNode): string {
  if (http === undefined) return '';
  const registries = http.registryUrls.map((url) => `ottla: schema registry on ${url}\n`).join('');
  if (http.url !== undefined) return `ottla: web UI on ${http.url}\n${registries}`;
  if (http.localUrl === undefined || registries !== '') return registries;
  return `ottla: schema registry on ${http.localUrl}, only for this machine; --page opens it and the web UI to all\n`;
}

export async function startupInfoOf(
  started: StartedNode,
  options: ServeOptions,
  io: CommandContext,
): Promise<StartupInfo> {
  const { broker, http, access } = started;
  const { nodeId, logDirs } = broker.node;
  const { bootstrapServers, clusterId } = broker;
  const acls = broker.node.authorizer !== undefined;
  const users = access?.users.map(({ name }) => ({ name, password: '' })) ?? [];
  const clientAccess = access && { ...access, users, directory: logDirs[0] ?? '', bootstrapServers, acls };
  const containers = options.containers === true ? await containersOf(started) : undefined;
  // Check the address only if a user will see the warning: on a terminal, or in a detached broker's log. A cluster
  // chooses its addresses itself.
  const hasHumanReader =
    io.output === 'text' || io.terminal.stderr || (options.logTimes === true && options.clusterDir === undefined);
  const { url, registryUrls: [registryUrl] = [] } = http ?? {};
  const ready = { nodeId, clusterId, bootstrapServers, dataDir: logDirs.join(','), url, registryUrl, pid: process.pid };
  const security = clientAccess && securityJson(clientAccess);
  return {
    ready: { event: 'ready', ...ready, name: options.name, security, containers: containers?.addresses },
    clientAccess,
    details: httpText(started) + (containers?.text ?? ''),
    securityProtocol: broker.firstListener.securityProtocol,
    hasTopics: [...broker.metadata.topics()].some(({ name }) => !name.startsWith('_')),
    wrongAddress: hasHumanReader ? await wrongAddressText(started, io) : undefined,
  };
}

function terminalReadyText(
  { ready, clientAccess, details = '' }: StartupInfo,
  subject: string,
  io: CommandContext,
): string {
  const { bootstrapServers, name, url, registryUrl, dataDir, wasRunning = false } = ready;
  const fields = { name, url, registry: registryUrl, security: clientAccess && securityText(clientAccess), dataDir };
  const shown = [`ottla: web UI on ${url}`, `ottla: schema registry on ${registryUrl}`];
  const others = details.split('\n').filter((line) => !shown.includes(line));
  return (
    readyView({ servers: [[subject, bootstrapServers]], wasRunning, ...fields }, io.columns) +
    messageText(io, others.join('\n'))
  );
}

/** Prints the lines on stdout about a broker that runs. */
export function printReady(info: StartupInfo, subject: string, io: CommandContext): void {
  const piped = pipedReadyText(info, `${subject} ${info.ready.wasRunning ? 'is already running' : 'ready'}`);
  const text = io.terminal.stdout ? terminalReadyText(info, subject, io) : piped;
  if (io.stdout.writeAndLog) io.stdout.writeAndLog(text, piped);
  else io.stdout.write(text);
}

function pipedReadyText({ ready, clientAccess, details = '' }: StartupInfo, subject: string): string {
  const securitySummary = clientAccess === undefined ? '' : `ottla: ${securityText(clientAccess)}\n`;
  return `ottla: ${subject} on ${ready.bootstrapServers} (data in ${safeLine(ready.dataDir)})\n${securitySummary}${details}`;
}

/**
 * Announces on stdout that the broker is ready. Example commands for the user go to stderr.
 * @param lastLine tells how to stop the broker
 */
export async function announce(
  startupInfo: StartupInfo,
  { detach, isZooKeeper, clusterDir, launched }: ServeOptions,
  io: CommandContext,
  lastLine: Message = `Ctrl-C stops the ${isZooKeeper === true ? 'controller' : 'broker'}.`,
): Promise<void> {
  const { ready, clientAccess, securityProtocol = 'PLAINTEXT', wrongAddress } = startupInfo;
  if (io.output === 'json') {
    if (wrongAddress !== undefined) io.stderr.write(`ottla: ${wrongAddress}\n`);
    io.stdout.write(`${JSON.stringify(ready)}\n`);
    return;
  }
  if (isZooKeeper === true) {
    printReady(startupInfo, ZOOKEEPER_REPLACEMENT_TEXT, io);
    io.stderr.write(hintText`${ZOOKEEPER_NOTE}\n${lastLine}\n`);
    return;
  }
  printReady(startupInfo, `broker ${ready.nodeId}`, io);
  // The launcher of a cluster speaks for its nodes.
  if (clusterDir === undefined && launched !== true) await io.stdout.drained().then(() => printMovedTarget(io));
  if (wrongAddress !== undefined) {
    io.stderr.write(hintText`ottla: ${wrongAddress}\n\n${lastLine}\n`);
    return;
  }
  const settings = clientAccess !== undefined ? 'written' : securityProtocol === 'PLAINTEXT' ? 'none' : 'missing';
  if (startupInfo.hasTopics === true && clientAccess === undefined) {
    io.stderr.write(hintText`${lastLine}\n`);
    return;
  }
  const commands = startupInfo.hasTopics === true ? '' : await exampleCommands(ready, settings, io);
  const lines =
    clientAccess === undefined
      ? commands
      : hintText`  [[${exportLine(clientAccess)}]]\n${commands}\n${otherClientsText(clientAccess)}`;
  const settingsNote =
    settings === 'missing' ? `, with your settings for ${securityProtocol} in client.properties` : '';
  const heading = detach !== true ? 'In another terminal' : commands === '' ? 'To connect' : 'To try it';
  io.stderr.write(hintText`\n${heading}${settingsNote}:\n${lines}\n${lastLine}\n`);
}
