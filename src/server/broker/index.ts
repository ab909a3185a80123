/** The entry of the broker, for src/node, which assembles a node. All other code reads a broker through `broker-view.ts`. */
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
