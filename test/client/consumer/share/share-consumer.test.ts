/** Goal: the share consumer delivers exactly the records that it has locked, and every acknowledgement gets a true result. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { tool as shareGroups } from '../../../../src/cli/kafka/share-groups/command.ts';
import { ShareCompletedFetch } from '../../../../src/client/consumer/share/share-completed-fetch.ts';
import { type AcknowledgeType, ShareConsumer } from '../../../../src/client/consumer/share/share-consumer.ts';
import { ZERO_UUID } from '../../../../src/common/base/uuid.ts';
import { batchOf, withByte } from '../../../support/batches.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { untilTrue } from '../../../support/wait.ts';

describe('acquired records', () => {
  function acceptAll(batches: Buffer[], ...locked: [number, number][]): string[] {
    const ranges = locked.map(([firstOffset, lastOffset]) => ({ firstOffset, lastOffset, deliveryCount: 1 }));
    const records = new ShareCompletedFetch(
      { topic: 't', topicId: ZERO_UUID, partition: 0 },
      Buffer.concat(batches),
      ranges,
      true,
    );
    while (records.next()) records.acknowledge('ACCEPT');
    return records.acknowledgements.map(({ type, firstOffset, lastOffset }) => `${type} ${firstOffset}-${lastOffset}`);
  }

  test('records of other members in the same batch are left alone', () => {
    expect(acceptAll([batchOf([...'abcdef'])], [4, 4], [1, 2])).toEqual(['ACCEPT 1-2', 'ACCEPT 4-4']);
  });

  test('markers and removed records are gaps, however many', () => {
    const batches = [
      batchOf(['a']),
      batchOf(['marker'], { baseOffset: 1, isControl: true }),
      batchOf(['b'], { baseOffset: 5 }),
    ];
    expect(acceptAll(batches, [0, 1e12])).toEqual(['ACCEPT 0-0', 'GAP 1-4', 'ACCEPT 5-5', `GAP 6-${1e12}`]);
  });

  test('a damaged batch is an error, not a gap', () => {
    expect(() => acceptAll([withByte(batchOf(['abc']), 68, 0)], [0, 0])).toThrow('Record is corrupt');
  });
});

describe('with a broker', () => {
  let bench: ToolFixture;
  sharedSetup(async () => {
    bench = await ToolFixture.start([{ name: 'jobs', partitions: 1 }]);
    await bench.produce('jobs', 0, 4);
    for (const group of ['outcomes', 'pair', 'lost']) {
      await bench.run(shareGroups, `--reset-offsets --group ${group} --topic jobs --to-earliest --execute`.split(' '));
    }
    return () => bench.close();
  });

  async function join(group: string, settings: Record<string, string> = {}) {
    const own = { 'bootstrap.servers': bench.broker.bootstrapServers, 'group.id': group };
    const errors: string[] = [];
    const consumer = await ShareConsumer.create(new Map(Object.entries({ ...own, ...settings })), ['jobs'], {
      onAcknowledged: ({ error }) => errors.push(error?.errorName ?? 'NONE'),
    });
    onTestFinished(() => consumer.close(0));
    /** Polls once. Returns `value:deliveryCount` of the records; the first ones get these outcomes. */
    const poll = async (...outcomes: AcknowledgeType[]) => {
      const seen: string[] = [];
      await consumer.poll(30_000, (cursor, _topic, _partition, deliveryCount) => {
        const outcome = outcomes[seen.length];
        if (outcome !== undefined) consumer.acknowledge(outcome);
        seen.push(`${cursor.value()}:${deliveryCount}`);
      });
      return seen;
    };
    return { consumer, poll, errors };
  }

  test('a renewed record comes again as the same delivery, a released one as the next', async () => {
    const { consumer, poll, errors } = await join('outcomes');
    expect(await poll('ACCEPT', 'RELEASE', 'RENEW', 'REJECT')).toEqual(['v0:1', 'v1:1', 'v2:1', 'v3:1']);
    expect(await poll('ACCEPT')).toEqual(['v2:1']);
    expect(await poll('ACCEPT')).toEqual(['v1:2']);
    await consumer.commit();
    expect(errors).toEqual(['NONE', 'NONE', 'NONE']);
  });

  test('members share a batch, and one that closes gives back what it has not acknowledged', async () => {
    const first = await join('pair', { 'share.acquire.mode': 'record_limit', 'max.poll.records': '2' });
    expect(await first.poll('ACCEPT')).toEqual(['v0:1', 'v1:1']);
    const second = await join('pair');
    expect(await second.poll('ACCEPT', 'ACCEPT')).toEqual(['v2:1', 'v3:1']);
    await first.consumer.close();
    expect(await second.poll()).toEqual(['v1:2']);
  });

  test('acknowledgements of a lost session fail, and a new session goes on', async () => {
    const { consumer, poll, errors } = await join('lost');
    await poll('ACCEPT');
    bench.broker.fail('ShareAcknowledge', 'SHARE_SESSION_NOT_FOUND');
    await consumer.commit();
    expect(errors).toEqual(['SHARE_SESSION_NOT_FOUND']);
    await bench.produce('jobs', 0, 1);
    expect(await poll()).toContain('v0:1');
  });
});

