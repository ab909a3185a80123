/** The doctor's rules for brokers, controllers, partitions and disks. A finding's `sentence` is its message. */
import { internalLast, isInternalTopic } from '../../../common/base/internal-topics.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { commandLine, formatList, nameText, subcommandLine } from '../../inspect/format.ts';
import {
  brokersText,
  diskState,
  freeSpaceText,
  majorityOf,
  quorumText,
} from '../../inspect/problems/cluster-health.ts';
import { type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import type { PartitionInfo, TopicInfo } from '../../inspect/topics.ts';
import type { BrokerInternals, ClusterHealth } from '../context.ts';
import { type Rule, rule } from '../rule.ts';
import type { Finding } from '../types.ts';

export const CONTROLLER_IS_ACTIVE = 'a controller leads the cluster';

type Partition = PartitionInfo & { readonly topic: string; readonly partition: number };

function partitionsWith(topics: Iterable<TopicInfo>, predicate: (partition: PartitionInfo) => boolean): Partition[] {
  const found = [...topics].flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((info, partition) => {
      const { leader, replicas, isr } = info;
      return predicate(info) ? { topic, partition, leader, replicas, isr } : [];
    }),
  );
  return internalLast(found, ({ topic }) => topic);
}

const outOfSync = ({ replicas, isr }: PartitionInfo): number[] => replicas.filter((id) => !isr.includes(id));
const distinct = (ids: readonly number[]): number[] => [...new Set(ids)].sort((a, b) => a - b);
const formatPartitions = (partitions: readonly Partition[]) => formatList(partitions, nameOfPartition);
const countWithVerb = ({ length }: readonly Partition[]) =>
  `${pluralize(length, 'partition')} ${plural(length, 'is', 'are')}`;

/** The topic, the partition and the broker, each when there is only one. */
function findingSubject(
  [first, ...others]: readonly Partition[],
  [node, ...otherNodes]: readonly number[],
): Finding['about'] {
  return {
    ...(first !== undefined && others.every(({ topic }) => topic === first.topic) && { topic: first.topic }),
    ...(first !== undefined && others.length === 0 && { partition: first.partition }),
    ...(node !== undefined && otherNodes.length === 0 && { node }),
  };
}

/** True for a broker that is fenced, unresponsive or not registered. */
export function isDown({ nodes, unresponsive }: ClusterHealth, id: number): boolean {
  return nodes.get(id)?.isFenced !== false || unresponsive.has(id);
}

function suggestRecovery(brokerView: BrokerInternals | undefined, ids: readonly number[]): OptionalSuggestion {
  const command = ids.length === 0 ? null : brokerView?.processes()?.recoveryCommand(ids);
  return suggest(`To bring the ${plural(ids.length, 'broker')} back`, command);
}

function underReplicated({ topics }: ClusterHealth): Partition[] {
  return partitionsWith(topics.values(), ({ leader, isr, replicas }) => leader >= 0 && isr.length < replicas.length);
}

