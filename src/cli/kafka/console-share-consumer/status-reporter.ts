import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { listShareGroupOffsets } from '../../../client/admin/groups/share-groups.ts';
import type { AcknowledgeCommitResult } from '../../../client/consumer/share/share-consumer.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Timer } from '../../../common/base/clock.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { fetchLogRanges } from '../../records/offset-ranges.ts';
import { openTransactionsText } from '../../records/open-transactions.ts';
import type { OutputBuffer } from '../../records/output-buffer.ts';
import { partitionsText } from '../../records/partitions.ts';
import { siblingTool } from '../../targeting/sibling-tools.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { RecordOrigin } from '../formatters/formatter.ts';

/** After this long without records, the reason is printed. */
const IDLE_TIMEOUT_MS = 1500;

/**
 * Reports a share consumer's assignment, redeliveries and idle reasons on stderr. Without a terminal, only failed
 * acknowledgements.
 */
export class ShareStatusReporter {
  readonly #client: KafkaClient;
  readonly #group: string;
  readonly #topic: string;
  readonly #io: CommandContext;
  readonly #printed = new Set<string>();
  #partitions: readonly TopicPartition[] = [];
  #assignmentText = '';
  #recordCount = 0;
  #lastOrigin: RecordOrigin | undefined;
  #lastOffset = -1;
  #timer: Timer | undefined;
  #isEnded = false;

  /** @param client the consumer's client; closing it cancels the lookups */
  constructor(client: KafkaClient, group: string, topic: string, io: CommandContext) {
    // The consumer's own connections are blocked by long-polling fetches.
    this.#client = client.auxiliary;
    this.#group = group;
    this.#topic = topic;
    this.#io = io;
  }

  onAssigned(partitions: readonly TopicPartition[]): void {
    const text = partitionsText(partitions);
    if (!this.#io.terminal.stderr) return;
    this.#printOnce('joined the share group; each record goes to one of its members; Ctrl-C ends');
    if (text === this.#assignmentText) return;
    this.#print(text === '' ? 'this member has no partitions now' : `this member reads ${text}`);
    this.#assignmentText = text;
    this.#partitions = partitions;
    this.#scheduleIdleCheck();
  }

  /** Called before a record is printed. Consecutive records with the same delivery count share one message. */
  onDelivered(offset: number, origin: RecordOrigin, output: OutputBuffer): void {
    if (!this.#io.terminal.stderr) return;
    this.#recordCount++;
    this.#scheduleIdleCheck();
    const isConsecutive = origin === this.#lastOrigin && offset === this.#lastOffset + 1;
    this.#lastOrigin = origin;
    this.#lastOffset = offset;
    const { topic, partition, deliveryCount = 1 } = origin;
    if (deliveryCount <= 1 || isConsecutive) return;
    output.flush();
    this.#printOnce(
      'a record comes again when a member releases it or keeps it too long, up to share.delivery.count.limit times',
    );
    this.#print(`delivery ${deliveryCount} of ${partitionName(topic, partition)} from offset ${offset}`);
  }

  onAcknowledged({ topic, partition, error }: AcknowledgeCommitResult): void {
    if (error === undefined) return;
    const reason = error.errorName === 'INVALID_RECORD_STATE' ? 'their locks had run out' : error.message;
    this.#printOnce(
      `records of ${partitionName(topic, partition)} were not acknowledged and may come again: ${reason}`,
    );
  }

  end(): void {
    this.#isEnded = true;
  }

  #print(text: Message): void {
    this.#io.stderr.write(hintText`${safeLine(this.#group)}: ${text}\n`);
  }

  #printOnce(text: Message): void {
    if (!this.#printed.has(text.toString())) this.#print(text);
    this.#printed.add(text.toString());
  }

  #scheduleIdleCheck(): void {
    if (this.#timer !== undefined) return;
    const recordCount = this.#recordCount;
    this.#timer = this.#client.schedule(IDLE_TIMEOUT_MS, () => {
      this.#timer = undefined;
      if (recordCount === this.#recordCount) void this.#explainIdle();
      else this.#scheduleIdleCheck();
    });
  }

  async #explainIdle(): Promise<void> {
    const recordCount = this.#recordCount;
    // A failed lookup is ignored. A lost broker is reported elsewhere.
    const reason = await this.#idleReason().catch(() => undefined);
    if (reason !== undefined && recordCount === this.#recordCount && !this.#isEnded) this.#printOnce(reason);
  }

  async #idleReason(): Promise<Message | undefined> {
    const client = this.#client;
    const partitions = this.#partitions;
    if (partitions.length === 0) return undefined;
    const [offsets, [configs], ranges] = await Promise.all([
      listShareGroupOffsets(client, this.#group),
      describeConfigs(client, [{ type: ConfigResourceType.GROUP, name: this.#group }]),
      fetchLogRanges(client, partitions, false),
    ]);
    const config = (name: string) => configs?.entries.find((entry) => entry.name === name)?.value;
    const isAssigned = ({ topic, partition }: TopicPartition) =>
      topic === this.#topic && partitions.some((assigned) => assigned.partition === partition);
    const lag = offsets.filter(isAssigned).reduce((sum, offset) => sum + (offset.lag ?? 0), 0);
    // The lag does not show an open transaction: a group that has read nothing yet has no lag.
    const isReadCommitted = config('share.isolation.level') === 'read_committed';
    const transactions = isReadCommitted ? await openTransactionsText(client, partitions, this.#io) : undefined;
    if (transactions !== undefined) return transactions;
    if (lag > 0) {
      const lockSeconds = Number(config('share.record.lock.duration.ms')) / 1000;
      const duration = lockSeconds > 0 ? `; a lock lasts ${lockSeconds} s` : '';
      return `waiting: ${pluralize(lag, 'record', String)} unfinished, but other members hold the locks${duration}`;
    }
    if (this.#recordCount > 0) return undefined;
    if (ranges.every(({ from, to }) => from === to)) return 'waiting for the first record';
    if (config('share.auto.offset.reset') === 'earliest')
      return 'waiting for new records; the group has finished the older ones';
    const reset = ['--reset-offsets', '--group', this.#group, '--topic', this.#topic, '--to-earliest', '--execute'];
    return joinMessages([
      'waiting for new records. The older ones are finished or were skipped: a new share group starts at the latest offset, ',
      'unless its config share.auto.offset.reset says otherwise. To read them, stop all members and run\n',
      hintText`  [[${suggestOnTarget(this.#io, siblingTool(this.#io, 'share-groups'), reset)}]]`,
    ]);
  }
}
