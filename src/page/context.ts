import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { BrokerView } from '../broker/broker-view.ts';
import type { BrokerSteering } from '../broker/steering.ts';
import type { ClientEnvironment, KafkaClient } from '../client/index.ts';
import type { Allowed } from '../client/refusals/allowed.ts';
import type { Finding } from '../doctor/types.ts';
import type { Route } from '../http/answer.ts';
import type { HttpTarget } from '../http/client.ts';
import type { Terminal } from '../inspect/words.ts';
import type { SchemaRegistry } from '../registry/index.ts';

/** The broker, the clients and the settings that all screens use. */
export interface PageContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The address that users see and that clients connect to. */
  readonly bootstrapServers: string;
  /** The command and the connection options for the command lines that the page offers. */
  readonly terminal: Terminal;
  /** The settings of clients of the Kafka that the page shows, with `bootstrap.servers` and `client.id`. */
  readonly clientProperties: ReadonlyMap<string, string>;
  readonly clientEnvironment: ClientEnvironment;
  /** A client that all parts share, for admin calls. It is created with the first call and closed with the page. */
  admin(): Promise<KafkaClient>;
  /** A client for reading records. A quota can pause its connections for a long time. */
  reader(): Promise<KafkaClient>;
  /** The permissions of these clients. Those of a broker may do everything. */
  allowed(): Promise<Allowed>;
  /** A client for changes that the active controller makes. Throws HttpError when no controller leads the cluster. */
  controller(): Promise<KafkaClient>;
  /** The schema registry of the cluster. It is loaded with the first call and closed with the page. */
  registry(): Promise<SchemaRegistry>;
  /** The broker in this process that serves the page; undefined when the page shows another Kafka (`ottla ui`). */
  readonly broker: BrokerView | undefined;
  /** The means to steer that broker. */
  readonly own: OwnBroker | undefined;
  /** The HTTP side of another broker of the cluster, reached with the login of this one; undefined when it is gone. */
  httpOf(nodeId: number): HttpTarget | undefined;
  /** The folder of the cluster that this node belongs to, when `ottla cluster` started it. */
  readonly clusterDirectory: string | undefined;
  /** Calls `run` when the page is closed with its broker. */
  onClose(run: () => void): void;
}

export interface OwnBroker {
  readonly steering: BrokerSteering;
  /** True when the broker is ephemeral, or its start has allowed calls that destroy data or disturb clients. */
  readonly allowsControl: boolean;
  /** Lets the broker's doctor examine it. */
  findings(): Promise<readonly Finding[]>;
}

/** A part of the page: it makes its routes from the context. Nothing may run before the first request to one of them. */
export type PagePart = (context: PageContext) => readonly Route[];
