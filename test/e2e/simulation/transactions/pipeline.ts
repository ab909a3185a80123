import type { ActorContext } from '../clients/actors.ts';
import { GroupLoad } from '../clients/groups/load.ts';
import type { Membership, Subscription } from '../clients/groups/membership.ts';
import { GroupTopics, type TopicPartition } from '../clients/groups/topics.ts';
import { Copier } from './copier.ts';
import type { TransactionLoad } from './load.ts';

const OUTPUT_TOPIC = 'copies';

/** A consume-transform-produce application. Its committed output must have each committed input record exactly once. */
export class Pipeline extends GroupLoad {
  readonly #transactions: TransactionLoad;
  #output: TopicPartition | undefined;
  /** The offsets of the committed copies by their keys, `partition@offset`. */
  readonly #copies = new Map<string, number>();
  /** The output before this offset is in `#copies`. */
  #checkedTo = 0;

  constructor(context: ActorContext, topic: string, transactions: TransactionLoad) {
    super(context, 'copiers', [topic]);
    this.#transactions = transactions;
  }

  get requiresOldProtocol(): boolean {
    return this.#transactions.requiresOldProtocol;
  }

  start(): void {
    const { client } = this;
    client.run(async () => {
      const output = new GroupTopics([OUTPUT_TOPIC]);
      await output.grow(client, OUTPUT_TOPIC, 1);
      [this.#output] = output.partitions;
      while (this.topics.partitions.length === 0 || !this.#transactions.hasStarted) await this.topics.refresh(client);
      this.startApplications(2 + client.cluster.random.int(2));
    });
  }

  protected newSubscription(): Subscription {
    return { topics: this.topics.names };
  }

  protected newWork(member: Membership): () => Promise<void> {
    if (this.#output === undefined) throw new Error('a member starts before the output topic exists');
    const copier = new Copier(this, member, this.#output);
    return async () => {
      await copier.work();
      this.#checkOutput();
    };
  }

  // Throws an Error for a duplicate, and for a copy of a record that is not committed.
  #checkOutput(): void {
    if (this.#output === undefined) return;
    const { oracle } = this.context;
    const output = oracle.committed(this.#output.topicId, 0);
    for (; this.#checkedTo < output.endOffset && output.kindAt(this.#checkedTo) !== 'open'; this.#checkedTo++) {
      const offset = this.#checkedTo;
      if (output.kindAt(offset) !== 'committed') continue;
      const [key = '', index, inputOffset] = /^(\d+)@(\d+)/.exec(output.textAt(offset) ?? '') ?? [];
      const earlier = this.#copies.get(key);
      if (earlier !== undefined) throw new Error(`the input ${key} was copied twice, to ${earlier} and ${offset}`);
      this.#copies.set(key, offset);
      const kind = oracle
        .committed(this.topics.partitions[0]?.topicId ?? '', Number(index))
        .kindAt(Number(inputOffset));
      if (kind === 'aborted') throw new Error(`the aborted input ${key} was copied to ${offset}`);
    }
  }

  // The first input record without a copy, except those that were compacted or deleted.
  get #uncopied(): string | undefined {
    this.#checkOutput();
    for (const { topicId, index } of this.topics.partitions) {
      const input = this.context.oracle.committed(topicId, index);
      for (let offset = input.deletableTo; offset < input.endOffset; offset++)
        if (!this.#copies.has(`${index}@${offset}`) && input.mustBeRead(offset, true)) return `${index}@${offset}`;
    }
    return undefined;
  }

  override get unfinished(): string[] {
    const uncopied = this.ownership.waitsForClock ? undefined : this.#uncopied;
    return uncopied === undefined ? super.unfinished : [`the input ${uncopied} has no copy`, ...super.unfinished];
  }

  protected async checkSettled(): Promise<void> {
    this.#checkOutput();
  }
}
