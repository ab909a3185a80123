/** Resolves the target cluster of ottla's own commands, checks that it is reachable, and creates the admin client. */

import { parseHostPort, resolveHost } from '../../client/connections/bootstrap.ts';
import { KafkaClient } from '../../client/index.ts';
import { withClientDefaults } from '../../client/timeout-defaults.ts';
import { attempt } from '../../common/base/errors.ts';
import { connectsToLoopback } from '../../common/base/hosts.ts';
import { silentLogger } from '../../common/base/logger.ts';
import { quotedAddress } from '../../common/base/text/secret-names.ts';
import type { Properties } from '../../common/configs/properties.ts';
import { hasReason, reportInvalidSettings } from '../../common/network/errors.ts';
import { hostPortText, MAX_PORT, tunnelTo } from '../../common/network/tunnels.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import type { Target } from '../framework/target-state.ts';
import { resolveAndAnnounceTarget, type TargetUsage } from '../targeting/announce.ts';
import { isListening } from '../targeting/local-broker.ts';
import { settingsOf } from '../targeting/target.ts';
import { TargetError } from '../targeting/target-options.ts';
import { clientLogger } from './client-logger.ts';
import { commandConfigExportLine } from './security/local-settings.ts';
import { WaitReporter } from './wait-reporter.ts';

/**
 * A running broker responds within milliseconds, so Kafka's default of a minute is too long to wait for a missing one.
 */
const TIMEOUT_MS = 10_000;

/** The addresses of a list, or the local ends of their tunnels. */
export function endpointsOf(addresses: string, io: CommandContext): { host: string; port: number }[] {
  const parsed = addresses
    .split(',')
    .flatMap((address) => parseHostPort(address) ?? [])
    .filter(({ port }) => port <= MAX_PORT);
  return parsed.map((address) => tunnelTo(io.target.resolved?.tunnels ?? [], address) ?? address);
}

async function anyHostResolves(endpoints: readonly { host: string }[], io: CommandContext): Promise<boolean> {
  const resolver = io.target.resolved?.guard.reachability ?? { resolve: resolveHost };
  return Promise.any(endpoints.map(({ host }) => resolver.resolve(host))).then(Boolean, () => false);
}

/**
 * False when no broker can be at these addresses. Only local ports are probed, which is instant. Probing remote ones
 * would cost a round trip, so the command's clients fail fast on a refused connection instead.
 * @param hasClient false when the command does not start with a Kafka client call
 */
export async function mayBeListening(addresses: string, io: CommandContext, hasClient = true): Promise<boolean> {
  const endpoints = endpointsOf(addresses, io);
  const { resolved } = io.target;
  const addressGuard = resolved?.guard.reachability;
  if (hasClient && addressGuard !== undefined && !endpoints.every(({ host }) => connectsToLoopback(host))) {
    addressGuard.failsOnConnectionRefused = true;
    return anyHostResolves(endpoints, io);
  }
  const setting = resolved && attempt(() => settingsOf(resolved, io.cwd).get('socket.connection.setup.timeout.ms'));
  const timeoutMs = Number(setting) > 0 ? Number(setting) : undefined;
  return (await Promise.all(endpoints.map(({ host, port }) => isListening(host, port, timeoutMs)))).some(Boolean);
}

/** Rejects addresses at which no broker can be; see {@link mayBeListening}. Throws CommandError. */
export async function checkReachable(addresses: string, io: CommandContext, hasClient = false): Promise<void> {
  if (endpointsOf(addresses, io).length === 0 || !(await mayBeListening(addresses, io, hasClient)))
    throw await noBrokerError(addresses, io);
}

/** Explains why no broker is at these addresses. */
async function noBrokerError(addresses: string, io: CommandContext): Promise<Error> {
  const endpoints = endpointsOf(addresses, io);
  const [first] = endpoints;
  if (first === undefined) {
    reportInvalidSettings(['bootstrap.servers']);
    return new TargetError(`a broker's address is HOST:PORT, received ${quotedAddress(addresses)}`);
  }
  const hosts = [...new Set(endpoints.map(({ host }) => host))];
  if (!(await anyHostResolves(endpoints, io))) {
    reportInvalidSettings(['bootstrap.servers']);
    return new CommandError('BROKER_UNREACHABLE', `unknown host ${hosts.join(' or ')}`, { outcome: 'refused' });
  }
  if (io.target.resolved?.tunnels.some(({ local }) => hostPortText(local) === hostPortText(first)) === true) {
    const hint = 'Start the tunnel, or correct the local address in --connect-to.';
    const message = `no broker at ${addresses}: nothing listens at ${hostPortText(first)}`;
    return new CommandError('BROKER_UNREACHABLE', message, { hint, outcome: 'refused' });
  }
  const { explainNoBroker } = await import('../instances/offline-nodes.ts');
  const { message, hint } = explainNoBroker(addresses, first, io.env);
  return new CommandError('BROKER_UNREACHABLE', message, { hint, outcome: 'refused' });
}

