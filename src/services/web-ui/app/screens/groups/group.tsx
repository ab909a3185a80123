import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { memberName } from '../../../../../admin/doctor/member-name.ts';
import { groupStateLabel } from '../../../../../admin/inspect/state-labels.ts';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import { durationText } from '../../../../../common/base/text/durations.ts';
import type {
  GroupDetail,
  GroupMemberSummary,
  GroupPartition,
  GroupSummary,
  GroupTimelineEntry,
  Permission,
  ServerInfo,
  TimelineEvent,
} from '../../../api.ts';
import { ChartsPanel, LogBars } from '../../charts/panels.ts';
import { Action } from '../../components/action.tsx';
import {
  BrokerLink,
  ConnectionLostBanner,
  CopyableCommand,
  Findings,
  Links,
  NotFound,
  TimeAgo,
} from '../../components/basics.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useDialog } from '../../components/hooks.ts';
import { Stat, Stats } from '../../components/stats.tsx';
import { TablePanel, useShowAll } from '../../components/table.tsx';
import { navigate, pathTo } from '../../route.ts';
import { deniedReason, readOnlyReason, request, useEventStream } from '../../server.ts';
import { ForceButtons } from './force-buttons.tsx';
import { ResetDialog } from './reset-dialog.tsx';
import { SharePartitions } from './share-partitions.tsx';
import { Timeline } from './timeline.tsx';

const INITIAL_PARTITIONS = 50;
const MAX_MEMBERS = 100;
const MAX_EVENTS = 2000;

function isShareOrStreams({ type }: GroupSummary): boolean {
  return type === 'Share' || type === 'Streams';
}

export function statusOf({ verdict: status, state }: GroupSummary): {
  readonly text: string;
  readonly isProblem: boolean;
} {
  return { text: status?.label ?? groupStateLabel(state), isProblem: status !== null && status.severity !== 'note' };
}

/** The formatted lag; undefined for a group that consumes nothing. */
export function lagText({ lag, isLagPartial, isLagEstimate }: GroupSummary): string | undefined {
  if (lag === null) return isLagPartial ? 'unknown' : undefined;
  return `${isLagPartial ? '≥ ' : ''}${approxPrefix(isLagEstimate)}${formatCount(lag)}`;
}

/**
 * One group: its status (`verdict`, with the message in `sentence`), the doctor's findings, its partitions and members,
 * and its timeline.
 */
