import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count, counted } from '../../../../base/text/counts.ts';
import { sizeText } from '../../../../base/text/sizes.ts';
import type { TopicDetail, TopicPartitionDetail } from '../../../api.ts';
import { Lost } from '../../parts/basics.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { ReplicaCells, TableHead, useFirst } from '../../parts/table.tsx';
import { go, to } from '../../route.ts';
import { request, useLive } from '../../server.ts';
import { Configs } from './configs.tsx';
import { trouble } from './topics.tsx';

const FIRST_PARTITIONS = 50;

/** One topic: its partitions, its configs, and all that can be done with it. */
export function Topic({ name }: { readonly name: string }): JSX.Element {
  const topic = useSignal<TopicDetail | null | undefined>(undefined);
  const connection = useLive<{ topic: TopicDetail | null }>(`/_${to('topics', name)}/live`, {
    topic: (detail) => {
      topic.value = detail;
    },
  });
  const detail = topic.value;
  if (detail === null) {
    return (
      <div class="empty">
        <h1>There is no topic {name}</h1>
        <p>
          It was deleted, or never created. <a href="/topics">All topics</a>
        </p>
      </div>
    );
  }
  return (
    <>
      <Lost connection={connection.value} />
      <div class="tools">
        <h1>{name}</h1>
        <span class="space" />
        {detail !== undefined && <Actions topic={detail} />}
      </div>
      {detail !== undefined && (
        <>
          <Facts topic={detail} />
          <Partitions partitions={detail.partitions} />
          <Configs topic={detail} />
        </>
      )}
    </>
  );
}

function Facts({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const facts = [
    counted(topic.recordCount, 'record'),
    topic.sizeBytes === null ? '' : sizeText(topic.sizeBytes),
    topic.recordsPerSecond > 0 ? `${count(topic.recordsPerSecond)} new per second` : '',
  ];
  const problem = trouble(topic);
  return (
    <section class="panel">
      <p>
        {facts.filter((fact) => fact !== '').join(', ')}.{' '}
        {topic.groups.length === 0 ? 'No group reads this topic.' : 'Read by '}
        {topic.groups.map((group, i) => (
          <span key={group}>
            {i > 0 && ', '}
            <a href={to('groups', group)}>{group}</a>
          </span>
        ))}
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

type DialogName = 'partitions' | 'empty' | 'delete';

function Actions({ topic }: { readonly topic: TopicDetail }): JSX.Element {
  const dialog = useSignal<DialogName | undefined>(undefined);
  const path = `/_${to('topics', topic.name)}`;
  const open = (name: DialogName, label: string, style = ''): JSX.Element => (
    <button
      type="button"
      class={style}
      onClick={() => {
        dialog.value = name;
      }}
    >
      {label}
    </button>
  );
  const onClose = (): void => {
    dialog.value = undefined;
  };
  const danger = { isDangerous: true, confirmation: topic.recordCount > 0 ? topic.name : undefined, onClose };
  const loss =
    topic.recordCount === 0 ? 'It holds no records.' : `Its ${counted(topic.recordCount, 'record')} will be lost.`;
  return (
    <>
      <a class="button" href={`/?q=${encodeURIComponent(`topic:${topic.name}`)}`}>
        Newest records
      </a>
      {open('partitions', 'Add partitions')}
      {open('empty', 'Empty')}
      {open('delete', 'Delete', 'danger')}
      {dialog.value === 'partitions' && (
        <FormDialog
          title={`Add partitions to ${topic.name}`}
          action="Add"
          onClose={onClose}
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
      {dialog.value === 'empty' && (
        <FormDialog
          title={`Empty ${topic.name}`}
          action="Delete all records"
          {...danger}
          onSubmit={() => request('POST', `${path}/empty`)}
        >
          <p>{loss} The topic stays, with its configs.</p>
        </FormDialog>
      )}
      {dialog.value === 'delete' && (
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
  const { shown, more } = useFirst(partitions, FIRST_PARTITIONS, 'partitions');
  return (
    <section class="panel">
      <table class="table">
        <TableHead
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
        />
        <tbody>
          {shown.map(({ partition, leader, replicas, isr, startOffset, endOffset, sizeBytes }) => (
            <tr key={partition}>
              <td>{partition}</td>
              <ReplicaCells leader={leader} replicas={replicas} isr={isr} />
              <td class="number wide">{count(startOffset)}</td>
              <td class="number wide">{count(endOffset)}</td>
              <td class="number">{count(endOffset - startOffset)}</td>
              <td class="number wide">{sizeBytes === null ? '' : sizeText(sizeBytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </section>
  );
}
