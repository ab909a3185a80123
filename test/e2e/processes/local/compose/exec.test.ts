/** Goal: the lines that tutorials run in a container work in `ottla compose exec`, and in its shell. */
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { usesZooKeeper } from '../../../../../src/cli/ottla/compose/exec-addresses.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  HAS_PTY,
  removeTempDir,
  repository,
  run,
} from '../../../../support/processes.ts';
import { until } from '../../../../support/wait.ts';

const base = createTempDir();
const cwd = join(base, "it's here");
const PROJECT = ['compose', '-f', 'stack.yaml', '-p', 'shop', '--data-dir', 'data'];
const compose = (line: string, input = '') => ottla('ottla', [...PROJECT, ...line.split(' ')], { cwd, input });

beforeAll(async () => {
  const [port, registryPort] = [await freePort(), await freePort()];
  const environment = {
    KAFKA_BROKER_ID: 1,
    KAFKA_LISTENERS: `IN://:9092,OUT://:${port}`,
    KAFKA_ADVERTISED_LISTENERS: `IN://broker:9092,OUT://localhost:${port}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'IN:PLAINTEXT,OUT:PLAINTEXT',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'IN',
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0,
  };
  const services = {
    zookeeper: { image: 'confluentinc/cp-zookeeper' },
    broker: { image: 'confluentinc/cp-kafka:7.4.1', ports: [`${port}:${port}`], environment },
    registry: {
      image: 'confluentinc/cp-schema-registry',
      ports: [`${registryPort}:8081`],
      hostname: 'schemas',
      volumes: ['./:/etc/tutorial'],
    },
  };
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'topics.json'), JSON.stringify({ version: 1, topics: [{ topic: 'first' }] }));
  writeFileSync(join(cwd, 'int.avsc'), '"int"');
  writeFileSync(join(cwd, 'stack.yaml'), JSON.stringify({ services }));
  expect(await compose('up -d')).toMatchObject({ code: 0 });
  expect(
    await compose('exec broker kafka-topics --bootstrap-server PLAINTEXT://:9092 --create --topic first'),
  ).toMatchObject({ code: 0 });
});
afterAll(async () => {
  await compose('down -v');
  removeTempDir(base);
});

/** Types lines into a shell, and returns the screen when it has ended. */
async function typeInShell(args: string, lines: readonly string[], variables = '') {
  const line = `exec env ${variables} ${process.execPath} ${repository}/bin/ottla ${PROJECT.join(' ')} exec ${args}`;
  const terminal = new BackgroundProcess('script', ['-qfec', line, '/dev/null'], { cwd, env: { TERM: 'dumb' } });
  const [, root = ''] = await terminal.untilPrinted(
    /not a container.*directory\s+(\S+)\.\r.*\[your machine, as \w+\]/s,
  );
  terminal.child.stdin.write(`${lines.join(' && ')}; exit\n`);
  return { ...(await until('the shell ends', () => terminal.exit)), screen: terminal.stdout, root };
}

test.skipIf(!HAS_PTY)("the steps of a tutorial work in the shell, which keeps the user's files", async () => {
  const { code, screen, root } = await typeInShell('-it broker /bin/sh', [
    'cd opt/kafka/bin',
    './kafka-topics.sh --create --zookeeper zookeeper:2181 --topic second',
    'cd /opt/kafka',
    'echo acks=1 >> config/producer.properties',
    'seq 41 42 > numbers',
    'bin/kafka-console-producer.sh --broker-list localhost:9092 --topic second --producer.config config/producer.properties < numbers',
    '/opt/kafka/bin/kafka-get-offsets.sh --bootstrap-server broker:9092 | cat',
    '! kafka-server-start.sh',
    'exit 7',
  ]);
  expect([code, screen]).toEqual([7, expect.stringMatching(/second:0:2.*no container.*Your files stay in/s)]);
  const kept = ['opt', 'opt/kafka', 'opt/kafka/config', 'opt/kafka/config/producer.properties', 'opt/kafka/numbers'];
  expect(readdirSync(root, { recursive: true }).sort()).toEqual(kept);
  removeTempDir(root);
});

test.skipIf(!HAS_PTY)('without bash it is sh, which starts in --workdir and leaves nothing', async () => {
  symlinkSync('/bin/sh', join(base, 'sh'));
  const list = './kafka-topics.sh --bootstrap-server :9092 --list';
  const { code, screen, root } = await typeInShell('--workdir /opt/kafka/bin/ broker bash', [list], `PATH=${base}`);
  expect([code, screen]).toEqual([0, expect.stringContaining('first')]);
  expect(() => readdirSync(root)).toThrow('ENOENT');
});

test('a piped script runs in the interpreter, not on this machine', async () => {
  const script = `\ufeffkafka-topics --bootstrap-server broker:9092 --list | grep -x first\r\n'${process.execPath}' -p 1\n`;
  expect(await compose('exec -T registry bash', script)).toMatchObject({ code: 127, stdout: 'first\n' });
});

test('a client config that the container lacks is named', async () => {
  const result = await compose('exec broker kafka-topics --bootstrap-server broker:9092 --command-config /x --list');
  expect(result).toMatchObject({ code: 0, stderr: expect.stringContaining('the tool runs without /x') });
});

test('a shell without a terminal or input suggests a command that works', async () => {
  const { code, stdout, stderr } = await compose('exec -T registry bash', '');
  expect([code, stdout]).toEqual([1, '']);
  const [, suggested = ''] = /ottla compose (exec .*broker:9092.*)/.exec(stderr) ?? [];
  expect((await compose(suggested)).stdout).toContain('first\n');
});

test.each([
  [
    'broker kafka-reassign-partitions --zookeeper zookeeper:2181 --generate --broker-list 1 --topics-to-move-json-file topics.json',
    'Proposed',
  ],
  [
    'registry kafka-reassign-partitions --bootstrap-server broker:9092 --generate --broker-list 1 --topics-to-move-json-file=/etc/tutorial/topics.json',
    'Proposed',
  ],
  ['zookeeper zookeeper-shell localhost:2181 ls /brokers/topics', 'first'],
  [
    'broker kafka-topics --zookeeper=zookeeper:2181 --alter --topic first --config retention.ms=9000000',
    'Updated config',
  ],
  ['broker kafka-run-class kafka.tools.GetOffsetShell --broker-list localhost:9092 --topic first', 'first:0:'],
  ['broker kafka-run-class kafka.admin.TopicCommand --zookeeper zookeeper:2181 --list', 'first'],
  [
    'broker kafka-producer-perf-test --topic first --num-records 1 --record-size 1 --throughput -1 --producer-props bootstrap.servers=broker:9092',
    '1 records sent',
  ],
])('exec %s succeeds', async (line, stdout) => {
  expect(await compose(`exec ${line}`)).toMatchObject({ code: 0, stdout: expect.stringContaining(stdout) });
});

test("--authorizer-properties names the project's ZooKeeper", () => {
  expect(usesZooKeeper('kafka-acls', ['--authorizer-properties', 'zookeeper.connect=zookeeper'])).toBe(true);
});

test('the schema tools find the registry by its name, as localhost, and without a URL', async () => {
  const options = '--bootstrap-server broker:9092 --topic notes';
  for (const host of ['schemas', 'localhost']) {
    const properties = `--property value.schema.file=/etc/tutorial/int.avsc --property schema.registry.url=http://${host}:8081`;
    expect(await compose(`exec registry kafka-avro-console-producer ${options} ${properties}`, '7\n')).toMatchObject({
      code: 0,
    });
  }
  const consumed = await compose(
    `exec registry kafka-avro-console-consumer ${options} --from-beginning --max-messages 2`,
  );
  expect(consumed).toMatchObject({ code: 0, stdout: '7\n7\n' });
});

