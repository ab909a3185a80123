import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { apacheKafka, run } from './processes.ts';

const kafkaHome = process.env['KAFKA_REFERENCE_HOME'] ?? join(homedir(), '.cache/ottla-kafka-4.4.0');

/** Runs a program that must succeed, and returns the lines that it prints. */
export async function linesOf(command: string, args: string[]): Promise<string[]> {
  const { stdout, stderr, code } = await run(command, args, { timeoutMs: 100_000 });
  assert.equal(code, 0, stderr);
  return stdout.trim().split('\n');
}

/** Short runs need neither the C2 compiler nor a parallel garbage collector. */
export const FAST_JVM = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData'];

/** The class path of Apache Kafka's libraries. They are there once its script has run. */
export const KAFKA_LIBRARIES = join(kafkaHome, 'libs/*');

/** The options of `java` for a program with these libraries. */
export const WITH_KAFKA_LIBRARIES = [...FAST_JVM, '-Dlog4j2.level=OFF', '-cp', KAFKA_LIBRARIES];

let libraries: Promise<unknown> | undefined;

/** Runs a Java source file with the libraries of Apache Kafka. */
export async function runJava(path: string, ...args: string[]): Promise<string[]> {
  libraries ??= linesOf(apacheKafka, ['install']);
  await libraries;
  return linesOf(apacheKafka, ['run-class', '-Dkafka.log.level=OFF', path, ...args]);
}
