import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { CommandContext } from '../../framework/context.ts';

type Pair = readonly [number, number];

/** Pairs of numbers by file. Files are in the order of their first pair. */
class PairsByFile {
  readonly #pairs = new Map<string, Pair[]>();

  add(file: string, pair: Pair): void {
    getOrInsert(this.#pairs, file, () => []).push(pair);
  }

  /** The pairs of each file, sorted by their first number. Of pairs with the same first number, only the last is kept. */
  sorted(order: 'up' | 'down'): [string, Pair[]][] {
    return [...this.#pairs].map(([file, pairs]) => {
      const unique = [...new Map(pairs).entries()].sort(([a], [b]) => (order === 'up' ? a - b : b - a));
      return [file, unique];
    });
  }

  all(): [string, Pair[]][] {
    return [...this.#pairs];
  }
}

/** The problems in the dumped files, printed at the end. Files are identified by their absolute paths. */
export class DumpErrors {
  readonly indexMismatches = new PairsByFile();
  readonly timestampMismatches = new PairsByFile();
  readonly timestampsOutOfOrder = new PairsByFile();
  readonly offsetsNotFound = new PairsByFile();
  readonly offsetGaps = new PairsByFile();

  print(io: CommandContext): void {
    const block = (files: [string, Pair[]][], title: string, line: (pair: Pair) => string) => {
      for (const [file, pairs] of files) {
        io.stderr.write(`${title}${file}\n`);
        for (const pair of pairs) io.stderr.write(`${line(pair)}\n`);
      }
    };
    block(this.indexMismatches.sorted('down'), 'Mismatches in :', ([index, log]) => {
      return `  Index offset: ${index}, log offset: ${log}`;
    });
    block(this.timestampMismatches.all(), 'Found timestamp mismatch in :', ([index, log]) => {
      return `  Index timestamp: ${index}, log timestamp: ${log}`;
    });
    block(this.timestampsOutOfOrder.all(), 'Found out of order timestamp in :', ([index, previous]) => {
      return `  Index timestamp: ${index}, Previously indexed timestamp: ${previous}`;
    });
    block(this.offsetsNotFound.all(), 'The following indexed offsets are not found in :', ([index, log]) => {
      return `Indexed offset: ${index}, found log offset: ${log}`;
    });
    block(this.offsetGaps.sorted('up'), 'Non-consecutive offsets in ', ([before, after]) => {
      return `  ${before} is followed by ${after}`;
    });
  }
}
