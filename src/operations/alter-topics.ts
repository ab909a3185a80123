/** Changes the configs, the partitions and the replicas of topics. */
import { INTERNAL_TOPICS } from '../base/internal-topics.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { type AlterConfigOp, AlterConfigOpType, ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { TOPIC_TABLE } from '../configs/topic-configs.ts';
import type { TopicFacts } from '../inspect/topics.ts';
import { nameText } from '../inspect/words.ts';
import { addPartitions, moveReplicas, type ReplicaMove, sendConfigs, sendCounts, setConfigs } from './alter-steps.ts';
import { denial, existingTopics, permissionsFor } from './facts.ts';
import {
  type Ending,
  endingWithPermission,
  failureOf,
  type Plan,
  PlanError,
  type PlanItem,
  type Report,
  refusedByCheck,
  reportOf,
  type Site,
  withPermission,
} from './outcome.ts';
import { planReplicas } from './replicas.ts';
import { joinEndings, refusalsOf } from './step.ts';

/** The change that each of the topics gets. */
export interface TopicChange {
  readonly configs?: ReadonlyMap<string, string> | undefined;
  /** The configs that return to their defaults. */
  readonly resetConfigs?: readonly string[] | undefined;
  /** The new total. */
  readonly partitions?: number | undefined;
  readonly addedPartitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
}

export interface Alteration extends PlanItem {
  readonly ops: readonly AlterConfigOp[];
  /** The total numbers before and after the change. They are equal when no partition is added. */
  readonly oldPartitions: number;
  readonly newPartitions: number;
  readonly moves: readonly ReplicaMove[];
  /** True when an earlier reassignment has not ended. */
  readonly isMoving: boolean;
}

type AlterationPart = 'configs' | 'partitions' | 'replicas';

export interface AlterationReport extends Report {
  readonly item: Alteration;
  /** The parts that are confirmed to be in the requested state, including those that needed no change. */
  readonly doneParts: readonly AlterationPart[];
}

/**
 * A broker silently accepts the reset of a misspelled config. External clusters may have configs that ottla does not
 * know.
 */
async function checkConfigNames({ client }: Site, topic: string, names: readonly string[]): Promise<void> {
  const strange = names.filter((name) => !TOPIC_TABLE.has(name));
  if (strange.length === 0) return;
  const [described] = await describeConfigs(client, [{ type: ConfigResourceType.TOPIC, name: topic }]);
  const unknown = strange.find((name) => !described?.entries.some((entry) => entry.name === name));
  if (unknown !== undefined)
    throw new PlanError('INVALID_CONFIG', 'unknown-config', `a topic has no config ${nameText(unknown)}`);
}

function partitionCountOf({ name, partitions, isInternal }: TopicFacts, change: TopicChange): number {
  const count = change.partitions ?? partitions.length + (change.addedPartitions ?? 0);
  if (count < partitions.length) {
    const problem = `topic ${name} has ${partitions.length} partitions, and Kafka cannot remove any`;
    throw new PlanError('INVALID_PARTITIONS', 'fewer-partitions', problem);
  }
  if (count > partitions.length && (isInternal === true || INTERNAL_TOPICS.has(name))) {
    const why =
      'Kafka finds the state of each group and transaction by their number, so it would lose that state at its next start';
    throw new KafkaError('INVALID_PARTITIONS', `the internal topic ${name} gets no more partitions. ${why}.`);
  }
  return count;
}

const configsOf = (items: readonly Alteration[]) =>
  new Map(items.flatMap(({ name, ops }) => (ops.length > 0 ? [[name, ops]] : [])));
const countsOf = (items: readonly Alteration[]) =>
  new Map(
    items.flatMap(({ name, oldPartitions, newPartitions }) =>
      newPartitions > oldPartitions ? [[name, newPartitions]] : [],
    ),
  );

function permissionFor(part: AlterationPart, topic: string): string {
  return {
    configs: `AlterConfigs on topic ${topic}`,
    partitions: `Alter on topic ${topic}`,
    replicas: 'Alter on the cluster',
  }[part];
}

/**
 * Has the controller validate each request (validateOnly). Skipped for a single request, which cannot be applied in
 * part.
 */