/** A target with the settings of its clients. */
export interface TargetWithSettings {
  readonly target: Target;
  /** Kafka client properties, including `bootstrap.servers`. */
  readonly settings: Properties;
}

/**
 * Resolves the target cluster of one of ottla's own commands, and reports it to the user.
 * @param usage with `takesUrl`, OTTLA_URL may specify the target
 */
export async function openTarget(
  io: CommandContext,
  usage: TargetUsage & { readonly takesUrl?: boolean } = {},
): Promise<TargetWithSettings> {
  const target = await resolveAndAnnounceTarget({ takesUrl: usage.takesUrl === true }, usage, io);
  return { target, settings: settingsOf(target, io.cwd).set('bootstrap.servers', target.bootstrapServers) };
}

async function openTargetWithClientId(io: CommandContext, usage?: TargetUsage): Promise<TargetWithSettings> {
  const { target, settings } = await openTarget(io, usage);
  return { target, settings: new Map([['client.id', io.name.replace(' ', '-')], ...settings]) };
}

/** Like {@link openTarget}, but rejects a target where nothing listens. `client.id` defaults to the command's name. */
export async function openReachableTarget(io: CommandContext, usage?: TargetUsage): Promise<TargetWithSettings> {
  const cluster = await openTargetWithClientId(io, usage);
  await checkReachable(cluster.target.bootstrapServers, io, true);
  return cluster;
}

/** Runs `use` with an admin client for the command's target. The client's own connection shows whether a broker listens. */
export async function withTargetAdmin<T>(
  io: CommandContext,
  use: (admin: KafkaClient, cluster: TargetWithSettings) => Promise<T>,
): Promise<T> {
  const cluster = await openTargetWithClientId(io);
  const { bootstrapServers: addresses, guard } = cluster.target;
  if (!(await anyHostResolves(endpointsOf(addresses, io), io))) throw await noBrokerError(addresses, io);
  if (guard.reachability !== undefined) guard.reachability.failsOnConnectionRefused = true;
  return withOttlaAdmin(cluster, io, (admin) =>
    use(admin, cluster).catch(async (error: unknown) => {
      throw hasReason(error, 'no-broker') ? await noBrokerError(addresses, io) : error;
    }),
  );
}

/**
 * Runs `use` with an admin client for one of ottla's own commands. Slow calls print why they wait, and timeouts include
 * their cause.
 */
export async function withOttlaAdmin<T>(
  { settings }: TargetWithSettings,
  io: CommandContext,
  use: (admin: KafkaClient) => Promise<T>,
): Promise<T> {
  let admin: KafkaClient | undefined;
  try {
    admin = await KafkaClient.create('admin', withClientDefaults(adminTimeoutProperties(TIMEOUT_MS), settings), {
      ...new WaitReporter(io).environment,
      logger: io.terminal.stderr ? clientLogger(io) : silentLogger,
    });
    return await use(admin);
  } catch (error) {
    const classified = await (await import('../framework/classify-error.ts')).classifyError(error);
    // At a terminal, BrokerStatusReporter prints this hint.
    const lacksCredentials = !io.terminal.stderr && hasReason(error, 'needs-login');
    const line = lacksCredentials ? commandConfigExportLine(admin?.config.bootstrapServers ?? [], io) : undefined;
    throw line === undefined
      ? classified
      : classified.with({ hint: `To use the credentials of this local broker: ${line}` });
  } finally {
    admin?.close();
  }
}

export function adminTimeoutProperties(timeoutMs: number): Properties {
  return new Map(['default.api.timeout.ms', 'request.timeout.ms'].map((name) => [name, String(timeoutMs)]));
}
