/** Snapshots and restores the content of the Schema Registry. */
import { SCHEMAS_TOPIC } from '../../base/internal-topics.ts';
import { withRegistry } from '../seeds/writing/schemas.ts';
import { changes, readMemo, type State, writeMemo } from './state.ts';
import type { Visit } from './visit.ts';

export async function readSubjects({ session, view }: Visit): Promise<State['subjects']> {
  const log = view.logs.find(({ topic }) => topic === SCHEMAS_TOPIC);
  if (log === undefined) return new Map();
  // Reading the topic takes longer than all the rest, and few tests change it.
  const inputs = `${view.topics.find(({ name }) => name === SCHEMAS_TOPIC)?.id} ${log.start} ${log.end}`;
  const known = readMemo(session.target, 'subjects', inputs);
  if (Array.isArray(known)) return new Map(known);
  const content = await withRegistry(session, false, (registry) => registry.content());
  writeMemo(session.target, 'subjects', inputs, [...content]);
  return content;
}

export async function restoreSubjects(visit: Visit, { subjects }: State): Promise<void> {
  const { set, removed } = changes(await readSubjects(visit), subjects);
  if (set.size + removed.size > 0) await withRegistry(visit.session, false, (registry) => registry.returnTo(subjects));
}
