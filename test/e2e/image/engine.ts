/**
 * Starts the image as a container engine would, with chroot and namespaces. The engine's host is a network namespace of its own,
 * with a bridge. A mapped port is a rule of nftables there. All mounts are in namespaces that end with their processes.
 */
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BackgroundProcess, type ProcessResult, type RunOptions, run } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';
import { type Image, outputOf } from './build.ts';

const HOLD = ['sh', '-c', 'echo ready; exec cat'];
const SUBNET = '172.17.0';
const HOST_NETWORK = `
  ip link set lo up
  ip link add docker0 type bridge
  ip address add ${SUBNET}.1/24 dev docker0
  ip link set docker0 up
  echo 1 > /proc/sys/net/ipv4/conf/docker0/route_localnet
  nft 'add table ip engine
    add chain ip engine ports { type nat hook output priority -100; }
    add chain ip engine source { type nat hook postrouting priority 100; }
    add rule ip engine source oifname docker0 ip saddr 127.0.0.1 masquerade'`;

/** Mounts the root of the container in the directory $1, on the image $2. Single devices are mounted, and never the machine's /dev. */
const MOUNT_ROOT = `
  cd "$1"
  mount -t overlay overlay -o "lowerdir=$2,upperdir=$1/changes,workdir=$1/work" root
  mount -t tmpfs tmpfs root/dev
  for name in null zero urandom; do touch root/dev/$name; mount --bind /dev/$name root/dev/$name; done
  ln -s /proc/self/fd root/dev/fd
  touch root/etc/hosts
  mount --bind ../hosts root/etc/hosts`;

export interface ContainerOptions {
  /** The host name, under which other containers find it too. */
  readonly name?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly user?: string;
  /** The ports in the container, by the ports of the host. */
  readonly ports?: Readonly<Record<number, number>>;
  /** The directories of this machine, by their paths in the container. */
  readonly volumes?: Readonly<Record<string, string>>;
  /** Like `--read-only`. */
  readonly isReadOnly?: boolean;
}

/** Starts a process that only keeps its namespaces alive. */
async function holder(...command: string[]): Promise<BackgroundProcess> {
  const [program = '', ...args] = [...command, ...HOLD];
  const process = new BackgroundProcess(program, args);
  await process.untilPrinted(/ready/);
  return process;
}

export class Engine {
  readonly #image: Image;
  readonly #directory: string;
  readonly #host: BackgroundProcess;
  readonly #containers: Container[] = [];

  private constructor(image: Image, directory: string, host: BackgroundProcess) {
    this.#image = image;
    this.#directory = directory;
    this.#host = host;
  }

  static async start(image: Image, parent: string): Promise<Engine> {
    const directory = mkdtempSync(join(parent, 'engine-'));
    writeFileSync(join(directory, 'hosts'), '127.0.0.1 localhost\n');
    const engine = new Engine(image, directory, await holder('unshare', '--net'));
    await engine.#shell(HOST_NETWORK);
    return engine;
  }

