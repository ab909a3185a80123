/** Deletes topics. */
import { KafkaError } from '../base/kafka-error.ts';
import { ZERO_UUID } from '../base/uuid.ts';
import { describeTopics } from '../client/admin/topics/describe-topics.ts';
import { deleteTopics } from '../client/admin/topics/topic-changes.ts';
import { denial, existingTopics, permissionsFor, topicsAt, topicsBefore } from './facts.ts';
import {
  endingWithPermission,
  type Plan,
  type PlanItem,
  type Report,
  refusedByCheck,
  reportOf,
  type Site,
} from './outcome.ts';
import { carryOut, type Step, unlessShown } from './step.ts';

export interface TopicDeletion extends PlanItem {
  /** Undefined for a topic that is missing, or that ACLs hide. */
  readonly id: string | undefined;
}

export interface DeletionReport extends Report {
  /** True when the item is done because it did not exist. */
  readonly wasMissing: boolean;
}

const MISSING: ReadonlySet<string> = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID']);

/** Deletes by id, because a connected client may auto-create a topic of the same name before a request is retried. */
function deletion({ client }: Site, topics: readonly TopicDeletion[]): Step {
  const ids = new Map(topics.map(({ name, id }) => [name, id]));
  // Brokers before Kafka 2.8 have no ids.
  const topicIds = new Map(topics.flatMap(({ name, id = ZERO_UUID }) => (id === ZERO_UUID ? [] : [[name, id]])));
  const findChanged: Step['findChanged'] = async (names, question) => {
    const present = await topicsAt(client, names, question);
    return names.filter(
      (name) => !present.has(name) || (topicIds.has(name) && present.get(name)?.id !== ids.get(name)),
    );
  };
  return {
    keys: [...ids.keys()],
    send: (options) => deleteTopics(client, [...ids.keys()], { ...options, topicIds }),
    // The absence of a topic that was not visible before does not prove its deletion.
    findChanged: async (names, question) =>
      (await findChanged(names, question)).filter((name) => ids.get(name) !== undefined),
    findDelay: unlessShown(findChanged),
  };
}

/** Plans the deletion of exactly these topics. */
export function planDeletionOf(
  site: Site,
  items: readonly TopicDeletion[],
  ifExists: boolean,
): Plan<TopicDeletion, DeletionReport> {
  const apply = async (): Promise<DeletionReport[]> => {
    const refused = refusedByCheck(items);
    const endings = refused ?? (await carryOut(site, deletion(site, items)));
    return Array.from(endings, ([name, found]) => {
      const ending = refused ? found : endingWithPermission(found, `Delete on topic ${name}`);
      const wasMissing = ifExists && ending.outcome !== 'done' && MISSING.has(ending.cause.errorName);
      return { ...reportOf(site, 'topic', name, 'deleted', wasMissing ? { outcome: 'done' } : ending), wasMissing };
    });
  };
  return { items, apply };
}

/**
 * Plans the deletion of topics. Throws KafkaError when one is missing.
 * @param ifExists true when a missing topic counts as done. The broker then decides, because a topic that ACLs hide is not a missing one.
 */
export async function planTopicDeletion(
  site: Site,
  names: readonly string[],
  ifExists = false,
): Promise<Plan<TopicDeletion, DeletionReport>> {
  const topics = ifExists
    ? await topicsBefore(site, names)
    : new Map((await existingTopics(site, names)).map((topic) => [topic.name, topic]));
  const allowed = await permissionsFor(site, names.length);
  const unseen = allowed.isLimited ? names.filter((name) => !topics.has(name)) : [];
  const described = await describeTopics(site.client, unseen);
  const isHidden = (result: unknown): boolean =>
    result instanceof KafkaError && result.errorName === 'TOPIC_AUTHORIZATION_FAILED';
  const items = names.map((name) => {
    const id = topics.get(name)?.id;
    const isDenied = id === undefined ? isHidden(described.get(name)) : !allowed.onTopic('DELETE', name);
    return {
      name,
      id,
      refusal: isDenied ? denial('TOPIC_AUTHORIZATION_FAILED', 'Delete', `topic ${name}`) : undefined,
    };
  });
  return planDeletionOf(site, items, ifExists);
}
