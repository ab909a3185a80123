import { ControllerApi } from '../../metadata/controller/controller-api.ts';
import type { DiskLimits } from '../../metadata/controller/topics/topic-directories.ts';
import { decodeMetadataRecord, type MetadataRecord } from '../../metadata/metadata-record.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { LeaderAndEpoch } from '../../raft/raft-types.ts';
import type { PickNodeContext } from '../config/node-context.ts';

export interface ControllerHostOptions
  extends PickNodeContext<
    | 'nodeId'
    | 'clusterId'
    | 'incarnationId'
    | 'clock'
    | 'random'
    | 'logger'
    | 'config'
    | 'loader'
    | 'reserves'
    | 'leniencies'
  > {
  readonly raft: RaftNode;
  readonly logManager: { readonly dataDirectories: DiskLimits };
  /** Called when this node leads the quorum but cannot be the active controller: it lacks a feature of the cluster. */
  readonly onFatal: (error: unknown) => void;
}

/** Runs the controller of this node. It is active while the node leads the metadata quorum. */
export class ControllerHost {
  readonly #options: ControllerHostOptions;
  #bootstrapRecords: MetadataRecord[] | undefined;
  /** The controller; it replies NOT_CONTROLLER while it is not active. */
  readonly controller: ControllerApi;

  constructor(options: ControllerHostOptions) {
    this.#options = options;
    const { nodeId, clusterId, clock, random, logger, config, raft, incarnationId, logManager, reserves } = options;
    this.controller = new ControllerApi({
      nodeId,
      clusterId,
      clock,
      random,
      logger,
      config,
      leniencies: options.leniencies,
      diskLimits: logManager.dataDirectories,
      isDiskFull: () => reserves.isFull,
      append: (epoch, values) => raft.append(epoch, values),
      logEndOffset: () => raft.logEndOffset,
      quorumNodeIds: () => raft.status.voters.map(({ id }) => id),
      kraftVersion: {
        level: () => raft.status.kraftVersion,
        upgrade: (epoch, level, isValidationOnly) => void raft.upgradeKRaftVersion(epoch, level, isValidationOnly),
      },
      bootstrapRecords: () => this.#bootstrapRecords,
    });
    this.controller.localBrokerIncarnationId = incarnationId;
  }

  /** Sets the records that the directory was formatted with. */
  bootstrap(values: readonly Buffer[]): void {
    this.#bootstrapRecords = values.map(decodeMetadataRecord);
  }

  leaderChanged({ leaderId, epoch }: LeaderAndEpoch): void {
    const { nodeId, raft, loader, onFatal } = this.#options;
    if (leaderId !== nodeId) {
      this.controller.deactivate();
      return;
    }
    try {
      this.controller.activate(epoch, loader.image, loader.isInTransaction);
    } catch (error) {
      raft.resign(epoch);
      onFatal(error);
    }
  }

  /** Called when the loader has applied more of the committed log. */
  onMetadataApplied(): void {
    this.controller.handleCommitted(this.#options.loader.lastAppliedOffset);
  }

  close(): void {
    this.controller.deactivate();
  }
}
