/** A cluster whose nodes serve the schema registry under faults. It is a scenario of its own, beside that of the same seed. */
import { SCHEMAS_TOPIC } from '../../../../src/common/base/internal-topics.ts';
import { metadataRequest, metadataResponse } from '../../../../src/common/protocol/messages/03-metadata.ts';
import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { RESOURCE_TOPIC } from '../../../../src/server/metadata/metadata-image.ts';
import { ask } from '../../../schema-registry/harness.ts';
import { PartitionOracle } from '../checks/oracle.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { type Coverage, NO_COVERAGE } from '../coverage.ts';
import { Faults, newestPartitions } from '../faults.ts';
import { type ScenarioOptions, SimulationFailure } from '../scenario.ts';
import { SimulatedCluster } from '../simulated-cluster.ts';
import { CALM_LINKS } from '../simulated-internet.ts';
import { Timeline, turn } from '../timeline.ts';
import { type ListedSchema, RegistryLedger } from './ledger.ts';
import { Registries } from './registries.ts';
import { RegistryUser, schemaOf } from './users.ts';

const LIMIT_MS = 90_000;
const NODE_COUNTS = [3, 3, 1, 3, 3];
const USER_COUNT = 3;
const MIN_ACTIONS = 6;
const MAX_ACTIONS = 16;
const TOMBSTONE_MS = 300;
const LISTING = 'GET /schemas?deleted=true&subjectPrefix=:*:';
/** The requests whose answers must be the same on all nodes. */
const QUESTIONS = [
  LISTING,
  'GET /subjects',
  'GET /config/orders?defaultToGlobal=true',
  'GET /config/late?defaultToGlobal=true',
];

const PROPERTIES = {
  'auto.create.topics.enable': 'true',
  // Retention would soon delete the schemas, if their topic were an ordinary one.
  'log.retention.ms': '1000',
  // Kafka promises nothing to a reader that needs longer than this. So tombstones go only after the faults.
  'log.cleaner.delete.retention.ms': String(24 * 3_600_000),
  'log.index.size.max.bytes': '36',
};

/** Throws {@link SimulationFailure}. */
export async function runRegistryScenario(options: ScenarioOptions): Promise<Coverage> {
  try {
    return await new RegistryScenario(options).run();
  } catch (error) {
    throw new SimulationFailure(options.seed, error, '--load registry ');
  }
}

class RegistryScenario {
  readonly #cluster: SimulatedCluster;
  readonly #oracle: PartitionOracle;
  readonly #faults: Faults;
  readonly #time: Timeline;
  readonly #registries: Registries;
  readonly #ledger = new RegistryLedger();
  readonly #admin: SimulatedClient;

