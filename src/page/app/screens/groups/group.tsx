import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { about, count, counted } from '../../../../base/text/counts.ts';
import { durationText } from '../../../../base/text/durations.ts';
import { memberName } from '../../../../doctor/member-name.ts';
import { stateWord } from '../../../../inspect/state-words.ts';
import type {
  GroupDetail,
  GroupEvent,
  GroupMember,
  GroupPartition,
  GroupSummary,
  Hello,
  TimelineEvent,
} from '../../../api.ts';
import { Ago, Command, Findings, Links, Lost, Missing, OtherPages } from '../../parts/basics.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { TablePanel } from '../../parts/table.tsx';
import { CurvesPanel, LogBars } from '../../pictures/pictures.ts';
import { go, to } from '../../route.ts';
import { canChange, request, useLive } from '../../server.ts';
import { ForceButtons } from './force-buttons.tsx';
import { MoveDialog } from './move-dialog.tsx';
import { SharePartitions } from './share-partitions.tsx';
import { Timeline } from './timeline.tsx';

const FIRST_PARTITIONS = 50;
const MAX_MEMBERS = 100;
const MAX_EVENTS = 2000;

/** True for groups with other requests than consumers. */
function isOther({ type }: GroupSummary): boolean {
  return type === 'Share' || type === 'Streams';
}

/** The verdict, or else the state in plain words, with the type of groups that are no consumers. */
export function stateText(group: GroupSummary): string {
  const text = group.verdict?.label ?? stateWord(group.state);
  return isOther(group) ? `${group.type.toLowerCase()} group, ${text}` : text;
}

/** One group: the reason why it does not advance, its partitions and members, and what happened to it. */
export function Group({ groupId, hello }: { readonly groupId: string; readonly hello: Hello }): JSX.Element {
  const group = useSignal<GroupDetail | null | undefined>(undefined);
  const events = useSignal<readonly GroupEvent[]>([]);
  const connection = useLive<{ group: GroupDetail | null; timeline: TimelineEvent }>(
    `/_${to('groups', groupId)}/live`,
    {
      group: (detail) => {
        group.value = detail;
      },
      timeline: (news) => {
        events.value = (news.isFirst ? news.events : [...events.value, ...news.events]).slice(-MAX_EVENTS);
      },
    },
  );
  const detail = group.value;
  if (detail === null && events.value.length === 0) {
    return (
      <Missing
        title={`There is no group ${groupId}`}
        reason="It was deleted, or nobody has used it yet."
        screen="groups"
      />
    );
  }
  const findings = detail?.findings ?? [];
  const isElsewhere = detail != null && hello.isInside && !detail.hasTimeline && detail.coordinator >= 0;
  return (
    <>
      <Lost connection={connection.value} />
      <div class="tools">
        <h1>{groupId}</h1>
        <span class="space" />
        {hello.isInside && detail != null && detail.members.length > 0 && <ForceButtons group={detail} />}
        {detail != null && canChange.value && <Actions group={detail} />}
      </div>
      {detail === null && <p class="panel">This group was deleted.</p>}
      {detail != null && (
        <section class="panel">
          <p>{summaryText(detail)}</p>
          {detail.notReadyReason !== null && findings.length === 0 && <p class="problem">{detail.notReadyReason}</p>}
          {detail.verdict?.kind === 'unknown' && findings.length === 0 && (
            <p class="faint">{detail.verdict.sentence}</p>
          )}
          {findings.length > 0 && <Findings findings={findings} />}
          {isOther(detail) && detail.memberCount === null && <OtherTool group={detail} />}
        </section>
      )}
      {detail != null && <CurvesPanel path={`/_/curves${to('groups', groupId)}`} presentLag={detail.lag} />}
      {detail?.logs.map(({ topic, ...positions }) => (
        <LogBars key={topic} topic={topic} groupIds={[groupId]} positions={positions} title={`The log of ${topic}`} />
      ))}
      {detail != null && detail.topics.length > detail.logs.length && (
        <p class="panel">
          The logs of its other topics: <Links screen="topics" names={detail.topics.slice(detail.logs.length)} />
        </p>
      )}
      {detail != null &&
        detail.partitions.length > 0 &&
        (detail.type === 'Share' ? <SharePartitions group={detail} /> : <Partitions group={detail} />)}
      {detail != null && detail.members.length > 0 && <Members group={detail} isInside={hello.isInside} />}
      {hello.isInside && (detail?.hasTimeline ?? true) && <Timeline events={events.value} />}
      {isElsewhere && (
        <OtherPages
          hello={hello}
          nodeId={detail.coordinator}
          path={to('groups', groupId)}
          text={`Broker ${detail.coordinator} coordinates this group and knows its events:`}
        />
      )}
    </>
  );
}

/** Share and streams groups have tools of their own. */
function OtherTool({ group }: { readonly group: GroupDetail }): JSX.Element {
  return (
    <>
      <p>The page could not get the details of this group. This command shows the reason:</p>
      <Command text={group.describeCommand} />
    </>
  );
}

function lagText({ lag, isLagPartial, isLagEstimate, type }: GroupDetail): string {
  if (lag === null) return isLagPartial ? `nothing ${type === 'Share' ? 'acknowledged' : 'committed'} yet` : '';
  if (lag === 0 && !isLagPartial) return 'nothing left to read';
  return `${isLagPartial ? 'at least ' : ''}${about(isLagEstimate)}${counted(lag, 'record')} behind`;
}

