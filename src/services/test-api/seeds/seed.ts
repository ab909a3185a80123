/**
 * Writes and stores a seed (a test fixture): on each `seed` call, or at startup once per data directory. The pending
 * marker records an interrupted operation (`work`). A store update replaces the entries that match `like` with `by`.
 */

import type { KafkaClient } from '../../../client/index.ts';
import { hintedKafkaError } from '../../../common/base/text/hint.ts';
import { withClusterLock } from '../cluster-lock.ts';
import type { TestApiSession } from '../session.ts';
import type { TestCluster } from '../test-cluster.ts';
import { planSeed, readOffsetRanges } from './apply/plan.ts';
import { resumeSeed, writeAndStoreSeed } from './apply/resumable.ts';
import { findTopics } from './apply/topics.ts';
import { changedResources } from './changes.ts';
import type { ParsedSeed } from './parse/parse.ts';
import { seedError } from './parse/source-location.ts';
import { digestOf, type SeedSource, type StoredSeedSource } from './source.ts';
import { openSeed, withSeedCopies } from './store/copies.ts';
import { migrateLegacySeed } from './store/legacy-seeds.ts';
import { interruptedMessage, readPendingMarker, removePendingMarker } from './store/pending.ts';
import { isVersionOf, readSeedStore, type StoredSeed, updateSeedStore, writeSeedStore } from './store/seed-store.ts';
import type { SeedResult } from './types.ts';

const MAX_NAMES_SHOWN = 5;

/** An earlier version is needed only for comparison, so an unreadable one must not block its replacement. */
function openPreviousVersion(target: TestCluster, { source }: StoredSeed): Promise<ParsedSeed | undefined> {
  return openSeed(target, source).catch(() => undefined);
}

/** Throws KafkaError when a changed seed would append to the records of its earlier version. */
async function checkReplaceable(client: KafkaClient, before: ParsedSeed | undefined, after: ParsedSeed): Promise<void> {
  const changed = before === undefined ? [] : (await changedResources(before, after)).topics;
  const topics = after.topics.filter(
    ({ name }) => changed.includes(name) || !before?.topics.some((topic) => topic.name === name),
  );
  const found = await findTopics(
    client,
    topics.map(({ name }) => name),
  );
  for (const { name, location } of topics) {
    const topic = found.get(name);
    const ranges = topic === undefined ? [] : [...(await readOffsetRanges(client, [topic])).values()];
    if (ranges.some(({ first, end }) => end > first))
      throw seedError(
        location,
        `: the seed has changed for the topic ${name}, which has records; clear, and seed again`,
      );
  }
}

/**
 * Seeds are serialized with each other and with the calls that clear a broker, so each knows which changes are its own.
 */
function withSeed<T>(
  session: TestApiSession,
  source: SeedSource,
  action: (client: KafkaClient, storedSource: StoredSeedSource) => Promise<T>,
): Promise<T> {
  return withClusterLock(session, () =>
    session.withClient((client) =>
      withSeedCopies(session.target, source, (storedSource) => {
        migrateLegacySeed(session.target, source, storedSource);
        return action(client, storedSource);
      }),
    ),
  );
}

/** A repeated seed, changed or not, writes no records to a non-empty topic. Throws KafkaError. */
export function seed(session: TestApiSession, input: SeedSource): Promise<SeedResult> {
  const { target } = session;
  return withSeed(session, input, async (client, source) => {
    const parsed = await openSeed(target, source);
    const before = readSeedStore(target).seeds.find(isVersionOf({ origin: 'call', source }));
    const entry = { origin: before?.origin ?? 'call', source, written: before?.written };
    const isSame = before !== undefined && digestOf(before.source) === source.digest;
    const resumeFrom = isSame ? before.unfinished : undefined;
    if (before !== undefined && !isSame)
      await checkReplaceable(client, await openPreviousVersion(target, before), parsed);
    const options = { resumeFrom, skipsNonEmptyTopics: before !== undefined && resumeFrom === undefined };
    const plan = await planSeed(session, client, parsed, options);
    const pending = readPendingMarker(target);
    const interruptedWarning =
      pending === undefined || pending.work?.kind === 'seed' ? undefined : interruptedMessage(pending);
    // The existing records may be a partial write of this seed.
    if (interruptedWarning !== undefined && plan.progress.filled?.length)
      throw hintedKafkaError('INVALID_REQUEST', interruptedWarning);
    const records = await writeAndStoreSeed(session, client, entry, plan);
    const isRepaired = pending?.work?.kind === 'reseed' && readSeedStore(target).seeds.length === 1;
    if (isRepaired) removePendingMarker(target);
    const warnings = [
      ...(interruptedWarning === undefined || isRepaired ? [] : [interruptedWarning.toString()]),
      ...plan.warnings,
    ];
    const { topics, schemas, groups } = parsed;
    return {
      topics: topics.length,
      schemas: schemas.length,
      records,
      groups: groups.length,
      ...(warnings.length > 0 && { warnings }),
    };
  });
}

/**
 * Returns warnings, including one when topics or groups that an earlier startup wrote have changed in the seed. Throws
 * KafkaError.
 */
export function seedAtStartup(session: TestApiSession, input: SeedSource): Promise<readonly string[]> {
  const { target } = session;
  return withSeed(session, input, async (client, source) => {
    const find = () => readSeedStore(target).seeds.find(isVersionOf({ origin: 'start', source }));
    const stored = find();
    if (stored !== undefined) await resumeSeed(session, client, stored);
    const before = find();
    const entry = { origin: 'start', source, written: before?.written } as const;
    const parsed = await openSeed(target, source);
    if (before !== undefined && digestOf(before.source) === source.digest) {
      if (before.origin !== 'start') updateSeedStore(target, { like: entry, by: entry });
      return parsed.warnings;
    }
    const { topics = [], groups = [] } = before?.written ?? {};
    const only = {
      topics: parsed.topics.map(({ name }) => name).filter((name) => !topics.includes(name)),
      groups: parsed.groups.map(({ id }) => id).filter((id) => !groups.includes(id)),
    };
    const earlier = before && (await openPreviousVersion(target, before));
    const changed = earlier === undefined ? { topics, groups } : await changedResources(earlier, parsed);
    const plan = await planSeed(session, client, parsed, { only });
    await writeAndStoreSeed(session, client, entry, plan);
    const { warnings } = plan;
    const names = [...changed.topics, ...changed.groups];
    if (names.length === 0) return warnings;
    const { seeds, shapes: topicSpecs } = readSeedStore(target);
    writeSeedStore(target, { seeds, shapes: topicSpecs.filter(({ name }) => !changed.topics.includes(name)) });
    const nameList = names.slice(0, MAX_NAMES_SHOWN).join(', ') + (names.length > MAX_NAMES_SHOWN ? ' and more' : '');
    const hint = 'ottla clear --reseed replaces all records with the new seed, and needs --allow-control';
    return [
      ...warnings,
      `${source.name ?? 'the seed'} has changed, and the data of ${nameList} stays as it is; ${hint}`,
    ];
  });
}
