/** Goal: `ottla consume` reads from the replica that the user chooses, and partitions join a read when their leaders return. */
import { expect, onTestFinished, test } from 'vitest';
import { clusters, settle } from '../../../server/broker/cluster-harness.ts';
import { ottla } from '../../../support/ottla.ts';
import { until } from '../../../support/wait.ts';

const { plan } = clusters();

/** Two brokers with the topic `t`, whose two partitions have the records a0, a1 and b0, b1. */
async function startCluster(assignment: string) {
  const { start } = await plan(
    ['broker,controller', 'broker'].map((roles, i) => ({
      id: i + 1,
      roles,
      properties: {
        'broker.rack': `rack-${i + 1}`,
        'broker.session.timeout.ms': '60000',
        'offsets.topic.num.partitions': '1',
        'offsets.topic.replication.factor': '1',
        'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      },
    })),
  );
  const [first, second] = await Promise.all([start(1), start(2)]);
  await settle([first, second]);
  const run = (line: string, { input = '', isTerminal = false } = {}) => {
    const ended = ottla(line, { address: `localhost:${first.port()}`, stdin: input, terminal: { stderr: isTerminal } });
    const { io } = ended;
    const lines = () => io.stdout.text.split('\n').slice(0, -1);
    onTestFinished(() => io.interrupt('SIGINT'));
    return Object.assign(
      ended.then(({ code, stderr }) => ({ code, lines: lines().sort(), stderr })),
      { io, lines },
    );
  };
  await run(`topics --create --topic t --replica-assignment ${assignment}`);
  await settle([first, second]);
  await run('produce t -p 0', { input: 'a0\na1\n' });
  await run('produce t -p 1', { input: 'b0\nb1\n' });
  return { run, start, first, second };
}

const ALL = ['a0', 'a1', 'b0', 'b1'];

test('--replica and --rack read from a follower, and a terminal is told so', async () => {
  const { run } = await startCluster('1:2,2:1');
  const served = async (options: string) => {
    const { lines, stderr } = await run(`consume t --exit ${options}`.trim(), { isTerminal: true });
    expect(lines, stderr).toEqual(ALL);
    return stderr.match(/(?<=^Reading ).*/gm)?.sort();
  };
  expect(await served('')).toBeUndefined();
  for (const options of [
    '--replica 2',
    '--rack rack-2',
    '-X client.rack=rack-2',
    '--replica 2 -g g',
    '--replica 2 --tail 4',
  ])
    expect(await served(options), options).toEqual(['t-0 from broker 2 (follower)', 't-1 from broker 2 (leader)']);
  expect(await run('consume t -e --replica 1')).toEqual({ code: 0, lines: ALL, stderr: '' });
  for (const option of ['--rack nope', '-X client.rack=nope']) {
    const stderr = expect.stringContaining('no live broker is in rack "nope" (racks: rack-1, rack-2)');
    expect(await run(`consume t -e ${option}`)).toEqual({ code: 0, lines: ALL, stderr });
  }
});

test('--replica needs a replica of every partition, and never falls back to the leader', async () => {
  const { run, second } = await startCluster('1:2,1:2');
  const stderr = expect.stringContaining('broker 7 has no replica of t-0 (replicas: 1,2), t-1');
  expect(await run('consume t --replica 7')).toEqual({ code: 1, lines: [], stderr });
  await second.close();
  expect(await run('consume t -e --replica 2 -X default.api.timeout.ms=1000')).toEqual({
    code: 1,
    lines: [],
    stderr: expect.stringContaining('did not finish t-0, t-1: '),
  });
});

test('with every start option, a leaderless partition holds up no other, and is read when it returns', async () => {
  const { run, start, first, second } = await startCluster('1,2');
  await run('topics --create --topic late --replica-assignment 1,2');
  await settle([first, second]);
  await run('produce late -p 1', { input: 'old\n' });
  await second.close();
  await settle([first]);
  const cases = [
    { line: 'consume t -e', early: ['a0', 'a1'], all: ALL },
    { line: 'consume t -e -g g', early: ['a0', 'a1'], all: ALL },
    { line: 'consume t* -e --since 1h', early: ['a0', 'a1'], all: ALL },
    { line: 'consume t -o -1 -n 2', early: ['a1'], all: ['a1', 'b1'] },
    { line: 'consume t -e --tail 1', early: ['a1'], all: ['a1', 'b1'] },
    { line: 'console-consumer --topic t --from-beginning --max-messages 4', early: ['a0', 'a1'], all: ALL },
  ].map((one) => ({ ...one, run: run(one.line) }));
  const followers = ['--tail 0', '-o end', '-o end -g new'].map((option) =>
    run(`consume late -n 1 ${option}`, { isTerminal: true }),
  );
  expect(await run('consume t -e -X default.api.timeout.ms=2000')).toEqual({
    code: 1,
    lines: ['a0', 'a1'],
    stderr: expect.stringContaining('did not finish t-1: '),
  });
  for (const { line, early, run } of cases) {
    await until(line, () => run.lines().length >= early.length && run.io.stderr.text.includes('t-1 has no leader'));
    expect(run.lines(), line).toEqual(early);
  }
  for (const { io } of followers) await until('the banner', () => io.stderr.text.includes('(and 1 unavailable)'));
  // This record arrives as soon as the partition is back, perhaps before the followers have looked up its end.
  const produced = run('produce late -p 1', { input: 'new\n' });
  await start(2);
  for (const { line, all, run } of cases) {
    const { code, lines, stderr } = await run;
    expect([code, lines, stderr.match(/\bt-1\b/g)], `${line}: ${stderr}`).toEqual([0, all, ['t-1']]);
  }
  expect(await produced).toMatchObject({ code: 0 });
  await expect.poll(() => followers.map(({ lines }) => lines())).toEqual([['new'], ['new'], ['new']]);
  for (const follower of followers) expect(await follower).toMatchObject({ code: 0, lines: ['new'] });
});

test('-o end starts a new group at the end, and leaves the offsets of an existing one', async () => {
  const { run } = await startCluster('1,1');
  expect(await run('consume t -e -g g -o end')).toEqual({ code: 0, lines: [], stderr: '' });
  await run('produce t', { input: 'new\n' });
  const stderr = expect.stringContaining('group g resumes at its committed offsets');
  expect(await run('consume t -e -g g -o end')).toEqual({ code: 0, lines: ['new'], stderr });
});

test('a rack without a replica gets a warning', async () => {
  const { run } = await startCluster('1,2');
  const stderr = expect.stringContaining('rack "rack-2" has no replica of t-0;');
  expect(await run('consume t -e --rack rack-2')).toEqual({ code: 0, lines: ALL, stderr });
});

test('a terminal gets one line when the broker of its partitions fails, and one when it is back', async () => {
  const { run, start, second } = await startCluster('1,2');
  await run('topics --create --topic __consumer_offsets --replica-assignment 1');
  // The range assignor sorts the members by their client ids. With a rack, a member reports its first fetch.
  const lines = [
    'consume t -g g -X client.id=a --rack rack-1',
    'consume t -g g -X client.id=b --rack rack-2',
    'consume t',
    'console-consumer --topic t --from-beginning',
  ];
  const consumers = lines.map((line) => run(line, { isTerminal: true }));
  for (const [i, { io, lines }] of consumers.entries()) {
    const isReading = new RegExp(`^(?=.*assigned t-${i}\\n)(?=.*Reading t-${i})`, 's');
    await until('it reads', () => (i < 2 ? isReading.test(io.stderr.text) : lines().length === 4));
  }
  const starts = consumers.map(({ io }) => io.stderr.text.length);
  const notices = () => consumers.map(({ io }, i) => io.stderr.text.slice(starts[i]).replaceAll(/^[\w -]+: /gm, ''));
  await second.close();
  const down = 'broker 2 is down; waiting for t-1\n';
  await expect.poll(notices).toEqual(['', down, down, down]);
  await start(2);
  const both = `${down}broker 2 is back\n`;
  await expect.poll(notices).toEqual(['', both, both, both]);
});
