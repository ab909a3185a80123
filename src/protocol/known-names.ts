import { KafkaError } from '../base/kafka-error.ts';
import { closest } from '../base/text/closest.ts';

const MAX_SHOWN_LENGTH = 200;

/** Throws KafkaError INVALID_REQUEST for a name of an API or an error that a user has misspelled. */
export function checkKnownName(what: 'API' | 'error', received: string, known: readonly string[]): void {
  if (known.includes(received)) return;
  const name = String(received).slice(0, MAX_SHOWN_LENGTH);
  const plain = (text: string): string => text.replaceAll(/[-_ ]/g, '').toLowerCase();
  const similar = known.find((other) => plain(other) === plain(name)) ?? closest(name, known)[0];
  const hint = similar === undefined ? '' : `; did you mean ${similar}?`;
  throw new KafkaError('INVALID_REQUEST', `Kafka has no ${what} ${JSON.stringify(name)}${hint}`);
}
