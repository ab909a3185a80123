// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of shell scripts.
/** Goal: an init script reaches its topics although ottla cannot decide its conditions, and obeys all others. */
import { expect, test } from 'vitest';
import { effectsOfCommand } from '../../../src/local/compose/planning/init-script.ts';
import { bindMount, initScript, serviceWith } from '../../support/scripts.ts';

const run = (script: string) =>
  initScript({ command: ['bash', '-c', script.replaceAll('CREATE', 'kafka-topics --create --topic')] }, ['old']);

test.each([
  'if kafka-broker-api-versions | grep -q "id: 1"; then CREATE a; else exit 1; fi',
  'set -e; n=$(kcat -L | wc -l); [ "$n" -gt 0 ]; CREATE a',
  'for i in 1 2; do if [ "$(curl x)" = 200 ]; then CREATE a; exit; fi; sleep 1; done; exit 1',
  'n=$(kcat -L); if ((n > 0)); then [[ $(kafka-cluster cluster-id) == *ID* ]] && CREATE a; fi',
  'case "$(curl x)" in 2*) CREATE a ;; esac',
  'die() { exit "${1:-1}"; }; [ "$(curl x)" = 200 ] || die; CREATE a',
  'kcat -L | grep -q a || CREATE a',
  'kafka-topics --describe | grep -w a || CREATE a',
  '[ -n "$(kafka-topics --zookeeper z --describe --topic a)" ] || CREATE a',
  'kafka-configs --describe --topic a || CREATE a',
  '[ -n "$(kafka-topics --describe --topic a 2>/dev/null)" ] || CREATE a',
  'tail -f /var/log/server.log | grep -q started && CREATE a',
  'eval "$(vault env)"; CREATE a; CREATE b$P',
  'curl x; CREATE a; false || exit 1; CREATE b',
  'kafka-topics --delete --topic old; kafka-topics --list | grep -q old || CREATE a',
  'ls /volume/done && exit; CREATE a',
  'set -e; which kcat; test -f /etc/kafka/server.properties; CREATE a',
  'for i in 1 2 3; do kafka-topics --list | grep -q _schemas && break; sleep 1; done; [ $i = 3 ] && exit 1; CREATE a',
  'until kafka-topics --list | grep -q _schemas; do :; done; CREATE a',
  'i=0; while :; do kafka-producer-perf-test $((i++)); done & CREATE a',
  'i=0; while [ $i -lt 12 ]; do sleep 1; i=$((i + 1)); done; [ $i = 12 ] && CREATE a',
  '. /etc/confluent/docker/bash-config; CREATE a $OPTIONAL',
  '[ "$(curl x)" = 200 ] && { CREATE a; [ "$STAGE" = dev ] && CREATE b; }',
  'CREATE a; [ -f /etc/more ] && CREATE b',
  'if [ "$(curl x)" = 200 ]; then CREATE b; CREATE c; else CREATE a; fi',
])('the topic is created by: %s', async (script) => {
  expect((await run(script)).topics.map(({ name }) => name)).toEqual(['a']);
});

test('a user behind such a condition is found, so up does not remove it', async () => {
  const script = '[ "$(curl x)" = 200 ] && kafka-configs --alter --user a --add-config "SCRAM-SHA-512=[password=b]"';
  expect((await run(script)).grants).toMatchObject([{ users: [{ name: 'a' }] }]);
});

test.each([
  'now=$(kafka-configs --describe); [[ $now == *retention* ]] ||',
  '[ "$HOSTNAME" = prod ] ||',
  'until kafka-topics --list | grep -q go; do sleep 1; done;',
])('a retention is a guess after %s', async (start) => {
  const { configs } = await run(`${start} kafka-configs --alter --topic old --add-config retention.ms=1`);
  expect(configs).toMatchObject([{ isGuess: true }]);
});

test.each([
  'for i in {1..100001}; do echo $i; done | kafka-console-producer; CREATE a',
  'for i in {1..100001}; do echo $i | kafka-console-producer; done; CREATE a',
  'for t in old a; do CREATE $t | kafka-console-producer; done',
  'for t in old a; do echo $t > /tmp/t; kafka-console-producer; done; CREATE $(cat /tmp/t)',
])('sample records do not use up the steps of %s', async (script) => {
  const { topics, skipped } = await run(script);
  expect([topics.at(-1)?.name, skipped]).toEqual(['a', ['kafka-console-producer']]);
});

test('a loop that creates topics is no wait', async () => {
  const { topics } = await run('i=0; while :; do CREATE t$i $OPTIONAL; sleep 1; ((++i < 12)) || break; done');
  expect(topics).toHaveLength(12);
});

test('the users of a script are incomplete when a password is unknown', async () => {
  const { isComplete } = await run('kafka-configs --alter --user a --add-config "SCRAM-SHA-512=[password=$(vault)]"');
  expect(isComplete).toBe(false);
});

test('Ctrl-C ends an init script', async () => {
  const running = effectsOfCommand(serviceWith({ command: ['sh', '-c', 'sleep 1'] }), {
    isKafkaHost: () => true,
    addressOf: (address) => address,
    topicsAt: async () => [],
    checkInterrupt() {
      throw new Error('interrupted');
    },
  });
  await expect(running).rejects.toThrow('interrupted');
});

test('a script that passes over a password keeps its users, unless that line is a comment', async () => {
  const add = (user: string) => `kafka-configs --alter --user ${user} --add-config 'SCRAM-SHA-512=[password=x]'`;
  const isComplete = async (script: string) => {
    const mounts = [{ ...bindMount('init', '/init.sh'), content: script }];
    const results = [await run(script), await initScript({ command: ['sh', '/init.sh'], mounts })];
    return results.map((result) => result.isComplete);
  };
  expect(await isComplete(`${add('a')}\n[ -d /tmp ] && exit 0\n${add('b')}`)).toEqual([false, false]);
  expect(await isComplete(`${add('a')}\n# ${add('b')}`)).toEqual([true, true]);
});
