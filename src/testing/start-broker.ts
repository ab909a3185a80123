import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, type Timer } from '../common/base/clock.ts';
import { messageOf } from '../common/base/errors.ts';
import { hostAndPort } from '../common/base/hosts.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import { type Logger, silentLogger } from '../common/base/logger.ts';
import { makeKeptDirectory } from '../common/base/system/files/temporary-directory.ts';
import { warnOfMissingNatives } from '../common/base/system/native-packages.ts';
import { workingDirectory } from '../common/base/system/processes/working-directory.ts';
import { applicableDefaults, lenienciesOf } from '../common/configs/leniencies.ts';
import { dataDirsOf } from '../common/configs/log-dirs.ts';
import { clientProperties, UNSECURED_LISTENER } from '../common/security/setup/client-settings.ts';
import type { ContainerAddresses } from '../local/cluster/container-addresses.ts';
import { commandName } from '../local/cluster/processes/command-name.ts';
import { extraHostsOf, nodeOptionsOf } from '../node/options/node-options.ts';
import type { CommonOptions, StartOptions } from '../node/options/table.ts';
import { type NodeOptions, type StartedNode, startNode } from '../node/start-node.ts';
import { checkOptions } from '../services/test-api/options.ts';
import { BROKER_HANDLE, localOperations } from '../services/test-api/remote.ts';
import { TestApiSession } from '../services/test-api/session.ts';
import type { BrokerHandle } from '../services/test-api/test-cluster.ts';
import { createAclRules } from './acl-rules.ts';
import { type SeedOptions, writeInitialData } from './initial-data.ts';
import { type FaultOptions, readOptions, warnProcess } from './options.ts';
import type { SecurityOptions } from './security-options.ts';
import { type SuiteHelpers, suiteHelpers } from './suite-helpers.ts';
import type { TopicDefinition } from './topics.ts';

/** Options of {@link startBroker}. All of them have a default. */
export interface StartBrokerOptions extends CommonOptions, SecurityOptions, SeedOptions {
  /** The port to listen on; the default 0 takes a free one. */
  readonly port?: number;
  /**
   * The host to listen on. The default `localhost` means both loopback addresses; `0.0.0.0` means every address. With `0.0.0.0`
   * the broker advertises to each client the address that this client used, unless `advertised.listeners` is configured.
   */
  readonly host?: string;
  /**
   * The directory of the broker's data, in Apache Kafka's format; a new directory is created and formatted. The default is a
   * temporary directory that is removed when the broker is closed or the process ends.
   */
  readonly dataDir?: string;
  /**
   * True to delete the broker's data when the broker is closed. The default is true without a `dataDir`, unless
   * `log.dirs` names a directory that already has data. ottla never deletes other files in the directory, or existing
   * data after a failed start.
   */
  readonly ephemeral?: boolean;
  /** The cluster id for a new directory; an existing directory must have the same id. The default is a random id. */
  readonly clusterId?: string;
  /**
   * Broker properties by Kafka's names, e.g. `{ 'num.partitions': 3, 'auto.create.topics.enable': false }`. The properties
   * `listeners` and `log.dirs` override port, host and dataDir.
   */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** Topics, with their first records, to create before the broker is ready; existing topics are not changed. */
  readonly topics?: readonly (TopicDefinition | string)[];
  /** True to serve the web UI, the metrics and a schema registry at {@link Broker.url}. The default is false. */
  readonly page?: boolean;
  /** True for a schema registry at {@link Broker.url}; the same as `page`. */
  readonly schemaRegistry?: boolean;
  /** The receiver of the broker's log messages. By default there is none. */
  readonly logger?: Logger;
  /**
   * True to use the broker as a server: it keeps the process running until you close it. The default, false, suits
   * tests: the process can exit while the broker is open, and a fetch (version 11 or later) waits at most 200 ms, so
   * that consumers stop quickly. If you omit this option in a script that sets a fixed port, the broker keeps the
   * script running until you call a method such as `produce`.
   */
  readonly keepAlive?: boolean;
  /**
   * Called when the broker cannot continue, e.g. because its disk failed. The broker no longer responds then, but must still be
   * closed. The default is a process warning (`process.emitWarning`), which Node.js prints.
   */
  readonly onFatal?: (error: unknown) => void;
}

