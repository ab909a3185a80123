/**
 * Part of the leniency `quick-failover`. On loopback, a closed connection followed by a refused one shows that a process
 * has ended, so its timeout counts as expired. A paused or partitioned node refuses nothing. After a false signal,
 * epochs fence the node as they do after a real timeout.
 */
import { causesOf } from '../../../common/base/errors.ts';
import { connectError } from '../../../common/network/addresses.ts';
import type { Connector } from '../../../common/network/connector.ts';
import type { Controller } from '../../metadata/controller/controller.ts';
import type { HostAndPort } from '../config/node-config.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { ConnectionInfo, PeerChannel } from '../listeners/connection-info.ts';

/** An exiting process closes its sockets one by one, so its listener may still accept a probe, and then reset it. */
const MAX_PROBES = 3;
const PROBE_TIMEOUT_MS = 500;

type Context = PickNodeContext<'nodeId' | 'clock' | 'config' | 'leniencies' | 'origins' | 'isLoopback'>;

function isConnectionRefused(error: unknown): boolean {
  return [connectError(error), ...causesOf(error)].some((cause) => Object(cause).code === 'ECONNREFUSED');
}

export class DeadNodeDetector {
  readonly #context: Context;
  readonly #connector: Connector;
  readonly #controller: () => Controller;
  readonly #detectsLeader: boolean;
  readonly #detectsBrokers: boolean;
  readonly #watched = new WeakSet<PeerChannel>();
  #hasLeaderDied = false;

  constructor(context: Context, connector: Connector, controller: () => Controller) {
    this.#context = context;
    this.#connector = connector;
    this.#controller = controller;
    // A cluster's launcher writes its own defaults to server.properties. They have no origin.
    const userSettings = context.origins?.() ?? context.config.staticProperties;
    const isEnabled = context.leniencies.has('quick-failover');
    this.#detectsLeader = isEnabled && !userSettings.has('controller.quorum.fetch.timeout.ms');
    this.#detectsBrokers = isEnabled && !userSettings.has('broker.session.timeout.ms');
  }

  /** Returns true when a failed fetch from the quorum leader, which has responded before, ends the fetch timeout. */
  onLeaderFetchFailed({ host }: HostAndPort, error: unknown): boolean {
    if (!this.#context.isLoopback(host) || !isConnectionRefused(error)) return false;
    this.#hasLeaderDied = true;
    return this.#detectsLeader;
  }

  /** The heartbeat connections have closed with the former leader, so its successor probes all brokers. */
  onLeaderChange(): void {
    const { image } = this.#controller();
    if (image === undefined || !this.#hasLeaderDied) return;
    this.#hasLeaderDied = false;
    for (const brokerId of image.brokers.keys()) this.#probeBroker(brokerId);
  }

  onHeartbeat(brokerId: number, { remoteAddress }: ConnectionInfo, channel: PeerChannel): void {
    if (this.#watched.has(channel)) return;
    this.#watched.add(channel);
    if (this.#context.isLoopback(remoteAddress)) channel.onClose(() => this.#probeBroker(brokerId));
  }

  #probeBroker(brokerId: number): void {
    const broker = this.#controller().image?.brokers.get(brokerId);
    if (broker === undefined || brokerId === this.#context.nodeId || !this.#detectsBrokers) return;
    // All must refuse, because an advertised address may be that of a proxy.
    const pending = new Set(broker.listeners.filter(({ host }) => this.#context.isLoopback(host)));
    for (const listener of pending) {
      this.#probe(listener, MAX_PROBES, () => {
        pending.delete(listener);
        if (pending.size === 0) this.#controller().endSession(brokerId, broker.epoch);
      });
    }
  }

  #probe(address: HostAndPort, attempts: number, onRefused: () => void): void {
    const stream = this.#connector(address.host, address.port);
    let isRefused = false;
    const onClose = (): void => {
      timer.cancel();
      if (isRefused) onRefused();
      else if (attempts > 1) this.#probe(address, attempts - 1, onRefused);
    };
    const timer = this.#context.clock.schedule(PROBE_TIMEOUT_MS, () => stream.off('close', onClose).destroy(), true);
    stream.on('error', (error) => {
      isRefused = isConnectionRefused(error);
    });
    stream.once('close', onClose).resume();
  }
}
