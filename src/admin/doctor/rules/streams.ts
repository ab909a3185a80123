import { type SubtopologyDescription, topicsReadBy } from '../../../client/admin/groups/streams-groups.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { formatCount, pluralize } from '../../../common/base/text/counts.ts';
import { type CommandPrefix, commandLine, formatList, nameText, subcommandLine } from '../../inspect/format.ts';
import { suggest } from '../../inspect/suggestion.ts';
import { type FindingDraft, type Rule, rule } from '../rule.ts';

/** The hint for a missing internal topic. A manually created one gets the wrong number of partitions. */
export const INTERNAL_TOPIC_HINT =
  'If it is an internal topic of Kafka Streams, do not create it by hand: the application creates it when it starts.';

type PartitionCountOf = (topic: string) => number;

/** An internal topic with the number of partitions that the topology needs; 0 when that is not known. */
interface InternalTopic {
  readonly name: string;
  readonly requiredPartitions: number;
  /** The topics from which that number comes. */
  readonly inputs: readonly string[];
  readonly isChangelog: boolean;
}

/** Follows `configureTopology` as far as a description allows. A description does not show which topics are joined. */
function internalTopics(
  subtopologies: readonly SubtopologyDescription[],
  partitionCountOf: PartitionCountOf,
): InternalTopic[] {
  const maxPartitionCount = (topics: readonly string[]): number =>
    topics.some((topic) => partitionCountOf(topic) === 0)
      ? 0
      : topics.reduce((most, topic) => Math.max(most, partitionCountOf(topic)), 0);
  const upstreamInputs = new Map<string, string[]>();
  for (const subtopology of subtopologies) {
    for (const name of subtopology.repartitionSinkTopics) {
      getOrInsert(upstreamInputs, name, () => []).push(...topicsReadBy(subtopology));
    }
  }
  return subtopologies.flatMap((subtopology) => {
    const ownInputs = topicsReadBy(subtopology);
    const repartitions = subtopology.repartitionSourceTopics.map(({ name, partitions }) => {
      const inputs = upstreamInputs.get(name) ?? [];
      // A repartition topic that is read with other topics may get its number from a join.
      const requiredPartitions = partitions || (ownInputs.length > 1 ? 0 : maxPartitionCount(inputs));
      return { name, requiredPartitions, inputs, isChangelog: false };
    });
    const changelogs = subtopology.stateChangelogTopics.map(({ name, partitions }) => {
      // The broker creates no internal topic while one is wrong, so an input may be missing.
      const counts = ownInputs.map(
        (input) =>
          partitionCountOf(input) || (repartitions.find((topic) => topic.name === input)?.requiredPartitions ?? 0),
      );
      const requiredPartitions = partitions || (counts.includes(0) ? 0 : Math.max(0, ...counts));
      return { name, requiredPartitions, inputs: ownInputs, isChangelog: true };
    });
    return [...repartitions, ...changelogs];
  });
}

function partitionCountText(topic: string, partitionCount: number): string {
  return `${nameText(topic)} ${partitionCount === 0 ? 'does not exist' : `has ${pluralize(partitionCount, 'partition')}`}`;
}

function mismatchFinding(
  groupId: string,
  topic: InternalTopic,
  partitionCountOf: PartitionCountOf,
  prefix: CommandPrefix,
): FindingDraft<never> {
  const { name, requiredPartitions, inputs, isChangelog } = topic;
  const hint = isChangelog
    ? 'The topic holds the state of a store. Stop the application, delete its state directory and reset it; it then reads all its input again.'
    : 'Stop the application and delete the topic; it is created again at the next start. Unread records in it are lost.';
  const reset = ['--reset-offsets', '--group', groupId, '--all-input-topics', '--to-earliest'];
  const resetLine = commandLine(prefix, 'streams-groups', ...reset, '--delete-all-internal-topics', '--execute');
  const existing = inputs.filter((input) => partitionCountOf(input) > 0).slice(0, 5);
  return {
    severity: 'problem',
    about: { topic: name },
    sentence: `Streams group ${nameText(groupId)} cannot run: its internal topic ${partitionCountText(name, partitionCountOf(name))} and needs ${formatCount(requiredPartitions)}. ${hint}`,
    evidence: ['state NotReady', ...existing.map((input) => partitionCountText(input, partitionCountOf(input)))],
    ...(isChangelog
      ? suggest('To reset the application and delete its internal topics with their records', resetLine)
      : suggest('To delete the topic with its records', subcommandLine(prefix, 'topic', 'delete', name))),
  };
}

export const STREAMS_RULES: readonly Rule[] = [
  // Streams groups that get no tasks. The rule `topic-missing` reports missing source topics.
  rule({
    names: ['streams-topic-mismatch', 'streams-not-ready'],
    needs: ['groups'],
    checkName: 'streams groups are ready',
    *findInGroup(group, context) {
      const { groupId, state, subtopologies = [] } = group;
      if (state !== 'NotReady') return;
      const partitionCountOf = (topic: string): number => context.cluster.topics.get(topic)?.partitions.length ?? 0;
      const sources = subtopologies.flatMap(({ sourceTopics }) => sourceTopics);
      if (sources.some((topic) => partitionCountOf(topic) === 0)) return;
      const internal = internalTopics(subtopologies, partitionCountOf);
      const mismatched = internal.filter(
        ({ name, requiredPartitions }) =>
          requiredPartitions > 0 && ![0, requiredPartitions].includes(partitionCountOf(name)),
      );
      const mismatchedNames = new Set(mismatched.map(({ name }) => name));
      // A wrong topic makes the topics after it look wrong, too.
      const causes = mismatched.filter(({ inputs }) => !inputs.some((input) => mismatchedNames.has(input)));
      for (const topic of causes) yield mismatchFinding(groupId, topic, partitionCountOf, context.prefix);
      if (causes.length > 0) return;
      // On a first start, the group is NotReady from the creation of its internal topics until the next heartbeat, 5
      // seconds later. `standing` means stalled.
      const isStalled = context.statuses.get(groupId)?.kind === 'standing';
      const reason = isStalled
        ? "An internal topic cannot be created or does not fit, or joined topics have different numbers of partitions. The application's log names the topic."
        : 'That is normal for some seconds at the first start, while the broker creates its internal topics.';
      const topics = [...new Set([...sources, ...internal.map(({ name }) => name)])];
      yield {
        rule: 'streams-not-ready',
        severity: isStalled ? 'warning' : 'note',
        sentence: `Streams group ${nameText(groupId)} is not ready and runs no tasks. ${reason}`,
        evidence: [formatList(topics, (topic) => partitionCountText(topic, partitionCountOf(topic)))],
      };
    },
  }),
];
