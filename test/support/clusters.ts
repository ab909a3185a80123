import { ottla } from './built-ottla.ts';
import { createTempDir, freePort, removeTempDir } from './processes.ts';

/** The output of `ottla cluster start --output json`. */
export interface StartedCluster {
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly controllerBootstrapServers: string;
  readonly nodes: readonly {
    readonly id: number;
    readonly roles: readonly string[];
    readonly host: string;
    readonly port: number | null;
    readonly controllerPort: number | null;
    readonly pid: number;
    readonly dataDir: string;
    readonly rack: string | null;
  }[];
}

/** A node in `ottla cluster status --output json`. */
export interface NodeReport {
  readonly id: number;
  readonly state: string;
  readonly isFenced: boolean | null;
  readonly isActiveController: boolean;
  readonly partitionsLed: number;
  readonly partitionsOutOfSync: number;
}

/** A cluster of node processes in a temporary directory. Tests control it with the commands of `ottla cluster`. */
export class TestCluster {
  readonly directory: string;
  readonly started: StartedCluster;

  private constructor(directory: string, started: StartedCluster) {
    this.directory = directory;
    this.started = started;
  }

  static async start(args: readonly string[] = []): Promise<TestCluster> {
    const directory = createTempDir();
    const port = args.includes('--port') ? [] : ['--port', `${await freePort()}`];
    const all = ['cluster', 'start', '--detach', '--output', 'json', '--data-dir', directory, ...port, ...args];
    const { stdout, stderr, code } = await ottla('ottla', all, { timeoutMs: 90_000 });
    if (code !== 0) throw new Error(`ottla cluster start ended with ${code}: ${stderr}`);
    return new TestCluster(directory, JSON.parse(stdout) as StartedCluster);
  }

  get bootstrap(): string {
    return this.started.bootstrapServers;
  }

  /** Runs a command of `ottla cluster` and returns its output. Throws an Error when it fails. */
  async runSubcommand(name: string, ...args: string[]): Promise<string> {
    const all = ['cluster', name, ...args, '--data-dir', this.directory, '--output', 'json'];
    const { stdout, stderr, code } = await ottla('ottla', all, { timeoutMs: 90_000 });
    if (code !== 0) throw new Error(`ottla cluster ${name} ${args.join(' ')} ended with ${code}: ${stderr}`);
    return stdout;
  }

  async status(): Promise<{
    nodes: NodeReport[];
    activeController: number;
    underReplicated: number;
    withoutLeader: number;
    /** null when the response is from a broker that knows an active controller. */
    problem: string | null;
    /** The running brokers that did not respond, or that do not know the active controller. */
    unaware: number[];
  }> {
    return JSON.parse(await this.runSubcommand('status'));
  }

  /** The leader of a partition, from Metadata by `kafka-topics --describe`. */
  async leaderOf(topic: string, partition: number): Promise<number> {
    const { stdout } = await ottla('kafka-topics', [
      '--bootstrap-server',
      this.bootstrap,
      '--describe',
      '--topic',
      topic,
    ]);
    const line = stdout.split('\n').find((text) => text.includes(`Partition: ${partition}\t`));
    return Number(/Leader: (\d+)/.exec(line ?? '')?.[1] ?? -1);
  }

  async purge(): Promise<void> {
    await this.runSubcommand('purge', '--yes').catch(() => {});
    removeTempDir(this.directory);
  }
}

/** The values of a partition, from its start to the end that it has at the call. */
export async function valuesOf(bootstrap: string, topic: string, partition: string): Promise<string[]> {
  const args = [
    'consume',
    topic,
    '--partition',
    partition,
    '--exit',
    '--output',
    'json',
    '--bootstrap-server',
    bootstrap,
  ];
  const { stdout, stderr, code } = await ottla('ottla', args);
  if (code !== 0) throw new Error(`ottla consume ended with ${code}: ${stderr}`);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => (JSON.parse(line) as { value: string }).value);
}
