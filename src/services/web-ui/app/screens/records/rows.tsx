import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { Direction, FieldColumn, RecordSummary } from '../../../api.ts';
import { List, type ListAnchor, type ListEnd } from '../../components/list.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { Payload } from '../../components/payload.tsx';
import { pathTo } from '../../route.ts';
import { formatExactTime, formatTime, needsDate } from '../../times.ts';
import { layoutColumns } from './column-layout.ts';
import { Cell, ColumnHead, columnLabel } from './columns.tsx';
import { keyOf, type RecordList } from './state.ts';

/** The topic column grows by this much for each character of its longest name. */
const CHARACTER_PX = 8.5;

interface RowsProps {
  readonly list: RecordList;
  /** The query string that the links keep. */
  readonly search: string;
  /** The record that is open. */
  readonly current?: string | undefined;
  /** Set for the preview of one topic: it has this many records at most. */
  readonly previewCount?: number;
  /** False when all records are of one topic. */
  readonly hasTopic: boolean;
  /** Becomes true while the list is scrolled or has the focus. */
  readonly isInteracting: Signal<boolean>;
  readonly empty: JSX.Element;
}

/** A live list of records, which loads more as it is scrolled. */
export function RecordRows({
  list,
  search,
  current,
  previewCount,
  hasTopic,
  isInteracting,
  empty,
}: RowsProps): JSX.Element {
  const isScrolled = useRef(false);
  const hasFocus = useRef(false);
  const setFlag = (flag: { current: boolean }, value: boolean): void => {
    flag.current = value;
    isInteracting.value = isScrolled.current || hasFocus.current;
  };
  useLayoutEffect(() => setFlag(isScrolled, false), []);
  const isNewestFirst = list.isNewestFirst.value;
  const endOf = (direction: Direction): ListEnd => ({
    label: direction === 'older' ? 'Older' : 'Newer',
    hasMore: list.hasMore.value?.[direction] === true,
    onApproach: () => list.onApproach(direction),
    load: () => list.loadMore(direction),
  });
  const paging = {
    caption: isNewestFirst ? 'Newest first' : 'Oldest first',
    top: endOf(isNewestFirst ? 'newer' : 'older'),
    bottom: endOf(isNewestFirst ? 'older' : 'newer'),
    keepsPosition: list.keepsPosition,
    target: list.target,
    onScroll: (anchor: ListAnchor) => {
      list.anchor = anchor;
    },
  };
  const isPreview = previewCount !== undefined;
  const records = isPreview ? list.records.value.slice(0, previewCount) : list.records.value;
  const hasKeys = records.some(({ key }) => key !== null);
  const topicColumnLength = records.reduce((max, { topic }) => Math.max(max, topic.length), 0) + ':0'.length;
  const columns = list.columns.value;
  const { areNumeric, style } = useMemo(() => layoutColumns(records, columns.map(columnLabel)), [records, columns]);
  const container = useRef<HTMLDivElement>(null);
  const columnCount = useRef(columns.length);
  // An added column may lie beyond the right edge.
  useLayoutEffect(() => {
    const rows = container.current?.querySelector('.list-rows');
    if (columnCount.current > 0 && columns.length === columnCount.current + 1)
      rows?.scrollTo({ left: rows.scrollWidth });
    columnCount.current = columns.length;
  }, [columns.length]);
  const hasDates = records.some(({ timestampMs }) => needsDate(timestampMs));
  return (
    <div
      ref={container}
      style={{
        ...style,
        '--place-width': `${topicColumnLength * CHARACTER_PX}px`,
        '--time-width': hasDates ? '150px' : '64px',
      }}
      class={`records-list${hasKeys ? '' : ' without-keys'}${hasTopic ? '' : ' of-topic'}${columns.length > 0 ? ' with-fields' : ''}`}
      onFocusIn={({ target }) => setFlag(hasFocus, target instanceof HTMLAnchorElement)}
      onFocusOut={() => setFlag(hasFocus, false)}
    >
      <List
        label={`Records, ${paging.caption.toLowerCase()}`}
        columns="var(--record-columns)"
        head={records.length > 0 ? <Head hasTopic={hasTopic} columns={columns} areNumeric={areNumeric} /> : undefined}
        items={records}
        keyOf={keyOf}
        hrefOf={(record) => pathTo('topics', record.topic, record.partition, record.offset) + search}
        row={(record) => <Row record={record} isNew={list.isNew(record)} hasTopic={hasTopic} areNumeric={areNumeric} />}
        current={current}
        onScrolledChange={(scrolled) => setFlag(isScrolled, scrolled)}
        paging={isPreview ? undefined : paging}
        empty={empty}
      />
    </div>
  );
}

interface LayoutProps {
  readonly hasTopic: boolean;
  readonly areNumeric: readonly boolean[];
}

function Head({
  hasTopic,
  columns,
  areNumeric,
}: LayoutProps & { readonly columns: readonly FieldColumn[] }): JSX.Element {
  return (
    <>
      <span class="record-time" title="In the time zone of this browser">
        Time
      </span>
      {hasTopic ? <span>Topic:partition</span> : <span class="number">Partition</span>}
      <span class="number">Offset</span>
      <span class="record-content">
        <span class="record-key">Key</span>
        {columns.map((column, i) => (
          <ColumnHead key={column.name} column={column} isNumeric={areNumeric[i] === true} />
        ))}
        <span class="record-value">Value</span>
      </span>
      <span class="number record-size">Size</span>
    </>
  );
}

function Row(
  props: LayoutProps & {
    readonly record: RecordSummary;
    readonly isNew: boolean;
  },
): JSX.Element {
  const { topic, partition, offset, timestampMs, key, keyFormat, value, format, sizeBytes, transaction } = props.record;
  return (
    <>
      <span
        class={props.isNew ? 'record-time faint arrived' : 'record-time faint'}
        title={formatExactTime(timestampMs)}
      >
        {formatTime(timestampMs)}
      </span>
      {props.hasTopic ? (
        <span class="with-name" title={topic}>
          <TruncatedName text={topic} />
          <span class="faint">:{partition}</span>
        </span>
      ) : (
        <span class="number faint">{partition}</span>
      )}
      <span class="number faint">{formatCount(offset)}</span>
      <span class={transaction?.state === 'aborted' ? 'record-content aborted' : 'record-content'}>
        <span class="record-key">{key !== null && <Payload text={key} format={keyFormat} />}</span>
        {props.areNumeric.map((isNumeric, i) => (
          <Cell key={i} cell={props.record.cells?.[i]} isNumeric={isNumeric} />
        ))}
        <span class="record-value">
          {transaction?.state === 'open' && <span class="badge transaction open">open transaction</span>}
          {transaction?.state === 'aborted' && <span class="badge transaction">aborted</span>}
          <Payload text={value} format={format} />
        </span>
      </span>
      <span class="number faint record-size">{sizeText(sizeBytes)}</span>
    </>
  );
}
