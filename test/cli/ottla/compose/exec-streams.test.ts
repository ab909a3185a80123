/** Goal: the redirected files of a Kafka tool bypass the interpreter, and a file past the limit is an error, never a shorter one. */
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeEach, expect, test } from 'vitest';
import { ContainerStore, StoredFiles } from '../../../../src/local/compose/container/stored-files.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { execScript } from '../../../support/scripts.ts';

const LIMIT_BYTES = 40;
let store: ContainerStore;
let streamed: string[];

beforeEach(() => {
  const projects = createTempDir();
  store = new ContainerStore(new StoredFiles(join(projects, 'shop'), LIMIT_BYTES), {
    kind: 'container',
    name: 'kafka',
  });
  streamed = [];
  return () => removeTempDir(projects);
});

/** A tool prints its input and its arguments, each as a part of its own, and then `!` on stderr. */
const exec = (script: string) =>
  execScript(`cd /tmp; ${script}`, {
    store,
    async runTool({ args }, _files, { stdin = Buffer.alloc(0), sinks }) {
      if (stdin instanceof Readable) streamed.push('in');
      if (sinks?.stdout) streamed.push('out');
      const parts = [(await Readable.from(stdin).toArray()).join(''), ...args];
      for (const part of parts) sinks?.stdout?.(Buffer.from(part));
      return { code: args.includes('fail') ? 3 : 0, stdout: sinks?.stdout ? '' : parts.join(''), stderr: '!' };
    },
  });

test.each([
  ['kafka-tool a < in > out', 'ia', 'in out'],
  ['echo -n old > out; kafka-tool a >> out', 'olda', 'out'],
  ['echo old > out; kafka-tool > out', '', 'out'],
  ['kafka-tool a > out 2>&1', 'a!', 'out'],
  ['kafka-tool a 2>&1 > out', 'a', 'out'],
  ['kafka-tool a &> out', 'a!', 'out'],
  ['kafka-tool a 2>/dev/null > "$(echo -n out)"', 'a', ''],
  ['kafka-tool $(echo a) 2>/dev/null > "o$(echo ut; echo -n . >> in)"; cat in >> out', 'ai.', 'out'],
  ['T="kafka-tool a"; F=out; $T b > $F', 'ab', 'out'],
  ['timeout -s INT 600 env A=b $KAFKA_HOME/bin/kafka-topics.sh a < in > out', 'ia', 'in out'],
  ['cat in | kafka-tool a > out', 'ia', 'in out'],
  [`cat in | kafka-tool fail > out; echo -n \${PIPESTATUS[1]} >> out`, 'ifail3', 'out'],
  ['seq 2 | while read n; do kafka-tool $n < in >> out; done', 'i1i2', 'in out in out'],
  ['kafka-tool a > out & wait', 'a', 'out'],
  ['cat in in | kafka-tool a > out', 'iia', 'out'],
  ['echo -n p | kafka-tool a > out', 'pa', 'out'],
  ['kafka-tool a < in | cat > out', 'ia', 'in'],
  ['kafka-tool a > out <<< h', 'h\na', 'out'],
  ['set -e; kafka-tool fail > out || echo -n $? >> out; ! kafka-tool fail >> out', 'fail3fail', 'out out'],
  ['kafka-tool a > in > out', 'a', ''],
  ['echo -n old > out; set -o noclobber; kafka-tool a > out', 'old', ''],
  ['false; kafka-tool $? > out', '1', ''],
  ['kafka-tool() { echo -n f; }; kafka-tool > out', 'f', ''],
  ['echo "echo -n s" > kafka-own.sh; ./kafka-own.sh > out', 's', ''],
  ['{ echo -n h; kafka-tool a; } > out', 'ha', ''],
  ['F=/dev/null; kafka-tool a > $F; kafka-tool b > /tmp || echo -n no > out', 'no', ''],
])('%s writes %j and streams: %s', async (script, expected, streams) => {
  const { error } = await exec(`echo -n i > in; ${script}`);
  expect([error, (await exec('cat out')).stdout, streamed.join(' ')]).toEqual(['', expected, streams]);
});

test('a replaced file counts only once towards the limit', async () => {
  expect(await exec('seq 12 > out; seq 12 > out')).toMatchObject({ code: 0, error: '' });
});

test('a tool does not run with a file that only the image may have', async () => {
  expect((await exec('kafka-tool < none')).error).toContain('was not run');
});

test('set -x shows the tool', async () => {
  expect((await exec('set -x; kafka-tool a &> out')).stderr).toBe('+ kafka-tool a\n');
});

test('set -e ends the script after a tool with a file fails', async () => {
  expect(await exec('set -e; kafka-tool fail > out; echo on')).toMatchObject({ code: 3, stdout: '' });
});

test.each([
  ['kafka-tool $PART $PART > new', 'old'],
  ['kafka-tool $PART $PART >> old', 'old'],
  ['echo $PART $PART > new', 'old'],
  ['echo $PART $PART > old', 'old'],
  ['echo $PART > a; cp a new', 'a old'],
  ['echo $PART $PART | tee new >/dev/null; true', 'old'],
  [`echo $PART $PART | awk '{ print > "new" }'`, 'old'],
])('%s fails past the limit, and leaves no shorter file', async (script, names) => {
  await exec('echo -n kept > old');
  const result = await exec(`PART=${'x'.repeat(25)}; ${script} && echo deleted`);
  expect([result.code, result.stdout, result.error + result.stderr]).toEqual([
    1,
    '',
    expect.stringContaining('no space left'),
  ]);
  expect((await exec('echo *; cat old')).stdout).toBe(`${names}\nkept`);
});
