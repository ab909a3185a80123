import { internalLast, isInternalTopic } from '../../base/internal-topics.ts';
import { counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import { brokersText, diskState, freeSpaceText, majorityOf, quorumText } from '../../inspect/problems/facts.ts';
import { type OptionalSuggestion, suggest } from '../../inspect/suggestion.ts';
import type { PartitionFacts, TopicFacts } from '../../inspect/topics.ts';
import { commandLine, listed, nameText, subcommandLine } from '../../inspect/words.ts';
import type { ClusterFacts, InsideFacts } from '../facts.ts';
import { type Rule, rule } from '../rule.ts';
import type { Finding } from '../types.ts';

export const CONTROLLER_IS_ACTIVE = 'a controller leads the cluster';

type Partition = PartitionFacts & { readonly topic: string; readonly partition: number };

function partitionsWith(topics: Iterable<TopicFacts>, isWanted: (partition: PartitionFacts) => boolean): Partition[] {
  const found = [...topics].flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((facts, partition) => {
      const { leader, replicas, isr } = facts;
      return isWanted(facts) ? { topic, partition, leader, replicas, isr } : [];
    }),
  );
  return internalLast(found, ({ topic }) => topic);
}

const outOfSync = ({ replicas, isr }: PartitionFacts): number[] => replicas.filter((id) => !isr.includes(id));
const distinct = (ids: readonly number[]): number[] => [...new Set(ids)].sort((a, b) => a - b);
const names = (partitions: readonly Partition[]) => listed(partitions, (it) => `${it.topic}-${it.partition}`);
const are = ({ length }: readonly Partition[]) => `${counted(length, 'partition')} ${plural(length, 'is', 'are')}`;

/** The topic, the partition and the broker, each when there is only one. */
function about([first, ...others]: readonly Partition[], [node, ...otherNodes]: readonly number[]): Finding['about'] {
  return {
    ...(first !== undefined && others.every(({ topic }) => topic === first.topic) && { topic: first.topic }),
    ...(first !== undefined && others.length === 0 && { partition: first.partition }),
    ...(node !== undefined && otherNodes.length === 0 && { node }),
  };
}

/** True for a broker that is fenced, unresponsive or not registered. */
export function isDown({ nodes, silent }: ClusterFacts, id: number): boolean {
  return nodes.get(id)?.isFenced !== false || silent.has(id);
}

function suggestRecovery(inside: InsideFacts | undefined, ids: readonly number[]): OptionalSuggestion {
  const command = ids.length === 0 ? null : inside?.processes()?.recoveryCommand(ids);
  return suggest(`To bring the ${plural(ids.length, 'broker')} back`, command);
}

function underReplicated({ topics }: ClusterFacts): Partition[] {
  return partitionsWith(topics.values(), ({ leader, isr, replicas }) => leader >= 0 && isr.length < replicas.length);
}

