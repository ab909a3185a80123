import type { Finding } from '../../admin/doctor/types.ts';
import { setMetadataOnly } from '../../admin/inspect/metadata-only.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { ALL_ALLOWED, getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import { KafkaClient } from '../../client/index.ts';
import { READ_ONLY_SETTING } from '../../client/read-only.ts';
import { withClientDefaults } from '../../client/timeout-defaults.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { WEB_UI_CLIENT_ID } from '../../common/base/client-ids.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { silentLogger } from '../../common/base/logger.ts';
import type { Mount } from '../../http/mount.ts';
import { HttpError, type RequestHead } from '../../http/route.ts';
import type { HttpSource, RecordDecoder, SchemaRegistry } from '../../schema-registry/index.ts';
import type { RegistryConnection } from '../../schema-registry/sources/http-client.ts';
import { SchemaSourceError } from '../../schema-registry/sources/source.ts';
import { webUiAccess } from '../../services/web-ui/access.ts';
import { hasController, type WebUiContext } from '../../services/web-ui/context.ts';
import { DiagnosisCache } from '../../services/web-ui/doctor.ts';
import { interBrokerAddress, internalClientEnvironment, internalClientProperties } from './client-settings.ts';
import { MOUNTS } from './mounts.ts';
import { isSchemaChange, openRegistry } from './registry.ts';
import type { HttpServiceOptions } from './service.ts';

/** Short, so that the user soon sees that an external cluster is down or that there is no controller. */
const TIMEOUT_MS = 8000;
const EXTERNAL_TIMEOUT_MS = 4000;
/** The time that controllers get to elect a new leader. */
const ELECTION_WAIT_MS = 5000;
const POLL_MS = 100;

const NO_RESPONSE = 'The cluster did not respond in time. It may have no active controller. See Doctor.';
const UNRESPONSIVE_BROKER = 'The broker does not respond.';
const NO_CONTROLLER = 'The cluster has no active controller, so nothing can be changed. See Doctor.';

/** Schema Registry clients probe paths that only newer registries have, and need this response to fall back. */
const NOT_FOUND = {
  status: 404,
  content: JSON.stringify({ error_code: 404, message: 'HTTP 404 Not Found' }),
  contentType: 'application/vnd.schemaregistry.v1+json',
};

/** Web UI queries that use POST because they are too large for a URL. */
const READ_ONLY_POST = /^\/_\/(?:records\/(?:page|rows|transactions)|curves\/part|groups\/[^/]+\/offsets\/preview)$/;

/** True for a request that is known to change nothing. */
function isReadOnly(request: RequestHead): boolean {
  return !isSchemaChange(request) || (request.method === 'POST' && READ_ONLY_POST.test(request.path));
}

/** The HTTP handlers (one mount per set of paths), with the Kafka clients and the schema registry that they share. */
export class HttpApp {
  readonly #context: WebUiContext;
  readonly #mounts: readonly Mount[];
  readonly #unknownPaths: Mount;
  readonly #closeCallbacks: (() => void)[] = [];
  readonly #clients = new Map<'admin' | 'fetch', Promise<KafkaClient>>();
  #registry: Promise<SchemaRegistry> | undefined;
  #externalRegistry: Promise<HttpSource> | undefined;
  #diagnoses: DiagnosisCache | undefined;
  readonly #isMetadataOnly: boolean;

