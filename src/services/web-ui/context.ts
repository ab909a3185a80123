import type { CommandPrefix } from '../../admin/inspect/format.ts';
import type { AuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Route } from '../../http/route.ts';
import type { HttpSource, RecordDecoder, SchemaRegistry } from '../../schema-registry/index.ts';
import type { TestApiContext } from '../test-api/http/context.ts';

/** The broker, the clients and the settings that all screens use. */
export interface WebUiContext extends TestApiContext {
  readonly logger: Logger;
  /** The address that users see and that clients connect to. */
  readonly bootstrapServers: string;
  /** The command and the connection options for the command lines that the web UI suggests. */
  readonly commandPrefix: CommandPrefix;
  /** The name of the instance or profile; undefined when there is none. */
  name(): string | undefined;
  /** The shared admin client. It is created on first use and closed with the web UI. */
  admin(): Promise<KafkaClient>;
  /** A separate client for fetching records, because a quota can throttle its connections for a long time. */
  fetchClient(): Promise<KafkaClient>;
  /** The permissions of these clients. Inside a broker they are unrestricted. */
  permissions(): Promise<AuthorizedOperations>;
  /** A client for changes that the active controller makes. Throws HttpError when no controller leads the cluster. */
  controllerClient(): Promise<KafkaClient>;
  /** The schema registry of the cluster. It is loaded with the first call and closed with the web UI. */
  registry(): Promise<SchemaRegistry>;
  /** The registry that `ottla ui` was given by its URL. It takes the place of the topic `_schemas`. */
  readonly externalRegistry: (() => Promise<HttpSource>) | undefined;
  /** Decodes records with one of the two registries. */
  decoder(): Promise<RecordDecoder>;
  /** Calls `run` when the web UI is closed with its broker. */
  onClose(run: () => void): void;
}

/** Creates the routes of one web UI feature. It must start no work before the first request to one of them. */
export type RouteFactory = (context: WebUiContext) => readonly Route[];

/** False when the broker knows no active controller. An external cluster is assumed to have one. */
export function hasController({ broker }: WebUiContext): boolean {
  return broker === undefined || broker.activeController() !== undefined;
}
