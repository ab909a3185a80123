/**
 * Tracks which topics a test run owns on an external cluster (OTTLA_USE). Anyone can recreate a topic under the same
 * name, so ownership goes by the topic id that CreateTopics returned to the run. On an ottla broker the tests own all
 * topics.
 */

import { KafkaError } from '../../base/kafka-error.ts';
import { ZERO_UUID } from '../../base/uuid.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { waitUntilTopicsKnown } from '../../client/admin/topics/known-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import type { NewTopic } from '../../client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ifAnswered } from '../../client/results.ts';
import { type CreationReport, isExisting, planCreation } from '../../operations/create-topics.ts';
import { throwUnlessDone } from '../../operations/outcome.ts';
import { deleteByIds, deleteEverywhere, type TopicIds, topicIdsOf } from '../changes.ts';
import type { RealKafka, Target } from '../target.ts';
import { MARK, note, otherRuns, RunNotes, removeRunDirectory } from './run-notes.ts';

/**
 * A run tags its topics by setting one of these configs to its marker. Both default to "never", and so does a marker in
 * effect: it is over 200,000 years.
 */
const MARK_CONFIGS = ['max.compaction.lag.ms', 'flush.ms'];
const KNOWN_TIMEOUT_MS = 5000;

/** Adds the run's marker to the configs of a new topic. */
export function withRunMark({ use }: Target, configs: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  if (use === undefined || [...configs.values()].includes(use.mark)) return configs;
  const free = MARK_CONFIGS.find((name) => !configs.has(name));
  if (free !== undefined) return new Map([...configs, [free, use.mark]]);
  const problem = `with OTTLA_USE a topic cannot have both ${MARK_CONFIGS.join(' and ')}; one of them marks it as a test's`;
  throw new KafkaError('INVALID_CONFIG', problem);
}

/** The topics that the run currently owns. Undefined for an ottla broker. */
export async function ownTopics(client: KafkaClient, { use }: Target): Promise<TopicIds | undefined> {
  if (use === undefined) return undefined;
  const notes = new RunNotes(use.folder);
  const ids = new Set(notes.all('topic-id'));
  return ids.size === 0 ? new Map() : only(await topicIdsOf(client, notes.all('creating')), (_, id) => ids.has(id));
}

function only(topics: TopicIds, isChosen: (name: string, id: string) => boolean): TopicIds {
  return new Map([...topics].filter(([name, id]) => isChosen(name, id)));
}

/**
 * The ids of topics that the run is about to change. Throws KafkaError TOPIC_ALREADY_EXISTS when it no longer owns one.
 */
export async function checkOwnTopics(
  client: KafkaClient,
  target: Target,
  names: readonly string[],
): Promise<TopicIds | undefined> {
  const own = names.length === 0 ? undefined : await ownTopics(client, target);
  const lost = names.find((name) => own?.has(name) === false);
  if (lost === undefined) return own;
  const problem = `somebody else has deleted or replaced the topic ${lost} in the Kafka of OTTLA_USE (${target.use?.address})`;
  throw new KafkaError('TOPIC_ALREADY_EXISTS', `${problem}, so it is left alone`);
}

/** Creates topics for the tests, and waits until every broker knows the new ones. Each has its own report. */
export async function createOwnTopics(
  client: KafkaClient,
  target: Target,
  topics: readonly NewTopic[],
): Promise<CreationReport[]> {
  const { use } = target;
  const marked = topics.map((topic) => ({ ...topic, configs: withRunMark(target, topic.configs ?? new Map()) }));
  const plan = await planCreation({ client }, marked, { isEachAlone: true });
  if (use === undefined) return plan.apply();
  const names = topics.map(({ name }) => name);
  note(use.folder, 'creating', names);
  const reports = await plan.apply();
  const namesOf = (isChosen: (report: CreationReport) => boolean): string[] =>
    reports.filter(isChosen).map(({ name }) => name);
  const ids = reports.flatMap(({ created }) => created?.topicId ?? []);
  if (ids.includes(ZERO_UUID)) {
    const problem = `the Kafka of OTTLA_USE (${use.address}) gives topics no ids, so a run cannot tell which are its own`;
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `${problem}; it needs Kafka 2.8 or newer. ${names.join(', ')} stays there`,
    );
  }
  note(use.folder, 'topic-id', ids);
  note(
    use.folder,
    'created',
    namesOf(({ created }) => created !== undefined),
  );
  // Another call of this run may have created it. The marker shows that once the metadata has propagated.
  for (const name of namesOf(({ failure }) => isExisting(failure))) {
    await ifAnswered(waitUntilTopicsKnown(client, [name], { timeoutMs: KNOWN_TIMEOUT_MS }));
    await ifAnswered(claimTopics(client, target, [name]));
  }
  note(
    use.folder,
    'answered',
    namesOf(({ outcome, failure }) => outcome !== 'unknown' || isExisting(failure)),
  );
  return reports;
}

