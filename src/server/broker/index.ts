/**
 * The broker's entry point, for the code that assembles a node. All other code reads a broker through `broker-view.ts`.
 */
export type { BrokerServerOptions } from './broker-server.ts';
export { BrokerServer } from './broker-server.ts';
export { type BrokerEnvironment, systemEnvironment } from './config/environment.ts';
export {
  type AcceptedStream,
  type ListenFunction,
  type ListeningServer,
  type ListenOptions,
  tcpListenInBackground,
} from './listeners/tcp-server.ts';
