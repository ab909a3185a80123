/** Changes the configs, the partitions and the replicas of topics. */

import {
  type AlterConfigOp,
  AlterConfigOpType,
  ConfigResourceType,
  describeConfigs,
} from '../../client/admin/configs.ts';
import { INTERNAL_TOPICS } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { TOPIC_TABLE } from '../../common/configs/topic-configs.ts';
import { nameText } from '../inspect/format.ts';
import type { TopicInfo } from '../inspect/topics.ts';
import {
  addPartitions,
  type ReplicaReassignment,
  reassignReplicas,
  sendAlterConfigs,
  sendCreatePartitions,
  setConfigs,
} from './alter-steps.ts';
import { authorizationError, permissionsFor, requireTopics } from './cluster-checks.ts';
import {
  type AdminContext,
  type ChangePlan,
  changeFailure,
  type ItemReport,
  type ItemResult,
  PlanError,
  type PlanItem,
  rejectAllIfInvalid,
  resourceReport,
  resultWithPermissionHint,
  withPermissionHint,
} from './outcome.ts';
import { planReassignments } from './replicas.ts';
import { mergeResults, validationErrorsOf } from './step.ts';

/** The change that each of the topics gets. */
export interface TopicAlterationSpec {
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
  readonly moves: readonly ReplicaReassignment[];
  /** True when an earlier reassignment has not ended. */
  readonly isReassigning: boolean;
}

type AlterationPart = 'configs' | 'partitions' | 'replicas';

export interface AlterationReport extends ItemReport {
  readonly item: Alteration;
  /** The parts that are confirmed to be in the requested state, including those that needed no change. */
  readonly doneParts: readonly AlterationPart[];
}

/**
 * A broker silently accepts the reset of a misspelled config. External clusters may have configs that ottla does not
 * know.
 */
async function checkConfigNames({ client }: AdminContext, topic: string, names: readonly string[]): Promise<void> {
  const unrecognized = names.filter((name) => !TOPIC_TABLE.has(name));
  if (unrecognized.length === 0) return;
  const [described] = await describeConfigs(client, [{ type: ConfigResourceType.TOPIC, name: topic }]);
  const unknown = unrecognized.find((name) => !described?.entries.some((entry) => entry.name === name));
  if (unknown !== undefined)
    throw new PlanError('INVALID_CONFIG', 'unknown-config', `a topic has no config ${nameText(unknown)}`);
}