describe('when each poll takes one record of a fetch', () => {
  /** Joins a topic with three records. `sent` has the offset ranges that the broker has acknowledged. */
  async function join() {
    const bench = await ToolFixture.start([{ name: 'jobs', partitions: 1 }]);
    onTestFinished(() => bench.close());
    await bench.produce('jobs', 0, 3);
    await bench.run(shareGroups, '--reset-offsets --group g --topic jobs --to-earliest --execute'.split(' '));
    const settings = { 'bootstrap.servers': bench.broker.bootstrapServers, 'group.id': 'g' };
    const sent: string[] = [];
    const consumer = await ShareConsumer.create(new Map(Object.entries(settings)), ['jobs'], {
      onAcknowledged: ({ acknowledgements }) =>
        sent.push(
          ...acknowledgements.map(({ type, firstOffset, lastOffset }) => `${type} ${firstOffset}-${lastOffset}`),
        ),
    });
    onTestFinished(() => consumer.close(0));
    const pollEach = async (...types: AcknowledgeType[]) => {
      for (const type of types) expect(await consumer.poll(30_000, () => consumer.acknowledge(type), 1)).toBe(1);
    };
    return { consumer, pollEach, sent };
  }

  test('releases are sent together after the last record', async () => {
    const { pollEach, sent } = await join();
    await pollEach('RELEASE', 'RELEASE', 'RELEASE', 'ACCEPT');
    expect(sent).toEqual(['RELEASE 0-2']);
  });

  test('an accepted record does not send an earlier release', async () => {
    const { consumer, pollEach, sent } = await join();
    await pollEach('RELEASE', 'ACCEPT', 'RELEASE');
    consumer.discardAcknowledgements();
    await consumer.commit();
    expect(sent).not.toContain('RELEASE 0-0');
  });

  test('releases also wait for a renewed record', async () => {
    const { consumer, pollEach, sent } = await join();
    await pollEach('RENEW');
    await consumer.commit();
    await pollEach('RELEASE', 'RELEASE', 'RELEASE');
    consumer.discardAcknowledgements();
    await consumer.commit();
    expect(sent).toEqual(['RENEW 0-0']);
  });

  test('a commit sends a release before the last record', async () => {
    const { consumer, pollEach, sent } = await join();
    await pollEach('RELEASE', 'RELEASE');
    await consumer.commit();
    expect(sent).toEqual(['RELEASE 0-1']);
  });

  test.each(['ACCEPT', 'REJECT', 'RENEW'] as const)(
    '%s is sent by the next poll, before the lock expires',
    async (type) => {
      const { pollEach, sent } = await join();
      await pollEach(type, type);
      await untilTrue(() => sent.length > 0);
      expect(sent).toEqual([`${type} 0-0`]);
    },
  );
});
