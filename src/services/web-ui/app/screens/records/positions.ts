/** The position of the record list in each entry of the browser's history. It holds offsets, and no record contents. */
import type { ReadProblems } from '../../../api.ts';
import type { ListAnchor } from '../../components/list.tsx';
import type { SavedWindow } from './record-window.ts';

const STORAGE_KEY = 'record-positions';
const MAX_ENTRIES = 30;

export interface ListPosition {
  readonly rowsKey: string;
  readonly window: SavedWindow;
  readonly anchor: ListAnchor;
  readonly nowMs: number;
  readonly timeNotes: readonly string[];
  readonly pendingCount: number;
  readonly isPaging: boolean;
  readonly damaged: ReadProblems['damaged'];
}

/** By entry id, oldest first. */
const positions = readStorage();

function readStorage(): Map<string, ListPosition> {
  try {
    return new Map(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? '[]'));
  } catch {
    return new Map();
  }
}

export const savedPosition = (entryId: string): ListPosition | undefined => positions.get(entryId);

export function savePosition(entryId: string, position: ListPosition | undefined): void {
  positions.delete(entryId);
  if (position !== undefined) positions.set(entryId, position);
  for (const id of [...positions.keys()].slice(0, -MAX_ENTRIES)) positions.delete(id);
  try {
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify([...positions]));
  } catch {
    // The storage is full or disabled. Positions then last until a reload.
  }
}
