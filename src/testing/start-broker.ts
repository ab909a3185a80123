import { type Clock, systemClock, type Timer } from '../base/clock.ts';
import { messageOf } from '../base/errors.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { type Logger, silentLogger } from '../base/logger.ts';
import { packageVersion } from '../base/package-version.ts';
import { FileInUseError } from '../base/system/files/file-lock.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../base/system/files/file-system.ts';
import { leftAlone, removeDataDir } from '../base/system/files/safe-removal.ts';
import { makeBrokerFolder } from '../base/system/files/temporary-folder.ts';
import { warnOfMissingNatives } from '../base/system/native-packages.ts';
import { BrokerServer } from '../broker/broker-server.ts';
import { type BrokerEnvironment, systemEnvironment } from '../broker/config/environment.ts';
import { tcpListenInBackground } from '../broker/listeners/tcp-server.ts';
import { commandName } from '../cluster/processes/command-name.ts';
import { PageDoor } from '../node/http/entry.ts';
import { prepareSecurity, protectionWarning } from '../node/security/prepare.ts';
import type { SecuredBroker } from '../node/security/secure-broker.ts';
import { NO_SECURITY } from '../security/setup/choice.ts';
import { type Access, OPEN_ACCESS } from '../security/setup/client-settings.ts';
import { createRules } from './acl-rules.ts';
import { type FaultOptions, Faults } from './faults.ts';
import { type ClearOptions, checkClear, reviewOptions, warnProcess } from './options.ts';
import { brokerRefusals } from './refusals.ts';
import { choiceOf, type SecurityOptions, wrongSecurity } from './security-options.ts';
import { type SuiteHelpers, suiteHelpers } from './suite-helpers.ts';
import { type TopicDefinition, topicDefinitions, writeFirstRecords } from './topics.ts';

/** Options of {@link startBroker}. All of them have a default. */
export interface StartBrokerOptions extends SecurityOptions {
  /** The port to listen on; the default 0 takes a free one. */
  readonly port?: number;
  /**
   * The host to listen on. The default `localhost` means both loopback addresses; `0.0.0.0` means every address. With `0.0.0.0`
   * the broker advertises to each client the address that this client used, unless `advertised.listeners` is configured.
   */
  readonly host?: string;
  /**
   * The folder of the broker's data, in Apache Kafka's format; a new folder is created and formatted. The default is a
   * temporary folder that is removed when the broker is closed or the process ends.
   */
  readonly dataDir?: string;
  /**
   * True to remove the data in `dataDir` when the broker is closed. The default is true without a dataDir, else false. Only the
   * broker's own files are removed; a folder that holds other files is kept.
   */
  readonly ephemeral?: boolean;
  /** The cluster id for a new folder; an existing folder must have the same id. The default is a random id. */
  readonly clusterId?: string;
  /**
   * Broker properties by Kafka's names, e.g. `{ 'num.partitions': 3, 'auto.create.topics.enable': false }`. The properties
   * `listeners` and `log.dirs` override port, host and dataDir.
   */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** Topics, with their first records, to create before the broker is ready; existing topics are not changed. */
  readonly topics?: readonly (TopicDefinition | string)[];
  /**
   * True to serve the page, metrics and a schema registry at {@link Broker.url}, the address of the broker for browsers and
   * serializers. The default is false.
   */
  readonly page?: boolean;
  /** True for a schema registry at {@link Broker.url}; the same as `page`. */
  readonly schemaRegistry?: boolean;
  /** The receiver of the broker's log messages. By default there is none. */
  readonly logger?: Logger;
  /**
   * True for a broker that works as a server: the process runs until the broker is closed, and a fetch waits for records as
   * long as the client asks. False for a test: its run ends even when it forgot to close the broker, and a fetch waits for
   * 200 ms at most, so that an idle consumer stops quickly. The default is false, with one exception: a broker on a fixed port
   * keeps a script running, unless the script uses the calls for tests, such as `produce` and `records`.
   */
  readonly keepAlive?: boolean;
  /**
   * Called when the broker cannot continue, e.g. because its disk failed. The broker no longer answers then, but must still be
   * closed. The default is a process warning (`process.emitWarning`), which Node.js prints.
   */
  readonly onFatal?: (error: unknown) => void;
}

