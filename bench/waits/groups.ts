/** Measures how long a new group member waits for a killed one, and for a running one. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackgroundProcess } from '../../test/support/processes.ts';
import { connectTo, produceBatch } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { createTopic } from '../coordinators/harness.ts';
import { type Broker, inTurns, type Row, type System, startBroker } from '../support.ts';
import { type Consumer, installedConsumers, timeOfOutput } from './consumers.ts';

/** On Kafka, the restarted consumers wait side by side. Each has the machine to itself for this long. */
const START_MS = 5000;
const SECOND_MEMBER = 'join of a second KIP-848 member until its assignment, librdkafka';

async function produce({ bootstrap }: Broker, topic: string): Promise<void> {
  const connection = await connectTo(bootstrap);
  const isWritten = (): Promise<boolean> =>
    produceBatch(connection, topic, 0, ['record']).then(
      () => true,
      () => false,
    );
  await until('the partition has a leader', isWritten).finally(() => connection.close());
}

async function startFirst(broker: Broker, consumer: Consumer, topic: string): Promise<BackgroundProcess> {
  const admin = await connectTo(broker.bootstrap);
  await createTopic(admin, topic, 2).finally(() => admin.close());
  await produce(broker, topic);
  const first = consumer.start(broker.bootstrap, topic);
  await timeOfOutput(first, 'stdout', 'record');
  return first;
}

async function restartMs(broker: Broker, consumer: Consumer, topic: string): Promise<number> {
  await produce(broker, topic);
  const startMs = performance.now();
  const second = consumer.start(broker.bootstrap, topic);
  return (await timeOfOutput(second, 'stdout', 'record').finally(() => second.stop('SIGKILL'))) - startMs;
}

async function secondMemberMs(broker: Broker, consumer: Consumer): Promise<number> {
  const first = await startFirst(broker, consumer, 'shared');
  // Within a second of the first assignment, Kafka would need one more heartbeat.
  await sleep(1500);
  const second = consumer.start(broker.bootstrap, 'shared');
  const [joinedMs, assignedMs] = await Promise.all([
    timeOfOutput(second, 'stderr', 'subscribed'),
    timeOfOutput(second, 'stderr', 'assigned'),
  ]).finally(() => Promise.all([first.stop('SIGKILL'), second.stop('SIGKILL')]));
  return assignedMs - joinedMs;
}

async function measure(
  system: System,
  consumers: readonly Consumer[],
  joiner: Consumer | undefined,
): Promise<number[]> {
  const broker = await startBroker(system);
  try {
    const waits: Promise<number>[] = [];
    for (const [i, consumer] of consumers.entries()) {
      await (await startFirst(broker, consumer, `restart-${i}`)).stop('SIGKILL');
      waits.push(restartMs(broker, consumer, `restart-${i}`));
      await Promise.race([waits.at(-1), sleep(START_MS)]);
    }
    if (joiner !== undefined) waits.push(secondMemberMs(broker, joiner));
    return await Promise.all(waits);
  } finally {
    await broker.stop({ signal: 'SIGKILL' });
  }
}

export async function groupWaits(runs: number): Promise<Row[]> {
  const consumers = installedConsumers();
  const joiner = consumers.find(({ name, protocol }) => name === 'librdkafka' && protocol === 'consumer');
  const medians = await inTurns(runs, 0, (system) => measure(system, consumers, joiner));
  const names = consumers.map(({ name, protocol }) => `restart until the first record: ${name}, ${protocol} protocol`);
  if (joiner !== undefined) names.push(SECOND_MEMBER);
  return names.map((name, i) => ({ name, unit: 'ms', ...medians((waits) => waits[i] ?? Number.NaN) }));
}
