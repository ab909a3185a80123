/**
 * The old clients, and the newer versions that the doctor recommends. Each program runs one step:
 * `create` creates a topic; `produce` writes $VALUE with the keys k0 to k2, compressed with $CODEC; `consume` reads three records in
 * a group with the topic's name, prints `OFFSET KEY VALUE` for each, and commits.
 */
import { delimiter, join } from 'node:path';
import { FAST_JVM } from '../../../../support/java.ts';
import { repository } from '../../../../support/processes.ts';

export type Step = 'create' | 'produce' | 'consume';

export interface Client {
  /** Library, version and setting, as in docs/reference/clients.md. */
  readonly library: string;
  readonly version: string;
  readonly setting?: string;
  readonly installedPath: string;
  readonly command: readonly [string, ...string[]];
  readonly env?: NodeJS.ProcessEnv;
  /** The default is all steps. */
  readonly steps?: readonly Step[];
  /** The steps that fail on Kafka 4, and a part of the advice for them. */
  readonly kafka4?: { readonly fails: readonly Step[]; readonly advice: string };
  /** The step in which the client finds no usable version in Kafka 4's ApiVersions, and so sends nothing to reject. */
  readonly givesUpIn?: Step;
  readonly codecs?: readonly string[];
  readonly isInCi?: boolean;
}

export const ALL_STEPS: readonly Step[] = ['create', 'produce', 'consume'];
const NO_ADMIN: readonly Step[] = ['produce', 'consume'];

const installed = (path: string): string => join(repository, 'node_modules/.cache/ottla-old-clients', path);
const source = (name: string): string => join(repository, 'test/e2e/interop/clients/old-clients', name);

function node(library: string, version: string): Client {
  const installedPath = installed('node_modules');
  const command = [process.execPath, source('app.cjs'), library] as const;
  return { library, version, installedPath, command, env: { PACKAGES: installedPath } };
}

function python(library: string, version: string, env = {}): Client {
  const installedPath = installed(`${library}-${version}`);
  const command = [installed('python/bin/python'), source('app.py'), library] as const;
  return { library, version, installedPath, command, env: { PYTHONPATH: installedPath, ...env } };
}

function go(library: string, version: string, ...args: string[]): Client {
  const installedPath = installed(`${library.split('/')[1]}-${version}`);
  return { library, version, installedPath, command: [installedPath, ...args] };
}

function java(version: string): Client {
  const installedPath = installed(`java/kafka-clients-${version}.jar`);
  const classPath = [installedPath, installed('java'), installed('java/slf4j-api-1.7.36.jar')].join(delimiter);
  const command = ['java', ...FAST_JVM, '-cp', classPath, 'OldClient'] as const;
  return { library: 'Java kafka-clients', version, installedPath, command };
}

function pinnedKafkaPython(version: string, pin: string): Client {
  const setting = `\`api_version=(${pin.replaceAll('.', ',')})\``;
  return { ...python('kafka-python', version, { BROKER_VERSION: pin }), setting, steps: NO_ADMIN };
}

function pinnedSarama(client: Client, pin: string): Client {
  return { ...client, setting: `\`Version\` ${pin}`, env: { BROKER_VERSION: pin } };
}

/** For a client that reads and writes message format 0 or 1. */
function oldFormat(advice: string, steps = NO_ADMIN): Partial<Client> {
  return { steps, kafka4: { fails: steps, advice }, codecs: ['gzip'] };
}

const SHOPIFY = go('Shopify/sarama', '1.38.1');
const IBM = go('IBM/sarama', '1.45.2');
const NO_COMMIT = { fails: ['consume'], advice: 'Consumer.Offsets.Retention' } as const;
const ALL_CODECS = ['gzip', 'snappy', 'lz4'];

export const CLIENTS: readonly Client[] = [
  { ...node('kafka-node', '5.0.0'), ...oldFormat('No release of kafka-node', ALL_STEPS), isInCi: true },
  node('kafkajs', '1.12.0'),
  python('kafka-python', '1.4.7'),
  python('kafka-python', '2.0.2'),
  python('kafka-python', '3.0.12'),
  pinnedKafkaPython('2.0.2', '0.11.5'),
  { ...pinnedKafkaPython('2.0.2', '0.10.1'), ...oldFormat('api_version'), isInCi: true },
  { ...pinnedKafkaPython('3.0.12', '0.10.1'), ...oldFormat('api_version') },
  { ...pinnedKafkaPython('2.0.2', '0.9'), ...oldFormat('api_version') },
  python('kafka-python-ng', '2.2.3'),
  { ...python('pykafka', '2.8.0'), ...oldFormat('No release of pykafka') },
  { ...python('aiokafka', '0.7.2'), steps: NO_ADMIN },
  {
    ...python('confluent-kafka', '1.6.1'),
    steps: NO_ADMIN,
    kafka4: { fails: ['consume'], advice: 'librdkafka' },
    givesUpIn: 'consume',
  },
  {
    ...python('confluent-kafka', '1.6.1', { BROKER_VERSION: '0.9.0' }),
    ...oldFormat('api.version.request'),
    setting: '`api.version.request=false`',
    codecs: ALL_CODECS,
  },
  {
    ...go('segmentio/kafka-go', '0.4.47', 'Conn'),
    setting: '`Conn`',
    kafka4: { fails: ['create'], advice: 'Upgrade kafka-go' },
  },
  { ...go('segmentio/kafka-go', '0.4.47', 'Client'), setting: '`Client`' },
  go('segmentio/kafka-go', '0.4.51', 'Conn'),
  { ...SHOPIFY, kafka4: NO_COMMIT, isInCi: true },
  { ...pinnedSarama(SHOPIFY, '2.8.0'), kafka4: NO_COMMIT },
  { ...SHOPIFY, setting: '`Consumer.Offsets.Retention`', env: { RETENTION: '168h' } },
  IBM,
  { ...pinnedSarama(IBM, '0.10.2.0'), ...oldFormat('Config.Version', ALL_STEPS), codecs: ALL_CODECS },
  { ...java('0.10.2.2'), ...oldFormat('kafka-clients'), givesUpIn: 'consume' },
  java('0.11.0.3'),
  java('1.1.1'),
  java('2.0.1'),
];

export function nameOf({ library, version, setting }: Pick<Client, 'library' | 'version' | 'setting'>): string {
  return `${library} ${version}${setting ? ` with ${setting}` : ''}`;
}
