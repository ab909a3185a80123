/**
 * UnregisterController, key 94: version 0, flexible from 0 on.
 * Removes the registration of a controller that will not return.
 */
import { int16, int32, request, response, string } from '../schema.ts';

export const unregisterControllerRequest = request('UnregisterController', 94, '0', '0+', () => ({
  controllerId: int32('0+'),
}));

export const unregisterControllerResponse = response('UnregisterController', 94, '0', '0+', () => ({
  throttleTimeMs: int32('0+'),
  errorCode: int16('0+'),
  errorMessage: string('0+', { nullable: '0+' }),
}));
