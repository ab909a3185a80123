/**
 * Tracks which addresses the clients of one command can reach. It distinguishes a cluster whose advertised addresses
 * are unreachable, as behind `kubectl port-forward`, from one with a dead broker: the bootstrap address responds, and
 * no advertised address accepts a connection.
 */

import { connect } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import { safeLine } from '../../base/text/escape.ts';
import { within } from '../../base/waiting/deadline.ts';
import { connectError } from '../../network/addresses.ts';
import { type ClientError, disconnectError, finalError, withReason } from '../../network/errors.ts';
import { hostPortText, type Tunnel, tunnelTo } from '../../network/tunnels.ts';
import type { NodeAddress } from '../environment.ts';
import { resolveHost } from './bootstrap.ts';
import { isSamePlace } from './link.ts';

/**
 * Unresponsive addresses are reported after this time, plus a multiple of the slowest successful DNS lookup or connect.
 */
const QUIET_MS = 2000;
const SETUP_TIMES_FOR_SILENCE = 3;
/** The same as Java's DNS cache. */
const LOOKUP_KEPT_MS = 30_000;
/** A command that has done its work waits this long for the lookup of a name that it did not need. */
const LAST_LOOKUP_MS = 500;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/i;
const MAX_SHOWN = 6;
export const REFUSED = 'connection refused';
export const UNKNOWN_HOST = 'unknown host';
const SILENT = 'no answer';
const FAILURES: Readonly<Record<string, string>> = {
  ECONNREFUSED: REFUSED,
  ENOTFOUND: UNKNOWN_HOST,
  EAI_AGAIN: UNKNOWN_HOST,
  EHOSTUNREACH: 'no route',
  ENETUNREACH: 'no route',
};

/** An advertised address that does not accept connections. */
interface Unreached extends NodeAddress {
  /** Such as `connection refused`. */
  readonly why: string;
}

export interface CutOff {
  readonly brokers: readonly Unreached[];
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

/** The cluster as one client sees it. */
export interface ClusterView extends ClusterAddresses {
  readonly setupTimeoutMs: number;
  /** Aborts when the client closes. */
  readonly signal: AbortSignal;
  /** Asks a bootstrap address for the advertised addresses again. */
  askAgain(bootstrap: NodeAddress): Promise<readonly NodeAddress[] | undefined>;
}

export class AddressWatch {
  /**
   * Set to fail a command at once when every bootstrap address refuses the connection, and none has ever accepted one.
   */
  endsOnRefusal = false;
  /** The last diagnosis, until one of its addresses accepts a connection. */
  cutOff: CutOff | undefined;
  readonly #clock: Clock;
  readonly #onCutOff: (cutOff: CutOff) => void;
  readonly #resolveHost: typeof resolveHost;
  readonly #accepted = new Set<string>();
  readonly #lookups = new Map<string, { readonly untilMs: number; readonly addresses: Promise<string[]> }>();
  /** The bootstrap address that responded last. */
  #entry: NodeAddress | undefined;
  /** The last list of brokers from a bootstrap address. */
  #advertised: ClusterAddresses | undefined;
  #slowestSetupMs = 0;
  #examining: Promise<void> | undefined;

  constructor(clock: Clock, onCutOff: (cutOff: CutOff) => void, resolve = resolveHost) {
    this.#resolveHost = resolve;
    this.#onCutOff = onCutOff;
    this.#clock = clock;
  }

  get quietMs(): number {
    return QUIET_MS + SETUP_TIMES_FOR_SILENCE * this.#slowestSetupMs;
  }

  /** True when the address, or without one any address, has accepted a connection. */
  hasAccepted(address?: NodeAddress): boolean {
    return address === undefined ? this.#accepted.size > 0 : this.#accepted.has(hostPortText(address));
  }

  isCutOff(address: NodeAddress): boolean {
    return this.cutOff?.brokers.some((broker) => isSamePlace(broker, address)) === true;
  }

