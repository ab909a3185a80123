import { type ReadonlySignal, signal, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { messageOf } from '../../base/errors.ts';
import type { Failure, FaultState, GroupDetail, Hello, Permission, TopicDetail } from '../api.ts';

const RETRY_MS = 2000;
/** The events that any stream can have. */
const COMMON_EVENTS = ['error', 'lost', 'back', 'faults'];

/** The faults of the broker or cluster; undefined at first. Every live address tells them. */
export const faults = signal<readonly FaultState[] | undefined>(undefined);
/** The live addresses that the page listens to. */
export const livePaths = signal<readonly string[]>([]);

/** The pages of the other brokers of the cluster. They help when the broker of this page is gone. */
export const otherPages = signal<Hello['otherPages']>([]);
/** The reason why all changes are disabled; undefined unless the profile is read-only. It is set before the first screen is drawn. */
export const readOnlyReason = signal<string | undefined>(undefined);
/** The reason why fault injection and forced actions are disabled; undefined when the broker allows them. */
export const noControlReason = signal<string | undefined>(undefined);

/** Sends a request to the server of the page. Throws an Error with the server's own text, and the status as its cause. */
export async function request<T>(method: 'GET' | 'POST' | 'PUT' | 'DELETE', path: string, body?: unknown): Promise<T> {
  let response: Response;
  try {
    response = await fetch(path, {
      method,
      ...(body === undefined ? {} : { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }),
    });
  } catch {
    throw new Error('The broker is unreachable.');
  }
  const text = await response.text();
  if (response.ok) return (text === '' ? undefined : JSON.parse(text)) as T;
  throw new Error(errorText(text) ?? `HTTP status ${response.status}`, { cause: response.status });
}

/** The error text in an answer of the page or of the schema registry. */
function errorText(text: string): string | undefined {
  try {
    const answer = JSON.parse(text) as Partial<Failure & { message: string }>;
    return answer.error ?? answer.message;
  } catch {
    return undefined;
  }
}

/** `connecting` only before the first event. `lost`: the broker is gone, and the page tries to reach it again. */
export type Connection = 'connecting' | 'open' | 'lost';

/** A stream that was opened before its screen is drawn, with the events that have come since. */
let early:
  | { readonly path: string; readonly source: EventSource; readonly events: Event[]; readonly keeping: AbortController }
  | undefined;

/** Opens the stream of the first screen, so that the server works while the browser draws. `useLive` takes it over. */
export function openEarly(path: string, names: readonly string[]): void {
  if (document.hidden) return;
  early = { path, source: new EventSource(path), events: [], keeping: new AbortController() };
  const { source, events, keeping } = early;
  for (const name of [...COMMON_EVENTS, ...names])
    source.addEventListener(name, (event) => events.push(event), { signal: keeping.signal });
}

/** Closes that stream if no screen has taken it over. */
export function closeEarly(): void {
  early?.source.close();
  early = undefined;
}

function openStream(path: string): { readonly source: EventSource; readonly events: readonly Event[] } {
  const opened = early;
  if (opened?.path !== path) return { source: new EventSource(path), events: [] };
  early = undefined;
  opened.keeping.abort();
  return opened;
}

/** The events of a stream, by name. */
type Handlers<E> = { readonly [K in keyof E]?: (data: E[K]) => void };

/**
 * Listens to a live address of the server while the component is shown and the tab is visible. A stream that starts again
 * begins with complete data, so handlers of first events replace what they know.
 * @param path the address; null = listen to nothing
 */
export function useLive<E>(path: string | null, handlers: Handlers<E>): ReadonlySignal<Connection> {
  const connection = useSignal<Connection>('connecting');
  const latest = useRef(handlers);
  latest.current = handlers;
  const names = Object.keys(handlers).join(' ');
  // Not useEffect: that waits for the next frame.
  useLayoutEffect(() => {
    if (path === null) return undefined;
    let source: EventSource | undefined;
    const receive = (event: Event): void => {
      // The server of `ottla ui` is there when its Kafka is not, and sends `lost`.
      if (!(event instanceof MessageEvent) || event.type === 'lost') {
        connection.value = 'lost';
        clearTimeout(retry);
        // Browsers do not try again after an error status.
        if (source?.readyState === EventSource.CLOSED) retry = window.setTimeout(open, RETRY_MS);
        return;
      }
      const data = JSON.parse(event.data);
      const handle = latest.current[event.type as keyof E];
      if (event.type === 'faults') faults.value = data;
      if (event.type === 'back' || handle !== undefined) connection.value = 'open';
      handle?.(data);
    };
    const open = (): void => {
      const opened = openStream(path);
      source = opened.source;
      for (const name of [...COMMON_EVENTS, ...names.split(' ')]) source.addEventListener(name, receive);
      opened.events.forEach(receive);
    };
    let retry = 0;
    const close = (): void => {
      clearTimeout(retry);
      source?.close();
      source = undefined;
    };
    const follow = (): void => {
      if (document.hidden) close();
      else if (source === undefined) open();
    };
    document.addEventListener('visibilitychange', follow);
    follow();
    livePaths.value = [...livePaths.value, path];
    return () => {
      livePaths.value = livePaths.value.filter((other) => other !== path);
      document.removeEventListener('visibilitychange', follow);
      close();
    };
  }, [path, names]);
  return connection;
}

/** The latest event of a live address that sends one kind of event; undefined before the first. */
export function useLatest<T>(
  path: string,
  event: string,
): { readonly latest: T | undefined; readonly connection: Connection } {
  const latest = useSignal<T | undefined>(undefined);
  const connection = useLive<Record<string, T>>(path, {
    [event]: (data) => {
      latest.value = data;
    },
  });
  return { latest: latest.value, connection: connection.value };
}

export interface AnswerOptions<T> {
  /** Loads the answer when one GET request is not enough. The path then only tells when there is something else to load. */
  readonly load?: () => Promise<T>;
  /** Asks again after this time. */
  readonly everyMs?: number;
  /** Asks after this time. When the path changes before, the old one is never asked. */
  readonly afterMs?: number;
  /** Keeps the answer of the path before until the next one is there. */
  readonly keepsLast?: boolean;
}

/**
 * The answer of an address. After a failure it is asked again until it answers, so that every screen goes on by itself. The last
 * answer stays meanwhile.
 * @param path the address; null = ask nothing
 */
export function useAnswer<T>(
  path: string | null,
  options: AnswerOptions<T> = {},
): { readonly value: T | undefined; readonly problem: string | undefined } {
  const value = useSignal<T | undefined>(undefined);
  const problem = useSignal<string | undefined>(undefined);
  useEffect(() => {
    problem.value = undefined;
    if (options.keepsLast !== true || path === null) value.value = undefined;
    if (path === null) return undefined;
    const { load = () => request<T>('GET', path), everyMs, afterMs = 0 } = options;
    let isShown = true;
    let hasAnswer = false;
    let timer = 0;
    const ask = async (): Promise<void> => {
      if (!hasAnswer || !document.hidden) {
        try {
          const next = await load();
          if (!isShown) return;
          value.value = next;
          problem.value = undefined;
          hasAnswer = true;
        } catch (error) {
          if (!isShown) return;
          problem.value = messageOf(error);
        }
      }
      const delayMs = problem.value === undefined ? everyMs : RETRY_MS;
      if (delayMs !== undefined) timer = window.setTimeout(ask, delayMs);
    };
    if (afterMs > 0) timer = window.setTimeout(ask, afterMs);
    else void ask();
    return () => {
      isShown = false;
      clearTimeout(timer);
    };
  }, [path]);
  return { value: value.value, problem: problem.value };
}

/** The reason why topics cannot be changed; undefined when they can. */
export function noTopicChangeReason(hasController: boolean): string | undefined {
  return readOnlyReason.value ?? (hasController ? undefined : 'The cluster has no active controller.');
}

/** The reason why ACLs deny an action on a topic or group; undefined when they allow it. */
export function deniedReason(resource: TopicDetail | GroupDetail, permission: Permission): string | undefined {
  if (!resource.missingPermissions.includes(permission)) return undefined;
  return `No ${permission} permission on this ${'groupId' in resource ? 'group' : 'topic'}.`;
}
