import { getOrInsert } from '../../common/base/get-or-insert.ts';

/** An array item in a record's value, before the user edited the value as JSON. */
export interface OriginalItem {
  /** The JSON that the user saw. */
  readonly displayText: string;
  /** The complete item, including the union branches and unknown fields that its JSON omits. */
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
