/** A group of real members with a steady flow of records, and the harm that they report. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServedBroker } from '../../../../support/processes.ts';
import { type KafkaConnection, produceBatch } from '../../../../support/raw-client.ts';
import { until } from '../../../../support/wait.ts';
import type { Client, Members } from './clients.ts';

/** Each list has one entry for each event. */
export interface Harm {
  readonly removals: readonly string[];
  readonly lostPartitions: readonly string[];
  readonly failedCommits: readonly string[];
  readonly duplicates: readonly string[];
  readonly missingRecords: readonly string[];
  /** The members that have no partition in the end. */
  readonly idleMembers: readonly string[];
  readonly warnings: readonly string[];
}

export interface GroupOptions {
  readonly broker: ServedBroker;
  /** The producer's, which passes no proxy. */
  readonly connection: KafkaConnection;
  /** The address for the members. */
  readonly bootstrap: string;
  /** The final number of members. The topic has a partition for each. */
  readonly size: number;
  /** It has the compiled programs. */
  readonly directory: string;
}

const RECORD_INTERVAL_MS = 250;
const TIMEOUT_MS = 120_000;
const KAFKA_HEARTBEAT_MS = 5000;

/** With any broker, some clients warn of each request that meets a rebalance, and kafka-python of its own wait for a CPU. */
const UNRELATED_WARNING = /is rebalancing|rebalance.?in.?progress|is blocking the event loop/i;

/**
 * True when a starved machine has delayed a response by Kafka's whole heartbeat interval. librdkafka then drops the response, and with
 * it an epoch or an assignment that Kafka does not repeat. From then on, only a removal is harm that Kafka would not cause.
 */
