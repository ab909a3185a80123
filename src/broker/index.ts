/** The entry of the broker, for src/node, which assembles a node. All other code reads a broker through `broker-view.ts`. */
export type { BrokerServerOptions } from './broker-server.ts';
export { BrokerServer } from './broker-server.ts';
export { type BrokerEnvironment, systemEnvironment } from './config/environment.ts';
export { listenerSettings } from './config/listener-settings.ts';
export { ALL_HANDLERS } from './handlers/all-handlers.ts';
export { tcpListenInBackground } from './listeners/tcp-server.ts';
export type { RegisteredHandler } from './requests/handler.ts';
export { storageError } from './storage/data-dir.ts';
