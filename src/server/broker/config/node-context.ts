import type { Loggers } from '../../../common/configs/loggers.ts';
import type { DiskReserves } from '../../log/directories/disk-reserve.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import type { MetadataLoader } from '../../metadata/metadata-loader.ts';
import type { BrokerEnvironment } from './environment.ts';
import type { NodeConfig } from './node-config.ts';

/** The environment, configuration and identity of a node. All of it exists before the first component is built. */
export interface NodeContext extends BrokerEnvironment {
  readonly config: BrokerConfig;
  readonly loggers: Loggers;
  readonly node: NodeConfig;
  /** The registered host of a listener that has none in the configuration. */
  readonly defaultHost: string;
  /** Disk space held back in each data directory, to be released when the disk is full. */
  readonly reserves: DiskReserves;
  readonly nodeId: number;
  readonly clusterId: string;
  /** A random id for each start of the process. */
  readonly incarnationId: string;
  readonly loader: MetadataLoader;
  /** The committed metadata, which `loader` keeps up to date. It is always the same object. */
  readonly image: MetadataImage;
}

/** The context members that a component needs: `interface Options extends PickNodeContext<'clock' | 'image'>`. */
export type PickNodeContext<Name extends keyof NodeContext> = Pick<NodeContext, Name>;
