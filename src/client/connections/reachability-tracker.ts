/**
 * Tracks which addresses the clients of one command can reach. It distinguishes a cluster whose advertised addresses
 * are unreachable, as behind `kubectl port-forward`, from one with a dead broker: the bootstrap address responds, and
 * no advertised address accepts a connection.
 */

import { connect } from 'node:net';
import { withTimeout } from '../../common/base/async/deadline.ts';
import type { Clock } from '../../common/base/clock.ts';
import { connectsToLoopback, isLocalhost } from '../../common/base/hosts.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { connectError } from '../../common/network/addresses.ts';
import { asNonRetriable, type ClientError, disconnectError, withReason } from '../../common/network/errors.ts';
import { hostPortText, type Tunnel, tunnelTo } from '../../common/network/tunnels.ts';
import type { NodeAddress } from '../environment.ts';
import { resolveHost } from './bootstrap.ts';
import { isSameAddress } from './connection-state.ts';

/**
 * Unresponsive addresses are reported after this time, plus a multiple of the slowest successful DNS lookup or connect.
 */
const BASE_PROBE_TIMEOUT_MS = 2000;
const SETUP_TIME_MULTIPLIER = 3;
/** The same as Java's DNS cache. */
const DNS_CACHE_TTL_MS = 30_000;
/** A command that has done its work waits this long for the lookup of a name that it did not need. */
const FINAL_LOOKUP_TIMEOUT_MS = 500;
const MAX_SHOWN = 6;
export const CONNECTION_REFUSED = 'connection refused';
export const UNKNOWN_HOST = 'unknown host';
const NO_RESPONSE = 'no answer';
const FAILURES: Readonly<Record<string, string>> = {
  ECONNREFUSED: CONNECTION_REFUSED,
  ENOTFOUND: UNKNOWN_HOST,
  EAI_AGAIN: UNKNOWN_HOST,
  EHOSTUNREACH: 'no route',
  ENETUNREACH: 'no route',
};

/** An advertised address that does not accept connections. */
interface UnreachableAddress extends NodeAddress {
  /** Such as `connection refused`. */
  readonly reason: string;
}

export interface UnreachableBrokers {
  readonly brokers: readonly UnreachableAddress[];
  /** True when no broker is left, and no attempt is still waiting. */
  readonly isFinal: boolean;
  /** The error message, without a trailing period. */
  readonly text: string;
  /** May end with options, so it has no trailing period either. */
  readonly hint: string;
}

/** The addresses of a cluster. */
interface ClusterAddresses {
  readonly bootstrap: readonly NodeAddress[];
  readonly brokers: readonly NodeAddress[];
  readonly tunnels: readonly Tunnel[];
}

/** One client's view of the cluster addresses, with what is needed to probe them. */
export interface ProbeContext extends ClusterAddresses {
  readonly setupTimeoutMs: number;
  /** Aborts when the client closes. */
  readonly signal: AbortSignal;
  /** Asks a bootstrap address for the advertised addresses again. */
  refetchBrokers(bootstrap: NodeAddress): Promise<readonly NodeAddress[] | undefined>;
}

export class ReachabilityTracker {
  /**
   * Set to fail a command at once when every bootstrap address refuses the connection, and none has ever accepted one.
   */
  failsOnConnectionRefused = false;
  /** The last diagnosis, until one of its addresses accepts a connection. */
  unreachable: UnreachableBrokers | undefined;
  readonly #clock: Clock;
  readonly #onUnreachable: (diagnosis: UnreachableBrokers) => void;
  readonly #resolveHost: typeof resolveHost;
  readonly #accepted = new Set<string>();
  readonly #lookups = new Map<string, { readonly untilMs: number; readonly addresses: Promise<string[]> }>();
  /** The bootstrap address that responded last. */
  #lastBootstrap: NodeAddress | undefined;
  /** The last list of brokers from a bootstrap address. */
  #advertised: ClusterAddresses | undefined;
  #slowestSetupMs = 0;
  #probing: Promise<void> | undefined;

  constructor(clock: Clock, onUnreachable: (diagnosis: UnreachableBrokers) => void, resolve = resolveHost) {
    this.#resolveHost = resolve;
    this.#onUnreachable = onUnreachable;
    this.#clock = clock;
  }

  get probeTimeoutMs(): number {
    return BASE_PROBE_TIMEOUT_MS + SETUP_TIME_MULTIPLIER * this.#slowestSetupMs;
  }

  /** True when the address, or without one any address, has accepted a connection. */
  hasAccepted(address?: NodeAddress): boolean {
    return address === undefined ? this.#accepted.size > 0 : this.#accepted.has(hostPortText(address));
  }

  isUnreachable(address: NodeAddress): boolean {
    return this.unreachable?.brokers.some((broker) => isSameAddress(broker, address)) === true;
  }

