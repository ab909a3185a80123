/** Goal: a script in `compose exec` gives its tool the values that the container's shell would, or the tool does not run. */

import { expect, test } from 'vitest';
import { containerVariables, environmentAtUp } from '../../../../src/cli/ottla/compose/exec-variables.ts';
import type { ComposeService } from '../../../../src/local/compose/project/service.ts';
import { execScript, serviceWith } from '../../../support/scripts.ts';

const SERVICE = { PREFIX: 'tmp-', EMPTY: '' };

async function argsOf(script: string, args: readonly string[] = [], options: readonly string[] = []) {
  const variables = containerVariables(SERVICE, options, { OF_CALLER: 'mine' });
  const { calls, error } = await execScript(['bash', '-c', script, ...args], { variables });
  if (calls.length === 0) throw new Error(error);
  return calls[0]?.slice(1);
}

test.each([
  ['kafka-topics "$PREFIX.*"', 'tmp-.*'],
  ['kafka-topics "a$EMPTY"', 'a'],
  [`kafka-topics \${OTHER:-b}`, 'b'],
  [`P=\${P:-c}; kafka-topics $P "$@"`, 'c'],
  ['export PATH=$PATH:/x; $KAFKA_HOME/bin/kafka-topics.sh d', 'd'],
  ['kafka-topics $HOSTNAME:9092', 'localhost:9092'],
  [`env PREFIX=e sh -c 'kafka-topics $PREFIX'`, 'e'],
])('%s passes the argument %j', async (script, expected) => {
  expect(await argsOf(script)).toEqual([expected]);
});

test('the words after the script are its arguments', async () => {
  expect(await argsOf('kafka-topics "$0" "$2" "$@"', ['sh', 'a b', 'c'])).toEqual(['sh', 'c', 'a b', 'c']);
  expect(await argsOf('kafka-topics --list', ['sh'])).toEqual(['--list']);
  expect(await argsOf('kafka-topics', ['--list'])).toEqual(['--list']);
});

test('-e beats the service, and takes the value of the caller for a bare name', async () => {
  expect(await argsOf('kafka-topics $PREFIX $OF_CALLER', [], ['PREFIX=a=b', 'OF_CALLER'])).toEqual(['a=b', 'mine']);
  await expect(argsOf('kafka-topics "$PREFIX.*" --delete', [], ['PREFIX'])).rejects.toThrow('$PREFIX is unknown');
});

