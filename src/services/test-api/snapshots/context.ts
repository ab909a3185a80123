/**
 * The context of a snapshot or restore: the latest view of the cluster, an admin client, and the collected warnings.
 */

import { describeMetadataQuorum } from '../../../client/admin/cluster/quorum.ts';
import { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { GroupView, MetadataView, PartitionLogRange, StateView } from '../../../server/broker/operations.ts';
import { queryActiveBrokers, retryTransient } from '../force/brokers.ts';
import { FREE_SPACE_DETECTION_MS, FullDiskError, findFullDisks } from '../records/full-disks.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations } from '../test-cluster.ts';

/** Nodes that were killed need this long on a busy machine until they lead again. */
const TIMEOUT_MS = 60_000;

/** The views of all active brokers together. */
export interface ClusterStateView extends MetadataView {
  readonly brokers: readonly { readonly operations: AsyncOperations; readonly view: StateView }[];
  readonly logs: readonly PartitionLogRange[];
  readonly groups: readonly GroupView[];
  readonly transactionalIds: readonly string[];
}

/** Describes a condition that is not met yet; undefined when all are. */
type ReadinessCheck = (view: ClusterStateView) => string | undefined;

export class SnapshotContext {
  readonly session: TestApiSession;
  readonly warnings: string[] = [];
  #view: ClusterStateView | undefined;
  #client: Promise<KafkaClient> | undefined;

  constructor(session: TestApiSession) {
    this.session = session;
  }

  /** Runs an action with a new context, and closes its client afterwards. */
  static async run<T>(session: TestApiSession, action: (context: SnapshotContext) => Promise<T>): Promise<T> {
    const context = new SnapshotContext(session);
    const close = (): void => void context.#client?.then((client) => client.close()).catch(() => {});
    return session.using({ close }, () => action(context)).finally(close);
  }

  /** Created lazily: a restore after a test that changed nothing needs no client. */
  client(): Promise<KafkaClient> {
    this.#client ??= KafkaClient.create('admin', this.session.clientProperties, this.session.clientEnvironment);
    return this.#client;
  }

  /** The result of the last {@link refresh}. */
  get view(): ClusterStateView {
    if (this.#view === undefined) throw new RangeError('refresh must have resolved before the view is read');
    return this.#view;
  }

  /**
   * Polls until the view includes all committed changes and passes `check`. On timeout, throws KafkaError with the last
   * unmet condition.
   * @param fullDiskTimeoutMs how long until it throws FullDiskError, when a disk is full
   */
  async refresh(
    check: ReadinessCheck = () => undefined,
    fullDiskTimeoutMs = FREE_SPACE_DETECTION_MS,
  ): Promise<ClusterStateView> {
    const { clock } = this.session;
    const committedOffset = await this.#committedMetadataOffset();
    const startMs = clock.monotonicMs();
    const attempt = async (): Promise<ClusterStateView> => {
      const { newest, brokers } = await queryActiveBrokers(this.session, (operations) => operations.viewState());
      const all = <Item>(of: (view: StateView) => readonly Item[]): Item[] => brokers.flatMap(({ view }) => of(view));
      const view = {
        ...{ ...newest, brokers, logs: all(({ logs }) => logs), groups: all(({ groups }) => groups) },
        transactionalIds: all(({ transactionalIds }) => transactionalIds),
      };
      const lagging = brokers.find(({ view }) => !view.isReady || view.metadataOffset < committedOffset);
      const problem =
        lagging === undefined ? check(view) : `broker ${lagging.view.nodeId} does not serve its partitions yet`;
      if (problem === undefined) return view;
      const disks = clock.monotonicMs() - startMs < fullDiskTimeoutMs ? [] : await findFullDisks(this.session);
      throw disks.length > 0 ? new FullDiskError(problem, disks) : new KafkaError('BROKER_NOT_AVAILABLE', problem);
    };
    this.#view = await retryTransient(this.session, attempt, TIMEOUT_MS);
    return this.#view;
  }

  /** The active controller confirms a change before the brokers know it, unless it is a broker itself. */
  async #committedMetadataOffset(): Promise<number> {
    const { kind, nodes } = this.session.target;
    if (nodes?.nodes.every(({ roles }) => roles.includes('broker')) ?? kind === 'broker') return -1;
    return (await describeMetadataQuorum(await this.client(), { timeoutMs: TIMEOUT_MS })).highWatermark - 1;
  }

  /** Adds a warning for a rejected change. Rethrows a timeout, after which the change may still apply. */
  warnIfRejected(resource: string, error: KafkaError | undefined): void {
    if (error?.errorName === 'REQUEST_TIMED_OUT') throw error;
    const warning = error && `${resource} cannot be restored: ${error.message}`;
    if (warning !== undefined && !this.warnings.includes(warning)) this.warnings.push(warning);
  }
}
