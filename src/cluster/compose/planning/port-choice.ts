import { ClusterError } from '../../layout.ts';
import { claimPorts, isFree } from '../../spec/ports.ts';

/** Assigns ports of this machine to the services of a file; no port is assigned twice. */
export class PortChoice {
  readonly #held: ReadonlySet<number>;
  readonly #holderOf: (port: number) => string | undefined;
  readonly #given = new Set<number>();

  /**
   * Nodes of the file listen on the ports in `held`; they release them before the new nodes start. `holderOf` returns the name
   * of another user of a port, if known.
   */
  constructor(held: ReadonlySet<number>, holderOf: (port: number) => string | undefined) {
    this.#held = held;
    this.#holderOf = holderOf;
  }

  /** Assigns a port that the file publishes. Throws ClusterError when it is in use. */
  async claim(port: number, service: string): Promise<void> {
    const isTwice = this.#given.has(port);
    if (isTwice || !(await this.#isFree(port))) {
      const holder = isTwice ? 'another service of the file' : (this.#holderOf(port) ?? 'another program');
      throw new ClusterError(
        `service ${service} publishes port ${port}, which is in use by ${holder}; ` +
          'stop that one, or publish another port in the file',
      );
    }
    this.#given.add(port);
  }

  /** Assigns a port if it is free. */
  async take(port: number): Promise<boolean> {
    if (port === 0 || this.#given.has(port) || !(await this.#isFree(port))) return false;
    this.#given.add(port);
    return true;
  }

  /** Assigns the first free port of `preferred`, or any other free port. */
  async free(preferred: readonly (number | undefined)[]): Promise<number> {
    for (const port of preferred) if (port !== undefined && (await this.take(port))) return port;
    for (;;) {
      const [port = 0] = await claimPorts([0]);
      if (this.#given.has(port)) continue;
      this.#given.add(port);
      return port;
    }
  }

  async #isFree(port: number): Promise<boolean> {
    return this.#held.has(port) || isFree(port);
  }
}