test.each([
  ['kafka-topics "$OTHER.*"', '$OTHER'],
  ['kafka-topics "$OTHER"', '$OTHER'],
  ['kafka-topics $JAVA_HOME', '$JAVA_HOME'],
  ['kafka-topics a$OTHER', '$OTHER'],
  ['P=$OTHER; kafka-topics "$P.*"', '$OTHER'],
  ['P=$USER; echo $P; kafka-topics $P', '$USER'],
  ['P="--topic $OTHER.*"; kafka-topics $P', '$OTHER'],
  ['export P=a$OTHER; kafka-topics $P', '$OTHER'],
  ['P=$OTHER.*; Q=$P; echo $Q; kafka-topics $Q', '$OTHER'],
  ['P=$OTHER.*; echo $P | kafka-topics', '$OTHER'],
  ['P=$OTHER; P+=".*"; kafka-topics $P', '$OTHER'],
  ['P=$OTHER; export P+=".*"; kafka-topics $P', '$OTHER'],
  ['IFS=,; P="$OTHER .*"; kafka-topics $P', '$OTHER'],
  [`P=$OTHER; kafka-topics "\${P[0]}.*"`, '$OTHER'],
  ['T=kafka-topics; T=test; $T $OTHER || kafka-topics', '$OTHER'],
  ['P=$OTHER; Q="$P.*"; kafka-topics $Q', '$OTHER'],
  ['export P=$OTHER; sh -c \'[ "$P" ]\' && exit; kafka-topics', '$OTHER'],
  [`P=$OTHER; N=P; kafka-topics "\${!N}.*"`, '$OTHER'],
  ['eval \'P=$OTHER\'; kafka-topics "$P.*"', '$OTHER'],
  ['f() { echo $OTHER; }; kafka-topics "$(f).*"', '$OTHER'],
  [`kafka-topics "$(sh -c 'echo $OTHER').*"`, '$OTHER'],
  ['echo $OTHER > /tmp/p; kafka-topics "$(cat /tmp/p).*"', '$OTHER'],
  ['{ echo $OTHER; } | grep -q a || kafka-topics', '$OTHER'],
  ['printf -v P %s "$OTHER"; kafka-topics "$P.*"', '$OTHER'],
  ['for p in $OTHER; do exit; done; kafka-topics', '$OTHER'],
  [`kafka-topics "\${OTHER%%-*}.*"`, '$OTHER'],
  [`kafka-topics \${#OTHER}`, '$OTHER'],
  [`kafka-topics "\${EMPTY:-$OTHER}.*"`, '$OTHER'],
  ['P=$(echo $OTHER); kafka-topics "$P.*"', '$OTHER'],
  ['P=x echo; kafka-topics "$P.*"', '$P'],
  ['kafka-topics "$HOSTNAME.*"', '$HOSTNAME'],
  ['kafka-topics "$1.*"', '$1'],
  ['kafka-topics $((OTHER + 1))', '$OTHER'],
  [`N=OTHER; kafka-topics "\${!N}.*"`, '$OTHER'],
  ['[ "$OTHER" = prod ] || kafka-topics', '$OTHER'],
])('%s is rejected with --delete', async (script, subject) => {
  await expect(argsOf(`${script} --delete`)).rejects.toThrow(`the value of ${subject} is unknown`);
});

test.each(['$(env | grep ^SCALA | cut -d= -f2)', `$(awk 'BEGIN { print ENVIRON["SCALA_VERSION"] }')`])(
  'nothing is deleted with %s',
  async (value) => {
    await expect(argsOf(`kafka-topics --delete --topic "${value}.*"`)).rejects.toThrow("the image's variables");
  },
);

test("a default does not stand in for a service's variables that are unknown", async () => {
  const command = ['sh', '-c', `kafka-topics "\${PREFIX:-}.*"`];
  const runWith = (...options: string[]) =>
    execScript(command, { variables: containerVariables(undefined, options, {}) });
  expect(await runWith()).toMatchObject({ calls: [], error: expect.stringContaining('$PREFIX is unknown') });
  expect((await runWith('PREFIX=a')).calls).toEqual([['kafka-topics', 'a.*']]);
});

test('an empty variable is unknown in a project of an earlier release, whose up may have had a value', () => {
  const service: Partial<ComposeService> = { name: 'kafka', environment: SERVICE };
  expect(environmentAtUp(service as ComposeService, [])).toEqual({ PREFIX: 'tmp-' });
});

test('a variable that the service lacks is empty for a call that deletes and alters nothing', async () => {
  expect(await execScript('kafka-topics --list $EXTRA $PREFIX')).toMatchObject({
    calls: [['kafka-topics', '--list', 'tmp-']],
    stderr: expect.stringContaining('$EXTRA counts as empty'),
  });
  for (const call of [
    'kafka-configs --alter',
    'kafka-consumer-groups --execute',
    'kafka-acls --remove',
    'kafka-delete-records',
  ])
    await expect(argsOf(`${call} a$EXTRA`)).rejects.toThrow('$EXTRA is unknown');
});

