import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { apacheKafka, BackgroundProcess, freePort, run } from './processes.ts';
import { until } from './wait.ts';

/** The options of a node of Apache Kafka. */
export interface KafkaNodeOptions {
  /** The directory for the node's files; no other node may use it. */
  readonly directory: string;
  readonly clusterId: string;
  readonly properties: Readonly<Record<string, string>>;
  /** Further arguments of `kafka-storage format`. */
  readonly format?: readonly string[];
}

const HEAP = { HEAP: '-Xmx384m' };

/** A node of the released Apache Kafka with any properties. It can join any cluster. */
export class KafkaNode {
  readonly propertiesPath: string;
  readonly #process: BackgroundProcess;

  private constructor(propertiesPath: string, process: BackgroundProcess) {
    this.propertiesPath = propertiesPath;
    this.#process = process;
  }

  /** Formats the storage, starts Kafka on it, and waits until Kafka logs that it has started. */
  static async start(options: KafkaNodeOptions): Promise<KafkaNode> {
    const { directory, clusterId, properties, format = [] } = options;
    const dataDir = join(directory, 'data');
    mkdirSync(dataDir, { recursive: true });
    const lines = Object.entries({ ...properties, 'log.dirs': dataDir }).map(([name, value]) => `${name}=${value}`);
    const propertiesPath = join(directory, 'node.properties');
    writeFileSync(propertiesPath, `${lines.join('\n')}\n`);
    const formatted = await run(
      apacheKafka,
      ['kafka-storage', 'format', '-t', clusterId, '-c', propertiesPath, ...format],
      { env: HEAP },
    );
    if (formatted.code !== 0) throw new Error(`kafka-storage format ended with ${formatted.code}: ${formatted.stderr}`);
    // These lines override the defaults of the script, including the port.
    const kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(await freePort()), ...lines], {
      env: HEAP,
    });
    const node = new KafkaNode(propertiesPath, kafka);
    await until(
      'Kafka has started',
      () => {
        if (kafka.exit !== undefined) throw new Error(`Kafka ended with ${kafka.exit.code}: ${node.log.slice(-2000)}`);
        return node.log.includes('Kafka Server started');
      },
      120_000,
    );
    return node;
  }

  /** The complete log of the node. */
  get log(): string {
    return `${this.#process.stdout}${this.#process.stderr}`;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.#process.stop(signal, 60_000);
  }
}
