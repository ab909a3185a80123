/** Deletes all records of topics. Offsets are not reset, so groups and connected consumers are not disturbed. */
import { INTERNAL_TOPICS } from '../base/internal-topics.ts';
import { KafkaError } from '../base/kafka-error.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { deleteRecords, listOffsetsAt, OffsetSpec } from '../client/admin/topics/offsets.ts';
import { allSucceeded, succeeded } from '../client/results.ts';
import { nameOfPartition, type TopicPartition } from '../client/types.ts';
import { type LogOffsets, readLogOffsets } from '../inspect/topics.ts';
import { listed } from '../inspect/words.ts';
import { denial, existingTopics, permissionsFor, requireLeaders, withAnsweringReplicas } from './facts.ts';
import {
  type Ending,
  endingWithPermission,
  failureOf,
  type Plan,
  type PlanItem,
  type Report,
  refusedByCheck,
  reportOf,
  type Site,
} from './outcome.ts';
import { carryOut, joinEndings } from './step.ts';

export interface Emptying extends PlanItem {
  /** The partitions that have records. Records that arrive after the plan stay. */
  readonly logs: readonly (TopicPartition & LogOffsets & { readonly topicId: string })[];
}

export interface EmptyingReport extends Report {
  /** The partitions of the plan that are known to be emptied. */
  readonly logs: Emptying['logs'];
}

/** Deletes the records before `endOffset`. The results are keyed by `topic-partition`. */
export function emptyLogs(
  site: Site,
  logs: readonly (TopicPartition & Pick<LogOffsets, 'endOffset'>)[],
): Promise<Map<string, Ending>> {
  const { client } = site;
  const deletions = logs.map(({ topic, partition, endOffset }) => ({ topic, partition, beforeOffset: endOffset }));
  return carryOut(site, {
    keys: logs.map(nameOfPartition),
    send: (options) => deleteRecords(client, deletions, options),
    async findChanged(names, question) {
      const open = new Set(names);
      const asked = logs.filter((log) => open.has(nameOfPartition(log)));
      const starts = succeeded(await listOffsetsAt(client, asked, OffsetSpec.EARLIEST, question));
      const emptied = asked.filter((log) => (starts.get(nameOfPartition(log))?.offset ?? -1) >= log.endOffset);
      return (await withAnsweringReplicas(client, emptied, question)).map(nameOfPartition);
    },
  });
}

function compactedError(): KafkaError {
  const advice = 'Delete the topic and create it again, or write a record without a value for each key';
  return new KafkaError('POLICY_VIOLATION', `it is compacted, and so keeps the newest record of each key. ${advice}`);
}

/**
 * Those of the topics that are compact-only. A topic whose configs the user may not describe is left to the broker to
 * check.
 */
async function compactedAmong({ client }: Site, names: readonly string[]): Promise<Set<string>> {
  const resources = names.map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described = await describeConfigs(client, resources, { names: ['cleanup.policy'] });
  const isCompacted = (policy: string): boolean => policy.includes('compact') && !policy.includes('delete');
  return new Set(
    described.flatMap(({ resource, entries }) => (isCompacted(entries[0]?.value ?? '') ? resource.name : [])),
  );
}

function emptyingReport(site: Site, { name, logs }: Emptying, endings: ReadonlyMap<string, Ending>): EmptyingReport {
  const own = logs.flatMap((log) => endings.get(nameOfPartition(log)) ?? []);
  const emptied = logs.filter((log) => endings.get(nameOfPartition(log))?.outcome === 'done');
  const ending = endingWithPermission(joinEndings(own), `Delete on topic ${name}`);
  if (ending.outcome === 'done' || emptied.length === 0)
    return { ...reportOf(site, 'topic', name, 'emptied', ending), logs: emptied };
  const what = `topic ${name} was emptied in ${listed(emptied, nameOfPartition)}, and may still have records in its other partitions`;
  return { name, outcome: ending.outcome, failure: failureOf(site, 'topic', name, what, ending), logs: emptied };
}

/** Plans to empty topics. Throws KafkaError when one is missing, or lacks a leader. */
export async function planEmptying(site: Site, names: readonly string[]): Promise<Plan<Emptying, EmptyingReport>> {
  const topics = await existingTopics(site, names);
  await requireLeaders(site, topics, 'deleted');
  const placesOf = ({ name: topic, id: topicId, partitions }: (typeof topics)[number]) =>
    partitions.map((_, partition) => ({ topic, partition, topicId }));
  const [offsets, compacted, allowed] = await Promise.all([
    readLogOffsets(site.client, topics.flatMap(placesOf)).then(allSucceeded),
    compactedAmong(site, names),
    permissionsFor(site, names.length),
  ]);
  const refusalOf = (name: string): KafkaError | undefined => {
    if (INTERNAL_TOPICS.has(name)) return new KafkaError('INVALID_TOPIC_EXCEPTION', 'Kafka keeps its own state in it');
    if (compacted.has(name)) return compactedError();
    return allowed.onTopic('DELETE', name)
      ? undefined
      : denial('TOPIC_AUTHORIZATION_FAILED', 'Delete', `topic ${name}`);
  };
  const items = topics.map((topic): Emptying => {
    const logs = placesOf(topic).flatMap((place) => {
      const log = offsets.get(nameOfPartition(place));
      return log !== undefined && log.endOffset > log.startOffset ? { ...place, ...log } : [];
    });
    return { name: topic.name, logs, refusal: logs.length === 0 ? undefined : refusalOf(topic.name) };
  });
  const apply = async (): Promise<EmptyingReport[]> => {
    const refused = refusedByCheck(items);
    if (refused !== undefined)
      return Array.from(refused, ([name, ending]) => ({
        ...reportOf(site, 'topic', name, 'emptied', ending),
        logs: [],
      }));
    const endings = await emptyLogs(
      site,
      items.flatMap(({ logs }) => logs),
    );
    return items.map((item) => emptyingReport(site, item, endings));
  };
  return { items, apply };
}