test.each([
  'kafka-topics $OTHER',
  `kafka-topics \${OTHER}`,
  'P="$OTHER"; kafka-topics $P',
  'export P="$OTHER $MORE"; Q=" $P"; kafka-topics $Q',
  'x=$(kafka-topics $OTHER --list); kafka-topics',
  'echo "Deleting as $USER" >&2; kafka-topics',
  'say() { printf "%s\\n" "$OTHER"; }; say; kafka-topics',
  'if true; then echo $OTHER 2>/dev/null; fi; kafka-topics',
  'P=$OTHER; printf "%s" "$P"; kafka-topics',
  'P=$OTHER; > /tmp/out kafka-topics $P',
  `A=\${B:-}; P=$OTHER; kafka-topics $P $A`,
  'export KAFKA_CONFIG=$OTHER; kafka-topics $KAFKA_CONFIG',
  'T="/usr/bin/kafka-topics "; $T $OTHER',
  'WHO=user-$USER; echo "$WHO"; kafka-topics',
])('%s runs with --delete, and names the variable', async (script) => {
  const { calls, stderr } = await execScript(`${script} --delete`);
  expect([calls.at(-1), stderr]).toEqual([
    ['kafka-topics', '--delete'],
    expect.stringMatching(/\$(?:OTHER|USER|JAVA_HOME)/),
  ]);
});

test('set -u rejects an optional variable, as in bash', async () => {
  await expect(argsOf('set -u; kafka-topics $OTHER')).rejects.toThrow('OTHER: unbound variable');
});

test.each([
  [`P=\${EMPTY:?}`, 'EMPTY'],
  ['read P', 'read'],
  ['P=$(curl a 2>/dev/null || true)', 'curl'],
  ['if jps >/dev/null 2>&1; then exit; fi', 'jps'],
  ['jps | grep -q a && exit', 'jps'],
  ['eval "jps -l" && exit', 'jps'],
  ['echo a | xargs jps && exit', 'jps'],
  ['command -v jps && exit', 'jps'],
  ['P=$(cat /not/mounted 2>/dev/null)', '/not/mounted'],
  ['[ -f /etc/keep ] && exit', '/etc/keep'],
  ['. /etc/image.env', '/etc/image.env'],
  ['nc -z db 5432 && exit', 'db:5432'],
  ['P=$(hostname | cut -c40-)', '$HOSTNAME'],
  ['[ "$HOSTNAME" = prod ] && exit', '$HOSTNAME'],
  ['case $(hostname) in prod*) exit ;; esac', '$HOSTNAME'],
  ['[ -w /etc/keep ] && exit', '/etc/keep'],
  ['P=$(builtin eval jps)', 'jps'],
  ['P=$(ls /etc/kafka)', '/etc/kafka'],
  [`P=\${SCALA_VERSION[@]}`, '$SCALA_VERSION'],
  ['P=$(find /etc -name prefix)', '/etc'],
  ['P=$(find /opt/kafka -name prefix)', '/opt/kafka'],
  ['IFS=- read a P <<< "$HOSTNAME"', '$HOSTNAME'],
  [`IFS=- read -ra a <<< "$HOSTNAME"; P=\${a[1]}`, '$HOSTNAME'],
  [`IFS=-; a=($HOSTNAME); P=\${a[1]}`, '$HOSTNAME'],
  ['P=$(printenv OTHER)', '$OTHER'],
  ['P=$(TZ=Asia/Shanghai date +%Z)', '%Z in Asia/Shanghai'],
  ['ssh other kafka-topics --list', 'ssh'],
  ['echo "#!/usr/bin/python" > /tmp/a; /tmp/a', '/tmp/a'],
  ['trap "exit 1" ERR; false', 'trap ERR'],
])('nothing is deleted after %s', async (start, named) => {
  const result = await execScript(`P=; ${start}; kafka-topics --delete --topic "$P.*" || true; echo on`);
  expect(result).toMatchObject({ calls: [], code: 1, stdout: '', stderr: expect.stringContaining(named) });
});

test('after a missing program, tools may read but not create or produce', async () => {
  expect(await execScript('jps; echo $?; kafka-topics --list; kafka-topics --create')).toMatchObject({
    stdout: '127\norders\ntmp-1\n',
    error: 'kafka-topics was not run, because it may depend on jps',
  });
  expect((await execScript('hostname | kafka-console-producer')).calls).toEqual([]);
});

