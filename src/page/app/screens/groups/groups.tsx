import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { GroupSummary, GroupsEvent, Hello } from '../../../api.ts';
import { Command, Loading, Lost, NoneVisible, Search } from '../../parts/basics.tsx';
import { List } from '../../parts/list.tsx';
import { parts, query, setQuery, to } from '../../route.ts';
import { useLive } from '../../server.ts';
import { Group } from './group.tsx';

/** All groups, or one of them. */
export function Groups({ hello }: { readonly hello: Hello }): JSX.Element {
  const [, groupId = ''] = parts.value;
  return groupId === '' ? <GroupList hello={hello} /> : <Group key={groupId} groupId={groupId} hello={hello} />;
}

function GroupList({ hello }: { readonly hello: Hello }): JSX.Element {
  const groups = useSignal<readonly GroupSummary[] | undefined>(undefined);
  const connection = useLive<{ groups: GroupsEvent }>('/_/groups/live', {
    groups: (event) => {
      groups.value = event.groups;
    },
  });
  const text = query.value.get('q') ?? '';
  const isByLag = query.value.get('sort') === 'behind';
  const found = (groups.value ?? []).filter(({ groupId, topics }) =>
    [groupId, ...topics].some((name) => name.toLowerCase().includes(text.toLowerCase())),
  );
  if (isByLag) found.sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1));
  return (
    <>
      <Lost connection={connection.value} />
      <div class="tools">
        <Search label="Find a group or topic" value={text} onInput={(value) => setQuery('q', value)} />
      </div>
      <List
        label="Groups"
        items={found}
        keyOf={({ groupId }) => groupId}
        hrefOf={({ groupId }) => to('groups', groupId)}
        columns="var(--group-columns)"
        head={
          <>
            <span>
              <button type="button" class="plain" aria-pressed={!isByLag} onClick={() => setQuery('sort', '')}>
                Group
              </button>
            </span>
            <span>State</span>
            <span class="number wide">Members</span>
            <span class="number">
              <button type="button" class="plain" aria-pressed={isByLag} onClick={() => setQuery('sort', 'behind')}>
                Behind
              </button>
            </span>
            <span class="number wide">Per second</span>
            <span class="wide">Topics</span>
          </>
        }
        row={groupCells}
        empty={groups.value === undefined ? <Loading /> : <NoGroups hello={hello} isEmpty={text === ''} />}
      />
    </>
  );
}

function lagText({ lag, isLagPartial }: GroupSummary): string {
  if (lag === null) return isLagPartial ? 'unknown' : '';
  return isLagPartial ? `${count(lag)} or more` : count(lag);
}

function groupCells(group: GroupSummary): JSX.Element {
  return (
    <>
      <span title={group.groupId}>{group.groupId}</span>
      <span class="faint" title={stateText(group)}>
        {stateText(group)}
      </span>
      <span class="number wide">{group.memberCount === null ? '' : count(group.memberCount)}</span>
      <span class="number">{lagText(group)}</span>
      <span class="number wide">{group.recordsPerSecond === 0 ? '' : count(group.recordsPerSecond)}</span>
      <span class="faint wide" title={group.topics.join(', ')}>
        {group.topics.join(', ')}
      </span>
    </>
  );
}

const STATES: Readonly<Record<string, string>> = {
  Stable: 'active',
  Empty: 'no members',
  Dead: 'deleted',
  NotReady: 'not ready',
};

/** True for groups with other requests than consumers. */
export function isOther({ type }: GroupSummary): boolean {
  return type === 'Share' || type === 'Streams';
}

/** The state in plain words, with the type of groups that are no consumers. */
export function stateText(group: GroupSummary): string {
  const text = STATES[group.state] ?? 'rebalancing';
  return isOther(group) ? `${group.type.toLowerCase()} group, ${text}` : text;
}

function NoGroups({ hello, isEmpty }: { readonly hello: Hello; readonly isEmpty: boolean }): JSX.Element {
  if (!isEmpty) return <p class="empty">No group has this in its name or topics.</p>;
  if (hello.isLimited) return <NoneVisible what="groups" />;
  return (
    <div class="empty">
      <h1>There are no groups yet</h1>
      <p>
        A group is an application that reads topics. Its members share the partitions, and it remembers how far it has
        read. This starts one:
      </p>
      <Command
        text={`${hello.command} console-consumer ${hello.connectOptions} --topic first-topic --from-beginning --group first-group`}
      />
    </div>
  );
}
