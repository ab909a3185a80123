/** Measures what one broker uses for partitions that nobody writes or reads. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectTo } from '../../test/support/raw-client.ts';
import { createTopic, range } from '../coordinators/harness.ts';
import { type Broker, hasApacheKafka, median, type Row, startBroker, systems } from '../support.ts';
import { IDLE_MS, type IdleCost, idleCost } from './idle-cpu.ts';

const SIZES = [0, 100, 1000, 10_000];
const PARTITIONS_PER_TOPIC = 100;
/** The time in which a broker ends the work that a creation has left: compilation and garbage collection. */
const SETTLE_MS = 10_000;
/** One checkpoint follows a creation within a minute. The median of three measurements leaves it out. */
const MIN_MEASUREMENTS = 3;

async function grow(broker: Broker, from: number, to: number): Promise<void> {
  const admin = await connectTo(broker.bootstrap);
  try {
    for (let count = from; count < to; count += PARTITIONS_PER_TOPIC)
      await createTopic(admin, `idle-${count}`, PARTITIONS_PER_TOPIC);
  } finally {
    admin.close();
  }
}

/** The costs of each size. Each has a list of measurements for each system, in the order of `systems`. */
async function measure(runs: number): Promise<IdleCost[][][]> {
  const brokers: Broker[] = [];
  const measureRuns = async ({ pid }: Broker): Promise<IdleCost[]> => {
    const costs: IdleCost[] = [];
    for (const _ of range(Math.max(runs, MIN_MEASUREMENTS))) costs.push(await idleCost([pid]));
    return costs;
  };
  try {
    for (const system of systems) brokers.push(await startBroker(system));
    const found: IdleCost[][][] = [];
    for (const [i, size] of SIZES.entries()) {
      for (const broker of brokers) await grow(broker, SIZES[i - 1] ?? 0, size);
      await sleep(SETTLE_MS);
      found.push(await Promise.all(brokers.map(measureRuns)));
    }
    return found;
  } finally {
    for (const broker of brokers) await broker.stop({ signal: 'SIGKILL' });
  }
}

export async function idleBroker(runs: number): Promise<Row[]> {
  const found = await measure(runs);
  const medians = (size: number, pick: (cost: IdleCost) => number): Pick<Row, 'ottla' | 'kafka'> => {
    const [ottla = [], kafka = []] = found[SIZES.indexOf(size)] ?? [];
    return { ottla: median(ottla.map(pick)), kafka: hasApacheKafka ? median(kafka.map(pick)) : undefined };
  };
  const cpuMs = (size: number) => medians(size, (cost) => cost.cpuSeconds * 1000);
  const where = (size: number): string => `in ${IDLE_MS / 1000} s, one broker, ${size} partitions`;
  const largest = Math.max(...SIZES);
  const growth = cpuMs(largest).ottla / cpuMs(0).ottla;
  return [
    ...SIZES.map((size) => ({
      name: `idle CPU ${where(size)}`,
      unit: 'ms',
      ...cpuMs(size),
    })),
    {
      name: `idle CPU with ${largest} partitions, against an empty broker`,
      unit: 'times',
      ottla: growth,
    },
    ...SIZES.map((size) => ({
      name: `written while idle ${where(size)}`,
      unit: 'KiB',
      ...medians(size, (cost) => cost.writtenBytes / 1024),
    })),
  ];
}
