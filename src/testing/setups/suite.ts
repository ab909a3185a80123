/**
 * Brokers for all files of a test run. They run in its main process (`run-host.ts`); each file's worker requests one.
 */
import { isDeepStrictEqual } from 'node:util';
import { isMainThread } from 'node:worker_threads';
import { systemClock } from '../../common/base/clock.ts';
import { systemRandom } from '../../common/base/random.ts';
import { workingDirectory } from '../../common/base/system/processes/working-directory.ts';
import {
  type ClientSecurityInfo,
  clientProperties,
  clientVariables,
} from '../../common/security/setup/client-settings.ts';
import type { ContainerAddresses } from '../../local/cluster/container-addresses.ts';
import { type ClearOptions, checkClearOptions } from '../../services/test-api/clear.ts';
import { externalClusterSettings, externalTestCluster } from '../../services/test-api/external-cluster/external-run.ts';
import { needsOttlaBrokerError } from '../../services/test-api/external-cluster/unsupported.ts';
import { formatInput } from '../../services/test-api/options.ts';
import { createOperationsProxy, sendOperation } from '../../services/test-api/remote.ts';
import { TestApiSession } from '../../services/test-api/session.ts';
import { RESTORE_TIMEOUT_MS } from '../../services/test-api/snapshots/types.ts';
import type { AsyncOperations, BrokerHandle, TestCluster } from '../../services/test-api/test-cluster.ts';
import { type FaultOptions, warnProcess } from '../options.ts';
import type { StartBrokerOptions } from '../start-broker.ts';
import { type SuiteHelpers, suiteHelpers } from '../suite-helpers.ts';
import { addRestoreHooks, type Runner } from './each-test.ts';
import type { RunHost, RunOperations } from './run-host.ts';

/** The broker options of a test run. */
export interface RunOptions extends Omit<StartBrokerOptions, 'logger' | 'onFatal' | 'keepAlive'> {
  /** `file` (the default) gives each test file a new broker. `run` shares one broker, and its content, between all files. */
  readonly per?: 'file' | 'run';
  /** True to undo each test's changes: `remember` takes a snapshot before it, and `restore` runs after it. The default is false. */
  readonly restore?: boolean;
  /** The longest time for which the option `restore` waits for work in flight. The default is 10,000. */
  readonly restoreTimeoutMs?: number;
}

/** The broker of a test file. */
export interface FileBroker extends SuiteHelpers {
  /** `host:port`; the same as the environment variable KAFKA_BOOTSTRAP_SERVERS. */
  readonly bootstrapServers: string;
  /**
   * The URL of the web UI and the schema registry; the same as the environment variable SCHEMA_REGISTRY_URL. Throws Error unless `page` or
   * `schemaRegistry` was true in the options.
   */
  readonly url: string;
  /** The addresses for clients in containers. Throws Error unless `containers` was true in the options. */
  readonly containers: ContainerAddresses;
  /** Fails the next requests of an API with an error, like `Broker.fail`. */
  fail(api: string, errorName: string, options?: FaultOptions): Promise<void>;
}

/**
 * The variable with the index of a project's options. The runner passes it from the project's settings to its test
 * files.
 */
export const PROJECT_ENV = 'OTTLA_SUITE_PROJECT';
const OPTIONS_ENV = 'OTTLA_SUITE_OPTIONS';
const PORT_ENV = 'OTTLA_SUITE_PORT';
const KEY_ENV = 'OTTLA_SUITE_KEY';
const SERVERS_ENV = 'OTTLA_SUITE_BOOTSTRAP_SERVERS';
const SUITE_URL_ENV = 'OTTLA_SUITE_URL';
const CONTAINERS_ENV = 'OTTLA_SUITE_CONTAINERS';
const DATA_DIR_ENV = 'OTTLA_SUITE_DATA_DIR';
const RUN_MARKER_ENV = 'OTTLA_SUITE_MARK';
const CA_FILE_ENV = 'OTTLA_SUITE_CA_FILE';
const REGISTRY_URL_ENV = 'SCHEMA_REGISTRY_URL';
/** The environment variables in which applications look for their brokers. */
const APPLICATION_VARIABLES = ['KAFKA_BOOTSTRAP_SERVERS', 'KAFKA_BROKERS', 'OTTLA_BOOTSTRAP_SERVERS'];

interface OptionsRegistry {
  readonly all: RunOptions[];
  last?: RunOptions;
}

/**
 * The options of all calls of `ottla()` in this process. They are global, because the projects of a run may load ottla from
 * different directories.
 */
function optionsRegistry(): OptionsRegistry {
  const holder = globalThis as { [key: symbol]: OptionsRegistry | undefined };
  const key = Symbol.for('ottla.suite.options');
  holder[key] ??= { all: [] };
  return holder[key];
}

/**
 * Stores the options until the run starts, and returns their index. Runners load the settings of all projects earlier,
 * in the same process. Equal options get the same index, because Vitest reloads the root's settings for each project.
 */