async function withRefusals(site: Site, items: readonly Alteration[]): Promise<readonly Alteration[]> {
  const [configs, counts, moving] = [configsOf(items), countsOf(items), items.filter(({ moves }) => moves.length > 0)];
  const requestCount = configs.size + counts.size + moving.length;
  if (requestCount < 2) return items;
  const trial = { validateOnly: true };
  const [ofConfigs, ofCounts, allowed] = await Promise.all([
    refusalsOf(site, [...configs.keys()], sendConfigs(site.client, configs, trial)),
    counts.size === 0 ? undefined : refusalsOf(site, [...counts.keys()], sendCounts(site.client, counts, trial)),
    permissionsFor(site, moving.length === 0 ? 0 : requestCount),
  ]);
  const ofMoves = allowed.onCluster('ALTER')
    ? undefined
    : denial('CLUSTER_AUTHORIZATION_FAILED', 'Alter', 'the cluster');
  const refusalOf = (part: AlterationPart, name: string): KafkaError | undefined => {
    const error = (part === 'configs' ? ofConfigs : ofCounts)?.get(name);
    return error && withPermission(error, permissionFor(part, name));
  };
  return items.map((item) => ({
    ...item,
    refusal:
      refusalOf('configs', item.name) ??
      refusalOf('partitions', item.name) ??
      (item.moves.length > 0 ? ofMoves : undefined),
  }));
}

const STEPS: readonly [AlterationPart, (site: Site, items: readonly Alteration[]) => Promise<Map<string, Ending>>][] = [
  ['configs', (site, items) => setConfigs(site, configsOf(items))],
  ['partitions', (site, items) => addPartitions(site, countsOf(items))],
  [
    'replicas',
    (site, items) =>
      moveReplicas(
        site,
        items.flatMap(({ moves }) => moves),
      ),
  ],
];

/** Applies the parts of the change in order. After one fails for a topic, the rest are skipped for that topic. */
async function alter(site: Site, items: readonly Alteration[]): Promise<AlterationReport[]> {
  const states = items.map((item) => ({ item, doneParts: [] as AlterationPart[], endings: [] as Ending[] }));
  for (const [part, step] of STEPS) {
    const due = states.filter(({ endings }) => endings.every(({ outcome }) => outcome === 'done'));
    const endings = await step(
      site,
      due.map(({ item }) => item),
    );
    for (const state of due) {
      const ending = endings.get(state.item.name);
      if (ending !== undefined) state.endings.push(endingWithPermission(ending, permissionFor(part, state.item.name)));
      if ((ending?.outcome ?? 'done') === 'done') state.doneParts.push(part);
    }
  }
  return states.map(({ item, doneParts, endings }) => {
    const { name } = item;
    const ending = joinEndings(endings);
    if (ending.outcome === 'done' || endings.length === 1)
      return { ...reportOf(site, 'topic', name, 'changed', ending), item, doneParts };
    const what = `topic ${name} ${endings.at(-1)?.outcome === 'refused' ? 'was' : 'may be'} only partly changed`;
    return { name, outcome: ending.outcome, failure: failureOf(site, 'topic', name, what, ending), item, doneParts };
  });
}

/** Plans the same change for several topics. Throws KafkaError when one is missing, or when Kafka can never make the change. */
export async function planAlteration(
  site: Site,
  names: readonly string[],
  change: TopicChange,
): Promise<Plan<Alteration, AlterationReport>> {
  const { configs = new Map<string, string>(), resetConfigs = [], replicationFactor } = change;
  const topics = await existingTopics(site, names);
  const ops = [
    ...Array.from(configs, ([name, value]) => ({ name, value, op: AlterConfigOpType.SET })),
    ...Array.from(new Set(resetConfigs), (name) => ({ name, value: null, op: AlterConfigOpType.DELETE })),
  ];
  const grown = topics.map((topic) => ({ topic, newPartitions: partitionCountOf(topic, change) }));
  const replicas = replicationFactor === undefined ? undefined : await planReplicas(site, grown, replicationFactor);
  const wanted = grown.map(({ topic: { name, partitions }, newPartitions }): Alteration => {
    const { moves = [], isMoving = false } = replicas?.get(name) ?? {};
    return { name, ops, oldPartitions: partitions.length, newPartitions, moves, isMoving };
  });
  await checkConfigNames(site, names[0] ?? '', resetConfigs);
  const items = await withRefusals(site, wanted);
  const apply = async (): Promise<AlterationReport[]> => {
    const refused = refusedByCheck(items);
    if (refused === undefined) return alter(site, items);
    return items.flatMap((item) => {
      const ending = refused.get(item.name);
      return ending === undefined
        ? []
        : { ...reportOf(site, 'topic', item.name, 'changed', ending), item, doneParts: [] };
    });
  };
  return { items, apply };
}
