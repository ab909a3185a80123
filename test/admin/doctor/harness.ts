import type { Consumer, EachMessageHandler } from 'kafkajs';
import { afterEach } from 'vitest';
import type { RuleContext } from '../../../src/admin/doctor/context.ts';
import { Doctor } from '../../../src/admin/doctor/diagnose.ts';
import { RULES, runRules } from '../../../src/admin/doctor/rules/index.ts';
import type { Finding } from '../../../src/admin/doctor/types.ts';
import { GroupObserver } from '../../../src/admin/inspect/status/observer.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { type Clock, systemClock } from '../../../src/common/base/clock.ts';
import type { Broker } from '../../../src/index.ts';
import { BROKER_HANDLE, diagnosticsSourceOf } from '../../../src/services/test-api/remote.ts';
import { createKafka, OVER_IPV4 } from '../../support/kafkajs.ts';
import { until } from '../../support/wait.ts';

/** Starts consumers and doctors that end after each test. */
export function practice(baseClock: Clock = systemClock) {
  const consumers: Consumer[] = [];
  const clients: KafkaClient[] = [];
  afterEach(async () => {
    for (const client of clients.splice(0)) client.close();
    await Promise.all(consumers.splice(0).map((consumer) => consumer.disconnect()));
  });

  /** Starts a consumer of a group. Resolves when it has its assignment. */
  const consume = async (
    { bootstrapServers }: Broker,
    groupId: string,
    topic: string | RegExp,
    eachMessage: EachMessageHandler = async () => {},
  ): Promise<Consumer> => {
    const kafka = createKafka(bootstrapServers, { ...OVER_IPV4, clientId: 'billing' });
    const consumer = kafka.consumer({ groupId, heartbeatInterval: 100, rebalanceTimeout: 2000 });
    consumers.push(consumer);
    const joined = new Promise((resolve) => consumer.on('consumer.group_join', resolve));
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ autoCommitThreshold: 1, eachMessage });
    await joined;
    return consumer;
  };

  /** A client with a doctor. `skip` moves the doctor's clock forward. Given only an address, it takes the broker for another Kafka. */
  const call = async (target: string | Broker) => {
    const bootstrapServers = typeof target === 'string' ? target : target.bootstrapServers;
    let skippedMs = 0;
    const clock = {
      ...baseClock,
      nowMs: () => baseClock.nowMs() + skippedMs,
      monotonicMs: () => baseClock.monotonicMs() + skippedMs,
    };
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]), { clock });
    clients.push(client);
    const prefix = { command: 'ottla', bootstrapServers };
    const source = diagnosticsSourceOf(typeof target === 'string' ? [] : [Reflect.get(target, BROKER_HANDLE)]);
    const doctor = new Doctor(client, { prefix, observer: new GroupObserver(source, prefix) });
    const skip = (ms: number): void => {
      skippedMs += ms;
    };
    return { client, doctor, skip };
  };
  return { consume, call };
}

/** A handler that stops at the record with an offset until `open` is called. */
export function barrier(offset: number) {
  let open = (): void => {};
  let reach = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  const reached = new Promise<void>((resolve) => {
    reach = resolve;
  });
  const eachMessage: EachMessageHandler = async ({ message }) => {
    if (message.offset !== String(offset)) return;
    reach();
    await opened;
  };
  return { eachMessage, reached, open };
}

/** Examines again until a rule has a finding. */
export function findingOf(rule: string, examine: () => Promise<readonly Finding[]>): Promise<Finding> {
  return until(`the doctor finds ${rule}`, async () => (await examine()).find((finding) => finding.rule === rule));
}

/** The findings of one rule about the whole cluster. */
export function foundBy(name: string, facts: RuleContext): Finding[] {
  const rules = RULES.filter(({ names }) => names.includes(name));
  return runRules(facts, undefined, rules);
}
