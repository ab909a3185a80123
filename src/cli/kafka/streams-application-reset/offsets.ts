/** Plans the offsets of an application's input topics. The rules and messages differ slightly from the group tools'. */

import { OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { printMessage } from '../../framework/render.ts';
import { illegalArgument, JavaException, numberFormatException } from '../../java/errors.ts';
import { readToolFile } from '../admin/json-file.ts';
import type { GroupsContext } from '../group-tools/context.ts';
import type { PlannedOffset } from '../group-tools/csv.ts';
import { logOffsets } from '../group-tools/offsets.ts';
import { currentOffsets, parseTimeOption, type ResetScenario } from '../group-tools/reset.ts';

export const PARSE_EXCEPTION = 'java.text.ParseException';
export const IO_EXCEPTION = 'java.io.IOException';

interface PartitionRange extends TopicPartition {
  readonly name: string;
  readonly start: number;
  readonly end: number;
}

/** The new offsets, in the order of `partitions`. Nothing is changed. */
export async function planInputOffsets(
  context: GroupsContext,
  group: string,
  partitions: readonly TopicPartition[],
  scenario: ResetScenario,
): Promise<PlannedOffset[]> {
  const offsetOf = await offsetResolver(context, group, partitions, scenario);
  const starts = await logOffsets(context, partitions, OffsetSpec.EARLIEST);
  const ends = await logOffsets(context, partitions, OffsetSpec.LATEST);
  return partitions.map(({ topic, partition }) => {
    const name = partitionName(topic, partition);
    const offset = offsetOf({ topic, partition, name, start: starts.get(name) ?? 0, end: ends.get(name) ?? 0 });
    return { group, topic, partition, offset };
  });
}

async function offsetResolver(
  context: GroupsContext,
  group: string,
  partitions: readonly TopicPartition[],
  scenario: ResetScenario,
): Promise<(range: PartitionRange) => number> {
  const { io } = context;
  const clamp = ({ start, end }: PartitionRange, offset: number): number => {
    if (offset > start && offset < end) return offset;
    const [side, limit] = offset >= end ? ['higher than latest', end] : ['lower than earliest', start];
    // Kafka's tool also reports an offset that equals the limit.
    if (offset !== limit || !io.terminal.stdout)
      printMessage(io, `New offset (${offset}) is ${side} offset. Value will be set to ${limit}\n`);
    return limit;
  };
  switch (scenario.kind) {
    case 'to-offset':
      return (range) => clamp(range, scenario.offset);
    case 'shift-by': {
      const committed = await currentOffsets(context, group);
      return (range) => clamp(range, (committed.get(range.name) ?? range.end) + scenario.count);
    }
    case 'from-file': {
      const plan = readPlan(context, scenario.text);
      return (range) => {
        const offset = plan.get(range.name);
        if (offset === undefined) throw illegalArgument(`The reset plan has no offset for partition ${range.name}.`);
        return clamp(range, offset);
      };
    }
    case 'to-datetime':
    case 'by-duration': {
      const ms = parseTimeOption(scenario.kind, scenario.text);
      const found = await logOffsets(
        context,
        partitions,
        scenario.kind === 'to-datetime' ? ms : Math.floor(io.clock.nowMs() - ms),
      );
      return ({ name, topic, partition, end }) => {
        const offset = found.get(name) ?? -1;
        if (offset >= 0) return offset;
        const message = `Partition ${partition} from topic ${topic} is empty, without a committed record.`;
        printMessage(io, `${message} Falling back to latest known offset.\n`);
        return end;
      };
    }
    default:
      return ({ start, end }) => (scenario.kind === 'to-latest' ? end : start);
  }
}

function readPlan({ io }: GroupsContext, path: string): Map<string, number> {
  const text = readToolFile(path, io);
  if (text === '') throw new JavaException(PARSE_EXCEPTION, 'Error parsing reset plan CSV file. It is empty,');
  const plan = new Map<string, number>();
  for (const line of text.trimEnd().split(/[\r\n]+/)) {
    const [topic = '', ...numbers] = line.split(',');
    if (numbers.length !== 2) {
      throw new JavaException(
        PARSE_EXCEPTION,
        'Reset plan CSV file is not following the format `TOPIC,PARTITION,OFFSET`.',
      );
    }
    for (const number of numbers) if (!/^[+-]?\d+$/.test(number)) throw numberFormatException(number);
    plan.set(partitionName(topic, Number(numbers[0])), Number(numbers[1]));
  }
  return plan;
}
