import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { count, counted } from '../../../../base/text/counts.ts';
import { sizeText } from '../../../../base/text/sizes.ts';
import type { RecordDetail, RecordReader, RecordTransaction, TransactionState } from '../../../api.ts';
import { useKeys } from '../../keys.ts';
import { Copy } from '../../parts/basics.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { go, to } from '../../route.ts';
import { canChange, useAnswer } from '../../server.ts';
import { ago, exactTime } from '../../times.ts';
import { ContentView, textOf } from './content.tsx';
import { RecordForm } from './form.tsx';

const READERS_MS = 2000;

const TRANSACTION_TEXTS: Readonly<Record<TransactionState, string>> = {
  open: 'Consumers with isolation.level=read_committed get neither this record nor later ones until it ends.',
  committed: '',
  aborted: 'Consumers with isolation.level=read_committed skip this record. Others get it.',
  unknown: 'The page has not found its end near this record.',
};

interface RecordDetailsProps {
  readonly topic: string;
  readonly partition: string;
  readonly offset: string;
  /** The search of the list, to keep it in addresses. */
  readonly search: string;
}

/** One record: its contents, its writer, its readers, and what can be done with it. */
export function RecordDetails({ topic, partition, offset, search }: RecordDetailsProps): JSX.Element {
  const path = `/_/records${to(topic, partition, offset)}`;
  const { value, problem } = useAnswer<RecordDetail>(path, { keepsLast: true });
  const record = problem === undefined ? value : undefined;
  const readers = useAnswer<RecordReader[]>(`${path}/readers`, { everyMs: READERS_MS }).value;
  const transactionPath = record?.batch.isTransactional === true ? `${path}/transaction` : null;
  const transaction = useAnswer<RecordTransaction | null>(transactionPath, { everyMs: READERS_MS }).value ?? undefined;
  const dialog = useDialog<'edit'>();
  const close = (): void => {
    // A row with the focus would keep the list from moving.
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
    go(`/${search}`);
  };
  const edit = dialog.opener('edit');
  const addressOf = (other: number | null | undefined): string | undefined =>
    other == null ? undefined : to('topics', topic, partition, other) + search;
  const previous = addressOf(record?.previousOffset);
  const next = addressOf(record?.nextOffset);
  // So that the next Tab leads to its buttons, also after a click on Next.
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => box.current?.focus({ preventScroll: true }), [path]);
  useKeys([
    { keys: 'Escape', does: 'close the record', run: close },
    { keys: '[', does: 'the previous record of the partition', run: () => previous !== undefined && go(previous) },
    { keys: ']', does: 'the next record of the partition', run: () => next !== undefined && go(next) },
    ...(canChange.value ? [{ keys: 'e', does: 'edit the record and send it again', run: edit }] : []),
  ]);
  return (
    <article
      ref={box}
      tabIndex={-1}
      class="panel record"
      aria-label={`Record ${offset} of ${topic}, partition ${partition}`}
    >
      <header class="tools">
        <h1>
          <a href={to('topics', topic)}>{topic}</a> <span class="faint">partition</span> {partition}{' '}
          <span class="faint">offset</span> {offset}
        </h1>
        <span class="space" />
        <div class="tools">
          <Neighbour href={previous} label="Previous" />
          <Neighbour href={next} label="Next" />
          <button type="button" class="quiet" onClick={close}>
            Close
          </button>
        </div>
      </header>
      {problem !== undefined && <p class="problem">{problem}</p>}
      {record !== undefined && (
        <>
          <Actions record={record} edit={edit} />
          <Facts record={record} readers={readers} transaction={transaction} />
          {record.value === null ? (
            <p class="faint">No value. In a compacted topic this record deletes its key.</p>
          ) : (
            <ContentView content={record.value} />
          )}
          <p class="faint">{batchText(record)}</p>
        </>
      )}
      {dialog.name === 'edit' && record !== undefined && (
        <RecordForm topic={topic} original={record} onClose={dialog.close} />
      )}
    </article>
  );
}

interface FactsProps {
  readonly record: RecordDetail;
  readonly readers: readonly RecordReader[] | undefined;
  readonly transaction: RecordTransaction | undefined;
}

function Neighbour({ href, label }: { readonly href: string | undefined; readonly label: string }): JSX.Element {
  return href === undefined ? <span class="faint">{label}</span> : <a href={href}>{label}</a>;
}

