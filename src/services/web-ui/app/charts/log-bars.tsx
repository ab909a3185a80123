import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { approxPrefix, formatCount } from '../../../../common/base/text/counts.ts';
import type { TopicPositions } from '../../topics/api.ts';
import { NameOptions } from '../components/name.tsx';
import { useShowAll } from '../components/table.tsx';
import { pathTo } from '../route.ts';
import { useFetch } from '../server.ts';
import './log-bars.css';

type PartitionOffsets = TopicPositions['partitions'][number];
type Group = TopicPositions['groups'][number];

/** Kafka Streams client ids contain a UUID, whose first four digits are enough to tell instances apart. */
const UUID = /([0-9a-f]{4})[0-9a-f]{4}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const REFRESH_INTERVAL_MS = 1000;
/** With more than two groups, fewer bars are shown at first. */
const INITIAL_PARTITION_COUNT = 24;

/** The partitions of a topic as bars, with the positions of one group or of those in `groupIds`. */
export function LogBars(props: {
  readonly topic: string;
  readonly groupIds: readonly string[];
  readonly title: string;
  /** The data, when the screen has them already. */
  readonly positions?: TopicPositions;
}): JSX.Element {
  const { topic, groupIds, title } = props;
  const selectedGroup = useSignal('');
  const groupFilter = groupIds.length === 1 ? (groupIds[0] ?? '') : selectedGroup.value;
  const path = `/_${pathTo('topics', topic)}/positions?group=${encodeURIComponent(groupFilter)}`;
  const fetched = useFetch<TopicPositions>(props.positions ? null : path, {
    refreshMs: REFRESH_INTERVAL_MS,
    keepPrevious: true,
  }).value;
  const { partitions = [], groups = [] } = props.positions ?? fetched ?? {};
  const sortsByLag = useSignal(false);
  const lagOf = ({ partition }: PartitionOffsets): number =>
    groups.reduce((sum, { positions }) => sum + (positions[partition]?.lag ?? 0), 0);
  const ordered = sortsByLag.value ? [...partitions].sort((a, b) => lagOf(b) - lagOf(a)) : partitions;
  const { visibleItems, showAllButton } = useShowAll(
    ordered,
    Math.ceil(INITIAL_PARTITION_COUNT / Math.max(1, groups.length / 2)),
    'partitions',
  );
  const isDense = partitions.length > 6;
  const maxOffsetSpan = partitions.reduce((max, log) => Math.max(max, log.endOffset - log.startOffset), 1);
  return (
    <section class="panel last" aria-label={title}>
      <div class="tools">
        <h2>{title}</h2>
        <span role="status" class="problem">
          {groups
            .flatMap(({ groupId, isRebalancing }) => (isRebalancing ? `${groupId} is rebalancing` : []))
            .join(', ')}
        </span>
        <span class="space" />
        {isDense && groups.length > 0 && (
          <label class="check">
            <input
              type="checkbox"
              onChange={(event) => {
                sortsByLag.value = event.currentTarget.checked;
              }}
            />
            Sort by lag
          </label>
        )}
        {groupIds.length > 1 && (
          <label class="inline">
            Group
            <select
              onChange={(event) => {
                selectedGroup.value = event.currentTarget.value;
              }}
            >
              <option value="">
                {groupFilter === '' && groups.length < groupIds.length
                  ? `${groups.length} of ${groupIds.length}`
                  : 'all'}
              </option>
              <NameOptions names={groupIds.map((id) => [id, id])} />
            </select>
          </label>
        )}
      </div>
      <ul class={isDense ? 'log-bars crowded' : 'log-bars'}>
        {visibleItems.map((log) => (
          <Bar key={log.partition} log={log} groups={groups} longest={maxOffsetSpan} />
        ))}
      </ul>
      {showAllButton}
      {groups.length > 0 && (
        <p class="legend faint" aria-hidden="true">
          <span class="holder">Member</span> <span class="swatch log" /> Log <span class="swatch commit">▲</span>{' '}
          Committed offset <span class="swatch lag" /> Lag
        </p>
      )}
    </section>
  );
}

function positionText(position: Group['positions'][number] | undefined, { endOffset }: PartitionOffsets): string {
  const { offset = null, lag = null, isLagEstimate } = position ?? {};
  const lagText = `Lag ${approxPrefix(isLagEstimate)}${formatCount(lag ?? 0)}`;
  if (offset === null) return lag ? `${lagText}, no commit` : 'No committed offset';
  if (lag === null) return `Offset ${formatCount(offset)}`;
  if (lag === 0 && offset > endOffset) return `Offset ${formatCount(offset)}, past the log end`;
  return lagText;
}

/** The members that are assigned a partition, highlighted when they change. */
function Assignee({ names, isBehind }: { readonly names: string; readonly isBehind: boolean }): JSX.Element {
  const first = useRef<string | undefined>(names);
  if (names !== first.current) first.current = undefined;
  if (names === '') return <span class={isBehind ? 'problem' : 'faint'}>unassigned</span>;
  return (
    <span key={names} title={names} class={first.current === undefined ? 'holder changed' : 'holder'}>
      {names.replaceAll(UUID, '$1…')}
    </span>
  );
}

function Bar({
  log,
  groups,
  longest: maxOffsetSpan,
}: {
  readonly log: PartitionOffsets;
  readonly groups: readonly Group[];
  readonly longest: number;
}): JSX.Element {
  const { partition, hasLeader, startOffset, endOffset } = log;
  const percentOf = (offset: number): string =>
    `${(100 * Math.max(0, Math.min(offset, endOffset) - startOffset)) / maxOffsetSpan}%`;
  const offsets =
    endOffset > startOffset ? `offsets ${formatCount(startOffset)} to ${formatCount(endOffset - 1)}` : 'empty';
  return (
    <li>
      <span>
        Partition {partition} <span class={hasLeader ? 'faint' : 'problem'}>{hasLeader ? offsets : 'offline'}</span>
      </span>
      <span class="track" aria-hidden="true">
        <span class="log" style={{ width: percentOf(endOffset) }} />
      </span>
      {groups.map(({ groupId, positions }) => {
        const { offset = null, lag = null, members = [] } = positions[partition] ?? {};
        return [
          <span key={`text ${groupId}`} class="reader">
            <a href={pathTo('groups', groupId)}>{groupId}</a> <strong>{positionText(positions[partition], log)}</strong>{' '}
            <Assignee names={members.join(', ')} isBehind={(lag ?? 0) > 0} />
          </span>,
          <span key={`track ${groupId}`} class="track" aria-hidden="true">
            {offset !== null && (
              <span class="unread" style={{ left: percentOf(offset), right: `calc(100% - ${percentOf(endOffset)})` }} />
            )}
          </span>,
        ];
      })}
    </li>
  );
}
