/**
 * Measures the processor time of a broker per gigabyte over TLS; each broker chooses its cipher. kcat sends many small TLS
 * records, and Java's producer sends full ones. So both produce.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemRandom } from '../../src/common/base/random.ts';
import { createCa, issueCertificate } from '../../src/common/security/certificates/certificates.ts';
import { apacheKafka, createTempDir, freePort, isInstalled, removeTempDir, run } from '../../test/support/processes.ts';
import { type Contestant, exactCpuSeconds, loadRows, warmPageCache } from '../broker-load.ts';
import { startFloor } from '../floor/start.ts';
import { hasApacheKafka, median, type Row, type System, startBroker, systems } from '../support.ts';

const RECORD_BYTES = 1024;
const ROUND_BYTES = 300e6;

function writeStores(directory: string) {
  const common = { nowMs: Date.now(), random: systemRandom };
  const authority = createCa({ ...common, subject: 'CN=Bench CA' });
  const { key, certificate } = issueCertificate(authority, { ...common, subject: 'CN=broker', hosts: ['localhost'] });
  const files = { caFile: join(directory, 'ca.pem'), keyStoreFile: join(directory, 'broker.pem') };
  writeFileSync(files.caFile, authority.certificate);
  writeFileSync(files.keyStoreFile, key + certificate, { mode: 0o600 });
  return files;
}

function kcatTarget(bootstrap: string, caFile: string): string[] {
  return ['-b', bootstrap, '-X', 'security.protocol=ssl', '-X', `ssl.ca.location=${caFile}`];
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
  const properties = [
    `bootstrap.servers=localhost:${tlsPort}`,
    'security.protocol=SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${caFile}`,
  ];
  return { name: system, server: broker, target: kcatTarget(`localhost:${tlsPort}`, caFile), properties };
}

/** The broker's processor time in seconds for a GB from Java's producer, whose batches are as large as kcat's. */
async function takeFromJava({ server, properties }: Started, topic: string, sizeBytes: number): Promise<number> {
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
  warmPageCache(server.directory, sizeBytes);
  const before = exactCpuSeconds(server.pid);
  const { code, stderr } = await run(apacheKafka, ['kafka-producer-perf-test', ...args], { timeoutMs: 300_000 });
  if (code !== 0) throw new Error(`Java's producer ended with ${code}: ${stderr}`);
  return ((exactCpuSeconds(server.pid) - before) * 1e9) / sizeBytes;
}

type Started = Awaited<ReturnType<typeof startWithTls>>;

async function javaRow(runs: number, brokers: readonly Started[]): Promise<Row> {
  const found: Record<System, number[]> = { ottla: [], kafka: [] };
  // Round 0 does not count: Java's producer has other versions of the requests, and a producer id.
  for (let round = 0; round <= runs; round++) {
    for (const started of brokers) {
      const seconds = await takeFromJava(started, `java-${round}`, ROUND_BYTES);
      if (round > 0) found[started.name].push(seconds);
    }
  }
  const name = `broker CPU to store a GB, TLS, ${RECORD_BYTES} B records, Java`;
  return { name, unit: 's', ottla: median(found.ottla), kafka: median(found.kafka) };
}

export async function cpuPerGigabyteOverTls(runs: number): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const directory = createTempDir();
  const stores = writeStores(directory);
  const brokers: Started[] = [];
  const server = await startFloor(stores.keyStoreFile);
  const floor: Contestant = { name: 'floor', server, target: kcatTarget(server.bootstrap, stores.caFile) };
  try {
    for (const system of systems) brokers.push(await startWithTls(system, stores));
    const rows = await loadRows(runs, [...brokers, floor], {
      recordBytes: RECORD_BYTES,
      roundBytes: ROUND_BYTES,
      how: `TLS, ${RECORD_BYTES} B records, kcat`,
    });
    return hasApacheKafka ? [...rows, await javaRow(runs, brokers)] : rows;
  } finally {
    for (const started of [...brokers, floor]) await started.server.stop({ signal: 'SIGKILL' });
    removeTempDir(directory);
  }
}
