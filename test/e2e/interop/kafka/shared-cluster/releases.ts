/** Starts one broker of a release of Apache Kafka, and runs that release's tools. */
import { join } from 'node:path';
import { KafkaNode } from '../../../../support/kafka-node.ts';
import { apacheKafka, BackgroundProcess, freePort, repository } from '../../../../support/processes.ts';
import type { ToolResult } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';
import { AUTHORIZER, type Properties, writeProperties } from '../../clients/secured/harness.ts';

export type ToolName = 'topics' | 'consumer-groups' | 'configs' | 'acls' | 'console-consumer' | 'dump-log';

/** Takes a step that ends something. The steps run in reverse order. */
export type Defer = (step: () => unknown) => void;

export interface Release {
  readonly version: string;
  /** The script that runs Java with the jars of the release. */
  readonly script: string;
  readonly mainClasses: Readonly<Record<ToolName, string>>;
  /** Starts broker 1 with an authorizer, and with its data in `directory/data`. */
  start(directory: string, properties: Properties, defer: Defer): Promise<void>;
}

const KRAFT: Release = {
  version: '4.4',
  script: apacheKafka,
  mainClasses: {
    topics: 'org.apache.kafka.tools.TopicCommand',
    'consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
    configs: 'org.apache.kafka.tools.ConfigCommand',
    acls: 'org.apache.kafka.tools.AclCommand',
    'console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
    'dump-log': 'org.apache.kafka.tools.DumpLogSegments',
  },
  async start(directory, properties, defer) {
    const controller = `127.0.0.1:${await freePort()}`;
    const node = await KafkaNode.start({
      directory,
      clusterId: 'AAAAAAAAAAAAAAAAAAABAA',
      format: ['--standalone'],
      properties: {
        ...properties,
        'process.roles': 'broker,controller',
        'node.id': '1',
        listeners: `${properties['listeners']},CONTROLLER://${controller}`,
        'listener.security.protocol.map': `${properties['listener.security.protocol.map']},CONTROLLER:PLAINTEXT`,
        'controller.listener.names': 'CONTROLLER',
        'controller.quorum.bootstrap.servers': controller,
        'authorizer.class.name': AUTHORIZER,
      },
    });
    defer(() => node.stop('SIGKILL'));
  },
};

export const WITH_ZOOKEEPER: Release = {
  version: '2.8',
  script: join(repository, 'test/support/apache-kafka/kafka-2.8'),
  mainClasses: {
    topics: 'kafka.admin.TopicCommand',
    'consumer-groups': 'kafka.admin.ConsumerGroupCommand',
    configs: 'kafka.admin.ConfigCommand',
    acls: 'kafka.admin.AclCommand',
    'console-consumer': 'kafka.tools.ConsoleConsumer',
    'dump-log': 'kafka.tools.DumpLogSegments',
  },
  async start(directory, properties, defer) {
    const startServer = (mainClass: string, settings: Properties): BackgroundProcess => {
      const path = writeProperties(join(directory, `${mainClass}.properties`), settings);
      const server = new BackgroundProcess(this.script, ['run-class', mainClass, path]);
      defer(() => server.stop('SIGKILL'));
      return server;
    };
    const port = await freePort();
    const zookeeper = startServer('org.apache.zookeeper.server.ZooKeeperServerMain', {
      dataDir: join(directory, 'zookeeper'),
      clientPort: String(port),
      clientPortAddress: '127.0.0.1',
      maxSessionTimeout: '120000',
      'admin.enableServer': 'false',
      forceSync: 'no',
      preAllocSize: '1024',
    });
    const broker = startServer('kafka.Kafka', {
      ...properties,
      'broker.id': '1',
      'log.dirs': join(directory, 'data'),
      'zookeeper.connect': `127.0.0.1:${port}`,
      'zookeeper.session.timeout.ms': '120000',
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
    });
    const hasStarted = (): boolean => {
      for (const server of [zookeeper, broker]) assertRuns(server);
      return broker.stderr.includes('[KafkaServer id=1] started');
    };
    await until('Kafka has started', hasStarted, 180_000);
  },
};

export const RELEASES: readonly Release[] = [KRAFT, WITH_ZOOKEEPER];

function assertRuns({ exit, stderr }: BackgroundProcess): void {
  if (exit !== undefined) throw new Error(`Java ended with ${exit.code}: ${stderr.slice(-3000)}`);
}

/** Starts the JVM of a release's tools. The returned function runs one of them, or a main class. */
export function startTools(
  release: Release,
  defer: Defer,
): (tool: ToolName | `kafka.${string}`, args: string[]) => Promise<ToolResult> {
  const jvm = new BackgroundProcess(release.script, [
    'run-class',
    join(repository, 'test/support/apache-kafka/Tools.java'),
  ]);
  defer(() => jvm.stop('SIGKILL'));
  let runs = 0;
  return async (tool, args) => {
    const index = runs++;
    jvm.child.stdin.write(
      `${[tool in release.mainClasses ? release.mainClasses[tool as ToolName] : tool, ...args].join('\t')}\n`,
    );
    const resultLine = (): string | undefined => {
      assertRuns(jvm);
      return jvm.stdout.split('\n').slice(0, -1)[index];
    };
    const [code, stdout = '', stderr = ''] = (await until(`kafka-${tool} ends`, resultLine, 120_000)).split(' ');
    const decode = (text: string): string => Buffer.from(text, 'base64').toString();
    return { code: Number(code), stdout: decode(stdout), stderr: decode(stderr) };
  };
}