  /** Does the same as {@link resolveHost}, once for all connections, because a VPN can make each lookup take seconds. */
  resolve(host: string): Promise<string[]> {
    const nowMs = this.#clock.monotonicMs();
    const cached = this.#lookups.get(host);
    if (cached !== undefined && nowMs < cached.untilMs) return cached.addresses;
    const addresses = this.#resolveHost(host);
    this.#lookups.set(host, { untilMs: nowMs + DNS_CACHE_TTL_MS, addresses });
    addresses.then(
      () => this.#recordSetupTime(nowMs),
      () => this.evictLookup(host),
    );
    return addresses;
  }

  evictLookup(host: string): void {
    this.#lookups.delete(host);
  }

  #recordSetupTime(startedMs: number): void {
    this.#slowestSetupMs = Math.max(this.#slowestSetupMs, this.#clock.monotonicMs() - startedMs);
  }

  onAccepted(address: NodeAddress, startedMs: number): void {
    if (!this.hasAccepted(address)) this.#recordSetupTime(startedMs);
    this.#accepted.add(hostPortText(address));
    if (this.isUnreachable(address)) this.unreachable = undefined;
  }

  onBootstrapServed(address: NodeAddress): void {
    this.#lastBootstrap = address;
  }

  onAdvertised(addresses: ClusterAddresses): void {
    this.#advertised = addresses;
  }

  /**
   * Probes the advertised addresses after a command that connected to none of them, because the bootstrap connection
   * served it. When neither they nor the bootstrap address are local, a connection would cost a round trip, so only DNS
   * is checked. Never rejects.
   */
  async probeUnused(): Promise<void> {
    const [bootstrapAddress, cluster] = [this.#lastBootstrap, this.#advertised];
    if (bootstrapAddress === undefined || cluster === undefined || this.unreachable !== undefined) return;
    const { brokers, bootstrap, tunnels } = cluster;
    const dialAddressOf = (address: NodeAddress): NodeAddress => tunnelTo(tunnels, address) ?? address;
    const bootstrapKeys = bootstrap.map((address) => canonicalAddress(dialAddressOf(address)));
    if (
      brokers.length === 0 ||
      brokers.some((one) => this.hasAccepted(one) || bootstrapKeys.includes(canonicalAddress(dialAddressOf(one))))
    )
      return;
    const lookups = Promise.any(brokers.map((broker) => this.resolve(dialAddressOf(broker).host)));
    const isResolved = await withTimeout(
      this.#clock,
      FINAL_LOOKUP_TIMEOUT_MS,
      lookups.then(Boolean, () => false),
    );
    const isLocal = [bootstrapAddress, ...brokers].some((address) =>
      connectsToLoopback(dialAddressOf(address).host.toLowerCase()),
    );
    if (isResolved === undefined || (isResolved && !isLocal)) return;
    const done = new AbortController();
    const { signal } = done;
    // The clients are closed, so only a connection can show that the cluster is still there.
    const refetchBrokers = async () =>
      (await this.#probe(dialAddressOf(bootstrapAddress), signal)) === undefined ? brokers : undefined;
    const context = { ...cluster, setupTimeoutMs: this.probeTimeoutMs, signal, refetchBrokers };
    await withTimeout(this.#clock, 2 * this.probeTimeoutMs, this.#probeBrokers(bootstrapAddress, brokers, context));
    done.abort();
  }

  /**
   * Probes the brokers that are reached like this one: through tunnels, or directly. Sets {@link unreachable}, and
   * never rejects.
   */
  probeAdvertised(broker: NodeAddress, context: ProbeContext): Promise<void> {
    const hasTunnel = (address: NodeAddress): boolean => tunnelTo(context.tunnels, address) !== undefined;
    const sameRoute = context.brokers.filter((other) => hasTunnel(other) === hasTunnel(broker));
    const bootstrapKeys = context.bootstrap.map(hostPortText);
    const isKnownGood = (other: NodeAddress): boolean =>
      this.hasAccepted(other) || bootstrapKeys.includes(hostPortText(other));
    if (
      this.#lastBootstrap === undefined ||
      sameRoute.length === 0 ||
      sameRoute.some(isKnownGood) ||
      this.unreachable?.isFinal === true
    )
      return Promise.resolve();
    this.#probing ??= this.#probeBrokers(this.#lastBootstrap, sameRoute, context).finally(() => {
      this.#probing = undefined;
    });
    return this.#probing;
  }

  async #probeBrokers(
    bootstrapAddress: NodeAddress,
    brokers: readonly NodeAddress[],
    context: ProbeContext,
  ): Promise<void> {
    const startedMs = this.#clock.monotonicMs();
    const dialAddressOf = (broker: NodeAddress): NodeAddress => tunnelTo(context.tunnels, broker) ?? broker;
    const done = new AbortController();
    const reasons = new Map<NodeAddress, string>();
    const probes = brokers.map(async (broker) => {
      const reason = await this.#probe(dialAddressOf(broker), done.signal);
      if (reason === undefined) this.onAccepted(broker, startedMs);
      else throw reasons.set(broker, reason);
    });
    const settled = new Promise<true>((resolve) => {
      const end = (): void => resolve(true);
      context.signal.addEventListener('abort', end, { once: true, signal: done.signal });
      Promise.any(probes).then(end, end);
    });
    const report = async (isComplete: boolean): Promise<void> => {
      const isObsolete = (): boolean => context.signal.aborted || brokers.some((broker) => this.hasAccepted(broker));
      // The whole cluster may have stopped or moved since its first response.
      const advertised = isObsolete()
        ? undefined
        : await context.refetchBrokers(bootstrapAddress).catch(() => undefined);
      const tried = context.brokers.map(hostPortText);
      if (!advertised?.length || isObsolete() || !advertised.every((one) => tried.includes(hostPortText(one)))) return;
      const unreachable = brokers.map((one) => ({
        host: one.host,
        port: one.port,
        reason: reasons.get(one) ?? NO_RESPONSE,
      }));
      const isFinal = isComplete && brokers.length === context.brokers.length;
      const diagnosis = { brokers: unreachable, isFinal, ...describe(bootstrapAddress, unreachable, context) };
      this.unreachable = diagnosis;
      this.#onUnreachable(diagnosis);
    };
    // An address does not count as unresponsive during its DNS lookup.
    const lookups = Promise.allSettled(brokers.map((broker) => this.resolve(dialAddressOf(broker).host)));
    await withTimeout(this.#clock, context.setupTimeoutMs, Promise.race([lookups, settled]), true);
    if (
      (await withTimeout(this.#clock, Math.min(this.probeTimeoutMs, context.setupTimeoutMs), settled, true)) ===
      undefined
    ) {
      await report(false);
      const remainingMs = startedMs + context.setupTimeoutMs - this.#clock.monotonicMs();
      await withTimeout(this.#clock, Math.max(0, remainingMs), settled, true);
    }
    await report(true);
    done.abort();
  }

  /** Resolves to the reason why an address accepts no connection; undefined when it does. */
  async #probe({ host, port }: NodeAddress, signal: AbortSignal): Promise<string | undefined> {
    try {
      await Promise.any((await this.resolve(host)).map((address) => tryConnect({ host: address, port }, signal)));
      return undefined;
    } catch (error) {
      return connectFailureText(connectError(error)) ?? NO_RESPONSE;
    }
  }
}

function tryConnect(address: NodeAddress, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ ...address, signal }).unref();
    socket.on('error', reject);
    socket.once('connect', () => {
      resolve();
      socket.destroy();
    });
  });
}

