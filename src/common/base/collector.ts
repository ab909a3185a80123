/** Collects `count` results by their index and passes them to `done` when the last one arrives. */
export function collector<T>(count: number, done: (results: T[]) => void): (index: number, result: T) => void {
  const results: T[] = new Array(count);
  let missingCount = count;
  if (count === 0) done([]);
  return (index, result) => {
    results[index] = result;
    missingCount--;
    if (missingCount === 0) done(results);
  };
}

/** Starts `work` for all items at once, and passes the results to `done` in the order of the items. */
export function collectEach<I, T>(
  items: readonly I[],
  work: (item: I, callback: (result: NoInfer<T>) => void) => void,
  done: (results: T[]) => void,
): void {
  const collect = collector(items.length, done);
  for (const [i, item] of items.entries()) work(item, (result) => collect(i, result));
}