  constructor({ seed, trace, nodeCount = NODE_COUNTS[seed % NODE_COUNTS.length] ?? 3 }: ScenarioOptions) {
    const cluster = new SimulatedCluster({ seed, nodeCount, properties: PROPERTIES, trace });
    this.#cluster = cluster;
    this.#oracle = new PartitionOracle(cluster);
    this.#oracle.compact(SCHEMAS_TOPIC);
    cluster.observer = this.#oracle;
    // The only topic syncs every write, so any disk may lose its unsynced data.
    this.#faults = new Faults({
      cluster,
      oracle: this.#oracle,
      flushesEach: true,
      isBare: false,
      clientHosts: () => [],
    });
    this.#time = new Timeline(
      cluster,
      (touched) => {
        this.#faults.check();
        this.#oracle.check(touched);
      },
      () => JSON.stringify(newestPartitions(cluster)),
    );
    this.#registries = new Registries(cluster);
    this.#admin = new SimulatedClient(cluster, 'admin');
  }

  async run(): Promise<Coverage> {
    const cluster = this.#cluster;
    for (const node of cluster.nodes) cluster.start(node);
    await turn();
    await this.#time.until(() => cluster.nodes.every(({ isReady }) => isReady), LIMIT_MS, 'the cluster does not start');
    await this.#finish(this.#nameTopic(), 'the topic is not created');
    let isOver = false;
    const users = Array.from({ length: USER_COUNT }, (_, i) => this.#user(`user-${i}`).work(() => isOver));
    const working = Promise.all(users).catch((error: unknown) => cluster.fail('a user of the registry', error));
    await this.#chaos();
    isOver = true;
    await this.#settle();
    await this.#finish(working, 'the users do not end');
    await this.#finish(this.#deleteBehindTheBack(), 'the registries do not agree');
    this.#checkTopic();
    for (const node of cluster.nodes) cluster.kill(node);
    const { compactions, removedTombstones } = this.#oracle.counts;
    const simulatedMs = cluster.clock.monotonicMs();
    return {
      ...NO_COVERAGE,
      ...this.#ledger.counts,
      compactions,
      removedTombstones,
      simulatedMs,
      events: this.#time.events,
      faults: this.#faults.count,
    };
  }

  /** No record that was ever committed gives an id to a second schema. Which of the two a reader finds would depend on compaction. */
  #checkTopic(): void {
    for (const committed of this.#oracle.partitions) {
      for (let offset = 0; offset < committed.endOffset; offset++) {
        const value = /^\{"keytype":"SCHEMA".*?\}=(.*)$/.exec(committed.textAt(offset) ?? '')?.[1];
        if (value !== undefined) this.#ledger.saw(JSON.parse(value), `the record at offset ${offset}`);
      }
    }
  }

  #user(name: string): RegistryUser {
    return new RegistryUser(name, this.#cluster, this.#registries, this.#ledger);
  }

  /** Moves the time until some work is done. */
  async #finish(work: Promise<unknown>, failure: string): Promise<void> {
    let isDone = false;
    const end = (): void => {
      isDone = true;
    };
    work.then(end, end);
    await turn();
    await this.#time.until(() => isDone, LIMIT_MS, failure);
    await work;
  }

  /** In two runs of three, another client than the registry is the first to name the topic. */
  async #nameTopic(): Promise<void> {
    const admin = this.#admin;
    const way = this.#cluster.random.int(3);
    if (way === 0) {
      const body = { topics: [{ name: SCHEMAS_TOPIC }], allowAutoTopicCreation: true };
      await admin.request(admin.anyNode(), metadataRequest, metadataResponse, body);
    } else if (way === 1) {
      const topics = [{ name: SCHEMAS_TOPIC, numPartitions: -1, replicationFactor: -1 }];
      await admin.request(admin.anyNode(), createTopicsRequest, createTopicsResponse, { topics, timeoutMs: 2000 });
    }
  }

  async #chaos(): Promise<void> {
    const { random } = this.#cluster;
    const pauseMs = [400, 1400][random.int(2)] ?? 400;
    await this.#time.runFor(random.int(1500));
    for (let i = MIN_ACTIONS + random.int(MAX_ACTIONS - MIN_ACTIONS); i > 0; i--) {
      if (random.int(12) === 0) await this.#loseMajority();
      else if (random.int(4) === 0) await this.#recover();
      else this.#faults.happen();
      await turn();
      await this.#time.runFor(50 + random.int(pauseMs));
    }
  }

  /** Gives the users a time in which their changes succeed. */
  async #recover(): Promise<void> {
    const cluster = this.#cluster;
    cluster.internet.heal();
    cluster.internet.conditions = CALM_LINKS;
    for (const node of cluster.nodes) cluster.start(node);
    await turn();
    await this.#time.runFor(1500);
  }

  /** Cuts all nodes off from each other, until the writes at the leader have timed out. They may commit afterwards. */
  async #loseMajority(): Promise<void> {
    const cluster = this.#cluster;
    if (cluster.nodes.length === 1) return;
    cluster.trace('no node reaches another one');
    for (const host of cluster.hosts) cluster.internet.isolate(host, cluster.hosts);
    await this.#time.runFor(11_000 + cluster.random.int(3000));
    cluster.internet.heal();
  }

  async #settle(): Promise<void> {
    const cluster = this.#cluster;
    cluster.trace('all faults end');
    this.#faults.stop();
    this.#faults.levelClocks();
    const isSettled = (): boolean => {
      for (const node of cluster.nodes) {
        if (!node.isRunning) cluster.start(node);
        else if (node.lastFullLife === node.life && !this.#faults.isRecovering) cluster.kill(node);
      }
      return (
        cluster.nodes.every(({ isReady, isClosing }) => isReady && !isClosing) &&
        newestPartitions(cluster).every(({ isr, replicas }) => isr.length === replicas.length)
      );
    };
    await this.#time.until(isSettled, LIMIT_MS, 'the cluster does not settle');
  }

  /**
   * Deletes the newest schema for good while the other nodes get no request, and lets compaction remove all traces of it. All nodes
   * must notice, and the next schema must get a new id, also from a registry that reads the topic anew.
   */
  async #deleteBehindTheBack(): Promise<void> {
    const user = this.#user('last-user');
    const register = async (subject: string, doc: string): Promise<void> => {
      while (!(await user.register(this.#leaderId, subject, schemaOf(doc)))) await user.sleep(200);
    };
    await register('late', 'the newest one');
    await this.#compareAll(user);
    const configs = [{ name: 'delete.retention.ms', value: String(TOMBSTONE_MS), configOperation: 0 }];
    const resources = [{ resourceType: RESOURCE_TOPIC, resourceName: SCHEMAS_TOPIC, configs }];
    await this.#admin.request(this.#leaderId, incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, {
      resources,
    });
    // An idle registry has fetched one more record in advance.
    await user.configure(this.#leaderId, 'late');
    await user.configure(this.#leaderId, 'late');
    await user.delete(this.#leaderId, 'late');
    for (let i = 0; i < 14; i++) {
      await user.configure(this.#leaderId, 'filler');
      await user.sleep(TOMBSTONE_MS / 2);
    }
    await this.#compareAll(user);
    this.#registries.forget();
    await register('later', 'the one after it');
  }

  get #leaderId(): number {
    return Math.max(1, newestPartitions(this.#cluster)[0]?.leader ?? 1);
  }

  /** Every node answers as a registry does that reads the topic from its start. A late change of a user starts the comparison anew. */
  async #compareAll(user: RegistryUser): Promise<void> {
    for (const node of this.#cluster.nodes) {
      for (;;) {
        const before = this.#endOffset;
        const fresh = this.#registries.create(node);
        const expected = await Promise.all(QUESTIONS.map((line) => ask(fresh, line)));
        fresh.close();
        const answers = await Promise.all(QUESTIONS.map((line) => this.#registries.ask(user.name, node.id, line)));
        if (before !== this.#endOffset || [...expected, ...answers].some(({ status }) => status !== 200)) {
          await user.sleep(200);
          continue;
        }
        const [got, wanted] = [JSON.stringify(answers), JSON.stringify(expected)];
        if (got !== wanted) throw new Error(`${node.host} answers ${got}, and after a restart ${wanted}`);
        this.#ledger.checkComplete(answers[0]?.body as ListedSchema[], `the list of ${node.host}`);
        this.#ledger.counts.comparedRegistries++;
        break;
      }
    }
  }

  get #endOffset(): number {
    return Math.max(0, ...[...this.#oracle.partitions].map(({ endOffset }) => endOffset));
  }
}
