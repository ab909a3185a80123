// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are variables of shell scripts.
/** Goal: the topics that the commands of compose services create are found, and no program runs. */

import { expect, test } from 'vitest';
import { splitWords } from '../../../src/local/compose/document/command-words.ts';
import { bindMount, initScript } from '../../support/scripts.ts';

function results(
  command: readonly string[],
  environment: Record<string, string> = {},
  scripts: Record<string, string> = {},
) {
  const mounts = Object.entries(scripts).map(([path, content]) => ({ ...bindMount('', path), content }));
  return initScript({ environment, command, mounts });
}
const names = async (...args: Parameters<typeof results>) => (await results(...args)).topics.map(({ name }) => name);

test('the options of kafka-topics are read, with a space or = before the value', async () => {
  const line =
    '/opt/kafka/bin/kafka-topics.sh --create --if-not-exists --topic a --partitions=3 --replication-factor 2 ' +
    '--config cleanup.policy=compact --config x=a=b --bootstrap-server kafka:29092,other:1';
  expect((await results(splitWords(line))).topics).toEqual([
    {
      name: 'a',
      partitions: 3,
      replicationFactor: 2,
      configs: { 'cleanup.policy': 'compact', x: 'a=b' },
      bootstrapServer: 'kafka:29092',
    },
  ]);
});

test.each([
  ['one after the other', 'kafka-topics --create --topic a && kafka-topics --create --topic b; sleep 1', ['a', 'b']],
  ['several lines', 'echo x\nkafka-topics --create \\\n  --topic a # --topic b\n', ['a']],
  ['once the broker answers', 'until kafka-topics --list; do sleep 1; done; kafka-topics --create --topic a', ['a']],
  [
    'a loop',
    'for t in a "b" $MORE; do kafka-topics --create --topic "x-$t" --partitions 1; done',
    ['x-a', 'x-b', 'x-c', 'x-d'],
  ],
  [
    'a loop over an array',
    'T=(a b)\nfor t in "${T[@]}"\ndo\n  kafka-topics --create --topic ${t}\ndone\nkafka-topics --create --topic c',
    ['a', 'b', 'c'],
  ],
  ['variables', 'P=p-; kafka-topics --create --topic "${P}${NAME:-none}"', ['p-none']],
  ['a topic twice', 'kafka-topics --create --topic a; kafka-topics --create --topic a', ['a']],
  ['a failed check', '[ "$P" = "" ] && exit 1; kafka-topics --create --topic a', []],
  ['a failed check after a gap', 'curl; [ -z "$P" ] && exit 1; kafka-topics --create --topic "a$P"', []],
  ['a shell in a shell', 'bash -c "kafka-topics --create --topic a"', ['a']],
  [
    'other commands',
    'kafka-topics --list; kafka-topics --describe --topic a; echo "kafka-topics --create --topic a"',
    [],
  ],
  ['a quote that is never closed', "echo it's; kafka-topics --create --topic a", []],
  ['the lines before such a quote', "kafka-topics --create --topic a\necho it's", ['a']],
])('the topics of a script are found: %s', async (_, script, expected) => {
  expect(await names(['/bin/sh', '-c', script], { MORE: 'c d' })).toEqual(expected);
});

test('a script that the service mounts is read', async () => {
  const scripts = { '/init/topics.sh': '#!/bin/bash\nkafka-topics --create --topic "$TOPIC"' };
  expect(await names(['bash', '/init/topics.sh'], { TOPIC: 'a' }, scripts)).toEqual(['a']);
  expect(await names(['sh', '-c', 'sleep 1; /init/topics.sh'], { TOPIC: 'b' }, scripts)).toEqual(['b']);
});

const CREATE = 'kafka-topics.sh --bootstrap-server kafka:9092 --create --topic';

