/**
 * Tracks which topics a test run owns on an external cluster (OTTLA_USE). Anyone can recreate a topic under the same
 * name, so ownership goes by the topic id that CreateTopics returned to the run. On an ottla broker the tests own all
 * topics.
 */

import { type CreationReport, isTopicExistsError, planTopicCreation } from '../../../admin/operations/create-topics.ts';
import { throwUnlessDone } from '../../../admin/operations/outcome.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { waitUntilTopicsKnown } from '../../../client/admin/topics/known-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { NewTopic } from '../../../client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { deleteTopicsAndWait, deleteTopicsById, type TopicIds, topicIdsOf } from '../changes.ts';
import type { ExternalCluster, TestCluster } from '../test-cluster.ts';
import { appendToJournal, otherRuns, RUN_MARKER_PATTERN, RunJournal, removeRunDirectory } from './run-journal.ts';

/**
 * A run tags its topics by setting one of these configs to its marker. Both default to "never", and so does a marker in
 * effect: it is over 200,000 years.
 */
const MARKER_CONFIGS = ['max.compaction.lag.ms', 'flush.ms'];
const PROPAGATION_TIMEOUT_MS = 5000;

/** Adds the run's marker to the configs of a new topic. */
export function withRunMarker(
  { external }: TestCluster,
  configs: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  if (external === undefined || [...configs.values()].includes(external.runMarker)) return configs;
  const unusedConfig = MARKER_CONFIGS.find((name) => !configs.has(name));
  if (unusedConfig !== undefined) return new Map([...configs, [unusedConfig, external.runMarker]]);
  const problem = `with OTTLA_USE a topic cannot have both ${MARKER_CONFIGS.join(' and ')}; one of them marks it as a test's`;
  throw new KafkaError('INVALID_CONFIG', problem);
}

/** The topics that the run currently owns. Undefined for an ottla broker. */
export async function listOwnedTopics(client: KafkaClient, { external }: TestCluster): Promise<TopicIds | undefined> {
  if (external === undefined) return undefined;
  const journal = new RunJournal(external.directory);
  const ids = new Set(journal.valuesOf('topic-id'));
  return ids.size === 0
    ? new Map()
    : filterTopics(await topicIdsOf(client, journal.valuesOf('creating')), (_, id) => ids.has(id));
}

function filterTopics(topics: TopicIds, predicate: (name: string, id: string) => boolean): TopicIds {
  return new Map([...topics].filter(([name, id]) => predicate(name, id)));
}

/**
 * The ids of topics that the run is about to change. Throws KafkaError TOPIC_ALREADY_EXISTS when it no longer owns one.
 */
export async function checkOwnedTopics(
  client: KafkaClient,
  target: TestCluster,
  names: readonly string[],
): Promise<TopicIds | undefined> {
  const owned = names.length === 0 ? undefined : await listOwnedTopics(client, target);
  const lost = names.find((name) => owned?.has(name) === false);
  if (lost === undefined) return owned;
  const problem = `somebody else has deleted or replaced the topic ${lost} in the Kafka of OTTLA_USE (${target.external?.address})`;
  throw new KafkaError('TOPIC_ALREADY_EXISTS', `${problem}, so it is left alone`);
}

/** Creates topics for the tests, and waits until their metadata has propagated. Returns one report per topic. */
export async function createOwnedTopics(
  client: KafkaClient,
  target: TestCluster,
  topics: readonly NewTopic[],
): Promise<CreationReport[]> {
  const { external } = target;
  const marked = topics.map((topic) => ({ ...topic, configs: withRunMarker(target, topic.configs ?? new Map()) }));
  const plan = await planTopicCreation({ client }, marked, { skipValidation: true });
  if (external === undefined) return plan.apply();
  const names = topics.map(({ name }) => name);
  appendToJournal(external.directory, 'creating', names);
  const reports = await plan.apply();
  const namesOf = (predicate: (report: CreationReport) => boolean): string[] =>
    reports.filter(predicate).map(({ name }) => name);
  const ids = reports.flatMap(({ created }) => created?.topicId ?? []);
  if (ids.includes(ZERO_UUID)) {
    const problem = `the Kafka of OTTLA_USE (${external.address}) gives topics no ids, so a run cannot tell which are its own`;
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `${problem}; it needs Kafka 2.8 or newer. ${names.join(', ')} stays there`,
    );
  }
  appendToJournal(external.directory, 'topic-id', ids);
  appendToJournal(
    external.directory,
    'created',
    namesOf(({ created }) => created !== undefined),
  );
  // Another call of this run may have created it. The marker shows that once the metadata has propagated.
  for (const name of namesOf(({ failure }) => isTopicExistsError(failure))) {
    await ignoreKafkaError(waitUntilTopicsKnown(client, [name], { timeoutMs: PROPAGATION_TIMEOUT_MS }));
    await ignoreKafkaError(claimTopics(client, target, [name]));
  }
  appendToJournal(
    external.directory,
    'answered',
    namesOf(({ outcome, failure }) => outcome !== 'unknown' || isTopicExistsError(failure)),
  );
  return reports;
}

