import { namedError } from '../../common/network/errors.ts';
import { ErrorCode } from '../../common/protocol/error-codes.ts';
import type { DecodedFields, Fields } from '../../common/protocol/schema.ts';
import type { KafkaClient, RequestCall } from '../client.ts';

type ControllerCall<Q extends Fields, P extends Fields> = Omit<RequestCall<Q, P>, 'node'> & {
  /** Returns the error codes of a response. */
  readonly errorCodes: (response: DecodedFields<P>) => readonly number[];
};

/**
 * Sends a request to the controller. Any broker forwards it. An inactive controller, and a broker of an old cluster,
 * respond with NOT_CONTROLLER. The request is then retried with the controller in the new metadata.
 */
export function sendToController<Q extends Fields, P extends Fields>(
  client: KafkaClient,
  call: ControllerCall<Q, P>,
): Promise<DecodedFields<P>> {
  const check = (response: DecodedFields<P>): void => {
    if (call.errorCodes(response).includes(ErrorCode.NOT_CONTROLLER)) throw namedError('NOT_CONTROLLER');
  };
  return client.request({ ...call, node: 'controller', check });
}
