/** Goal: Flow marks the producer whose transaction blocks a group, without visiting every group for each edge. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClientCollector } from '../../../../src/services/web-ui/clients/client-collector.ts';
import type { FlowEvent } from '../../../../src/services/web-ui/flow/api.ts';
import { flowRoutes } from '../../../../src/services/web-ui/flow/flow.ts';
import { ManualClock } from '../../../support/clock.ts';
import { until } from '../../../support/wait.ts';
import { Tab } from '../memory-logs.ts';

test('only the edge to the topic of the blocked group is marked', async () => {
  const names = Array.from({ length: 50 }, (_, at) => `topic-${at}`);
  let readCount = 0;
  const groups = names.map((topic, at) => ({
    groupId: topic,
    reads: [],
    get status() {
      readCount++;
      return { topics: [topic], transactionalId: at === 7 ? 'payer' : null };
    },
  }));
  const writes = names.map((topic) => ({ topic, recordsPerSecond: 1 }));
  const clients = [{ summary: { clientId: 'app' }, transactionalId: 'payer', reads: [], writes }];
  const snapshot = {
    applications: [{ id: 'app', groups: [], clients }],
    lagSnapshot: { groups, topics: names.map((name) => ({ name })) },
  };
  const spy = vi.spyOn(ClientCollector, 'of').mockReturnValue({ warmUp() {}, collect: () => snapshot } as never);
  onTestFinished(() => spy.mockRestore());
  const tab = new Tab();
  const result = await flowRoutes({ clock: new ManualClock() } as never)[0]?.handle({} as never);
  if (result !== undefined && 'events' in result) await result.events(tab);
  const { edges } = (await until('the tab has the graph', () => tab.events[0])).data as FlowEvent;
  expect(edges.filter(({ holdsReaders }) => holdsReaders)).toMatchObject([{ topic: 'topic-7' }]);
  expect(readCount).toBeLessThan(5 * names.length);
});