  constructor(options: HttpServiceOptions) {
    const { clock, random, logger, broker, commandPrefix, schemaRegistry } = options;
    this.#isMetadataOnly = options.isMetadataOnly === true;
    const properties = options.clientProperties ?? (broker === undefined ? [] : internalClientProperties(broker.view));
    const clientProperties = new Map([['client.id', WEB_UI_CLIENT_ID], ...properties]);
    const clientEnvironment = {
      isInBackground: options.isInBackground,
      guard: options.guard,
      clock,
      random,
      logger: silentLogger,
      ...(broker === undefined ? {} : internalClientEnvironment(broker, WEB_UI_CLIENT_ID, clock)),
    };
    this.#context = {
      clock,
      random,
      logger,
      broker: broker?.view,
      localBroker: broker && {
        operations: broker.operations,
        allowsDisruptiveCalls: options.allowsControl === true,
        findings: () => this.findings(),
      },
      httpTargetOf: (nodeId) => {
        const address = broker && interBrokerAddress(broker.view, nodeId);
        return broker && address && { address, route: broker.gateway.brokerConnectOptions, clock };
      },
      clientProperties,
      clientEnvironment,
      bootstrapServers: broker?.view.bootstrapServers ?? commandPrefix.bootstrapServers,
      commandPrefix,
      name: () => options.name?.(),
      clusterDirectory: options.clusterDirectory,
      admin: () => this.#sharedClient(),
      fetchClient: () => this.#sharedClient('fetch'),
      permissions: async () =>
        broker === undefined ? getAuthorizedOperations(await this.#sharedClient()) : ALL_ALLOWED,
      controllerClient: () => this.#controllerClient(),
      registry: () => this.#sharedRegistry(),
      externalRegistry: schemaRegistry && (() => this.#sharedExternalRegistry(schemaRegistry)),
      decoder: () => this.#decoder(),
      onClose: (run) => void this.#closeCallbacks.push(run),
    };
    this.#mounts = MOUNTS.map((mount) => mount(this.#context));
    // A path that matches no mount gets the strictest rule.
    const access = webUiAccess(commandPrefix, this.#context.bootstrapServers);
    this.#unknownPaths = { matches: () => true, access, handler: { handle: () => NOT_FOUND } };
  }

  /** Runs the doctor, bypassing its cache. */
  async findings(): Promise<readonly Finding[]> {
    this.#diagnoses ??= new DiagnosisCache(this.#context);
    return (await this.#diagnoses.diagnosis(true)).findings;
  }

  close(): void {
    for (const run of this.#closeCallbacks) run();
    for (const opened of [...this.#clients.values(), this.#registry, this.#externalRegistry])
      opened?.then((it) => it.close()).catch(() => {});
  }

  #sharedClient(purpose: 'admin' | 'fetch' = 'admin'): Promise<KafkaClient> {
    const { clientProperties, clientEnvironment, broker } = this.#context;
    const timeoutMs = String(broker === undefined ? EXTERNAL_TIMEOUT_MS : TIMEOUT_MS);
    const timeouts = { 'request.timeout.ms': timeoutMs, 'default.api.timeout.ms': timeoutMs };
    const properties = withClientDefaults(Object.entries(timeouts), clientProperties);
    return getOrInsert(this.#clients, purpose, () =>
      KafkaClient.create('admin', properties, clientEnvironment).then(
        (client) => (this.#isMetadataOnly ? setMetadataOnly(client) : client),
        (error) => {
          // The broker's host name may resolve later.
          this.#clients.delete(purpose);
          throw error;
        },
      ),
    );
  }

  async #controllerClient(): Promise<KafkaClient> {
    const client = await this.#sharedClient();
    // The broker would queue the change, and apply it long after the user saw it fail.
    if (!(await pollUntil(client.pollOptions(ELECTION_WAIT_MS, POLL_MS), () => hasController(this.#context))))
      throw new HttpError(503, NO_CONTROLLER);
    return client.forController;
  }

  #sharedRegistry(): Promise<SchemaRegistry> {
    this.#registry ??= openRegistry(this.#context);
    return this.#registry;
  }

  #sharedExternalRegistry(access: RegistryConnection): Promise<HttpSource> {
    const { clock } = this.#context;
    this.#externalRegistry ??= import('../../schema-registry/index.ts').then(
      (registry) => new registry.HttpSource(access, clock),
    );
    return this.#externalRegistry;
  }

  async #decoder(): Promise<RecordDecoder> {
    const source = await this.#context.externalRegistry?.();
    if (source === undefined) return (await this.#sharedRegistry()).decoder;
    return new (await import('../../schema-registry/index.ts')).RecordDecoder(source);
  }

  mountOf(head: RequestHead): Mount {
    const mount = this.#mounts.find(({ matches }) => matches(head)) ?? this.#unknownPaths;
    const handle: Mount['handler']['handle'] = async (request) => {
      const profile = this.#context.clientProperties.get(READ_ONLY_SETTING);
      if (profile !== undefined && !isReadOnly(request))
        throw new HttpError(
          403,
          `The profile ${JSON.stringify(profile)} is read-only, so the web UI cannot change anything.`,
        );
      try {
        return await mount.handler.handle(request);
      } catch (error) {
        if (error instanceof SchemaSourceError) throw new HttpError(502, error.message);
        if (!(error instanceof KafkaError) || error.errorName !== 'REQUEST_TIMED_OUT') throw error;
        if (request.method !== 'GET') throw new HttpError(503, await this.#timeoutReason());
        throw this.#context.broker === undefined ? new HttpError(503, UNRESPONSIVE_BROKER) : error;
      }
    };
    return { ...mount, handler: { handle } };
  }

  /** The reason why the cluster has not made a change in time. */
  async #timeoutReason(): Promise<string> {
    const { broker } = this.#context;
    if (broker !== undefined) return broker.activeController() === undefined ? NO_CONTROLLER : NO_RESPONSE;
    const isReachable = await describeCluster(await this.#sharedClient()).then(
      () => true,
      () => false,
    );
    return isReachable ? NO_RESPONSE : UNRESPONSIVE_BROKER;
  }
}