/** Deletes the named topics that the tests own, and waits until no broker knows them. */
export async function deleteOwnTopics(client: KafkaClient, target: Target, names: readonly string[]): Promise<void> {
  const own = names.length === 0 ? undefined : await ownTopics(client, target);
  if (own === undefined) await deleteEverywhere(client, names);
  else
    await deleteByIds(
      client,
      only(own, (name) => names.includes(name)),
    );
}

/**
 * The run markers of topics. A topic that was deleted during the request is left out, and a recreated one has no
 * marker.
 */
async function marksOf(client: KafkaClient, topics: TopicIds): Promise<Map<string, string | undefined>> {
  const resources = Array.from(topics.keys(), (name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: MARK_CONFIGS });
  const after = await topicIdsOf(client, [...topics.keys()]);
  return new Map(
    described
      .filter(({ resource: { name } }) => after.has(name))
      .map(({ resource: { name }, entries }) => {
        const mark = entries.map(({ value }) => value ?? '').find((value) => MARK.test(value));
        return [name, after.get(name) === topics.get(name) ? mark : undefined];
      }),
  );
}

function hasCreated(notes: RunNotes, name: string, id: string, mark: string | undefined): boolean {
  return notes.all('topic-id').includes(id) || (notes.isCreating(name) && notes.all('mark')[0] === mark);
}

/**
 * Ensures that each topic is owned by the run or does not exist. Topics left by a dead run on this machine are deleted.
 * For any other topic it throws KafkaError TOPIC_ALREADY_EXISTS, and deletes none.
 */
export async function claimTopics(client: KafkaClient, { use }: Target, names: readonly string[]): Promise<void> {
  if (use === undefined || names.length === 0) return;
  const present = await topicIdsOf(client, names);
  const ownIds = new RunNotes(use.folder).all('topic-id');
  const unknown = only(present, (_, id) => !ownIds.includes(id));
  if (unknown.size === 0) return;
  const marks = await marksOf(client, unknown);
  const [notes, others] = [new RunNotes(use.folder), otherRuns(use.folder)];
  const left = only(unknown, (name, id) => {
    const mark = marks.get(name);
    if (!marks.has(name)) return false;
    if (hasCreated(notes, name, id, mark)) {
      // Another call of this run has just created it.
      note(use.folder, 'topic-id', [id]);
      return false;
    }
    const owner = others.find((run) => hasCreated(run.notes, name, id, mark));
    if (owner?.isDead !== true) throw refusal(use, name, owner !== undefined, mark !== undefined);
    note(use.folder, 'group', owner.notes.all('group'));
    return true;
  });
  await deleteByIds(client, left);
}

function refusal({ address }: RealKafka, name: string, isInUse: boolean, isMarked: boolean): KafkaError {
  const where = `the topic ${name} exists in the Kafka of OTTLA_USE (${address})`;
  const why = isMarked
    ? 'a run that this machine does not know has created it. That run may still use it, so it is left alone; use another name, or delete it when that run has ended'
    : 'no test has created it through ottla, so it is left alone; use another name, or delete it';
  return new KafkaError(
    'TOPIC_ALREADY_EXISTS',
    `${where}, and ${isInUse ? 'another run uses it now; use another name' : why}`,
  );
}

/** Creates a missing topic explicitly, because the run would not own an auto-created one. */
export async function ensureOwnTopic(client: KafkaClient, target: Target, name: string): Promise<void> {
  if ((await ownTopics(client, target))?.has(name) !== false) return;
  await claimTopics(client, target, [name]);
  throwUnlessDone(await createOwnTopics(client, target, [{ name }]), isExisting);
  // Another client may have created it first.
  await claimTopics(client, target, [name]);
}

/** Removes the journals of dead runs on this cluster whose topics are all gone. */
export async function forgetDeadRuns(client: KafkaClient, { folder, address }: RealKafka): Promise<void> {
  const dead = otherRuns(folder).filter(({ isDead, notes }) => isDead && notes.all('address')[0] === address);
  if (dead.length === 0) return;
  const present = await listTopics(client);
  for (const { folder: deadDirectory, notes } of dead) {
    const ids = notes.all('topic-id');
    if (!present.some(({ name, topicId }) => ids.includes(topicId) || notes.isCreating(name)))
      removeRunDirectory(deadDirectory);
  }
}