const PRODUCE = 'kafka-console-producer --bootstrap-server broker:9092 --topic';
const CONSUME = 'kafka-console-consumer --bootstrap-server broker:9092 --partition 0 --offset earliest --topic';
const scriptArgs = (script: string) => [...PROJECT, 'exec', '-T', 'registry', 'bash', '-c', script];
const startScript = (script: string) =>
  new BackgroundProcess(process.execPath, [`${repository}/bin/ottla`, ...scriptArgs(script)], { cwd });

test('the tools of a script use its pipes, its own files and the mounts', async () => {
  const script = `nc -z broker 9092 && echo parse.key=true > /tmp/reader &&
    seq 2 | sed 's/^/k</' | ${PRODUCE} piped --reader-config /tmp/reader --reader-property 'key.separator=<' &&
    ${CONSUME} piped --max-messages 2 > /etc/tutorial/dump && echo done`;
  expect(await ottla('ottla', scriptArgs(script), { cwd })).toMatchObject({ code: 0, stdout: 'done\n' });
  expect(readFileSync(join(cwd, 'dump'), 'utf8')).toBe('1\n2\n');
});

test('a dump fills its file while the consumer runs, and a later tool reads a stored file', async () => {
  const consumer = startScript(`echo print.offset=true > /tmp/format; ${CONSUME} piped > /etc/tutorial/live`);
  await until(
    'the records arrive',
    () => existsSync(join(cwd, 'live')) && readFileSync(join(cwd, 'live'), 'utf8') === '1\n2\n',
  );
  consumer.child.kill('SIGINT');
  await until('the consumer ends', () => consumer.exit);
  expect(await compose(`exec registry ${CONSUME} piped --max-messages 1 --formatter-config /tmp/format`)).toMatchObject(
    {
      stdout: 'Offset:0\t1\n',
    },
  );
});