test.each([
  ['a list in a variable', `IFS=',' read -ra ALL <<< "$LIST"\nfor t in "\${ALL[@]}"; do ${CREATE} dev-$t; done`],
  ['a list split by tr', `for t in $(echo $LIST | tr ',' ' '); do ${CREATE} "dev-$t"; done`],
  ['a list split by IFS', `IFS=,; for t in $LIST; do ${CREATE} "dev-$t"; done`],
  ['a list for xargs', `echo "$LIST" | tr , '\\n' | xargs -I{} ${CREATE} dev-{}`],
  ['a list for while read', `echo "$LIST" | tr ',' '\\n' | while read -r t; do ${CREATE} "dev-$t"; done`],
  ['a here-document', `while read -r t _; do\n  ${CREATE} dev-$t\ndone <<EOF\norders 3\npayments 1\nEOF\n`],
  ['a function', `create() { local name="$1"; ${CREATE} "dev-$name" || true; }\ncreate orders\ncreate payments`],
])('the topics of a loop are found: %s', async (_, script) => {
  expect(await names(['bash', '-c', script], { LIST: 'orders,payments' })).toEqual(['dev-orders', 'dev-payments']);
});

test.each([
  ['%%:* and ##*:', 'for s in a:3 b:1; do CREATE "${s%%:*}" --partitions "${s##*:}"; done'],
  ['cut', "for s in a:3 b:1; do CREATE $(echo $s | cut -d: -f1) --partitions $(echo $s | cut -d ':' -f 2); done"],
  ['read', 'for s in a:3 b:1; do IFS=: read -r name parts <<< "$s"; CREATE "$name" --partitions "$parts"; done'],
  [
    'an array',
    'declare -a S=("a:3" "b:1")\nfor s in "${S[@]}"; do IFS=":"; set -- $s; CREATE $1 --partitions $2; done',
  ],
  ['arguments', 'make() { CREATE "$1" --partitions "${2:-1}"; }; make a 3 && make b'],
])('the partitions of each topic are found: %s', async (_, script) => {
  const { topics } = await results(['sh', '-c', script.replaceAll('CREATE', CREATE)]);
  expect(topics.map(({ name, partitions }) => [name, partitions])).toEqual([
    ['a', 3],
    ['b', 1],
  ]);
});

test('numbered topics are found', async () => {
  const script = `for i in $(seq 1 2); do ${CREATE} s$i; done; for i in {1..2}; do ${CREATE} b$i; done; ${CREATE} {x,y}`;
  expect(await names(['bash', '-c', script])).toEqual(['s1', 's2', 'b1', 'b2', 'x']);
});

test('a topic whose name depends on another program is not created, and this is known', async () => {
  const { topics, hasDynamicValues } = await results([
    'bash',
    '-c',
    `${CREATE} a; ${CREATE} "b-$(hostname)"; ${CREATE} c`,
  ]);
  expect([topics.map(({ name }) => name), hasDynamicValues]).toEqual([['a', 'c'], true]);
  const fromProgram = `curl http://x | while read t; do ${CREATE} $t; done`;
  expect(await results(['sh', '-c', fromProgram])).toMatchObject({ topics: [], configs: [], hasDynamicValues: true });
});

test('kafka-configs --alter sets configs of topics', async () => {
  const script =
    'kafka-configs --bootstrap-server k:1 --alter --entity-type topics --entity-name a --add-config retention.ms=-1,x=[1,2]; ' +
    'kafka-configs.sh --alter --topic b --add-config cleanup.policy=compact; kafka-configs --alter --entity-type brokers --entity-name 1 --add-config a=b';
  expect((await results(['sh', '-c', script])).configs).toEqual([
    { topic: 'a', configs: { 'retention.ms': '-1', x: '1,2' }, bootstrapServer: 'k:1' },
    { topic: 'b', configs: { 'cleanup.policy': 'compact' }, bootstrapServer: '' },
  ]);
});

