/** Connects a record list to its event stream and to the browser's history. */
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { LiveRecordsEvent, LiveStatus, QueryProblem, RecordsHistory } from '../../../api.ts';
import { entryId, leaveListeners } from '../../route.ts';
import { type ConnectionState, prefetchStream, useEventStream, useFetch } from '../../server.ts';
import { savedPosition, savePosition } from './positions.ts';
import { type Hold, RecordList } from './state.ts';
import { apiPathOf, type RecordView } from './view.ts';

const TRANSACTION_POLL_MS = 1000;

interface LiveEvents {
  readonly history: RecordsHistory;
  readonly records: LiveRecordsEvent;
  readonly status: LiveStatus;
  readonly problem: QueryProblem;
  readonly remarks: readonly string[];
}

/** Opens the record stream before the first render. */
export function prefetchRecords(view: RecordView): void {
  prefetchStream(apiPathOf('live', view), Object.keys(new RecordList().handlers));
}

/** Keeps a list up to date with the records of a view. */
export function useRecords(
  view: RecordView,
  hold: Hold,
): { readonly list: RecordList; readonly connection: ConnectionState } {
  const list = useMemo(() => new RecordList(), []);
  const path = apiPathOf('live', view);
  useLayoutEffect(() => list.setView(view), [path]);
  useLayoutEffect(() => list.setHold(hold), [hold.isPaused, hold.isReading]);
  useLayoutEffect(() => list.returnTo(savedPosition(entryId.value)), [entryId.value]);
  useLayoutEffect(() => {
    const save = (): void => savePosition(entryId.value, list.position);
    leaveListeners.add(save);
    return () => {
      leaveListeners.delete(save);
      list.stopLoading();
    };
  }, []);
  const connection = useEventStream<LiveEvents>(path, list.handlers);
  useFetch('/_/records/transactions', { load: () => list.refreshTransactions(), refreshMs: TRANSACTION_POLL_MS });
  return { list, connection: connection.value };
}
