import { isMetadataOnly } from '../../../inspect/metadata-only.ts';
import { silenceText, unledPartitions } from '../../../inspect/silent-brokers.ts';
import { type TopicOverview, topicOverviews } from '../../../inspect/topic-overview.ts';
import { listed } from '../../../inspect/words.ts';
import { noTopicsSentence } from '../../connection/security/hidden-topics.ts';
import type { Result } from '../../framework/render.ts';
import type { AdminSession } from '../admin/session.ts';
import { estimatesNote, observerFor, paragraph, statusNotes, unavailableNotes, widthOf } from '../admin/status.ts';
import { expandPatterns, requireTopics } from './names.ts';
import { overviewTable, transactionsNote } from './table.ts';

/** The notes on the numbers and the consumer groups of topics. */
export async function topicNotes(session: AdminSession, topics: readonly TopicOverview[]): Promise<string> {
  const { admin, io, look } = session;
  const silent = await look.silent;
  const facts = topics.flatMap(({ topic }) => look.topics.get(topic) ?? []);
  const offline = unledPartitions(facts, silent);
  const silence = silenceText(silent) ?? (offline.length > 0 ? `No broker leads ${listed(offline)}` : undefined);
  // A group that is only stopped is no problem of its topics.
  const statuses = topics
    .flatMap(({ readBy }) => readBy.flatMap(({ verdict }) => verdict ?? []))
    .filter(({ kind }) => kind !== 'stopped');
  const gap = silence === undefined ? '' : paragraph(`${silence}, so numbers and groups may be missing.`, io);
  const hasEstimates = topics.some((it) => it.isEstimate || it.readBy.some((group) => group.isLagEstimate));
  const estimates = hasEstimates ? estimatesNote(session) : '';
  // The outage note already explains missing numbers and groups.
  const nouns = gap === '' ? { records: 'the offsets', size: 'the size', groups: 'all groups' } : {};
  const reasons = topics.map(({ topic, unavailable }) => [topic, unavailable] as const);
  const unavailable = unavailableNotes(reasons, { configs: 'the configs', ...nouns }, io);
  return gap + unavailable + estimates + transactionsNote(topics, !isMetadataOnly(admin)) + statusNotes(statuses, io);
}

/** Lists all topics, or the named ones, in one table. */
export async function listTopics(session: AdminSession): Promise<Result<TopicOverview[]>> {
  const { admin, io, look, options } = session;
  const names = expandPatterns(session);
  if (names.length === 0 && session.names.length > 0) return { json: [] };
  await requireTopics(session, names);
  const topics = await topicOverviews(admin, names, options.internal === true, await observerFor(session), look);
  if (io.output === 'json') return { json: topics };
  const notes = await topicNotes(session, topics);
  if (topics.length === 0) io.stderr.write(`${await noTopicsSentence(admin, io.name, io.env)}\n`);
  return { view: () => (topics.length === 0 ? '' : overviewTable(topics, widthOf(io))), notes: () => notes };
}
