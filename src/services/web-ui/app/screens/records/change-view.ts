import { navigate, query } from '../../route.ts';
import { queryStringOf, type RecordView, readView } from './view.ts';

/** Changes the list, and leaves a record open. Without `replace`, the change is an entry of the browser's history. */
export function changeView(change: (view: RecordView) => RecordView, replace = false): void {
  const others = { paused: query.value.get('paused'), view: query.value.get('view') };
  navigate(location.pathname + queryStringOf(change(readView(query.value)), others), replace);
}
