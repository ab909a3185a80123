import { type Election, planElection } from '../../../admin/operations/elect-leaders.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { option, withAliases } from '../../framework/options/option.ts';
import { adminContextOf, applyChange, changeResult, nullIfOutcomeUnknown } from '../admin/changes.ts';
import { type AdminOptions, topicOptions } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import { requireTopics } from './names.ts';
import { withTopics } from './session.ts';

interface ElectionOptions extends AdminOptions {
  readonly type?: Election;
  readonly all?: true;
}

const TYPE_HELP = 'preferred (default), or unclean for partitions without a leader, which may lose records';

export const electLeaders = defineCommand({
  name: 'elect-leaders',
  summary: 'Move the leadership of partitions to their preferred replicas',
  keywords: 'election',
  arguments: { '[topic...]': 'Topics; by default all, with the internal ones' },
  options: () => [
    withAliases(option('--type <type>', TYPE_HELP).choices(['preferred', 'unclean']), '--election-type'),
    option('--all'),
    topicOptions(),
  ],
  examples: {
    'ottla topics elect-leaders': 'Balance the leaders after a broker has returned',
    'ottla topics elect-leaders orders': 'Do that for one topic',
  },
  writes: true,
  watch: 'hidden',
  json: 'document',
  run: (args, options: ElectionOptions, io) => withTopics(args, options, io, elect),
});

const brokerOrNull = (id: number | undefined): number | null => (id === undefined || id < 0 ? null : id);

async function elect(session: AdminSession<ElectionOptions>) {
  const { io, initialMetadata, names, options } = session;
  const { type = 'preferred' } = options;
  if (options.all && names.length > 0) throw usageError('--all cannot be used with the names of topics');
  if (type === 'unclean' && names.length === 0)
    throw usageError('an unclean election may lose records, so it needs the names of its topics');
  await requireTopics(session, names);
  const { items, apply } = await planElection(
    adminContextOf(session),
    names.length > 0 ? names : [...initialMetadata.topics.keys()].sort(),
    type,
  );
  const result = changeResult(io, await applyChange(session, apply), (report) => {
    const { name, topic, partition, outcome, isNeeded } = report;
    const [leader, previousLeader] = [brokerOrNull(report.leader), brokerOrNull(report.previousLeader)];
    const elected = isNeeded && outcome === 'done';
    const text = `${name}: leader ${previousLeader ?? 'none'} -> ${leader ?? 'unknown'}`;
    return {
      json: { topic, partition, leader, previousLeader, elected: nullIfOutcomeUnknown(report, elected) },
      text: elected ? text : undefined,
    };
  });
  const skippedCount = items.filter(({ isNeeded }) => !isNeeded).length;
  const state = type === 'preferred' ? 'led by the preferred replica' : 'with a leader';
  const summary =
    skippedCount === 0 && items.length > 0
      ? []
      : `No election needed: ${pluralize(skippedCount, 'partition', String)} ${state}.`;
  return { ...result, text: [result.text ?? [], summary].flat() };
}
