/** The exports of the client for all other directories, except the calls in `admin/`. */

export type { Node } from '../common/network/connection.ts';
export { isRetriable } from '../common/network/errors.ts';
export type { HeaderToWrite } from '../common/records/batch-builder.ts';
export { KafkaClient } from './client.ts';
export type { ClientEnvironment } from './environment.ts';
export * from './types.ts';
