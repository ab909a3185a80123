/** What the Records screen lists, and its form in a URL. */
import type { ListOptions } from '../../../api.ts';
import { moveTermsToPickers, startKindOf } from '../../../records/control-terms.ts';
import { listParameters, readListOptions } from '../../../records/list-options.ts';

export interface RecordView extends ListOptions {
  /** The text of the search box. */
  readonly query: string;
}

export const ALL_RECORDS = readView(new URLSearchParams());

/** Without the parameter `topic`, `q` also sets the pickers, as in `?q=topic:orders`. */
export function readView(parameters: URLSearchParams): RecordView {
  const view = { ...readListOptions(parameters), query: parameters.get('q') ?? '' };
  return parameters.has('topic') ? view : moveTermsToPickers(view);
}

/** The query string of a view, with those of the other parameters that are set. */
export function queryStringOf(view: RecordView, others: Readonly<Record<string, string | null>> = {}): string {
  const parameters = listParameters(view);
  // A term stays in the search box while it is typed.
  if (moveTermsToPickers(view) !== view) parameters.set('topic', view.topic);
  for (const [name, value] of Object.entries({ q: view.query || null, ...others }))
    if (value !== null) parameters.set(name, value);
  return `?${parameters}`.replace(/^\?$/, '');
}

export function apiPathOf(route: 'live' | 'export', view: RecordView): string {
  const parameters = listParameters(view);
  parameters.set('list', view.query);
  return `/_/records/${route}?${parameters}`;
}

/** The same for views that differ only in their columns. */
export function rowsKeyOf({ topic, partition, start, query }: RecordView): string {
  return JSON.stringify([topic, partition, start, query]);
}

export const isEverything = (view: RecordView): boolean => rowsKeyOf(view) === rowsKeyOf(ALL_RECORDS);

/** The topic of all records of a view; undefined when there may be several. */
export function onlyTopicOf(view: RecordView): string | undefined {
  return /^[\w.-]+$/.exec(moveTermsToPickers(view).topic)?.[0];
}

/** A partition and an offset mean nothing in another topic. */
export function withTopic(view: RecordView, topic: string): RecordView {
  const old = moveTermsToPickers(view);
  return moveTermsToPickers({
    ...old,
    topic,
    partition: '',
    start: startKindOf(old.start) === 'offset' ? '' : old.start,
  });
}
