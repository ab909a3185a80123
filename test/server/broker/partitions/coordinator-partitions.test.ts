/** Goal: partitions that are added to an internal topic move no key while the broker runs, and the user is warned. */
import { expect, test, vi } from 'vitest';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { CoordinatorPartitions } from '../../../../src/server/broker/partitions/coordinator-partitions.ts';
import type { MetadataImage } from '../../../../src/server/metadata/metadata-image.ts';

test('added partitions keep the count, and cause one warning', () => {
  const topic = { id: 'a', partitions: [{}] };
  const image = { topic: (name: string) => (name === '__consumer_offsets' ? topic : undefined) };
  const warn = vi.fn();
  const partitions = new CoordinatorPartitions({
    image: image as unknown as MetadataImage,
    logger: { ...silentLogger, warn },
  });
  partitions.update();
  partitions.update();
  expect(warn).not.toHaveBeenCalled();
  topic.partitions.push({}, {});
  partitions.update();
  partitions.update();
  expect(partitions.countOf('__consumer_offsets')).toBe(1);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('__consumer_offsets has 3 partitions now')]]);
});