const OPTION_NAMES: readonly (keyof StartBrokerOptions)[] = [
  'port',
  'host',
  'dataDir',
  'ephemeral',
  'clusterId',
  'config',
  'topics',
  'users',
  'noUsers',
  'tls',
  'acls',
  'page',
  'schemaRegistry',
  'logger',
  'keepAlive',
  'onFatal',
];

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
   * `http://host:port`, or `https://…` with `tls`: the page and the schema registry. Throws KafkaError unless `page` or `schemaRegistry` was true.
   */
  readonly url: string;
  /** The absolute path of the data folder. */
  readonly dataDir: string;
  /**
   * Answers the next requests of an API with an error, both by Kafka's names: `fail('Produce', 'NOT_LEADER_OR_FOLLOWER', {
   * times: 2 })`. These requests have no other effect. `clear` removes the fault.
   */
  fail(api: string, errorName: string, options?: FaultOptions): void;
  /** Stops the broker cleanly. Resolves when all data is on disk and the folder is unlocked. Repeated calls are allowed. */
  close(): Promise<void>;
  /** Closes the broker at the end of a block: `await using broker = await startBroker()`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The longest delay of a timer: almost 25 days. */
const VERY_LONG_MS = 0x7fffffff;
/** A consumer finishes its fetch before it stops; in kafkajs this takes five seconds on an idle topic. */
const MAX_FETCH_WAIT_MS = 200;

const backgroundClock: Clock = {
  ...systemClock,
  schedule: (delayMs, run) => systemClock.schedule(delayMs, run, true),
};

/**
 * Starts a broker in this process. Resolves when clients can use it.
 *
 * Throws KafkaError with a readable message. Its `errorName` is INVALID_CONFIG for an
 * invalid value, or a folder that belongs to another node or cluster; KAFKA_STORAGE_ERROR for a folder that is in use,
 * not writable or on a full disk; NETWORK_EXCEPTION for a port that cannot be used.
 */
export function startBroker(options: StartBrokerOptions = {}): Promise<Broker> {
  return keepingProcess(start(options));
}

async function start(options: StartBrokerOptions): Promise<Broker> {
  const wrong = reviewOptions('startBroker', options, OPTION_NAMES) ?? wrongType(options) ?? wrongSecurity(options);
  if (wrong !== undefined) throw new KafkaError('INVALID_CONFIG', wrong);
  const isTemporary = options.dataDir === undefined;
  const dataDir = options.dataDir ?? makeBrokerFolder();
  const isEphemeral = options.ephemeral ?? isTemporary;
  const logger = options.logger ?? silentLogger;
  if (options.logger !== undefined) warnOfMissingNatives(logger);
  const faults = new Faults();
  let server: BrokerServer | undefined;
  const hasPage = options.page === true || options.schemaRegistry === true;
  try {
    const properties = brokerProperties(options, dataDir);
    const secured = await securityOf(options, properties);
    const isAllRemoved = isEphemeral && properties.get('log.dirs') === dataDir && !properties.has('metadata.log.dir');
    server = await BrokerServer.start({
      properties,
      ...secured?.options,
      clusterId: options.clusterId,
      topics: topicDefinitions(options.topics),
      environment: {
        ...environmentOf(options, logger),
        fileSystem: isAllRemoved ? ephemeralFileSystem : nodeFileSystem,
      },
      handlers: faults.handlers,
      onFatal: options.onFatal ?? warnOfEnd,
    });
    const door = hasPage ? pageDoor(server, environmentOf(options, logger)) : undefined;
    const warning = protectionWarning(server, secured);
    if (warning !== undefined) server.logger.warn(warning);
    const access = secured?.accessOf(server) ?? OPEN_ACCESS;
    const broker = new EmbeddedBroker(server, { door, access }, dataDir, faults, isEphemeral ? logger : undefined);
    await createRules(broker, options.acls);
    await writeFirstRecords(broker, options.topics);
    if (options.keepAlive === undefined && hasFixedPort(properties) && !isInTestRunner()) broker.holdProcess();
    return broker;
  } catch (error) {
    await server?.close();
    if (isEphemeral) removeOwnData(dataDir, logger);
    throw error;
  }
}

/** True when other programs can know the port of a listener. */
function hasFixedPort(properties: ReadonlyMap<string, string>): boolean {
  const [first = ''] = (properties.get('listeners') ?? '').split(',');
  return !/:0\s*$/.test(first);
}

