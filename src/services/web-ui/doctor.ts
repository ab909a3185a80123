import { AddressCheck, PROBE_TIMEOUT_MS } from '../../admin/doctor/addresses.ts';
import type { BrokerInternals } from '../../admin/doctor/context.ts';
import { Doctor } from '../../admin/doctor/diagnose.ts';
import { finalizeDiagnosis, mergeBrokerDiagnoses } from '../../admin/doctor/diagnosis.ts';
import { findingsForDisplay } from '../../admin/doctor/display.ts';
import { readDiagnostics } from '../../admin/inspect/diagnostics.ts';
import { CLUSTER_NAME } from '../../common/protocol/acls.ts';
import { operationBit } from '../../common/security/acls/authorizer.ts';
import { getJson } from '../../http/client.ts';
import type { BrokerView, ClientProblem, ConnectionView } from '../../server/broker/broker-view.ts';
import { permissionOf } from '../test-api/http/context.ts';
import type { Diagnosis } from './api.ts';
import { nodeProcessStatus } from './cluster/process-status.ts';
import type { RouteFactory, WebUiContext } from './context.ts';
import { diagnosticsSource, groupObserverOf } from './group-status.ts';
import { otherWebUis } from './server-info.ts';

const MIN_CACHE_TTL_MS = 5000;
/** The fraction of CPU time that diagnoses may use. In large clusters they run less often. */
const MAX_CPU_FRACTION = 0.02;
/** An older diagnosis would report resolved problems and miss new ones. */
const MAX_CACHE_TTL_MS = 20_000;
/** Limits the extra delay that a frozen broker adds to the diagnosis. */
const PEER_TIMEOUT_MS = 4000;
/** `ottla doctor` passes on the user's timeout for probing the advertised addresses. */
const MAX_PROBE_TIMEOUT_MS = 30_000;

/**
 * The routes of the doctor, ottla's diagnostic checks of the cluster and of one group. `?now` bypasses the cache, and
 * `?own` limits the findings to this broker.
 */
export const doctorRoutes: RouteFactory = (context) => {
  const cache = DiagnosisCache.of(context);
  return [
    {
      method: 'GET',
      path: '/_/doctor',
      handle: async ({ query }) => {
        const probeTimeoutMs = Math.min(Number(query.get('probeMs')) || 0, MAX_PROBE_TIMEOUT_MS);
        const local = cache.diagnosis(query.has('now'), Math.max(probeTimeoutMs, PROBE_TIMEOUT_MS));
        if (query.has('own')) return { json: await local };
        const diagnosis = finalizeDiagnosis(await withOtherBrokers(local, context));
        return {
          json: {
            ...diagnosis,
            findings: query.has('display') ? findingsForDisplay(diagnosis.findings) : diagnosis.findings,
          },
        };
      },
    },
    {
      method: 'GET',
      path: '/_/doctor/groups/:group',
      handle: async ({ params }) => {
        const findings = await (await cache.doctor()).examineGroup(params['group'] ?? '');
        return { json: { findings, checked: [] } satisfies Diagnosis };
      },
    },
    {
      method: 'GET',
      path: '/_/doctor/groups/:group/evidence',
      handle: async ({ params }) => ({ json: await (await cache.doctor()).evidenceOf(params['group'] ?? '') }),
    },
  ];
};

/** Adds the findings of the other brokers of a local cluster, because each knows only its own clients. */
async function withOtherBrokers(local: Promise<Diagnosis>, context: WebUiContext): Promise<Diagnosis> {
  const { broker } = context;
  if (broker === undefined) return local;
  const requests = otherWebUis(context).flatMap(({ nodeId }) => {
    const other = context.httpTargetOf(nodeId);
    if (other === undefined || broker.metadata.brokers.get(nodeId)?.fenced) return [];
    return getJson(other, '/_/doctor?own', PEER_TIMEOUT_MS);
  });
  const [diagnosis, ...responses] = await Promise.all([local, ...requests]);
  return mergeBrokerDiagnoses(diagnosis, [diagnosis, ...responses.map(({ json }) => json as Diagnosis | undefined)]);
}

const caches = new WeakMap<WebUiContext, DiagnosisCache>();

/** Caches the last diagnosis, because every open tab polls for it. */
export class DiagnosisCache {
  readonly #context: WebUiContext;
  readonly #addressCheck: AddressCheck | undefined;
  #doctor: Doctor | undefined;
  #diagnosis: Promise<Diagnosis> | undefined;
  /** The monotonic time at which the diagnosis is too old. */
  #expiresAtMs = Number.POSITIVE_INFINITY;

  /** The ids of the brokers that had replicas at the last diagnosis. */
  readonly brokersWithReplicas = new Set<number>();

  /** The screens share one doctor. */
  static of(context: WebUiContext): DiagnosisCache {
    const cache = caches.get(context) ?? new DiagnosisCache(context);
    caches.set(context, cache);
    return cache;
  }

  constructor(context: WebUiContext) {
    this.#context = context;
    this.#addressCheck = context.broker && new AddressCheck(context.broker, context.clock);
  }

