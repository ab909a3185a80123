/** The model of a user's local instances. It predicts the result of each step without any code of the product. */
import type { Setup } from './setups.ts';

export const ADMIN_PASSWORD = 'admin-secret';
/** Bob gets the first from `--user`, and the second from `ottla users update`. */
export const BOB_PASSWORDS = ['first-secret', 'second-secret'] as const;
/** The topics that steps create and delete. All instances share the names. */
export const TOPICS = ['orders', 'payments'] as const;

/** What the user gives when creating an instance. */
export interface Plan {
  readonly setup: Setup;
  /** The port of the first broker. A second broker has the next one. */
  readonly port: number;
  /** The user's directory for its files. */
  readonly project: string;
  /** The directory with all its data. */
  directory: string;
  /** With `--user`, `sasl` includes ACLs. `tls` includes `sasl`. */
  readonly security: 'plaintext' | 'sasl' | 'tls';
  allowsControl: boolean;
  /** The value of each config in `CONFIGS` that its setup can set. */
  configValue: number;
}

/** What an instance loses with its data directory. */
export function emptyData(): Pick<ModelInstance, 'clusterId' | 'topics' | 'records' | 'bobPassword'> {
  return { clusterId: undefined, topics: new Set(), records: [], bobPassword: BOB_PASSWORDS[0] };
}

export interface ModelInstance extends Plan {
  readonly name: string;
  /**
   * A `degraded` cluster runs without its first broker. The last two are stopped: an `unmounted` directory is away with its parent,
   * and may return.
   */
  state: 'running' | 'degraded' | 'stopped' | 'unmounted' | 'deleted';
  /** Undefined from the creation of new data until the next check. */
  clusterId: string | undefined;
  /** Its live processes. Undefined from a start until the next check. */
  pids: number[] | undefined;
  topics: Set<string>;
  /** The values that each of its brokers has acknowledged. */
  records: string[];
  /** Undefined when the user is deleted. */
  bobPassword: string | undefined;
  /** The earlier release that started it last. */
  release: string | undefined;
  /** Higher for an instance that was started later. A restart does not count. */
  startOrder: number;
  /** The same for each broker's last start, where a restart counts. 0.7.0 orders instances by their oldest broker. */
  brokerStarts: number[];
  /** True from a plain stop of all its nodes until its next start. */
  isCleanlyStopped?: boolean;
}

export const isLive = ({ state }: ModelInstance): boolean => state === 'running' || state === 'degraded';
export const isMissing = ({ state }: ModelInstance): boolean => state === 'unmounted' || state === 'deleted';
export const hasBob = ({ setup, security }: Plan): boolean => setup.hasSecurityFlags && security !== 'plaintext';

export class Model {
  readonly instances = new Map<Setup, ModelInstance>();
  /** All cluster ids so far. */
  readonly clusterIds = new Set<string>();
  /** The instance that `ottla profile use` has selected. */
  selected: ModelInstance | undefined;
  #startCount = 0;

  get all(): ModelInstance[] {
    return [...this.instances.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  get live(): ModelInstance[] {
    return this.all.filter(isLive);
  }

  /** The other instance that has this one's port. A degraded cluster keeps the port of its stopped broker. */
  portHolder({ port, setup }: Plan): ModelInstance | undefined {
    return this.live.find((other) => other.port === port && other.setup !== setup);
  }

  /** The target of a client command without options: the selected instance, or else the one that was started last. */
  get defaultTarget(): ModelInstance | undefined {
    return this.selected ?? this.live.sort((a, b) => b.startOrder - a.startOrder)[0];
  }

  /** The target that 0.7.0 would choose without a selection. */
  get targetIn070(): ModelInstance | undefined {
    const oldestStart = ({ brokerStarts, state }: ModelInstance): number =>
      Math.min(...brokerStarts.slice(state === 'degraded' ? 1 : 0));
    return this.live.sort((a, b) => oldestStart(b) - oldestStart(a))[0];
  }

  /** True when an instance that was started after this one may have died. */
  mayHaveDeadRival({ startOrder }: ModelInstance): boolean {
    return this.all.some(
      (other) => other.state === 'stopped' && !other.isCleanlyStopped && Math.max(...other.brokerStarts) > startOrder,
    );
  }

  startBroker(instance: ModelInstance, id: number): void {
    instance.brokerStarts[id - 1] = ++this.#startCount;
  }

  /** Applies a successful start of all stopped nodes. */
  start(instance: ModelInstance): void {
    if (instance.state === 'running') return;
    if (instance.state === 'deleted') Object.assign(instance, emptyData());
    if (instance.state !== 'degraded') Object.assign(instance, { release: undefined, startOrder: ++this.#startCount });
    const count = instance.state === 'degraded' ? 1 : instance.setup.brokerCount;
    for (let id = 1; id <= count; id++) this.startBroker(instance, id);
    instance.state = 'running';
    instance.isCleanlyStopped = false;
    instance.pids = undefined;
  }

  /** Applies a successful restart of a live instance, after its processes have ended. */
  restart(instance: ModelInstance): void {
    const { startOrder } = instance;
    this.start(instance);
    instance.startOrder = startOrder;
  }
}
