import { apacheKafka, BackgroundProcess } from './processes.ts';
import { until } from './wait.ts';

export interface ConsumedRecord {
  readonly offset: number;
  readonly value: string;
}

interface RecordData extends ConsumedRecord {
  readonly name: 'record_data';
  readonly partition: number;
}

/**
 * A member of a consumer group: Kafka's verifiable consumer in a separate process. It commits exactly the records that
 * it printed, even when it leaves. Other consumers do not. If kafkajs's consumer is stopped while the list of brokers
 * changes, it may skip its last commit, or loop forever and block the event loop, so that not even the test timeout
 * ends it. kcat may commit a record that it did not print.
 */
export class GroupMember {
  readonly #consumer: BackgroundProcess;

  /** Joins `group`, and reads `topic` from the committed offsets, or from the beginning. */
  constructor(bootstrap: string, group: string, topic: string, propertiesPath: string) {
    const targetArgs = [
      '--bootstrap-server',
      bootstrap,
      '--group-id',
      group,
      '--topic',
      topic,
      '--reset-policy',
      'earliest',
    ];
    const args = ['kafka-verifiable-consumer', '--verbose', '--command-config', propertiesPath, ...targetArgs];
    this.#consumer = new BackgroundProcess(apacheKafka, args, { env: { HEAP: '-Xmx128m' } });
  }

  /** The records that it has read from a partition so far, in their order. */
  consumedRecords(partition: number): ConsumedRecord[] {
    const { stdout } = this.#consumer;
    const lines = stdout.slice(0, stdout.lastIndexOf('\n')).split('\n');
    return lines.flatMap((line) => {
      if (!line.includes('"record_data"')) return [];
      const record = JSON.parse(line) as RecordData;
      return record.partition === partition ? [record] : [];
    });
  }

  /** Waits until the member has read the record at `offset` (default: any record) of each partition. */
  async untilRead(partitions: readonly number[], offset = 0): Promise<void> {
    await until(
      `the group reads ${offset}`,
      () => {
        const { exit, stdout, stderr } = this.#consumer;
        if (exit !== undefined) throw new Error(`the consumer ended: ${stdout.slice(-2000)}${stderr.slice(-2000)}`);
        return partitions.every((partition) => (this.consumedRecords(partition).at(-1)?.offset ?? -1) >= offset);
      },
      60_000,
    );
  }

  /** Commits the records that were read, and leaves the group. May be called twice. */
  async leave(): Promise<void> {
    await this.#consumer.stop('SIGTERM').catch(() => this.#consumer.stop('SIGKILL'));
  }
}
