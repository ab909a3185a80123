/** UpdateFeatures, key 57 (KIP-584, KIP-1022): changes the feature levels of the cluster. */

import { updateFeaturesRequest, updateFeaturesResponse } from '../../../common/protocol/messages/57-update-features.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const updateFeatures = defineHandler({
  request: updateFeaturesRequest,
  response: updateFeaturesResponse,
  versions: { min: 0, max: 2 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, { apiVersion }, reply) {
    services.kraft.controller.updateFeatures(request, apiVersion, reply);
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message, results: [] }),
});
