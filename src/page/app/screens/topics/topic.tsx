import type { JSX } from 'preact';
import { about, count, counted } from '../../../../base/text/counts.ts';
import { sizeText } from '../../../../base/text/sizes.ts';
import type { TopicDetail, TopicPartitionDetail, TopicSummary } from '../../../api.ts';
import { Links, Lost, Missing } from '../../parts/basics.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { ReplicaCells, TablePanel } from '../../parts/table.tsx';
import { CurvesPanel, LogBars } from '../../pictures/pictures.ts';
import { go, to } from '../../route.ts';
import { canChange, request, useLatest } from '../../server.ts';
import { Configs } from './configs.tsx';

const FIRST_PARTITIONS = 50;

/** The numbers of partitions without a leader or out of sync; empty when there are none. */
export function partitionProblems({ offline, underReplicated }: TopicSummary): string {
  return [
    offline > 0 ? `${count(offline)} without a leader` : '',
    underReplicated > 0 ? `${count(underReplicated)} out of sync` : '',
  ]
    .filter((text) => text !== '')
    .join(', ');
}

/** One topic: its partitions, its configs, and all that can be done with it. */
export function Topic({ name, isInside }: { readonly name: string; readonly isInside: boolean }): JSX.Element {
  const { latest: detail, connection } = useLatest<TopicDetail | null>(`/_${to('topics', name)}/live`, 'topic');
  if (detail === null) {
    return <Missing title={`There is no topic ${name}`} reason="It was deleted, or never created." screen="topics" />;
  }
  return (
    <>
      <Lost connection={connection} />
      <div class="tools">
        <h1>{name}</h1>
        <span class="space" />
        {isInside && detail !== undefined && isCompacted(detail) && <CompactButton name={name} />}
        {detail !== undefined && <Actions topic={detail} />}
      </div>
      {detail !== undefined && (
        <>
          <Facts topic={detail} />
          <LogBars topic={name} groupIds={detail.groups} title="The log" />
          <CurvesPanel path={`/_/curves${to('topics', name)}`} />
          <Partitions partitions={detail.partitions} />
          <Configs topic={detail} />
        </>
      )}
    </>
  );
}

function Facts({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const facts = [
    about(topic.isEstimate) + counted(topic.recordCount, 'record'),
    topic.sizeBytes === null ? '' : sizeText(topic.sizeBytes),
    topic.recordsPerSecond > 0 ? `${count(topic.recordsPerSecond)} new per second` : '',
  ];
  const problem = partitionProblems(topic);
  return (
    <section class="panel">
      <p>
        {facts.filter((fact) => fact !== '').join(', ')}.{' '}
        {topic.groups.length === 0 ? 'No group reads this topic.' : 'Read by '}
        <Links screen="groups" names={topic.groups} />
      </p>
      {problem !== '' && <p class="problem">Partitions with trouble: {problem}.</p>}
      {topic.cleanup.map((sentence) => (
        <p key={sentence} class="faint">
          {sentence}
        </p>
      ))}
    </section>
  );
}

function isCompacted({ configs }: TopicDetail): boolean {
  return configs.some(({ name, value }) => name === 'cleanup.policy' && value?.includes('compact'));
}

function CompactButton({ name }: { readonly name: string }): JSX.Element {
  const dialog = useDialog<'compact'>();
  return (
    <>
      <button type="button" onClick={dialog.opener('compact')}>
        Compact
      </button>
      {dialog.name === 'compact' && (
        <FormDialog
          title={`Compact ${name}`}
          action="Compact now"
          needsControl
          onClose={dialog.close}
          onSubmit={() => request('POST', `/ottla/v1${to('topics', name)}/compact`)}
        >
          <p>Only the newest record of each key stays.</p>
        </FormDialog>
      )}
    </>
  );
}

type DialogName = 'partitions' | 'empty' | 'delete';

function Actions({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const dialog = useDialog<DialogName>();
  const path = `/_${to('topics', topic.name)}`;
  const open = (name: DialogName, label: string, style = ''): JSX.Element | false =>
    canChange.value && (
      <button type="button" class={style} onClick={dialog.opener(name)}>
        {label}
      </button>
    );
  const danger = {
    isDangerous: true,
    confirmation: topic.recordCount > 0 ? topic.name : undefined,
    onClose: dialog.close,
  };
  const loss =
    topic.recordCount === 0
      ? 'It holds no records.'
      : `Its ${about(topic.isEstimate)}${counted(topic.recordCount, 'record')} will be lost.`;
  return (
    <>
      <a class="button" href={`/?q=${encodeURIComponent(`topic:${topic.name}`)}`}>
        Newest records
      </a>
      {open('partitions', 'Add partitions')}
      {open('empty', 'Empty')}
      {open('delete', 'Delete', 'danger')}
      {dialog.name === 'partitions' && (
        <FormDialog
          title={`Add partitions to ${topic.name}`}
          action="Add"
          onClose={dialog.close}
          onSubmit={(fields) => request('POST', `${path}/partitions`, { count: Number(fields.get('count')) })}
        >
          <label>
            The new number of partitions
            <input
              name="count"
              type="number"
              min={topic.partitionCount + 1}
              defaultValue={String(topic.partitionCount + 1)}
              required
            />
          </label>
          <p class="faint">
            Records with the same key can go to another partition from then on. The number cannot be lowered again.
          </p>
        </FormDialog>
      )}
      {dialog.name === 'empty' && (
        <FormDialog
          title={`Empty ${topic.name}`}
          action="Delete all records"
          {...danger}
          onSubmit={() => request('POST', `${path}/empty`)}
        >
          <p>{loss} The topic stays, with its configs.</p>
        </FormDialog>
      )}
      {dialog.name === 'delete' && (
        <FormDialog
          title={`Delete ${topic.name}`}
          action="Delete the topic"
          {...danger}
          onSubmit={async () => {
            await request('DELETE', path);
            go('/topics');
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
      columns={[
        'Partition',
        'Leader',
        'In sync',
        'Out of sync',
        ['First offset', 'number wide'],
        ['End offset', 'number wide'],
        ['Records', 'number'],
        ['Size', 'number wide'],
      ]}
      items={partitions}
      first={[FIRST_PARTITIONS, 'partitions']}
      row={({ partition, leader, replicas, isr, startOffset, endOffset, recordCount, sizeBytes }) => (
        <tr key={partition}>
          <td>{partition}</td>
          <ReplicaCells leader={leader} replicas={replicas} isr={isr} />
          <td class="number wide">{count(startOffset)}</td>
          <td class="number wide">{count(endOffset)}</td>
          <td class="number">{count(recordCount)}</td>
          <td class="number wide">{sizeBytes === null ? '' : sizeText(sizeBytes)}</td>
        </tr>
      )}
    />
  );
}
