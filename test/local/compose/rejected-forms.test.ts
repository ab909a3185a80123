/** Goal: a form that ottla cannot run exactly ends the script before a tool gets its result, wherever it stands. */
import { expect, test } from 'vitest';
import { REJECTED_FORMS, type RejectedForm } from '../../../src/local/compose/script/bash/rejected-forms.ts';
import { execScript, initScript } from '../../support/scripts.ts';

const EXAMPLES: Record<RejectedForm, string> = {
  option: 'echo a | sort --random-sort',
  regex: 'echo a | grep "[[=a=]]"',
  reference: 'echo a | grep -E "(=)?(.)\\1"',
  perl: 'echo a | grep -P "a++"',
  sed: 'echo a | sed "1R /dev/null"',
  awk: 'awk "BEGIN { print asort(a) }"',
  jq: 'jq -n input_filename',
  format: 'printf %a 1',
  date: 'date -d "last monday"',
  zone: 'TZ=CET-1CEST,M3.5.0 date',
  arithmetic: 'y=$((1 / 0))',
  integer: 'declare -i n=2**60',
  braces: 'a=1; echo $a{b,c}',
  replacement: `a=b; echo \${a/b/[&]}`,
  bytes: 'echo aé | sed "s/x*/-/g"',
  declaration: 'declare a=1 b=($(echo c))',
  redirection: 'cat $((i++)) <<< $((i++))',
  input: 'seq 3 | { head -1; cat; }',
  exec: 'seq 2 >/tmp/a; (exec </tmp/a; echo a | cat)',
  syntax: `sh -c 'echo "$(echo "$(echo ")")")"'`,
  limit: 'seq 1000001',
};
const DELETE = 'kafka-topics --delete --topic "a$x"';
const messageOf = (name: string): string => REJECTED_FORMS[name as RejectedForm][0].replaceAll('`', '');

test.each(Object.entries(EXAMPLES))('%s: %s', async (name, script) => {
  const hidden = `x=$( { ${script}; } 2>/dev/null | cat || true)`;
  expect(await execScript(`${hidden}; ${DELETE}`)).toMatchObject({
    calls: [],
    error: expect.stringContaining(messageOf(name)),
  });
  const { topics, warnings } = await initScript({
    command: ['bash', '-c', `${hidden}; kafka-topics --create --topic "a$x"`],
  });
  expect([topics, warnings.join()]).toEqual([[], expect.stringContaining(messageOf(name))]);
});

test.each([
  'echo {1..1000001}',
  'awk "BEGIN { while (1) n++ }"',
  'awk "function f() { f() } BEGIN { f() }"',
  'echo a | sed ":a;ba"',
  'bash -c "f() { f; }; f"',
  'echo 1000001 | xargs seq',
])('a limit is an error, never a shorter result: %s', async (script) => {
  expect(await execScript(`x=$(${script} 2>/dev/null || true); ${DELETE}`)).toMatchObject({
    calls: [],
    error: expect.stringContaining(messageOf('limit')),
  });
});

test.each([
  'seq 3 | { a=$(sed 1q); sort; }',
  'seq 3 | { eval "grep -q 1"; rev; }',
  'seq 3 | (sh -c "awk {exit}"; read a)',
  'f() { head -1; tail -1; }; seq 3 | f',
  '{ head -1; cat; } < <(seq 3)',
  'seq 3 >/tmp/a; { read a; tac; } </tmp/a',
  'seq 3 >/tmp/a; { wc -c; cat; } </tmp/a',
])('no command gets what an early end has left: %s', async (script) => {
  expect(await execScript(`${script}; ${DELETE}`)).toMatchObject({
    calls: [],
    error: expect.stringContaining(messageOf('input')),
  });
});

test.each(['(a)|b\\1', '((a)|b)\\2', '((a)|b)+\\2', '(a){0,1}\\1', '(a\\1)'])(
  'the group of %s may be unset',
  async (regex) => {
    expect((await execScript(`echo b | grep -E '${regex}'`)).error).toContain(messageOf('reference'));
  },
);

test.each(['mapfile -u 3 a', 'mapfile a <&3', 'printf %5%'])('%s is rejected', async (script) => {
  expect((await execScript(`exec 3< <(seq 3); ${script}`)).error).toContain('does not support');
});

test('gsub does not insert text into a character', async () => {
  expect((await execScript(`echo aé | awk '{ gsub(/x*/, "-") } 1'`)).error).toContain(messageOf('bytes'));
});

test('a pipe after exec < FILE keeps its input', async () => {
  const script = 'seq 2 >/tmp/a; exec </tmp/a; while read a; do echo $a | tr 12 ab; done';
  expect((await execScript(script)).stdout).toBe('a\nb\n');
});

test('jq -C prints the colors of jq 1.8', async () => {
  const { stdout } = await execScript(`echo '"a" [1]' | jq -Ccr .`);
  expect(stdout).toBe('a\n\x1b[1;39m[\x1b[0m\x1b[0;39m1\x1b[0m\x1b[1;39m]\x1b[0m\n');
});

test('an init script calculates in 64 bits', async () => {
  const command = ['bash', '-c', 'kafka-topics --create --topic a --config retention.bytes=$((4<<30))'];
  expect(JSON.stringify((await initScript({ command })).topics)).toContain('4294967296');
});

test.each(["$'b'", '*($(echo b))', '*("b")', '*(`echo b`)', `*(\${#x})`, '[\\$]', '[\\\\]'])(
  'a here-document whose end ottla misses does not lose %s',
  async (text) => {
    const script = `cat >/tmp/a <<E@1\n${text}\nE@1\nx=$(cat /tmp/a); ${DELETE}`;
    expect(await execScript(script)).toMatchObject({ calls: [], error: expect.stringContaining(messageOf('syntax')) });
  },
);

test('the end of a here-document is found in a script with CRLF', async () => {
  expect((await execScript("cat <<END\r\n'^a$' 'b'\r\nEND\r\n")).stdout.trim()).toBe("'^a$' 'b'");
});
