import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count } from '../../../base/text/counts.ts';
import type { TopicPositions } from '../../topics/api.ts';
import { useFirst } from '../parts/table.tsx';
import { to } from '../route.ts';
import { useAnswer } from '../server.ts';
import './log-bars.css';

type Log = TopicPositions['partitions'][number];
type Group = TopicPositions['groups'][number];

const UPDATE_MS = 1000;
const FIRST_PARTITIONS = 24;

/** The partitions of a topic as bars, with the positions of one group or of those in `groupIds`. */
export function LogBars(props: {
  readonly topic: string;
  readonly groupIds: readonly string[];
  readonly title: string;
}): JSX.Element {
  const { topic, groupIds, title } = props;
  const chosen = useSignal('');
  const only = groupIds.length === 1 ? (groupIds[0] ?? '') : chosen.value;
  const path = `/_${to('topics', topic)}/positions?group=${encodeURIComponent(only)}`;
  const { partitions = [], groups = [] } =
    useAnswer<TopicPositions>(path, { everyMs: UPDATE_MS, keepsLast: true }).value ?? {};
  const { shown, more } = useFirst(partitions, FIRST_PARTITIONS, 'bars');
  const longest = partitions.reduce((most, log) => Math.max(most, log.endOffset - log.startOffset), 1);
  return (
    <section class="panel" aria-label={title}>
      <div class="tools">
        <h2>{title}</h2>
        <span role="status" class="problem">
          {groups
            .flatMap(({ groupId, isRebalancing }) => (isRebalancing ? `${groupId} is rebalancing` : []))
            .join(', ')}
        </span>
        <span class="space" />
        {groupIds.length > 1 && (
          <label class="inline">
            Group
            <select
              onChange={(event) => {
                chosen.value = event.currentTarget.value;
              }}
            >
              <option value="">
                {only === '' && groups.length < groupIds.length ? `${groups.length} of ${groupIds.length}` : 'all'}
              </option>
              {groupIds.map((id) => (
                <option key={id} value={id}>
                  {id}
                </option>
              ))}
            </select>
          </label>
        )}
      </div>
      <ul class={partitions.length > 6 ? 'log-bars crowded' : 'log-bars'}>
        {shown.map((log) => (
          <Bar key={log.partition} log={log} groups={groups} longest={longest} />
        ))}
      </ul>
      {more}
      {groups.length > 0 && <p class="faint">▲ is the position of a group. The striped part after it is unread.</p>}
    </section>
  );
}

function Bar({
  log,
  groups,
  longest,
}: {
  readonly log: Log;
  readonly groups: readonly Group[];
  readonly longest: number;
}): JSX.Element {
  const { partition, hasLeader, startOffset, endOffset } = log;
  const place = (offset: number): string =>
    `${(100 * Math.max(0, Math.min(offset, endOffset) - startOffset)) / longest}%`;
  const offsets = endOffset > startOffset ? `offsets ${count(startOffset)} to ${count(endOffset - 1)}` : 'empty';
  return (
    <li>
      <span class="track" aria-hidden="true">
        <span class="log" style={{ width: place(endOffset) }} />
      </span>
      <span>
        Partition {partition} <span class={hasLeader ? 'faint' : 'problem'}>{hasLeader ? offsets : 'no leader'}</span>
      </span>
      {groups.map(({ groupId, positions }) => {
        const { offset = null, lag = null, members = [] } = positions[partition] ?? {};
        const names = members.join(', ');
        return [
          <span key={`track ${groupId}`} class="track" aria-hidden="true">
            {offset !== null && (
              <span class="unread" style={{ left: place(offset), right: `calc(100% - ${place(endOffset)})` }} />
            )}
          </span>,
          <span key={`text ${groupId}`} class="reader">
            <a href={to('groups', groupId)}>{groupId}</a>{' '}
            <span key={names} class={names === '' ? 'faint' : 'holder'}>
              {names || 'no member'}
            </span>{' '}
            {offset === null
              ? 'no position'
              : lag === null
                ? `at ${count(offset)}`
                : lag === 0
                  ? 'at the end'
                  : `${count(lag)} behind`}
          </span>,
        ];
      })}
    </li>
  );
}
