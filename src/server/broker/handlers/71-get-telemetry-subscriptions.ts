/** GetTelemetrySubscriptions, key 71 (KIP-714): tells a client its instance id and the metrics to send. */
import {
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
} from '../../../common/protocol/messages/71-get-telemetry-subscriptions.ts';
import { defineHandler } from '../requests/handler.ts';

export const getTelemetrySubscriptions = defineHandler({
  request: getTelemetrySubscriptionsRequest,
  response: getTelemetrySubscriptionsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker'],
  permissions: [],
  handle({ monitoring }, request, context, reply) {
    reply(monitoring.telemetry.subscribe(request.clientInstanceId, context));
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});
