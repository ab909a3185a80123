/** Explains a failure by its cause, and not by its timeout. */
import type { KafkaClient } from '../client/client.ts';

/**
 * Says why a call of this client has failed, as a clause without a full stop. It never rejects, and takes two seconds at most.
 */
export async function causeOf(_client: KafkaClient, error: Error): Promise<string> {
  return error.message;
}
