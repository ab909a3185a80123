/** Compares two versions of a seed (a test fixture). */
import { createHash } from 'node:crypto';
import { StepBudget } from '../../../common/base/async/steps.ts';
import { sleep, systemClock } from '../../../common/base/clock.ts';
import type { ParsedSeed, ParsedTopic } from './parse/parse.ts';
import { RECORDS_PER_CHUNK, recordsOf } from './parse/records-file.ts';
import type { SeedResources } from './store/seed-store.ts';

const contentOf = (resource: unknown): string =>
  JSON.stringify(resource, (name, value) => (['location', 'file', 'records'].includes(name) ? undefined : value));

async function digestOfRecords(topic: ParsedTopic): Promise<string> {
  const hash = createHash('sha256');
  const textOf = (bytes: Buffer | null | undefined) => bytes?.toString('latin1');
  for await (const records of recordsOf(topic)) {
    for (const { key, value, headers, partition, timestampMs, relativeMs, needsSchema } of records) {
      const texts = [textOf(key), textOf(value), headers.map((header) => [header.key, textOf(header.value)])];
      hash.update(JSON.stringify([texts, partition, timestampMs, relativeMs, needsSchema]));
    }
  }
  return hash.digest('hex');
}

/**
 * Stored copies are content-addressed, so files with the same path need not be read. Different files may still have the
 * same records.
 */
async function hasSameRecords(old: ParsedTopic, current: ParsedTopic): Promise<boolean> {
  const [one, other] = [old, current].map(({ file }) => JSON.stringify([file?.content, file?.needsSchema]));
  const digestOf = (topic: ParsedTopic) => digestOfRecords(one === other ? { ...topic, file: undefined } : topic);
  return (await digestOf(old).catch(() => '')) === (await digestOf(current));
}

/** The topics and groups that are in both seeds but differ. */
export async function changedResources(before: ParsedSeed, after: ParsedSeed): Promise<SeedResources> {
  const oldTopics = new Map(before.topics.map((topic) => [topic.name, topic]));
  const oldGroups = new Map(before.groups.map((group) => [group.id, group]));
  const topics: string[] = [];
  const budget = new StepBudget(RECORDS_PER_CHUNK);
  for (const topic of after.topics) {
    if (budget.shouldYield(1 + topic.records.length)) await sleep(systemClock, 0);
    const old = oldTopics.get(topic.name);
    if (old && (contentOf(old) !== contentOf(topic) || !(await hasSameRecords(old, topic)))) topics.push(topic.name);
  }
  const groups = after.groups.filter((group) => contentOf(oldGroups.get(group.id) ?? group) !== contentOf(group));
  return { topics, groups: groups.map(({ id }) => id) };
}