test.each([
  ['--entity-type users --entity-name app --add-config producer_byte_rate=1'],
  ['--entity-type users --entity-default --entity-type clients --entity-name c --add-config a=1,b=2'],
  ['--ip=10.0.0.1 --add-config connection_creation_rate=1'],
])('kafka-configs --alter %s sets a quota', async (options) => {
  const { grants, skipped } = await results(splitWords(`kafka-configs --bootstrap-server k:1 --alter ${options}`));
  expect([grants.map(({ command }) => command.join(' ')), skipped]).toEqual([[`kafka-configs --alter ${options}`], []]);
});

test('one command gives a user a password and a quota', async () => {
  const line =
    'kafka-configs --zookeeper z --alter --user a --add-config SCRAM-SHA-512=[iterations=1,password=b],rate=1';
  expect((await results(line.split(' '))).grants).toMatchObject([
    { users: [{ name: 'a', password: 'b' }] },
    { command: ['kafka-configs', '--alter', '--user', 'a', '--add-config', 'rate=1'] },
  ]);
});

test("the other commands of Kafka's tools are named, without their values", async () => {
  const script = `cub kafka-ready --config c 1 60; nc -z kafka-a 9092; kafka-storage format -t x; ${CREATE} a
    for t in a b; do echo x | /opt/bin/kafka-console-producer.sh --topic $t; done
    timeout 5 kafka-topics --delete --topic old
    kafka-configs --alter --entity-type brokers --entity-name 1 --add-config ssl.key.password=secret
    kafka-configs --alter --topic a --add-config x=1 --delete-config y
    kafka-acls --add --allow-principal "$(whoami)" --topic a
    exec kafka-server-start.sh server.properties`;
  expect((await results(['sh', '-c', script])).skipped).toEqual([
    'kafka-console-producer',
    'kafka-topics --delete',
    'kafka-configs --alter --entity-type brokers --add-config',
    'kafka-configs --alter --add-config --delete-config',
    'kafka-acls --add',
  ]);
});

test('commands that only wait or print are not named, because nothing is missing without them', async () => {
  const script = `until kafka-broker-api-versions --bootstrap-server k:1; do sleep 1; done; kafka-topics --list
    kafka-topics.sh --describe --topic a; kafka-cluster cluster-id -b k:1; kafka-acls --list; kafka-configs --describe --all
    kafka-metadata-quorum --bootstrap-server k:1 describe --status; kafka-console-consumer --topic a --max-messages 1
    kafka-topics --delete --topic list; kafka-console-consumer --topic a --group g`;
  expect((await results(['sh', '-c', script])).skipped).toEqual(['kafka-topics --delete', 'kafka-console-consumer']);
});

test('a script that calls itself, and a script without an end, are given up', async () => {
  expect((await names(['sh', '-c', `again() { ${CREATE} a; again; }; again`])).length).toBeGreaterThan(0);
  expect(await names(['sh', '-c', '(((( "$( ${ for in do case esac'])).toEqual([]);
});

test.each([
  'sleep 600; cub kafka-ready -b kafka:9092 1 60; while ! nc -z kafka 9092; do sleep 1; done',
  'until (echo > /dev/tcp/kafka/9092) 2>/dev/null; do sleep 1; done; timeout 1 bash -c "</dev/tcp/kafka/9092"',
  '/etc/confluent/docker/run & pid=$!; trap "kill $pid" TERM',
])('waiting for Kafka needs no warning: %s', async (wait) => {
  for (const end of [
    'tail -f /dev/null',
    'sleep infinity',
    'while :; do :; done',
    'while true; do sleep 1; done',
    'wait',
  ])
    expect(await results(['bash', '-ec', `${wait}; ${CREATE} a; ${end}`])).toMatchObject({
      topics: [{ name: 'a' }],
      warnings: [],
    });
});

