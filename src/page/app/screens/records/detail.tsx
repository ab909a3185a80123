import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { counted } from '../../../../base/text/counts.ts';
import { sizeText } from '../../../../base/text/sizes.ts';
import type { RecordDetail, RecordGroup, RecordTransaction, TransactionState } from '../../../api.ts';
import { useKeys } from '../../keys.ts';
import { Action } from '../../parts/action.tsx';
import { BrokerLink, Copy } from '../../parts/basics.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { FormatBadge } from '../../parts/payload.tsx';
import { go, to } from '../../route.ts';
import { readOnlyReason, useAnswer } from '../../server.ts';
import { ago, exactTime } from '../../times.ts';
import { ContentView, InlineContent } from './content.tsx';
import { RecordForm } from './form.tsx';

const REFRESH_MS = 2000;

const TRANSACTION_TEXTS: Readonly<Record<TransactionState, string>> = {
  open: 'Consumers with isolation.level=read_committed get neither this record nor later ones until it ends.',
  committed: '',
  aborted: 'Consumers with isolation.level=read_committed skip this record. Others get it.',
  unknown: 'No commit or abort marker was found near this record.',
};

interface RecordDetailsProps {
  readonly topic: string;
  readonly partition: string;
  readonly offset: string;
  /** The list's query string, which links preserve. */
  readonly search: string;
}

/** One record: its contents, its producer, its consumer groups, and what can be done with it. */
export function RecordDetails({ topic, partition, offset, search }: RecordDetailsProps): JSX.Element {
  const path = `/_/records${to(topic, partition, offset)}`;
  const { value, problem } = useAnswer<RecordDetail>(path, { keepsLast: true });
  const record = problem === undefined ? value : undefined;
  const readers = useAnswer<RecordGroup[]>(`${path}/readers`, { everyMs: REFRESH_MS }).value;
  const transactionPath = record?.batch.isTransactional === true ? `${path}/transaction` : null;
  const transaction = useAnswer<RecordTransaction | null>(transactionPath, { everyMs: REFRESH_MS }).value ?? undefined;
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
    { keys: 'Escape', does: 'Close the record', run: close },
    { keys: '[', does: 'Previous record in the partition', run: () => previous !== undefined && go(previous) },
    { keys: ']', does: 'Next record in the partition', run: () => next !== undefined && go(next) },
    ...(readOnlyReason.value === undefined ? [{ keys: 'e', does: 'Edit and resend the record', run: edit }] : []),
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
            <div class="tools">
              <h2>Value</h2>
              <FormatBadge format="null" />
              <span class="faint">
                null{record.key !== null && ': deletes this key only if the topic is compacted'}
              </span>
            </div>
          ) : (
            <ContentView content={record.value} />
          )}
          <Batch batch={record.batch} />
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
  readonly readers: readonly RecordGroup[] | undefined;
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
      <Action label="Edit and resend" disabledReason={readOnlyReason.value} onClick={edit} />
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
  const { key, headers, timestampMs, timestampType, writer, writerUnknown, writerKnownBy } = props.record;
  return (
    <dl class="facts">
      <Fact name="Key">
        <InlineContent content={key} />
      </Fact>
      {headers.map(({ name, value }, i) => (
        // Several headers may have the same name.
        <Fact key={`${i} ${name}`} name={i === 0 ? 'Headers' : ''}>
          <code class="json-name">{name}:</code> <InlineContent content={value} />
        </Fact>
      ))}
      <Fact name="Timestamp">
        {exactTime(timestampMs)}{' '}
        <span class="faint">
          {timestampType}, {ago(timestampMs)}
        </span>
      </Fact>
      <Fact name="Producer">
        {writerKnownBy !== undefined ? (
          <span class="faint">
            Unknown here: see the web UI of <BrokerLink nodeId={writerKnownBy} />, the leader.
          </span>
        ) : writer === null ? (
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
      <Fact name="Groups">
        <Groups readers={props.readers} transaction={props.transaction} />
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

/** @param isCertain false when only some consumers get the record; the web UI does not know the isolation level of a group */
function progressText({ committedOffset, hasRead, behind }: RecordGroup, isCertain: boolean): string {
  if (hasRead) return isCertain ? 'consumed' : 'committed past it';
  if (committedOffset === null) return 'no committed offset';
  if (behind === 0) return isCertain ? 'next to consume' : 'committed up to it';
  return `not consumed (${counted(behind, 'record')} before it)`;
}

function Groups({ readers, transaction }: Pick<FactsProps, 'readers' | 'transaction'>): JSX.Element {
  if (readers === undefined) return <span class="faint">…</span>;
  if (readers.length === 0) return <span class="faint">none</span>;
  const isCertain = transaction === undefined || transaction.state === 'committed';
  return (
    <ul>
      {readers.map((reader) => (
        <li key={reader.groupId}>
          <a href={to('groups', reader.groupId)}>{reader.groupId}</a>{' '}
          <span class={reader.hasRead ? 'faint' : ''}>{progressText(reader, isCertain)}</span>
        </li>
      ))}
    </ul>
  );
}

function Batch({ batch }: Pick<RecordDetail, 'batch'>): JSX.Element {
  const { recordCount, sizeBytes, codec, producerId, producerEpoch, sequence, isTransactional, leaderEpoch } = batch;
  return (
    <dl class="facts batch">
      <Fact name="Batch">
        {counted(recordCount, 'record')}, {sizeText(sizeBytes)}
        {isTransactional && ', transactional'}
      </Fact>
      <Fact name="Compression">{codec}</Fact>
      {Number(producerId) >= 0 && (
        <Fact name="Producer id">
          {producerId}, epoch {producerEpoch}, sequence {sequence}
        </Fact>
      )}
      <Fact name="Leader epoch">{leaderEpoch}</Fact>
    </dl>
  );
}
