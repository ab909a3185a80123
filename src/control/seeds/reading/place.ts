import { KafkaError } from '../../../base/kafka-error.ts';
import { safeLine } from '../../../base/text/escape.ts';

/** A place in a seed. A seed that is no file has only the field. */
export interface Place {
  readonly file: string | undefined;
  readonly line: number;
  /** Such as `topics[0].records[2]`; empty for the whole seed or line. */
  readonly field: string;
}

/** An error that names a place. `rest` continues the name of the field, or is a colon and a sentence of its own. */
export function seedError({ file, line, field }: Place, rest: string, errorName = 'INVALID_REQUEST'): KafkaError {
  const isOwnSentence = rest[0] === ':';
  const subject = field || (file !== undefined && isOwnSentence ? undefined : 'the seed');
  const place = [file && `${file}:${line}`, subject].filter(Boolean).join(': ');
  return new KafkaError(errorName, safeLine(isOwnSentence ? place + rest : `${place} ${rest}`));
}
