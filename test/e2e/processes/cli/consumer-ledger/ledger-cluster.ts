/** The two brokers that all scenarios share. The survivor is the controller. */
import { describeConsumerGroups } from '../../../../../src/client/admin/groups/describe-groups.ts';
import { listConsumerGroupOffsets } from '../../../../../src/client/admin/groups/group-offsets.ts';
import { createTopics } from '../../../../../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../../../../../src/client/index.ts';
import { unwrapResults } from '../../../../../src/client/results.ts';
import { partitionName } from '../../../../../src/common/base/topic-partition.ts';
import type { MetadataResponse } from '../../../../../src/common/protocol/messages/03-metadata.ts';
import type { JoinGroupResponse } from '../../../../../src/common/protocol/messages/11-join-group.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { TestCluster } from '../../../../support/clusters.ts';
import { freePort } from '../../../../support/processes.ts';
import { connectTo, produceBatch } from '../../../../support/raw-client.ts';
import { untilInSync, untilMetadataPropagated } from '../../../../support/settled.ts';
import { sendRawRequest } from '../../../../support/side-by-side.ts';
import { type Scenario, SURVIVOR, VICTIM, valueAt } from './scenario.ts';

const BATCH_BYTES = 32_000;
/** With Kafka's session timeout, a busy machine does not fence a live broker. */
const OVERRIDES = ['broker.session.timeout.ms=9000', 'min.insync.replicas=1', 'auto.leader.rebalance.enable=false'];

export class LedgerCluster {
  readonly nodes: TestCluster;
  readonly #client: KafkaClient;
  readonly #usesOfSeeds = new Map<number, number>();

  private constructor(nodes: TestCluster, client: KafkaClient) {
    this.nodes = nodes;
    this.#client = client;
  }

  static async start(): Promise<LedgerCluster> {
    const overrides = OVERRIDES.flatMap((setting) => ['--override', setting]);
    const nodes = await TestCluster.start(['--brokers', '2', '--port', `${await freePort()}`, ...overrides]);
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', nodes.bootstrap]]));
    return new LedgerCluster(nodes, client);
  }

  #addressOf(brokerId: number): string {
    const node = this.nodes.started.nodes.find(({ id }) => id === brokerId);
    return `${node?.host}:${node?.port}`;
  }

  async #createTopic(name: string, replicas: Scenario['replicas']): Promise<void> {
    unwrapResults(await createTopics(this.#client, [{ name, replicaAssignments: new Map(replicas.entries()) }]));
    await untilMetadataPropagated(this.nodes.bootstrap);
  }

  /** With fixed replicas, the name of a group, and so the seed, decides whether its coordinator dies. */
  createOffsetsTopic(): Promise<void> {
    const replicas = [SURVIVOR, VICTIM];
    return this.#createTopic('__consumer_offsets', [replicas, replicas.toReversed()]);
  }

  /** Writes the ledger of a scenario to a new topic, and returns its name. */
  async fill(scenario: Scenario): Promise<string> {
    const { seed, replicas, recordsPerPartition, lineBytes } = scenario;
    const uses = this.#usesOfSeeds.get(seed) ?? 0;
    this.#usesOfSeeds.set(seed, uses + 1);
    const name = `ledger${seed}${'x'.repeat(uses)}`;
    await this.#createTopic(name, replicas);
    for (const [partition, [leader = SURVIVOR]] of replicas.entries()) {
      const values = Array.from({ length: recordsPerPartition }, (_, offset) => valueAt(scenario, partition, offset));
      const connection = await connectTo(this.#addressOf(leader));
      while (values.length > 0)
        await produceBatch(connection, name, partition, values.splice(0, Math.floor(BATCH_BYTES / lineBytes)));
      connection.close();
    }
    return name;
  }

  async committedOffsets(name: string, { replicas }: Scenario): Promise<number[]> {
    const offsets = unwrapResults(await listConsumerGroupOffsets(this.#client, new Map([[name, undefined]]))).get(name);
    return replicas.map((_, partition) => offsets?.get(partitionName(name, partition))?.committed?.offset ?? 0);
  }

  async memberCount(groupId: string): Promise<number> {
    return unwrapResults(await describeConsumerGroups(this.#client, [groupId])).get(groupId)?.members.length ?? 0;
  }

  /** Adds a pending member (KIP-394), for which the next rebalance of a classic group waits. Returns a function that removes it. */
  async blockRebalance(groupId: string): Promise<() => Promise<unknown>> {
    const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
    const timeouts = { sessionTimeoutMs: 120_000, rebalanceTimeoutMs: 120_000 };
    const request = { groupId, memberId: '', protocolType: 'consumer', protocols, ...timeouts };
    for (const address of this.nodes.bootstrap.split(',')) {
      const { memberId } = (await sendRawRequest(address, [11, 4, request])) as Partial<JoinGroupResponse>;
      if (memberId) return () => sendRawRequest(address, [13, 2, { groupId, memberId }]);
    }
    throw new Error(`no broker accepted a pending member of ${groupId}`);
  }

  async isVictimFenced(): Promise<boolean> {
    const { brokers } = (await sendRawRequest(this.#addressOf(SURVIVOR), [
      3,
      4,
      { topics: [] },
    ])) as Partial<MetadataResponse>;
    return brokers?.length === 1;
  }

  /** Moves the leaders back to the restarted victim. */
  async restoreLeaders(): Promise<void> {
    const { bootstrap } = this.nodes;
    await untilInSync(this.nodes);
    const election = ['--bootstrap-server', bootstrap, '--election-type', 'preferred', '--all-topic-partitions'];
    const { code, stderr } = await ottla('kafka-leader-election', election);
    if (code !== 0) throw new Error(`the leader election failed: ${stderr}`);
    await untilMetadataPropagated(bootstrap);
  }

  async close(): Promise<void> {
    this.#client.close();
    await this.nodes.purge();
  }
}
