import { getOrInsert } from '../../common/base/get-or-insert.ts';

/** An item of a list before an edit. */
export interface OriginalItem {
  /** The part that its JSON shows. */
  readonly displayText: string;
  /** The whole item, with the types of unions and the unknown fields that its JSON hides. */
  readonly fullText: string;
}

/**
 * Maps each item of an edited list to the index of its original; undefined when that is unknown or ambiguous. An
 * unchanged item is found wherever it has moved. A changed item is found when the list has kept its length and no item
 * has moved.
 */
export function matchEditedItems(items: readonly string[], originals: readonly OriginalItem[]): (number | undefined)[] {
  const byDisplayText = new Map<string, { index: number; isUnambiguous: boolean }>();
  for (const [index, { displayText, fullText }] of originals.entries()) {
    const first = getOrInsert(byDisplayText, displayText, () => ({ index, isUnambiguous: true }));
    if (originals[first.index]?.fullText !== fullText) first.isUnambiguous = false;
  }
  const hasMoved = (item: string, index: number): boolean => {
    const from = byDisplayText.get(item)?.index;
    return item !== originals[index]?.displayText && from !== undefined && items[from] !== item;
  };
  const isInPlace = items.length === originals.length && !items.some(hasMoved);
  return items.map((item, index) => {
    if (isInPlace) return index;
    const found = byDisplayText.get(item);
    return found?.isUnambiguous ? found.index : undefined;
  });
}
