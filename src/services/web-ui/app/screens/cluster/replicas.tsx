import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { getOrInsert } from '../../../../../common/base/get-or-insert.ts';
import { isInternalTopic } from '../../../../../common/base/internal-topics.ts';
import { formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { ClusterOverview, NodeSummary } from '../../../api.ts';
import { pathTo } from '../../route.ts';
import './replicas.css';

type Partition = ClusterOverview['partitions'][number];

/** Unhealthy partitions come first, so they are within this limit. */
const MAX_PARTITIONS_PER_TOPIC = 32;

const nameOf = ({ topic, partition }: Partition): string => `${topic} ${partition}`;

/** A node's replicas, without those of internal topics. */
export const userReplicaCount = (node: NodeSummary, name: keyof NonNullable<NodeSummary['internal']>): number =>
  node[name] - (node.internal?.[name] ?? 0);

/** The reason why a node is down; undefined when it is not. */
export function downState({ state, process }: NodeSummary): string | undefined {
  if (process !== null && process.state !== 'running') return process.state;
  return state === 'fenced' ? state : undefined;
}

/** The partitions whose leader has changed since they were first rendered. */
function useLeaderChanges(partitions: readonly Partition[]): ReadonlySet<Partition> {
  const initialLeaders = useRef(new Map<string, number>());
  const hasMoved = (entry: Partition): boolean =>
    getOrInsert(initialLeaders.current, nameOf(entry), () => entry.leader) !== entry.leader;
  return new Set(partitions.filter(hasMoved));
}

/** The brokers side by side, with their replicas of each topic. */
export function Replicas({ view }: { readonly view: ClusterOverview }): JSX.Element {
  const moved = useLeaderChanges(view.partitions);
  const topics = new Map<string, Partition[]>();
  for (const entry of view.partitions)
    if (!isInternalTopic(entry.topic)) getOrInsert(topics, entry.topic, () => []).push(entry);
  const names = [...topics.keys()].sort();
  const shownCount = [...topics.values()].reduce(
    (sum, { length }) => sum + Math.min(length, MAX_PARTITIONS_PER_TOPIC),
    0,
  );
  const hiddenCount = view.partitionCount - (view.internal?.partitionCount ?? 0) - shownCount;
  const chip = (entry: Partition, id: number): JSX.Element => {
    const role = entry.leader === id ? 'leader' : entry.isr.includes(id) ? 'follower' : 'out of sync';
    const isNew = role === 'leader' && moved.has(entry);
    return (
      <span
        key={`${entry.partition} ${role}`}
        class={`replica ${role.replaceAll(' ', '-')}${isNew ? ' moved' : ''}`}
        title={role}
      >
        {entry.partition}
        <span class="unseen"> {isNew ? 'new leader' : role}, </span>
      </span>
    );
  };
  return (
    <section class="panel replicas" aria-label="Replicas">
      <div
        class="brokers"
        style={{ '--rows': names.length + 2, '--name-width': `${Math.max(0, ...names.map(({ length }) => length))}ch` }}
      >
        {view.nodes
          .filter(({ isBroker }) => isBroker)
          .map((node) => {
            const { id } = node;
            const problem = downState(node);
            const outOfSync = userReplicaCount(node, 'partitionsOutOfSync');
            return (
              <section key={id} class={problem === undefined ? 'broker' : 'broker down'} aria-label={`Broker ${id}`}>
                <h2>
                  Broker {id} <span class="problem">{problem}</span>
                </h2>
                <p class="faint">
                  {pluralize(userReplicaCount(node, 'partitionsLed'), 'leader')},{' '}
                  {pluralize(userReplicaCount(node, 'partitionsFollowed'), 'follower')}
                  {outOfSync > 0 && ` (${formatCount(outOfSync)} out of sync)`}
                </p>
                {names.map((topic, index) => {
                  const all = topics.get(topic) ?? [];
                  const hosted = all
                    .slice(0, MAX_PARTITIONS_PER_TOPIC)
                    .filter(({ replicas }) => replicas.includes(id))
                    .sort((a, b) => a.partition - b.partition);
                  return (
                    hosted.length > 0 && (
                      <p key={topic} class="chips" style={{ gridRow: String(index + 3) }}>
                        <a href={pathTo('topics', topic)}>{topic}</a>
                        {hosted.map((entry) => chip(entry, id))}
                        {all.length > MAX_PARTITIONS_PER_TOPIC && <span class="faint">and more</span>}
                      </p>
                    )
                  );
                })}
              </section>
            );
          })}
      </div>
      {shownCount + hiddenCount === 0 ? (
        <p class="faint">No partitions yet.</p>
      ) : (
        <p class="chips faint">
          <span class="replica leader">leader</span>
          <span class="replica leader moved">new leader</span>
          <span class="replica follower">follower</span>
          <span class="replica out-of-sync">out of sync</span>
          {hiddenCount > 0 && `Not shown: ${pluralize(hiddenCount, 'partition')}.`}
        </p>
      )}
    </section>
  );
}
