/** `--where`: the search language of the web page, applied to the records of `ottla consume`. */
import type { Place } from '../../../inspect/search/conditions.ts';
import { parseQuery, QueryError } from '../../../inspect/search/query.ts';
import { refusal } from '../../shared/connection/failure.ts';
import type { ToolIo } from '../../shared/tool.ts';
import type { ShownRecord } from './sources.ts';

const COMMAND = 'ottla consume';

export interface Where {
  readonly matches: (record: ShownRecord) => boolean;
  /** Tells the user when the search can match nothing in the partitions that are read. */
  remarkOn(partitions: readonly Place[]): void;
  /** Tells the user about a likely reason when no record has matched. */
  remarkAtEnd(): void;
}

/** Reads the searches; a record must match all of them. */
export async function whereOf(searches: readonly string[], io: ToolIo): Promise<Where> {
  const queries = await Promise.all(searches.map((text) => parseQuery(text, io.clock.nowMs()))).catch(
    (error: unknown) => {
      throw error instanceof QueryError ? refusal(COMMAND, `--where: ${error.message}`) : error;
    },
  );
  return {
    matches: ({ topic, partition, offset, timestampMs = -1, key, value, headers }) => {
      const texts = { keyText: key?.toString() ?? null, valueText: value?.toString() ?? null };
      const sizeBytes = (key?.length ?? 0) + (value?.length ?? 0);
      return queries.every(({ matches }) =>
        matches({ topic, partition, offset, timestampMs, sizeBytes, headers, ...texts }),
      );
    },
    remarkOn: (partitions) => {
      if (!partitions.some((place) => queries.every(({ covers }) => covers(place) !== false)))
        io.stderr.write(`${COMMAND}: --where leaves out all partitions that are read\n`);
    },
    remarkAtEnd: () => {},
  };
}