  async doctor(): Promise<Doctor> {
    const { broker, commandPrefix } = this.#context;
    const client = await this.#context.admin();
    this.#doctor ??= new Doctor(client, {
      prefix: commandPrefix,
      observer: groupObserverOf(this.#context),
      hasActiveController: async () => broker?.activeController() !== undefined,
      brokerView: broker === undefined ? undefined : brokerInternals(broker, this.#context, this.#addressCheck),
    });
    return this.#doctor;
  }

  /** @param bypassCache true for a one-off request, such as from `ottla doctor` */
  diagnosis(bypassCache: boolean, probeTimeoutMs = PROBE_TIMEOUT_MS): Promise<Diagnosis> {
    const isRunning = this.#expiresAtMs === Number.POSITIVE_INFINITY;
    const isStale = !isRunning && (bypassCache || this.#context.clock.monotonicMs() > this.#expiresAtMs);
    if (this.#diagnosis === undefined || isStale) {
      this.#expiresAtMs = Number.POSITIVE_INFINITY;
      this.#diagnosis = this.#runDiagnosis(probeTimeoutMs);
    }
    return this.#diagnosis;
  }

  async #runDiagnosis(probeTimeoutMs: number): Promise<Diagnosis> {
    const { clock } = this.#context;
    const start = process.cpuUsage();
    try {
      const examine = async (): Promise<Diagnosis> => {
        const { findings, skipped, checked, context: ruleContext } = await (await this.doctor()).examine();
        this.brokersWithReplicas.clear();
        for (const { partitions } of ruleContext.cluster.topics.values())
          for (const { replicas } of partitions) for (const id of replicas) this.brokersWithReplicas.add(id);
        // `verdicts` are the group statuses.
        return { findings: [...findings, ...skipped], checked, verdicts: [...ruleContext.statuses.values()] };
      };
      const diagnosis = await (this.#addressCheck?.diagnose(examine, { timeoutMs: probeTimeoutMs }) ?? examine());
      // CPU time, not wall time: waiting for an unresponsive broker is no load.
      const { user, system } = process.cpuUsage(start);
      const ttlMs = (user + system) / 1000 / MAX_CPU_FRACTION;
      this.#expiresAtMs = clock.monotonicMs() + Math.min(MAX_CACHE_TTL_MS, Math.max(MIN_CACHE_TTL_MS, ttlMs));
      return diagnosis;
    } catch (error) {
      this.#diagnosis = undefined;
      throw error;
    }
  }
}

function brokerInternals(
  broker: BrokerView,
  context: WebUiContext,
  addressCheck: AddressCheck | undefined,
): BrokerInternals {
  const connectionsOf = (clientId: string, address: string): ConnectionView[] =>
    broker.connections().filter((info) => info.clientId === clientId && info.remoteAddress === address);
  const isUnreachable = (problem: ClientProblem) =>
    addressCheck?.isStuckAfterBootstrap(problem, connectionsOf(problem.clientId, problem.address));
  /** A quota that was changed or removed since then no longer explains anything. */
  const isQuotaGone = ({ subject: { quota } }: ClientProblem): boolean =>
    quota !== undefined && !broker.hasQuota(quota);
  const isGranted = ({ address, subject: { denied } }: ClientProblem): boolean => {
    if (denied === undefined) return false;
    const { principal, operation, resourceType, name } = denied;
    const [type = '', ...user] = principal.split(':');
    const permissions = broker.permissionsOf({ type, name: user.join(':') }, address);
    if (permissions === undefined) return true;
    if (operation === 'IDEMPOTENT_WRITE' && permissions.allowsAny('WRITE', 'TOPIC')) return true;
    // CREATE on the cluster allows to create any topic.
    const onCluster = operation === 'CREATE' ? permissions.authorizedOperations('CLUSTER', CLUSTER_NAME) : 0;
    return ((permissions.authorizedOperations(resourceType, name) | onCluster) & operationBit(operation)) !== 0;
  };
  const clientProblems = () =>
    broker
      .clientProblems()
      .filter((problem) => !isGranted(problem))
      .filter((problem) => (problem.kind !== 'unreachable-address' || isUnreachable(problem)) && !isQuotaGone(problem));
  return {
    nodeId: broker.node.nodeId,
    topics: () => new Map(Array.from(broker.metadata.topics(), (topic) => [topic.name, topic])),
    nodes: () =>
      new Map(
        Array.from(broker.metadata.brokers.values(), ({ id, listeners: [listener], fenced: isFenced }) => {
          const address = listener === undefined ? 'unknown' : `${listener.host}:${listener.port}`;
          return [id, { id, address, isFenced }];
        }),
      ),
    isAutoCreated: broker.isAutoCreated,
    controllers: () => broker.quorum().voters.map(({ id }) => id),
    processes: () => nodeProcessStatus(context),
    clientProblems,
    rejections: async () =>
      (await readDiagnostics(diagnosticsSource(context), { includeRejections: true })).rejections ?? [],
    lostReplicas: broker.lostReplicas,
    dataLosses: broker.dataLosses,
    storageCorruption: broker.storageCorruption,
    unwrittenRecords: broker.unwrittenRecords,
    faults: () => context.localBroker?.operations.faults() ?? [],
    allowsControl: () => permissionOf(context).isForAll,
    deliveries: broker.shareDeliveries,
  };
}
