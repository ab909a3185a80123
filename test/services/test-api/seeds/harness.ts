/** Parts that the tests of seeds share. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { listConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { unwrapResults } from '../../../../src/client/results.ts';
import type { SuiteHelpers } from '../../../../src/index.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

interface Reachable {
  readonly bootstrapServers: string;
}

/** A directory that ends with the test. */
export function directoryWith(files: Readonly<Record<string, string | Buffer>> = {}): string {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  return directory;
}

/** The path of `kafka.yaml` in a new directory. */
export function seedFile(text: string | Buffer, others: Readonly<Record<string, string | Buffer>> = {}): string {
  return join(directoryWith({ 'kafka.yaml': text, ...others }), 'kafka.yaml');
}

export async function withAdmin<T>(
  { bootstrapServers }: Reachable,
  work: (client: KafkaClient) => Promise<T>,
): Promise<T> {
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', bootstrapServers]]));
  return work(client).finally(() => client.close());
}

export async function valuesOf(broker: SuiteHelpers, topic: string): Promise<(string | null)[]> {
  return (await broker.records(topic)).map(({ value }) => value);
}

/** The committed offsets of a group by `topic-partition`. */
export function committed(broker: Reachable, group: string): Promise<Record<string, number | undefined>> {
  return withAdmin(broker, async (client) => {
    const offsets = unwrapResults(await listConsumerGroupOffsets(client, new Map([[group, undefined]]))).get(group);
    return Object.fromEntries(Array.from(offsets ?? [], ([name, found]) => [name, found.committed?.offset]));
  });
}