/** Deletes the named topics that the tests own, and waits until the deletion has propagated. */
export async function deleteOwnedTopics(
  client: KafkaClient,
  target: TestCluster,
  names: readonly string[],
): Promise<void> {
  const owned = names.length === 0 ? undefined : await listOwnedTopics(client, target);
  if (owned === undefined) await deleteTopicsAndWait(client, names);
  else
    await deleteTopicsById(
      client,
      filterTopics(owned, (name) => names.includes(name)),
    );
}

/**
 * The run markers of topics. A topic that was deleted during the request is left out, and a recreated one has no
 * marker.
 */
async function markersOf(client: KafkaClient, topics: TopicIds): Promise<Map<string, string | undefined>> {
  const resources = Array.from(topics.keys(), (name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: MARKER_CONFIGS });
  const after = await topicIdsOf(client, [...topics.keys()]);
  return new Map(
    described
      .filter(({ resource: { name } }) => after.has(name))
      .map(({ resource: { name }, entries }) => {
        const marker = entries.map(({ value }) => value ?? '').find((value) => RUN_MARKER_PATTERN.test(value));
        return [name, after.get(name) === topics.get(name) ? marker : undefined];
      }),
  );
}

function hasCreated(journal: RunJournal, name: string, id: string, marker: string | undefined): boolean {
  return (
    journal.valuesOf('topic-id').includes(id) || (journal.isCreating(name) && journal.valuesOf('mark')[0] === marker)
  );
}

/**
 * Ensures that each topic is owned by the run or does not exist. Topics left by a dead run on this machine are deleted.
 * For any other topic it throws KafkaError TOPIC_ALREADY_EXISTS, and deletes none.
 */
export async function claimTopics(
  client: KafkaClient,
  { external }: TestCluster,
  names: readonly string[],
): Promise<void> {
  if (external === undefined || names.length === 0) return;
  const existing = await topicIdsOf(client, names);
  const ownIds = new RunJournal(external.directory).valuesOf('topic-id');
  const unknown = filterTopics(existing, (_, id) => !ownIds.includes(id));
  if (unknown.size === 0) return;
  const markers = await markersOf(client, unknown);
  const [journal, others] = [new RunJournal(external.directory), otherRuns(external.directory)];
  const orphaned = filterTopics(unknown, (name, id) => {
    const marker = markers.get(name);
    if (!markers.has(name)) return false;
    if (hasCreated(journal, name, id, marker)) {
      // Another call of this run has just created it.
      appendToJournal(external.directory, 'topic-id', [id]);
      return false;
    }
    const owner = others.find((run) => hasCreated(run.journal, name, id, marker));
    if (owner?.isDead !== true) throw notOwnedError(external, name, owner !== undefined, marker !== undefined);
    appendToJournal(external.directory, 'group', owner.journal.valuesOf('group'));
    return true;
  });
  await deleteTopicsById(client, orphaned);
}

function notOwnedError({ address }: ExternalCluster, name: string, isInUse: boolean, isMarked: boolean): KafkaError {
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
export async function ensureOwnedTopic(client: KafkaClient, target: TestCluster, name: string): Promise<void> {
  if ((await listOwnedTopics(client, target))?.has(name) !== false) return;
  await claimTopics(client, target, [name]);
  throwUnlessDone(await createOwnedTopics(client, target, [{ name }]), isTopicExistsError);
  // Another client may have created it first.
  await claimTopics(client, target, [name]);
}

/** Removes the journals of dead runs on this cluster whose topics are all gone. */
export async function removeDeadRuns(client: KafkaClient, { directory, address }: ExternalCluster): Promise<void> {
  const dead = otherRuns(directory).filter(
    ({ isDead, journal }) => isDead && journal.valuesOf('address')[0] === address,
  );
  if (dead.length === 0) return;
  const existing = await listTopics(client);
  for (const { directory: deadDirectory, journal } of dead) {
    const ids = journal.valuesOf('topic-id');
    if (!existing.some(({ name, topicId }) => ids.includes(topicId) || journal.isCreating(name)))
      removeRunDirectory(deadDirectory);
  }
}
