import { RecordCounter } from '../../../admin/inspect/record-counter.ts';
import { planTopicPurge, type TopicPurge } from '../../../admin/operations/empty-topics.ts';
import { approxPrefix, pluralize } from '../../../common/base/text/counts.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { addHints, adminContextOf, applyChange, changeResult, nullIfOutcomeUnknown } from '../admin/changes.ts';
import { type AdminOptions, topicOptions } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import { selectTopics } from './names.ts';
import { withTopics } from './session.ts';

export const empty = defineCommand({
  name: 'empty',
  summary: 'Delete all records, and keep the topics',
  keywords: 'truncate purge clear wipe flush clean trim recreate record',
  arguments: { '[topic...]': 'Topics to empty' },
  options: () => [option('-y, --yes', 'Do not confirm a topic selected from a list'), topicOptions()],
  examples: { 'ottla topics empty orders': 'Delete the records of a topic' },
  writes: true,
  isDestructive: true,
  watch: 'hidden',
  json: 'document',
  run: (args, options: AdminOptions, io) => withTopics(args, options, io, emptyTopics),
});

const withoutSizes = (logs: TopicPurge['logs']) => logs.map((log) => ({ ...log, sizeBytes: null }));

async function emptyTopics(session: AdminSession) {
  const topics = await selectTopics(session, 'empty', (topic) => `Delete all records of topic ${topic}?`);
  const names = topics.map(({ name }) => name);
  const hints = addHints({
    'no-leader': hintText`For details, run: [[${suggestOnTarget(session.io, 'ottla doctor')}]]`,
  });
  const { items, apply } = await planTopicPurge(adminContextOf(session), names).catch(hints);
  const counter = new RecordCounter();
  if (items.every(({ validationError }) => validationError === undefined))
    await counter.refresh(session.admin, withoutSizes(items.flatMap(({ logs }) => logs)));
  return changeResult(session.io, await applyChange(session, apply), (report) => {
    const { name: topic, outcome, logs } = report;
    const { count: deleted, isExact } = counter.total(withoutSizes(logs));
    const isEstimate = isExact ? undefined : true;
    const text = `${topic}: ${approxPrefix(isEstimate)}${pluralize(deleted, 'record', String)} deleted`;
    const json = { topic, deleted: nullIfOutcomeUnknown(report, deleted), isEstimate };
    return { json, text: outcome === 'done' || deleted > 0 ? text : undefined };
  });
}
