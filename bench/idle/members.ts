/** Measures what one broker uses for a KIP-848 group of librdkafka that gets no records. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type BackgroundProcess, repository } from '../../test/support/processes.ts';
import { connectTo } from '../../test/support/raw-client.ts';
import { createTopic, range } from '../coordinators/harness.ts';
import { OTHER_CLONE, pairedRows } from '../other-clone.ts';
import { compare, type Row, type System, startBroker } from '../support.ts';
import { type Consumer, installedConsumers, timeOfOutput } from '../waits/consumers.ts';
import { idleCost } from './idle-cpu.ts';

const MEMBERS = 10;
const TOPIC = 'idle';
/** A young process spends most of its CPU time on compiling, so each broker is measured from the same age. */
const AGE_MS = 30_000;
/** A multiple of Kafka's heartbeat interval, so that each measurement has the same number of heartbeats. */
const DURATION_MS = 60_000;

async function cpuMs(system: System, consumer: Consumer, clone = repository): Promise<number> {
  const broker = await startBroker(system, { clone });
  const members: BackgroundProcess[] = [];
  const aged = sleep(AGE_MS);
  try {
    const admin = await connectTo(broker.bootstrap);
    await createTopic(admin, TOPIC, MEMBERS).finally(() => admin.close());
    members.push(...range(MEMBERS).map(() => consumer.start(broker.bootstrap, TOPIC)));
    await Promise.all(members.map((member) => timeOfOutput(member, 'stderr', 'assigned')));
    await aged;
    return (await idleCost([broker.pid], DURATION_MS)).cpuSeconds * 1000;
  } finally {
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
    await broker.stop({ signal: 'SIGKILL' });
  }
}

export async function idleMembers(runs: number): Promise<Row[]> {
  const consumer = installedConsumers().find(({ name, protocol }) => name === 'librdkafka' && protocol === 'consumer');
  if (consumer === undefined) return [];
  const row = { name: `CPU in ${DURATION_MS / 1000} s, ${MEMBERS} idle KIP-848 members of librdkafka`, unit: 'ms' };
  if (OTHER_CLONE === undefined) return [{ ...row, ...(await compare(runs, (system) => cpuMs(system, consumer))) }];
  // Two idle brokers do not disturb each other, and side by side they meet the same noise.
  const [own, other]: [number[], number[]] = [[], []];
  for (let i = 0; i < runs; i++) {
    const [ownMs, otherMs] = await Promise.all([cpuMs('ottla', consumer), cpuMs('ottla', consumer, OTHER_CLONE)]);
    own.push(ownMs);
    other.push(otherMs);
  }
  return pairedRows(row, own, other);
}
