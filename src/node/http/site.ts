import { getOrInsert } from '../../base/get-or-insert.ts';
import { KafkaError } from '../../base/kafka-error.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { KafkaClient } from '../../client/index.ts';
import { ALL_ALLOWED, allowedTo } from '../../client/refusals/allowed.ts';
import { type Answer, HttpError } from '../../http/answer.ts';
import { ownCommandConfig, terminalOf } from '../../http/guard.ts';
import { Router } from '../../http/router.ts';
import type { CheckedRequest } from '../../http/server.ts';
import { metrics } from '../../metrics/index.ts';
import { areaOf } from '../../page/access.ts';
import { clients } from '../../page/clients/clients.ts';
import { activeController } from '../../page/cluster/active-controller.ts';
import { cluster } from '../../page/cluster/cluster.ts';
import type { PageContext, PagePart } from '../../page/context.ts';
import { doctor } from '../../page/doctor.ts';
import { groups } from '../../page/groups/groups.ts';
import { hello } from '../../page/hello.ts';
import { records } from '../../page/records/index.ts';
import { topics } from '../../page/topics/topics.ts';
import type { SchemaRegistry } from '../../registry/index.ts';
import { interBrokerAddress, ownEnvironment, ownProperties } from './client-settings.ts';
import type { PageOptions } from './index.ts';
import { openRegistry, registryAnswer } from './registry.ts';

const PARTS: readonly PagePart[] = [clients, cluster, doctor, hello, groups, metrics, records, topics];
const CLIENT_ID = 'ottla-page';
/** Another Kafka can be gone, and a cluster can be without a controller. A person wants to know it soon. */
const TIMEOUT_MS = 8000;
const TIMEOUT_OF_OTHER_KAFKA_MS = 4000;
/** The time that controllers get to elect a new leader. */
const ELECTION_MS = 5000;
const POLL_MS = 100;

const NO_ANSWER = 'The cluster did not answer in time. Perhaps no controller leads it. See Doctor.';
const SILENT_BROKER = 'The broker does not answer.';
const NO_CONTROLLER = 'No controller leads the cluster, so nothing can be changed. See Doctor.';

/** All that HTTP clients get, except the files of the page: its data, the schema registry, metrics and health. */
export class Site {
  readonly #context: PageContext;
  readonly #router: Router;
  readonly #closing: (() => void)[] = [];
  readonly #clients = new Map<'admin' | 'reader', Promise<KafkaClient>>();
  #registry: Promise<SchemaRegistry> | undefined;

  constructor(options: PageOptions) {
    const { clock, random, logger, broker } = options;
    const properties = options.clientProperties ?? (broker === undefined ? [] : ownProperties(broker));
    const clientProperties = new Map([['client.id', CLIENT_ID], ...properties]);
    const clientEnvironment = {
      isInBackground: options.isInBackground,
      clock,
      random,
      logger: { info: () => {}, warn: () => {}, error: () => {} },
      ...(broker === undefined ? {} : ownEnvironment(broker, CLIENT_ID, clock)),
    };
    const terminal = terminalOf({ ...options, commandConfig: options.commandConfig ?? ownCommandConfig(options) });
    this.#context = {
      clock,
      random,
      logger,
      broker: broker?.view,
      httpOf: (nodeId) => {
        const address = broker && interBrokerAddress(broker, nodeId);
        return broker && address && { address, route: broker.gateway.brokerRoute, clock };
      },
      clientProperties,
      clientEnvironment,
      bootstrapServers: broker?.bootstrapServers ?? terminal.bootstrapServers,
      terminal,
      clusterDirectory: options.clusterDirectory,
      version: options.version,
      command: options.command,
      admin: () => this.#sharedClient(),
      reader: () => this.#sharedClient('reader'),
      allowed: async () => (broker === undefined ? allowedTo(await this.#sharedClient()) : ALL_ALLOWED),
      controller: () => this.#clientOfController(),
      registry: () => this.#sharedRegistry(),
      onClose: (run) => void this.#closing.push(run),
    };
    this.#router = new Router(PARTS.flatMap((part) => part(this.#context)));
  }

  close(): void {
    for (const run of this.#closing) run();
    for (const created of this.#clients.values()) {
      void created.then(
        (client) => client.close(),
        () => {},
      );
    }
    void this.#registry?.then(
      (registry) => registry.close(),
      () => {},
    );
  }

  #sharedClient(use: 'admin' | 'reader' = 'admin'): Promise<KafkaClient> {
    const { clientProperties, clientEnvironment, broker } = this.#context;
    const timeoutMs = String(broker === undefined ? TIMEOUT_OF_OTHER_KAFKA_MS : TIMEOUT_MS);
    const properties = new Map([
      ...clientProperties,
      ['request.timeout.ms', timeoutMs],
      ['default.api.timeout.ms', timeoutMs],
    ]);
    return getOrInsert(this.#clients, use, () =>
      KafkaClient.create('admin', properties, clientEnvironment).catch((error) => {
        // The name of the broker may be known later.
        this.#clients.delete(use);
        throw error;
      }),
    );
  }

  async #clientOfController(): Promise<KafkaClient> {
    const { broker, clock } = this.#context;
    const client = await this.#sharedClient();
    const endMs = clock.monotonicMs() + ELECTION_MS;
    // The broker would keep the change, and make it long after the person was told that it failed.
    while (broker !== undefined && activeController(broker) === undefined) {
      if (clock.monotonicMs() > endMs) throw new HttpError(503, NO_CONTROLLER);
      await client.sleep(POLL_MS);
    }
    return client.forController;
  }

  #sharedRegistry(): Promise<SchemaRegistry> {
    this.#registry ??= openRegistry(this.#context);
    return this.#registry;
  }

  /** Answers a request; undefined = there is nothing at its path. */
  async answer(request: CheckedRequest): Promise<Answer | undefined> {
    try {
      return await this.#find(request);
    } catch (error) {
      if (!(error instanceof KafkaError) || error.errorName !== 'REQUEST_TIMED_OUT') throw error;
      if (request.method !== 'GET') throw new HttpError(503, await this.#reasonForNoChange());
      if (this.#context.broker !== undefined) throw error;
      throw new HttpError(503, SILENT_BROKER);
    }
  }

  /** The reason why the cluster has not made a change in time. */
  async #reasonForNoChange(): Promise<string> {
    const { broker } = this.#context;
    if (broker !== undefined) {
      const hasLeader = activeController(broker) !== undefined;
      return hasLeader ? NO_ANSWER : NO_CONTROLLER;
    }
    const isThere = await describeCluster(await this.#sharedClient()).then(
      () => true,
      () => false,
    );
    return isThere ? NO_ANSWER : SILENT_BROKER;
  }

  async #find(request: CheckedRequest): Promise<Answer | undefined> {
    // A user of the registry never reaches a route of the page.
    if (areaOf(request) === 'registry') return registryAnswer(request, this.#context);
    const found = this.#router.find(request.method, request.path);
    if (found !== undefined) return found.route.handle({ ...request, params: found.params });
    return unknownPath(request.path);
  }
}

/** Clients of schema registries try addresses that only new registries have. They need this answer to go on without them. */
function unknownPath(path: string): Answer | undefined {
  if (path.startsWith('/_/')) return undefined;
  const content = JSON.stringify({ error_code: 404, message: 'HTTP 404 Not Found' });
  return { status: 404, content, contentType: 'application/vnd.schemaregistry.v1+json' };
}
