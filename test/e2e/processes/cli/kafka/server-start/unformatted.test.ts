/** Goal: KRaft nodes on unformatted directories agree on one cluster id, or are rejected before they write. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePort } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { newMachine } from './machine.ts';

const TIMEOUT_MS = 120_000;

function kraftMachine() {
  const machine = newMachine();
  return {
    ...machine,
    writeNode(id: number, roles: string, quorum: string, controllerPort?: number): void {
      const listeners = [
        ...(roles.includes('broker') ? ['PLAINTEXT://127.0.0.1:0'] : []),
        ...(controllerPort === undefined ? [] : [`CONTROLLER://127.0.0.1:${controllerPort}`]),
      ];
      const lines = [`node.id=${id}`, `process.roles=${roles}`, `listeners=${listeners}`, `log.dirs=logs-${id}`];
      machine.write(
        `${id}.properties`,
        ...lines,
        'controller.listener.names=CONTROLLER',
        `controller.quorum.${quorum}`,
      );
    },
    start: (id: number) => machine.run(`kafka-server-start -daemon ${id}.properties`),
    idsOf: (...ids: number[]) => new Set(ids.map((id) => machine.clusterIdIn(`logs-${id}`))),
    untilReady: (count: number) =>
      until(
        `${count} nodes are ready`,
        () => machine.instances().filter(({ nodes }) => nodes[0]?.state === 'running').length === count,
        60_000,
      ),
  };
}

test(
  'voters and a broker that start at once form one cluster',
  async () => {
    const { writeNode, start, idsOf, untilReady } = kraftMachine();
    const [one, two] = [await freePort(), await freePort()];
    writeNode(1, 'broker,controller', `voters=1@localhost:${one},2@localhost:${two}`, one);
    writeNode(2, 'controller', `voters=2@127.0.0.1:${two},1@127.0.0.1:${one}`, two);
    writeNode(3, 'broker', `bootstrap.servers=localhost:${two}`);
    await Promise.all([1, 2, 3].map(start));
    expect(idsOf(1, 2, 3).size).toBe(1);
    await untilReady(3);
  },
  TIMEOUT_MS,
);

test(
  'brokers share the id of a single controller in either order, but not with its successor',
  async () => {
    const { run, writeNode, start, idsOf, untilReady, cwd } = kraftMachine();
    const port = await freePort();
    writeNode(1, 'controller', `voters=1@localhost:${port}`, port);
    for (const id of [2, 3]) writeNode(id, 'broker', `voters=1@localhost:${port}`);
    for (const id of [2, 1, 3]) await start(id);
    expect(idsOf(1, 2, 3).size).toBe(1);
    await untilReady(3);
    await run('kafka-server-stop');
    rmSync(join(cwd, 'logs-1'), { recursive: true });
    await start(1);
    expect(idsOf(1, 2).size).toBe(2);
  },
  TIMEOUT_MS,
);

test(
  'a broker takes the id of a controller that another user runs',
  async () => {
    const [mine, theirs] = [kraftMachine(), kraftMachine()];
    const port = await freePort();
    theirs.writeNode(1, 'broker,controller', `bootstrap.servers=localhost:${port}`, port);
    mine.writeNode(2, 'broker', `bootstrap.servers=localhost:${port}`);
    await theirs.start(1);
    await mine.start(2);
    expect(mine.idsOf(2)).toEqual(theirs.idsOf(1));
  },
  TIMEOUT_MS,
);

test('the first of several controllers without a list of voters is rejected', async () => {
  const { writeNode, attempt, cwd } = kraftMachine();
  const port = await freePort();
  writeNode(1, 'controller', `bootstrap.servers=localhost:${port},localhost:${await freePort()}`, port);
  const { code, stderr } = await attempt('kafka-server-start -daemon 1.properties');
  expect([code, stderr]).toEqual([1, expect.stringContaining('List them in controller.quorum.voters')]);
  expect(existsSync(join(cwd, 'logs-1'))).toBe(false);
});
