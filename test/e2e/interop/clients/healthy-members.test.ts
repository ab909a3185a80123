/**
 * Goal: no leniency harms a healthy group member. While the broker stalls or the link is slow, real clients have no more removals, lost
 * partitions, failed commits, duplicates or missing records than with `--like-kafka`. On a default broker they have no more warnings either.
 *
 * The members are written so that each count is 0 with `--like-kafka`, whatever the timing. So every broker must have 0, and a failure of
 * `--like-kafka` shows that a member is wrong.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, type ExpectStatic, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { createTempDir, isMissing, removeTempDir } from '../../../support/processes.ts';
import { LIBRDKAFKA_KIP_848, MAIN_CLIENTS, OTHER_CLIENTS } from './healthy-members/clients.ts';
import { BROKER_KINDS, play, type Scenario, type Stage } from './healthy-members/stage.ts';

const CLIENTS = IS_FULL_RUN ? [...MAIN_CLIENTS, ...OTHER_CLIENTS] : MAIN_CLIENTS;
const STALLS_MS = [700, 1600, 3000];

const directory = createTempDir();
afterAll(() => removeTempDir(directory));

async function expectNoHarm(expect: ExpectStatic, scenario: Scenario): Promise<void> {
  const results = await Promise.allSettled(BROKER_KINDS.map((kind) => play(scenario, kind, directory)));
  const found: Record<string, readonly string[]> = {};
  for (const [i, result] of results.entries()) {
    if (result.status === 'rejected') throw result.reason;
    const kind = BROKER_KINDS[i];
    for (const [client, harm] of result.value) {
      for (const [what, events] of Object.entries(harm)) {
        const isAllowed = (kind === 'test' && what === 'warnings') || scenario.allows?.some((each) => each === what);
        if (events.length > 0 && !isAllowed) found[`${kind}, ${client}: ${events.length} ${what}`] = events.slice(0, 3);
      }
    }
  }
  expect(found).toEqual({});
}

/** Each stall begins in the rebalance for a new member. */
async function joinAndStall(stage: Stage, stallsMs: readonly number[]): Promise<void> {
  for (const stallMs of stallsMs) {
    await stage.inEachGroup((group) => group.addMember());
    await stage.stall(stallMs);
    await sleep(1000);
  }
}

describe.skipIf(isMissing(...CLIENTS.flatMap(({ needs }) => needs)))('healthy members', () => {
  beforeAll(async () => {
    for (const client of CLIENTS) await client.build?.(directory);
  });
  // The tests mostly wait. In the full run, each has too many processes to share the machine: a starved proxy delays a reconnect
  // by over a second, which the leniencies do not cover (docs/internals/broker-details.md).
  const scenario = IS_FULL_RUN ? test : test.concurrent;

  scenario('the broker stalls for up to 3 s while members join', ({ expect }) =>
    expectNoHarm(expect, {
      clients: CLIENTS,
      size: 1 + STALLS_MS.length,
      run: (stage) => joinAndStall(stage, STALLS_MS),
    }),
  );

  scenario('the broker runs only for moments, while a new member waits for one with a slow record', ({ expect }) =>
    expectNoHarm(expect, {
      clients: CLIENTS,
      size: 2,
      async run(stage) {
        await stage.inEachGroup((group) => group.beginSlowRecord());
        await stage.inEachGroup((group) => group.addMember());
        // librdkafka looks for timeouts once a second. The long stalls make it reconnect, and the short ones slow that down.
        for (let i = 0; i < 21; i++) await stage.stall(i % 7 === 0 ? 1600 : 450);
        await stage.inEachGroup((group) => group.endSlowRecord());
      },
    }),
  );

  scenario('a member loses all its connections once, while another one joins', ({ expect }) =>
    expectNoHarm(expect, {
      clients: CLIENTS,
      size: 2,
      roundTripMs: 0,
      // With any broker, some clients notice a closed connection only through a commit that fails.
      allows: ['failedCommits', 'duplicates', 'warnings'],
      run: (stage) =>
        stage.inEachGroup((group) =>
          group.whileIdle(() => {
            stage.dropConnectionsOf(group.firstMember);
            // A commit would show at once that the member is alive.
            return Promise.all([group.addMember(), sleep(2500)]);
          }),
        ),
    }),
  );

  if (!IS_FULL_RUN) return;

  test('members join over a link with a round trip of 400 ms', ({ expect }) =>
    expectNoHarm(expect, {
      clients: CLIENTS,
      size: 3,
      roundTripMs: 400,
      async run(stage) {
        await stage.inEachGroup((group) => group.addMember());
        await stage.inEachGroup((group) => group.addMember());
      },
    }));

  test('a KIP-848 group of librdkafka grows to 12 while the broker stalls', ({ expect }) => {
    const stallsMs = Array.from({ length: 11 }, (_, i) => STALLS_MS[i % STALLS_MS.length] ?? 0);
    return expectNoHarm(expect, {
      clients: [LIBRDKAFKA_KIP_848],
      size: 12,
      run: (stage) => joinAndStall(stage, stallsMs),
    });
  });
});
