import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { counted } from '../../../../base/text/counts.ts';
import { memberName } from '../../../../doctor/member-name.ts';
import type { GroupEvent } from '../../../api.ts';
import { Name } from '../../parts/name.tsx';
import { useFirst } from '../../parts/table.tsx';
import { exactTime, time } from '../../times.ts';

/** Events less than this far apart form one burst, such as a rebalance. Each burst is a column. */
const MOMENT_MS = 1000;
const MAX_MOMENTS = 40;
const MAX_LANES = 30;
const FIRST_EVENTS = 30;

interface Moment {
  readonly timeMs: number;
  readonly events: GroupEvent[];
}

/** The row of one member, from its first to its last event. */
interface Lane {
  readonly memberId: string;
  clientId: string | null;
  firstNumber: number;
  lastNumber: number;
}

function momentsOf(events: readonly GroupEvent[]): Moment[] {
  const moments: Moment[] = [];
  let lastMs = Number.NEGATIVE_INFINITY;
  for (const event of events) {
    const moment = moments.at(-1);
    if (moment !== undefined && event.timeMs - lastMs < MOMENT_MS) moment.events.push(event);
    else moments.push({ timeMs: event.timeMs, events: [event] });
    lastMs = event.timeMs;
  }
  return moments.slice(-MAX_MOMENTS);
}

function lanesOf(events: readonly GroupEvent[]): Lane[] {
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
function shortText({ kind, partitions }: GroupEvent): string {
  switch (kind) {
    case 'joined':
      return 'joined';
    case 'left':
      return 'left';
    case 'expired':
      return 'expired';
    case 'assigned':
      return counted(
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
export function Timeline({ events }: { readonly events: readonly GroupEvent[] }): JSX.Element {
  const box = useRef<HTMLElement>(null);
  const chosen = useSignal<number | undefined>(undefined);
  const newest = events.at(-1)?.number;
  useLayoutEffect(() => {
    box.current?.scrollTo({ left: box.current.scrollWidth });
  }, [newest]);
  if (events.length === 0) {
    return (
      <section class="panel">
        <h2>Events</h2>
        <p class="faint">No joins, leaves or rebalances since the broker started.</p>
      </section>
    );
  }
  const moments = momentsOf(events);
  const lanes = lanesOf(events);
  const moment = moments.find(({ timeMs }) => timeMs === chosen.value);
  return (
    <section class="panel">
      <h2>Events</h2>
      <section class="timeline" ref={box} aria-label="Timeline of the members">
        <table>
          <thead>
            <tr>
              <th>Group</th>
              {moments.map(({ timeMs, events: ownEvents }) => (
                <th key={timeMs}>
                  <button
                    type="button"
                    class="plain"
                    aria-pressed={chosen.value === timeMs}
                    title="Show only these events in the list"
                    onClick={() => {
                      chosen.value = chosen.value === timeMs ? undefined : timeMs;
                    }}
                  >
                    {time(timeMs)}
                  </button>
                  <Marks events={ownEvents.filter(({ memberId }) => memberId === null)} />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {lanes.map((lane) => (
              <tr key={lane.memberId}>
                <th title={lane.memberId}>
                  <Name text={memberName(lane, lanes)} />
                </th>
                {moments.map((each) => (
                  <LaneCell key={each.timeMs} lane={lane} moment={each} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      <EventList key={chosen.value} events={moment?.events ?? events} lanes={lanes} />
    </section>
  );
}

function EventList({
  events,
  lanes,
}: {
  readonly events: readonly GroupEvent[];
  readonly lanes: readonly Lane[];
}): JSX.Element {
  const newestFirst = [...events].reverse();
  const { shown, more } = useFirst(newestFirst, FIRST_EVENTS, 'events');
  return (
    <>
      <ol class="events" aria-label="Events, newest first">
        {shown.map((event) => (
          <li key={event.number}>
            <time title={exactTime(event.timeMs)}>{time(event.timeMs)}</time>
            <span class={event.kind === 'expired' ? 'problem' : ''}>{sentence(event, lanes)}</span>
          </li>
        ))}
      </ol>
      {more}
    </>
  );
}

function LaneCell({ lane, moment }: { readonly lane: Lane; readonly moment: Moment }): JSX.Element {
  const first = moment.events[0]?.number ?? 0;
  const last = moment.events.at(-1)?.number ?? 0;
  const isMember = lane.firstNumber <= last && lane.lastNumber >= first;
  return (
    <td class={isMember ? 'member' : ''}>
      <Marks events={moment.events.filter(({ memberId }) => memberId === lane.memberId)} />
    </td>
  );
}

function Marks({ events }: { readonly events: readonly GroupEvent[] }): JSX.Element {
  const marks = new Map(events.map((event) => [shortText(event), event]));
  marks.delete('');
  return (
    <>
      {[...marks].map(([text, event]) => (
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

function sentence(event: GroupEvent, lanes: readonly Lane[]): string {
  const { memberId, text, partitions } = event;
  const who = memberId === null ? 'The group' : memberName({ memberId, clientId: event.clientId }, lanes);
  const which = partitions.map((each) => `${each.topic} ${each.partitions.join(', ')}`).join('; ');
  let plain = text.replace('; client reason: not provided', '').replace('; client reason: ', ': ');
  for (const lane of lanes) plain = plain.replaceAll(lane.memberId, memberName(lane, lanes));
  return `${who} ${plain}${which === '' ? '' : `: ${which}`}`;
}
