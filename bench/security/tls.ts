/**
 * Measures the processor time of a broker per gigabyte over TLS; each broker chooses its cipher. kcat sends many small TLS
 * records, and Java's producer sends full ones. So both produce.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemRandom } from '../../src/base/random.ts';
import { makeAuthority, makeCertificate } from '../../src/security/certificates/certificates.ts';
import {
  apacheKafka,
  freePort,
  isInstalled,
  removeFolder,
  run,
  temporaryFolder,
} from '../../test/support/processes.ts';
import { type Load, lines, load, WARM_UP_ROUNDS, warmPageCache } from '../broker-load.ts';
import { hasApacheKafka, median, type Row, type System, startBroker, systems } from '../support.ts';

const RECORD_BYTES = 1024;
const GOAL = { atMost: 0.5 };

function writeStores(folder: string) {
  const common = { nowMs: Date.now(), random: systemRandom };
  const authority = makeAuthority({ ...common, subject: 'CN=Bench CA' });
  const { key, certificate } = makeCertificate(authority, { ...common, subject: 'CN=broker', hosts: ['localhost'] });
  const files = { caFile: join(folder, 'ca.pem'), keyStoreFile: join(folder, 'broker.pem') };
  writeFileSync(files.caFile, authority.certificate);
  writeFileSync(files.keyStoreFile, key + certificate, { mode: 0o600 });
  return files;
}

/** Starts a broker with an SSL listener beside its plain one. Returns it with the options that lead kcat there. */
async function startWithTls(system: System, { caFile, keyStoreFile }: ReturnType<typeof writeStores>) {
  const tlsPort = await freePort();
  const broker = await startBroker(system, {
    moreListeners: [`SSL://localhost:${tlsPort}`],
    overrides: [
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${keyStoreFile}`,
    ],
  });
  const target = ['-b', `localhost:${tlsPort}`, '-X', 'security.protocol=ssl', '-X', `ssl.ca.location=${caFile}`];
  const properties = [
    `bootstrap.servers=localhost:${tlsPort}`,
    'security.protocol=SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
  ];
  return { broker, target, properties };
}

/** The broker's processor time in seconds for a GB from Java's producer, whose batches are as large as kcat's. */
async function takeFromJava({ broker, properties }: Started, topic: string, sizeBytes: number): Promise<number> {
  const records = [
    '--num-records',
    String(Math.floor(sizeBytes / RECORD_BYTES)),
    '--record-size',
    String(RECORD_BYTES),
  ];
  const args = [
    '--topic',
    topic,
    ...records,
    '--throughput',
    '-1',
    '--producer-props',
    'batch.size=1000000',
    ...properties,
  ];
  warmPageCache(broker.folder, sizeBytes);
  const before = broker.cpuSeconds();
  const { code, stderr } = await run(apacheKafka, ['kafka-producer-perf-test', ...args], { timeoutMs: 300_000 });
  if (code !== 0) throw new Error(`Java's producer ended with ${code}: ${stderr}`);
  return ((broker.cpuSeconds() - before) * 1e9) / sizeBytes;
}

type Started = Awaited<ReturnType<typeof startWithTls>>;

/** Measures on fresh brokers. They take turns, so that other work on the machine affects both. */
async function measureInTurns<T>(
  runs: number,
  measure: (started: Started, topic: string) => Promise<T>,
): Promise<Record<System, T[]>> {
  const folder = temporaryFolder();
  const stores = writeStores(folder);
  const found: Record<System, T[]> = { ottla: [], kafka: [] };
  const all: Started[] = [];
  try {
    for (const system of systems) all.push(await startWithTls(system, stores));
    for (let i = -WARM_UP_ROUNDS; i < runs; i++) {
      for (const started of all) {
        const measured = await measure(started, `tls-${i + WARM_UP_ROUNDS}`);
        if (i >= 0) found[started.broker.system].push(measured);
      }
    }
  } finally {
    for (const { broker } of all) await broker.stop();
    removeFolder(folder);
  }
  return found;
}

async function javaRows(runs: number, roundBytes: number): Promise<Row[]> {
  if (!hasApacheKafka) return [];
  const { ottla, kafka } = await measureInTurns(runs, (started, topic) => takeFromJava(started, topic, roundBytes));
  const name = `broker CPU to take a GB over TLS, ${RECORD_BYTES} B records, Java`;
  return [{ name, unit: 's', ottla: median(ottla), kafka: median(kafka), goal: GOAL }];
}

export async function cpuPerGigabyteOverTls(runs: number, roundBytes = 1e9): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const input = lines(RECORD_BYTES, roundBytes);
  const found = await measureInTurns(runs, ({ broker, target }, topic) => load(broker, input, topic, target));
  const both = (pick: (load: Load) => number) => ({
    ottla: median(found.ottla.map(pick)),
    ...(hasApacheKafka ? { kafka: median(found.kafka.map(pick)) } : {}),
  });
  const how = `over TLS, ${RECORD_BYTES} B records, kcat`;
  const note = 'kcat shares the cores';
  return [
    { name: `broker CPU to take a GB ${how}`, unit: 's', ...both((l) => l.produceCpu), goal: GOAL },
    { name: `broker CPU to serve a GB ${how}`, unit: 's', ...both((l) => l.consumeCpu), goal: GOAL },
    { name: `both without the kernel's share, ${how}`, unit: 's', ...both((l) => l.userCpu) },
    { name: `produced ${how}`, unit: 'MB/s', ...both((l) => l.produceMBps), note },
    { name: `consumed ${how}`, unit: 'MB/s', ...both((l) => l.consumeMBps), note },
    ...(await javaRows(runs, roundBytes)),
  ];
}
