import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import type { FileSystem } from '../../common/base/system/files/file-system.ts';
import type { Uuid } from '../../common/base/uuid.ts';
import type { CorruptionReport } from '../log/recovery/corruption-registry.ts';
import type { RaftConfig } from './raft-config.ts';
import type { RaftDestination, RaftEndpoint, RaftTransport } from './raft-types.ts';

/** The options of a raft node. */
export interface RaftNodeOptions {
  readonly nodeId: number;
  /** The directory.id of the metadata directory, from its meta.properties. */
  readonly directoryId: Uuid;
  readonly clusterId: string;
  /** The path of `__cluster_metadata-0`; created when missing. */
  readonly directory: string;
  readonly config: RaftConfig;
  /** True when the node has the controller role. Other nodes always stay observers. */
  readonly canBecomeVoter: boolean;
  /** controller.quorum.bootstrap.servers: the servers to query while the leader is unknown. */
  readonly bootstrapServers: readonly { readonly host: string; readonly port: number }[];
  /** controller.quorum.voters of a static quorum (kraft.version 0); empty for a dynamic one. */
  readonly staticVoters: readonly { readonly id: number; readonly host: string; readonly port: number }[];
  /** This node's advertised controller listeners; empty on a broker-only node. */
  readonly localListeners: readonly RaftEndpoint[];
  /** The listener that this node connects to on other nodes: the first of controller.listener.names. */
  readonly listenerName: string;
  readonly transport: RaftTransport;
  /** True when a failed fetch shows that a leader, which has responded before, has ended. Default: only the timeout does. */
  readonly isLeaderDead?: (leader: RaftDestination, error: Error) => boolean;
  /**
   * The last checkpointed offset up to which the log was flushed; 0 by default. Missing records below it mean
   * corruption.
   */
  readonly recoveryPoint?: number;
  /** Writes the bootstrap checkpoint again, when the directory has neither records nor a snapshot, and none are known as lost. */
  readonly bootstrap?: (() => void) | undefined;
  /** Called before the log is truncated, because the recorded recovery point must not be above the new end. */
  readonly onTruncation?: () => void;
  /** Called at startup, before anything is appended. `timestampAt` returns undefined for an offset outside the log. */
  readonly onLogOpened?: (timestampAt: (offset: number) => number | undefined) => void;
  /** Called at startup when records were lost to corruption, which is already logged. */
  readonly onCorruption?: (report: CorruptionReport) => void;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Called once, when the node has stopped after a fatal error (disk failure, lost committed data). */
  readonly onFatal: (error: unknown) => void;
}
