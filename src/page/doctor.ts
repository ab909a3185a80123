import type { BrokerView, ClientProblem, ConnectionView } from '../broker/broker-view.ts';
import { AddressCheck, PROBE_TIMEOUT_MS } from '../doctor/addresses.ts';
import { Doctor } from '../doctor/diagnose.ts';
import { concluded, withBrokers } from '../doctor/diagnosis.ts';
import { forDisplay } from '../doctor/display.ts';
import type { InsideFacts } from '../doctor/facts.ts';
import { getJson } from '../http/client.ts';
import { readAccounts } from '../inspect/accounts.ts';
import { CLUSTER_NAME } from '../protocol/acls.ts';
import { operationBit } from '../security/acls/authorizer.ts';
import type { Diagnosis } from './api.ts';
import { processFacts } from './cluster/process-facts.ts';
import type { PageContext, PagePart } from './context.ts';
import { accountSource, observerOf } from './group-status.ts';
import { otherPages } from './hello.ts';

const MIN_AGE_MS = 5000;
/** The fraction of CPU time that diagnoses may use. In large clusters they run less often. */
const MAX_LOAD = 0.02;
/** An older diagnosis would report resolved problems and miss new ones. */
const MAX_AGE_MS = 20_000;
/** Limits the extra delay that a frozen broker adds to the diagnosis. */
const OTHER_BROKER_MS = 4000;
/** `ottla doctor` passes on the user's timeout for probing the advertised addresses. */
const MAX_PROBE_MS = 30_000;

/** The routes of the Doctor screen, and of the findings about one group. */
export const doctor: PagePart = (context) => {
  const diagnoses = Diagnoses.of(context);
  return [
    {
      method: 'GET',
      path: '/_/doctor',
      handle: async ({ query }) => {
        const probeMs = Math.min(Number(query.get('probeMs')) || 0, MAX_PROBE_MS);
        const own = diagnoses.diagnosis(query.has('now'), Math.max(probeMs, PROBE_TIMEOUT_MS));
        if (query.has('own')) return { json: await own };
        const diagnosis = concluded(await withOtherBrokers(own, context));
        return {
          json: { ...diagnosis, findings: query.has('display') ? forDisplay(diagnosis.findings) : diagnosis.findings },
        };
      },
    },
    {
      method: 'GET',
      path: '/_/doctor/groups/:group',
      handle: async ({ params }) => {
        const findings = await (await diagnoses.doctor()).examineGroup(params['group'] ?? '');
        return { json: { findings, checked: [] } satisfies Diagnosis };
      },
    },
    {
      method: 'GET',
      path: '/_/doctor/groups/:group/evidence',
      handle: async ({ params }) => ({ json: await (await diagnoses.doctor()).evidenceOf(params['group'] ?? '') }),
    },
  ];
};

/** Adds the findings of the other brokers of a local cluster, because each knows only its own clients. */
async function withOtherBrokers(own: Promise<Diagnosis>, context: PageContext): Promise<Diagnosis> {
  const { broker } = context;
  if (broker === undefined) return own;
  const answers = otherPages(context).flatMap(({ nodeId }) => {
    const other = context.httpOf(nodeId);
    if (other === undefined || broker.metadata.brokers.get(nodeId)?.fenced) return [];
    return getJson(other, '/_/doctor?own', OTHER_BROKER_MS);
  });
  const [diagnosis, ...answered] = await Promise.all([own, ...answers]);
  return withBrokers(diagnosis, [diagnosis, ...answered.map(({ json }) => json as Diagnosis | undefined)]);
}

const shared = new WeakMap<PageContext, Diagnoses>();

/** Caches the last diagnosis, because every open tab polls for it. */
export class Diagnoses {
  readonly #context: PageContext;
  readonly #addresses: AddressCheck | undefined;
  #doctor: Doctor | undefined;
  #diagnosis: Promise<Diagnosis> | undefined;
  /** The monotonic time at which the diagnosis is too old. */
  #staleMs = Number.POSITIVE_INFINITY;

