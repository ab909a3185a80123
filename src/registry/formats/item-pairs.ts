import { getOrInsert } from '../../base/get-or-insert.ts';

/** An item of a list before an edit. */
export interface EarlierItem {
  /** The part that its JSON shows. */
  readonly shown: string;
  /** The whole item, with the types of unions and the unknown fields that its JSON hides. */
  readonly whole: string;
}

/**
 * Maps each item of an edited list to the index of its original; undefined when that is unknown or ambiguous. An
 * unchanged item is found wherever it has moved. A changed item is found when the list has kept its length and no item
 * has moved.
 */
export function pairItems(items: readonly string[], earlier: readonly EarlierItem[]): (number | undefined)[] {
  const alike = new Map<string, { index: number; isCertain: boolean }>();
  for (const [index, { shown, whole }] of earlier.entries()) {
    const first = getOrInsert(alike, shown, () => ({ index, isCertain: true }));
    if (earlier[first.index]?.whole !== whole) first.isCertain = false;
  }
  const hasMoved = (item: string, index: number): boolean => {
    const from = alike.get(item)?.index;
    return item !== earlier[index]?.shown && from !== undefined && items[from] !== item;
  };
  const isInPlace = items.length === earlier.length && !items.some(hasMoved);
  return items.map((item, index) => {
    if (isInPlace) return index;
    const found = alike.get(item);
    return found?.isCertain ? found.index : undefined;
  });
}
