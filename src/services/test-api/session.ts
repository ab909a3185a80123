import { withCause } from '../../admin/inspect/problems/cause.ts';
import { type ClientEnvironment, KafkaClient } from '../../client/index.ts';
import { withClientDefaults } from '../../client/timeout-defaults.ts';
import { TEST_API_CLIENT_ID, withClientId } from '../../common/base/client-ids.ts';
import { type Clock, systemClock } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { countControllers } from '../../local/cluster/faults/unavailable-nodes.ts';
import type { TestCluster } from './test-cluster.ts';

const API_TIMEOUT_MS = 10_000;
/** Short, so that a request to a paused broker soon fails over to another. */
const REQUEST_TIMEOUT_MS = 2500;
/** An external cluster may be remote or busy, so it gets Kafka's default, or the user's `request.timeout.ms`. */
const EXTERNAL_TIMEOUT_MS = 30_000;

const FAILOVER_HINT = 'Their partitions and groups move after some seconds, if a majority of the controllers runs.';
/** The errors that already list the nodes that are down. */
const annotatedErrors = new WeakSet<KafkaError>();

/** A client that a call uses. */
export interface Closable {
  close(): void;
}

/** The cause of a timeout is often a node that the test itself has broken. */
function withDownNodes(error: unknown, { nodes }: TestCluster): unknown {
  if (!(error instanceof KafkaError) || error.errorName !== 'REQUEST_TIMED_OUT' || annotatedErrors.has(error))
    return error;
  const downNodes = (nodes?.nodes ?? []).flatMap(({ id, state }) => (state === 'running' ? [] : `${id} (${state})`));
  if (downNodes.length === 0) return error;
  const annotated = new KafkaError(
    error.errorName,
    `${error.message}\nThese nodes are not running: ${downNodes.join(', ')}. ${FAILOVER_HINT}`,
    {
      cause: error,
    },
  );
  annotatedErrors.add(annotated);
  return annotated;
}

/**
 * Creates the Kafka clients of test API calls, and closes them all when the broker closes or the caller disconnects.
 */
export class TestApiSession {
  readonly target: TestCluster;
  readonly clock: Clock;
  readonly clientEnvironment: Partial<ClientEnvironment>;
  /** The clients of the calls that are not finished. */
  readonly #clients = new Set<Closable>();
  #isEnded = false;

  constructor(target: TestCluster) {
    this.target = target;
    const localControllers = async () => target.nodes && countControllers(target.nodes.nodes);
    this.clientEnvironment = { localControllers, ...target.clientEnvironment };
    this.clock = this.clientEnvironment.clock ?? systemClock;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Makes all running and later calls fail. */
  readonly end = (): void => {
    this.#isEnded = true;
    for (const client of this.#clients) client.close();
  };

  /** Throws KafkaError BROKER_NOT_AVAILABLE after {@link end}. */
  checkOpen(): void {
    if (this.#isEnded) throw new KafkaError('BROKER_NOT_AVAILABLE', `the ${this.target.kind} is closed`);
  }

  get clientProperties(): Map<string, string> {
    this.checkOpen();
    const configured = new Map(this.target.clientProperties());
    const externalTimeoutMs = Number(configured.get('request.timeout.ms')) || EXTERNAL_TIMEOUT_MS;
    const isExternal = this.target.external !== undefined;
    const timeouts = {
      'request.timeout.ms': String(isExternal ? externalTimeoutMs : REQUEST_TIMEOUT_MS),
      'default.api.timeout.ms': String(isExternal ? 2 * externalTimeoutMs : API_TIMEOUT_MS),
    };
    return withClientId(withClientDefaults(Object.entries(timeouts), configured), TEST_API_CLIENT_ID);
  }

  /** Runs an action that uses a client. {@link end} closes the client, which makes the action fail. */
  async using<T>(client: Closable, action: () => Promise<T>): Promise<T> {
    this.#clients.add(client);
    try {
      this.checkOpen();
      return await action();
    } catch (error) {
      this.checkOpen();
      throw withDownNodes(await withCause(error), this.target);
    } finally {
      this.#clients.delete(client);
    }
  }

  /** Like {@link using}, for a streamed result. Closes the client when the caller stops iterating. */
  async *streaming<T>(client: Closable, chunks: AsyncIterable<T>): AsyncGenerator<T, void> {
    this.#clients.add(client);
    try {
      this.checkOpen();
      yield* chunks;
    } catch (error) {
      this.checkOpen();
      throw withDownNodes(await withCause(error), this.target);
    } finally {
      this.#clients.delete(client);
      client.close();
    }
  }

  /** Runs an action with a new admin client. */
  async withClient<T>(
    action: (client: KafkaClient) => Promise<T>,
    settings: readonly [string, string][] = [],
  ): Promise<T> {
    const properties = new Map([...this.clientProperties, ...settings]);
    const client = await KafkaClient.create('admin', properties, this.clientEnvironment);
    try {
      return await this.using(client, () => action(client));
    } finally {
      client.close();
    }
  }
}
