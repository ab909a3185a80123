/** Goal: the Tab key completes commands, options and names from the cluster in each shell, and works without a broker. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { candidatesFor } from '../../../../../../src/cli/ottla/completion/candidates.ts';
import { command as groups } from '../../../../../../src/cli/ottla/groups/command.ts';
import {
  createTempDir,
  isInstalled,
  ottla,
  removeTempDir,
  repository,
  run,
  type ServedBroker,
  serve,
} from '../../../../../support/processes.ts';
import { IS_WINDOWS, isolatedInstancesEnv } from '../../../../../support/system.ts';
import { runCaptured, TestIo } from '../../../../../support/tool-io.ts';

let broker: ServedBroker;
let env: Record<string, string>;
beforeAll(async () => {
  env = isolatedInstancesEnv(createTempDir());
  broker = await serve(['--topic', 'orders', '--topic', 'audit'], { env });
  // The second name must never reach a command line.
  for (const group of ['billing', 'b; $(date)']) {
    const reset = ['reset', group, '--create', '-t', 'orders', '--to', 'start', '-y', '-b', broker.bootstrap];
    expect((await runCaptured(groups, reset)).code).toBe(0);
  }
});
afterAll(async () => {
  await broker.stop();
  removeTempDir(env['TMPDIR'] ?? '');
});

async function wordsFor(...line: string[]): Promise<string[]> {
  return (await candidatesFor(line, Object.assign(new TestIo(), { env }))).map(({ word }) => word);
}

describe('candidates', () => {
  test.each([
    [['ottla', 'top'], ['topics']],
    [
      ['ottla', 'kafka-c'],
      ['kafka-configs', 'kafka-cluster'],
    ],
    [['kafka-topics', '--cr'], ['--create']],
    [['/usr/bin/kafka-topics.sh', '--describe', '--topic', 'o'], ['orders']],
    [['kafka-topics', '--create', '--topic', ''], []],
    [
      ['ottla', 'topics', ''],
      ['list', 'create', 'describe', 'alter', 'delete', 'empty', 'elect-leaders', 'audit', 'orders'],
    ],
    [['ottla', 'gro'], ['groups']],
    [['ottla', 'topic', 'rm', 'o'], ['orders']],
    [['ottla', 'topics', 'create', 'o'], []],
    [['ottla', 'topics', 'audit', 'd'], []],
    [['ottla', 'topics', 'create', '--rep'], ['--replication-factor']],
    [['ottla', 'topics', 'create', '-r'], ['-r']],
    [['ottla', 'topics', 'create', 'x', '-c', 'retention.m'], ['retention.ms=']],
    [['ottla', 'topics', 'alter', 'x', '--config=cleanup.policy=c'], ['--config=cleanup.policy=compact']],
    [['ottla', 'topics', 'alter', 'x', '--delete-config', 'retention.m'], ['retention.ms']],
    [['kafka-topics', '--create', '--config', 'preallocate=t'], ['preallocate=true']],
    [['kafka-configs', '--topic', 'x', '--add-config', 'flush.ms=1,clea'], ['flush.ms=1,cleanup.policy=']],
    [['kafka-configs', '--entity-type', 'brokers', '--delete-config', 'log.retention.m'], ['log.retention.ms']],
    [['kafka-configs', '--user', 'bob', '--add-config', 'prod'], ['producer_byte_rate=']],
    [['ottla', 'serve', '--override', 'num.part'], ['num.partitions=']],
    [['ottla', 'serve', '--config', 'ret'], []],
    [
      ['ottla', 'groups', ''],
      ['list', 'describe', 'reset', 'delete', 'billing'],
    ],
    [['ottla', 'group', 'seek', 'b'], ['billing']],
    [['ottla', 'groups', 'reset', 'billing', '--to', 's'], ['start']],
    [['ottla', 'groups', 'reset', 'billing', '-t', 'o'], ['orders']],
    [['ottla', 'groups', '--li'], ['--list']],
    [['ottla', 'groups', '-b', '127.0.0.1:1', 'b'], []],
    [['ottla', 'consume', 'orders', '-g', ''], ['billing']],
    [['ottla', 'topics', '--cr'], ['--create']],
    [['ottla', 'cluster', 'start', '--bro'], ['--brokers']],
    [['kafka-features', 'up'], ['upgrade']],
    [['kafka-features', 'upgrade', '--rel'], ['--release-version']],
    [['kafka-configs', '--entity-type', 'topics', '--entity-name', 'a'], ['audit']],
    [
      ['kafka-leader-election', '--election-type', ''],
      ['preferred', 'unclean'],
    ],
    [
      ['kafka-get-offsets', '--output', ''],
      ['text', 'json'],
    ],
    [['kafka-topics', '--topic=o'], ['--topic=orders']],
    [['kafka-topics', '--bootstrap-server', '127.0.0.1:1', '--topic', ''], []],
    [['kafka-dump-log', '--files', '/et'], []],
    [['no-such-tool', ''], []],
    [['ottla', 'completion', 'z'], ['zsh']],
    [['ottla', 'ps', '--js'], ['--json']],
    [['ottla', 'ps', '--output', 'j'], ['json']],
    [['ottla', 'consume', '--grep', 'create', '-n', 'no-number', 'o'], ['orders']],
    [['ottla', 'topics', '--output', 'json', 'describe', 'a'], ['audit']],
    [['ottla', 'force', 'rebalance', ''], ['billing']],
  ])('for %j are %j', async (line, expected) => {
    expect(await wordsFor(...line)).toEqual(expected);
  });
});

describe('in a shell, Tab completes a topic name', () => {
  const script = async (shell: string) => (await ottla('ottla', ['completion', shell])).stdout;

  test.skipIf(IS_WINDOWS)('bash', async () => {
    const line = 'kafka-topics --topic ord';
    const ask = `COMP_LINE='${line}'; COMP_POINT=${line.length}; _ottla_complete; printf '%s\\n' "\${COMPREPLY[@]}"`;
    expect((await run('bash', ['-c', `${await script('bash')}\n${ask}`], { env })).stdout).toBe('orders\n');
  });

  test.skipIf(!isInstalled('zsh'))('zsh', async () => {
    // zsh completion works only in an interactive shell, so the test replaces the zsh functions that the script calls.
    const stubs = `compdef() { :; }; _describe() { print -l -- \${(P)4}; }; _files() { print files; }`;
    const ask = 'words=(kafka-topics --topic ord); CURRENT=3; _ottla_complete';
    expect((await run('zsh', ['-fc', `${stubs}\n${await script('zsh')}\n${ask}`], { env })).stdout).toBe('orders\n');
  });

  test.skipIf(!isInstalled('fish'))('fish', async () => {
    const ask = `complete -C 'kafka-topics --topic ord'`;
    const { stdout } = await run('fish', ['--no-config', '-c', `${await script('fish')}\n${ask}`], { env });
    expect(stdout.trim()).toBe('orders');
  });

  test('an unknown shell is rejected with the list of supported shells', async () => {
    const { stderr, code } = await ottla('ottla', ['completion', 'tcsh'], { cwd: repository });
    expect([stderr, code]).toEqual(['ottla completion: unknown shell "tcsh". Use bash, zsh or fish.\n', 1]);
  });
});
