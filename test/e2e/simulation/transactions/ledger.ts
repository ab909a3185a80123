/** The end of a transaction. */
export type Outcome = 'committed' | 'aborted';

export interface ProducerIdAndEpoch {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A transaction, as all clients and checks together know it. */
export interface Transaction {
  readonly transactionalId: string;
  /** Counts all transactions. It is also the offset that the transaction commits for its group. */
  readonly serial: number;
  /** The texts of its records that have no commit marker yet. */
  readonly unmarked: Set<string>;
  hasOffsets: boolean;
  isCommitRequested: boolean;
  /** The outcome, and the first witness of it. */
  end: { readonly outcome: Outcome; readonly witness: string } | undefined;
}

/** Counts of what happened to transactions. */
export const NO_TRANSACTION_COUNTS = {
  committedTransactions: 0,
  abortedTransactions: 0,
  /** Transactions whose producer stood still for longer than their timeout. */
  abandonedTransactions: 0,
  oldProtocolTransactions: 0,
  upgradedProducers: 0,
  /** Records that a producer sent after it was fenced. */
  fencedRecords: 0,
  lateRequests: 0,
  /** Records of transactions that read_committed consumers took as committed. */
  visibleRecords: 0,
  /** Records of transactions that read_committed consumers took as aborted. */
  hiddenRecords: 0,
  /** Fetched offsets that a transaction had committed. */
  transactionalOffsets: 0,
  /** The number of times OffsetFetch was rejected because of an open transaction. */
  unstableOffsets: 0,
};

/**
 * Knows all transactions. Responses, markers, readers and fetched offsets are witnesses of their outcomes. All witnesses of
 * a transaction must agree: then all of it is visible, or nothing. The methods throw an Error at a violation.
 */
export class TransactionLedger {
  readonly #transactions: Transaction[] = [];
  readonly #byRecord = new Map<string, Transaction>();
  /** The reason why a record must not get into a log, by its text. */
  readonly #forbidden = new Map<string, string>();
  /** The records of transactions with the protocol of KIP-890. */
  readonly #withOwnEpoch = new Set<string>();
  /** The highest epoch that a response named, by producer id. */
  readonly #epochs = new Map<number, number>();
  readonly counts = { ...NO_TRANSACTION_COUNTS };

  /** The number of records so far. It makes the text of the next one unique. */
  get recordCount(): number {
    return this.#byRecord.size;
  }

  begin(transactionalId: string): Transaction {
    const transaction: Transaction = {
      transactionalId,
      serial: this.#transactions.length,
      unmarked: new Set(),
      hasOffsets: false,
      isCommitRequested: false,
      end: undefined,
    };
    this.#transactions.push(transaction);
    return transaction;
  }

  /** Notes an epoch from the coordinator. All lower epochs are fenced. */
  granted({ producerId, producerEpoch }: ProducerIdAndEpoch): void {
    this.#epochs.set(producerId, Math.max(producerEpoch, this.#epochs.get(producerId) ?? 0));
  }

  /** Notes a record before it is sent for the first time. */
  add(
    transaction: Transaction,
    text: string,
    { producerId, producerEpoch, isOldProtocol }: ProducerIdAndEpoch & { isOldProtocol: boolean },
  ): void {
    if (!isOldProtocol) this.#withOwnEpoch.add(text);
    transaction.unmarked.add(text);
    this.#byRecord.set(text, transaction);
    const newestEpoch = this.#epochs.get(producerId) ?? 0;
    if (producerEpoch >= newestEpoch) return;
    this.counts.fencedRecords++;
    this.#forbidden.set(text, `epoch ${newestEpoch} had fenced its epoch ${producerEpoch}`);
  }

  hasOwnEpoch(text: string): boolean {
    return this.#withOwnEpoch.has(text);
  }

  /** Notes that a record is in a log, below the high watermark. */
  written(text: string): void {
    const reason = this.#forbidden.get(text);
    if (reason !== undefined) throw new Error(`${text} was written, but ${reason}`);
  }

  /** Notes that a marker follows a record. */
  marked(text: string, outcome: Outcome, offset: number): void {
    this.witnessRecord(text, outcome, `the marker at ${offset}`);
    if (outcome === 'committed' && this.#byRecord.get(text)?.unmarked.delete(text) === false) {
      throw new Error(`${text} was committed twice`);
    }
  }

  /** Notes the outcome of a record's transaction, if it has one. */
  witnessRecord(text: string, outcome: Outcome, witness: string): void {
    const transaction = this.#byRecord.get(text);
    if (transaction !== undefined) this.witness(transaction, outcome, `${witness} (${text})`);
  }

  witness(transaction: Transaction, outcome: Outcome, witness: string): void {
    const { end, serial, transactionalId } = transaction;
    const claim = `transaction ${serial} of ${transactionalId} is ${outcome} for ${witness}`;
    if (outcome === 'committed' && !transaction.isCommitRequested)
      throw new Error(`${claim}, but nobody asked for that`);
    if (end === undefined) {
      transaction.end = { outcome, witness };
      this.counts[`${outcome}Transactions`]++;
    } else if (end.outcome !== outcome) throw new Error(`${claim}, but ${end.outcome} for ${end.witness}`);
  }

  /** Notes that OffsetFetch returned an offset for the group of a transactional id. */
  witnessOffset(transactionalId: string, offset: number): void {
    const transaction = this.#transactions[offset];
    if (transaction?.transactionalId !== transactionalId || !transaction.hasOffsets) {
      throw new Error(`the group of ${transactionalId} has the offset ${offset}, which nobody sent`);
    }
    this.counts.transactionalOffsets++;
    this.witness(transaction, 'committed', 'OffsetFetch');
  }

  /** The offset of the last transaction of this id that is known to be committed; -1 = none. */
  committedOffset(transactionalId: string): number {
    return this.#transactions.findLastIndex(
      (other) => other.transactionalId === transactionalId && other.hasOffsets && other.end?.outcome === 'committed',
    );
  }

  /** Checks that committed transactions are complete. The caller calls this when no transaction is open. */
  checkSettled(): void {
    for (const { end, unmarked, serial } of this.#transactions) {
      if (end?.outcome !== 'committed' || unmarked.size === 0) continue;
      throw new Error(`transaction ${serial} is committed for ${end.witness}, but without ${[...unmarked]}`);
    }
  }
}
