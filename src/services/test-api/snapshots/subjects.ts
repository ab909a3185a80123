/** Snapshots and restores the content of the Schema Registry. */
import { SCHEMAS_TOPIC } from '../../../common/base/internal-topics.ts';
import { withRegistry } from '../seeds/apply/schemas.ts';
import type { SnapshotContext } from './context.ts';
import { type ClusterSnapshot, diffMaps, readCached, writeCached } from './snapshot.ts';

export async function readSubjects({ session, view }: SnapshotContext): Promise<ClusterSnapshot['subjects']> {
  const log = view.logs.find(({ topic }) => topic === SCHEMAS_TOPIC);
  if (log === undefined) return new Map();
  // Reading the topic takes longer than all the rest, and few tests change it.
  const inputs = `${view.topics.find(({ name }) => name === SCHEMAS_TOPIC)?.id} ${log.start} ${log.end}`;
  const cached = readCached(session.target, 'subjects', inputs);
  if (Array.isArray(cached)) return new Map(cached);
  const content = await withRegistry(session, false, (registry) => registry.snapshot());
  writeCached(session.target, 'subjects', inputs, [...content]);
  return content;
}

export async function restoreSubjects(context: SnapshotContext, { subjects }: ClusterSnapshot): Promise<void> {
  const { set, removed } = diffMaps(await readSubjects(context), subjects);
  if (set.size + removed.size > 0) await withRegistry(context.session, false, (registry) => registry.restore(subjects));
}
