/** Apache Kafka 3.9 in KRaft mode: the reference for what old clients get. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BackgroundProcess, repository, run } from './processes.ts';
import { until } from './wait.ts';

const SCRIPT = join(repository, 'test/support/apache-kafka/old-kafka');

/** Formats `directory/data`, and starts a node on it. The first call fetches the jars. */
export async function startKafka3(
  directory: string,
  clusterId: string,
  properties: Readonly<Record<string, string>>,
): Promise<BackgroundProcess> {
  const path = join(directory, 'server.properties');
  const all = { 'log.dirs': join(directory, 'data'), 'log.cleaner.dedupe.buffer.size': '8388608', ...properties };
  writeFileSync(
    path,
    Object.entries(all)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
  );
  const format = ['kafka.tools.StorageTool', 'format', '-t', clusterId, '-c', path];
  const { code, stdout, stderr } = await run(SCRIPT, ['3.9', 'run-class', ...format], { timeoutMs: 300_000 });
  if (code !== 0) throw new Error(`kafka-storage format ended with ${code}: ${stdout}${stderr}`);
  const kafka = new BackgroundProcess(SCRIPT, ['3.9', 'run-class', 'kafka.Kafka', path]);
  const hasStarted = (): boolean => {
    if (kafka.exit !== undefined) throw new Error(`Kafka ended with ${kafka.exit.code}: ${kafka.stderr.slice(-2000)}`);
    return kafka.stderr.includes('Kafka Server started');
  };
  await until('Kafka 3.9 has started', hasStarted, 180_000);
  return kafka;
}
