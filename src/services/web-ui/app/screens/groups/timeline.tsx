import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { memberName } from '../../../../../admin/doctor/member-name.ts';
import { pluralize } from '../../../../../common/base/text/counts.ts';
import type { GroupTimelineEntry } from '../../../api.ts';
import { TruncatedName } from '../../components/name.tsx';
import { useShowAll } from '../../components/table.tsx';
import { formatExactTime, formatTime } from '../../times.ts';

/** Events less than this far apart form one burst, such as a rebalance. Each burst is a column. */
const BURST_GAP_MS = 1000;
const MAX_BURSTS = 40;
const MAX_LANES = 30;
const INITIAL_EVENTS = 30;

interface EventBurst {
  readonly timeMs: number;
  readonly events: GroupTimelineEntry[];
}

/** The row of one member, from its first to its last event. */
interface Lane {
  readonly memberId: string;
  clientId: string | null;
  firstNumber: number;
  lastNumber: number;
}

function groupIntoBursts(events: readonly GroupTimelineEntry[]): EventBurst[] {
  const bursts: EventBurst[] = [];
  let lastMs = Number.NEGATIVE_INFINITY;
  for (const event of events) {
    const burst = bursts.at(-1);
    if (burst !== undefined && event.timeMs - lastMs < BURST_GAP_MS) burst.events.push(event);
    else bursts.push({ timeMs: event.timeMs, events: [event] });
    lastMs = event.timeMs;
  }
  return bursts.slice(-MAX_BURSTS);
}

function lanesOf(events: readonly GroupTimelineEntry[]): Lane[] {
  const lanes = new Map<string, Lane>();
  for (const { memberId, clientId, kind, number } of events) {
    if (memberId === null) continue;
    let lane = lanes.get(memberId);
    if (lane === undefined) {
      // The member's join event may have been evicted.
      lane = { memberId, clientId, firstNumber: kind === 'joined' ? number : -1, lastNumber: Number.MAX_SAFE_INTEGER };
      lanes.set(memberId, lane);
    }
    lane.clientId ??= clientId;
    if (kind === 'left' || kind === 'expired') lane.lastNumber = number;
  }
  return [...lanes.values()].slice(-MAX_LANES);
}

/** A short label for a table cell. */
function shortText({ kind, partitions }: GroupTimelineEntry): string {
  switch (kind) {
    case 'joined':
      return 'joined';
    case 'left':
      return 'left';
    case 'expired':
      return 'expired';
    case 'assigned':
      return pluralize(
        partitions.reduce((sum, topic) => sum + topic.partitions.length, 0),
        'partition',
      );
    case 'rebalance':
      return 'rebalance';
    case 'empty':
      return 'empty';
    case 'other':
      return '';
  }
}

/** The events of a group, as a table with a lane for each member and as a list. */
export function Timeline({ events }: { readonly events: readonly GroupTimelineEntry[] }): JSX.Element {
  const container = useRef<HTMLElement>(null);
  const selectedTimeMs = useSignal<number | undefined>(undefined);
  const newest = events.at(-1)?.number;
  useLayoutEffect(() => {
    container.current?.scrollTo({ left: container.current.scrollWidth });
  }, [newest]);
  if (events.length === 0) {
    return (
      <section class="panel">
        <h2>Events</h2>
        <p class="faint">No joins, leaves or rebalances since the broker started.</p>
      </section>
    );
  }
  const bursts = groupIntoBursts(events);
  const lanes = lanesOf(events);
  const burst = bursts.find(({ timeMs }) => timeMs === selectedTimeMs.value);
  return (
    <section class="panel">
      <h2>Events</h2>
      <section class="timeline" ref={container} aria-label="Timeline of the members">
        <table>
          <thead>
            <tr>
              <th>Group</th>
              {bursts.map(({ timeMs, events: burstEvents }) => (
                <th key={timeMs}>
                  <button
                    type="button"
                    class="plain"
                    aria-pressed={selectedTimeMs.value === timeMs}
                    title="Show only these events in the list"
                    onClick={() => {
                      selectedTimeMs.value = selectedTimeMs.value === timeMs ? undefined : timeMs;
                    }}
                  >
                    {formatTime(timeMs)}
                  </button>
                  <EventBadges events={burstEvents.filter(({ memberId }) => memberId === null)} />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {lanes.map((lane) => (
              <tr key={lane.memberId}>
                <th title={lane.memberId}>
                  <TruncatedName text={memberName(lane, lanes)} />
                </th>
                {bursts.map((each) => (
                  <LaneCell key={each.timeMs} lane={lane} burst={each} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      <EventList key={selectedTimeMs.value} events={burst?.events ?? events} lanes={lanes} />
    </section>
  );
}

function EventList({
  events,
  lanes,
}: {
  readonly events: readonly GroupTimelineEntry[];
  readonly lanes: readonly Lane[];
}): JSX.Element {
  const newestFirst = [...events].reverse();
  const { visibleItems, showAllButton } = useShowAll(newestFirst, INITIAL_EVENTS, 'events');
  return (
    <>
      <ol class="events" aria-label="Events, newest first">
        {visibleItems.map((event) => (
          <li key={event.number}>
            <time title={formatExactTime(event.timeMs)}>{formatTime(event.timeMs)}</time>
            <span class={event.kind === 'expired' ? 'problem' : ''}>{describeEvent(event, lanes)}</span>
          </li>
        ))}
      </ol>
      {showAllButton}
    </>
  );
}

function LaneCell({ lane, burst }: { readonly lane: Lane; readonly burst: EventBurst }): JSX.Element {
  const first = burst.events[0]?.number ?? 0;
  const last = burst.events.at(-1)?.number ?? 0;
  const isMember = lane.firstNumber <= last && lane.lastNumber >= first;
  return (
    <td class={isMember ? 'member' : ''}>
      <EventBadges events={burst.events.filter(({ memberId }) => memberId === lane.memberId)} />
    </td>
  );
}

function EventBadges({ events }: { readonly events: readonly GroupTimelineEntry[] }): JSX.Element {
  const badges = new Map(events.map((event) => [shortText(event), event]));
  badges.delete('');
  return (
    <>
      {[...badges].map(([text, event]) => (
        <span
          key={text}
          class={event.kind === 'left' || event.kind === 'expired' ? `mark ${event.kind}` : 'mark'}
          title={event.text}
        >
          {text}
        </span>
      ))}
    </>
  );
}

function describeEvent(event: GroupTimelineEntry, lanes: readonly Lane[]): string {
  const { memberId, text, partitions } = event;
  const subject = memberId === null ? 'The group' : memberName({ memberId, clientId: event.clientId }, lanes);
  const assignment = partitions.map((each) => `${each.topic} ${each.partitions.join(', ')}`).join('; ');
  let description = text.replace('; client reason: not provided', '').replace('; client reason: ', ': ');
  for (const lane of lanes) description = description.replaceAll(lane.memberId, memberName(lane, lanes));
  return `${subject} ${description}${assignment === '' ? '' : `: ${assignment}`}`;
}
