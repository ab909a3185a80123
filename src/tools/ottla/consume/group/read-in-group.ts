import { safeLine } from '../../../../base/text/escape.ts';
import { listConsumerGroupOffsets } from '../../../../client/admin/groups/group-offsets.ts';
import { GroupConsumer } from '../../../../client/consumer/group/group-consumer.ts';
import { CLOSE_MS } from '../../../framework/end-request.ts';
import { rebalanceWarning } from '../../../records/record-output.ts';
import { assignmentText } from '../introduction.ts';
import { changeText } from '../partitions/messages.ts';
import type { ConsumeSession } from '../session.ts';
import { followGroup, GroupRangeSource } from './group-source.ts';
import { assignmentWatch, withGroupDefaults } from './group-wait.ts';
import { wrongGroupTypeError } from './wrong-type.ts';

async function warnOfCommittedOffsets(group: string, { fetcher, watch, warn }: ConsumeSession): Promise<void> {
  const offsets = (await listConsumerGroupOffsets(fetcher.client, new Map([[group, watch.partitions]]))).get(group);
  if (offsets instanceof Map && [...offsets.values()].some(({ committed }) => committed !== null))
    warn(`group ${safeLine(group)} resumes at its committed offsets; --offset applies only to partitions without one`);
}

/** Prints the records that a group assigns to this member, and commits those that were written. */
export async function readInGroup(session: ConsumeSession): Promise<void> {
  const { options, fetcher, watch, reading, io } = session;
  const { group = '' } = options;
  if (options.offset !== undefined) await reading.unlessStopped(warnOfCommittedOffsets(group, session));
  const setWaiting = assignmentWatch(group, fetcher.client, io);
  try {
    await withGroupDefaults(session.properties, (chosen) => readAsMember(session, chosen, setWaiting));
  } catch (error) {
    const [topic = ''] = watch.first.keys();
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
  const { options, reading, decoding, lookup, io, warn } = session;
  const partitionsAssigned = (): void => {
    setWaiting(false);
    if (io.terminal.stderr) io.stderr.write(assignmentText(consumer.groupId, consumer.owned));
  };
  const consumer = await GroupConsumer.create(properties, session.choice.subscription, {
    ...session.fetching,
    needsConfirmation: true,
    // Records may reach a partition that was unavailable before its end is looked up.
    startTimeOf: (name) => (options.offset?.kind === 'end' && lookup.late.has(name) ? lookup.startMs : undefined),
    onUncommitted: (recordCount) => warn(rebalanceWarning(recordCount)),
    onNewTopic: ({ topic, partition }) =>
      warn(`${changeText({ kind: 'replaced', topic })}; reading starts at the beginning of partition ${partition}`),
    listener: { partitionsAssigned, partitionsRevoked: () => setWaiting(true) },
  });
  setWaiting(true);
  reading.consumer = consumer;
  reading.abandon = () => void consumer.close(0);
  const ranges = options.exit === true ? new GroupRangeSource(consumer, lookup, session.watch) : undefined;
  reading.track(() => ranges?.unfinished ?? []);
  session.otherClients.push(consumer.client);
  let isCleanEnd = false;
  try {
    await reading.printAll(session.decoded(ranges ?? followGroup(consumer)), () => consumer.confirm(decoding?.waiting));
    isCleanEnd = !reading.isStopped;
  } finally {
    // After a clean end, the last commit may wait for a new coordinator.
    await consumer.close(isCleanEnd ? undefined : CLOSE_MS);
    const warning = reading.output.warningAtEnd(consumer.uncommittedCount);
    if (warning !== undefined) warn(warning);
  }
}
