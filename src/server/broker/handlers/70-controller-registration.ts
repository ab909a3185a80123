/** ControllerRegistration, key 70 (KIP-919): a controller registers its endpoints and supported features. */

import {
  controllerRegistrationRequest,
  controllerRegistrationResponse,
} from '../../../common/protocol/messages/70-controller-registration.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster, redactedErrorMessage } from '../requests/permissions.ts';

export const controllerRegistration = defineHandler({
  request: controllerRegistrationRequest,
  response: controllerRegistrationResponse,
  versions: { min: 0, max: 0 },
  listeners: ['controller'],
  permissions: [onCluster('CLUSTER_ACTION')],

  handle(services, request, _context, reply) {
    services.kraft.controller.registerController(request, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: redactedErrorMessage(error) }),
});
