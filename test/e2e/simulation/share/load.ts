import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { RESOURCE_GROUP } from '../../../../src/server/metadata/metadata-image.ts';
import type { TopicContext } from '../clients/actors.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { LOCK_DURATION_MS, ShareLedger, type ShareRules } from './ledger.ts';
import { ShareMember } from './member.ts';

const MEMBER_NAMES = ['sharer-0', 'sharer-1', 'sharer-2'];

/** Counts of what the members of a share group did. */
export const NO_SHARE_COUNTS = {
  /** Records that were acquired in the mode `batch_optimized`. */
  sharedByBatch: 0,
  /** Records that were acquired in the mode `record_limit`. */
  sharedByRecord: 0,
  redeliveries: 0,
  /** Deliveries whose count is the limit. */
  lastDeliveries: 0,
  acceptAcknowledgements: 0,
  releaseAcknowledgements: 0,
  rejectAcknowledgements: 0,
  renewAcknowledgements: 0,
  gapAcknowledgements: 0,
  /** Acknowledgements that came after the end of their lock. */
  lostLocks: 0,
  endedShareMembers: 0,
};

/** The properties of brokers that serve a share group. */
export function shareProperties(nodeCount: number): Record<string, string> {
  return {
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': String(Math.min(3, nodeCount)),
    'share.coordinator.state.topic.min.isr': String(Math.min(2, nodeCount)),
    'share.coordinator.snapshot.update.records.per.snapshot': '8',
    'share.coordinator.state.topic.prune.interval.ms': '1500',
    'share.coordinator.cold.partition.snapshot.interval.ms': '2000',
    'group.share.assignment.interval.ms': '0',
    'group.share.initialize.retry.interval.ms': '5000',
    'group.share.min.heartbeat.interval.ms': '400',
    'group.share.heartbeat.interval.ms': '400',
    'group.share.min.session.timeout.ms': '2000',
    'group.share.session.timeout.ms': '2000',
    'group.share.min.record.lock.duration.ms': String(LOCK_DURATION_MS),
    'group.share.record.lock.duration.ms': String(LOCK_DURATION_MS),
    'group.share.partition.max.record.locks': '100',
  };
}

/** The things that all members of the share group have in common. */
export interface ShareGroup extends TopicContext {
  readonly groupId: string;
  readonly rules: ShareRules;
  /** By partition. */
  readonly ledgers: readonly ShareLedger[];
  readonly counts: typeof NO_SHARE_COUNTS;
  /** Members are slow or die only during the faults. */
  phase: 'faults' | 'calm' | 'over';
}

/** A share group that reads the permanent topic from its start. A new member replaces each one that ends. */
export class ShareLoad {
  readonly group: ShareGroup;
  readonly memberNames = MEMBER_NAMES;
  readonly #client: SimulatedClient;
  #members: Promise<unknown> | undefined;

  constructor(context: TopicContext) {
    const { cluster, oracle, topic, topicId, partitionCount } = context;
    const rules = { deliveryLimit: [2, 5, 10][cluster.random.int(3)] ?? 5, isReadCommitted: cluster.random.int(3) > 0 };
    const ledgers = Array.from(
      { length: partitionCount },
      (_, i) => new ShareLedger(`${topic}-${i}`, oracle.committed(topicId, i), rules),
    );
    this.group = { ...context, groupId: 'sharing', rules, ledgers, counts: { ...NO_SHARE_COUNTS }, phase: 'faults' };
    this.#client = new SimulatedClient(cluster, 'share-admin');
  }

  start(): void {
    this.#client.run(async () => {
      await this.#configure();
      this.#members = Promise.all(
        MEMBER_NAMES.map(async (name) => {
          while (this.group.phase !== 'over') await new ShareMember(this.group, name).run();
        }),
      );
      await this.#members;
    });
  }

  // A broker that does not know the configs yet would start at the end of the log. So the members wait for all brokers.
  async #configure(): Promise<void> {
    const client = this.#client;
    const { groupId, rules, cluster } = this.group;
    cluster.trace(`the share group has ${JSON.stringify(rules)}`);
    const configs = Object.entries({
      'share.auto.offset.reset': 'earliest',
      'share.delivery.count.limit': String(rules.deliveryLimit),
      'share.isolation.level': rules.isReadCommitted ? 'read_committed' : 'read_uncommitted',
    }).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const body = { resources: [{ resourceType: RESOURCE_GROUP, resourceName: groupId, configs }] };
    while (
      cluster.nodes.some(
        ({ server }) => server?.internals.loader.image.configs(RESOURCE_GROUP, groupId).size !== configs.length,
      )
    ) {
      await client.request(client.anyNode(), incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, body);
      await client.sleep(100);
    }
  }

  /** True when the members have begun to work. */
  get hasStarted(): boolean {
    return this.#members !== undefined;
  }

  calmDown(): void {
    this.group.phase = 'calm';
  }

  get unfinished(): string[] {
    return this.group.ledgers.flatMap(({ owed }) => owed ?? []);
  }

  /** Stops the members, checks the delivery counts, and calls `done`. */
  finish(done: () => void): void {
    this.group.phase = 'over';
    this.#client.run(async () => {
      await this.#members;
      for (const ledger of this.group.ledgers) ledger.checkSettled();
      done();
    });
  }
}
