/**
 * kafkajs 2.2.4 polls the empty request queue of each connection with a negative timeout. That costs CPU time, and newer versions
 * of Node print a TimeoutNegativeWarning. Here it polls only while a request is queued, which changes no request.
 */
import { createRequire } from 'node:module';

const { prototype } = createRequire(import.meta.url)('kafkajs/src/network/requestQueue');

// The module outlasts a test file.
prototype.scheduleCheckAlways ??= prototype.scheduleCheckPendingRequests;
prototype.scheduleCheckPendingRequests = function (): void {
  if (this.pending.length > 0) this.scheduleCheckAlways();
};
