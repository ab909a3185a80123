import { getOrInsert } from '../../base/get-or-insert.ts';
import { getJson } from '../../http/client.ts';
import type { PageContext } from '../context.ts';
import { type Backlogs, GroupWatch } from '../flow/group-watch.ts';
import type { ConnectionsAnswer, SeenConnection } from './api.ts';
import { type Application, findApplications } from './applications.ts';
import { Latest } from './latest.ts';
import { SeenConnections } from './seen-connections.ts';
import type { Wiretap } from './wiretap.ts';

const PEER_TIMEOUT_MS = 3000;

/** The clients and groups of the whole cluster at one point in time. */
export interface Findings {
  readonly connections: readonly SeenConnection[];
  /** Without the connections of brokers and of ottla itself. */
  readonly applications: readonly Application[];
  /** Undefined until the coordinators have responded. */
  readonly backlogs: Backlogs | undefined;
  /** The reason why `lagSnapshot` is missing or stale. */
  readonly error: unknown;
  readonly silentBrokers: readonly number[];
}

const surveys = new WeakMap<PageContext, Survey>();

/** Collects the connections of all brokers and the groups on demand, for the Flow and Clients screens. */
export class Survey {
  readonly #context: PageContext;
  readonly #own: SeenConnections | undefined;
  readonly #brokers = new Map<number, Latest<readonly SeenConnection[] | null>>();
  readonly #backlogs: Latest<Backlogs>;
  /** Tracks the errors of this broker's clients. */
  tap: Wiretap | undefined;
  /**
   * The number of browsers that show client errors. While there is one, all brokers scan their responses for errors.
   */
  errorViewerCount = 0;

  static of(context: PageContext): Survey {
    const survey = surveys.get(context) ?? new Survey(context);
    surveys.set(context, survey);
    return survey;
  }

  private constructor(context: PageContext) {
    const { broker, clock } = context;
    const groups = new GroupWatch(context);
    this.#context = context;
    this.#own = broker && new SeenConnections(context, broker);
    this.#backlogs = new Latest(clock, () => groups.read());
  }

  async ownConnections(): Promise<SeenConnection[]> {
    return (await this.#own?.look(this.tap)) ?? [];
  }

  /** Waits for the initial data, so that a new browser does not get a partial view. */
  async prepare(): Promise<void> {
    await Promise.all([this.#backlogs, ...this.#sources().values()].map((source) => source.prepare()));
  }

  async look(): Promise<Findings> {
    const [backlogs, ...answers] = await Promise.all([
      this.#backlogs.get(),
      ...[...this.#sources()].map(async ([nodeId, source]) => ({ nodeId, seen: await source.get() })),
    ]);
    const connections = answers.flatMap(({ seen }) => seen ?? []);
    const groups = backlogs?.groups ?? [];
    const applications = findApplications(
      connections.filter(({ summary }) => summary.kind === 'client'),
      groups.flatMap(({ members }) => members),
      new Map(groups.map(({ groupId, reads }) => [groupId, reads.map(({ topic }) => topic)])),
    );
    const silentBrokers = answers.flatMap(({ nodeId, seen }) => (seen === null ? nodeId : []));
    return { connections, applications, backlogs, error: this.#backlogs.error, silentBrokers };
  }

  #sources(): ReadonlyMap<number, Latest<readonly SeenConnection[] | null>> {
    const { broker, clock } = this.#context;
    const ids = broker === undefined ? [] : [broker.node.nodeId, ...broker.metadata.brokers.keys()];
    for (const id of this.#brokers.keys()) if (!ids.includes(id)) this.#brokers.delete(id);
    for (const id of ids) getOrInsert(this.#brokers, id, () => new Latest(clock, () => this.#connectionsOf(id)));
    return this.#brokers;
  }

  async #connectionsOf(nodeId: number): Promise<readonly SeenConnection[] | null> {
    if (nodeId === this.#context.broker?.node.nodeId) return this.ownConnections();
    const target = this.#context.httpOf(nodeId);
    const path = `/_/connections${this.errorViewerCount > 0 ? '?errors' : ''}`;
    const answer = target && (await getJson(target, path, PEER_TIMEOUT_MS));
    return (answer?.json as ConnectionsAnswer | undefined)?.connections ?? null;
  }
}
