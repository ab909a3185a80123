/** UnregisterController, key 94: removes the registration of a controller that will not return. */

import {
  unregisterControllerRequest,
  unregisterControllerResponse,
} from '../../../common/protocol/messages/94-unregister-controller.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const unregisterController = defineHandler({
  request: unregisterControllerRequest,
  response: unregisterControllerResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.unregisterController(request.controllerId, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
