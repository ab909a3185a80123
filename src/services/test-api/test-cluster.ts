/**
 * The broker or cluster that test API calls act on. The library, the HTTP routes and the CLI each build their own. This
 * file has only types.
 */

import type { Finding } from '../../admin/doctor/types.ts';
import type { DiagnosticsSource } from '../../admin/inspect/diagnostics.ts';
import type { ClientEnvironment, KafkaClient } from '../../client/index.ts';
import type { ClientSecurityInfo } from '../../common/security/setup/client-settings.ts';
import type { NetworkPartitions } from '../../local/cluster/faults/network-partitions.ts';
import type { NodeControl } from '../../local/cluster/node-control.ts';
import type { BrokerOperations } from '../../server/broker/operations.ts';

/** The operations of {@link BrokerOperations}, for a broker that may run in another process. */
export type AsyncOperations = {
  readonly [Name in keyof BrokerOperations]: (
    ...input: Parameters<BrokerOperations[Name]>
  ) => Promise<Awaited<ReturnType<BrokerOperations[Name]>>>;
};

/** A running ottla broker. */
export interface BrokerHandle {
  readonly id: number;
  readonly operations: AsyncOperations;
  /** The doctor's findings on this broker, which cover its clients. */
  findings(): Promise<readonly Finding[]>;
}

/** The external cluster that OTTLA_USE names. A test run may share it with other users. */
export interface ExternalCluster {
  readonly address: string;
  /** The value of the config that marks the topics of this run. */
  readonly runMarker: string;
  /** A temporary directory for the run's state files. */
  readonly directory: string;
  /** The client properties, including credentials. */
  readonly properties: ReadonlyMap<string, string>;
  /** Warns about a resource that the run leaves alone, because it may not own it. */
  warn(message: string): void;
}

export interface TestCluster {
  readonly kind: 'broker' | 'cluster';
  /** The bootstrap servers and credentials for the user's clients. Includes brokers that are down. */
  connectionInfo(): { readonly bootstrapServers: string; readonly access: ClientSecurityInfo };
  /** The settings of the calls' Kafka clients, with `bootstrap.servers`. They are read for each call, because brokers come and go. */
  clientProperties(): Iterable<readonly [string, string]>;
  readonly clientEnvironment?: Partial<ClientEnvironment>;
  /** The running brokers, starting with the one that serves the call. Throws KafkaError for an external cluster. */
  brokers(): readonly BrokerHandle[];
  /** Replaces the findings of the {@link brokers}, for a cluster whose brokers cannot be queried individually. */
  diagnose?(): Promise<readonly Finding[]>;
  /** Replaces the diagnostics of the {@link brokers} in the same way. */
  diagnosticsSource?(client: KafkaClient): DiagnosticsSource;
  /** The directory in which the broker or cluster stores its seeds and snapshots. */
  readonly directory?: () => string;
  /** Undefined for brokers that ottla has started. */
  readonly external?: ExternalCluster | undefined;
  /** The processes of a local cluster; undefined for anything else. */
  readonly nodes?: NodeControl | undefined;
  /** The time of the last write of the {@link nodes} before their start; undefined unless all of them were stopped. */
  readonly idleSinceMs?: number | undefined;
  /** The network partitions between the {@link nodes}. */
  readonly networkPartitions?: Pick<NetworkPartitions, 'blockedPeersOf' | 'set'> | undefined;
}
