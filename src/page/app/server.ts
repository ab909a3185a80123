import { type ReadonlySignal, signal, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { messageOf } from '../../base/errors.ts';
import type { Failure, FaultState, GroupDetail, Hello, Permission, TopicDetail } from '../api.ts';

const RETRY_MS = 2000;
/** The events that any stream can have. */
const COMMON_EVENTS = ['error', 'lost', 'back', 'faults'];

/** The fault injection rules; undefined at first. Every event stream sends them. */
export const faults = signal<readonly FaultState[] | undefined>(undefined);
export const livePaths = signal<readonly string[]>([]);

/** The web UIs of the other brokers, offered when this broker is unreachable. */
export const otherPages = signal<Hello['otherPages']>([]);
/** The reason why all changes are disabled; undefined unless the profile is read-only. It is set before the first screen is drawn. */
export const readOnlyReason = signal<string | undefined>(undefined);
/** The reason why fault injection and forced actions are disabled; undefined when the broker allows them. */
export const noControlReason = signal<string | undefined>(undefined);

/** Calls the web UI's server. Throws an Error with the server's message, and the HTTP status as its cause. */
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

/** The error message in a response from the web UI's server or the schema registry. */
function errorText(text: string): string | undefined {
  try {
    const answer = JSON.parse(text) as Partial<Failure & { message: string }>;
    return answer.error ?? answer.message;
  } catch {
    return undefined;
  }
}

/** `connecting` only before the first event. `lost`: the broker is unreachable, and the browser is reconnecting. */
export type Connection = 'connecting' | 'open' | 'lost';

/** A stream that was opened before its screen is rendered, with the events buffered since. */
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
 * Subscribes to server-sent events while the component is mounted and the tab is visible. A reconnected stream starts
 * with the complete data, so handlers of first events replace their state.
 * @param path null = no subscription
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
      // The `ottla ui` server stays up when its cluster is unreachable, and sends `lost`.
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

/** The latest event of one name on an event stream; undefined before the first. */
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
  /** Replaces the default GET request. The path is then only the key that triggers a reload. */
  readonly load?: () => Promise<T>;
  /** The polling interval. */
  readonly everyMs?: number;
  /** Delays the request. It is cancelled if the path changes in the meantime. */
  readonly afterMs?: number;
  /** Keeps the previous path's value until the new one has loaded. */
  readonly keepsLast?: boolean;
}

/**
 * Fetches a path. Failures are retried until one attempt succeeds, and the last value is kept meanwhile.
 * @param path null = fetch nothing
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