function partitionCountOf({ name, partitions, isInternal }: TopicInfo, change: TopicAlterationSpec): number {
  const count = change.partitions ?? partitions.length + (change.addedPartitions ?? 0);
  if (count < partitions.length) {
    const problem = `topic ${name} has ${partitions.length} partitions, and Kafka cannot remove any`;
    throw new PlanError('INVALID_PARTITIONS', 'fewer-partitions', problem);
  }
  if (count > partitions.length && (isInternal === true || INTERNAL_TOPICS.has(name))) {
    const reason =
      'Kafka finds the state of each group and transaction by their number, so it would lose that state at its next start';
    throw new KafkaError('INVALID_PARTITIONS', `the internal topic ${name} gets no more partitions. ${reason}.`);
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
async function validateAlterations(
  context: AdminContext,
  items: readonly Alteration[],
): Promise<readonly Alteration[]> {
  const [configs, counts, moving] = [configsOf(items), countsOf(items), items.filter(({ moves }) => moves.length > 0)];
  const requestCount = configs.size + counts.size + moving.length;
  if (requestCount < 2) return items;
  const dryRun = { validateOnly: true };
  const [configErrors, partitionErrors, permissions] = await Promise.all([
    validationErrorsOf(context, [...configs.keys()], sendAlterConfigs(context.client, configs, dryRun)),
    counts.size === 0
      ? undefined
      : validationErrorsOf(context, [...counts.keys()], sendCreatePartitions(context.client, counts, dryRun)),
    permissionsFor(context, moving.length === 0 ? 0 : requestCount),
  ]);
  const reassignmentError = permissions.onCluster('ALTER')
    ? undefined
    : authorizationError('CLUSTER_AUTHORIZATION_FAILED', 'Alter', 'the cluster');
  const errorFor = (part: AlterationPart, name: string): KafkaError | undefined => {
    const error = (part === 'configs' ? configErrors : partitionErrors)?.get(name);
    return error && withPermissionHint(error, permissionFor(part, name));
  };
  return items.map((item) => ({
    ...item,
    validationError:
      errorFor('configs', item.name) ??
      errorFor('partitions', item.name) ??
      (item.moves.length > 0 ? reassignmentError : undefined),
  }));
}

const STEPS: readonly [
  AlterationPart,
  (context: AdminContext, items: readonly Alteration[]) => Promise<Map<string, ItemResult>>,
][] = [
  ['configs', (context, items) => setConfigs(context, configsOf(items))],
  ['partitions', (context, items) => addPartitions(context, countsOf(items))],
  [
    'replicas',
    (context, items) =>
      reassignReplicas(
        context,
        items.flatMap(({ moves }) => moves),
      ),
  ],
];

/** Applies the parts of the change in order. After one fails for a topic, the rest are skipped for that topic. */
async function alter(context: AdminContext, items: readonly Alteration[]): Promise<AlterationReport[]> {
  const states = items.map((item) => ({ item, doneParts: [] as AlterationPart[], results: [] as ItemResult[] }));
  for (const [part, step] of STEPS) {
    const remaining = states.filter(({ results }) => results.every(({ outcome }) => outcome === 'done'));
    const results = await step(
      context,
      remaining.map(({ item }) => item),
    );
    for (const state of remaining) {
      const result = results.get(state.item.name);
      if (result !== undefined)
        state.results.push(resultWithPermissionHint(result, permissionFor(part, state.item.name)));
      if ((result?.outcome ?? 'done') === 'done') state.doneParts.push(part);
    }
  }
  return states.map(({ item, doneParts, results }) => {
    const { name } = item;
    const result = mergeResults(results);
    if (result.outcome === 'done' || results.length === 1)
      return { ...resourceReport(context, 'topic', name, 'changed', result), item, doneParts };
    const summary = `topic ${name} ${results.at(-1)?.outcome === 'refused' ? 'was' : 'may be'} only partly changed`;
    return {
      name,
      outcome: result.outcome,
      failure: changeFailure(context, 'topic', name, summary, result),
      item,
      doneParts,
    };
  });
}

/** Plans the same change for several topics. Throws KafkaError when one is missing, or when Kafka can never make the change. */
export async function planAlteration(
  context: AdminContext,
  names: readonly string[],
  change: TopicAlterationSpec,
): Promise<ChangePlan<Alteration, AlterationReport>> {
  const { configs = new Map<string, string>(), resetConfigs = [], replicationFactor } = change;
  const topics = await requireTopics(context, names);
  const ops = [
    ...Array.from(configs, ([name, value]) => ({ name, value, op: AlterConfigOpType.SET })),
    ...Array.from(new Set(resetConfigs), (name) => ({ name, value: null, op: AlterConfigOpType.DELETE })),
  ];
  const resized = topics.map((topic) => ({ topic, newPartitions: partitionCountOf(topic, change) }));
  const replicas =
    replicationFactor === undefined ? undefined : await planReassignments(context, resized, replicationFactor);
  const alterations = resized.map(({ topic: { name, partitions }, newPartitions }): Alteration => {
    const { moves = [], isReassigning = false } = replicas?.get(name) ?? {};
    return { name, ops, oldPartitions: partitions.length, newPartitions, moves, isReassigning };
  });
  await checkConfigNames(context, names[0] ?? '', resetConfigs);
  const items = await validateAlterations(context, alterations);
  const apply = async (): Promise<AlterationReport[]> => {
    const rejected = rejectAllIfInvalid(items);
    if (rejected === undefined) return alter(context, items);
    return items.flatMap((item) => {
      const result = rejected.get(item.name);
      return result === undefined
        ? []
        : { ...resourceReport(context, 'topic', item.name, 'changed', result), item, doneParts: [] };
    });
  };
  return { items, apply };
}
