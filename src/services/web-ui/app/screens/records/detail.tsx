import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { pluralize } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { RecordDetail, RecordGroup, RecordTransaction, TransactionState } from '../../../api.ts';
import { Action } from '../../components/action.tsx';
import { BrokerLink, CopyButton } from '../../components/basics.tsx';
import { useDialog } from '../../components/hooks.ts';
import { FormatBadge } from '../../components/payload.tsx';
import { useKeys } from '../../keys.ts';
import { navigate, pathTo } from '../../route.ts';
import { readOnlyReason, useFetch } from '../../server.ts';
import { formatAgo, formatExactTime } from '../../times.ts';
import { ColumnToggle } from './columns.tsx';
import { ContentView, InlineContent, KeyContent } from './content.tsx';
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
  const path = `/_/records${pathTo(topic, partition, offset)}`;
  const { value, errorMessage } = useFetch<RecordDetail>(path, { keepPrevious: true });
  const record = errorMessage === undefined ? value : undefined;
  const groups = useFetch<RecordGroup[]>(`${path}/readers`, { refreshMs: REFRESH_MS }).value;
  const transactionPath = record?.batch.isTransactional === true ? `${path}/transaction` : null;
  const transaction = useFetch<RecordTransaction | null>(transactionPath, { refreshMs: REFRESH_MS }).value ?? undefined;
  const dialog = useDialog<'edit'>();
  const close = (): void => {
    // A focused row would keep the live tail paused.
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
    navigate(`/${search}`);
  };
  const edit = dialog.opener('edit');
  const hrefOf = (other: number | null | undefined): string | undefined =>
    other == null ? undefined : pathTo('topics', topic, partition, other) + search;
  const previous = hrefOf(record?.previousOffset);
  const next = hrefOf(record?.nextOffset);
  // Focuses the panel, so that Tab reaches its buttons, also after a click on Next.
  const container = useRef<HTMLElement>(null);
  useLayoutEffect(() => container.current?.focus({ preventScroll: true }), [path]);
  useKeys([
    { keys: 'Escape', description: 'Close the record', run: close },
    {
      keys: '[',
      description: 'Previous record in the partition',
      run: () => previous !== undefined && navigate(previous),
    },
    { keys: ']', description: 'Next record in the partition', run: () => next !== undefined && navigate(next) },
    ...(readOnlyReason.value === undefined
      ? [{ keys: 'e', description: 'Edit and resend the record', run: edit }]
      : []),
  ]);
  return (
    <article
      ref={container}
      tabIndex={-1}
      class="panel record"
      aria-label={`Record ${offset} of ${topic}, partition ${partition}`}
    >
      <header class="tools">
        <h1>
          <a href={pathTo('topics', topic)}>{topic}</a> <span class="faint">partition</span> {partition}{' '}
          <span class="faint">offset</span> {offset}
        </h1>
        <span class="space" />
        <div class="tools">
          <AdjacentRecordLink href={previous} label="Previous" />
          <AdjacentRecordLink href={next} label="Next" />
          <button type="button" class="quiet" onClick={close}>
            Close
          </button>
        </div>
      </header>
      {errorMessage !== undefined && <p class="problem">{errorMessage}</p>}
      {record !== undefined && (
        <>
          <Actions record={record} edit={edit} />
          <RecordMetadata record={record} groups={groups} transaction={transaction} />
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

interface MetadataProps {
  readonly record: RecordDetail;
  readonly groups: readonly RecordGroup[] | undefined;
  readonly transaction: RecordTransaction | undefined;
}

function AdjacentRecordLink({
  href,
  label,
}: {
  readonly href: string | undefined;
  readonly label: string;
}): JSX.Element {
  return href === undefined ? <span class="faint">{label}</span> : <a href={href}>{label}</a>;
}

function Actions({ record, edit }: { readonly record: RecordDetail; readonly edit: () => void }): JSX.Element {
  const { topic, partition, offset, value, command } = record;
  const query = `topic:${topic} partition:${partition} offset:${offset}`;
  return (
    <div class="tools">
      <Action label="Edit and resend" disabledReason={readOnlyReason.value} onClick={edit} />
      {value?.text != null && <CopyButton text={value.text} label="Copy value" />}
      <CopyButton text={command} label="Copy command" />
      <CopyButton text={`${location.origin}${pathTo('topics', topic, partition, offset)}`} label="Copy link" />
      <a class="button quiet" href={`/_/records/export?q=${encodeURIComponent(query)}`} download>
        Export
      </a>
    </div>
  );
}

function Field({ name, children }: { readonly name: string; readonly children: ComponentChildren }): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

function RecordMetadata(props: MetadataProps): JSX.Element {
  const {
    key,
    headers,
    timestampMs,
    timestampType,
    writer: producer,
    writerUnknown: unknownProducerReason,
    writerKnownBy: leaderId,
  } = props.record;
  return (
    <dl class="facts">
      <Field name="Key">
        <KeyContent content={key} />
      </Field>
      {headers.map(({ name, value }, i) => (
        // Several headers may have the same name.
        <Field key={`${i} ${name}`} name={i === 0 ? 'Headers' : ''}>
          <ColumnToggle name={`header:${name}`}>{name}:</ColumnToggle> <InlineContent content={value} />
        </Field>
      ))}
      <Field name="Timestamp">
        {formatExactTime(timestampMs)}{' '}
        <span class="faint">
          {timestampType}, {formatAgo(timestampMs)}
        </span>
      </Field>
      <Field name="Producer">
        {leaderId !== undefined ? (
          <span class="faint">
            Unknown here: see the web UI of <BrokerLink nodeId={leaderId} />, the leader.
          </span>
        ) : producer === null ? (
          <span class="faint">{unknownProducerReason}</span>
        ) : (
          <>
            {producer.connectionId === null ? (
              producer.clientId
            ) : (
              <a href={pathTo('clients', producer.connectionId)}>{producer.clientId}</a>
            )}
            <span class="faint">
              {producer.software !== 'unknown' && `, ${producer.software} ${producer.softwareVersion}`}, from{' '}
              {producer.address}
            </span>
          </>
        )}
      </Field>
      {props.transaction !== undefined && <Transaction transaction={props.transaction} />}
      <Field name="Groups">
        <Groups groups={props.groups} transaction={props.transaction} />
      </Field>
    </dl>
  );
}

function Transaction({ transaction }: { readonly transaction: RecordTransaction }): JSX.Element {
  const { state, transactionalId } = transaction;
  return (
    <Field name="Transaction">
      <span class={state === 'aborted' ? 'problem' : ''}>{state}</span>
      {transactionalId !== null && `, transactional id ${transactionalId}`}
      <div class="faint">{TRANSACTION_TEXTS[state]}</div>
    </Field>
  );
}

/**
 * @param isCommitted false when only read_uncommitted consumers may get the record; a group's isolation level is
 *   unknown
 */
function progressText({ committedOffset, hasRead, behind }: RecordGroup, isCommitted: boolean): string {
  if (hasRead) return isCommitted ? 'consumed' : 'committed past it';
  if (committedOffset === null) return 'no committed offset';
  if (behind === 0) return isCommitted ? 'next to consume' : 'committed up to it';
  return `not consumed (${pluralize(behind, 'record')} before it)`;
}

function Groups({ groups, transaction }: Pick<MetadataProps, 'groups' | 'transaction'>): JSX.Element {
  if (groups === undefined) return <span class="faint">…</span>;
  if (groups.length === 0) return <span class="faint">none</span>;
  const isCommitted = transaction === undefined || transaction.state === 'committed';
  return (
    <ul>
      {groups.map((group) => (
        <li key={group.groupId}>
          <a href={pathTo('groups', group.groupId)}>{group.groupId}</a>{' '}
          <span class={group.hasRead ? 'faint' : ''}>{progressText(group, isCommitted)}</span>
        </li>
      ))}
    </ul>
  );
}

function Batch({ batch }: Pick<RecordDetail, 'batch'>): JSX.Element {
  const { recordCount, sizeBytes, codec, producerId, producerEpoch, sequence, isTransactional, leaderEpoch } = batch;
  return (
    <dl class="facts batch">
      <Field name="Batch">
        {pluralize(recordCount, 'record')}, {sizeText(sizeBytes)}
        {isTransactional && ', transactional'}
      </Field>
      <Field name="Compression">{codec}</Field>
      {Number(producerId) >= 0 && (
        <Field name="Producer id">
          {producerId}, epoch {producerEpoch}, sequence {sequence}
        </Field>
      )}
      <Field name="Leader epoch">{leaderEpoch}</Field>
    </dl>
  );
}
