/** Goal: a script in `compose exec` gives its tool the values that the container's shell would, or the tool does not run. */
import { expect, test } from 'vitest';
import { toolOf } from '../../../../src/cli/ottla/compose/exec-tool.ts';
import { containerVariables, environmentAtUp } from '../../../../src/cli/ottla/compose/exec-variables.ts';
import type { ComposeService } from '../../../../src/local/compose/project/service.ts';

const SERVICE = { PREFIX: 'tmp-', EMPTY: '' };

function argsOf(script: string, args: readonly string[] = [], options: readonly string[] = []) {
  const variables = containerVariables(SERVICE, options, { OF_CALLER: 'mine' });
  return toolOf(['bash', '-c', script, ...args], variables, 'kafka')?.args;
}

test.each([
  ['kafka-topics "$PREFIX.*"', 'tmp-.*'],
  ['kafka-topics "a$EMPTY"', 'a'],
  [`kafka-topics \${OTHER:-b}`, 'b'],
  [`P=\${P:-c}; kafka-topics $P "$@"`, 'c'],
  ['export PATH=$PATH:/x; $KAFKA_HOME/bin/kafka-topics.sh d', 'd'],
  ['kafka-topics $HOSTNAME:9092', 'localhost:9092'],
  [`env PREFIX=e sh -c 'kafka-topics $PREFIX'`, 'e'],
])('%s', (script, expected) => {
  expect(argsOf(script)).toEqual([expected]);
});

test('the words after the script are its arguments', () => {
  expect(argsOf('kafka-topics "$0" "$2" "$@"', ['sh', 'a b', 'c'])).toEqual(['sh', 'c', 'a b', 'c']);
  expect(argsOf('kafka-topics --list', ['sh'])).toEqual(['--list']);
  expect(argsOf('kafka-topics', ['--list'])).toEqual(['--list']);
});

test('-e beats the service, and takes the value of the caller for a bare name', () => {
  expect(argsOf('kafka-topics $PREFIX $OF_CALLER', [], ['PREFIX=a=b', 'OF_CALLER'])).toEqual(['a=b', 'mine']);
  expect(() => argsOf('kafka-topics "$PREFIX.*" --delete', [], ['PREFIX'])).toThrow('$PREFIX is unknown');
});

test.each([
  ['kafka-topics "$OTHER.*"', '$OTHER'],
  ['kafka-topics $OTHER', '$OTHER'],
  [`kafka-topics "\${OTHER%%-*}.*"`, '$OTHER'],
  [`kafka-topics \${#OTHER}`, '$OTHER'],
  [`kafka-topics "\${EMPTY:?}.*"`, '$EMPTY'],
  [`kafka-topics "\${EMPTY:-$OTHER}.*"`, '$OTHER'],
  ['P=$(echo $OTHER); kafka-topics "$P.*"', '$OTHER'],
  ['P=x echo; kafka-topics "$P.*"', '$P'],
  ['kafka-topics "$HOSTNAME.*"', '$HOSTNAME'],
  ['kafka-topics "$1.*"', '$1'],
  ['kafka-topics $((OTHER + 1))', 'an expression in the script'],
  ['read P; kafka-topics "$P.*"', 'an expression in the script'],
])('%s is rejected with --delete', (script, subject) => {
  expect(() => argsOf(`${script} --delete`)).toThrow(`the value of ${subject} is unknown`);
});

test("a default does not stand in for a service's variables that are unknown", () => {
  const command = ['sh', '-c', `kafka-topics "\${PREFIX:-}.*"`];
  expect(() => toolOf(command, containerVariables(undefined, [], {}), 'kafka')).toThrow('$PREFIX is unknown');
  expect(toolOf(command, containerVariables(undefined, ['PREFIX=a'], {}), 'kafka')?.args).toEqual(['a.*']);
});

test('an empty variable is unknown in a project of an earlier release, whose up may have had a value', () => {
  const service: Partial<ComposeService> = { name: 'kafka', environment: SERVICE };
  expect(environmentAtUp(service as ComposeService, [])).toEqual({ PREFIX: 'tmp-' });
});

test('a script with a second tool does not run in part', () => {
  expect(argsOf('kafka-topics --delete --topic a; kafka-topics --create --topic a')).toBeUndefined();
});

test('a variable that the service lacks is empty for a call that deletes and alters nothing', () => {
  const toolFor = (script: string) => toolOf(['sh', '-c', script], containerVariables(SERVICE, [], {}), 'kafka');
  expect(toolFor('kafka-topics --list $EXTRA $PREFIX')).toMatchObject({
    args: ['--list', 'tmp-'],
    emptyVariables: ['EXTRA'],
  });
  for (const call of [
    'kafka-configs --alter',
    'kafka-consumer-groups --execute',
    'kafka-acls --remove',
    'kafka-delete-records',
  ])
    expect(() => toolFor(`${call} $EXTRA`)).toThrow('$EXTRA is unknown');
});
