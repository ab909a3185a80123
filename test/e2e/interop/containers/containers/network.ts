/**
 * Machines for the tests of `--containers`. Each is a set of Linux namespaces that lives as long as one process, which ends with
 * its stdin. So the network of the real machine is never changed, not even by a test that is killed.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BackgroundProcess,
  type ProcessResult,
  type RunOptions,
  repository,
  run,
} from '../../../../support/processes.ts';

export const NETWORK_PROGRAMS = ['unshare', 'nsenter', 'mount', 'ip', 'nft', 'kcat', 'curl'];
export const OTTLA = [process.execPath, join(repository, 'bin/ottla')];
/** The address of Docker's default bridge, for which `host-gateway` stands. */
export const GATEWAY = '172.17.0.1';
/** The host's address in the office network. */
export const OFFICE_ADDRESS = '192.0.2.1';
/** The address of the host in Docker Desktop's own network. */
const DESKTOP_GATEWAY = '192.168.65.254';

const HOLD = ['sh', '-c', 'echo ready; exec cat'];

export class Machine {
  readonly #holder: BackgroundProcess;
  readonly #directory: string;
  readonly #others: Machine[] = [];

  private constructor(holder: BackgroundProcess, directory: string) {
    this.#holder = holder;
    this.#directory = directory;
  }

  /** A machine with only a loopback address. `directory` takes its files. */
  static async create(directory: string): Promise<Machine> {
    return Machine.#ready(
      new BackgroundProcess('unshare', ['--map-root-user', '--net', '--mount', ...HOLD]),
      directory,
    );
  }

  static async #ready(holder: BackgroundProcess, directory: string): Promise<Machine> {
    await holder.untilPrinted(/ready/);
    const machine = new Machine(holder, directory);
    await machine.shell('ip link set lo up');
    await machine.setHosts('127.0.0.1', []);
    return machine;
  }

  get #pid(): number {
    return this.#holder.child.pid ?? 0;
  }

  #enter(command: readonly string[]): string[] {
    const namespaces = ['--user', '--net', '--mount', '--preserve-credentials'];
    return ['--target', String(this.#pid), ...namespaces, `--wd=${this.#directory}`, '--', ...command];
  }

  /** The variables that keep ottla's files in the directory, and curl away from a proxy. */
  #options(options: RunOptions): RunOptions {
    return {
      ...options,
      env: { XDG_DATA_HOME: this.#directory, TMPDIR: this.#directory, no_proxy: '*', ...options.env },
    };
  }

  run(command: readonly string[], options: RunOptions = {}): Promise<ProcessResult> {
    return run('nsenter', this.#enter(command), this.#options({ timeoutMs: 120_000, ...options }));
  }

  start(command: readonly string[]): BackgroundProcess {
    return new BackgroundProcess('nsenter', this.#enter(command), this.#options({}));
  }

  /** Returns the output of a command. Throws when it fails. */
  async output(command: readonly string[], options: RunOptions = {}): Promise<string> {
    const { code, stdout, stderr } = await this.run(command, options);
    if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}: ${stdout} ${stderr}`);
    return stdout;
  }

  shell(script: string): Promise<string> {
    return this.output(['sh', '-ec', script]);
  }

  /** Writes the machine's /etc/hosts, as `extra_hosts` does. */
  async setHosts(address: string, names: readonly string[]): Promise<void> {
    const path = join(this.#directory, `hosts-${this.#pid}`);
    writeFileSync(path, `127.0.0.1 localhost\n${names.map((name) => `${address} ${name}\n`).join('')}`);
    await this.output(['mount', '--bind', path, '/etc/hosts']);
  }

  /** Adds another machine at the end of the cable `device`, with `gateway` as its router. */
  async #connect(device: string, address: string, gateway: string, hostAddress: string): Promise<Machine> {
    const other = await Machine.#ready(this.start(['unshare', '--net', '--mount', ...HOLD]), this.#directory);
    this.#others.push(other);
    await this.shell(`ip link add ${device} type veth peer name eth0 netns ${other.#pid}; ip link set ${device} up`);
    await other.shell(
      `ip address add ${address}/24 dev eth0; ip link set eth0 up; ip route add default via ${gateway}`,
    );
    await other.setHosts(hostAddress, ['host.docker.internal', 'host.containers.internal']);
    return other;
  }

  /** Adds a bridge without a carrier, as that of an engine with no running container. */
  async addBridge(name: string, range: string): Promise<void> {
    await this.shell(`ip link add ${name} type bridge; ip address add ${range} dev ${name}; ip link set ${name} up
      ip link add idle${range.split('.')[1]} master ${name} type veth`);
  }

  /** Adds a container of Docker for Linux. `prefix` has the first three numbers of the addresses on the bridge. */
  async addContainer(bridge: string, prefix: string, hostAddress = GATEWAY): Promise<Machine> {
    const device = `cable${this.#others.length}`;
    const container = await this.#connect(device, `${prefix}.2`, `${prefix}.1`, hostAddress);
    await this.shell(`ip link set ${device} master ${bridge}`);
    return container;
  }

  /** Adds a container as of Docker Desktop: its connections come from 127.0.0.1, to the same port of 127.0.0.1. */
  async addDesktopContainer(): Promise<Machine> {
    const container = await this.#connect('desktop', '192.168.65.3', DESKTOP_GATEWAY, DESKTOP_GATEWAY);
    await this.shell(`ip address add ${DESKTOP_GATEWAY}/24 dev desktop
      echo 1 > /proc/sys/net/ipv4/conf/desktop/route_localnet
      nft 'add table ip desktop
        add chain ip desktop arrival { type nat hook prerouting priority -100; }
        add chain ip desktop delivery { type nat hook input priority 100; }
        add rule ip desktop arrival iifname desktop dnat to 127.0.0.1
        add rule ip desktop delivery iifname desktop snat to 127.0.0.1'`);
    return container;
  }

  /** Adds a machine of another network. It routes all packets to this machine, also those for the bridges. */
  async addOutsider(device: string, prefix: string): Promise<Machine> {
    const outsider = await this.#connect(device, `${prefix}.2`, `${prefix}.1`, GATEWAY);
    await this.shell(`ip address add ${prefix}.1/24 dev ${device}`);
    return outsider;
  }

  async close(): Promise<void> {
    for (const other of this.#others) await other.close();
    await this.#holder.stop('SIGKILL');
  }
}
