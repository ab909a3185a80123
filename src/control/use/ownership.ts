/**
 * The topics and groups that a run owns in the Kafka of OTTLA_USE. Each function does nothing for a broker of ottla.
 *
 * A run notes its topics in a file of its folder. It also marks each topic in a config, at its creation: so a later run on any
 * machine tells the topics of a killed run from those of somebody else.
 */
import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { KafkaError } from '../../base/kafka-error.ts';
import { systemRandom } from '../../base/random.ts';
import { identifyProcess } from '../../base/system/processes/process-identity.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { listConsumerGroupOffsets } from '../../client/admin/groups/group-offsets.ts';
import { waitUntilTopicsKnown } from '../../client/admin/topics/known-topics.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { createTopics } from '../../client/admin/topics/topic-changes.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { Target } from '../target.ts';
import { deleteEverywhere } from '../topic-changes.ts';

export const OWN_TOPICS_FILE_NAME = 'own-topics';
/** Both configs are "never" by default, and a mark means the same: it is more than 200,000 years. */
const MARK_CONFIGS = ['max.compaction.lag.ms', 'flush.ms'];
/** A fixed start, then the machine, the process and a random number. It is below 2^53, so that earlier releases of ottla keep its digits, too. */
const MARK = /^807(\d{3})(\d{7})\d{3}$/;
/** The marks of the open runs of this process. All bundles share them. */
const OPEN_RUNS = Symbol.for('ottla.open-runs');

const digits = (value: number, length: number): string => String(value % 10 ** length).padStart(length, '0');
const machine = (): string => digits(createHash('sha256').update(hostname()).digest().readUInt32BE(), 3);

function openRuns(): Set<string> {
  if (!Reflect.has(globalThis, OPEN_RUNS)) Reflect.set(globalThis, OPEN_RUNS, new Set());
  return Reflect.get(globalThis, OPEN_RUNS);
}

/** Returns the mark of a new run, which is open until {@link endRun}. */
export function beginRun(): string {
  // A killed run may have had the same process id, as in a container.
  for (;;) {
    const mark = `807${machine()}${digits(process.pid, 7)}${digits(systemRandom.int(1000), 3)}`;
    if (openRuns().has(mark)) continue;
    openRuns().add(mark);
    return mark;
  }
}

export function endRun(mark: string): void {
  openRuns().delete(mark);
}

/** The process of a run that is still open. A run on another machine cannot be seen, and counts as ended. */
function processOf(mark: string): number | undefined {
  const [, host, pid] = MARK.exec(mark) ?? [];
  if (host !== machine()) return undefined;
  const isOpen = Number(pid) === process.pid ? openRuns().has(mark) : identifyProcess(Number(pid)) !== undefined;
  return isOpen ? Number(pid) : undefined;
}

/** The configs for a new topic. */
export function withRunMark({ use }: Target, configs: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  if (use === undefined || [...configs.values()].includes(use.mark)) return configs;
  const free = MARK_CONFIGS.find((name) => !configs.has(name));
  if (free !== undefined) return new Map([...configs, [free, use.mark]]);
  const problem = `with OTTLA_USE a topic cannot have both ${MARK_CONFIGS.join(' and ')}; one of them marks it as a test's`;
  throw new KafkaError('INVALID_CONFIG', problem);
}

/** The names of the topics that the run has created. Undefined for a broker of ottla, whose tests own all topics. */
export function ownTopics({ use }: Target): ReadonlySet<string> | undefined {
  return use && new Set(readFileSync(join(use.folder, OWN_TOPICS_FILE_NAME), 'utf8').match(/.+/g));
}

export function noteOwnTopics({ use }: Target, names: readonly string[]): void {
  if (use !== undefined)
    appendFileSync(join(use.folder, OWN_TOPICS_FILE_NAME), names.map((name) => `${name}\n`).join(''));
}

/**
 * Makes sure that each topic is the run's own or does not exist. Topics that an ended run has left are deleted. Throws KafkaError
 * TOPIC_ALREADY_EXISTS for any other, and then deletes none.
 */
