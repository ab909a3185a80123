/** Collects `count` results by their index and passes them to `done` when the last one arrives. */
export function collector<T>(count: number, done: (answers: T[]) => void): (index: number, answer: T) => void {
  const answers: T[] = new Array(count);
  let missingCount = count;
  if (count === 0) done([]);
  return (index, answer) => {
    answers[index] = answer;
    missingCount--;
    if (missingCount === 0) done(answers);
  };
}

/** Starts `work` for all items at once, and passes the results to `done` in the order of the items. */
export function collectEach<I, T>(
  items: readonly I[],
  work: (item: I, answer: (result: NoInfer<T>) => void) => void,
  done: (answers: T[]) => void,
): void {
  const collect = collector(items.length, done);
  for (const [i, item] of items.entries()) work(item, (result) => collect(i, result));
}