function Actions({ record, edit }: { readonly record: RecordDetail; readonly edit: () => void }): JSX.Element {
  const { topic, partition, offset, value, command } = record;
  const query = `topic:${topic} partition:${partition} offset:${offset}`;
  return (
    <div class="tools">
      {canChange.value && (
        <button type="button" onClick={edit}>
          Edit and send again
        </button>
      )}
      {value?.text != null && <Copy text={value.text} label="Copy value" />}
      <Copy text={command} label="Copy command" />
      <Copy text={`${location.origin}${to('topics', topic, partition, offset)}`} label="Copy link" />
      <a class="button quiet" href={`/_/records/export?q=${encodeURIComponent(query)}`} download>
        Export
      </a>
    </div>
  );
}

function Fact({ name, children }: { readonly name: string; readonly children: ComponentChildren }): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

function Facts(props: FactsProps): JSX.Element {
  const { key, headers, timestampMs, timestampType, writer, writerUnknown } = props.record;
  return (
    <dl class="facts">
      <Fact name="Key">{key === null ? <span class="faint">none</span> : textOf(key)}</Fact>
      {headers.map(({ name, value }, i) => (
        // Several headers may have the same name.
        <Fact key={`${i} ${name}`} name={i === 0 ? 'Headers' : ''}>
          <span class="faint">{name}:</span> {textOf(value)}
        </Fact>
      ))}
      <Fact name="Time">
        {exactTime(timestampMs)}
        <span class="faint">
          , {ago(timestampMs)}, set by the {timestampType === 'CreateTime' ? 'producer' : 'broker'}
        </span>
      </Fact>
      <Fact name="Written by">
        {writer === null ? (
          <span class="faint">{writerUnknown}</span>
        ) : (
          <>
            {writer.connectionId === null ? (
              writer.clientId
            ) : (
              <a href={to('clients', writer.connectionId)}>{writer.clientId}</a>
            )}
            <span class="faint">
              {writer.software !== 'unknown' && `, ${writer.software} ${writer.softwareVersion}`}, from {writer.address}
            </span>
          </>
        )}
      </Fact>
      {props.transaction !== undefined && <Transaction transaction={props.transaction} />}
      <Fact name="Read by">
        <Readers readers={props.readers} transaction={props.transaction} />
      </Fact>
    </dl>
  );
}

function Transaction({ transaction }: { readonly transaction: RecordTransaction }): JSX.Element {
  const { state, transactionalId } = transaction;
  return (
    <Fact name="Transaction">
      <span class={state === 'aborted' ? 'problem' : ''}>{state}</span>
      {transactionalId !== null && `, transactional id ${transactionalId}`}
      <div class="faint">{TRANSACTION_TEXTS[state]}</div>
    </Fact>
  );
}

/** @param isCertain false when only some consumers get the record; the page does not know the isolation level of a group */
function readerText({ committedOffset, hasRead, behind }: RecordReader, isCertain: boolean): string {
  if (hasRead) return isCertain ? 'has read it' : 'is past it';
  if (committedOffset === null) return 'has committed nothing in this partition';
  if (behind === 0) return isCertain ? 'reads it next' : 'has reached it';
  return `has not read it, ${counted(behind, 'record')} come before`;
}

function Readers({ readers, transaction }: Pick<FactsProps, 'readers' | 'transaction'>): JSX.Element {
  if (readers === undefined) return <span class="faint">…</span>;
  if (readers.length === 0) return <span class="faint">no group has committed offsets in this topic</span>;
  const isCertain = transaction === undefined || transaction.state === 'committed';
  return (
    <ul>
      {readers.map((reader) => (
        <li key={reader.groupId}>
          <a href={to('groups', reader.groupId)}>{reader.groupId}</a>{' '}
          <span class={reader.hasRead ? 'faint' : ''}>{readerText(reader, isCertain)}</span>
        </li>
      ))}
    </ul>
  );
}

function batchText({ batch }: RecordDetail): string {
  const { recordCount, sizeBytes, codec, producerId, producerEpoch, sequence, isTransactional, leaderEpoch } = batch;
  const texts = [
    recordCount === 1 ? 'Alone in its batch' : `In a batch of ${count(recordCount)} records`,
    `${sizeText(sizeBytes)}, ${codec === 'none' ? 'not compressed' : `compressed with ${codec}`}`,
  ];
  if (Number(producerId) >= 0) texts.push(`producer id ${producerId}, epoch ${producerEpoch}, sequence ${sequence}`);
  if (isTransactional) texts.push('part of a transaction');
  return `${texts.join(', ')}, leader epoch ${leaderEpoch}.`;
}