function isTimeoutOnKafka(warning: string): boolean {
  const [, waitedMs] = /Timed out ConsumerGroupHeartbeatRequest in flight \(after (\d+)ms/.exec(warning) ?? [];
  return Number(waitedMs) >= KAFKA_HEARTBEAT_MS;
}

export class Group {
  readonly name: string;
  readonly #options: GroupOptions;
  readonly #members: Members;
  readonly #memberNames: string[] = [];
  /** The values that were written to each partition. */
  readonly #values: string[][];
  /** By value: the members that have handled it. */
  readonly #handlers = new Map<string, string[]>();
  readonly #lostPartitions: string[] = [];
  readonly #failedCommits: string[] = [];
  readonly #warnings: string[] = [];
  #pendingCommits = 0;
  #isFlowing = false;
  #flow: Promise<void> | undefined;

  constructor(client: Client, options: GroupOptions) {
    this.name = client.name;
    this.#options = options;
    this.#values = Array.from({ length: options.size }, () => []);
    this.#members = client.start(
      { ...options, group: this.name },
      { onEvent: (line) => this.#onEvent(line), onWarning: (line) => this.#warnings.push(line) },
    );
  }

  /** The client id of the first member. */
  get firstMember(): string {
    return `${this.name}-1`;
  }

  /** Starts the records and the first member, and waits until that reads all partitions. */
  async start(): Promise<void> {
    this.#startFlow();
    await this.addMember();
    await this.#until('reads all partitions', () => !this.#owners().includes(undefined));
  }

  /** Starts a member, and waits until the broker has its join. */
  async addMember(): Promise<void> {
    const joinCount = this.#logged('joins').length;
    const name = `${this.name}-${this.#memberNames.length + 1}`;
    this.#memberNames.push(name);
    this.#members.join(name);
    await this.#until(`has the join of ${name}`, () => this.#logged('joins').length > joinCount);
  }

  /** Runs a step while no record is written or waits for its commit. */
  async whileIdle(step: () => Promise<unknown>): Promise<void> {
    await this.#stopFlow();
    await this.#until('has committed all records', () => this.#isCommitted());
    await step();
    this.#startFlow();
  }

  /** Waits until a member works on a record that lasts until {@link endSlowRecord}. */
  async beginSlowRecord(): Promise<void> {
    await this.#write(0, 'slow');
    await this.#until('works on the slow record', () => this.#handlers.has('slow'));
  }

  endSlowRecord(): void {
    this.#members.release();
  }

  /** Waits until each member reads a partition, and all records are committed. What does not happen in time is part of the harm. */
  async finish(): Promise<Partial<Harm>> {
    const isStarved = (): boolean => this.#warnings.some(isTimeoutOnKafka);
    await this.#until('is balanced', () => this.#idleMembers().length === 0 || isStarved()).catch(() => {});
    const idleMembers = this.#idleMembers();
    await this.#stopFlow();
    // A member that has gone back to an earlier offset repeats its records before these.
    await this.#writeToAll();
    await this.#until('has committed all records', () => this.#isCommitted() || isStarved()).catch(() => {});
    const removals = this.#logged('is removed');
    if (isStarved()) return { removals };
    return {
      removals,
      lostPartitions: [...this.#lostPartitions],
      failedCommits: [...this.#failedCommits, ...Array<string>(this.#pendingCommits).fill('no response')],
      duplicates: [...this.#handlers].flatMap(([value, names]) => names.slice(1).map((name) => `${name}: ${value}`)),
      missingRecords: this.#missingRecords(),
      idleMembers,
      warnings: this.#warnings.filter((warning) => !UNRELATED_WARNING.test(warning)),
    };
  }

  async close(): Promise<void> {
    // The records end the fetches for which kafkajs waits.
    await Promise.allSettled([this.#members.stop(), this.#stopFlow(), this.#writeToAll()]);
  }

  #onEvent(line: string): void {
    const [name = '', event, detail = ''] = line.split(' ');
    if (event === 'record') {
      this.#handlers.set(detail, [...(this.#handlers.get(detail) ?? []), name]);
      this.#pendingCommits++;
    }
    if (event === 'committed' || event === 'failed') this.#pendingCommits--;
    if (event === 'failed') this.#failedCommits.push(line);
    if (event === 'lost') this.#lostPartitions.push(line);
  }

  /** The broker's log lines about this group's members. */
  #logged(event: string): string[] {
    const lines = this.#options.broker.process.stderr.split('\n');
    return lines.filter((line) => line.includes(` of group ${this.name} ${event}`));
  }

  /** For each partition: the member that has handled its latest record. */
  #owners(): (string | undefined)[] {
    return this.#values.map((values) => values.flatMap((value) => this.#handlers.get(value) ?? []).at(-1));
  }

  #idleMembers(): string[] {
    const owners = this.#owners();
    return this.#memberNames.filter((name) => !owners.includes(name));
  }

  #missingRecords(): string[] {
    return this.#values.flat().filter((value) => !this.#handlers.has(value));
  }

  #isCommitted(): boolean {
    return this.#missingRecords().length === 0 && this.#pendingCommits === 0;
  }

  async #write(partition: number, value = `${partition}-${this.#values[partition]?.length}`): Promise<void> {
    this.#values[partition]?.push(value);
    await produceBatch(this.#options.connection, this.name, partition, [value]);
  }

  async #writeToAll(): Promise<void> {
    await Promise.all(this.#values.map((_, partition) => this.#write(partition)));
  }

  #startFlow(): void {
    this.#isFlowing = true;
    this.#flow = this.#writeWhileFlowing();
    // `#stopFlow` reports its failure.
    this.#flow.catch(() => {});
  }

  async #stopFlow(): Promise<void> {
    this.#isFlowing = false;
    await this.#flow;
  }

  /** A partition gets a record when its last one was handled, so a slow machine or link builds no backlog. */
  async #writeWhileFlowing(): Promise<void> {
    while (this.#isFlowing) {
      const isDue = (values: string[]): boolean => values.every((value) => this.#handlers.has(value));
      await Promise.all(this.#values.map((values, partition) => isDue(values) && this.#write(partition)));
      await sleep(RECORD_INTERVAL_MS);
    }
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    await until(`${this.name} ${what}`, condition, TIMEOUT_MS).catch((error: Error) => {
      error.message += `; its last warnings:\n${this.#warnings.slice(-20).join('\n')}`;
      throw error;
    });
  }
}