export const CLUSTER_RULES: readonly Rule[] = [
  rule({
    names: ['no-active-controller'],
    needs: ['quorum'],
    checkName: CONTROLLER_IS_ACTIVE,
    *find({ cluster, brokerView }) {
      if (!cluster.hasNoController) return;
      const ids = brokerView?.controllers() ?? [];
      const processes = brokerView?.processes();
      // Only the launcher of the cluster knows which controllers run.
      const available = ids.filter((id) => processes?.unavailable.has(id) === false);
      const lacksMajority = processes !== undefined && available.length < majorityOf(ids.length);
      const unavailable = lacksMajority ? ids.filter((id) => !available.includes(id)) : [];
      const down = distinct([...unavailable, ...[...cluster.nodes.keys()].filter((id) => isDown(cluster, id))]);
      yield {
        severity: 'problem',
        sentence: `The cluster has no active controller: ${quorumText(ids.length, lacksMajority ? available.length : undefined)}. Topics, leaders and configs cannot change, and the metadata may be stale.`,
        evidence: down.length === 0 ? [] : [`nodes that are down: ${formatList(down)}`],
        ...suggest('To bring the controllers back', processes?.recoveryCommand(ids)),
      };
    },
  }),
  rule({
    names: ['broker-missing', 'broker-silent'],
    needs: [],
    checkName: 'all brokers answer',
    *find({ cluster, brokerView }) {
      for (const { id, address, isFenced } of cluster.nodes.values()) {
        if (!isDown(cluster, id)) continue;
        const ledPartitions = isFenced ? [] : partitionsWith(cluster.topics.values(), ({ leader }) => leader === id);
        const affected =
          ledPartitions.length > 0
            ? ledPartitions
            : underReplicated(cluster).filter((it) => outOfSync(it).includes(id));
        const state = isFenced ? (cluster.fenced?.has(id) ? 'is running but fenced' : 'is offline') : 'does not answer';
        const effect = `: ${countWithVerb(affected)} ${ledPartitions.length > 0 ? 'unavailable' : 'under-replicated'}`;
        yield {
          rule: isFenced ? ('broker-missing' as const) : ('broker-silent' as const),
          severity: ledPartitions.length > 0 ? 'problem' : 'warning',
          about: { node: id },
          sentence: `Broker ${id} ${state}${affected.length === 0 ? '' : effect}.`,
          evidence: [`address ${address}`, ...(affected.length === 0 ? [] : [formatPartitions(affected)])],
          ...suggestRecovery(brokerView, [id]),
        };
      }
    },
  }),
  rule({
    names: ['partition-without-leader'],
    needs: ['metadata'],
    checkName: 'every partition has a leader',
    *find({ cluster, prefix, brokerView }) {
      const offline = partitionsWith(cluster.topics.values(), ({ leader }) => leader < 0);
      if (offline.length === 0) return;
      const down = distinct(offline.flatMap(({ replicas }) => replicas)).filter((id) => isDown(cluster, id));
      const until = down.length === 0 ? '' : ` until ${brokersText(down)} ${plural(down.length, 'is', 'are')} back`;
      const command = commandLine(prefix, 'topics', '--describe', '--unavailable-partitions');
      const recovery = suggestRecovery(brokerView, down);
      yield {
        severity: 'problem',
        about: findingSubject(offline, down),
        sentence: `${countWithVerb(offline)} offline (no leader)${until}: ${formatPartitions(offline)}.`,
        ...(recovery.command === null ? suggest('To list the offline partitions', command) : recovery),
      };
    },
  }),
  rule({
    names: ['too-few-in-sync'],
    needs: ['metadata', 'configs'],
    checkName: 'producers with acks=all can write',
    *find({ cluster, brokerView }) {
      for (const [name, required] of internalLast([...cluster.minInsyncReplicas], ([topic]) => topic)) {
        // Apache Kafka 4 and ottla require no more replicas than a partition has.
        const isUnderMinIsr = ({ leader, isr, replicas }: PartitionInfo) =>
          leader >= 0 && isr.length < Math.min(required, replicas.length);
        const underMinIsr = partitionsWith([cluster.topics.get(name) ?? []].flat(), isUnderMinIsr);
        if (underMinIsr.length === 0) continue;
        const ids = distinct(underMinIsr.flatMap(outOfSync));
        yield {
          severity: 'problem',
          about: findingSubject(underMinIsr, ids),
          sentence: `Topic ${nameText(name)} rejects writes with acks=all: ${countWithVerb(underMinIsr)} below min.insync.replicas=${required} without ${brokersText(ids)}.`,
          evidence: [
            formatList(underMinIsr, ({ partition, isr }) => `${name}-${partition} (in sync: ${brokersText(isr)})`),
          ],
          ...suggestRecovery(brokerView, ids),
        };
      }
    },
  }),
  rule({
    names: ['min-insync-above-replicas'],
    needs: ['metadata', 'configs'],
    checkName: null,
    *find({ cluster, prefix }) {
      for (const [topic, required] of cluster.minInsyncReplicas) {
        const factor = cluster.topics.get(topic)?.partitions[0]?.replicas.length ?? required;
        if (factor >= required || isInternalTopic(topic)) continue;
        const command = subcommandLine(prefix, 'topic', 'alter', topic, '-c', `min.insync.replicas=${factor}`);
        yield {
          severity: 'note',
          about: { topic },
          sentence: `Topic ${nameText(topic)} has min.insync.replicas=${required}, but replication factor ${factor}. ottla and Apache Kafka 4 accept writes with acks=all anyway; older Kafka versions reject them.`,
          ...suggest('To match the replication factor', command),
        };
      }
    },
  }),
  rule({
    names: ['replica-out-of-sync'],
    needs: ['metadata'],
    checkName: 'all replicas are in sync',
    *find({ cluster, prefix }) {
      const all = underReplicated(cluster);
      const command = commandLine(prefix, 'topics', '--describe', '--under-replicated-partitions');
      for (const id of distinct(all.flatMap(outOfSync))) {
        // The rule `broker-missing` counts the partitions of a registered broker that is down.
        if (cluster.nodes.has(id) && isDown(cluster, id)) continue;
        const partitions = all.filter((it) => outOfSync(it).includes(id));
        yield {
          severity: 'warning',
          about: findingSubject(partitions, [id]),
          sentence: `Broker ${id} is ${cluster.nodes.has(id) ? 'out of sync' : 'offline'}: ${countWithVerb(partitions)} under-replicated.`,
          evidence: [formatPartitions(partitions)],
          ...suggest('To list the under-replicated partitions', command),
        };
      }
    },
  }),
  rule({
    names: ['disk-full', 'disk-failed'],
    needs: ['disks'],
    checkName: 'disks have space',
    *find({ cluster }) {
      for (const dir of cluster.logDirs) {
        const { node, path } = dir;
        const state = diskState(dir);
        if (state === 'failed') {
          const message = `Log directory ${path} of broker ${node} is offline after a disk failure. A restart tries it again.`;
          yield { rule: 'disk-failed', severity: 'problem', about: { node }, sentence: message };
        } else if (state !== undefined) {
          const message = `The disk of broker ${node} is ${state === 'full' ? 'full, so it rejects writes, or soon will' : state}. Delete topics or other files, or lower retention.ms, which deletes older records.`;
          const evidence = [freeSpaceText(dir), path];
          yield { severity: state === 'full' ? 'problem' : 'warning', about: { node }, sentence: message, evidence };
        }
      }
    },
  }),
  rule({
    names: ['controller-missing'],
    needs: ['quorum'],
    checkName: 'all controllers follow',
    *find({ cluster, brokerView }) {
      const { voterCount = 0, lagging = [] } = cluster.quorum ?? {};
      // A new leader has no lag for a voter before its first fetch. A node that responds as a broker will fetch soon.
      const isRunning = (id: number) => !isDown(cluster, id) || cluster.fenced?.has(id);
      const missing = lagging.filter(({ id, lagMs }) => lagMs !== undefined || !isRunning(id));
      const inSync = voterCount - missing.length;
      for (const { id, lagMs } of missing) {
        yield {
          severity: 'warning',
          about: { node: id },
          sentence: `Controller ${id} is offline or lagging: ${inSync} of ${voterCount} voters are in sync.${inSync > majorityOf(voterCount) ? '' : ' If another one fails, the quorum is lost.'}`,
          evidence: [lagMs === undefined ? 'not caught up since the last election' : `lag ${durationText(lagMs)}`],
          ...suggest('To bring the controller back', brokerView?.processes()?.recoveryCommand([id])),
        };
      }
    },
  }),
];
