import type { JSX } from 'preact';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import { durationText } from '../../../../../common/base/text/durations.ts';
import type { GroupSummary, GroupsEvent, ServerInfo } from '../../../api.ts';
import { ConnectionLostBanner, CopyableCommand, Loading, NoneVisible } from '../../components/basics.tsx';
import { List } from '../../components/list.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { Filter, filterText, SortBy } from '../../components/query-controls.tsx';
import { pathSegments, pathTo, query } from '../../route.ts';
import { readOnlyReason, useLatestEvent } from '../../server.ts';
import { Group, lagText, statusOf } from './group.tsx';

/** All groups, or one of them. */
export function Groups({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const [, groupId = ''] = pathSegments.value;
  return groupId === '' ? (
    <GroupList serverInfo={serverInfo} />
  ) : (
    <Group key={groupId} groupId={groupId} serverInfo={serverInfo} />
  );
}

function GroupList({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const { latest, connection } = useLatestEvent<GroupsEvent>('/_/groups/live', 'groups');
  const text = filterText();
  const found = (latest?.groups ?? []).filter(({ groupId, topics }) =>
    [groupId, ...topics].some((name) => name.toLowerCase().includes(text)),
  );
  if (query.value.get('sort') === 'behind') found.sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1));
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <Filter label="Filter by group or topic" />
      </div>
      <List
        label="Groups"
        items={found}
        keyOf={({ groupId }) => groupId}
        hrefOf={({ groupId }) => pathTo('groups', groupId)}
        columns="var(--group-columns)"
        head={
          <>
            <SortBy name="" label="Group" />
            <span>Status</span>
            <span class="wide">Type</span>
            <span class="number wide">Members</span>
            <SortBy name="behind" label="Lag" class="number" />
            <span class="number wide">Time lag</span>
            <span class="number wide">Rate</span>
            <span class="wide">Topics</span>
          </>
        }
        row={groupCells}
        empty={latest === undefined ? <Loading /> : <NoGroups serverInfo={serverInfo} isEmpty={text === ''} />}
      />
    </>
  );
}

/** The cells of a group's row. The status has its message (`sentence`) as a tooltip. */
function groupCells(group: GroupSummary): JSX.Element {
  const { verdict: groupStatus } = group;
  const status = statusOf(group);
  const lagMs = groupStatus?.lagMs ?? 0;
  return (
    <>
      <span title={group.groupId}>
        <TruncatedName text={group.groupId} />
      </span>
      <span class={status.isProblem ? 'problem' : 'faint'} title={groupStatus?.sentence}>
        {status.text}
      </span>
      <span class="faint wide">{group.type}</span>
      <span class="number wide">{group.memberCount === null ? '' : formatCount(group.memberCount)}</span>
      <span class="number">{lagText(group)}</span>
      <span class="number wide">{lagMs < 1000 ? '' : durationText(lagMs, 'short')}</span>
      <span class="number wide">{group.recordsPerSecond > 0 && `${formatCount(group.recordsPerSecond)}/s`}</span>
      <span class="faint wide" title={group.topics.join(', ')}>
        <TruncatedName text={group.topics.join(', ')} />
      </span>
    </>
  );
}

function NoGroups({
  serverInfo,
  isEmpty,
}: {
  readonly serverInfo: ServerInfo;
  readonly isEmpty: boolean;
}): JSX.Element {
  if (!isEmpty) return <p class="empty">No matching groups.</p>;
  if (serverInfo.isLimited) return <NoneVisible resourceType="groups" />;
  if (readOnlyReason.value !== undefined) return <p class="empty">No groups.</p>;
  return (
    <div class="empty">
      <h1>No groups yet</h1>
      <p>Start a consumer in a group:</p>
      <CopyableCommand
        text={`${serverInfo.command} console-consumer ${serverInfo.connectOptions} --topic first-topic --from-beginning --group first-group`}
      />
    </div>
  );
}
