/** Goal: a start that exits with 0 leaves a working broker, and a start that fails names the cause and the fix. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { CAN_PAUSE } from '../../../../../../src/common/base/system/processes/signals.ts';
import { isPortFree } from '../../../../../../src/local/cluster/spec/ports.ts';
import { ottla as builtOttla } from '../../../../../support/built-ottla.ts';
import { freePort } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { User } from './harness.ts';

const user = new User(builtOttla);

async function succeed(line: string): Promise<{ stdout: string; stderr: string }> {
  const result = await user.spawn(line.split(' '));
  expect(result.code, `${line}: ${result.stderr}`).toBe(0);
  return result;
}

function writeComposeFile(port: number): void {
  const kafka = { image: 'apache/kafka', ports: [`${port}:9092`] };
  writeFileSync(user.path('compose.yml'), JSON.stringify({ services: { kafka } }));
}

// Windows cannot delete or rename a directory whose files are open.
describe.skipIf(process.platform === 'win32')('after rm -rf of the data', () => {
  test.each([
    ['a broker', 'serve -d --name shop --data-dir data --port PORT', 'stop shop'],
    ['a cluster', 'cluster start -d --brokers 1 --data-dir data --port PORT', 'cluster stop --data-dir data'],
    ['a named cluster', 'cluster up -d -n 1 --name lab --data-dir data --port PORT', 'cluster down --name lab'],
    ['a compose project', 'compose --data-dir data up -d', 'compose --data-dir data stop'],
  ])('%s starts empty and says so, and can be stopped', async (_, line, stop) => {
    const port = await freePort();
    const start = line.replace('PORT', String(port));
    const create = `topics create orders -b localhost:${port}`;
    const remove = (): void => rmSync(user.path('data'), { recursive: true, maxRetries: 5 });
    writeComposeFile(port);
    await succeed(start);
    await succeed(create);
    remove();
    const again = await succeed(start);
    expect(again.stdout).not.toContain('already');
    expect(again.stderr).toMatch(/data.* is gone, so it starts empty/);
    await succeed(create);
    remove();
    // The exit code depends on whether the node has noticed the loss, and ended by itself.
    await user.spawn(stop.split(' '));
    expect(await isPortFree(port)).toBe(true);
    expect((await succeed(start)).stderr).toMatch(/is gone, so it starts empty/);
    await succeed(create);
  });
});

test('a broker whose disk is away does not start, and one whose data is deleted keeps its authentication', async () => {
  await user.detach('--name', 'one', '--port', '0', '--data-dir', 'disk/kafka', '--user', 'alice:secret');
  await succeed('stop one');
  renameSync(user.path('disk'), user.path('away'));
  const rejected = await user.run('serve', '-d', '--name', 'one');
  expect([rejected.code, rejected.stderr]).toEqual([1, expect.stringMatching(/is missing: .*kafka.*ottla purge one/s)]);
  expect((await user.run('logs', 'one')).stdout).toContain('the broker has stopped');
  mkdirSync(user.path('disk'));
  const fresh = await user.detach('--name', 'one');
  expect(fresh.stderr).toMatch(/starts empty.*--user/s);
  expect(fresh.security).toBeDefined();
  expect((await user.detach('--name', 'one')).wasRunning).toBe(true);
});

test.skipIf(!CAN_PAUSE)('a frozen broker or node is not "already running"', async () => {
  const { pid } = await user.detach('--name', 'shop', '--port', '0');
  await succeed('cluster start -d --brokers 1 --port 0');
  await succeed('cluster pause 1');
  process.kill(pid, 'SIGSTOP');
  const broker = await user.run('serve', '-d', '--name', 'shop');
  expect([broker.code, broker.stderr]).toEqual([1, expect.stringMatching(/does not respond.*ottla restart shop/s)]);
  const node = await user.run('cluster', 'start', '1');
  expect([node.code, node.stderr]).toEqual([1, expect.stringContaining('node 1 is paused')]);
});

test('every start names the instance that holds its port, whatever the port is for', async () => {
  const [client, controller, registry] = [await freePort(), await freePort(), await freePort()];
  const properties = (name: string, clientPort: number): string[] => [
    ...['process.roles=broker,controller', 'node.id=1', `log.dirs=${name}`, 'controller.listener.names=CONTROLLER'],
    `listeners=PLAINTEXT://127.0.0.1:${clientPort},CONTROLLER://127.0.0.1:${controller}`,
    `controller.quorum.voters=1@127.0.0.1:${controller}`,
  ];
  writeFileSync(user.path('a.properties'), properties('a', client).join('\n'));
  writeFileSync(user.path('b.properties'), properties('b', 0).join('\n'));
  await user.detach('--name', 'shop', '--config', 'a.properties', '--schema-registry', String(registry));
  writeComposeFile(client);
  const results = [
    await user.run('serve', '--ephemeral', '--port', String(registry)),
    await user.run('serve', '-d', '--ephemeral', '--port', '0', '--schema-registry', String(client)),
    await user.run('cluster', 'start', '-d', '--brokers', '1', '--port', String(controller)),
    await user.run('compose', 'up', '-d'),
    await user.spawn(['-daemon', 'b.properties'], '', 'kafka-server-start'),
  ];
  for (const { code, stderr } of results)
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/in use by broker "shop".*this port with: ottla stop shop$/ms),
    ]);
});

test('a plain start says which options it drops, suggests first commands only without topics, and logs text', async () => {
  const port = await freePort();
  expect((await succeed(`serve -d --port ${port} --override num.partitions=6`)).stderr).toContain('To try it');
  await succeed(`topics create orders -b localhost:${port}`);
  await succeed('stop');
  const { stderr } = await succeed(`serve -d --port ${port}`);
  expect(stderr).toMatch(/without these options of its last start: --override.*ottla start default/);
  expect(stderr).not.toContain('To try it');
  const { stdout } = await user.run('logs', '--tail', 'all');
  expect(stdout).toMatch(/node 1 ready on .*INFO topic orders is created/s);
  expect(stdout).not.toContain('{');
  expect((await user.run('logs', '--tail', '1', '--json')).stdout).toMatch(/^\{.*\\"event\\":\\"ready\\".*\}\n$/);
});

test('a restart spreads the leaders again, and the start of one node does not', async () => {
  const ready = JSON.parse((await succeed(`cluster start -d --port ${await freePort()} --output json`)).stdout);
  await succeed(`topics create orders -p 3 -b ${ready.bootstrapServers}`);
  const leaders = async (): Promise<string[]> => {
    const { stdout } = await user.run('topics', '--describe', '--topic', 'orders', '-b', ready.bootstrapServers);
    return [...stdout.matchAll(/Leader: (\d+)/g)].map(([, id = '']) => id).sort();
  };
  await succeed('cluster stop 2');
  await succeed('cluster start 2');
  await until('node 2 leads nothing', async () => !(await leaders()).includes('2'));
  await succeed('cluster restart 3');
  expect(await leaders()).toEqual(['1', '2', '3']);
  await succeed('cluster stop');
  await succeed('cluster start -d');
  expect(await leaders()).toEqual(['1', '2', '3']);
});
