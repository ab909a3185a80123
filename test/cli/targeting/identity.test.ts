/** Goal: a command changes only the cluster that was meant, whatever has its address now, and a deletion does not guess in silence. */
import { chmodSync, copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { runtimeDirectories } from '../../../src/common/base/system/files/runtime-directory.ts';
import { registerNode } from '../../../src/instances/running-nodes.ts';
import { startBroker } from '../../../src/testing/start-broker.ts';
import { ottla } from '../../support/ottla.ts';
import { freePort } from '../../support/processes.ts';
import { answerPrompts } from '../../support/prompts.ts';
import { IS_WINDOWS } from '../../support/system.ts';
import { InteractiveIo } from '../../support/tool-io.ts';
import { twoBrokers, type Variables } from '../../support/two-brokers.ts';
import { until } from '../../support/wait.ts';
import { wordsOf } from '../../support/words.ts';

const { addressOf, envWithBrokers, file, run } = twoBrokers();
const words = (line: string): string[] =>
  wordsOf(line.replaceAll(/LEFT|RIGHT/g, (side) => addressOf(side === 'LEFT' ? 'left' : 'right')));
const runLine = (line: string, env: Variables = envWithBrokers()) => run(words(line), { env, stdin: 'a\n' });
const portOf = (address: string): number => Number(address.split(':').at(-1));

/** Registers a running node, and returns the path of its entry. */
function register(
  env: Variables,
  name: string,
  fields: { bootstrapServers: string; clusterId: string; dataDir?: string },
) {
  const node = { nodeId: 1, roles: ['broker'], startedAtMs: 0, name, dataDir: dirname(file('', 'empty')), ...fields };
  const forget = registerNode(env, { ...node, commandConfig: join(node.dataDir, 'client.properties') });
  const [entries = ''] = runtimeDirectories(env);
  copyFileSync(join(entries, `${process.pid}.json`), join(entries, `${name}.json`));
  forget();
  return join(entries, `${name}.json`);
}

/**
 * A port that forwards to an address, or else never answers.
 * @param droppedClientId the client whose connections are closed at their first request
 */
async function relay(address?: string, droppedClientId?: string) {
  const sockets: Socket[] = [];
  const dropped: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    socket.once('data', (request) => {
      if (droppedClientId !== undefined && request.includes(droppedClientId)) dropped.push(socket.destroy());
    });
    if (address !== undefined) socket.pipe(connect(portOf(address), '127.0.0.1').on('error', () => {})).pipe(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const close = (): void => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  onTestFinished(close);
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, dropped, close };
}

describe('the cluster of an instance', () => {
  test.each([
    'topics create stray',
    'topics empty right',
    'produce right',
    'consume right -e -g stray',
    'kafka-topics --create --topic stray',
    'kafka-console-producer --topic right',
    'kafka-configs --alter --topic right --add-config retention.ms=1',
    'kafka-consumer-groups --delete --group stray',
  ])('is the only one on which %s works', async (line) => {
    const env = envWithBrokers();
    register(env, 'shop', { bootstrapServers: addressOf('right'), clusterId: 'id-of-shop' });
    for (const more of [' --profile shop', ...(line.startsWith('kafka-') ? [] : [''])]) {
      const { stderr } = await runLine(line + more, env);
      expect(stderr).toMatch(/belongs to cluster [\w-]{22}, but .* cluster id-of-shop \(the local broker shop\)/);
    }
    expect((await runLine('topics --list -b RIGHT')).stdout).toBe('orders\nright\n');
    expect((await runLine('consume right -e -b RIGHT')).stdout).toBe('');
  });

  test('keeps a running producer, whose credentials do not go to the next broker on the port', async () => {
    const options = { users: { alice: 'secret' }, topics: ['t'] };
    const first = await startBroker(options);
    onTestFinished(() => first.close());
    const { bootstrapServers, clusterId, port } = first;
    const env = envWithBrokers();
    const settings = Object.entries(first.clientOptions('alice').properties).map((entry) => entry.join('='));
    const commandConfig = file(settings.join('\n'));
    const entry = register(env, 'one', { bootstrapServers, clusterId, dataDir: dirname(commandConfig) });
    const io = new InteractiveIo();
    const producing = ottla(['produce', 't', '--profile', 'one', '--command-config', commandConfig], {
      io,
      env,
      terminal: false,
    });
    io.stdin.write('first\n');
    await until('the record has arrived', async () => (await first.records('t')).length === 1);
    await first.close();
    rmSync(entry);
    const second = await startBroker({ users: { alice: 'another' }, topics: ['t'], port });
    onTestFinished(() => second.close());
    register(env, 'two', { bootstrapServers, clusterId: second.clusterId });
    io.stdin.end('second\n');
    expect((await producing).code).toBe(1);
    expect(io.stderr.text).toMatch(/\(the local broker two\).*\(the local broker one\)/);
    // The wrong password would have been rejected.
    expect(io.stderr.text).not.toMatch(/authenticat|password/i);
  });
});

describe('the selected read-only profile', () => {
  const pathOf = (env: Variables): string => join(env['XDG_CONFIG_HOME'] ?? '', 'ottla', 'profiles', 'live.properties');
  const READ_ONLY = { code: 1, stderr: expect.stringContaining('"live" is read-only') };
  async function selected(address: string): Promise<Variables> {
    const env = envWithBrokers('left');
    await runLine(`profile add live -b ${address} --read-only`, env);
    await runLine('profile use live', env);
    return env;
  }

  test('covers every address of its cluster, and no other cluster', async () => {
    const alias = await relay(addressOf('right'));
    for (const [own, other] of [
      ['RIGHT', alias.address],
      [alias.address, 'RIGHT'],
    ] as const) {
      const env = await selected(own);
      for (const line of ['topics delete right', 'kafka-topics --delete --topic right', 'produce right', 'clear'])
        expect(await runLine(`${line} -b ${other}`, env), line).toMatchObject(READ_ONLY);
      const variable = { ...env, OTTLA_BOOTSTRAP_SERVERS: words(other)[0] };
      expect(await runLine('topics delete right', variable)).toMatchObject(READ_ONLY);
      expect((await runLine(`topics -b ${other}`, env)).stdout).toContain('right');
      expect((await runLine('topics empty left -b LEFT', env)).code).toBe(0);
    }
  });

  test('examines an address that did not answer the first probe when the command connects', async () => {
    const env = await selected('RIGHT');
    const [same, other] = [
      await relay(addressOf('right'), 'ottla-ready'),
      await relay(addressOf('left'), 'ottla-ready'),
    ];
    expect(await runLine(`topics create late -b ${same.address}`, env)).toMatchObject(READ_ONLY);
    expect((await runLine('topics --list -b RIGHT')).stdout).not.toContain('late');
    expect((await runLine(`topics empty left -b ${other.address}`, env)).code).toBe(0);
    for (const { dropped } of [same, other]) expect(dropped).not.toHaveLength(0);
  });

  test('knows its cluster while its own address is down', async () => {
    const tunnel = await relay(addressOf('right'));
    const env = await selected(tunnel.address);
    expect((await runLine('topics', env)).code).toBe(0);
    tunnel.close();
    expect(await runLine('topics delete right -b RIGHT', env)).toMatchObject(READ_ONLY);
  });

  test('covers a remote cluster that cannot be told from its own, whose id it has never learned', async () => {
    const port = await freePort();
    await using remote = await startBroker({
      port,
      config: { 'advertised.listeners': `PLAINTEXT://kafka.test:${port}` },
    });
    const env = await selected((await relay(undefined, 'ottla-ready')).address);
    const options = { env, address: `127.0.0.1:${remote.port}`, resolveHost: async () => ['127.0.0.1'] };
    const result = await ottla('topics create stray', options);
    expect(result).toMatchObject(READ_ONLY);
    expect(result.stderr).toContain('may belong to its cluster');
  });

  test('leaves local brokers writable while its cluster does not answer', async () => {
    const env = await selected((await relay()).address);
    expect((await runLine('topics empty left -b LEFT', env)).code).toBe(0);
    expect((await runLine('topics empty right', { ...env, OTTLA_BOOTSTRAP_SERVERS: addressOf('right') })).code).toBe(0);
  });

  test.skipIf(IS_WINDOWS).each<[string, (path: string) => void]>([
    ['that others can change', (path) => chmodSync(path, 0o664)],
    [
      'with a misspelt switch',
      (path) => writeFileSync(path, readFileSync(path, 'utf8').replace('read.only', 'readonly')),
    ],
    ['without content', (path) => writeFileSync(path, '')],
  ])('holds with a file %s, and after its repair', async (_, damage) => {
    const env = await selected('RIGHT');
    damage(pathOf(env));
    const rejected = await runLine('kafka-topics --bootstrap-server RIGHT --delete --topic right', env);
    expect(rejected).toMatchObject(READ_ONLY);
    expect(rejected.stderr).toContain(pathOf(env));
    expect((await runLine('topics -b RIGHT', env)).stdout).toContain('right');
    expect((await runLine('profile add live -b RIGHT --replace', env)).stdout).toContain('the read-only profile');
  });

  test('is not made by ottla.read.only=false', async () => {
    const settings = file(`bootstrap.servers=${addressOf('right')}\nottla.read.only=false`);
    expect((await runLine(`topics empty right --command-config ${settings}`)).code).toBe(0);
  });
});

describe('a deletion', () => {
  answerPrompts(({ choices }: { choices: string[] }) => choices.find((choice) => choice.startsWith('local-left')));

  test.each(['topics delete doomed', 'topics --delete --topic doomed'])(
    '%s asks a terminal which instance',
    async (line) => {
      for (const side of ['LEFT', 'RIGHT']) await runLine(`topics create doomed --if-not-exists -b ${side}`);
      expect((await ottla(line, { io: new InteractiveIo(), env: envWithBrokers('left', 'right') })).code).toBe(0);
      expect((await runLine('topics --list -b LEFT')).stdout).not.toContain('doomed');
      expect((await runLine('topics delete doomed -b RIGHT')).code).toBe(0);
    },
  );

  test('names its target in a script when another instance exists, also a stopped one', async () => {
    const env = envWithBrokers('left');
    const lines = ['topics empty left', 'groups delete none', 'topics --delete --topic none --if-exists'];
    for (const line of lines) expect((await runLine(line, env)).stderr).not.toContain('Using');
    const stopped = await startBroker({ dataDir: join(env['XDG_DATA_HOME'] ?? '', 'ottla', 'broker') });
    await stopped.close();
    for (const line of lines) expect((await runLine(line, env)).stderr, line).toContain('Using "local-left"');
    expect((await runLine('produce left', env)).stderr).toBe('');
  });
});
