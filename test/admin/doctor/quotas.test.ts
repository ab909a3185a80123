/** Goal: the doctor and the metrics say which quota holds a client back, for as long as that quota exists. */
import { expect, test } from 'vitest';
import type { Diagnosis } from '../../../src/services/web-ui/api.ts';
import { brokers } from '../../server/broker/harness.ts';
import { QuotaClient } from '../../support/quota-client.ts';
import { skipTime } from '../../support/skip-time.ts';
import { until } from '../../support/wait.ts';

const { start, connect } = brokers();

test('a slow producer and a consumer that gets nothing are reported', async () => {
  const broker = await start({ page: true, topics: ['t'] });
  const client = async (clientId: string) => new QuotaClient(await connect(broker), clientId);
  const get = (path: string) => fetch(`http://127.0.0.1:${broker.port}${path}`);
  const findings = async () => ((await (await get('/_/doctor')).json()) as Diagnosis).findings;
  const admin = await client('admin');
  const entity = { user: null, 'client-id': 'billing' };
  await admin.setQuotas(entity, { producer_byte_rate: 1000, consumer_byte_rate: 2000 });
  await (await client('billing')).produce('t', 50_000);
  await (await client('billing')).fetch('t', 0);

  const alter = '--alter --entity-type users --entity-default --entity-type clients --entity-name billing --add-config';
  expect(await findings()).toMatchObject([
    { rule: 'starved', severity: 'problem', command: expect.stringContaining(`${alter} consumer_byte_rate=20000`) },
    {
      rule: 'throttled',
      severity: 'warning',
      sentence:
        'Client "billing" at 127.0.0.1 is throttled by the quota producer_byte_rate=1000 of the default user with client id "billing".',
      command: expect.stringContaining(`${alter} producer_byte_rate=10000`),
    },
  ]);
  const labels = '{quota="producer_byte_rate",user="<default>",client_id="billing",ip=""}';
  const metrics = await (await get('/metrics')).text();
  expect(metrics).toContain(`kafka_server_quota_throttled_total${labels} 1\n`);
  expect(metrics).toContain(`kafka_server_quota_throttle_seconds_total${labels} 40.`);

  await admin.setQuotas(entity, { producer_byte_rate: 10_000, consumer_byte_rate: null });
  // The web UI caches its diagnosis.
  skipTime(20_000);
  await until('the findings are gone', async () => (await findings()).length === 0);
});