export const CLUSTER_RULES: readonly Rule[] = [
  rule({
    names: ['no-active-controller'],
    needs: ['quorum'],
    healthy: CONTROLLER_IS_ACTIVE,
    *find({ cluster, inside }) {
      if (!cluster.hasNoController) return;
      const ids = inside?.controllers() ?? [];
      const processes = inside?.processes();
      // Only the launcher of the cluster knows which controllers run.
      const present = ids.filter((id) => processes?.unavailable.has(id) === false);
      const isCounted = processes !== undefined && present.length < majorityOf(ids.length);
      const absent = isCounted ? ids.filter((id) => !present.includes(id)) : [];
      const down = distinct([...absent, ...[...cluster.nodes.keys()].filter((id) => isDown(cluster, id))]);
      yield {
        severity: 'problem',
        sentence: `The cluster has no active controller: ${quorumText(ids.length, isCounted ? present.length : undefined)}. Topics, leaders and configs cannot change, and the metadata may be stale.`,
        evidence: down.length === 0 ? [] : [`nodes that are down: ${listed(down)}`],
        ...suggest('To bring the controllers back', processes?.recoveryCommand(ids)),
      };
    },
  }),
  rule({
    names: ['broker-missing', 'broker-silent'],
    needs: [],
    healthy: 'all brokers answer',
    *find({ cluster, inside }) {
      for (const { id, address, isFenced } of cluster.nodes.values()) {
        if (!isDown(cluster, id)) continue;
        const led = isFenced ? [] : partitionsWith(cluster.topics.values(), ({ leader }) => leader === id);
        const affected = led.length > 0 ? led : underReplicated(cluster).filter((it) => outOfSync(it).includes(id));
        const state = isFenced ? (cluster.fenced?.has(id) ? 'is running but fenced' : 'is offline') : 'does not answer';
        const effect = `: ${are(affected)} ${led.length > 0 ? 'unavailable' : 'under-replicated'}`;
        yield {
          rule: isFenced ? ('broker-missing' as const) : ('broker-silent' as const),
          severity: led.length > 0 ? 'problem' : 'warning',
          about: { node: id },
          sentence: `Broker ${id} ${state}${affected.length === 0 ? '' : effect}.`,
          evidence: [`address ${address}`, ...(affected.length === 0 ? [] : [names(affected)])],
          ...suggestRecovery(inside, [id]),
        };
      }
    },
  }),
  rule({
    names: ['partition-without-leader'],
    needs: ['metadata'],
    healthy: 'every partition has a leader',
    *find({ cluster, prefix, inside }) {
      const offline = partitionsWith(cluster.topics.values(), ({ leader }) => leader < 0);
      if (offline.length === 0) return;
      const down = distinct(offline.flatMap(({ replicas }) => replicas)).filter((id) => isDown(cluster, id));
      const until = down.length === 0 ? '' : ` until ${brokersText(down)} ${plural(down.length, 'is', 'are')} back`;
      const command = commandLine(prefix, 'topics', '--describe', '--unavailable-partitions');
      const recovery = suggestRecovery(inside, down);
      yield {
        severity: 'problem',
        about: about(offline, down),
        sentence: `${are(offline)} offline (no leader)${until}: ${names(offline)}.`,
        ...(recovery.command === null ? suggest('To list the offline partitions', command) : recovery),
      };
    },
  }),
  rule({
    names: ['too-few-in-sync'],
    needs: ['metadata', 'configs'],
    healthy: 'producers with acks=all can write',
    *find({ cluster, inside }) {
      for (const [name, required] of internalLast([...cluster.minInsyncReplicas], ([topic]) => topic)) {
        // Apache Kafka 4 and ottla require no more replicas than a partition has.
        const isBelow = ({ leader, isr, replicas }: PartitionFacts) =>
          leader >= 0 && isr.length < Math.min(required, replicas.length);
        const below = partitionsWith([cluster.topics.get(name) ?? []].flat(), isBelow);
        if (below.length === 0) continue;
        const ids = distinct(below.flatMap(outOfSync));
        yield {
          severity: 'problem',
          about: about(below, ids),
          sentence: `Topic ${nameText(name)} rejects writes with acks=all: ${are(below)} below min.insync.replicas=${required} without ${brokersText(ids)}.`,
          evidence: [listed(below, ({ partition, isr }) => `${name}-${partition} (in sync: ${brokersText(isr)})`)],
          ...suggestRecovery(inside, ids),
        };
      }
    },
  }),
  rule({
    names: ['min-insync-above-replicas'],
    needs: ['metadata', 'configs'],
    healthy: null,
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
    healthy: 'all replicas are in sync',
    *find({ cluster, prefix }) {
      const all = underReplicated(cluster);
      const command = commandLine(prefix, 'topics', '--describe', '--under-replicated-partitions');
      for (const id of distinct(all.flatMap(outOfSync))) {
        // The rule `broker-missing` counts the partitions of a registered broker that is down.
        if (cluster.nodes.has(id) && isDown(cluster, id)) continue;
        const partitions = all.filter((it) => outOfSync(it).includes(id));
        yield {
          severity: 'warning',
          about: about(partitions, [id]),
          sentence: `Broker ${id} is ${cluster.nodes.has(id) ? 'out of sync' : 'offline'}: ${are(partitions)} under-replicated.`,
          evidence: [names(partitions)],
          ...suggest('To list the under-replicated partitions', command),
        };
      }
    },
  }),
  rule({
    names: ['disk-full', 'disk-failed'],
    needs: ['disks'],
    healthy: 'disks have space',
    *find({ cluster }) {
      for (const dir of cluster.logDirs) {
        const { node, path } = dir;
        const state = diskState(dir);
        if (state === 'failed') {
          const sentence = `Log directory ${path} of broker ${node} is offline after a disk failure. A restart tries it again.`;
          yield { rule: 'disk-failed', severity: 'problem', about: { node }, sentence };
        } else if (state !== undefined) {
          const sentence = `The disk of broker ${node} is ${state === 'full' ? 'full, so it rejects writes, or soon will' : state}. Delete topics or other files, or lower retention.ms.`;
          const evidence = [freeSpaceText(dir), path];
          yield { severity: state === 'full' ? 'problem' : 'warning', about: { node }, sentence, evidence };
        }
      }
    },
  }),
  rule({
    names: ['controller-missing'],
    needs: ['quorum'],
    healthy: 'all controllers follow',
    *find({ cluster, inside }) {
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
          ...suggest('To bring the controller back', inside?.processes()?.recoveryCommand([id])),
        };
      }
    },
  }),
];
