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
import { type Broker, hasApacheKafka, median, type Row, type System, startBroker, systems } from '../support.ts';

const RECORD_BYTES = 1024;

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
async function takeFromJava(broker: Broker, properties: string[], topic: string, sizeBytes: number): Promise<number> {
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

export async function cpuPerGigabyteOverTls(runs: number, roundBytes = 1e9): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const folder = temporaryFolder();
  const stores = writeStores(folder);
  const input = lines(RECORD_BYTES, roundBytes);
  const found: Record<System, Load[]> = { ottla: [], kafka: [] };
  const fromJava: Record<System, number[]> = { ottla: [], kafka: [] };
  const started: Awaited<ReturnType<typeof startWithTls>>[] = [];
  try {
    for (const system of systems) started.push(await startWithTls(system, stores));
    // The brokers take turns, so that other work on the machine affects both.
    for (let i = -WARM_UP_ROUNDS; i < runs; i++) {
      for (const { broker, target, properties } of started) {
        const measured = await load(broker, input, `tls-${i + WARM_UP_ROUNDS}`, target);
        if (i >= 0) found[broker.system].push(measured);
        if (i < -1 || !hasApacheKafka) continue;
        const seconds = await takeFromJava(broker, properties, `java-${i + 1}`, roundBytes);
        if (i >= 0) fromJava[broker.system].push(seconds);
      }
    }
  } finally {
    for (const { broker } of started) await broker.stop();
    removeFolder(folder);
  }
  const both = (pick: (load: Load) => number) => ({
    ottla: median(found.ottla.map(pick)),
    ...(hasApacheKafka ? { kafka: median(found.kafka.map(pick)) } : {}),
  });
  const how = `over TLS, ${RECORD_BYTES} B records, kcat`;
  const goal = { atMost: 0.5 };
  const note = 'kcat shares the cores';
  const java = { unit: 's', ottla: median(fromJava.ottla), kafka: median(fromJava.kafka), goal };
  return [
    ...(hasApacheKafka ? [{ name: `broker CPU to take a GB over TLS, ${RECORD_BYTES} B records, Java`, ...java }] : []),
    { name: `broker CPU to take a GB ${how}`, unit: 's', ...both((l) => l.produceCpu), goal },
    { name: `broker CPU to serve a GB ${how}`, unit: 's', ...both((l) => l.consumeCpu), goal },
    { name: `both without the kernel's share, ${how}`, unit: 's', ...both((l) => l.userCpu) },
    { name: `produced ${how}`, unit: 'MB/s', ...both((l) => l.produceMBps), note },
    { name: `consumed ${how}`, unit: 'MB/s', ...both((l) => l.consumeMBps), note },
  ];
}
