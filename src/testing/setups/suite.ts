/**
 * Brokers for all files of a test run. The main process of the run owns them. The worker processes that execute the files
 * request a broker over a local port, with one line of JSON in each direction.
 */

import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { messageOf } from '../../base/errors.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { listenOn } from '../../base/system/listen.ts';
import { type ClearOptions, checkClear } from '../../control/clear.ts';
import { STEERED, steeringBy } from '../../control/remote.ts';
import { Session } from '../../control/session.ts';
import type { RememberOptions, Restored, RestoreOptions } from '../../control/states/types.ts';
import type { SteeredBroker, Steering, Target } from '../../control/target.ts';
import { realKafkaTarget, settingsOf } from '../../control/use/real-kafka.ts';
import { notWithRealKafka, RUN_MARK } from '../../control/use/refusal.ts';
import type { Finding } from '../../doctor/types.ts';
import { type Access, clientProperties, clientVariables } from '../../security/setup/client-settings.ts';
import { type FaultOptions, warnProcess } from '../options.ts';
import type { Broker, StartBrokerOptions } from '../start-broker.ts';
import { type SuiteHelpers, suiteHelpers } from '../suite-helpers.ts';
import { addReturns, type Runner } from './each-test.ts';

/** The broker options of a test run. */
export interface RunOptions extends Omit<StartBrokerOptions, 'logger' | 'onFatal' | 'keepAlive'> {
  /** `file` (the default) gives each test file a new broker. `run` shares one broker, and its content, between all files. */
  readonly per?: 'file' | 'run';
  /** True to give back all that a test has changed, with `remember` before it and `restore` after it. The default is false. */
  readonly restore?: boolean;
}

/** The broker of a test file. */
export interface FileBroker extends SuiteHelpers {
  /** `host:port`; the same as the environment variable KAFKA_BOOTSTRAP_SERVERS. */
  readonly bootstrapServers: string;
  /**
   * The page and the schema registry; the same as the environment variable SCHEMA_REGISTRY_URL. Throws Error unless `page` or
   * `schemaRegistry` was true in the options.
   */
  readonly url: string;
  /** Answers the next requests of an API with an error, like `Broker.fail`. */
  fail(api: string, errorName: string, options?: FaultOptions): Promise<void>;
}

type Request =
  | { readonly what: 'start' | 'findings'; readonly worker: string }
  | { readonly what: 'order'; readonly worker: string; readonly order: string; readonly input: unknown }
  | { readonly what: 'clear'; readonly worker: string; readonly options: ClearOptions }
  | { readonly what: 'remember'; readonly worker: string; readonly options: RememberOptions }
  | { readonly what: 'restore'; readonly worker: string; readonly state: string; readonly options: RestoreOptions }
  | { readonly what: 'fail'; readonly worker: string; readonly fault: [string, string, FaultOptions] };
interface BrokerFacts {
  readonly bootstrapServers: string;
  /** Undefined when the broker has no page and no schema registry. */
  readonly url?: string | undefined;
  /** Undefined without TLS. */
  readonly caFile?: string | undefined;
  readonly dataDir: string;
  /** The mark of the run in the Kafka of OTTLA_USE. */
  readonly mark?: string | undefined;
  /** The result of an order or a call. */
  readonly output?: unknown;
}
type Answer = BrokerFacts | { readonly error: string; readonly errorName: string | undefined };

const OPTIONS = 'OTTLA_SUITE_OPTIONS';
const PORT = 'OTTLA_SUITE_PORT';
const SERVERS = 'OTTLA_SUITE_BOOTSTRAP_SERVERS';
const SUITE_URL = 'OTTLA_SUITE_URL';
const DATA_DIR = 'OTTLA_SUITE_DATA_DIR';
const MARK = 'OTTLA_SUITE_MARK';
const CA_FILE = 'OTTLA_SUITE_CA_FILE';
const URL_VARIABLE = 'SCHEMA_REGISTRY_URL';
/** The environment variables in which applications look for their brokers. */
const APPLICATION_VARIABLES = ['KAFKA_BOOTSTRAP_SERVERS', 'KAFKA_BROKERS', 'OTTLA_BOOTSTRAP_SERVERS'];

/** A seed may be larger than a variable, and JSON would change its bytes. */
let seedOfRun: RunOptions['seed'];

/** Keeps the options until the run starts. Runners load their configuration earlier, in the same process. */
export function rememberOptions({ seed, ...options }: RunOptions): void {
  const { per = 'file', restore = false } = options;
  if (per !== 'file' && per !== 'run') throw new Error(`per must be "file" or "run", received ${JSON.stringify(per)}`);
  if (typeof restore !== 'boolean')
    throw new Error(`restore must be true or false, received ${JSON.stringify(restore)}`);
  process.env[OPTIONS] = JSON.stringify(options);
  seedOfRun = seed;
}