  #onHost(command: readonly string[]): string[] {
    return ['--target', String(this.#host.child.pid), '--net', '--', ...command];
  }

  #shell(script: string): Promise<string> {
    return outputOf('nsenter', ...this.#onHost(['sh', '-ec', script]));
  }

  /** Runs a program of this machine on the engine's host, where the mapped ports are. */
  run(command: readonly string[], options: RunOptions = {}): Promise<ProcessResult> {
    return run('nsenter', this.#onHost(command), { ...options, env: { no_proxy: '*' } });
  }

  async create(options: ContainerOptions = {}): Promise<Container> {
    const number = this.#containers.length + 2;
    const { name = `container${number}`, ports = {}, volumes = {} } = options;
    const [address, directory] = [`${SUBNET}.${number}`, join(this.#directory, name)];
    for (const part of ['changes', 'work', 'root']) mkdirSync(join(directory, part), { recursive: true });
    appendFileSync(join(this.#directory, 'hosts'), `${address} ${name}\n`);
    const namespaces = await holder('unshare', '--net', '--mount', '--uts');
    const container = new Container(this.#image, { ...options, name }, address, join(directory, 'root'), namespaces);
    this.#containers.push(container);
    const rules = Object.entries(ports).map(
      ([outer, inner]) =>
        `nft add rule ip engine ports ip daddr 127.0.0.1 tcp dport ${outer} dnat to ${address}:${inner}`,
    );
    await this.#shell(`ip link add cable${number} master docker0 type veth peer name eth0 netns ${namespaces.child.pid}
      ip link set cable${number} up
      ${rules.join('\n')}`);
    const mounts = Object.entries(volumes).map(
      ([target, source]) => `mount --mkdir --bind '${source}' 'root${target}'`,
    );
    const script = `${MOUNT_ROOT}
      ${mounts.join('\n')}
      ${options.isReadOnly ? 'mount -o remount,bind,ro root' : ''}
      hostname ${name}
      ip link set lo up
      ip address add ${address}/24 dev eth0
      ip link set eth0 up`;
    await outputOf('nsenter', ...container.enter, 'sh', '-ec', script, 'sh', directory, this.#image.root);
    return container;
  }

  async close(): Promise<void> {
    for (const container of this.#containers) await container.remove();
    await this.#host.stop('SIGKILL');
  }
}

export class Container {
  readonly name: string;
  readonly address: string;
  /** The options of nsenter that lead into the container's network and mounts. */
  readonly enter: readonly string[];
  readonly #image: Image;
  readonly #options: ContainerOptions;
  readonly #root: string;
  readonly #namespaces: BackgroundProcess;
  #main: BackgroundProcess | undefined;

  constructor(
    image: Image,
    options: ContainerOptions & { name: string },
    address: string,
    root: string,
    namespaces: BackgroundProcess,
  ) {
    this.name = options.name;
    this.address = address;
    this.enter = ['--target', String(namespaces.child.pid), '--net', '--mount', '--uts', '--'];
    this.#image = image;
    this.#options = options;
    this.#root = root;
    this.#namespaces = namespaces;
  }

  /** Runs a command below the container's root, as its user and with only its variables. */
  #inRoot(command: readonly string[]): string[] {
    const { Env, User, WorkingDir } = this.#image.config;
    const { env = {}, user = User } = this.#options;
    const variables = [...Env, `HOSTNAME=${this.name}`, ...Object.entries(env).map((entry) => entry.join('='))];
    const chroot = ['chroot', `--userspec=${user}`, '--groups=', this.#root];
    return [...chroot, '/usr/bin/env', '-i', `--chdir=${WorkingDir}`, ...variables, ...command];
  }

  /** Starts the command as process 1. After a stop, this is a restart. The result has the log. */
  start(): BackgroundProcess {
    const { Entrypoint, Cmd } = this.#image.config;
    const { entrypoint, command = entrypoint === undefined ? Cmd : [] } = this.#options;
    const unshare = ['unshare', '--pid', '--fork', '--kill-child', `--mount-proc=${this.#root}/proc`, 'setsid'];
    const words = this.#inRoot([...(entrypoint ?? Entrypoint ?? []), ...command]);
    this.#main = new BackgroundProcess('nsenter', [...this.enter, ...unshare, ...words]);
    return this.#main;
  }

  /** The id that process 1 has on this machine; undefined when it does not run. */
  get pid(): number | undefined {
    if (this.#main === undefined || this.#main.exit !== undefined) return undefined;
    const { pid } = this.#main.child;
    return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) || undefined;
  }

  /** Like `docker exec`. */
  exec(command: readonly string[], options: RunOptions = {}): Promise<ProcessResult> {
    const enter = ['--target', String(this.pid), '--net', '--mount', '--uts', '--pid', '--'];
    return run('nsenter', [...enter, ...this.#inRoot(command)], options);
  }

  /** Like `docker cp`: the file belongs to root, and appears whole. */
  async copy(path: string, content: string | Buffer, mode = '755'): Promise<void> {
    const script = 'cat >"$0.part"; chmod "$1" "$0.part"; mv "$0.part" "$0"';
    const args = [...this.enter, 'sh', '-ec', script, join(this.#root, path), mode];
    const { code, stderr } = await run('nsenter', args, { input: content });
    if (code !== 0) throw new Error(stderr);
  }

  /** Like `docker diff`. */
  writtenFiles(): string[] {
    return readdirSync(join(this.#root, '../changes'), { recursive: true, encoding: 'utf8' });
  }

  /** Sends a signal to process 1 only, as an engine does, and waits for the container's end. Returns its exit code. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const { pid } = this;
    if (pid !== undefined) process.kill(pid, signal);
    return this.ended();
  }

  async ended(): Promise<number | null> {
    return (await until(`${this.name} ends`, () => this.#main?.exit, 60_000)).code;
  }

  async remove(): Promise<void> {
    if (this.pid !== undefined) await this.stop('SIGKILL');
    await this.#namespaces.stop('SIGKILL');
  }
}