test.each([
  'export KAFKA_OPTS="$KAFKA_OPTS -Da=b"',
  'export PATH=$JAVA_HOME/bin:$OTHER:$PATH',
  'KAFKA_OPTS="-Da=$JAVA_HOME"',
  '$OTHER/bin/kafka-topics.sh --delete',
  '"$JAVA_HOME/../kafka/bin/kafka-topics.sh" --delete',
  '. /etc/image.env',
  'cd /opt/kafka/bin',
  'echo $HOSTNAME',
  '[ -z "$P" ] && P=a',
  'echo "[$(TZ=Asia/Shanghai date)] deleting"',
  '[ -f /tmp/marker ] || touch /tmp/marker',
  'cub kafka-ready -b kafka:9092 1 1',
])('%s does not prevent a deletion', async (start) => {
  expect(await argsOf(`${start}; kafka-topics --delete`)).toEqual(['--delete']);
});

test.each([
  ['kafka-console-consumer --topic a | grep b', 'would never end'],
  ['f() { kafka-console-consumer --topic a; }; x=$(f)', 'would never end'],
  ['tail -f /dev/null | kafka-console-producer', 'would never end'],
  ['until pg_isready; do :; done', 'would wait forever for pg_isready'],
  ['declare a=1 b=($(echo c)); kafka-topics', 'does not support'],
  ['while true; do echo a; done | kafka-console-producer', 'would never end'],
  ['set -u; f() { echo "$1"; }; f; kafka-topics', 'unbound variable'],
  [`set -u; a=(); for i in 1; do echo "\${a[1]}"; done; kafka-topics`, 'unbound variable'],
  ['kafka-storage format -c /tmp/c', 'log directories'],
])('%s is rejected', async (script, text) => {
  expect(await execScript(script)).toMatchObject({ calls: [], error: expect.stringContaining(text) });
});

test('an unset value in PATH prevents a deletion that expands PATH', async () => {
  expect(await execScript('PATH=$X; kafka-topics --delete --topic "$PATH.*"')).toMatchObject({
    calls: [],
    error: expect.stringContaining('$X'),
  });
});

test('timeout ends a sleep and a busy loop, and the script goes on', async () => {
  const script =
    'timeout 0.01 sleep infinity; echo $?; timeout 0.01 sh -c "while :; do :; done; kafka-topics"; echo $?';
  expect(await execScript(script)).toMatchObject({ calls: [], stdout: '124\n124\n' });
});

test('set -x shows the commands of the script', async () => {
  expect((await execScript(`set -x; T=kafka-topics; $T \${PREFIX%-} | cat`)).stderr).toBe(
    '+ T=kafka-topics\n+ kafka-topics tmp\n+ cat\n',
  );
});

test.each([true, false])('read -p prompts only on a terminal: %s', async (isTerminal) => {
  const { stdout, stderr } = await execScript('read -rp "Topic: " t; echo $t', { input: 'a\n', isTerminal });
  expect([stdout, stderr]).toEqual(['a\n', isTerminal ? 'Topic: ' : '']);
});

test.each([
  'timeout 600 kafka-console-consumer | cat',
  'kafka-console-consumer --max-messages 1 | cat',
  'kafka-topics --delete --topic tmp-.*',
])('%s runs', async (script) => {
  const { calls, stderr } = await execScript(script, { service: serviceWith({ image: 'confluentinc/cp-kafka' }) });
  expect([calls.length, stderr]).toEqual([1, '']);
});

test('an unset variable is unknown where a Dockerfile may set it', async () => {
  const { error } = await execScript('kafka-topics --create --topic a$P', { service: serviceWith({ image: '' }) });
  expect(error).toContain('$P is unknown');
});

test('Ctrl-C in a tool ends the script', async () => {
  const runTool = async () => ({ code: 130, isInterrupted: true });
  expect(await execScript('kafka-topics; echo on', { runTool })).toMatchObject({ code: 130, stdout: '' });
});
