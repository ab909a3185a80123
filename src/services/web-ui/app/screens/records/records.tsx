import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { ServerInfo } from '../../../api.ts';
import { moveTermsToPickers } from '../../../records/control-terms.ts';
import { Action } from '../../components/action.tsx';
import { ConnectionLostBanner, CopyableCommand, Loading, NoneVisible } from '../../components/basics.tsx';
import { useDialog } from '../../components/hooks.ts';
import { useKeys } from '../../keys.ts';
import { navigate, pathSegments, query, setQuery } from '../../route.ts';
import { readOnlyReason } from '../../server.ts';
import { ShownColumns } from './columns.tsx';
import { RecordControls, SearchBar } from './controls.tsx';
import { RecordDetails } from './detail.tsx';
import { RecordForm } from './form.tsx';
import { RecordRows } from './rows.tsx';
import { SearchHelp } from './search-help.tsx';
import type { RecordList } from './state.ts';
import { StatusLine } from './status-line.tsx';
import { useRecords } from './use-records.ts';
import { ALL_RECORDS, apiPathOf, isEverything, onlyTopicOf, queryStringOf, type RecordView, readView } from './view.ts';

export function Records({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const [, topic, partition, offset] = pathSegments.value;
  const isOpen = topic !== undefined && partition !== undefined && offset !== undefined;
  const isInteracting = useSignal(false);
  const dialog = useDialog<'write'>();
  const view = readView(query.value);
  const isPaused = query.value.has('paused');
  const hold = { isPaused, isReading: isOpen || isInteracting.value };
  const { list, connection } = useRecords(view, hold);
  const search = queryStringOf(view, { paused: query.value.get('paused') });
  const chosenTopic = onlyTopicOf(view);
  const showsDamage = list.readProblems.value.damaged !== undefined;

  const openProduceForm = dialog.opener('write');
  const togglePause = (): void => setQuery('paused', isPaused ? '' : '1');
  const showNewest = (): void => {
    const isNewestFirst = list.isNewestFirst.value;
    navigate(
      `/${queryStringOf(isNewestFirst ? view : { ...moveTermsToPickers(view), start: '' })}`,
      isNewestFirst && !isOpen,
    );
    if (isNewestFirst) list.showNewest();
  };
  useKeys([
    {
      keys: 't',
      description: 'Choose a topic',
      run: () => document.querySelector<HTMLElement>('.combobox input')?.focus(),
    },
    { keys: 'p', description: 'Pause or resume', run: togglePause },
    { keys: 'n', description: 'Show the newest records', run: showNewest },
    ...(readOnlyReason.value === undefined
      ? [{ keys: 'w', description: 'Produce a record', run: openProduceForm }]
      : []),
  ]);
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <RecordControls view={view} />
        <button type="button" class="pause" onClick={togglePause}>
          <svg viewBox="0 0 12 12" aria-hidden="true">
            <path d={isPaused ? 'M2 1l9 5-9 5z' : 'M2 1h3v10H2zM7 1h3v10H7z'} />
          </svg>
          {isPaused ? 'Resume' : 'Pause'}
        </button>
        <span class="space wide" />
        <Action label="Produce record" disabledReason={readOnlyReason.value} onClick={openProduceForm} />
        <a class="button" href={apiPathOf('export', view) + (showsDamage ? '&skipDamaged' : '')} download>
          {showsDamage ? 'Export intact records' : 'Export'}
        </a>
      </div>
      <SearchBar text={view.query} problem={list.problem.value} />
      <StatusLine list={list} view={view} {...hold} showNewest={showNewest} />
      <div class={isOpen ? 'records with-record' : 'records'}>
        <RecordRows
          key={list.generation.value}
          list={list}
          current={isOpen ? `${topic}/${partition}/${offset}` : undefined}
          search={search}
          hasTopic={chosenTopic === undefined}
          isInteracting={isInteracting}
          empty={<Empty serverInfo={serverInfo} list={list} view={view} />}
        />
        {isOpen && (
          <ShownColumns.Provider value={list.columns.value}>
            <RecordDetails topic={topic} partition={partition} offset={offset} search={search} />
          </ShownColumns.Provider>
        )}
      </div>
      {dialog.name === 'write' && (
        <RecordForm
          isTopicExplicit={chosenTopic !== undefined}
          topic={chosenTopic ?? list.records.value[0]?.topic ?? ''}
          original={null}
          onClose={dialog.close}
        />
      )}
    </>
  );
}

interface EmptyProps {
  readonly serverInfo: ServerInfo;
  readonly list: RecordList;
  readonly view: RecordView;
}

/** Shows getting-started commands on a new broker, and search examples when nothing was found. */
function Empty({ serverInfo, list, view }: EmptyProps): JSX.Element | null {
  const { status, hasMore, loading, problem } = list;
  if (!isEverything(view)) {
    if (problem.value !== undefined) {
      return (
        <div class="empty">
          <SearchHelp />
        </div>
      );
    }
    return hasMore.value === undefined ? <Loading /> : <NothingFound list={list} view={view} />;
  }
  if (status.value === undefined || hasMore.value === undefined) return <Loading />;
  if (status.value.recordCount > 0 || loading.value !== undefined) return null;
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

function NothingFound({ list, view }: Omit<EmptyProps, 'serverInfo'>): JSX.Element {
  const text = view.query;
  const hasFilter = moveTermsToPickers(view).query !== '';
  const isUnfinished = list.hasMore.value?.[list.isNewestFirst.value ? 'older' : 'newer'];
  if (!hasFilter && list.loading.value !== undefined) return <Loading />;
  const title = `No ${hasFilter ? 'matching ' : ''}records${list.hasMore.value?.older ? ' after this start' : ''}`;
  return (
    <div class="empty">
      <h1>{isUnfinished ? 'No matches so far' : title}</h1>
      <p class="faint">
        New matching records appear here live.{' '}
        {view.topic === '' && /^[\w.-]+$/.test(text) && (
          <>
            For a topic, search for <a href={`/${queryStringOf({ ...ALL_RECORDS, topic: text })}`}>topic:{text}</a>.
          </>
        )}
      </p>
      {hasFilter && <SearchHelp />}
    </div>
  );
}
