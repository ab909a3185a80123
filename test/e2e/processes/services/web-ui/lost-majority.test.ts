/**
 * Goal: when controllers die, the page and `ottla doctor` say so, and claim nothing that they do not know.
 * `rejected-changes.test.ts` checks how long a person waits for a rejection.
 */

import { afterEach, expect, test } from 'vitest';
import { command as tool } from '../../../../../src/cli/ottla/doctor/command.ts';
import { type RunningCluster, startCluster } from '../../../../../src/index.ts';
import type { ClusterHealth, ClusterOverview, Diagnosis } from '../../../../../src/services/web-ui/api.ts';
import { EventReader } from '../../../../services/web-ui/event-reader.ts';
import { freePort } from '../../../../support/processes.ts';
import { runCaptured } from '../../../../support/tool-io.ts';
import { until } from '../../../../support/wait.ts';

let cluster: RunningCluster | undefined;
afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

const placeOf = ({ nodes }: RunningCluster, id: number): string => {
  const node = nodes.find((candidate) => candidate.id === id);
  return `${node?.host}:${node?.port}`;
};

async function diagnosisOf(address: string): Promise<Diagnosis> {
  return (await (await fetch(`http://${address}/_/doctor`)).json()) as Diagnosis;
}

async function healthOf(address: string): Promise<ClusterHealth> {
  return (await (await fetch(`http://${address}/_/cluster/health`)).json()) as ClusterHealth;
}

async function viewOf(address: string): Promise<ClusterOverview> {
  const stream = await EventReader.open(`http://${address}/_/cluster/live`);
  const view = await stream.next<ClusterOverview>('cluster');
  await stream.close();
  return view;
}

const rulesOf = ({ findings }: Diagnosis): string[] => findings.map(({ rule }) => rule);

test('the web UI follows the quorum while one controller dies, then the majority, then one comes back', {
  timeout: 180_000,
}, async () => {
  cluster = await startCluster({ port: await freePort(), brokers: 3, topics: ['orders'] });
  const started = cluster;
  const { activeController: first } = await viewOf(placeOf(started, 1));
  const [second = 0, last = 0] = [1, 2, 3].filter((id) => id !== first);
  const address = placeOf(started, last);

  await started.kill(first);
  const { activeController, nodes } = await viewOf(address);
  expect(activeController).not.toBe(first);
  expect(nodes.find(({ id }) => id === first)).toMatchObject({
    isActiveController: false,
    process: { state: 'stopped' },
  });
  const missing = await until('the doctor tells of the broker', async () => {
    const diagnosis = await diagnosisOf(address);
    return rulesOf(diagnosis).includes('broker-missing') && rulesOf(diagnosis).includes('controller-missing')
      ? diagnosis
      : undefined;
  });
  expect(rulesOf(missing)).toEqual(['broker-missing', 'controller-missing']);
  expect(missing.findings[0]?.sentence).toMatch(
    new RegExp(`^Broker ${first} is offline: \\d+ partitions? (is|are) under-replicated\\.`),
  );
  expect(missing.findings[0]?.command).toContain(`cluster start ${first} `);
  expect(missing.findings[1]?.evidence.join()).not.toMatch(/\d days/);

  await started.kill(second);
  const { code, stdout } = await runCaptured(tool, ['--bootstrap-server', address, '--output', 'json']);
  expect(code).toBe(1);
  const { findings, checked } = JSON.parse(stdout) as Diagnosis;
  expect(findings[0]).toMatchObject({ rule: 'no-active-controller', severity: 'problem' });
  expect(findings.map(({ rule, about }) => [rule, about.node])).toContainEqual(['broker-silent', second]);
  for (const state of ['all brokers answer', 'all replicas are in sync', 'all controllers follow']) {
    expect(checked).not.toContain(state);
  }
  const lost = await until('the page tells of it', async () => {
    const diagnosis = await diagnosisOf(address);
    return rulesOf(diagnosis)[0] === 'no-active-controller' ? diagnosis : undefined;
  });
  expect(lost.findings[0]?.sentence).toMatch(
    /^The cluster has no active controller: only 1 of 3 controllers answers, and 2 are needed\./,
  );
  expect(lost.findings[0]?.command).toContain('ottla start --brokers 3 --data-dir ');

  // No controller has fenced the second broker.
  expect(await healthOf(address)).toEqual({ downBrokers: [first, second].sort(), hasController: false });

  const response = await fetch(`http://${address}/_/topics`, { method: 'POST', body: '{"name":"late"}' });
  expect([response.status, await response.json()]).toEqual([
    503,
    { error: 'The cluster has no active controller, so nothing can be changed. See Doctor.', outcome: 'refused' },
  ]);

  await started.start(second);
  const isBack = async () => !rulesOf(await diagnosisOf(address)).includes('no-active-controller');
  await until('the page knows the new state', isBack);
  expect(rulesOf(await diagnosisOf(address))).toContain('broker-missing');
  // Nobody makes the change after the person was told that it failed.
  expect((await viewOf(address)).partitions.map(({ topic }) => topic)).not.toContain('late');
});
