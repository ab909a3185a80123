import type { GroupListing } from '../../client/admin/groups/list-groups.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { hintText } from '../../common/base/text/hint.ts';
import type { CommandContext } from '../framework/context.ts';
import { suggestOnTarget } from './suggested-command.ts';

/** The kinds of groups that have a tool: kafka-consumer-groups, kafka-share-groups, kafka-streams-groups. */
export type GroupKind = 'consumer' | 'share' | 'streams';

/** The kind of a group; undefined when no tool manages it, such as a group of Kafka Connect. */
export function groupKindOfListing({ groupType, protocolType }: GroupListing): GroupKind | undefined {
  const type = groupType.toLowerCase();
  if (type === 'share' || type === 'streams') return type;
  return protocolType === '' || protocolType === 'consumer' ? 'consumer' : undefined;
}

/** The name of another tool in the form in which this one was typed: `kafka-configs`, `kafka-configs.sh` or `ottla configs`. */
export function siblingTool({ calledAs }: CommandContext, shortName: string): string {
  if (calledAs.startsWith('ottla')) return `ottla ${shortName}`;
  return `kafka-${shortName}${calledAs.endsWith('.sh') ? '.sh' : ''}`;
}

/** For each group kind other than `currentKind`, prints the command that describes its groups. */
export function printGroupToolHints(io: CommandContext, groups: readonly GroupListing[], currentKind: GroupKind): void {
  for (const kind of ['consumer', 'share', 'streams'] as const) {
    const [first, ...more] = groups
      .filter((group) => groupKindOfListing(group) === kind)
      .map(({ groupId }) => groupId)
      .sort();
    if (kind === currentKind || first === undefined) continue;
    const tool = siblingTool(io, `${kind}-groups`);
    io.stderr.write(
      more.length === 0
        ? hintText`${safeLine(first)} is a ${kind} group: [[${suggestOnTarget(io, tool, ['--describe', '--group', first])}]]\n`
        : hintText`${safeLine(first)} and ${more.length} more are ${kind} groups: [[${suggestOnTarget(io, tool, ['--describe', '--all-groups'])}]]\n`,
    );
  }
}
