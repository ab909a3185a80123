import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { approxPrefix, formatCount } from '../../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../../common/base/text/sizes.ts';
import type { NewTopicRequest, ServerInfo, TopicSummary, TopicsEvent } from '../../../api.ts';
import type { TopicRetentions } from '../../../topics/api.ts';
import { Action } from '../../components/action.tsx';
import { ConnectionLostBanner, CopyableCommand, Loading, NoneVisible } from '../../components/basics.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { bindInput, useDialog } from '../../components/hooks.ts';
import { List } from '../../components/list.tsx';
import { TruncatedName } from '../../components/name.tsx';
import { Filter, filterText, SortBy, Switch } from '../../components/query-controls.tsx';
import { useKeys } from '../../keys.ts';
import { navigate, pathSegments, pathTo, query } from '../../route.ts';
import { readOnlyReason, request, topicChangeDisabledReason, useEventStream, useFetch } from '../../server.ts';
import { ParsedValueHint, parseConfigInput } from './config-input.tsx';
import { partitionProblems, Topic } from './topic.tsx';

const RETENTION_REFRESH_MS = 30_000;

/** All topics, or one of them. */
export function Topics({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const [, name = ''] = pathSegments.value;
  return name === '' ? (
    <TopicList serverInfo={serverInfo} />
  ) : (
    <Topic key={name} name={name} isEmbedded={serverInfo.isEmbedded} />
  );
}

/** The sort keys, by the value of the `sort` query parameter. */
const SORT_KEYS: Readonly<Record<string, (topic: TopicSummary) => number>> = {
  partitions: ({ partitionCount }) => partitionCount,
  records: ({ recordCount }) => recordCount,
  size: ({ sizeBytes }) => sizeBytes ?? 0,
  speed: ({ recordsPerSecond }) => recordsPerSecond,
};

function filterAndSort(
  topics: ReadonlyMap<string, TopicSummary>,
  text: string,
  withInternal: boolean,
  sort: string,
): TopicSummary[] {
  const found = [...topics.values()].filter(
    ({ name, isInternal }) => (withInternal || !isInternal) && name.toLowerCase().includes(text),
  );
  found.sort((a, b) => (a.name < b.name ? -1 : 1));
  const order = SORT_KEYS[sort];
  return order === undefined ? found : found.sort((a, b) => order(b) - order(a));
}

/** The retention of each topic. It is read again from time to time, and when the number of topics changes. */
function useRetentions(topicCount: number | undefined): ReadonlyMap<string, string> {
  const load = async () => new Map(await request<TopicRetentions>('GET', '/_/topics/retention'));
  const key = topicCount === undefined ? null : String(topicCount);
  return useFetch(key, { load, refreshMs: RETENTION_REFRESH_MS, keepPrevious: true }).value ?? new Map();
}

function TopicList({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const topics = useSignal<ReadonlyMap<string, TopicSummary> | undefined>(undefined);
  const hasController = useSignal(true);
  const dialog = useDialog<'new'>();
  const connection = useEventStream<{ topics: TopicsEvent }>('/_/topics/live', {
    topics: (event) => {
      const next = new Map(event.isFirst ? [] : topics.value);
      for (const topic of event.topics) next.set(topic.name, topic);
      for (const name of event.removed) next.delete(name);
      topics.value = next;
      hasController.value = event.hasController;
    },
  });
  const disabledReason = topicChangeDisabledReason(hasController.value);
  useKeys(
    disabledReason === undefined ? [{ keys: 'n', description: 'Create a topic', run: dialog.opener('new') }] : [],
  );
  const text = filterText();
  const withInternal = query.value.has('internal');
  const sort = query.value.get('sort') ?? '';
  const loadedTopics = topics.value;
  const retentions = useRetentions(loadedTopics?.size);
  const found = filterAndSort(loadedTopics ?? new Map(), text, withInternal, sort);
  return (
    <>
      <ConnectionLostBanner connection={connection.value} />
      <div class="tools">
        <Filter label="Filter topics" />
        <Switch name="internal" label="Internal topics" />
        <Action label="Create topic" disabledReason={disabledReason} onClick={dialog.opener('new')} />
      </div>
      <List
        label="Topics"
        items={found}
        keyOf={({ name }) => name}
        hrefOf={({ name }) => pathTo('topics', name)}
        columns="var(--topic-columns)"
        head={
          <>
            <SortBy name="" label="Topic" />
            <SortBy name="partitions" label="Partitions" class="number wide" />
            <span class="number wide">Replicas</span>
            <SortBy name="records" label="Records" class="number" />
            <SortBy name="size" label="Size" class="number" />
            <SortBy name="speed" label="Records/s" class="number wide" />
            <span class="wide">Retention</span>
            <span class="wide">Groups</span>
          </>
        }
        row={(topic) => topicCells(topic, retentions.get(topic.name))}
        empty={loadedTopics === undefined ? <Loading /> : <NoTopics serverInfo={serverInfo} isEmpty={text === ''} />}
      />
      {dialog.name === 'new' && <NewTopicDialog onClose={dialog.close} />}
    </>
  );
}

function topicCells(topic: TopicSummary, retention: string | undefined): JSX.Element {
  const problems = partitionProblems(topic);
  return (
    <>
      <span class="with-name" title={`${topic.name} ${problems}`}>
        <TruncatedName text={topic.name} />
        {problems !== '' && <span class="problem rest"> {problems}</span>}
      </span>
      <span class="number wide">{formatCount(topic.partitionCount)}</span>
      <span class="number wide">{topic.replicationFactor}</span>
      <span class="number" title={topic.abortedCount ? `plus ${formatCount(topic.abortedCount)} aborted` : undefined}>
        {approxPrefix(topic.isEstimate) + formatCount(topic.recordCount)}
      </span>
      <span class="number">{topic.sizeBytes === null ? '' : sizeText(topic.sizeBytes)}</span>
      <span class="number wide">{topic.recordsPerSecond > 0 && formatCount(topic.recordsPerSecond)}</span>
      <span class="wide" title={retention}>
        {retention}
      </span>
      <span class="faint wide" title={topic.groups.join(', ')}>
        <TruncatedName text={topic.groups.join(', ')} />
      </span>
    </>
  );
}

function NoTopics({
  serverInfo,
  isEmpty,
}: {
  readonly serverInfo: ServerInfo;
  readonly isEmpty: boolean;
}): JSX.Element {
  if (!isEmpty) return <p class="empty">No matching topics.</p>;
  if (serverInfo.isLimited) return <NoneVisible resourceType="topics" />;
  if (readOnlyReason.value !== undefined) return <p class="empty">No topics.</p>;
  return (
    <div class="empty">
      <h1>No topics yet</h1>
      <p>Use Create topic, or run:</p>
      <CopyableCommand text={serverInfo.firstCommands[0] ?? ''} />
    </div>
  );
}

function numberField(fields: FormData, name: string): number | null {
  const text = String(fields.get(name) ?? '').trim();
  return text === '' ? null : Number(text);
}

/** Reads lines like `retention.ms=1000`. */
function parseConfigLines(text: string): Record<string, string> {
  const configs: Record<string, string> = Object.create(null);
  for (const line of text.split('\n')) {
    const at = line.indexOf('=');
    if (line.trim() === '') continue;
    if (at < 0) throw new Error(`Expected a config as NAME=VALUE, received ${line.trim()}`);
    const name = line.slice(0, at).trim();
    configs[name] = parseConfigInput(name, line.slice(at + 1).trim());
  }
  return configs;
}

function NewTopicDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const typed = useSignal('');
  const submit = async (fields: FormData): Promise<void> => {
    const topic: NewTopicRequest = {
      name: String(fields.get('name')).trim(),
      partitionCount: numberField(fields, 'partitions'),
      replicationFactor: numberField(fields, 'replicas'),
      configs: parseConfigLines(String(fields.get('configs'))),
    };
    await request('POST', '/_/topics', topic);
    navigate(pathTo('topics', topic.name));
  };
  return (
    <FormDialog title="Create topic" action="Create" onSubmit={submit} onClose={onClose}>
      <label>
        Name
        <input name="name" required autofocus autocomplete="off" spellcheck={false} />
      </label>
      <label>
        Partitions
        <input name="partitions" type="number" min="1" placeholder="broker default" />
      </label>
      <label>
        Replication factor
        <input name="replicas" type="number" min="1" placeholder="broker default" />
      </label>
      <label>
        Configs (one per line)
        <textarea name="configs" rows={3} placeholder="retention.ms=7d" spellcheck={false} onInput={bindInput(typed)} />
      </label>
      {Array.from(typed.value.matchAll(/^(.*?)=(.*)$/gm), ([, name = '', text = ''], i) => (
        <ParsedValueHint key={i} name={name.trim()} text={text} />
      ))}
    </FormDialog>
  );
}