test.each([
  ['until nc -z db 5432; do sleep 1; done;', 'db:5432'],
  ['until curl -s connect | grep -q RUNNING; do sleep 1; done;', 'curl'],
  ['while [ "$(curl -s connect)" != 200 ]; do :; done;', 'curl'],
  ['n=0; until [ "$(curl connect)" = 200 ]; do n=$((n + 1)); if [ $n -gt 5 ]; then exit 1; fi; sleep 1; done;', 'curl'],
  ['f() { for i in 1 2 3; do [ "$(pg_isready)" = ok ] && return; sleep 1; done; return 1; }; f;', 'pg_isready'],
  ['while [ ! -f /volume/ready ]; do sleep 1; done;', '/volume/ready'],
  ['until [ "$(kafka-broker-api-versions | grep -c id)" -ge 3 ]; do sleep 1; done;', 'kafka-broker-api-versions'],
  ['kafka-acls --list | grep -q User:a ||', 'kafka-acls'],
  ['. /opt/lib.sh; info "$0"; sed -i s/a/b/ /etc/x; cp /etc/y /tmp; chmod +x /etc/z; cd /opt/app;', '/opt/lib.sh'],
  ['command -v kcat || exit 1; [ -f /etc/kafka/c ] || exit 1;', 'kcat'],
  ['wait-for-it db:5432 --', 'wait-for-it'],
])('the script goes on after %s', async (start, named) => {
  const { topics, warnings } = await results(['bash', '-ec', `${start} ${CREATE} a`]);
  expect([topics.map(({ name }) => name), warnings.join()]).toEqual([['a'], expect.stringContaining(named)]);
});

test.each([
  ['x=$(curl a 2>/dev/null || true)', 'curl'],
  ['x=$(curl a | jq -r .b | cut -c1-3)', 'curl'],
  ['curl a > /tmp/b; x=$(wc -l /tmp/b)', 'curl'],
  ['x=$(curl a); x=${x:0:2}', 'curl'],
  ['x=$(curl a); x=$((x * 2))', 'curl'],
  ['x=$(($(nproc) * 2))', 'nproc'],
  ['IFS=: read -r _ x <<< "$(curl a)"', 'curl'],
  ['all=($(curl a)); x=${all[1]}', 'curl'],
  ['x=$(cat /not/mounted)', '/not/mounted'],
  ['x=$(</not/mounted)', '/not/mounted'],
  ['x=$(ls /not/mounted)', '/not/mounted'],
  ['x=$(echo a | fold --no-such-option)', 'fold'],
  ['x=${HOSTNAME##*-}', '$HOSTNAME'],
  ['x=$KAFKA_VERSION', '$KAFKA_VERSION'],
  ['source /opt/env.sh', '$x'],
  ['x=$(kafka-cluster cluster-id | cut -d: -f2)', 'kafka-cluster'],
])('an unknown value is named, and creates nothing: %s', async (start, named) => {
  const script = `${start}; ${CREATE} "a$x"; ${CREATE} b --partitions "$x"; ${CREATE} c $x; ${CREATE} d`;
  const { topics, warnings } = await results(['bash', '-c', script]);
  expect([topics.map(({ name }) => name), warnings.join()]).toEqual([['d'], expect.stringContaining(named)]);
});

test.each([
  'kafka-topics --list | grep -qx $t',
  'kafka-topics --describe --topic $t',
  'kafka-topics --describe | grep -q "Topic: $t"',
])('a script sees the existing topics and its own: %s', async (exists) => {
  const command = ['sh', '-c', `for t in old new new; do ${exists} || kafka-topics --create --topic $t; done`];
  expect((await initScript({ command }, ['old'])).topics).toMatchObject([{ name: 'new' }]);
});

test('a script that fails says so, and does not count as the whole list of its users', async () => {
  expect(await results(['sh', '-c', `f() { ${CREATE} "a$UNSET"; }; set -u; f; ${CREATE} b`])).toMatchObject({
    topics: [],
    isComplete: false,
    warnings: ['its script has failed: UNSET: unbound variable'],
  });
});
