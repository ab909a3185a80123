import { formatList } from '../../../admin/inspect/format.ts';
import { isMetadataOnly } from '../../../admin/inspect/metadata-only.ts';
import { type TopicOverview, topicOverviewJson, topicOverviews } from '../../../admin/inspect/overview/topics.ts';
import { unavailablePartitions, unresponsiveText } from '../../../admin/inspect/unresponsive-brokers.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { noTopicsMessage } from '../../connection/security/hidden-topics.ts';
import type { CommandResult } from '../../framework/render.ts';
import type { AdminSession } from '../admin/session.ts';
import { estimatesNote, observerFor, paragraph, statusNotes, unavailableNotes, widthOf } from '../admin/status.ts';
import { expandPatterns, requireTopics } from './names.ts';
import { overviewTable, transactionsNote } from './table.ts';

/** The footnotes of a topic table: missing or estimated values, and the problems of its consumer groups (`readBy`). */
export async function topicNotes(session: AdminSession, topics: readonly TopicOverview[]): Promise<Message> {
  const { admin, io, initialMetadata } = session;
  const unresponsive = await initialMetadata.unresponsive;
  const topicInfos = topics.flatMap(({ topic }) => initialMetadata.topics.get(topic) ?? []);
  const offline = unavailablePartitions(topicInfos, unresponsive);
  const outage =
    unresponsiveText(unresponsive) ?? (offline.length > 0 ? `No broker leads ${formatList(offline)}` : undefined);
  // A group that is only stopped is no problem of its topics.
  const statuses = topics
    .flatMap(({ readBy }) => readBy.flatMap(({ status }) => status ?? []))
    .filter(({ kind }) => kind !== 'stopped');
  const outageNote = outage === undefined ? '' : paragraph(`${outage}, so numbers and groups may be missing.`);
  const hasEstimates = topics.some((it) => it.isEstimate || it.readBy.some((group) => group.isLagEstimate));
  const estimates = hasEstimates ? estimatesNote(session) : '';
  // The outage note already explains missing numbers and groups.
  const fieldLabels = outageNote === '' ? { records: 'the offsets', size: 'the size', groups: 'all groups' } : {};
  const reasons = topics.map(({ topic, unavailable }) => [topic, unavailable] as const);
  const unavailable = unavailableNotes(reasons, { configs: 'the configs', ...fieldLabels });
  return joinMessages([
    outageNote,
    unavailable,
    estimates,
    transactionsNote(topics, !isMetadataOnly(admin), io),
    statusNotes(statuses, io),
  ]);
}

/** Lists all topics, or the named ones, in one table. */
export async function listTopics(
  session: AdminSession,
): Promise<CommandResult<ReturnType<typeof topicOverviewJson>[]>> {
  const { admin, io, initialMetadata, options } = session;
  const names = expandPatterns(session);
  if (names.length === 0 && session.names.length > 0) return { json: [] };
  await requireTopics(session, names);
  const topics = await topicOverviews(
    admin,
    names,
    options.internal === true,
    await observerFor(session),
    initialMetadata,
  );
  if (io.output === 'json') return { json: topics.map(topicOverviewJson) };
  const inSync = new Map<string, string>();
  for (const { topic } of io.terminal.stdout ? topics : []) {
    const [worst] = (initialMetadata.topics.get(topic)?.partitions ?? [])
      .filter(({ replicas, isr }) => isr.length < replicas.length)
      .sort((a, b) => a.isr.length - b.isr.length);
    if (worst !== undefined) inSync.set(topic, `${worst.isr.length} of ${worst.replicas.length}`);
  }
  const underReplicated = `Under-replicated: ${formatList([...inSync.keys()])}. REPLICAS shows how many are in sync.`;
  const notes = joinMessages([inSync.size > 0 ? paragraph(underReplicated) : '', await topicNotes(session, topics)]);
  if (topics.length === 0) io.stderr.write(hintText`${await noTopicsMessage(admin, io.name, io)}\n`);
  return { view: () => (topics.length === 0 ? '' : overviewTable(topics, widthOf(io), inSync)), notes: () => notes };
}
