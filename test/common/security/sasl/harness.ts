import { join } from 'node:path';
import { type Clock, systemClock, type Timer } from '../../../../src/common/base/clock.ts';
import type { BrokerServerOptions } from '../../../../src/server/broker/broker-server.ts';
import { BrokerServer } from '../../../../src/server/broker/broker-server.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

/** The machine's clock, which a test can put forward. Timers of chosen lengths run only when the test says so. */
export class JumpingClock implements Clock {
  readonly #heldDelaysMs: readonly number[];
  readonly #held = new Map<() => void, number>();
  #offsetMs = 0;

  constructor(...heldDelaysMs: number[]) {
    this.#heldDelaysMs = heldDelaysMs;
  }

  nowMs = (): number => systemClock.nowMs() + this.#offsetMs;
  monotonicMs = (): number => systemClock.monotonicMs() + this.#offsetMs;

  schedule(delayMs: number, run: () => void, isBackground?: boolean): Timer {
    if (!this.#heldDelaysMs.includes(delayMs)) return systemClock.schedule(delayMs, run, isBackground);
    const key = (): void => run();
    this.#held.set(key, delayMs);
    return { cancel: () => this.#held.delete(key) };
  }

  jump(byMs: number): void {
    this.#offsetMs += byMs;
  }

  heldCount(delayMs: number): number {
    return [...this.#held.values()].filter((held) => held === delayMs).length;
  }

  release(delayMs: number): void {
    for (const [run, held] of [...this.#held]) if (held === delayMs && this.#held.delete(run)) run();
  }
}

/** Nodes in this process, with a common directory and a common log. */
export class Nodes {
  readonly directory = createTempDir();
  /** The lines of all levels. */
  readonly log: string[] = [];
  readonly #started: BrokerServer[] = [];

  /** Starts a node. By default it has the listeners PLAINTEXT, and LOGIN with SASL_PLAINTEXT. */
  async start(configs: Record<string, string | undefined>, options: Partial<BrokerServerOptions> = {}) {
    const all = {
      listeners: 'PLAINTEXT://localhost:0,LOGIN://localhost:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT',
      'log.dirs': join(this.directory, `node-${this.#started.length}`),
      'controlled.shutdown.enable': 'false',
      // A jump of the clock must not fence the broker.
      'broker.session.timeout.ms': '1000000000',
      ...configs,
    };
    const write = (level: string) => (line: string) => void this.log.push(`${level} ${line}`);
    const logger = { debug: write('DEBUG'), info: write('INFO'), warn: write('WARN'), error: write('ERROR') };
    const server = await BrokerServer.start({
      properties: new Map(Object.entries(all).filter((entry) => entry[1] !== undefined)),
      ...options,
      environment: { logger, ...options.environment },
      onOpened: (opened) => this.#started.push(opened),
    });
    const addressOf = (name: string): string => `localhost:${server.port(name)}`;
    return { server, open: addressOf('PLAINTEXT'), login: addressOf('LOGIN'), signed: addressOf('SIGNED') };
  }

  linesWith(pattern: RegExp): string[] {
    return this.log.filter((line) => pattern.test(line));
  }

  async close(): Promise<void> {
    for (const server of this.#started.splice(0).reverse()) await server.close();
    removeTempDir(this.directory);
  }
}
