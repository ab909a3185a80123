/** The brokers, applications and records of one running scenario. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { Kafka } from 'kafkajs';
import type * as Ottla from '../../../src/index.ts';
import { createKafka } from '../../support/kafkajs.ts';
import { type BackgroundProcess, repository } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';
import { commandOf, type Settings, startApplication } from './applications.ts';
import { CLIENT, GROUP, type Scenario, TOPIC } from './scenario.ts';

/** A session that outlasts a scenario, also on a slow machine. */
export const LONG_SESSION_MS = 300_000;

type Setting = Pick<Scenario, 'library' | 'protocol' | 'brokers' | 'partitions' | 'likeKafka' | 'poison'>;

export class Stage {
  readonly kafka: Ottla.Broker | Ottla.RunningCluster;
  /** True from the moment at which the problem has begun. */
  isUnhealthy = false;
  readonly #setting: Setting;
  readonly #command: readonly string[];
  readonly #applications: BackgroundProcess[] = [];
  readonly #expectedToEnd = new Set<BackgroundProcess>();
  readonly #ending = new AbortController();
  readonly #tasks: Promise<void>[] = [];
  readonly #failures: unknown[] = [];
  #writtenCount = 0;

  private constructor(setting: Setting, kafka: Stage['kafka'], command: readonly string[]) {
    this.#setting = setting;
    this.kafka = kafka;
    this.#command = command;
  }

  static async open(setting: Setting): Promise<Stage> {
    const command = await commandOf(setting.library);
    const built = pathToFileURL(join(repository, 'dist/index.js')).href;
    const { startBroker, startCluster } = (await import(built)) as typeof Ottla;
    const topics = [{ name: TOPIC, partitions: setting.partitions }];
    const config = {
      'group.consumer.session.timeout.ms': LONG_SESSION_MS,
      'group.consumer.max.session.timeout.ms': LONG_SESSION_MS,
    };
    const { likeKafka = false } = setting;
    const kafka = await (setting.brokers === 1
      ? startBroker({ topics, likeKafka, config, page: true, keepAlive: true })
      : startCluster({ topics, likeKafka, config: { ...config, 'broker.session.timeout.ms': 30_000 } }));
    return new Stage(setting, kafka, command);
  }

  /** Starts an application. It must run until the scenario ends it. */
  start(settings: Settings = {}): BackgroundProcess {
    this.#ending.signal.throwIfAborted();
    const application = startApplication(this.#command, {
      topic: TOPIC,
      'bootstrap.servers': this.kafka.bootstrapServers,
      'group.id': GROUP,
      'group.protocol': this.#setting.protocol,
      'client.id': CLIENT,
      'auto.offset.reset': 'earliest',
      ...settings,
    });
    this.#applications.push(application);
    application.child.stdout.on('data', () => {
      if (application.stdout.includes('poison')) this.isUnhealthy = true;
    });
    return application;
  }

  /** Starts an application, and waits until it has handled a record. */
  async startWorking(settings: Settings = {}): Promise<BackgroundProcess> {
    const application = this.start(settings);
    await application.untilPrinted(/handled/);
    return application;
  }

  /** Starts an application again whenever it has ended, as a supervisor does. */
  keepStarting(settings: Settings, pauseMs: number): void {
    this.repeat(pauseMs, () => this.run(settings));
  }

  /** Starts an application that ends by itself, and waits for that. */
  async run(settings: Settings): Promise<void> {
    const application = this.start(settings);
    this.#expectedToEnd.add(application);
    await new Promise((resolve) => application.child.once('close', resolve));
    if (application.exit?.code === 1) throw new Error(`an application has failed: ${application.stderr}`);
  }

  /** Lets an application close its consumer, and waits for its end. */
  async close(application: BackgroundProcess): Promise<void> {
    this.#expectedToEnd.add(application);
    application.child.stdin.end();
    const { code } = await until('the application has closed', () => application.exit);
    if (code !== 0) throw new Error(`an application has ended with ${code}: ${application.stderr}`);
  }

  async kill(application: BackgroundProcess): Promise<void> {
    this.#expectedToEnd.add(application);
    await application.stop('SIGKILL');
  }

  /** Writes records to the partitions in turn. One of them may be the poison record. */
  async write(count: number): Promise<void> {
    const { partitions, poison } = this.#setting;
    const records = Array.from({ length: count }, () => {
      const index = this.#writtenCount++;
      const partition = index % partitions;
      const isPoison = partition === poison?.partition && Math.floor(index / partitions) === poison.offset;
      return { partition, value: isPoison ? 'poison' : `order ${index}` };
    });
    await this.kafka.produce(TOPIC, records);
  }

  /** Writes records at a steady rate, until the scenario ends or `total` records are written. */
  feed(perSecond: number, total = Number.POSITIVE_INFINITY): void {
    const startMs = performance.now();
    let fedCount = 0;
    this.repeat(200, async () => {
      const dueCount = Math.min(total, Math.ceil(((performance.now() - startMs) * perSecond) / 1000));
      if (dueCount > fedCount) await this.write(dueCount - fedCount);
      fedCount = dueCount;
    });
  }

  /** Returns kafkajs with its default client id, for the other parties of a scenario. */
  kafkajs(): Kafka {
    return createKafka(this.kafka.bootstrapServers);
  }

  untilUnhealthy(): Promise<boolean> {
    return until('an application meets the poison record', () => {
      this.check();
      return this.isUnhealthy;
    });
  }

  /** Lets time pass, as a part of the scenario's story. Throws when the scenario ends. */
  pass(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#ending.signal });
  }

  /** Runs a task beside the script. The end of the scenario waits for it. */
  meanwhile(task: () => Promise<void>): void {
    this.#tasks.push(
      task().catch((error: unknown) => {
        if (!this.#ending.signal.aborted) this.#failures.push(error);
      }),
    );
  }

  repeat(pauseMs: number, step: () => Promise<void>): void {
    this.meanwhile(async () => {
      for (;;) {
        await step();
        await this.pass(pauseMs);
      }
    });
  }

  /** Throws when the scenario has not gone as its script says. Its truth would be unknown then. */
  check(): void {
    if (this.#failures.length > 0) throw this.#failures[0];
    const ended = this.#applications.find((started) => started.exit && !this.#expectedToEnd.has(started));
    if (ended !== undefined) throw new Error(`an application has ended by itself: ${ended.stderr}`);
  }

  /** The number of records that the applications have handled. */
  get handledCount(): number {
    return this.#applications.reduce((sum, { stdout }) => sum + stdout.split('handled').length - 1, 0);
  }

  async end(): Promise<void> {
    this.#ending.abort();
    await Promise.all([...this.#applications.map((application) => this.kill(application)), ...this.#tasks]);
    await this.kafka.close();
  }
}
