import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { INTERNAL_TOPICS } from '../../../../../common/base/internal-topics.ts';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { Permission, TopicDetail, TopicPartitionDetail, TopicSummary } from '../../../api.ts';
import { ChartsPanel, LogBars } from '../../charts/panels.ts';
import { Action } from '../../components/action.tsx';
import { ConnectionLostBanner, Links, NotFound } from '../../components/basics.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useDialog } from '../../components/hooks.ts';
import { Stat, Stats } from '../../components/stats.tsx';
import { REPLICA_COLUMNS, ReplicaCells, TablePanel } from '../../components/table.tsx';
import { navigate, pathTo } from '../../route.ts';
import {
  deniedReason,
  readOnlyReason,
  request,
  testApiDisabledReason,
  topicChangeDisabledReason,
  useLatestEvent,
} from '../../server.ts';
import { RecordForm } from '../records/form.tsx';
import { RecordRows } from '../records/rows.tsx';
import { useRecords } from '../records/use-records.ts';
import { ALL_RECORDS } from '../records/view.ts';
import { Configs } from './configs.tsx';

const INITIAL_PARTITIONS = 12;
const NEWEST_RECORDS = 8;

/** The numbers of offline and under-replicated partitions; empty when there are none. */
export function partitionProblems({ offline, underReplicated }: TopicSummary): string {
  return [
    offline > 0 ? `${formatCount(offline)} offline` : '',
    underReplicated > 0 ? `${formatCount(underReplicated)} under-replicated` : '',
  ]
    .filter((text) => text !== '')
    .join(', ');
}

/** One topic: its figures, newest records, partitions, consumer groups and configs. */
export function Topic({ name, isEmbedded }: { readonly name: string; readonly isEmbedded: boolean }): JSX.Element {
  const { latest: detail, connection } = useLatestEvent<TopicDetail | null>(
    `/_${pathTo('topics', name)}/live`,
    'topic',
  );
  if (detail === null) {
    return <NotFound title={`Topic ${name} not found`} reason="It was deleted, or never created." screen="topics" />;
  }
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <h1>{name}</h1>
        <span class="space" />
        {detail !== undefined && <ProduceButton topic={detail} />}
        {isEmbedded && detail !== undefined && hasPolicy(detail, 'compact') && <CompactButton name={name} />}
        {detail !== undefined && <Actions topic={detail} />}
      </div>
      {detail !== undefined && (
        <>
          <TopicStats topic={detail} />
          <NewestRecords topic={name} />
          <Partitions partitions={detail.partitions} />
          <LogBars topic={name} groupIds={detail.groups} title="Offsets and lag" />
          <ChartsPanel path={`/_/curves${pathTo('topics', name)}`} />
          <Configs topic={detail} />
        </>
      )}
    </>
  );
}

function hasPolicy({ configs }: TopicDetail, policy: 'compact' | 'delete'): boolean {
  return configs.some(({ name, value }) => name === 'cleanup.policy' && value?.includes(policy));
}

function retentionText(topic: TopicDetail): string {
  const limits = topic.configs
    .filter(({ name, value }) => (name === 'retention.ms' || name === 'retention.bytes') && Number(value) >= 0)
    .map(({ value, readable }) => readable ?? value);
  return hasPolicy(topic, 'delete') && limits.length > 0 ? limits.join(' or ') : 'forever';
}

