/**
 * Goal: without a controller, the page rejects a change within ten seconds, or soon afterwards calls it unknown. The page has a clock of
 * its own, which only the test moves.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { HttpAcceptor } from '../../../src/node/http/acceptor.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { TopicsEvent } from '../../../src/services/web-ui/api.ts';
import { clusters } from '../../server/broker/cluster-harness.ts';
import { ManualClock } from '../../support/clock.ts';
import { until } from '../../support/wait.ts';
import { EventReader } from './event-reader.ts';

const SOON_MS = 10_000;
const REJECTION = [
  503,
  { error: 'The cluster has no active controller, so nothing can be changed. See Doctor.', outcome: 'refused' },
];

const { startAll } = clusters();

async function brokerWithPage() {
  const broker = (await startAll([{ id: 1, roles: 'broker,controller' }])).get(1) as BrokerServer;
  const clock = new ManualClock();
  const http = { allowsRemote: false, allowedHosts: [], command: () => 'ottla' };
  const entry = new HttpAcceptor(broker, { ...http, clock, random: systemRandom, logger: silentLogger });
  onTestFinished(() => entry.close());
  entry.open();
  const { controller } = broker.internals;
  if (controller === undefined) throw new Error('the node is no controller');
  const creations = vi.spyOn(controller, 'createTopics').mockReturnValue();
  const loseController = () => vi.spyOn(broker.view, 'activeController').mockReturnValue(undefined);
  const whileTimeStands = <T>(what: string, probe: () => T | undefined | false) =>
    until(what, () => {
      clock.turn();
      return probe();
    });
  let answer: unknown[] | undefined;
  const askForTopic = async (): Promise<void> => {
    const response = await fetch(`${entry.url}/_/topics`, { method: 'POST', body: '{"name":"late"}' });
    answer = [response.status, await response.json()];
  };
  const answerSoon = () => {
    clock.advance(SOON_MS);
    return whileTimeStands('the page has answered', () => answer);
  };
  const answerAfterLooking = () => {
    clock.advance(SOON_MS);
    return until('the page has looked for the change', () => {
      clock.advance(100);
      return answer;
    });
  };
  return {
    url: entry.url,
    clock,
    answerAfterLooking,
    creations,
    loseController,
    whileTimeStands,
    askForTopic,
    answerSoon,
  };
}

test('a broker that knows no controller waits for an election, and never sends the change', async () => {
  const { creations, loseController, whileTimeStands, askForTopic, answerSoon } = await brokerWithPage();
  const looks = loseController();
  void askForTopic();
  await whileTimeStands('the page looks for the controller', () => looks.mock.calls.length > 0);
  expect(await answerSoon()).toEqual(REJECTION);
  expect(creations).not.toHaveBeenCalled();
});

test('an open list of topics learns that the controller is lost', async () => {
  const { url, clock, loseController } = await brokerWithPage();
  const stream = await EventReader.open(`${url}/_/topics/live`);
  onTestFinished(() => stream.close().catch(() => {}));
  const nextEvent = (): Promise<TopicsEvent> => {
    let event: TopicsEvent | undefined;
    void stream.next<TopicsEvent>('topics').then((next) => {
      event = next;
    });
    return until('an event has come', () => {
      clock.advance(100);
      return event;
    });
  };
  expect(await nextEvent()).toMatchObject({ hasController: true });
  loseController();
  expect(await nextEvent()).toMatchObject({ hasController: false, topics: [] });
});

test('a change whose controller is lost on the way may still be made, so it is unknown', async () => {
  const { creations, loseController, whileTimeStands, askForTopic, answerAfterLooking } = await brokerWithPage();
  void askForTopic();
  await whileTimeStands('the controller has the change', () => creations.mock.calls.length > 0);
  loseController();
  const error = expect.stringMatching(
    /^it is unknown whether topic late was created\. .*: ottla topics describe late /,
  );
  expect(await answerAfterLooking()).toEqual([503, { error, outcome: 'unknown' }]);
});
