/** Goal: a producer snapshot from before a compaction is not replayed with the records that the compaction has left. */
import { expect, test } from 'vitest';
import { Broker, COMPACT } from './simulated-broker.ts';

test.each(['a loss', 'a truncation'])(
  'the producer state follows the records after %s of the later segments',
  (cause) => {
    const broker = new Broker({ ...COMPACT, segmentBytes: 1500 });
    const send = (record: string, baseSequence: number): void =>
      broker.add(record, 0, { producerId: 1, producerEpoch: 0, baseSequence });
    // The large records keep the segments from being merged.
    const large = 'x'.repeat(1000);
    send(`first=${large}`, 0);
    for (const sequence of [1, 2]) {
      send('a=old', sequence);
      broker.log.roll();
      broker.add(`large${sequence}=${large}`);
    }
    send('a=new', 3);
    broker.compact();
    // The second pass removes the emptied batches.
    broker.add('b=1');
    broker.compact();
    expect(broker.log.segmentBaseOffsets).toEqual([0, 2, 4, 7]);
    if (cause === 'a truncation') broker.log.truncateTo(3);
    else {
      broker.kill();
      for (const name of broker.disk.list('/data/t-0'))
        if (Number.parseInt(name, 10) >= 4) broker.disk.remove(`/data/t-0/${name}`);
      broker.start();
    }
    expect([broker.log.logEndOffset, broker.log.activeProducers()]).toMatchObject([3, [{ lastSequence: 0 }]]);
  },
);
