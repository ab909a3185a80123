import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { Direction, RecordSummary } from '../../../api.ts';
import { List, type ListEnd } from '../../components/list.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { Payload } from '../../components/payload.tsx';
import { pathTo } from '../../route.ts';
import { formatExactTime, formatTime, needsDate } from '../../times.ts';
import { keyOf, type RecordList } from './state.ts';

/** The topic column grows by this much for each character of its longest name. */
const CHARACTER_PX = 8.5;

interface RowsProps {
  readonly list: RecordList;
  /** The query string that the links keep. */
  readonly search: string;
  /** The record that is open. */
  readonly current?: string | undefined;
  /** Set for the preview of one topic: it has this many records at most, and no topic names. */
  readonly previewCount?: number;
  /** Becomes true while the list is scrolled or has the focus. */
  readonly isInteracting: Signal<boolean>;
  readonly empty: JSX.Element;
}

/** A live list of records, which loads more as it is scrolled. */
export function RecordRows({ list, search, current, previewCount, isInteracting, empty }: RowsProps): JSX.Element {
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
  };
  const isPreview = previewCount !== undefined;
  const records = isPreview ? list.records.value.slice(0, previewCount) : list.records.value;
  const hasKeys = records.some(({ key }) => key !== null);
  const topicColumnLength = records.reduce((max, { topic }) => Math.max(max, topic.length), 0) + ':0'.length;
  const nowMs = Date.now();
  const hasDates = records.some(({ timestampMs }) => needsDate(timestampMs, nowMs));
  return (
    <div
      style={{ '--place-width': `${topicColumnLength * CHARACTER_PX}px`, '--time-width': hasDates ? '150px' : '64px' }}
      class={`records-list${hasKeys ? '' : ' without-keys'}${isPreview ? ' of-topic' : ''}`}
      onFocusIn={({ target }) => setFlag(hasFocus, target instanceof HTMLAnchorElement)}
      onFocusOut={() => setFlag(hasFocus, false)}
    >
      <List
        label={`Records, ${paging.caption.toLowerCase()}`}
        columns="var(--record-columns)"
        head={records.length > 0 ? <Head hasTopic={!isPreview} /> : undefined}
        items={records}
        keyOf={keyOf}
        hrefOf={(record) => pathTo('topics', record.topic, record.partition, record.offset) + search}
        row={(record) => <Row record={record} isNew={list.isNew(record)} hasTopic={!isPreview} />}
        current={current}
        onScrolledChange={(scrolled) => setFlag(isScrolled, scrolled)}
        paging={isPreview ? undefined : paging}
        empty={empty}
      />
    </div>
  );
}

function Head({ hasTopic }: { readonly hasTopic: boolean }): JSX.Element {
  return (
    <>
      <span class="record-time">Time</span>
      {hasTopic ? <span>Topic:partition</span> : <span class="number">Partition</span>}
      <span class="number">Offset</span>
      <span class="record-key">Key</span>
      <span class="record-value">Value</span>
      <span class="number record-size">Size</span>
    </>
  );
}

function Row(props: {
  readonly record: RecordSummary;
  readonly isNew: boolean;
  readonly hasTopic: boolean;
}): JSX.Element {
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
      <span class="record-key">{key !== null && <Payload text={key} format={keyFormat} />}</span>
      <span class="record-value">
        {transaction?.state === 'open' && <span class="badge transaction open">open transaction</span>}
        {transaction?.state === 'aborted' && <span class="badge transaction">aborted</span>}
        <Payload text={value} format={format} />
      </span>
      <span class="number faint record-size">{sizeText(sizeBytes)}</span>
    </>
  );
}
