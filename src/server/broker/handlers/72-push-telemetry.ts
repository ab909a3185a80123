/** PushTelemetry, key 72 (KIP-714): takes the metrics of a client. */
import { pushTelemetryRequest, pushTelemetryResponse } from '../../../common/protocol/messages/72-push-telemetry.ts';
import { defineHandler } from '../requests/handler.ts';

export const pushTelemetry = defineHandler({
  request: pushTelemetryRequest,
  response: pushTelemetryResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [],
  handle({ monitoring }, request, context, reply) {
    monitoring.telemetry.push(request, context);
    reply({});
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