  /** The screens share one doctor. */
  static of(context: PageContext): Diagnoses {
    const diagnoses = shared.get(context) ?? new Diagnoses(context);
    shared.set(context, diagnoses);
    return diagnoses;
  }

  constructor(context: PageContext) {
    this.#context = context;
    this.#addresses = context.broker && new AddressCheck(context.broker, context.clock);
  }

  async doctor(): Promise<Doctor> {
    const { broker, terminal } = this.#context;
    const client = await this.#context.admin();
    this.#doctor ??= new Doctor(client, {
      prefix: terminal,
      observer: observerOf(this.#context),
      knowsController: async () => broker?.activeController() !== undefined,
      inside: broker === undefined ? undefined : insideFacts(broker, this.#context, this.#addresses),
    });
    return this.#doctor;
  }

  /** @param bypassCache true for a one-off request, such as from `ottla doctor` */
  diagnosis(isNew: boolean, probeMs = PROBE_TIMEOUT_MS): Promise<Diagnosis> {
    const isRunning = this.#staleMs === Number.POSITIVE_INFINITY;
    const isStale = !isRunning && (isNew || this.#context.clock.monotonicMs() > this.#staleMs);
    if (this.#diagnosis === undefined || isStale) {
      this.#staleMs = Number.POSITIVE_INFINITY;
      this.#diagnosis = this.#examine(probeMs);
    }
    return this.#diagnosis;
  }

  async #examine(probeMs: number): Promise<Diagnosis> {
    const { clock } = this.#context;
    const start = process.cpuUsage();
    try {
      const examine = async (): Promise<Diagnosis> => {
        const { findings, skipped, checked, facts } = await (await this.doctor()).examine();
        return { findings: [...findings, ...skipped], checked, verdicts: [...facts.statuses.values()] };
      };
      const diagnosis = await (this.#addresses?.diagnose(examine, { timeoutMs: probeMs }) ?? examine());
      // CPU time, not wall time: waiting for an unresponsive broker is no load.
      const { user, system } = process.cpuUsage(start);
      const restMs = (user + system) / 1000 / MAX_LOAD;
      this.#staleMs = clock.monotonicMs() + Math.min(MAX_AGE_MS, Math.max(MIN_AGE_MS, restMs));
      return diagnosis;
    } catch (error) {
      this.#diagnosis = undefined;
      throw error;
    }
  }
}

function insideFacts(broker: BrokerView, context: PageContext, addresses: AddressCheck | undefined): InsideFacts {
  const connectionsOf = (clientId: string, address: string): ConnectionView[] =>
    broker.connections().filter((info) => info.clientId === clientId && info.remoteAddress === address);
  const isLost = (problem: ClientProblem) =>
    addresses?.isLost(problem, connectionsOf(problem.clientId, problem.address));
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
    const onCluster = operation === 'CREATE' ? permissions.on('CLUSTER', CLUSTER_NAME) : 0;
    return ((permissions.on(resourceType, name) | onCluster) & operationBit(operation)) !== 0;
  };
  const clientProblems = () =>
    broker
      .clientProblems()
      .filter((problem) => !isGranted(problem))
      .filter((problem) => (problem.kind !== 'unreachable-address' || isLost(problem)) && !isQuotaGone(problem));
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
    processes: () => processFacts(context),
    clientProblems,
    rejections: async () => (await readAccounts(accountSource(context), { wantsRefusals: true })).refusals ?? [],
    lostReplicas: broker.lostReplicas,
    dataLosses: broker.dataLosses,
    storageDamage: broker.storageDamage,
    unwrittenRecords: broker.unwrittenRecords,
    faults: () => context.own?.operations.faults() ?? [],
    deliveries: broker.shareDeliveries,
  };
}
