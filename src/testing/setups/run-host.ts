/** Hosts the brokers of a test run in its main process. Workers reach them over HTTP with `sendOperation`. */
import { createServer } from 'node:net';
import { systemClock } from '../../common/base/clock.ts';
import { messageOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { silentLogger } from '../../common/base/logger.ts';
import { listenOn } from '../../common/base/system/listen.ts';
import type { Mount } from '../../http/mount.ts';
import { HttpError, type RouteRequest } from '../../http/route.ts';
import { Router } from '../../http/router.ts';
import { HttpServer } from '../../http/server.ts';
import { RUN_MARKER } from '../../services/test-api/external-cluster/unsupported.ts';
import { hasLauncherKey } from '../../services/test-api/http/permission.ts';
import { operationRoute } from '../../services/test-api/http/routes.ts';
import { BROKER_HANDLE } from '../../services/test-api/remote.ts';
import type { BrokerHandle } from '../../services/test-api/test-cluster.ts';
import { warnProcess } from '../options.ts';
import { type Broker, startBroker } from '../start-broker.ts';
import type { RunOptions } from './suite.ts';

interface RunBrokerInfo {
  readonly bootstrapServers: string;
  /** Undefined when the broker has no web UI and no schema registry. */
  readonly url: string | undefined;
  readonly containers: Broker['containers'] | undefined;
  readonly caFile: string | undefined;
  readonly dataDir: string;
  /** The marker that tags the run's topics on an external cluster (OTTLA_USE). */
  readonly mark: string | undefined;
  /** The options that the worker reads. */
  readonly options: RunOptions;
}

/**
 * The operations that a worker can call, in addition to the standard broker operations. `remember` takes a snapshot.
 */
export interface RunOperations extends Pick<Broker, 'clear' | 'remember'> {
  /** Describes the worker's broker, which the host has just replaced. */
  start(): Promise<RunBrokerInfo>;
  findings: BrokerHandle['findings'];
  fail(input: Parameters<Broker['fail']>): Promise<void>;
  restore(input: Parameters<Broker['restore']>): ReturnType<Broker['restore']>;
}

const WORKER_OPTIONS = ['users', 'tls', 'restore', 'restoreTimeoutMs'];

function operationsOfRun(broker: Broker, options: RunOptions): RunOperations {
  const { page, schemaRegistry, containers } = options;
  const handle: BrokerHandle | undefined = Reflect.get(broker, BROKER_HANDLE);
  const mark: string | undefined = Reflect.get(broker, RUN_MARKER);
  return {
    ...handle?.operations,
    start: async () => ({
      bootstrapServers: broker.bootstrapServers,
      url: (page || schemaRegistry) && mark === undefined ? broker.url : undefined,
      containers: containers ? broker.containers : undefined,
      caFile: broker.clientOptions().caFile,
      dataDir: broker.dataDir,
      mark,
      options: Object.fromEntries(Object.entries(options).filter(([name]) => WORKER_OPTIONS.includes(name))),
    }),
    findings: async () => (await handle?.findings()) ?? [],
    fail: async (input) => broker.fail(...input),
    clear: broker.clear,
    remember: broker.remember,
    restore: (input) => broker.restore(...input),
  };
}

export class RunHost {
  /** The brokers by owner: a worker, or all files with the same options. */
  readonly #brokers = new Map<string, { readonly options: RunOptions; readonly broker: Promise<Broker> }>();
  readonly #projects = new Map<string, RunOptions>();
  readonly #optionsOf: (project: string) => RunOptions;

  constructor(optionsOf: (project: string) => RunOptions) {
    this.#optionsOf = optionsOf;
  }

  /** Listens on a free port. Every user of the machine can reach it, so a request needs the key. */
  async listen(key: string): Promise<{ port: number; close(): void }> {
    const route = operationRoute(async (name, request) => {
      if (!hasLauncherKey(request, key)) throw new HttpError(403, 'this port serves only the workers of its test run');
      const { broker, options } = this.#brokerFor(name, request);
      return operationsOfRun(await broker, options);
    });
    const mount: Mount = { matches: () => true, access: 'everybody', handler: new Router([route]) };
    const logger = { ...silentLogger, error: (text: string, cause: unknown) => warnProcess(`${text}: ${cause}`) };
    const options = { clock: systemClock, logger, allowedHosts: new Set<string>(), guard: undefined };
    const http = new HttpServer({ ...options, mountOf: async () => mount });
    const server = createServer((socket) => http.accept(socket, undefined)).unref();
    return { port: await listenOn(server, '127.0.0.1', 0), close: () => void server.close() };
  }

  #brokerFor(operation: string, { query }: RouteRequest): { options: RunOptions; broker: Promise<Broker> } {
    const project = query.get('project') ?? '';
    const options = this.#projects.get(project) ?? this.#optionsOf(project);
    this.#projects.set(project, options);
    const isShared = options.per === 'run';
    const worker = `worker ${query.get('worker')}`;
    // `restore` empties a shared broker. If the runner ignores the single-worker setting, each worker gets its own.
    const localOwner = isShared ? `project ${project} ${options.restore ? worker : ''}` : worker;
    // An external cluster has one topic namespace, so files run serially, and each replaces the run of the previous
    // one.
    const owner = process.env['OTTLA_USE'] ? '' : localOwner;
    const previous = this.#brokers.get(owner);
    if (previous !== undefined && (operation !== 'start' || (isShared && previous.options === options)))
      return previous;
    const next = { options, broker: this.#replace(previous?.broker, options) };
    this.#brokers.set(owner, next);
    return next;
  }

  // Each file gets a new broker. Earlier files may have left members in groups, and the next files would wait for those.
  async #replace(previous: Promise<Broker> | undefined, runOptions: RunOptions): Promise<Broker> {
    const { per: _, restore: __, restoreTimeoutMs: ___, ...options } = runOptions;
    await (await previous?.catch(() => undefined))?.close();
    return startBroker({ ...options, keepAlive: false }).catch((error: unknown) => {
      // The server would hide the message of any other error.
      throw error instanceof KafkaError ? error : new KafkaError('UNKNOWN_SERVER_ERROR', messageOf(error));
    });
  }

  /** Closes all brokers. The next request starts a new one. */
  async close(): Promise<void> {
    const starts = Array.from(this.#brokers.values(), ({ broker }) => broker);
    this.#brokers.clear();
    const brokers = await Promise.allSettled(starts);
    await Promise.all(brokers.map((broker) => (broker.status === 'fulfilled' ? broker.value.close() : undefined)));
  }
}