export async function claimTopics(client: KafkaClient, target: Target, names: readonly string[]): Promise<void> {
  const own = ownTopics(target);
  const others = new Set(names.filter((name) => own?.has(name) === false));
  if (others.size === 0) return;
  const present = (await listTopics(client, { listInternal: true })).filter(({ name }) => others.has(name));
  if (present.length === 0) return;
  const resources = present.map(({ name }) => ({ type: ConfigResourceType.TOPIC, name }));
  const left: string[] = [];
  for (const { resource, error, entries } of await describeConfigs(client, resources, { names: MARK_CONFIGS })) {
    if (error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') continue;
    const mark = entries.map(({ value }) => value ?? '').find((value) => MARK.test(value));
    const where = `the topic ${resource.name} exists in the Kafka of OTTLA_USE (${target.use?.address})`;
    const refuse = (why: string) => new KafkaError('TOPIC_ALREADY_EXISTS', `${where}, and ${why}`);
    if (mark === undefined)
      throw refuse('no test has created it through ottla, so it is left alone; take another name, or delete it');
    const pid = processOf(mark);
    // Another call of this run has just created it.
    if (mark === target.use?.mark) noteOwnTopics(target, [resource.name]);
    else if (pid === undefined) left.push(resource.name);
    else throw refuse(`another run uses it now, in the process ${pid}; take another name`);
  }
  await deleteEverywhere(client, left);
}

/** Creates a missing topic as the run's own. One that the broker creates on demand would have no mark. */
export async function ensureOwnTopic(client: KafkaClient, target: Target, name: string): Promise<void> {
  if (ownTopics(target)?.has(name) !== false) return;
  await claimTopics(client, target, [name]);
  const result = (await createTopics(client, [{ name, configs: withRunMark(target, new Map()) }])).get(name);
  if (!(result instanceof KafkaError)) noteOwnTopics(target, [name]);
  else if (result.errorName !== 'TOPIC_ALREADY_EXISTS') throw result;
  await waitUntilTopicsKnown(client, [name]);
  // Somebody else may have been faster.
  await claimTopics(client, target, [name]);
}

/** The topics in which each group has committed offsets. A group that does not tell is left out. */
async function topicsOfGroups(client: KafkaClient, ids: readonly string[]): Promise<Map<string, string[]>> {
  const results = await listConsumerGroupOffsets(client, new Map(ids.map((id) => [id, undefined])));
  const topics = new Map<string, string[]>();
  for (const [id, offsets] of results) {
    if (offsets instanceof KafkaError) continue;
    topics.set(
      id,
      [...offsets.values()].flatMap(({ topic, committed }) => (committed === null ? [] : topic)),
    );
  }
  return topics;
}

/** The groups that belong to the run: they have committed offsets, and only in its topics. */
export async function ownGroups(
  client: KafkaClient,
  target: Target,
  ids: readonly string[],
): Promise<readonly string[]> {
  const own = ownTopics(target);
  if (own === undefined || ids.length === 0) return ids;
  if (own.size === 0) return [];
  const groups = [...(await topicsOfGroups(client, ids))];
  return groups.flatMap(([id, topics]) => (topics.length > 0 && topics.every((name) => own.has(name)) ? id : []));
}

/** Throws KafkaError INVALID_REQUEST for a group that has offsets in a topic of somebody else. */
export async function checkOwnGroups(client: KafkaClient, target: Target, ids: readonly string[]): Promise<void> {
  const own = ownTopics(target);
  if (own === undefined || ids.length === 0) return;
  const groups = await topicsOfGroups(client, ids);
  const present = new Set((await listTopics(client)).map(({ name }) => name));
  for (const [id, topics] of groups) {
    const foreign = topics.find((name) => !own.has(name) && present.has(name));
    if (foreign === undefined) continue;
    const where = `the group ${id} exists in the Kafka of OTTLA_USE (${target.use?.address})`;
    throw new KafkaError('INVALID_REQUEST', `${where}, and reads ${foreign}, so it is left alone; take another id`);
  }
}
