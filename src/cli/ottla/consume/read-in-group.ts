import { listConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { CLOSE_TIMEOUT_MS } from '../../framework/graceful-shutdown.ts';
import { rebalanceWarning } from '../../records/record-output.ts';
import { assignmentText } from './banner.ts';
import { followGroup, GroupRangeSource } from './group/group-source.ts';
import { createAssignmentNotifier, withGroupDefaults } from './group/group-wait.ts';
import { wrongGroupTypeError } from './group/wrong-type.ts';
import { topicChangeText } from './partitions/messages.ts';
import type { ConsumeSession } from './session.ts';

async function warnOfCommittedOffsets(group: string, { fetcher, watcher, warn }: ConsumeSession): Promise<void> {
  const offsets = (await listConsumerGroupOffsets(fetcher.client, new Map([[group, watcher.partitions]]))).get(group);
  if (offsets instanceof Map && [...offsets.values()].some(({ committed }) => committed !== null))
    warn(`group ${safeLine(group)} resumes at its committed offsets; --offset applies only to partitions without one`);
}

/** Prints the records that a group assigns to this member, and commits those that were written. */
export async function readInGroup(session: ConsumeSession): Promise<void> {
  const { options, fetcher, watcher, loop, io } = session;
  const { group = '' } = options;
  if (options.offset !== undefined) await loop.unlessStopped(warnOfCommittedOffsets(group, session));
  const setWaiting = createAssignmentNotifier(group, fetcher.client, io);
  try {
    await withGroupDefaults(session.properties, (properties) => readAsMember(session, properties, setWaiting));
  } catch (error) {
    const [topic = ''] = watcher.initialTopics.keys();
    throw (await wrongGroupTypeError(fetcher.client, error, { group, topic }, io)) ?? error;
  } finally {
    setWaiting(false);
  }
}

async function readAsMember(
  session: ConsumeSession,
  properties: ReadonlyMap<string, string>,
  setWaiting: (isWaiting: boolean) => void,
): Promise<void> {
  const { options, loop, decoder, lookup, io, warn } = session;
  let printedAssignment = '';
  const partitionsAssigned = (): void => {
    // With an incremental protocol, the assignment stays empty until another member has released partitions.
    setWaiting(consumer.owned.length === 0);
    const text = assignmentText(consumer.groupId, consumer.owned);
    if (io.terminal.stderr && text !== printedAssignment) io.stderr.write(text);
    printedAssignment = text;
  };
  const consumer = await GroupConsumer.create(properties, session.topicSelection.subscription, {
    ...session.fetcherOptions,
    needsConfirmation: true,
    // Records may reach a partition that was unavailable before its end is looked up.
    startTimeOf: (name) =>
      options.offset?.kind === 'end' && lookup.latePartitions.has(name) ? lookup.startMs : undefined,
    onUncommitted: (recordCount) => warn(rebalanceWarning(recordCount)),
    onTopicRecreated: ({ topic, partition }) =>
      warn(
        `${topicChangeText({ kind: 'replaced', topic })}; reading starts at the beginning of partition ${partition}`,
      ),
    listener: { partitionsAssigned, partitionsRevoked: () => setWaiting(true) },
  });
  setWaiting(true);
  loop.consumer = consumer;
  loop.abortCommit = () => void consumer.close(0);
  const ranges = options.exit === true ? new GroupRangeSource(consumer, lookup, session.watcher) : undefined;
  loop.trackUnfinished(() => ranges?.unfinished ?? []);
  session.assignment = () => (consumer.isAssigned ? consumer.owned : undefined);
  session.otherClients.push(consumer.client);
  let isCleanEnd = false;
  try {
    await loop.printAll(session.wrapSource(ranges ?? followGroup(consumer)), () =>
      consumer.confirm(decoder?.pendingRecord),
    );
    isCleanEnd = !loop.isStopped;
  } finally {
    // After a clean end, the last commit may wait for a new coordinator.
    await consumer.close(isCleanEnd ? undefined : CLOSE_TIMEOUT_MS);
    const warning = loop.output.redeliveryWarningAtExit(consumer.uncommittedCount);
    if (warning !== undefined) warn(warning);
  }
}
