/** Deletes topics. */

import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { deleteTopics } from '../../client/admin/topics/topic-changes.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../common/base/uuid.ts';
import {
  authorizationError,
  fetchTopics,
  fetchTopicsByMajority,
  permissionsFor,
  requireTopics,
} from './cluster-checks.ts';
import {
  type AdminContext,
  type ChangePlan,
  type ItemReport,
  type PlanItem,
  rejectAllIfInvalid,
  resourceReport,
  resultWithPermissionHint,
} from './outcome.ts';
import { type ChangeStep, executeStep, propagationCheck } from './step.ts';

export interface TopicDeletion extends PlanItem {
  /** Undefined for a topic that is missing, or that ACLs hide. */
  readonly id: string | undefined;
}

export interface DeletionReport extends ItemReport {
  /** True when the item is done because it did not exist. */
  readonly wasMissing: boolean;
}

const UNKNOWN_TOPIC_ERRORS: ReadonlySet<string> = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID']);

/** Deletes by id, because a connected client may auto-create a topic of the same name before a request is retried. */
function deletionStep({ client }: AdminContext, topics: readonly TopicDeletion[]): ChangeStep {
  const ids = new Map(topics.map(({ name, id }) => [name, id]));
  // Brokers before Kafka 2.8 have no ids.
  const topicIds = new Map(topics.flatMap(({ name, id = ZERO_UUID }) => (id === ZERO_UUID ? [] : [[name, id]])));
  const findApplied: ChangeStep['findApplied'] = async (names, requestOptions) => {
    const present = await fetchTopics(client, names, requestOptions);
    return names.filter(
      (name) => !present.has(name) || (topicIds.has(name) && present.get(name)?.id !== ids.get(name)),
    );
  };
  return {
    keys: [...ids.keys()],
    send: (options) => deleteTopics(client, [...ids.keys()], { ...options, topicIds }),
    // The absence of a topic that was not visible before does not prove its deletion.
    findApplied: async (names, requestOptions) =>
      (await findApplied(names, requestOptions)).filter((name) => ids.get(name) !== undefined),
    checkPropagation: propagationCheck(findApplied),
  };
}

/** Plans the deletion of exactly these topics. */
export function planCheckedTopicDeletion(
  context: AdminContext,
  items: readonly TopicDeletion[],
  ifExists: boolean,
): ChangePlan<TopicDeletion, DeletionReport> {
  const apply = async (): Promise<DeletionReport[]> => {
    const rejected = rejectAllIfInvalid(items);
    const results = rejected ?? (await executeStep(context, deletionStep(context, items)));
    return Array.from(results, ([name, rawResult]) => {
      const result = rejected ? rawResult : resultWithPermissionHint(rawResult, `Delete on topic ${name}`);
      const wasMissing = ifExists && result.outcome !== 'done' && UNKNOWN_TOPIC_ERRORS.has(result.cause.errorName);
      return {
        ...resourceReport(context, 'topic', name, 'deleted', wasMissing ? { outcome: 'done' } : result),
        wasMissing,
      };
    });
  };
  return { items, apply };
}

/**
 * Plans the deletion of topics. Throws KafkaError when one is missing.
 * @param ifExists true when a missing topic counts as done. The broker then decides, because a topic that ACLs hide is not a missing one.
 */
export async function planTopicDeletion(
  context: AdminContext,
  names: readonly string[],
  ifExists = false,
): Promise<ChangePlan<TopicDeletion, DeletionReport>> {
  const topics = ifExists
    ? await fetchTopicsByMajority(context, names)
    : new Map((await requireTopics(context, names)).map((topic) => [topic.name, topic]));
  const permissions = await permissionsFor(context, names.length);
  const unlisted = permissions.isLimited ? names.filter((name) => !topics.has(name)) : [];
  const described = await describeTopics(context.client, unlisted);
  const isHidden = (result: unknown): boolean =>
    result instanceof KafkaError && result.errorName === 'TOPIC_AUTHORIZATION_FAILED';
  const items = names.map((name) => {
    const id = topics.get(name)?.id;
    const isDenied = id === undefined ? isHidden(described.get(name)) : !permissions.onTopic('DELETE', name);
    return {
      name,
      id,
      validationError: isDenied
        ? authorizationError('TOPIC_AUTHORIZATION_FAILED', 'Delete', `topic ${name}`)
        : undefined,
    };
  });
  return planCheckedTopicDeletion(context, items, ifExists);
}