  /** Does the same as {@link resolveHost}, once for all connections, because a VPN can make each lookup take seconds. */
  resolve(host: string): Promise<string[]> {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#lookups.get(host);
    if (known !== undefined && nowMs < known.untilMs) return known.addresses;
    const addresses = this.#resolveHost(host);
    this.#lookups.set(host, { untilMs: nowMs + LOOKUP_KEPT_MS, addresses });
    addresses.then(
      () => this.#tookSince(nowMs),
      () => this.forgetLookup(host),
    );
    return addresses;
  }

  forgetLookup(host: string): void {
    this.#lookups.delete(host);
  }

  #tookSince(startedMs: number): void {
    this.#slowestSetupMs = Math.max(this.#slowestSetupMs, this.#clock.monotonicMs() - startedMs);
  }

  onAccepted(address: NodeAddress, startedMs: number): void {
    if (!this.hasAccepted(address)) this.#tookSince(startedMs);
    this.#accepted.add(hostPortText(address));
    if (this.isCutOff(address)) this.cutOff = undefined;
  }

  onBootstrapServed(address: NodeAddress): void {
    this.#entry = address;
  }

  onAdvertised(addresses: ClusterAddresses): void {
    this.#advertised = addresses;
  }

  /**
   * Probes the advertised addresses after a command that connected to none of them, because the bootstrap connection
   * served it. When neither they nor the bootstrap address are local, a connection would cost a round trip, so only DNS
   * is checked. Never rejects.
   */
  async examineUnused(): Promise<void> {
    const [entry, cluster] = [this.#entry, this.#advertised];
    if (entry === undefined || cluster === undefined || this.cutOff !== undefined) return;
    const { brokers, bootstrap, tunnels } = cluster;
    const dialed = (address: NodeAddress): NodeAddress => tunnelTo(tunnels, address) ?? address;
    const named = bootstrap.map((address) => placeOf(dialed(address)));
    if (brokers.length === 0 || brokers.some((one) => this.hasAccepted(one) || named.includes(placeOf(dialed(one)))))
      return;
    const lookups = Promise.any(brokers.map((broker) => this.resolve(dialed(broker).host)));
    const isKnown = await within(
      this.#clock,
      LAST_LOOKUP_MS,
      lookups.then(Boolean, () => false),
    );
    const isLocal = [entry, ...brokers].some((address) => LOOPBACK.test(dialed(address).host));
    if (isKnown === undefined || (isKnown && !isLocal)) return;
    const done = new AbortController();
    const { signal } = done;
    // The clients are closed, so only a connection can show that the cluster is still there.
    const askAgain = async () => ((await this.#probe(dialed(entry), signal)) === undefined ? brokers : undefined);
    const view = { ...cluster, setupTimeoutMs: this.quietMs, signal, askAgain };
    await within(this.#clock, 2 * this.quietMs, this.#examine(entry, brokers, view));
    done.abort();
  }

  /**
   * Probes the brokers that are reached like this one: through tunnels, or directly. Sets {@link unreachable}, and
   * never rejects.
   */
  examine(broker: NodeAddress, view: ClusterView): Promise<void> {
    const hasTunnel = (address: NodeAddress): boolean => tunnelTo(view.tunnels, address) !== undefined;
    const alike = view.brokers.filter((other) => hasTunnel(other) === hasTunnel(broker));
    const named = view.bootstrap.map(hostPortText);
    const isRight = (other: NodeAddress): boolean => this.hasAccepted(other) || named.includes(hostPortText(other));
    if (this.#entry === undefined || alike.length === 0 || alike.some(isRight) || this.cutOff?.isFinal === true)
      return Promise.resolve();
    this.#examining ??= this.#examine(this.#entry, alike, view).finally(() => {
      this.#examining = undefined;
    });
    return this.#examining;
  }

  async #examine(entry: NodeAddress, brokers: readonly NodeAddress[], view: ClusterView): Promise<void> {
    const startedMs = this.#clock.monotonicMs();
    const dialed = (broker: NodeAddress): NodeAddress => tunnelTo(view.tunnels, broker) ?? broker;
    const done = new AbortController();
    const whys = new Map<NodeAddress, string>();
    const probes = brokers.map(async (broker) => {
      const why = await this.#probe(dialed(broker), done.signal);
      if (why === undefined) this.onAccepted(broker, startedMs);
      else throw whys.set(broker, why);
    });
    const settled = new Promise<true>((resolve) => {
      const end = (): void => resolve(true);
      view.signal.addEventListener('abort', end, { once: true, signal: done.signal });
      Promise.any(probes).then(end, end);
    });
    const report = async (isOver: boolean): Promise<void> => {
      const isMoot = (): boolean => view.signal.aborted || brokers.some((broker) => this.hasAccepted(broker));
      // The whole cluster may have stopped or moved since its first response.
      const advertised = isMoot() ? undefined : await view.askAgain(entry).catch(() => undefined);
      const tried = view.brokers.map(hostPortText);
      if (!advertised?.length || isMoot() || !advertised.every((one) => tried.includes(hostPortText(one)))) return;
      const unreached = brokers.map((one) => ({ host: one.host, port: one.port, why: whys.get(one) ?? SILENT }));
      const isFinal = isOver && brokers.length === view.brokers.length;
      const cutOff = { brokers: unreached, isFinal, ...describe(entry, unreached, view) };
      this.cutOff = cutOff;
      this.#onCutOff(cutOff);
    };
    // An address does not count as unresponsive during its DNS lookup.
    const lookups = Promise.allSettled(brokers.map((broker) => this.resolve(dialed(broker).host)));
    await within(this.#clock, view.setupTimeoutMs, Promise.race([lookups, settled]), true);
    if ((await within(this.#clock, Math.min(this.quietMs, view.setupTimeoutMs), settled, true)) === undefined) {
      await report(false);
      const leftMs = startedMs + view.setupTimeoutMs - this.#clock.monotonicMs();
      await within(this.#clock, Math.max(0, leftMs), settled, true);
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
      return failureText(connectError(error)) ?? SILENT;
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
function placeOf({ host, port }: NodeAddress): string {
  return `${/^(?:127\.0\.0\.1|::1)$/.test(host) ? 'localhost' : host.toLowerCase()}:${port}`;
}

/** Describes an error with which the system has rejected a connection; undefined for any other, such as a timeout. */
export function failureText(error: unknown): string | undefined {
  const { code = '', cause } = Object(error) as NodeJS.ErrnoException;
  return FAILURES[code] ?? (cause === undefined ? undefined : failureText(cause));
}

function describe(entry: NodeAddress, unreached: readonly Unreached[], { tunnels, brokers }: ClusterView) {
  const shown = unreached.slice(0, MAX_SHOWN);
  const more = unreached.length > shown.length ? `, and ${unreached.length - shown.length} more` : '';
  const addresses = shown.map((broker) => {
    const local = tunnelTo(tunnels, broker);
    return `${hostPortText(broker)} (${broker.why}${local === undefined ? '' : ` at ${hostPortText(local)}`})`;
  });
  const these = unreached.length === 1 ? 'an address that cannot' : 'addresses that cannot';
  const text = `${hostPortText(entry)} answers, but the cluster advertises ${these} be reached from here: ${addresses.join(', ')}${more}`;
  // The only broker is the one behind the bootstrap address.
  const isAlone = brokers.length === 1;
  const options = shown.map((broker, i) => {
    const local = isAlone ? hostPortText(tunnelTo(tunnels, entry) ?? entry) : `localhost:PORT${i + 1}`;
    return `--connect-to ${hostPortText(broker)}=${local}`;
  });
  const hint = shown.some((broker) => tunnelTo(tunnels, broker) !== undefined)
    ? 'Start the tunnels, or correct the local addresses in --connect-to'
    : `Fix advertised.listeners, or for a tunnel (kubectl port-forward, ssh -L) ${isAlone ? '' : 'forward a port to each broker and '}add: ${options.join(' ')}`;
  return { text: safeLine(text), hint: safeLine(hint) };
}

/** The non-retriable error of a connection to an unreachable broker. The full diagnosis has been reported before. */
export function cutOffError({ brokers }: CutOff, address: NodeAddress, cause?: unknown): ClientError {
  const why = brokers.find((broker) => isSamePlace(broker, address))?.why ?? SILENT;
  const text = `the advertised address ${hostPortText(address)} cannot be reached from here (${why}); see --connect-to`;
  return withReason(finalError(disconnectError(safeLine(text), cause)), 'advertised-unreachable');
}