/** Recognizes jest and mocha by their globals. Their variables would also reach the scripts that a test starts. */
function isInTestRunner(): boolean {
  return ['describe', 'it'].every((name) => typeof Reflect.get(globalThis, name) === 'function');
}

function securityOf(
  options: StartBrokerOptions,
  properties: ReadonlyMap<string, string>,
): Promise<SecuredBroker | undefined> {
  const { noUsers = false, tls, acls, config = {} } = options;
  const waiver = {
    noUsers,
    noTls: tls === false,
    noAcls: acls === false,
    namesListeners: 'listeners' in config,
    front: 'library',
  } as const;
  return prepareSecurity(properties, { choice: { ...NO_SECURITY, ...choiceOf(options) }, waiver }, systemEnvironment);
}

/** An error text for the first option with a value of a wrong type; undefined when there is none. */
function wrongType(options: StartBrokerOptions): string | undefined {
  const { dataDir, logger } = options;
  for (const name of ['ephemeral', 'page', 'schemaRegistry', 'keepAlive'] as const) {
    const value: unknown = options[name];
    if (value === undefined || typeof value === 'boolean') continue;
    const advice = name === 'schemaRegistry' ? '; the registry answers at the port of the broker' : '';
    return `${name} must be true or false, received ${JSON.stringify(value)}${advice}`;
  }
  if (dataDir !== undefined && typeof dataDir !== 'string')
    return `dataDir must be a text, received ${String(dataDir)}`;
  const isLogger = (['info', 'warn', 'error'] as const).every((name) => typeof logger?.[name] === 'function');
  if (logger === undefined || isLogger) return undefined;
  return `logger must have the functions info, warn and error, received ${JSON.stringify(logger)}`;
}

function environmentOf({ keepAlive = false }: StartBrokerOptions, logger: Logger): Partial<BrokerEnvironment> {
  if (keepAlive) return { logger };
  return { logger, maxFetchWaitMs: MAX_FETCH_WAIT_MS, clock: backgroundClock, listen: tcpListenInBackground };
}

function pageDoor(server: BrokerServer, environment: Partial<BrokerEnvironment>): PageDoor {
  const { clock, random, logger } = { ...systemEnvironment, ...environment };
  const command = (): string => commandName(process.env, process.cwd());
  const options = { version: packageVersion, command, allowedHosts: [], isForEverybody: true };
  const door = new PageDoor(server, { ...options, clock, random, logger, isInBackground: clock === backgroundClock });
  server.gateway.serveHttp(door.accept);
  return door;
}

/** Keeps the process alive during `work`. The timers and sockets of a background broker do not keep it alive. */
async function keepingProcess<T>(work: Promise<T>): Promise<T> {
  const timer = systemClock.schedule(VERY_LONG_MS, () => {});
  try {
    return await work;
  } finally {
    timer.cancel();
  }
}

/** Brokers whose data must be removed when the process ends before they are closed. */
const toRemoveAtExit = new Set<EmbeddedBroker>();

function removeAllAtExit(): void {
  for (const broker of toRemoveAtExit) {
    try {
      broker.abandon();
    } catch {
      // The next start of a broker removes the remaining files.
    }
  }
}