/** True when files would disturb each other: they share the topics of a real Kafka, or a broker that each test empties. */
export function needsTurns({ per, restore }: RunOptions): boolean {
  return Boolean(process.env['OTTLA_USE']) || (per === 'run' && restore === true);
}

/** The brokers of a run by worker; with `run` all workers share one. */
class RunHost {
  readonly #brokers = new Map<string, Promise<Broker>>();
  readonly #options: StartBrokerOptions;
  readonly #isShared: boolean;

  constructor({ per = 'file', restore: _, ...options }: RunOptions) {
    this.#options = options;
    this.#isShared = per === 'run';
  }

  async answer(request: Request): Promise<Answer> {
    try {
      // A real Kafka has each topic once, so its files run one after another, and each replaces the run of the last.
      const worker = this.#isShared || process.env['OTTLA_USE'] ? '' : request.worker;
      const before = this.#brokers.get(worker);
      if (request.what === 'fail') {
        (await before)?.fail(...request.fault);
      } else if (request.what === 'clear') {
        await (await before)?.clear(request.options);
      } else if (request.what === 'start' && (before === undefined || !this.#isShared)) {
        this.#brokers.set(worker, this.#replace(before));
      }
      const broker = await this.#brokers.get(worker);
      const hasUrl = this.#options.page === true || this.#options.schemaRegistry === true;
      // The answer has no password, because every user of the machine can reach this port.
      const caFile = broker?.clientOptions().caFile;
      const { bootstrapServers = '', dataDir = '' } = broker ?? {};
      const mark: string | undefined = broker && Reflect.get(broker, RUN_MARK);
      const output = broker && (await outputOf(broker, request));
      return {
        bootstrapServers,
        url: hasUrl && mark === undefined ? broker?.url : undefined,
        caFile,
        dataDir,
        mark,
        output,
      };
    } catch (error) {
      return { error: messageOf(error), errorName: (error as Partial<KafkaError>).errorName };
    }
  }

  // Each file gets a new broker. Earlier files may have left members in groups, and the next files would wait for those.
  async #replace(before: Promise<Broker> | undefined): Promise<Broker> {
    await before?.then(
      (broker) => broker.close(),
      () => {},
    );
    // The import is here because only the main process of the run needs a broker.
    const { startBroker } = await import('../start-broker.ts');
    return startBroker({ ...this.#options, keepAlive: false });
  }

  /** Closes all brokers. The next request starts a new one. */
  async close(): Promise<void> {
    const brokers = await Promise.allSettled(this.#brokers.values());
    this.#brokers.clear();
    await Promise.all(brokers.map((broker) => (broker.status === 'fulfilled' ? broker.value.close() : undefined)));
  }
}

async function outputOf(broker: Broker, request: Request): Promise<unknown> {
  if (request.what === 'remember') return broker.remember(request.options);
  if (request.what === 'restore') return broker.restore(request.state, request.options);
  const steered: SteeredBroker | undefined = Reflect.get(broker, STEERED);
  // The view of the state has the keys of the users.
  if (steered !== undefined && request.what === 'order' && request.order !== 'viewState')
    return Reflect.apply(steered.steering[request.order as keyof Steering], steered.steering, [request.input]);
  return request.what === 'findings' ? steered?.findings() : undefined;
}

let endRun: () => Promise<void> = async () => {};

/** The part of vitest's project that tells about new runs in watch mode. */
interface WatchedProject {
  onTestsRerun?(run: () => Promise<void>): void;
}

/** Starts the host of a run. Returns the function that ends the run. */
export async function startRun(project: WatchedProject = {}): Promise<() => Promise<void>> {
  const host = new RunHost({ ...JSON.parse(process.env[OPTIONS] ?? '{}'), seed: seedOfRun });
  project.onTestsRerun?.(() => host.close());
  const serve = async (socket: Socket): Promise<void> => {
    socket.on('error', () => {});
    for await (const line of createInterface(socket))
      socket.write(`${JSON.stringify(await host.answer(JSON.parse(line)))}\n`);
  };
  const server = createServer((socket) => void serve(socket));
  process.env[PORT] = String(await listenOn(server, '127.0.0.1', 0));
  server.unref();
  endRun = async () => {
    server.close();
    await host.close();
  };
  return endRun;
}

/** Ends the most recently started run. */
export function endLastRun(): Promise<void> {
  return endRun();
}

async function requestBroker(request: Request): Promise<BrokerFacts> {
  const socket = connect(Number(variableOfRun(PORT)), '127.0.0.1');
  try {
    const answer = await new Promise<Answer>((resolve, reject) => {
      socket.once('error', reject);
      createInterface(socket).once('line', (line) => resolve(JSON.parse(line)));
      socket.write(`${JSON.stringify(request)}\n`);
    });
    if (!('error' in answer)) return answer;
    throw answer.errorName === undefined ? new Error(answer.error) : new KafkaError(answer.errorName, answer.error);
  } finally {
    socket.destroy();
  }
}

/** The number of the worker that executes this file; no other running worker has the same number. */
const worker = (): string => process.env['VITEST_POOL_ID'] ?? process.env['JEST_WORKER_ID'] ?? '1';

/** Requests a broker for the next test file and sets the environment variables for it. */
export async function prepareFile(): Promise<void> {
  const {
    bootstrapServers,
    url,
    caFile = '',
    dataDir,
    mark,
  } = await requestBroker({ what: 'start', worker: worker() });
  for (const name of [SERVERS, ...APPLICATION_VARIABLES]) process.env[name] = bootstrapServers;
  process.env[CA_FILE] = caFile;
  process.env[DATA_DIR] = dataDir;
  if (mark !== undefined) {
    process.env[MARK] = mark;
    return;
  }
  for (const [name, value] of Object.entries(clientVariables(accessOfRun(), dataDir))) {
    if (value !== undefined) process.env[name] = value;
  }
  if (url !== undefined) for (const name of [SUITE_URL, URL_VARIABLE, 'OTTLA_URL']) process.env[name] = url;
}

function variableOfRun(name: string): string {
  const value = process.env[name];
  if (value !== undefined) return value;
  throw new Error("there is no broker: ottla() is missing in the test runner's configuration");
}

function accessOfRun(): Access {
  const { users = {}, tls = false }: RunOptions = JSON.parse(process.env[OPTIONS] ?? '{}');
  return {
    users: Object.entries(users).map(([name, password]) => ({ name, password })),
    tls,
    caFile: process.env[CA_FILE] || undefined,
  };
}

const steered: SteeredBroker = {
  id: 0,
  steering: steeringBy(
    async (order, input) => (await requestBroker({ what: 'order', worker: worker(), order, input })).output,
  ),
  findings: async () => (await requestBroker({ what: 'findings', worker: worker() })).output as Finding[],
};
const ownBroker: Target = {
  kind: 'broker',
  forClients: () => ({ bootstrapServers: variableOfRun(SERVERS), access: accessOfRun() }),
  clientProperties: () =>
    Object.entries({ 'bootstrap.servers': variableOfRun(SERVERS), ...clientProperties(accessOfRun(), 'PLAIN') }),
  brokers: () => [steered],
  folder: () => variableOfRun(DATA_DIR),
};

/** The variables change with each test file, and this module may outlast a file. */
function realKafka(): Target {
  const run = { mark: variableOfRun(MARK), folder: variableOfRun(DATA_DIR), warn: warnProcess };
  return realKafkaTarget(settingsOf(process.env, process.cwd()), run);
}

const viaRealKafka: Target = {
  kind: 'cluster',
  get use() {
    return realKafka().use;
  },
  forClients: () => realKafka().forClients(),
  clientProperties: () => realKafka().clientProperties(),
  brokers: () => realKafka().brokers(),
  folder: () => variableOfRun(DATA_DIR),
};
const session = new Session(process.env['OTTLA_USE'] ? viaRealKafka : ownBroker);

/** The broker of the importing test file. */
export const broker: FileBroker = {
  ...suiteHelpers(session),
  get bootstrapServers(): string {
    return variableOfRun(SERVERS);
  },
  get url(): string {
    if (session.target.use !== undefined) throw notWithRealKafka(session.target.use, 'url');
    const url = process.env[SUITE_URL];
    if (url === undefined)
      throw new Error('url needs ottla({ schemaRegistry: true }) in the configuration of the tests');
    return url;
  },
  async fail(api: string, errorName: string, options: FaultOptions = {}): Promise<void> {
    // JSON cannot contain Infinity.
    const times = Math.min(options.times ?? 1, Number.MAX_SAFE_INTEGER);
    await requestBroker({ what: 'fail', worker: worker(), fault: [api, errorName, { times }] });
  },
  async clear(options: ClearOptions = {}): Promise<void> {
    checkClear(options);
    await requestBroker({ what: 'clear', worker: worker(), options });
  },
  remember: async (options = {}) =>
    String((await requestBroker({ what: 'remember', worker: worker(), options })).output),
  restore: async (state, options = {}) =>
    (await requestBroker({ what: 'restore', worker: worker(), state, options })).output as Restored,
};

/** Adds the hooks of the option `restore` to the next test file. */
export function restoreEachTest(runner: Runner): void {
  addReturns(broker, runner);
}
