import { KafkaError } from '../base/kafka-error.ts';
import { closest } from '../base/text/closest.ts';
import { ALL_HANDLERS, type RegisteredHandler } from '../broker/index.ts';
import { ErrorCode } from '../protocol/error-codes.ts';
import { produceRequest } from '../protocol/messages/00-produce.ts';
import { Reader } from '../protocol/reader.ts';

const CLIENT_HANDLERS = ALL_HANDLERS.filter(({ listeners }) => listeners.includes('broker'));

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * Request handlers that can answer with errors. Handlers without a fault are the broker's own, so faults do not slow down the
 * other requests.
 */
export class Faults {
  readonly handlers: readonly Mutable<RegisteredHandler>[] = ALL_HANDLERS.map((handler) => ({ ...handler }));
  readonly #sparedClientId: string;

  /** @param sparedClientId a client whose requests never fail */
  constructor(sparedClientId: string) {
    this.#sparedClientId = sparedClientId;
  }

  /**
   * Answers the next requests of an API with an error. Throws KafkaError INVALID_REQUEST for names that Kafka does not have.
   */
  add(api: string, errorName: string, times = 1): void {
    const original = CLIENT_HANDLERS.find(({ name }) => name === api);
    const handler = this.handlers.find(({ name }) => name === api);
    if (original === undefined || handler === undefined) {
      throw unknownName(
        'API',
        api,
        CLIENT_HANDLERS.map(({ name }) => name),
      );
    }
    if (!(errorName in ErrorCode)) throw unknownName('error', errorName, Object.keys(ErrorCode));
    if (!(times >= 1)) throw new KafkaError('INVALID_REQUEST', `times must be 1 or more, received ${times}`);
    let left = times;
    handler.isPassedOn = false;
    handler.serve = (services, reader, context, sink) => {
      const isSpared = context.clientId === this.#sparedClientId;
      if (isSpared || (api === 'Produce' && wantsNoAnswer(reader, context.apiVersion))) {
        original.serve(services, reader, context, sink);
        return;
      }
      left--;
      if (left <= 0) Object.assign(handler, original);
      original.decode(reader, context).refuse(services, new KafkaError(errorName), sink);
    };
  }

  /** Removes all faults. */
  clear(): void {
    for (const [i, original] of ALL_HANDLERS.entries()) Object.assign(this.handlers[i] ?? {}, original);
  }
}

/** True for a Produce request with acks=0. Its client would take an error for the response to another request. */
function wantsNoAnswer({ buffer, position, end }: Reader, version: number): boolean {
  return produceRequest.decode(new Reader(buffer, position, end), version).acks === 0;
}

function unknownName(what: string, received: string, known: readonly string[]): KafkaError {
  const [similar] = closest(received, known);
  const hint = similar === undefined ? '' : `; did you mean ${similar}?`;
  return new KafkaError('INVALID_REQUEST', `Kafka has no ${what} "${received}"${hint}`);
}
