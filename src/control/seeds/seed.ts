/** Writes and stores a seed: on each `seed` call, or at startup once per data directory. */

import { KafkaError } from '../../base/kafka-error.ts';
import type { KafkaClient } from '../../client/index.ts';
import type { Session } from '../session.ts';
import type { Target } from '../target.ts';
import { inTurn } from '../turns.ts';
import { changedParts } from './changes.ts';
import { openSeed, withCopies } from './keeping/copies.ts';
import { adoptEarlier } from './keeping/earlier-release.ts';
import { changeMemory, isVersionOf, type RememberedSeed, readMemory, writeMemory } from './keeping/memory.ts';
import { dropPending, readPending, unfinishedText } from './keeping/pending.ts';
import type { ParsedSeed } from './reading/parse.ts';
import { seedError } from './reading/place.ts';
import { digestOf, type KeptSource, type SeedSource } from './source.ts';
import type { SeedResult } from './types.ts';
import { planSeed, presentRanges } from './writing/plan.ts';
import { resume, writeRemembered } from './writing/remembered.ts';
import { findTopics } from './writing/topics.ts';

const MAX_NAMES_SHOWN = 5;

/** An earlier version is needed only for comparison, so an unreadable one must not block its replacement. */
function openEarlier(target: Target, { source }: RememberedSeed): Promise<ParsedSeed | undefined> {
  return openSeed(target, source).catch(() => undefined);
}

/** Throws KafkaError when a changed seed would append to the records of its earlier version. */
async function checkReplaceable(client: KafkaClient, before: ParsedSeed | undefined, after: ParsedSeed): Promise<void> {
  const changed = before === undefined ? [] : (await changedParts(before, after)).topics;
  const topics = after.topics.filter(
    ({ name }) => changed.includes(name) || !before?.topics.some((topic) => topic.name === name),
  );
  const found = await findTopics(
    client,
    topics.map(({ name }) => name),
  );
  for (const { name, place } of topics) {
    const topic = found.get(name);
    const ranges = topic === undefined ? [] : [...(await presentRanges(client, [topic])).values()];
    if (ranges.some(({ first, end }) => end > first))
      throw seedError(place, `: the seed has changed for the topic ${name}, which has records; clear, and seed again`);
  }
}

/**
 * Seeds are serialized with each other and with the calls that clear a broker, so each knows which changes are its own.
 */
function withSeed<T>(
  session: Session,
  source: SeedSource,
  work: (client: KafkaClient, kept: KeptSource) => Promise<T>,
): Promise<T> {
  return inTurn(session, () =>
    session.withClient((client) =>
      withCopies(session.target, source, (kept) => {
        adoptEarlier(session.target, source, kept);
        return work(client, kept);
      }),
    ),
  );
}

/** A repeated seed, changed or not, writes no records to a non-empty topic. Throws KafkaError. */
export function seed(session: Session, given: SeedSource): Promise<SeedResult> {
  const { target } = session;
  return withSeed(session, given, async (client, source) => {
    const parsed = await openSeed(target, source);
    const before = readMemory(target).seeds.find(isVersionOf({ origin: 'call', source }));
    const entry = { origin: before?.origin ?? 'call', source, written: before?.written };
    const isSame = before !== undefined && digestOf(before.source) === source.digest;
    const resumes = isSame ? before.unfinished : undefined;
    if (before !== undefined && !isSame) await checkReplaceable(client, await openEarlier(target, before), parsed);
    const options = { resumes, fillsOnlyEmpty: before !== undefined && resumes === undefined };
    const plan = await planSeed(session, client, parsed, options);
    const pending = readPending(target);
    const doubt = pending === undefined || pending.work?.kind === 'seed' ? undefined : unfinishedText(pending);
    // The existing records may be a partial write of this seed.
    if (doubt !== undefined && plan.progress.filled?.length) throw new KafkaError('INVALID_REQUEST', doubt);
    const records = await writeRemembered(session, client, entry, plan);
    const isMended = pending?.work?.kind === 'reseed' && readMemory(target).seeds.length === 1;
    if (isMended) dropPending(target);
    const warnings = [...(doubt === undefined || isMended ? [] : [doubt]), ...plan.warnings];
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
export function seedAtStart(session: Session, given: SeedSource): Promise<readonly string[]> {
  const { target } = session;
  return withSeed(session, given, async (client, source) => {
    const find = () => readMemory(target).seeds.find(isVersionOf({ origin: 'start', source }));
    const broken = find();
    if (broken !== undefined) await resume(session, client, broken);
    const before = find();
    const entry = { origin: 'start', source, written: before?.written } as const;
    const parsed = await openSeed(target, source);
    if (before !== undefined && digestOf(before.source) === source.digest) {
      if (before.origin !== 'start') changeMemory(target, { like: entry, by: entry });
      return parsed.warnings;
    }
    const { topics = [], groups = [] } = before?.written ?? {};
    const only = {
      topics: parsed.topics.map(({ name }) => name).filter((name) => !topics.includes(name)),
      groups: parsed.groups.map(({ id }) => id).filter((id) => !groups.includes(id)),
    };
    const earlier = before && (await openEarlier(target, before));
    const changed = earlier === undefined ? { topics, groups } : await changedParts(earlier, parsed);
    const plan = await planSeed(session, client, parsed, { only });
    await writeRemembered(session, client, entry, plan);
    const { warnings } = plan;
    const names = [...changed.topics, ...changed.groups];
    if (names.length === 0) return warnings;
    const { seeds, shapes } = readMemory(target);
    writeMemory(target, { seeds, shapes: shapes.filter(({ name }) => !changed.topics.includes(name)) });
    const shown = names.slice(0, MAX_NAMES_SHOWN).join(', ') + (names.length > MAX_NAMES_SHOWN ? ' and more' : '');
    const remedy = 'ottla clear --reseed replaces all records with the new seed, and needs --allow-control';
    return [
      ...warnings,
      `${source.name ?? 'the seed'} has changed, and the data of ${shown} stays as it is; ${remedy}`,
    ];
  });
}