export function registerOptions({ seed, ...options }: RunOptions): string {
  const { per = 'file', restore = false, restoreTimeoutMs = 0 } = options;
  if (per !== 'file' && per !== 'run') throw new Error(`per must be "file" or "run", received ${JSON.stringify(per)}`);
  if (typeof restore !== 'boolean')
    throw new Error(`restore must be true or false, received ${JSON.stringify(restore)}`);
  if (!Number.isInteger(restoreTimeoutMs) || restoreTimeoutMs < 0 || restoreTimeoutMs > NO_LIMIT_MS)
    throw new Error(
      `restoreTimeoutMs must be a whole number of milliseconds, received ${formatInput(restoreTimeoutMs)}`,
    );
  // The seed is left out: it may be too large for an environment variable, and JSON would change its bytes.
  process.env[OPTIONS_ENV] = JSON.stringify(options);
  const fullOptions: RunOptions = { ...JSON.parse(process.env[OPTIONS_ENV]), ...(seed !== undefined && { seed }) };
  const registry = optionsRegistry();
  registry.last = fullOptions;
  const index = registry.all.findIndex((other) => isDeepStrictEqual(other, fullOptions));
  return String(index === -1 ? registry.all.push(fullOptions) - 1 : index);
}

/**
 * Finds a project's options. Falls back to those of the last call when the settings lost the index, or another process
 * loaded them.
 */
function optionsOf(project: string): RunOptions {
  const { all, last = optionsFromEnv() } = optionsRegistry();
  if (project !== '') return all[Number(project)] ?? last;
  if (all.length > 1)
    warnProcess("a test file gets the options of the last ottla(); in jest, put `globals` into ottla()'s settings");
  return last;
}

/** In the main process, the options of the last `ottla()` call; in a worker, a subset of its file's options. */
function optionsFromEnv(): RunOptions {
  return JSON.parse(process.env[OPTIONS_ENV] ?? '{}');
}

/**
 * True when files would interfere: they share the topics of an external cluster, or a broker that each test empties.
 */
export function needsSerialRun({ per, restore }: RunOptions): boolean {
  return Boolean(process.env['OTTLA_USE']) || (per === 'run' && restore === true);
}

let running: { readonly host: RunHost; close(): void } | undefined;

/** The part of vitest's project that tells about new runs in watch mode. */
interface WatchedProject {
  onTestsRerun?(run: () => Promise<void>): void;
}

/** Starts the host of a run, which serves all projects. vitest calls this for each of them. Returns the function that ends the run. */
export async function startRun(project: WatchedProject = {}): Promise<() => Promise<void>> {
  if (running === undefined) {
    // Only the main process of the run needs the code of a broker.
    const { RunHost } = await import('./run-host.ts');
    const host = new RunHost(optionsOf);
    process.env[KEY_ENV] = systemRandom.bytes(24).toString('hex');
    const { port, close } = await host.listen(process.env[KEY_ENV]);
    process.env[PORT_ENV] = String(port);
    running = { host, close };
  }
  const { host } = running;
  // Watch mode may start again with changed settings, without an end of the earlier run.
  await host.close();
  project.onTestsRerun?.(() => host.close());
  return endRun;
}

/** Ends the run of all projects. */
export async function endRun(): Promise<void> {
  const ended = running;
  running = undefined;
  ended?.close();
  await ended?.host.close();
}

/** The maximum timer delay. Calls to the main process have no timeout, because the test runner has its own. */
const NO_LIMIT_MS = 0x7fffffff;

type Operations = RunOperations & AsyncOperations;

/** Runs an operation in the main process, on the broker of this worker. */
function callHost<Name extends keyof Operations>(name: Name, ...[input]: Parameters<Operations[Name]>) {
  // One runner may have started the other, whose workers then inherit its variable.
  const id = [process.env['VITEST_POOL_ID'], process.env['JEST_WORKER_ID']].join('-');
  // Projects of vitest 3 can use processes and threads at once, and both pools count their workers from 1.
  const query = `worker=${isMainThread ? 'process' : 'thread'}-${id}&project=${process.env[PROJECT_ENV] ?? ''}`;
  const target = { address: { host: '127.0.0.1', port: Number(requireEnv(PORT_ENV)) }, route: {}, clock: systemClock };
  const host = { name: 'the main process of the run', target, key: requireEnv(KEY_ENV), timeoutMs: NO_LIMIT_MS };
  return sendOperation(host, `${name}?${query}`, input) as ReturnType<Operations[Name]>;
}

/** The variables that were set for the last file. The worker's next file may belong to a project that has no use for them. */
let changedVariables: { name: string; value: string; before: string | undefined }[] = [];

function replaceVariables(variables: Record<string, string | undefined>): void {
  for (const { name, value, before } of changedVariables) {
    if (process.env[name] !== value) continue;
    if (before === undefined) delete process.env[name];
    else process.env[name] = before;
  }
  changedVariables = Object.entries(variables).flatMap(([name, value]) =>
    value === undefined ? [] : [{ name, value, before: process.env[name] }],
  );
  for (const { name, value } of changedVariables) process.env[name] = value;
}