/** Brokers advertise 127.0.0.1 where people type localhost. */
function canonicalAddress({ host, port }: NodeAddress): string {
  return `${isLocalhost(host) ? 'localhost' : host.toLowerCase()}:${port}`;
}

/** Describes an error with which the system has rejected a connection; undefined for any other, such as a timeout. */
export function connectFailureText(error: unknown): string | undefined {
  const { code = '', cause } = Object(error) as NodeJS.ErrnoException;
  return FAILURES[code] ?? (cause === undefined ? undefined : connectFailureText(cause));
}

function describe(
  bootstrapAddress: NodeAddress,
  unreachable: readonly UnreachableAddress[],
  { tunnels, brokers }: ProbeContext,
) {
  const shown = unreachable.slice(0, MAX_SHOWN);
  const more = unreachable.length > shown.length ? `, and ${unreachable.length - shown.length} more` : '';
  const addresses = shown.map((broker) => {
    const local = tunnelTo(tunnels, broker);
    return `${hostPortText(broker)} (${broker.reason}${local === undefined ? '' : ` at ${hostPortText(local)}`})`;
  });
  const subject = unreachable.length === 1 ? 'an address that cannot' : 'addresses that cannot';
  const text = `${hostPortText(bootstrapAddress)} answers, but the cluster advertises ${subject} be reached from here: ${addresses.join(', ')}${more}`;
  // The only broker is the one behind the bootstrap address.
  const isSingleBroker = brokers.length === 1;
  const options = shown.map((broker, i) => {
    const local = isSingleBroker
      ? hostPortText(tunnelTo(tunnels, bootstrapAddress) ?? bootstrapAddress)
      : `localhost:PORT${i + 1}`;
    return `--connect-to ${hostPortText(broker)}=${local}`;
  });
  const hint = shown.some((broker) => tunnelTo(tunnels, broker) !== undefined)
    ? 'Start the tunnels, or correct the local addresses in --connect-to'
    : `Fix advertised.listeners, or for a tunnel (kubectl port-forward, ssh -L) ${isSingleBroker ? '' : 'forward a port to each broker and '}add: ${options.join(' ')}`;
  return { text: safeLine(text), hint: safeLine(hint) };
}

/** The non-retriable error of a connection to an unreachable broker. The full diagnosis has been reported before. */
export function unreachableError({ brokers }: UnreachableBrokers, address: NodeAddress, cause?: unknown): ClientError {
  const reason = brokers.find((broker) => isSameAddress(broker, address))?.reason ?? NO_RESPONSE;
  const text = `the advertised address ${hostPortText(address)} cannot be reached from here (${reason}); see --connect-to`;
  return withReason(asNonRetriable(disconnectError(safeLine(text), cause)), 'advertised-unreachable');
}