function summaryText(group: GroupDetail): string {
  const { memberCount, recordsPerSecond, coordinator } = group;
  const lagMs = group.verdict?.lagMs ?? 0;
  const facts = [
    stateText(group),
    memberCount === null || memberCount === 0 ? '' : counted(memberCount, 'member'),
    lagText(group),
    lagMs < 1000 ? '' : `the oldest has waited for ${durationText(lagMs)}`,
    recordsPerSecond === 0 ? '' : `${count(recordsPerSecond)} per second`,
    coordinator < 0 ? '' : `coordinated by broker ${coordinator}`,
  ].filter((fact) => fact !== '');
  const text = facts.join(', ');
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

function Actions({ group }: { readonly group: GroupDetail }): JSX.Element {
  const dialog = useDialog<'move' | 'delete'>();
  return (
    <>
      {!isOther(group) && (
        <button type="button" onClick={dialog.opener('move')}>
          Set offsets
        </button>
      )}
      <button type="button" class="danger" onClick={dialog.opener('delete')}>
        Delete
      </button>
      {dialog.name === 'move' && <MoveDialog group={group} onClose={dialog.close} />}
      {dialog.name === 'delete' && (
        <FormDialog
          title={`Delete ${group.groupId}`}
          action="Delete the group"
          isDangerous
          onClose={dialog.close}
          onSubmit={async () => {
            await request('DELETE', `/_${to('groups', group.groupId)}`);
            go('/groups');
          }}
        >
          <p>Its committed offsets will be lost. The records stay.</p>
        </FormDialog>
      )}
    </>
  );
}

function Partitions({ group }: { readonly group: GroupDetail }): JSX.Element {
  const { partitions, members } = group;
  const byId = new Map(members.map((member) => [member.memberId, member]));
  const hasTimes = partitions.some(({ lastCommitMs, lastFetchMs }) => lastCommitMs !== null || lastFetchMs !== null);
  return (
    <TablePanel
      columns={[
        'Partition',
        ['Committed', 'number'],
        ['End', 'number wide'],
        ['Behind', 'number'],
        'Read by',
        hasTimes && ['Last fetch', 'wide'],
        hasTimes && ['Last commit', 'wide'],
      ]}
      items={partitions}
      first={[FIRST_PARTITIONS, 'partitions']}
      row={(partition) => (
        <PartitionRow
          key={`${partition.topic} ${partition.partition}`}
          partition={partition}
          reader={byId.get(partition.memberId ?? '')}
          members={members}
          hasTimes={hasTimes}
        />
      )}
    />
  );
}

function Members({ group, isInside }: { readonly group: GroupDetail; readonly isInside: boolean }): JSX.Element {
  const { members } = group;
  const hasInstances = members.some(({ instanceId }) => instanceId !== null);
  return (
    <TablePanel
      columns={['Member', hasInstances && ['Instance', 'wide'], 'Address', ['Partitions', 'number']]}
      items={members.slice(0, MAX_MEMBERS)}
      row={(member) => (
        <tr key={member.memberId}>
          <td title={member.memberId}>
            {isInside ? (
              <a href={`/clients?q=${encodeURIComponent(member.clientId)}`} title="Its connections and requests">
                {memberName(member, members)}
              </a>
            ) : (
              memberName(member, members)
            )}
          </td>
          {hasInstances && <td class="wide">{member.instanceId}</td>}
          <td>{member.host}</td>
          <td class="number">{count(member.partitionCount)}</td>
        </tr>
      )}
    >
      {members.length > MAX_MEMBERS && <p class="faint">and {counted(members.length - MAX_MEMBERS, 'more member')}</p>}
    </TablePanel>
  );
}

function PartitionRow(props: {
  readonly partition: GroupPartition;
  readonly reader: GroupMember | undefined;
  readonly members: readonly GroupMember[];
  readonly hasTimes: boolean;
}): JSX.Element {
  const { topic, partition, committedOffset, endOffset, lag, lastCommitMs, lastFetchMs } = props.partition;
  const { reader, members, hasTimes } = props;
  const isAtEnd = committedOffset === endOffset;
  return (
    <tr>
      <td>
        <a href={to('topics', topic)}>{topic}</a> {partition}
      </td>
      <td class="number">
        {committedOffset === null ? (
          <span class="faint">nothing</span>
        ) : isAtEnd ? (
          count(committedOffset)
        ) : (
          <a href={to('topics', topic, partition, committedOffset)} title="The next record that the group reads">
            {count(committedOffset)}
          </a>
        )}
      </td>
      <td class="number wide">{endOffset === null ? 'unknown' : count(endOffset)}</td>
      <td class="number">{lag === null ? '' : count(lag)}</td>
      <td title={reader && `${reader.memberId} at ${reader.host}`}>
        {reader === undefined ? <span class="faint">nobody</span> : memberName(reader, members)}
      </td>
      {hasTimes && <td class="wide">{lastFetchMs !== null && <Ago ms={lastFetchMs} />}</td>}
      {hasTimes && <td class="wide">{lastCommitMs !== null && <Ago ms={lastCommitMs} />}</td>}
    </tr>
  );
}
