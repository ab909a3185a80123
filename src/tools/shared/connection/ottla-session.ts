import { silentLogger } from '../../../base/logger.ts';
import { quotedAddress } from '../../../base/text/secret-names.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { KafkaClient } from '../../../client/index.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import type { Properties } from '../../../configs/properties.ts';
import { reportWrongSettings } from '../../../network/errors.ts';
import { isListening } from '../local-nodes/local-broker.ts';
import { announce, type Purpose } from '../targeting/announce.ts';
import { findTarget, settingsOf, type Target, type TargetQuestion } from '../targeting/target.ts';
import type { TargetOptions } from '../targeting/words.ts';
import { ToolExit, type ToolIo } from '../tool.ts';
import { clientLogger } from './client-logger.ts';
import { failWith } from './failure.ts';
import { WaitNews } from './wait-news.ts';

/** A running broker answers within milliseconds, so a minute would be too long to wait for a missing one. */
const TIMEOUT_MS = 10_000;

export function endpointsOf(addresses: string): { host: string; port: number }[] {
  return addresses.split(',').flatMap((address) => parseHostPort(address) ?? []);
}

export async function isAnyListening(addresses: string): Promise<boolean> {
  return (await Promise.all(endpointsOf(addresses).map(({ host, port }) => isListening(host, port)))).some(Boolean);
}

/** Refuses addresses where nothing listens, so that no client keeps retrying them. Throws ToolExit. */
export async function checkReachable(command: string, addresses: string, io: ToolIo): Promise<void> {
  const endpoints = endpointsOf(addresses);
  const [first] = endpoints;
  if (first === undefined) {
    reportWrongSettings(['bootstrap.servers']);
    const received = quotedAddress(addresses);
    throw new ToolExit(1, { stderr: `${command}: a broker's address is HOST:PORT, received ${received}\n` });
  }
  if (await isAnyListening(addresses)) return;
  const { lookup } = await import('node:dns/promises');
  const hosts = [...new Set(endpoints.map(({ host }) => host))];
  const found = await Promise.all(hosts.map((host) => lookup(host).catch(() => undefined)));
  if (!found.some(Boolean)) {
    reportWrongSettings(['bootstrap.servers']);
    throw new ToolExit(1, { stderr: `${command}: there is no host named ${hosts.join(' or ')}\n` });
  }
  const { noBrokerAt } = await import('../local-nodes/absent-nodes.ts');
  throw new ToolExit(1, { stderr: `${command}: ${noBrokerAt(addresses, first, io.env).text}\n` });
}

/** A target with the settings of its clients. */
export interface OpenTarget {
  readonly target: Target;
  /** The settings by Kafka's names, with the address. */
  readonly settings: Properties;
}

/** Finds the target of one of ottla's own commands, and tells the user about it. Throws ToolExit. */
export async function openTarget(
  command: string,
  options: TargetQuestion,
  io: ToolIo,
  purpose: Purpose = {},
): Promise<OpenTarget> {
  try {
    const target = await findTarget(options, io);
    await announce(target, purpose, io);
    return { target, settings: settingsOf(target, io.cwd).set('bootstrap.servers', target.bootstrapServers) };
  } catch (error) {
    return failWith(command, error);
  }
}

/** Does the same as {@link openTarget}, and refuses a target where nothing listens. The clients get the command's name. */
export async function reachTarget(
  command: string,
  options: TargetOptions,
  io: ToolIo,
  purpose: Purpose = {},
): Promise<OpenTarget> {
  const { target, settings } = await openTarget(command, options, io, purpose);
  await checkReachable(command, target.bootstrapServers, io);
  return { target, settings: new Map([['client.id', command.replace(' ', '-')], ...settings]) };
}

/**
 * Runs `use` with an admin client for one of ottla's own commands. A call that waits says why. A failure is one sentence with its cause,
 * and exit code 1.
 */
export async function withOttlaAdmin<T>(
  command: string,
  { settings }: OpenTarget,
  io: ToolIo,
  use: (admin: KafkaClient) => Promise<T>,
): Promise<T> {
  let admin: KafkaClient | undefined;
  try {
    admin = await KafkaClient.create('admin', withOwnDefaults(timeoutsOf(TIMEOUT_MS), settings), {
      ...new WaitNews(command, io).environment,
      logger: io.terminal.stderr ? clientLogger(io) : silentLogger,
    });
    return await use(admin);
  } catch (error) {
    return await failWith(command, error);
  } finally {
    admin?.close();
  }
}

/** The settings that end the calls of an admin client after a time. */
export function timeoutsOf(timeoutMs: number): Properties {
  return new Map(['default.api.timeout.ms', 'request.timeout.ms'].map((name) => [name, String(timeoutMs)]));
}
