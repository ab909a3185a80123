import { describeConsumerGroups } from '../../../../client/admin/groups/describe-groups.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { withClientDefaults } from '../../../../client/timeout-defaults.ts';
import type { Timer } from '../../../../common/base/clock.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import type { CommandContext } from '../../../framework/context.ts';

/** A healthy rebalance can take two of Kafka's default heartbeat intervals, or of its initial rebalance delays: 3 s each. */
const NOTICE_DELAY_MS = 7000;

/** The session timeout is shorter than that of Kafka's consumers, because a person often restarts this command. */
const SESSION_TIMEOUT_MS = 10_000;

/** Short intervals: members notice changes in the group and its topics sooner, and fewer records are read again when the broker fails. */
const INTERVALS = [
  ['heartbeat.interval.ms', '1000'],
  ['auto.commit.interval.ms', '1000'],
  ['metadata.max.age.ms', '2000'],
] as const;

/**
 * Runs `read` with short intervals and a short session timeout, unless `settings` overrides them or the brokers reject
 * the timeout.
 */
export async function withGroupDefaults(
  settings: ReadonlyMap<string, string>,
  read: (settings: ReadonlyMap<string, string>) => Promise<void>,
): Promise<void> {
  try {
    await read(withClientDefaults([...INTERVALS, ['session.timeout.ms', `${SESSION_TIMEOUT_MS}`]], settings));
  } catch (error) {
    const isRejected = error instanceof KafkaError && error.errorName === 'INVALID_SESSION_TIMEOUT';
    if (!isRejected || settings.has('session.timeout.ms')) throw error;
    await read(withClientDefaults(INTERVALS, settings));
  }
}

/**
 * Explains on a terminal why a consumer has no partitions: other members have not rejoined and may be dead. Returns a
 * setter for whether the consumer is waiting for an assignment.
 */
export function createAssignmentNotifier(
  group: string,
  client: KafkaClient,
  io: CommandContext,
): (isWaiting: boolean) => void {
  let timer: Timer | undefined;
  const explain = async (): Promise<void> => {
    const fired = timer;
    // Print nothing if the request fails. A lost broker is reported elsewhere.
    const description = (await describeConsumerGroups(client, [group]).catch(() => undefined))?.get(group);
    if (timer !== fired || description === undefined || description instanceof Error) return;
    if (description.members.length < 2 || description.state === 'Stable') return;
    io.stderr.write(
      `${safeLine(group)}: waiting for another member to answer; if it is gone, its place is usually free within ` +
        `${SESSION_TIMEOUT_MS / 1000} s (45 s after other Kafka clients)\n`,
    );
  };
  return (isWaiting) => {
    timer?.cancel();
    timer =
      isWaiting && io.terminal.stderr ? io.clock.schedule(NOTICE_DELAY_MS, () => void explain(), true) : undefined;
  };
}
