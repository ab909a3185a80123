/** Goal: the doctor names the partitions whose records a broker has lost, and says what became of them. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { RuleContext } from '../../../src/admin/doctor/context.ts';
import { startBroker } from '../../../src/index.ts';
import type { ReplicaLoss } from '../../../src/server/broker/broker-view.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { until } from '../../support/wait.ts';
import { foundBy } from './harness.ts';

test('a single broker reports a removed partition directory until the topic is deleted', async () => {
  const dataDir = createTempDir();
  const first = await startBroker({ dataDir, topics: ['orders', 'kept'] });
  for (const topic of ['orders', 'kept']) await first.produce(topic, [{ value: 'a' }, { value: 'b' }]);
  await first.close();
  rmSync(join(dataDir, 'orders-0'), { recursive: true });
  const broker = await startBroker({ dataDir });
  onTestFinished(() => broker.close().then(() => removeTempDir(dataDir)));
  // On a busy machine, a doctor that takes too long counts as one without findings.
  await until('the doctor has a finding', async () => (await broker.doctor()).length > 0);
  expect(await broker.doctor()).toEqual([
    {
      rule: 'records-lost',
      severity: 'problem',
      about: { topic: 'orders', partition: 0, node: 1 },
      sentence:
        'Broker 1 has lost records of orders-0: files were removed from its data directory, or its disk lost them. No other replica has them, and new records reuse their offsets.',
      evidence: ['orders-0 had records up to offset 1'],
      command: expect.stringContaining('topics describe orders'),
      commandPurpose: 'To see the replicas and configs of the topic',
    },
  ]);
  await broker.deleteTopic('orders');
  expect(await broker.doctor()).toEqual([]);
});

test.each<[ReplicaLoss['state'], number[], string, string]>([
  ['waiting', [3, 1], 'problem', 'There is no leader until brokers 1 and 3, which may have them, are back.'],
  ['waiting', [], 'problem', 'It does not lead while another replica may have them.'],
  ['copying', [], 'warning', 'It is fetching them from the leader.'],
  ['restored', [], 'warning', 'It is back in sync.'],
])(
  'in a cluster, a loss in the state %s for the brokers %j is one finding with its outcome',
  (state, awaited, severity, outcome) => {
    const losses = [4, 0].map((partition) => ({ topic: 't', partition, formerEndOffset: undefined, state, awaited }));
    const facts = {
      prefix: { command: 'ottla', bootstrapServers: 'localhost:9092' },
      brokerView: { nodeId: 2, lostReplicas: () => losses },
    } as unknown as RuleContext;
    const [finding, ...others] = foundBy('records-lost', facts);
    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity, about: { topic: 't', node: 2 }, evidence: [] });
    expect(finding?.sentence).toMatch(/^Broker 2 has lost records of t-0 and t-4: /);
    expect(finding?.sentence).toContain(outcome);
  },
);
