import { readLogOffsets } from '../../../admin/inspect/topics.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { confirmDeletion, integerValidator, promptName, promptText } from '../../terminal/terminal.ts';
import type { Deletion } from './deletions.ts';

interface Range {
  readonly partition: number;
  readonly start: number;
  readonly end: number;
}

/** The offsets that each partition of a topic contains; empty partitions are left out. */
async function rangesOf(admin: KafkaClient, topic: string): Promise<Range[]> {
  const described = (await describeTopics(admin, [topic])).get(topic);
  if (described === undefined || described instanceof KafkaError) throw described ?? new Error(`no topic ${topic}`);
  const partitions = described.partitions.map(({ partition }) => ({ topic, partition }));
  const logs = successfulResults(await readLogOffsets(admin, partitions));
  return partitions.flatMap(({ partition }) => {
    const { startOffset: start = 0, endOffset: end = 0 } = logs.get(partitionName(topic, partition)) ?? {};
    return start === end ? [] : [{ partition, start, end }];
  });
}

/** Asks the user which records to delete. A script gives a file instead. */
export async function promptForDeletions(admin: KafkaClient, io: CommandContext): Promise<Deletion[]> {
  const names = (await listTopics(admin, { listInternal: false })).map(({ name }) => name).sort();
  if (names.length === 0) throw new CommandError('FAILED', 'there are no topics');
  const topic = await promptName('Topic:', names);
  const ranges = await rangesOf(admin, topic);
  const count = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
  if (count === 0) throw new CommandError('FAILED', `topic ${topic} has no records`);
  const all = `all (${count} records)`;
  const texts = ranges.map(({ partition, start, end }) => `${partition} (offsets ${start} to ${end - 1})`);
  const chosen = ranges[texts.indexOf(await promptName('Partition:', [all, ...texts]))];
  if (chosen === undefined) {
    await confirmDeletion(io, `Delete all records of topic ${topic}?`);
    return ranges.map(({ partition, end }) => ({ topic, partition, beforeOffset: end }));
  }
  const { partition, start, end } = chosen;
  const answer = await promptText('Delete the records before offset:', String(end), integerValidator(start + 1, end));
  await confirmDeletion(io, `Delete ${Number(answer) - start} records of ${partitionName(topic, partition)}?`);
  return [{ topic, partition, beforeOffset: Number(answer) }];
}
