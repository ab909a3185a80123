import { type ReadonlySignal, signal, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { messageOf } from '../../../common/base/errors.ts';
import type { Diagnosis, ErrorResponse, FaultState, GroupDetail, Permission, ServerInfo, TopicDetail } from '../api.ts';

const RETRY_MS = 2000;
/**
 * The events that any stream can send. `lost` and `back` report that the cluster is unreachable, or reachable again.
 */
const COMMON_EVENTS = ['error', 'lost', 'back', 'faults'];

/** The fault injection rules; undefined at first. Every event stream sends them. */
export const faults = signal<readonly FaultState[] | undefined>(undefined);
/** The doctor's last diagnosis, which the header polls. */
export const diagnosis = signal<Diagnosis>({ findings: [], checked: [] });
export const openStreamPaths = signal<readonly string[]>([]);

/** The web UIs of the other brokers, offered when this broker is unreachable. */
export const otherWebUis = signal<ServerInfo['otherWebUis']>([]);
/** The reason why all changes are disabled; undefined unless the profile is read-only. It is set before the first screen is drawn. */
export const readOnlyReason = signal<string | undefined>(undefined);
/** The reason why fault injection and forced actions are disabled; undefined when the broker allows them. */
export const testApiDisabledReason = signal<string | undefined>(undefined);

/** Calls the web UI's server. Throws an Error with the server's message, and the HTTP status as its cause. */
export async function request<T>(
  method: 'GET' | 'POST' | 'PUT' | 'DELETE',
  path: string,
  body?: unknown,
  timeoutMs?: number,
): Promise<T> {
  let response: Response;
  try {
    response = await fetch(path, {
      method,
      signal: timeoutMs === undefined ? null : AbortSignal.timeout(timeoutMs),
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
    const body = JSON.parse(text) as Partial<ErrorResponse & { message: string }>;
    return body.error ?? body.message;
  } catch {
    return undefined;
  }
}

/** `connecting` only before the first event. `lost`: the broker is unreachable, and the browser is reconnecting. */
export type ConnectionState = 'connecting' | 'open' | 'lost';

/** A stream that was opened before its screen is rendered, with the events buffered since. */
let prefetched:
  | {
      readonly path: string;
      readonly source: EventSource;
      readonly events: Event[];
      readonly buffering: AbortController;
    }
  | undefined;

/** Opens the stream of the first screen, so that the server works while the browser draws. `useEventStream` takes it over. */
export function prefetchStream(path: string, names: readonly string[]): void {
  if (document.hidden) return;
  prefetched = { path, source: new EventSource(path), events: [], buffering: new AbortController() };
  const { source, events, buffering } = prefetched;
  for (const name of [...COMMON_EVENTS, ...names])
    source.addEventListener(name, (event) => events.push(event), { signal: buffering.signal });
}

/** Closes that stream if no screen has taken it over. */
export function closePrefetchedStream(): void {
  prefetched?.source.close();
  prefetched = undefined;
}

function openStream(path: string): { readonly source: EventSource; readonly events: readonly Event[] } {
  const opened = prefetched;
  if (opened?.path !== path) return { source: new EventSource(path), events: [] };
  prefetched = undefined;
  opened.buffering.abort();
  return opened;
}

/** The events of a stream, by name. */
type Handlers<E> = { readonly [K in keyof E]?: (data: E[K]) => void };

/**
 * Subscribes to server-sent events while the component is mounted and the tab is visible. A reconnected stream starts
 * with the complete data, so handlers of first events replace their state.
 * @param path null = no subscription
 */
export function useEventStream<E>(path: string | null, handlers: Handlers<E>): ReadonlySignal<ConnectionState> {
  const connection = useSignal<ConnectionState>('connecting');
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
    const onVisibilityChange = (): void => {
      if (document.hidden) close();
      else if (source === undefined) open();
    };
    document.addEventListener('visibilitychange', onVisibilityChange);
    onVisibilityChange();
    openStreamPaths.value = [...openStreamPaths.value, path];
    return () => {
      openStreamPaths.value = openStreamPaths.value.filter((other) => other !== path);
      document.removeEventListener('visibilitychange', onVisibilityChange);
      close();
    };
  }, [path, names]);
  return connection;
}

/** The latest event of one name on an event stream; undefined before the first. */
export function useLatestEvent<T>(
  path: string,
  event: string,
): { readonly latest: T | undefined; readonly connection: ConnectionState } {
  const latest = useSignal<T | undefined>(undefined);
  const connection = useEventStream<Record<string, T>>(path, {
    [event]: (data) => {
      latest.value = data;
    },
  });
  return { latest: latest.value, connection: connection.value };
}

export interface FetchOptions<T> {
  /** Replaces the default GET request. The path is then only the key that triggers a reload. */
  readonly load?: () => Promise<T>;
  /** The polling interval. */
  readonly refreshMs?: number;
  /** Delays the request. It is cancelled if the path changes in the meantime. */
  readonly debounceMs?: number;
  /** Keeps the previous path's value until the new one has loaded. */
  readonly keepPrevious?: boolean;
}

/**
 * Fetches a path. Failures are retried until one attempt succeeds, and the last value is kept meanwhile.
 * @param path null = fetch nothing
 */
export function useFetch<T>(
  path: string | null,
  options: FetchOptions<T> = {},
): { readonly value: T | undefined; readonly errorMessage: string | undefined } {
  const value = useSignal<T | undefined>(undefined);
  const errorMessage = useSignal<string | undefined>(undefined);
  useEffect(() => {
    errorMessage.value = undefined;
    if (options.keepPrevious !== true || path === null) value.value = undefined;
    if (path === null) return undefined;
    const { load = () => request<T>('GET', path), refreshMs, debounceMs = 0 } = options;
    let isMounted = true;
    let hasLoaded = false;
    let timer = 0;
    const poll = async (): Promise<void> => {
      if (!hasLoaded || !document.hidden) {
        try {
          const next = await load();
          if (!isMounted) return;
          value.value = next;
          errorMessage.value = undefined;
          hasLoaded = true;
        } catch (error) {
          if (!isMounted) return;
          errorMessage.value = messageOf(error);
        }
      }
      const delayMs = errorMessage.value === undefined ? refreshMs : RETRY_MS;
      if (delayMs !== undefined) timer = window.setTimeout(poll, delayMs);
    };
    if (debounceMs > 0) timer = window.setTimeout(poll, debounceMs);
    else void poll();
    return () => {
      isMounted = false;
      clearTimeout(timer);
    };
  }, [path]);
  return { value: value.value, errorMessage: errorMessage.value };
}

/** The reason why topics cannot be changed; undefined when they can. */
export function topicChangeDisabledReason(hasController: boolean): string | undefined {
  return readOnlyReason.value ?? (hasController ? undefined : 'The cluster has no active controller.');
}

/** The reason why ACLs deny an action on a topic or group; undefined when they allow it. */
export function deniedReason(resource: TopicDetail | GroupDetail, permission: Permission): string | undefined {
  if (!resource.missingPermissions.includes(permission)) return undefined;
  return `No ${permission} permission on this ${'groupId' in resource ? 'group' : 'topic'}.`;
}
