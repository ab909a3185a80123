import { nameText } from '../../../admin/inspect/format.ts';
import { usesZooKeeper } from '../../../admin/operations/cluster-checks.ts';
import { planTopicDeletion } from '../../../admin/operations/delete-topics.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { withProgress } from '../../terminal/progress.ts';
import { adminContextOf, applyChange, changeResult, deletionOf } from '../admin/changes.ts';
import { type AdminOptions, topicOptions, unsupportedOption } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import { selectTopics } from './names.ts';
import { withTopics } from './session.ts';

export const remove = defineCommand({
  name: 'delete',
  aliases: ['rm', 'remove'],
  summary: 'Delete topics with all their records',
  arguments: { '[topic...]': 'Topics to delete' },
  options: () => [
    option('--if-exists', 'Succeed if a topic does not exist'),
    option('-y, --yes', 'Do not confirm a topic selected from a list'),
    unsupportedOption(
      '-r, --regex',
      hintText`Names are exact here. For a regular expression, use: [[ottla topics --delete --topic REGEX]]`,
    ),
    topicOptions(),
  ],
  examples: { 'ottla topics delete orders prices': 'Delete two topics' },
  writes: true,
  isDestructive: true,
  json: 'document',
  run: (args, options: AdminOptions, io) =>
    withTopics(args, options, io, async (session) => {
      const question = (topic: string): string => `Delete topic ${topic} with all its records?`;
      const names =
        options.ifExists && session.names.length > 0
          ? session.names
          : (await selectTopics(session, 'delete', question)).map(({ name }) => name);
      const plan = await planTopicDeletion(adminContextOf(session), names, options.ifExists);
      const applied = await withProgress(io, { label: 'Deleting' }, () => applyChange(session, plan.apply));
      for (const { name, outcome } of applied.reports) if (outcome === 'done') warnIfOnlyMarked(session, name);
      return changeResult(io, applied, (report) => {
        const { deleted, text } = deletionOf(io, 'topic', report);
        return { json: { topic: report.name, deleted }, text };
      });
    }),
});

/** With ZooKeeper, a deletion waits for every replica, although the broker reports success. */
function warnIfOnlyMarked({ admin, io, initialMetadata }: AdminSession, topic: string): void {
  const replicas = initialMetadata.topics.get(topic)?.partitions.flatMap((partition) => partition.replicas);
  const offline = replicas?.find((id) => !admin.metadata.brokers.has(id));
  if (offline === undefined || !usesZooKeeper(admin)) return;
  warn(
    io,
    `broker ${offline} is offline. Until it is back, topic ${nameText(topic)} is only marked for deletion, and cannot be created again.`,
  );
}