test.skipIf(!HAS_PTY)('the shell shares the mounts and the stored files with scripts', async () => {
  await ottla('ottla', scriptArgs('echo earlier > /tmp/before'), { cwd });
  const lines = ['cat /tmp/before /etc/tutorial/int.avsc', 'ls -l /etc/tutorial', 'cd /tmp', 'echo later > after'];
  const { screen, root } = await typeInShell('registry sh', lines);
  expect([screen, existsSync(root)]).toEqual([expect.stringMatching(/earlier\s+"int".*topics.json/s), false]);
  expect(await compose('exec registry cat /tmp/after')).toMatchObject({ stdout: 'later\n' });
});

test.skipIf(!HAS_PTY)("in the shell, / is the container's root, and cd says when it leaves that", async () => {
  const lines = ['cd /tmp', 'cd /', 'echo "<$(ls -d opt/kafka)>"', `cd "${cwd}"`];
  const { screen } = await typeInShell('registry sh', lines);
  expect(screen).toContain('<opt/kafka>');
  expect(screen.match(/is a directory of your machine/g)).toHaveLength(1);
});

test('run has the mounts of -v, and not the files of exec', async () => {
  const script = 'echo new > /etc/tutorial/int.avsc; cat /tmp/format';
  const args = [...PROJECT, 'run', '--rm', '-v', './out:/etc/tutorial', 'registry', 'sh', '-c', script];
  expect(await ottla('ottla', args, { cwd })).toMatchObject({ code: 1, stdout: '' });
  expect(['int.avsc', 'out/int.avsc'].map((name) => readFileSync(join(cwd, name), 'utf8'))).toEqual(['"int"', 'new\n']);
});

test("tools stream the script's stdin and stdout, and Ctrl-C ends the whole script", async () => {
  const producer = startScript(`cat | ${PRODUCE} first`);
  const consumer = startScript(`echo start; ${CONSUME} first 2>/dev/null; echo after`);
  producer.child.stdin.write('typed\n');
  await consumer.untilPrinted(/^start\n.*typed\n/s);
  producer.child.stdin.end();
  consumer.child.kill('SIGINT');
  const exits = [
    await until('the producer ends', () => producer.exit),
    await until('the consumer ends', () => consumer.exit),
  ];
  expect([exits.map(({ code }) => code), consumer.stdout.includes('after')]).toEqual([[0, 130], false]);
});

test('Ctrl-C ends a busy loop', async () => {
  const loop = startScript('echo start; while :; do while :; do :; done; done');
  await loop.untilPrinted(/start/);
  loop.child.kill('SIGINT');
  expect(await until('the loop ends', () => loop.exit)).toMatchObject({ signal: 'SIGINT' });
});

test('only a script loads the interpreter', async () => {
  const spy = join(base, 'spy.cjs');
  writeFileSync(
    spy,
    `const fs = require('fs');
    for (const [name, read] of Object.entries({ openSync: fs.openSync, readFileSync: fs.readFileSync }))
      fs[name] = (path, ...rest) => (/just-bash/.test(path) && console.error('LOADED'), read(path, ...rest));`,
  );
  const loads = async (line: string) => {
    const { code, stderr } = await run(
      process.execPath,
      ['-r', spy, `${repository}/bin/ottla`, ...PROJECT, ...line.split(' ')],
      { cwd },
    );
    expect(code, stderr).toBe(0);
    return stderr.includes('LOADED');
  };
  expect([
    await loads('up -d'),
    await loads('exec broker kafka-topics --version'),
    await loads('exec broker sh -c :'),
  ]).toEqual([false, false, true]);
});