/** A broker that is running in this process. */
export interface Broker extends SuiteHelpers {
  readonly nodeId: number;
  readonly clusterId: string;
  /** The `host:port` for clients on this machine. */
  readonly bootstrapServers: string;
  /** The host in bootstrapServers. */
  readonly host: string;
  /** The port that the broker listens on. */
  readonly port: number;
  /**
   * `http://host:port`, or `https://…` with `tls`: the web UI and the schema registry. Throws KafkaError unless `page` or
   * `schemaRegistry` was true.
   */
  readonly url: string;
  /** The addresses for clients in containers. Throws KafkaError unless the option `containers` was true. */
  readonly containers: ContainerAddresses;
  /** The absolute path of the data directory. */
  readonly dataDir: string;
  /**
   * Makes the next requests of an API fail with an error: `fail('Produce', 'NOT_LEADER_OR_FOLLOWER', { times: 2 })`.
   * The broker does not process these requests. `clear` removes the fault.
   */
  fail(api: string, errorName: string | number, options?: FaultOptions): void;
  /** Stops the broker cleanly. Resolves when all data is on disk and the directory is unlocked. Repeated calls are allowed. */
  close(): Promise<void>;
  /** Closes the broker at the end of a block: `await using broker = await startBroker()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The longest delay of a timer: almost 25 days. */
const MAX_TIMER_MS = 0x7fffffff;
/** A consumer finishes its fetch before it stops; in kafkajs this takes five seconds on an idle topic. */
const MAX_FETCH_WAIT_MS = 200;

/**
 * Starts a broker in this process. Resolves when clients can use it.
 *
 * Throws KafkaError with a readable message. Its `errorName` is INVALID_CONFIG for an
 * invalid value, or a directory that belongs to another node or cluster; KAFKA_STORAGE_ERROR for a directory that is in use,
 * not writable or on a full disk; NETWORK_EXCEPTION for a port that cannot be used.
 */
export function startBroker(options: StartBrokerOptions = {}): Promise<Broker> {
  return keepProcessAlive(start(options));
}

async function start(input: StartBrokerOptions): Promise<Broker> {
  const options = await readOptions('startBroker', input);
  if (process.env['OTTLA_USE'])
    return (await (
      await import('./external-cluster.ts')
    ).useExternalCluster('broker', options, input.topics ?? [])) as Broker;
  if (options.logger !== undefined) warnOfMissingNatives(options.logger);
  const properties = brokerProperties(options);
  const startedMs = systemClock.nowMs();
  const node = await startNode(nodeOptions(options, properties));
  try {
    const keepAlive = new KeepAlive();
    const containers = options.containers
      ? (await import('../node/containers.ts')).containerAddressesOfNode(node)
      : undefined;
    const { broker, session } = embeddedBroker(node, keepAlive, containers);
    await createAclRules(broker, input.acls);
    await writeInitialData(session, input.topics ?? [], options.seed, startedMs);
    if (options.keepAlive === undefined && hasFixedPort(properties) && !isInTestRunner()) keepAlive.start();
    return broker;
  } catch (error) {
    await node.close();
    throw error;
  }
}

function nodeOptions(options: StartOptions, properties: ReadonlyMap<string, string>): NodeOptions {
  const { dataDir, config = {}, keepAlive = false, logger = silentLogger } = options;
  const hasHttp = options.page === true || options.schemaRegistry === true;
  const command = (): string => commandName(process.env, workingDirectory());
  const cliOnlyHttp =
    options.page === false
      ? undefined
      : { allowsRemote: false, isDiagnosticsOnly: true, allowedHosts: [], command: () => 'ottla' };
  const capsFetchWait = !keepAlive && lenienciesOf(options.likeKafka).has('short-fetch');
  const hasData = dataDirsOf(properties).some((directory) => existsSync(join(directory, 'meta.properties')));
  const isEphemeral = options.ephemeral ?? (dataDir === undefined && !hasData);
  const path = dataDir ?? (isEphemeral || properties.has('log.dirs') ? undefined : makeKeptDirectory());
  return nodeOptionsOf(options, {
    properties,
    dataDirectory: { path, isEphemeral },
    security: { hasExplicitListeners: 'listeners' in config, optionStyle: 'library' },
    http: hasHttp ? { allowsRemote: true, allowedHosts: extraHostsOf(options), command } : cliOnlyHttp,
    isForTests: !keepAlive,
    isInBackground: !keepAlive,
    environment: { logger, ...(capsFetchWait && { maxFetchWaitMs: MAX_FETCH_WAIT_MS }) },
    onFatal: options.onFatal ?? ((error) => warnProcess(`the broker has failed: ${messageOf(error)}`)),
  });
}

/** True when other programs can know the port of a listener. */
function hasFixedPort(properties: ReadonlyMap<string, string>): boolean {
  const [first = ''] = (properties.get('listeners') ?? '').split(',');
  return !/:0\s*$/.test(first);
}

/**
 * Recognizes Jest and Mocha by their globals. Their environment variables would also be inherited by scripts that a
 * test spawns.
 */
function isInTestRunner(): boolean {
  return ['describe', 'it'].every((name) => typeof Reflect.get(globalThis, name) === 'function');
}

/** Keeps the process alive until the promise settles. The timers and sockets of a background broker do not. */
async function keepProcessAlive<T>(promise: Promise<T>): Promise<T> {
  const timer = systemClock.schedule(MAX_TIMER_MS, () => {});
  try {
    return await promise;
  } finally {
    timer.cancel();
  }
}

/** Keeps the process running until the broker is closed, or a test API call shows that the process is a test. */
class KeepAlive {
  #timer: Timer | undefined;

