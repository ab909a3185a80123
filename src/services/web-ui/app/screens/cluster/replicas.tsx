import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { getOrInsert } from '../../../../../common/base/get-or-insert.ts';
import { formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { ClusterOverview } from '../../../api.ts';
import { pathTo } from '../../route.ts';
import './replicas.css';

type Partition = ClusterOverview['partitions'][number];

/** Unhealthy partitions come first, so they are within this limit. */
const MAX_PARTITIONS_PER_TOPIC = 32;

const nameOf = ({ topic, partition }: Partition): string => `${topic} ${partition}`;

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
    if (!entry.topic.startsWith('__')) getOrInsert(topics, entry.topic, () => []).push(entry);
  const names = [...topics.keys()].sort();
  const shownCount = [...topics.values()].reduce(
    (sum, { length }) => sum + Math.min(length, MAX_PARTITIONS_PER_TOPIC),
    0,
  );
  const isTruncated =
    view.partitions.length < view.partitionCount ||
    [...topics.values()].some(({ length }) => length > MAX_PARTITIONS_PER_TOPIC);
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
          .map(({ id, state, process, partitionsLed, partitionsFollowed, partitionsOutOfSync }) => {
            const problem =
              process !== null && process.state !== 'running' ? process.state : state === 'fenced' ? state : '';
            return (
              <section key={id} class={problem === '' ? 'broker' : 'broker down'} aria-label={`Broker ${id}`}>
                <h2>
                  Broker {id} <span class="problem">{problem}</span>
                </h2>
                <p class="faint">
                  {pluralize(partitionsLed, 'leader')}, {pluralize(partitionsFollowed, 'follower')}
                  {partitionsOutOfSync > 0 && ` (${formatCount(partitionsOutOfSync)} out of sync)`}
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
      {view.partitionCount === 0 ? (
        <p class="faint">No partitions yet.</p>
      ) : (
        <p class="chips faint">
          <span class="replica leader">leader</span>
          <span class="replica leader moved">new leader</span>
          <span class="replica follower">follower</span>
          <span class="replica out-of-sync">out of sync</span>
          {shownCount < view.partitionCount &&
            `Not shown: ${pluralize(view.partitionCount - shownCount, 'partition')}${isTruncated ? '' : ' of internal topics'}.`}
        </p>
      )}
    </section>
  );
}