class EmbeddedBroker implements Broker {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
  readonly clientOptions: SuiteHelpers['clientOptions'];
  readonly produce: SuiteHelpers['produce'];
  readonly records: SuiteHelpers['records'];
  readonly waitForRecords: SuiteHelpers['waitForRecords'];
  readonly waitForGroup: SuiteHelpers['waitForGroup'];
  readonly refusals = async (): Promise<string[]> => brokerRefusals(this.#server.view, this.#clearedMs);
  readonly #clearRecords: SuiteHelpers['clear'];
  readonly #endCalls: () => void;
  readonly #server: BrokerServer;
  readonly #door: PageDoor | undefined;
  readonly #hasTls: boolean;
  readonly #faults: Faults;
  /** Set when the data must be removed at the end. */
  readonly #removalLogger: Logger | undefined;
  #clearedMs = 0;
  #closing: Promise<void> | undefined;
  /** Set while the broker keeps the process running. */
  #hold: Timer | undefined;

  constructor(
    server: BrokerServer,
    { door, access }: { readonly door: PageDoor | undefined; readonly access: Access },
    dataDir: string,
    faults: Faults,
    removalLogger: Logger | undefined,
  ) {
    const { bootstrapServers, node, clusterId } = server;
    this.#server = server;
    this.#door = door;
    this.#hasTls = access.tls;
    this.#faults = faults;
    this.#removalLogger = removalLogger;
    this.nodeId = node.nodeId;
    this.clusterId = clusterId;
    this.bootstrapServers = bootstrapServers;
    this.host = bootstrapServers.slice(0, bootstrapServers.lastIndexOf(':'));
    this.port = server.port();
    this.dataDir = node.logDirs[0] ?? dataDir;
    const { clientOptions, produce, records, waitForRecords, waitForGroup, clear, endCalls } = suiteHelpers(
      'broker',
      () => bootstrapServers,
      () => access,
      this.refusals,
    );
    this.clientOptions = clientOptions;
    this.#endCalls = endCalls;
    this.produce = this.#forTests(produce);
    this.records = this.#forTests(records);
    this.waitForRecords = this.#forTests(waitForRecords);
    this.waitForGroup = this.#forTests(waitForGroup);
    this.#clearRecords = clear;
    if (removalLogger === undefined) return;
    if (toRemoveAtExit.size === 0) process.on('exit', removeAllAtExit);
    toRemoveAtExit.add(this);
  }

  /** Keeps the process running until the broker is closed or a call for tests is used. */
  holdProcess(): void {
    this.#hold = systemClock.schedule(VERY_LONG_MS, () => this.holdProcess());
  }

  /** Wraps a call that shows the program to be a test. A test must end without closing its broker. */
  #forTests<A extends unknown[], R>(call: (...args: A) => R): (...args: A) => R {
    return (...args) => {
      this.#hold?.cancel();
      return call(...args);
    };
  }

  get url(): string {
    if (this.#door !== undefined) return `${this.#hasTls ? 'https' : 'http'}://${this.bootstrapServers}`;
    throw new KafkaError('INVALID_REQUEST', 'url needs startBroker({ schemaRegistry: true }) or { page: true }');
  }

  fail(api: string, errorName: string, options: FaultOptions = {}): void {
    this.#hold?.cancel();
    this.#faults.add(api, errorName, options);
  }

  async clear(options: ClearOptions = {}): Promise<void> {
    this.#hold?.cancel();
    checkClear(options);
    this.#faults.clear();
    this.#clearedMs = systemClock.nowMs();
    await this.#clearRecords(options);
  }

  // A property, so that it works without its object: `afterAll(broker.close)`.
  readonly close = (): Promise<void> => {
    this.#hold?.cancel();
    this.#endCalls();
    this.#closing ??= keepingProcess(this.#close());
    return this.#closing;
  };

  async #close(): Promise<void> {
    this.#door?.close();
    await this.#server.close();
    if (this.#removalLogger !== undefined) removeOwnData(this.dataDir, this.#removalLogger);
    toRemoveAtExit.delete(this);
    if (toRemoveAtExit.size === 0) process.off('exit', removeAllAtExit);
  }

  /** Removes the data immediately, because the process is about to end. */
  abandon(): void {
    this.#server.abandon();
    removeOwnData(this.dataDir, silentLogger);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function warnOfEnd(error: unknown): void {
  warnProcess(`the broker cannot go on: ${messageOf(error)}`);
}

/** Removes the broker's files. Other files in the folder are kept, and so is the data of another broker. */
function removeOwnData(dataDir: string, logger: Logger): void {
  try {
    const left = leftAlone(dataDir, removeDataDir(nodeFileSystem, dataDir));
    if (left !== undefined) logger.warn(left);
  } catch (error) {
    if (!(error instanceof FileInUseError)) throw error;
    logger.warn(`${dataDir} is not removed: ${error.message}`);
  }
}

function brokerProperties(options: StartBrokerOptions, dataDir: string): Map<string, string> {
  const { host = 'localhost', port = 0, config = {} } = options;
  const properties = new Map([
    ['listeners', `PLAINTEXT://${host.includes(':') ? `[${host}]` : host}:${port}`],
    ['log.dirs', dataDir],
  ]);
  // The first group or transaction waits until these partitions exist, so a temporary broker has only one. A permanent folder needs
  // the full number, because the partition of a group's offsets depends on it.
  if (options.dataDir === undefined) {
    for (const prefix of ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'])
      properties.set(`${prefix}.num.partitions`, '1');
  }
  for (const [name, value] of Object.entries(config)) properties.set(name, String(value));
  return properties;
}