function TopicStats({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const { sizeBytes, offline, underReplicated, groups, cleanup } = topic;
  const policy = topic.configs.find(({ name }) => name === 'cleanup.policy')?.value;
  return (
    <section class="panel summary" aria-label="Summary">
      <Stats>
        <Stat label="Records">{approxPrefix(topic.isEstimate) + formatCount(topic.recordCount)}</Stat>
        {topic.abortedCount !== undefined && <Stat label="Aborted records">+{formatCount(topic.abortedCount)}</Stat>}
        {sizeBytes !== null && <Stat label="Size">{sizeText(sizeBytes)}</Stat>}
        <Stat label="Records/s">{topic.isRateKnown ? formatCount(topic.recordsPerSecond) : '…'}</Stat>
        <Stat label="Partitions">{formatCount(topic.partitionCount)}</Stat>
        {offline > 0 && (
          <Stat label="Offline" isProblem>
            {formatCount(offline)}
          </Stat>
        )}
        {underReplicated > 0 && (
          <Stat label="Under-replicated" isProblem>
            {formatCount(underReplicated)}
          </Stat>
        )}
        <Stat label="Replication factor">{topic.replicationFactor}</Stat>
        {policy !== undefined && <Stat label="Cleanup policy">{policy}</Stat>}
        {policy !== undefined && <Stat label="Retention">{retentionText(topic)}</Stat>}
        <Stat label="Groups">{groups.length === 0 ? 'none' : <Links screen="groups" names={groups} />}</Stat>
      </Stats>
      {cleanup.length > 0 && <p class="faint">{cleanup.join(' ')}</p>}
    </section>
  );
}

function NewestRecords({ topic }: { readonly topic: string }): JSX.Element {
  const isInteracting = useSignal(false);
  const filter = `topic:${topic}`;
  const { list } = useRecords({ ...ALL_RECORDS, topic }, { isPaused: false, isReading: isInteracting.value });
  const search = `?q=${encodeURIComponent(filter)}`;
  const isLoading = list.hasMore.value === undefined || list.loading.value !== undefined;
  const isDenied = list.status.value?.unreadableTopics.includes(topic) === true;
  const empty = isDenied ? 'No Read permission on this topic.' : isLoading ? 'Loading…' : 'No records.';
  return (
    <section class="panel newest" aria-label="Newest records">
      <div class="tools">
        <h2>Newest records</h2>
        <span class="space" />
        <a href={`/${search}`}>Browse all records</a>
      </div>
      <RecordRows
        list={list}
        search={search}
        hasTopic={false}
        previewCount={NEWEST_RECORDS}
        isInteracting={isInteracting}
        empty={<p class="faint">{list.problem.value ?? empty}</p>}
      />
    </section>
  );
}

function ProduceButton({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const { name } = topic;
  const dialog = useDialog<'produce'>();
  const reason = INTERNAL_TOPICS.has(name) ? 'Only brokers write to an internal topic.' : deniedReason(topic, 'Write');
  return (
    <>
      <Action
        label="Produce record"
        disabledReason={readOnlyReason.value ?? reason}
        onClick={dialog.opener('produce')}
      />
      {dialog.name === 'produce' && <RecordForm topic={name} isTopicExplicit original={null} onClose={dialog.close} />}
    </>
  );
}

function CompactButton({ name }: { readonly name: string }): JSX.Element {
  const dialog = useDialog<'compact'>();
  return (
    <>
      <Action label="Compact" disabledReason={testApiDisabledReason.value} onClick={dialog.opener('compact')} />
      {dialog.name === 'compact' && (
        <FormDialog
          title={`Compact ${name}`}
          action="Compact now"
          onClose={dialog.close}
          onSubmit={() => request('POST', `/ottla/v1${pathTo('topics', name)}/compact`)}
        >
          <p>Keeps only the latest record of each key.</p>
        </FormDialog>
      )}
    </>
  );
}

type DialogName = 'partitions' | 'empty' | 'delete';

function purgeDisabledReason(topic: TopicDetail): string | undefined {
  if (INTERNAL_TOPICS.has(topic.name)) return 'An internal topic cannot be emptied.';
  if (hasPolicy(topic, 'compact') && !hasPolicy(topic, 'delete'))
    return 'A compacted topic cannot be emptied. Produce tombstones, or delete the topic.';
  return topic.offline > 0
    ? `Offline partitions: ${formatCount(topic.offline)}. Every partition needs a leader.`
    : undefined;
}

function Actions({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const dialog = useDialog<DialogName>();
  const path = `/_${pathTo('topics', topic.name)}`;
  const actionButton = (name: DialogName, label: string, permission: Permission, reason?: string): JSX.Element => (
    <Action
      label={label}
      class={name === 'delete' ? 'danger' : undefined}
      disabledReason={topicChangeDisabledReason(topic.hasController) ?? deniedReason(topic, permission) ?? reason}
      onClick={dialog.opener(name)}
    />
  );
  const danger = {
    isDangerous: true,
    confirmation: topic.recordCount > 0 ? topic.name : undefined,
    onClose: dialog.close,
  };
  const loss =
    topic.recordCount === 0
      ? 'The topic is empty.'
      : `This permanently deletes ${approxPrefix(topic.isEstimate)}${pluralize(topic.recordCount, 'record')}.`;
  return (
    <>
      {actionButton(
        'partitions',
        'Add partitions',
        'Alter',
        INTERNAL_TOPICS.has(topic.name) ? 'An internal topic cannot get more partitions.' : undefined,
      )}
      {actionButton('empty', 'Empty', 'Delete', purgeDisabledReason(topic))}
      {actionButton('delete', 'Delete', 'Delete')}
      {dialog.name === 'partitions' && (
        <FormDialog
          title={`Add partitions to ${topic.name}`}
          action="Add"
          onClose={dialog.close}
          onSubmit={(fields) => request('POST', `${path}/partitions`, { count: Number(fields.get('count')) })}
        >
          <label>
            New partition count
            <input
              name="count"
              type="number"
              min={topic.partitionCount + 1}
              defaultValue={String(topic.partitionCount + 1)}
              required
            />
          </label>
          <p class="faint">Keys may map to different partitions afterwards. The count cannot be reduced.</p>
        </FormDialog>
      )}
      {dialog.name === 'empty' && (
        <FormDialog
          title={`Empty ${topic.name}`}
          action="Delete all records"
          {...danger}
          onSubmit={() => request('POST', `${path}/empty`)}
        >
          <p>{loss} The topic and its configs are kept.</p>
        </FormDialog>
      )}
      {dialog.name === 'delete' && (
        <FormDialog
          title={`Delete ${topic.name}`}
          action="Delete topic"
          {...danger}
          onSubmit={async () => {
            await request('DELETE', path);
            navigate('/topics');
          }}
        >
          <p>{loss}</p>
        </FormDialog>
      )}
    </>
  );
}

function Partitions({ partitions }: { readonly partitions: readonly TopicPartitionDetail[] }): JSX.Element {
  return (
    <TablePanel
      title="Partitions"
      columns={[
        'Partition',
        ...REPLICA_COLUMNS,
        ['Start offset', 'number wide'],
        ['End offset', 'number wide'],
        ['Records', 'number'],
        ['Size', 'number wide'],
      ]}
      items={partitions}
      initialRows={[INITIAL_PARTITIONS, 'partitions']}
      row={({ partition, leader, replicas, isr, startOffset, endOffset, recordCount, sizeBytes }) => (
        <tr key={partition}>
          <td>{partition}</td>
          <ReplicaCells leader={leader} replicas={replicas} isr={isr} />
          <td class="number wide">{formatCount(startOffset)}</td>
          <td class="number wide">{formatCount(endOffset)}</td>
          <td class="number">{formatCount(recordCount)}</td>
          <td class="number wide">{sizeBytes === null ? '' : sizeText(sizeBytes)}</td>
        </tr>
      )}
    />
  );
}