  start(): void {
    this.#timer = systemClock.schedule(MAX_TIMER_MS, () => this.start());
  }

  end(): void {
    this.#timer?.cancel();
  }
}

function embeddedBroker(
  started: StartedNode,
  keepAlive: KeepAlive,
  addresses: ContainerAddresses | undefined,
): { broker: Broker; session: TestApiSession } {
  const { bootstrapServers, node, clusterId, port } = started.broker;
  const { access = UNSECURED_LISTENER } = started;
  const findings = () => keepProcessAlive(started.findings());
  const handle: BrokerHandle = { id: node.nodeId, operations: localOperations(started.operations), findings };
  const properties = Object.entries({ 'bootstrap.servers': bootstrapServers, ...clientProperties(access, 'PLAIN') });
  const session = new TestApiSession({
    kind: 'broker',
    connectionInfo: () => ({ bootstrapServers, access }),
    directory: () => node.logDirs[0] ?? '',
    // Using the test API releases the process: a test run must exit even if it never closes its broker.
    clientProperties() {
      keepAlive.end();
      return properties;
    },
    brokers() {
      keepAlive.end();
      return [handle];
    },
  });
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => {
    keepAlive.end();
    session.end();
    closing ??= keepProcessAlive(started.close());
    return closing;
  };
  const helpers = suiteHelpers(session);
  const broker: Omit<Broker, 'url' | 'containers'> = {
    ...helpers,
    nodeId: node.nodeId,
    clusterId,
    bootstrapServers,
    host: bootstrapServers.slice(0, bootstrapServers.lastIndexOf(':')),
    port: port(),
    dataDir: node.logDirs[0] ?? '',
    fail(api, errorName, options = {}) {
      keepAlive.end();
      checkOptions('fail', options, ['times']);
      const { times = 1 } = options;
      started.operations.failRequests({ api, errorName, times });
    },
    close,
    [Symbol.asyncDispose]: close,
  };
  const url = (): string => {
    if (started.http !== undefined) return `${access.tls ? 'https' : 'http'}://${bootstrapServers}`;
    throw new KafkaError('INVALID_REQUEST', 'url needs startBroker({ schemaRegistry: true }) or { page: true }');
  };
  const containers = (): ContainerAddresses => {
    if (addresses !== undefined) return addresses;
    throw new KafkaError('INVALID_REQUEST', 'containers needs startBroker({ containers: true })');
  };
  // These are not enumerable, so that printing or copying a broker does not touch them.
  const hidden = { url: { get: url }, containers: { get: containers }, [BROKER_HANDLE]: { value: handle } };
  return { broker: Object.defineProperties(broker, hidden) as Broker, session };
}

function brokerProperties(options: StartOptions): Map<string, string> {
  const { host = 'localhost', port = 0, config = {} } = options;
  const properties = new Map([['listeners', `PLAINTEXT://${hostAndPort(host, port)}`]]);
  // The first group or transaction waits until these partitions exist, so a temporary broker has only one. A permanent directory needs
  // the full number, because the partition of a group's offsets depends on it.
  if (options.dataDir === undefined) {
    for (const prefix of ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'])
      properties.set(`${prefix}.num.partitions`, '1');
  }
  return new Map([...applicableDefaults(lenienciesOf(options.likeKafka), properties), ...Object.entries(config)]);
}
