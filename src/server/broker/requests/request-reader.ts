import { Reader } from '../../../common/protocol/reader.ts';
import type { BrokerServices } from './services.ts';

/** Returns a reader for a request. Its limit of elements grows with the cluster, so that a client can name all partitions. */
export function requestReader({ image }: Pick<BrokerServices, 'image'>, frame: Buffer, position = 0): Reader {
  const reader = new Reader(frame, position);
  reader.elementsLeft += image.topicCount + image.partitionCount;
  return reader;
}