/** Requests a broker for the next test file and sets the environment variables for it. */
export async function prepareFile(project = process.env[PROJECT_ENV] ?? ''): Promise<void> {
  process.env[PROJECT_ENV] = project;
  const { bootstrapServers, url, containers, caFile = '', dataDir, mark, options } = await callHost('start');
  process.env[OPTIONS_ENV] = JSON.stringify(options);
  process.env[CA_FILE_ENV] = caFile;
  process.env[DATA_DIR_ENV] = dataDir;
  process.env[CONTAINERS_ENV] = containers === undefined ? '' : JSON.stringify(containers);
  const each = (names: string[], value: string | undefined) => Object.fromEntries(names.map((name) => [name, value]));
  replaceVariables({
    ...each([SERVERS_ENV, ...APPLICATION_VARIABLES], bootstrapServers),
    ...(mark === undefined ? clientVariables(listenerSecurityOfRun(), dataDir) : { [RUN_MARKER_ENV]: mark }),
    ...each([SUITE_URL_ENV, REGISTRY_URL_ENV, 'OTTLA_URL'], url),
  });
}

function requireEnv(name: string): string {
  const value = process.env[name];
  if (value !== undefined) return value;
  throw new Error("there is no broker: ottla() is missing in the test runner's configuration");
}

function listenerSecurityOfRun(): ClientSecurityInfo {
  const { users, tls } = optionsFromEnv();
  return {
    users: Object.entries(users ?? {}).map(([name, password]) => ({ name, password })),
    tls: tls === true,
    caFile: process.env[CA_FILE_ENV] || undefined,
  };
}

const handle: BrokerHandle = {
  id: 0,
  operations: createOperationsProxy(callHost),
  findings: () => callHost('findings'),
};
const hostedBroker: TestCluster = {
  kind: 'broker',
  connectionInfo: () => ({ bootstrapServers: requireEnv(SERVERS_ENV), access: listenerSecurityOfRun() }),
  clientProperties: () =>
    Object.entries({
      'bootstrap.servers': requireEnv(SERVERS_ENV),
      ...clientProperties(listenerSecurityOfRun(), 'PLAIN'),
    }),
  brokers: () => [handle],
  directory: () => requireEnv(DATA_DIR_ENV),
};

/** The variables change with each test file, and this module may outlast a file. */
function externalCluster(): TestCluster {
  const run = { runMarker: requireEnv(RUN_MARKER_ENV), directory: requireEnv(DATA_DIR_ENV), warn: warnProcess };
  return externalTestCluster(externalClusterSettings(process.env, workingDirectory()), run);
}

const lazyExternalCluster: TestCluster = {
  kind: 'cluster',
  get external() {
    return externalCluster().external;
  },
  connectionInfo: () => externalCluster().connectionInfo(),
  clientProperties: () => externalCluster().clientProperties(),
  brokers: () => externalCluster().brokers(),
  directory: () => requireEnv(DATA_DIR_ENV),
};
const session = new TestApiSession(process.env['OTTLA_USE'] ? lazyExternalCluster : hostedBroker);

/** The broker of the importing test file. */
export const broker: FileBroker = {
  ...suiteHelpers(session),
  get bootstrapServers(): string {
    return requireEnv(SERVERS_ENV);
  },
  get url(): string {
    if (session.target.external !== undefined) throw needsOttlaBrokerError(session.target.external, 'url');
    const url = process.env[SUITE_URL_ENV];
    if (url === undefined)
      throw new Error('url needs ottla({ schemaRegistry: true }) in the configuration of the tests');
    return url;
  },
  get containers(): ContainerAddresses {
    const addresses = requireEnv(CONTAINERS_ENV);
    if (addresses === '')
      throw new Error('containers needs ottla({ containers: true }) in the configuration of the tests');
    return JSON.parse(addresses);
  },
  async fail(api: string, errorName: string, options: FaultOptions = {}): Promise<void> {
    // JSON cannot contain Infinity.
    const times = Math.min(options.times ?? 1, Number.MAX_SAFE_INTEGER);
    await callHost('fail', [api, errorName, { times }]);
  },
  async clear(options: ClearOptions = {}): Promise<void> {
    checkClearOptions(options);
    await callHost('clear', options);
  },
  remember: async (options = {}) => callHost('remember', options),
  restore: async (state, options = {}) => callHost('restore', [state, options]),
};
// Printing or copying the broker must not throw.
Object.defineProperty(broker, 'containers', { enumerable: false });

/** Adds the hooks of the option `restore` to the next test file. A project may inherit this call from a root with other options. */
export function restoreEachTest(runner: Runner): void {
  const { restore, restoreTimeoutMs = RESTORE_TIMEOUT_MS } = optionsFromEnv();
  if (restore) addRestoreHooks(broker, runner, restoreTimeoutMs);
}
