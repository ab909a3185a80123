import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { approxPrefix, formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { ServerInfo } from '../../../api.ts';
import { Action } from '../../components/action.tsx';
import { ConnectionLostBanner, CopyableCommand, Loading, NoneVisible, Search } from '../../components/basics.tsx';
import { useDialog } from '../../components/hooks.ts';
import { useKeys } from '../../keys.ts';
import { navigate, pathSegments, query, setQuery } from '../../route.ts';
import { readOnlyReason } from '../../server.ts';
import { RecordDetails } from './detail.tsx';
import { RecordForm } from './form.tsx';
import { RecordRows } from './rows.tsx';
import { type RecordList, useRecords } from './state.ts';

const SEARCH_DEBOUNCE_MS = 250;
const MAX_NAMED_TOPICS = 3;
const EXAMPLES = [
  'topic:orders',
  'key:customer-7',
  'value.total > 10',
  'header:trace=abc*',
  'after:10m not error',
  '/id-[0-9]+/',
];

/** The current search as a URL query string, so that links keep it. */
function searchQueryString(): string {
  const text = query.value.get('q') ?? '';
  return text === '' ? '' : `?q=${encodeURIComponent(text)}`;
}

export function Records({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const [, topic, partition, offset] = pathSegments.value;
  const isOpen = topic !== undefined && partition !== undefined && offset !== undefined;
  const isInteracting = useSignal(false);
  const dialog = useDialog<'write'>();
  const generation = useSignal(0);
  const text = query.value.get('q') ?? '';
  const { list, connection } = useRecords(text, isOpen || isInteracting.value);

  const openProduceForm = dialog.opener('write');
  const showNewest = (): void => {
    list.showPending();
    // Remounts the list, which scrolls to the top and clears the selection.
    generation.value++;
    isInteracting.value = false;
    if (isOpen) navigate(`/${searchQueryString()}`);
  };
  useKeys([
    { keys: 'n', description: 'Show the newest records', run: showNewest },
    ...(readOnlyReason.value === undefined
      ? [{ keys: 'w', description: 'Produce a record', run: openProduceForm }]
      : []),
  ]);
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <SearchBar text={text} problem={list.problem.value} />
        <Action label="Produce record" disabledReason={readOnlyReason.value} onClick={openProduceForm} />
        <a class="button" href={`/_/records/export?q=${encodeURIComponent(text)}`} download>
          Export
        </a>
      </div>
      {list.notes.value.length > 0 && <p class="faint">{list.notes.value.join('; ')}</p>}
      <StatusLine list={list} isFiltered={text !== ''} showNewest={showNewest} />
      <div class={isOpen ? 'records with-record' : 'records'}>
        <RecordRows
          key={generation.value}
          list={list}
          current={isOpen ? `${topic}/${partition}/${offset}` : undefined}
          search={searchQueryString()}
          isInteracting={isInteracting}
          empty={<Empty serverInfo={serverInfo} list={list} text={text} />}
        />
        {isOpen && <RecordDetails topic={topic} partition={partition} offset={offset} search={searchQueryString()} />}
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

function SearchBar({ text, problem }: { readonly text: string; readonly problem: string | undefined }): JSX.Element {
  const typed = useSignal(text);
  const timer = useRef(0);
  const searched = useRef(text);
  // The text also changes through links and the back button. This field's own search must not overwrite newer
  // keystrokes.
  useEffect(() => {
    if (text !== searched.current) typed.value = text;
    searched.current = text;
  }, [text]);
  useEffect(() => () => clearTimeout(timer.current), []);
  return (
    <Search
      label="Search all records, e.g. tea or value.total > 10"
      value={typed.value}
      error={problem}
      onInput={(input) => {
        typed.value = input;
        clearTimeout(timer.current);
        timer.current = window.setTimeout(() => {
          searched.current = input.trim() === '' ? '' : input;
          setQuery('q', searched.current);
        }, SEARCH_DEBOUNCE_MS);
      }}
    />
  );
}

/** Shows the record count and rate, and the button that jumps to the newest records. */
function StatusLine(props: {
  readonly list: RecordList;
  readonly isFiltered: boolean;
  readonly showNewest: () => void;
}): JSX.Element {
  const { list, isFiltered, showNewest } = props;
  const { status, pendingCount, skipped, isSearching, progress } = list;
  const { recordsPerSecond = 0, recordCount = 0, topicCount = 0, unreadableTopics = [] } = status.value ?? {};
  const rate = recordsPerSecond > 0 ? ` · ${formatCount(recordsPerSecond)} records/s` : '';
  const { scanned = 0, total = 0, nextCursor = null } = progress.value ?? {};
  const more = isSearching.value || nextCursor !== null ? ' so far' : '';
  return (
    <div class="tools status">
      <span class="faint" role="status">
        {isFiltered
          ? progress.value !== undefined && `${pluralize(list.records.value.length, 'record')} found${more}`
          : status.value !== undefined &&
            `${approxPrefix(status.value.isEstimate)}${pluralize(recordCount, 'record')} in ${pluralize(topicCount, 'topic')}${rate}`}
      </span>
      {unreadableTopics.length > 0 && (
        <span class="problem" title={unreadableTopics.join(', ')}>
          No Read permission on{' '}
          {unreadableTopics.length > MAX_NAMED_TOPICS
            ? pluralize(unreadableTopics.length, 'topic')
            : unreadableTopics.join(', ')}
          .
        </span>
      )}
      {isSearching.value && (
        <span>
          Scanned {formatCount(scanned)} of {formatCount(total)}{' '}
          <button type="button" class="quiet" onClick={() => list.stopSearch()}>
            Stop
          </button>
        </span>
      )}
      {pendingCount.value > 0 && (
        <button type="button" class="main" onClick={showNewest}>
          {pluralize(pendingCount.value, 'new record')}
        </button>
      )}
      {pendingCount.value === 0 && skipped.value > 0 && (
        <span class="faint">
          {formatCount(skipped.value)} not listed (rate too high){' '}
          <button type="button" class="quiet" onClick={() => list.listAll()}>
            List all
          </button>
        </span>
      )}
    </div>
  );
}

interface EmptyProps {
  readonly serverInfo: ServerInfo;
  readonly list: RecordList;
  readonly text: string;
}

/** Shows getting-started commands on a new broker, and search examples when nothing was found. */
function Empty({ serverInfo, list, text }: EmptyProps): JSX.Element | null {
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
  if (serverInfo.isLimited) {
    const hasTopics = status.value.topicCount + status.value.unreadableTopics.length > 0;
    return hasTopics ? <p class="empty">No readable records.</p> : <NoneVisible resourceType="topics" />;
  }
  if (readOnlyReason.value !== undefined) return <p class="empty">No records yet.</p>;
  const [create = '', ...others] = serverInfo.firstCommands;
  return (
    <div class="empty">
      <h1>No records yet</h1>
      <p class="faint">New records appear here live. Try it in a terminal:</p>
      {status.value.topicCount === 0 ? (
        <CopyableCommand text={create} />
      ) : (
        <p class="faint">The topic exists. Now produce to it:</p>
      )}
      {others.map((command) => (
        <CopyableCommand key={command} text={command} />
      ))}
    </div>
  );
}

function NothingFound({ list }: { readonly list: RecordList }): JSX.Element {
  const { progress, isSearching } = list;
  return (
    <div class="empty">
      <h1>{isSearching.value ? 'No matches so far' : 'No matching records'}</h1>
      <p class="faint">New matching records appear here live.</p>
      {!isSearching.value && progress.value?.nextCursor != null && (
        <button type="button" onClick={() => list.searchOlder()}>
          Search older records
        </button>
      )}
      <Examples word={/^[\w.-]+$/.test(list.query) ? list.query : undefined} />
    </div>
  );
}

/** @param word the search term, which may be a topic name */
function Examples({ word }: { readonly word?: string | undefined }): JSX.Element {
  const examples = word === undefined ? EXAMPLES : [`topic:${word}`, ...EXAMPLES.slice(1)];
  return (
    <div class="examples">
      <p>Search for a word, or use a filter:</p>
      <p class="tools">
        {examples.map((example) => (
          <a key={example} class="button" href={`/?q=${encodeURIComponent(example)}`}>
            {example}
          </a>
        ))}
      </p>
      <p class="faint">Combine filters with and, or, not and parentheses. After a colon, * is a wildcard.</p>
    </div>
  );
}
