import { ClusterError, PortError } from '../../cluster/layout.ts';
import { isPortFree, probePorts } from '../../cluster/spec/ports.ts';

/** Assigns ports of this machine to the services of a file; no port is assigned twice. */
export class PortAllocator {
  readonly #held: ReadonlySet<number>;
  readonly #assigned = new Set<number>();

  /** Nodes of the file listen on the ports in `held`; they release them before the new nodes start. */
  constructor(held: ReadonlySet<number>) {
    this.#held = held;
  }

  /** Assigns a port that the file publishes. Throws ClusterError when it is in use. */
  async claim(port: number, service: string): Promise<void> {
    const hint = 'publish another port in the file';
    const inUseBy = (holder: string): string =>
      `service ${service} publishes port ${port}, which is in use by ${holder}; stop that one, or ${hint}`;
    if (this.#assigned.has(port)) throw new ClusterError(inUseBy('another service of the file'));
    if (!(await this.#isFree(port))) throw new PortError(port, inUseBy('another program'), hint);
    this.#assigned.add(port);
  }

  /** Assigns a port if it is free. */
  async tryReserve(port: number): Promise<boolean> {
    if (port === 0 || this.#assigned.has(port) || !(await this.#isFree(port))) return false;
    this.#assigned.add(port);
    return true;
  }

  /** Assigns the first free port of `preferred`, or any other free port. */
  async allocate(preferred: readonly (number | undefined)[]): Promise<number> {
    for (const port of preferred) if (port !== undefined && (await this.tryReserve(port))) return port;
    for (;;) {
      const [port = 0] = await probePorts([0]);
      if (this.#assigned.has(port)) continue;
      this.#assigned.add(port);
      return port;
    }
  }

  async #isFree(port: number): Promise<boolean> {
    return this.#held.has(port) || isPortFree(port);
  }
}
