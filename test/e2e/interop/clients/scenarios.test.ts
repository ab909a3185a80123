/** Goal: with real applications, every front names the true cause in the same words, and a wait for a group loses no record. */
import { describe, test } from 'vitest';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { isMissing } from '../../../support/processes.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { type Library, NEEDED_PROGRAMS, type Protocol } from '../../scenarios/applications.ts';
import { Stage } from '../../scenarios/environment.ts';
import { playLive } from '../../scenarios/interfaces.ts';
import { on, TOPIC } from '../../scenarios/scenario.ts';
import { SCENARIOS, scenarioNamed } from '../../scenarios/table.ts';

/** These have the three libraries, both protocols, and one broker and three. */
const FEW_SCENARIOS = ['hangs-kafkajs', 'crashes-and-closes', 'killed-java', 'short-lived-admin-clients'];
const ROUNDS = IS_FULL_RUN ? 10 : 3;
const CLIENTS: [Library, Protocol][] = [
  ['java', 'consumer'],
  ['java', 'classic'],
  ['librdkafka', 'consumer'],
  ['librdkafka', 'classic'],
  ['kafkajs', 'classic'],
];

describe.skipIf(isMissing(...NEEDED_PROGRAMS)).concurrent('real applications', { timeout: 400_000 }, () => {
  test.for(IS_FULL_RUN ? SCENARIOS : FEW_SCENARIOS.map(scenarioNamed))(
    'every interface is right about $name',
    async (scenario, { expect }) => {
      expect(await playLive(scenario)).toEqual([]);
    },
  );

  test.for(CLIENTS)(
    'a new group of %s (%s) at latest gets the record that follows the wait',
    async ([library, protocol], { expect }) => {
      const stage = await Stage.open(on(library, protocol, 1, 1));
      try {
        await stage.write(1);
        for (let round = 1; round <= ROUNDS; round++) {
          const group = `round-${round}`;
          const application = stage.start({ 'group.id': group, 'auto.offset.reset': 'latest' });
          await stage.kafka.waitForGroup(group, LONG_TIMEOUT);
          await stage.kafka.produce(TOPIC, ['awaited']);
          const [, offset] = await application.untilPrinted(/handled 0 (\d+)\n/);
          expect(Number(offset)).toBe(round);
          await stage.kill(application);
        }
      } finally {
        await stage.end();
      }
    },
  );
});