export function Group({
  groupId,
  serverInfo,
}: {
  readonly groupId: string;
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const group = useSignal<GroupDetail | null | undefined>(undefined);
  const events = useSignal<readonly GroupTimelineEntry[]>([]);
  const connection = useEventStream<{ group: GroupDetail | null; timeline: TimelineEvent }>(
    `/_${pathTo('groups', groupId)}/live`,
    {
      group: (detail) => {
        group.value = detail;
      },
      timeline: (update) => {
        events.value = (update.isFirst ? update.events : [...events.value, ...update.events]).slice(-MAX_EVENTS);
      },
    },
  );
  const detail = group.value;
  if (detail === null && events.value.length === 0) {
    return (
      <NotFound
        title={`Group ${groupId} not found`}
        reason="It was deleted, or has not been used yet."
        screen="groups"
      />
    );
  }
  const hasRemoteCoordinator =
    detail != null && serverInfo.isEmbedded && !detail.hasTimeline && detail.coordinator >= 0;
  return (
    <>
      <ConnectionLostBanner connection={connection.value} />
      <div class="tools">
        <h1>{groupId}</h1>
        <span class="space" />
        {serverInfo.isEmbedded && detail != null && <ForceButtons group={detail} />}
        {detail != null && <Actions group={detail} />}
      </div>
      {detail === null && <p class="panel">This group was deleted.</p>}
      {detail != null && <Overview group={detail} serverInfo={serverInfo} />}
      {serverInfo.isEmbedded && (detail?.hasTimeline ?? true) && <Timeline events={events.value} />}
      {hasRemoteCoordinator && (
        <p class="faint">
          For the events of this group, see the web UI of <BrokerLink nodeId={detail.coordinator} />, its coordinator.
        </p>
      )}
    </>
  );
}

/** Only the first finding is shown at first, so that the offsets and the members are visible without scrolling. */
function Overview({
  group,
  serverInfo,
}: {
  readonly group: GroupDetail;
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const { groupId, notReadyReason, verdict: status, describeCommand, logs, topics } = group;
  const findings = group.findings
    // This finding repeats a part of the status.
    .filter(({ rule }) => rule !== 'member-does-not-fetch')
    .sort((a, b) => Number(b.severity === 'problem') - Number(a.severity === 'problem'));
  const { visibleItems, showAllButton } = useShowAll(findings, 1, 'findings');
  const isHealthy = findings.length === 0 && status?.kind !== 'unknown' && !statusOf(group).isProblem;
  return (
    <>
      <section class="panel summary" aria-label="Summary">
        <GroupStats group={group} />
        {notReadyReason !== null && findings.length === 0 && <p class="problem">{notReadyReason}</p>}
        {status?.kind === 'unknown' && findings.length === 0 && <p class="faint">{status.sentence}</p>}
        {findings.length > 0 && <Findings findings={visibleItems} hiddenCommand={describeCommand} />}
        {showAllButton}
        {isShareOrStreams(group) && group.memberCount === null && (
          <>
            <p>The group could not be described. This command shows the error:</p>
            <CopyableCommand text={describeCommand} />
          </>
        )}
      </section>
      <div class="sides">
        <div>
          {group.type === 'Share' ? (
            <SharePartitions group={group} />
          ) : (
            <Partitions group={group} nodeId={serverInfo.nodeId} />
          )}
          {logs.map(({ topic, ...positions }) => (
            <LogBars
              key={topic}
              topic={topic}
              groupIds={[groupId]}
              positions={positions}
              title={`Offsets and lag: ${topic}`}
            />
          ))}
          {topics.length > logs.length && (
            <p class="panel last">
              Other topics: <Links screen="topics" names={topics.slice(logs.length)} />
            </p>
          )}
        </div>
        <div>
          {group.members.length > 0 && <Members group={group} isEmbedded={serverInfo.isEmbedded} />}
          <ChartsPanel path={`/_/curves${pathTo('groups', groupId)}`} currentLag={group.lag} hidesNotes={isHealthy} />
        </div>
      </div>
    </>
  );
}

function GroupStats({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { type, memberCount, recordsPerSecond, assignor, coordinator } = group;
  const status = statusOf(group);
  const lag = lagText(group);
  const lagMs = group.verdict?.lagMs ?? 0;
  return (
    <Stats>
      <Stat label="Status" isProblem={status.isProblem}>
        {status.text}
      </Stat>
      {memberCount !== null && <Stat label="Members">{formatCount(memberCount)}</Stat>}
      {lag !== undefined && <Stat label="Lag">{lag}</Stat>}
      {lagMs >= 1000 && <Stat label="Time lag">{durationText(lagMs, 'short')}</Stat>}
      {lag !== undefined && <Stat label="Rate">{group.isRateKnown ? `${formatCount(recordsPerSecond)}/s` : '…'}</Stat>}
      <Stat label="Type">{type}</Stat>
      {assignor !== '' && <Stat label="Assignor">{assignor}</Stat>}
      {coordinator >= 0 && <Stat label="Coordinator">Broker {coordinator}</Stat>}
    </Stats>
  );
}

function Actions({ group }: { readonly group: GroupDetail }): JSX.Element {
  const dialog = useDialog<'move' | 'delete'>();
  const { length } = group.members;
  const membersReason =
    group.obstacle === 'in-session'
      ? 'A member that is not connected stays until its session expires.'
      : `The group has ${pluralize(length, 'active member')}. Stop all consumers first.`;
  const reasonFor = (permission: Permission): string | undefined =>
    readOnlyReason.value ?? deniedReason(group, permission) ?? (group.obstacle ? membersReason : undefined);
  const unsupportedReason = isShareOrStreams(group)
    ? `Use kafka-${group.type.toLowerCase()}-groups --reset-offsets.`
    : undefined;
  return (
    <>
      <Action
        label="Reset offsets"
        disabledReason={reasonFor('Read') ?? unsupportedReason}
        onClick={dialog.opener('move')}
      />
      <Action label="Delete" class="danger" disabledReason={reasonFor('Delete')} onClick={dialog.opener('delete')} />
      {dialog.name === 'move' && <ResetDialog group={group} onClose={dialog.close} />}
      {dialog.name === 'delete' && (
        <FormDialog
          title={`Delete ${group.groupId}`}
          action="Delete group"
          isDangerous
          onClose={dialog.close}
          onSubmit={async () => {
            await request('DELETE', `/_${pathTo('groups', group.groupId)}`);
            navigate('/groups');
          }}
        >
          <p>This deletes the group's committed offsets. No records are deleted.</p>
        </FormDialog>
      )}
    </>
  );
}

function Partitions({ group, nodeId }: { readonly group: GroupDetail; readonly nodeId: number | null }): JSX.Element {
  const { partitions, members } = group;
  const byId = new Map(members.map((member) => [member.memberId, member]));
  const isCoordinatorRemote = group.coordinator >= 0 && group.coordinator !== nodeId;
  const hasRemoteLeaders = partitions.some(({ isLeaderRemote }) => isLeaderRemote);
  const hasTimes = partitions.some(({ lastCommitMs, lastFetchMs }) => lastCommitMs !== null || lastFetchMs !== null);
  return (
    <TablePanel
      title="Partitions"
      columns={[
        'Partition',
        ['Committed', 'number'],
        ['End offset', 'number wide'],
        ['Lag', 'number'],
        'Member',
        hasTimes && ['Last fetch', 'wide'],
        hasTimes && ['Last commit', 'wide'],
      ]}
      items={partitions}
      initialRows={[INITIAL_PARTITIONS, 'partitions']}
      row={(partition) => (
        <PartitionRow
          key={`${partition.topic} ${partition.partition}`}
          partition={partition}
          member={byId.get(partition.memberId ?? '')}
          members={members}
          hasTimes={hasTimes}
        />
      )}
    >
      {partitions.length === 0 && <p class="faint">No assigned partitions or committed offsets.</p>}
      {nodeId !== null && (isCoordinatorRemote || hasRemoteLeaders) && (
        <p class="faint wide">
          {hasRemoteLeaders && "Only a partition's leader knows its last fetch."}
          {isCoordinatorRemote && (
            <>
              {' '}
              Only <BrokerLink nodeId={group.coordinator} /> knows the last commits.
            </>
          )}
        </p>
      )}
    </TablePanel>
  );
}

function Members({ group, isEmbedded }: { readonly group: GroupDetail; readonly isEmbedded: boolean }): JSX.Element {
  const { members } = group;
  const hasInstances = members.some(({ instanceId }) => instanceId !== null);
  return (
    <TablePanel
      title="Members"
      columns={['Member', hasInstances && ['Instance id', 'wide'], 'Host', ['Partitions', 'number']]}
      items={members.slice(0, MAX_MEMBERS)}
      row={(member) => (
        <tr key={member.memberId}>
          <td title={member.memberId}>
            {isEmbedded ? (
              <a href={`/clients?q=${encodeURIComponent(member.clientId)}`} title="Show connections and requests">
                {memberName(member, members)}
              </a>
            ) : (
              memberName(member, members)
            )}
          </td>
          {hasInstances && <td class="wide">{member.instanceId}</td>}
          <td>{member.host}</td>
          <td class="number">{formatCount(member.partitionCount)}</td>
        </tr>
      )}
    >
      {members.length > MAX_MEMBERS && (
        <p class="faint">and {pluralize(members.length - MAX_MEMBERS, 'more member')}</p>
      )}
    </TablePanel>
  );
}

function PartitionRow(props: {
  readonly partition: GroupPartition;
  readonly member: GroupMemberSummary | undefined;
  readonly members: readonly GroupMemberSummary[];
  readonly hasTimes: boolean;
}): JSX.Element {
  const { topic, partition, committedOffset, endOffset, lag, lastCommitMs, lastFetchMs } = props.partition;
  const { member, members, hasTimes } = props;
  const isAtEnd = committedOffset === endOffset;
  return (
    <tr>
      <td>
        <a href={pathTo('topics', topic)}>{topic}</a>-{partition}
      </td>
      <td class="number">
        {committedOffset === null ? (
          <span class="faint">none</span>
        ) : isAtEnd ? (
          formatCount(committedOffset)
        ) : (
          <a href={pathTo('topics', topic, partition, committedOffset)} title="Show the next record to consume">
            {formatCount(committedOffset)}
          </a>
        )}
      </td>
      <td class="number wide">{endOffset === null ? 'unknown' : formatCount(endOffset)}</td>
      <td class="number">{lag === null ? '' : formatCount(lag)}</td>
      <td title={member && `${member.memberId} at ${member.host}`}>
        {member === undefined ? <span class="faint">unassigned</span> : memberName(member, members)}
      </td>
      {hasTimes && <td class="wide">{lastFetchMs !== null && <TimeAgo ms={lastFetchMs} />}</td>}
      {hasTimes && <td class="wide">{lastCommitMs !== null && <TimeAgo ms={lastCommitMs} />}</td>}
    </tr>
  );
}
