import { type Signal, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { about, count, counted } from '../../../../base/text/counts.ts';
import { sizeText } from '../../../../base/text/sizes.ts';
import type { Hello, RecordSummary } from '../../../api.ts';
import { useKeys } from '../../keys.ts';
import { Command, Loading, Lost, NoneVisible, Search } from '../../parts/basics.tsx';
import { useDialog } from '../../parts/hooks.ts';
import { List } from '../../parts/list.tsx';
import { Name } from '../../parts/name.tsx';
import { go, parts, query, setQuery, to } from '../../route.ts';
import { canChange } from '../../server.ts';
import { time } from '../../times.ts';
import { RecordDetails } from './detail.tsx';
import { RecordForm } from './form.tsx';
import { keyOf, type RecordList, useRecords } from './state.ts';

/** The time after the last key before a search starts. */
const TYPING_MS = 250;
/** The column of topics grows by so much for each character of its longest name. */
const CHARACTER_PX = 8.5;
const MAX_NAMED_TOPICS = 3;
const EXAMPLES = [
  'topic:orders',
  'key:customer-7',
  'value.total > 10',
  'header:trace=abc*',
  'after:10m not error',
  '/id-[0-9]+/',
];

/** The present search as a part of an address, so that links keep it. */
function searchPart(): string {
  const text = query.value.get('q') ?? '';
  return text === '' ? '' : `?q=${encodeURIComponent(text)}`;
}

export function Records({ hello }: { readonly hello: Hello }): JSX.Element {
  const [, topic, partition, offset] = parts.value;
  const isOpen = topic !== undefined && partition !== undefined && offset !== undefined;
  const isInList = useSignal(false);
  const dialog = useDialog<'write'>();
  const generation = useSignal(0);
  const text = query.value.get('q') ?? '';
  const { list, connection } = useRecords(text, isOpen || isInList.value);

  const write = dialog.opener('write');
  const showNewest = (): void => {
    list.showWaiting();
    // A new list is at its top and has no selection.
    generation.value++;
    isInList.value = false;
    if (isOpen) go(`/${searchPart()}`);
  };
  useKeys([
    { keys: 'n', does: 'show the newest records', run: showNewest },
    ...(canChange.value ? [{ keys: 'w', does: 'write a record', run: write }] : []),
  ]);
  return (
    <>
      <Lost connection={connection} />
      <div class="tools">
        <SearchLine text={text} problem={list.problem.value} />
        {canChange.value && (
          <button type="button" onClick={write}>
            Write a record
          </button>
        )}
        <a class="button" href={`/_/records/export?q=${encodeURIComponent(text)}`} download>
          Export
        </a>
      </div>
      {list.remarks.value.length > 0 && <p class="faint">{list.remarks.value.join('; ')}</p>}
      <StatusLine list={list} isFiltered={text !== ''} showNewest={showNewest} />
      <div class={isOpen ? 'records with-record' : 'records'}>
        <Rows
          key={generation.value}
          list={list}
          current={isOpen ? `${topic}/${partition}/${offset}` : undefined}
          isUsed={isInList}
          empty={<Empty hello={hello} list={list} text={text} />}
        />
        {isOpen && <RecordDetails topic={topic} partition={partition} offset={offset} search={searchPart()} />}
      </div>
      {dialog.name === 'write' && (
        <RecordForm
          topic={/(?:^|\s)topic:([\w.-]+)/.exec(text)?.[1] ?? list.records.value[0]?.topic ?? ''}
          original={null}
          onClose={dialog.close}
        />
      )}
    </>
  );
}

interface RowsProps {
  readonly list: RecordList;
  /** The record that is open. */
  readonly current: string | undefined;
  /** Becomes true while the list is scrolled or has the focus. */
  readonly isUsed: Signal<boolean>;
  readonly empty: JSX.Element;
}

function Rows({ list, current, isUsed, empty }: RowsProps): JSX.Element {
  const isScrolled = useRef(false);
  const hasFocus = useRef(false);
  const note = (flag: { current: boolean }, value: boolean): void => {
    flag.current = value;
    isUsed.value = isScrolled.current || hasFocus.current;
  };
  const hasKeys = list.records.value.some(({ key }) => key !== null);
  const placeLength = list.records.value.reduce((most, { topic }) => Math.max(most, topic.length), 0) + ':0'.length;
  return (
    <div
      style={{ '--place-width': `${placeLength * CHARACTER_PX}px` }}
      class={hasKeys ? 'records-list' : 'records-list without-keys'}
      onFocusIn={() => note(hasFocus, true)}
      onFocusOut={() => note(hasFocus, false)}
    >
      <List
        label="Records, newest first"
        columns="var(--record-columns)"
        head={list.records.value.length > 0 ? <Head /> : undefined}
        items={list.records.value}
        keyOf={keyOf}
        hrefOf={(record) => to('topics', record.topic, record.partition, record.offset) + searchPart()}
        row={(record) => <Row record={record} isNew={list.isNew(record)} />}
        current={current}
        onReading={(isReading) => note(isScrolled, isReading)}
        onEnd={() => list.searchOlder()}
        empty={empty}
      />
    </div>
  );
}

function SearchLine({ text, problem }: { readonly text: string; readonly problem: string | undefined }): JSX.Element {
  const typed = useSignal(text);
  const timer = useRef(0);
  const searched = useRef(text);
  // The text also changes with links and the back button. Its own search must not take back the keys that came since.
  useEffect(() => {
    if (text !== searched.current) typed.value = text;
    searched.current = text;
  }, [text]);
  useEffect(() => () => clearTimeout(timer.current), []);
  return (
    <Search
      label="Search all records, e.g. tea or value.total > 10"
      value={typed.value}
      problem={problem}
      onInput={(input) => {
        typed.value = input;
        clearTimeout(timer.current);
        timer.current = window.setTimeout(() => {
          searched.current = input.trim() === '' ? '' : input;
          setQuery('q', searched.current);
        }, TYPING_MS);
      }}
    />
  );
}

function Head(): JSX.Element {
  return (
    <>
      <span class="record-time">Time</span>
      <span>Topic:partition</span>
      <span class="number">Offset</span>
      <span class="record-key">Key</span>
      <span class="record-value">Value</span>
      <span class="number record-size">Size</span>
    </>
  );
}

function Row({ record, isNew }: { readonly record: RecordSummary; readonly isNew: boolean }): JSX.Element {
  const { topic, partition, offset, timestampMs, key, value, sizeBytes, transaction } = record;
  return (
    <>
      <span class={isNew ? 'record-time faint arrived' : 'record-time faint'}>{time(timestampMs)}</span>
      <span class="with-name" title={topic}>
        <Name text={topic} />
        <span class="faint">:{partition}</span>
      </span>
      <span class="number faint">{count(offset)}</span>
      <span class="record-key">{key}</span>
      <span class="record-value">
        {transaction?.state === 'open' && <span class="badge transaction open">open transaction</span>}
        {transaction?.state === 'aborted' && <span class="badge transaction">aborted</span>}
        {value ?? <span class="faint">no value</span>}
      </span>
      <span class="number faint record-size">{sizeText(sizeBytes)}</span>
    </>
  );
}

/** Tells how much there is and how fast it grows, and leads back to the newest records. */
function StatusLine(props: {
  readonly list: RecordList;
  readonly isFiltered: boolean;
  readonly showNewest: () => void;
}): JSX.Element {
  const { list, isFiltered, showNewest } = props;
  const { status, waiting, skipped, isSearching, progress } = list;
  const { recordsPerSecond = 0, recordCount = 0, topicCount = 0, unreadableTopics = [] } = status.value ?? {};
  const rate = recordsPerSecond > 0 ? `, ${count(recordsPerSecond)} new each second` : '';
  const { scanned = 0, total = 0, nextCursor = null } = progress.value ?? {};
  const more = isSearching.value || nextCursor !== null ? ' so far' : '';
  return (
    <div class="tools status">
      <span class="faint" role="status">
        {isFiltered
          ? progress.value !== undefined && `${counted(list.records.value.length, 'record')} found${more}`
          : status.value !== undefined &&
            `${about(status.value.isEstimate)}${counted(recordCount, 'record')} in ${counted(topicCount, 'topic')}${rate}`}
      </span>
      {unreadableTopics.length > 0 && (
        <span class="problem" title={unreadableTopics.join(', ')}>
          Your user lacks the permission Read on{' '}
          {unreadableTopics.length > MAX_NAMED_TOPICS
            ? counted(unreadableTopics.length, 'topic')
            : unreadableTopics.join(', ')}
          .
        </span>
      )}
      {isSearching.value && (
        <span>
          Searched {count(scanned)} of {count(total)}{' '}
          <button type="button" class="quiet" onClick={() => list.stopSearch()}>
            Stop
          </button>
        </span>
      )}
      {waiting.value > 0 && (
        <button type="button" class="main" onClick={showNewest}>
          {counted(waiting.value, 'new record')}
        </button>
      )}
      {waiting.value === 0 && skipped.value > 0 && (
        <span class="faint">
          {count(skipped.value)} came too fast to list{' '}
          <button type="button" class="quiet" onClick={() => list.listAll()}>
            List all
          </button>
        </span>
      )}
    </div>
  );
}

interface EmptyProps {
  readonly hello: Hello;
  readonly list: RecordList;
  readonly text: string;
}

/** Teaches the first commands on a new broker, and how to search when nothing was found. */
function Empty({ hello, list, text }: EmptyProps): JSX.Element | null {
  const { status, progress, isSearching, problem } = list;
  if (text !== '') {
    if (problem.value !== undefined) {
      return (
        <div class="empty">
          <Examples />
        </div>
      );
    }
    return progress.value === undefined ? null : <NothingFound list={list} />;
  }
  if (status.value === undefined || progress.value === undefined) return <Loading />;
  if (status.value.recordCount > 0 || isSearching.value) return null;
  if (hello.isLimited) {
    const hasTopics = status.value.topicCount + status.value.unreadableTopics.length > 0;
    return hasTopics ? <p class="empty">There are no records that you may read.</p> : <NoneVisible what="topics" />;
  }
  if (!canChange.value) return <p class="empty">There are no records yet.</p>;
  const [create = '', ...others] = hello.firstCommands;
  return (
    <div class="empty">
      <h1>Records appear here as they are written</h1>
      <p class="faint">There are none yet. Try it in a terminal:</p>
      {status.value.topicCount === 0 ? (
        <Command text={create} />
      ) : (
        <p class="faint">The topic is there. Now write to it:</p>
      )}
      {others.map((command) => (
        <Command key={command} text={command} />
      ))}
    </div>
  );
}

function NothingFound({ list }: { readonly list: RecordList }): JSX.Element {
  const { progress, isSearching } = list;
  return (
    <div class="empty">
      <h1>{isSearching.value ? 'Nothing found so far' : 'No record matches'}</h1>
      <p class="faint">New records that match appear here by themselves.</p>
      {!isSearching.value && progress.value?.nextCursor != null && (
        <button type="button" onClick={() => list.searchOlder()}>
          Search older records
        </button>
      )}
      <Examples word={/^[\w.-]+$/.test(list.query) ? list.query : undefined} />
    </div>
  );
}

/** @param word a text that was searched for; it may be the name of a topic */
function Examples({ word }: { readonly word?: string | undefined }): JSX.Element {
  const examples = word === undefined ? EXAMPLES : [`topic:${word}`, ...EXAMPLES.slice(1)];
  return (
    <div class="examples">
      <p>A search can be a word, or</p>
      <p class="tools">
        {examples.map((example) => (
          <a key={example} class="button" href={`/?q=${encodeURIComponent(example)}`}>
            {example}
          </a>
        ))}
      </p>
      <p class="faint">Join them with and, or, not and parentheses. A * stands for any text after a colon.</p>
    </div>
  );
}
