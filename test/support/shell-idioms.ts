/**
 * Shell idioms around Kafka's scripts, with the output that Apache Kafka 4.4 gives. The same table runs against ottla's
 * scripts and against Apache Kafka's classes.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describe, test } from 'vitest';
import { IS_FULL_RUN } from './full-run.ts';
import { createTempDir, freePort, removeTempDir, repository, run, type ServedBroker, serve } from './processes.ts';
import { sharedSetup } from './shared-setup.ts';

/**
 * The shell definitions of each tool. `$RUNS` are arguments with which it keeps running, reading `$INPUT` and writing to `out`.
 * `ready` waits for its start, and `works` proves that it still does its job. `job COMMAND` runs it to a successful end, and `$FAILS`
 * are arguments with which it fails.
 */
const TOOLS = {
  'kafka-server-start': `
    RUNS=server.properties FAILS='server.properties --override num.partitions=many'
    ottla storage format -c server.properties -t MkU3OEVBNTcwNTJENDM2Qg >/dev/null
    ready() { await grep -Eqs '^\\[[0-9 :,-]+\\] INFO \\[KafkaRaftServer nodeId=1\\] Kafka Server started \\(kafka.server.KafkaRaftServer\\)' out; }
    works() { ottla topics create -b 127.0.0.1:$PORT later >/dev/null; }
    job() { rm -f out; "$@" $RUNS <&0 >out 2>&1 & ready; kill $!; wait $! || true; }`,
  'kafka-topics': `
    RUNS="--bootstrap-server 127.0.0.1:$PORT --list" FAILS="--bootstrap-server $BROKER --describe --topic missing"
    ready() { await grep -qs 'could not be established' out; }
    works() { kill -0 $pid; }
    job() { "$@" --bootstrap-server $BROKER --list >out; grep -qx first out; }`,
  'kafka-console-producer': `
    RUNS="--bootstrap-server $BROKER --topic $TOPIC" FAILS="--bootstrap-server $BROKER" INPUT=input
    ottla topics create -b $BROKER $TOPIC >/dev/null
    mkfifo input; exec 8<>input
    sends() { echo line >&8; ottla consume -b $BROKER $TOPIC --max $1 >/dev/null || exit; }
    ready() { sends 1; }
    works() { sends 2; }
    job() { "$@" $RUNS >out; }`,
  'kafka-console-consumer': `
    RUNS="--bootstrap-server $BROKER --topic $TOPIC --from-beginning" FAILS="--bootstrap-server $BROKER"
    ottla topics create -b $BROKER $TOPIC >/dev/null
    echo one | ottla produce -b $BROKER $TOPIC
    ready() { await grep -qs ^one out; }
    works() { echo two | ottla produce -b $BROKER $TOPIC; await grep -qx two out; }
    job() { "$@" $RUNS --max-messages 1 >out; grep -qx one out; }`,
};
type ToolName = keyof typeof TOOLS;

const FUNCTIONS = `
  INPUT=/dev/null pid=
  trap 'kill -KILL $pid $(jobs -p) 2>/dev/null || true' EXIT
  ottla() { timeout 60 "$OTTLA" "$@"; }
  await() { until "$@"; do ((SECONDS < 100)) || { echo "timed out: $*"; cat out; exit 1; }; sleep 0.05; done; }
  ended() { ! ps -o stat= -p $pid | grep -qv Z; }
  # Types a line into a shell in a new terminal, and closes the terminal when the tool is ready.
  in_closing_terminal() {
    mkfifo keys; exec 7<>keys; export TOOL RUNS INPUT
    HISTFILE= SHELL=/bin/sh script -qfc 'echo $$ >shell; exec bash --norc -i' "$2" <keys >/dev/null &
    echo "$1" >&7; ready; pid=$(pgrep -P "$(<shell)")
    kill -KILL $!; pid=$(<shell) await ended
  }`;

interface Idiom {
  readonly script: string;
  readonly expectedOutput: string;
  /** The tools for which Apache Kafka gives another output. */
  readonly outputByTool?: Partial<Record<ToolName, string>>;
  /** The output of ottla's server where it differs. Since the first release, a broker exits with 0 after a clean shutdown. */
  readonly ottlaServerOutput?: string;
}

const IN_BACKGROUND = '$TOOL $RUNS <$INPUT >out 2>&1 & pid=$!; ready';

// Without job control, a shell starts a background job with SIGINT and SIGQUIT ignored.
const exitsOnSignal = (signal: string, expectedOutput: string, ottlaServerOutput = '0'): Idiom => ({
  script: `set -m; ${IN_BACKGROUND}; kill -${signal} $pid; await ended; wait $pid; echo $?`,
  expectedOutput,
  ottlaServerOutput,
});
const survives = (start: string): Idiom => ({
  script: `${start}; works && echo works; kill $pid; wait $pid; echo $?`,
  expectedOutput: 'works 143',
  ottlaServerOutput: 'works 0',
});

const IDIOMS: Readonly<Record<string, Idiom>> = {
  'through sh, with stdin closed': { script: 'job sh "$(command -v $TOOL)" <&-; echo $?', expectedOutput: '0' },
  'through bash from PATH, under set -euo pipefail': {
    script: '(set -euo pipefail; job bash $TOOL; echo passed; $TOOL $FAILS | cat >out; echo continued); echo $?',
    expectedOutput: 'passed 1',
  },
  'inside while read': {
    script: 'seq 2 | while read -r n; do job $TOOL && echo $n; done',
    expectedOutput: '1 2',
    outputByTool: { 'kafka-console-producer': '1' },
  },
  // SIGALRM makes the timeout expire.
  'under timeout': {
    script: `timeout 100 ${IN_BACKGROUND}; kill -ALRM $pid; wait $pid; echo $?`,
    expectedOutput: '124',
  },
  SIGHUP: exitsOnSignal('HUP', '129'),
  SIGINT: exitsOnSignal('INT', '130'),
  SIGTERM: exitsOnSignal('TERM', '143'),
  SIGKILL: exitsOnSignal('KILL', '137', '137'),
  'SIGQUIT, SIGPIPE, SIGSTOP and SIGCONT': survives(
    `set -m; ${IN_BACKGROUND}; set +m; for signal in QUIT PIPE STOP CONT; do kill -$signal $pid; done`,
  ),
  'SIGHUP under nohup': survives(`nohup ${IN_BACKGROUND}; kill -HUP $pid`),
  'under nohup in a terminal that closes': {
    script: `in_closing_terminal 'nohup $TOOL $RUNS <$INPUT >out 2>&1 &' screen; works && ! ended && echo works`,
    expectedOutput: 'works',
  },
  'in the foreground of a terminal that closes': {
    script: `in_closing_terminal '$TOOL $RUNS <$INPUT >out 2>&1' screen; await ended; echo ended`,
    expectedOutput: 'ended',
  },
};

/** Outside the full run, the server and one client get all idioms. The other tools get those with stdin, and one signal. */
function idiomsOf(tool: ToolName): [string, Idiom][] {
  const hasAll = IS_FULL_RUN || tool === 'kafka-server-start' || tool === 'kafka-console-consumer';
  return Object.entries(IDIOMS).filter(([name]) => hasAll || /stdin|while read|SIGINT/.test(name));
}

/** Declares a test for each tool and idiom. `bin` is the directory of the scripts. */
export function testShellIdioms(product: 'ottla' | 'Apache Kafka', bin: string): void {
  let root: string;
  let broker: ServedBroker;
  sharedSetup(async () => {
    root = createTempDir();
    broker = await serve(['--topic', 'first']);
    return async () => {
      await broker.stop();
      removeTempDir(root);
    };
  });

  describe.each(Object.keys(TOOLS) as ToolName[])('%s', (tool) => {
    test.for(idiomsOf(tool))('%s', { timeout: 150_000 }, async ([, idiom], { expect }) => {
      const port = await freePort();
      const cwd = join(root, String(port));
      mkdirSync(cwd);
      writeFileSync(join(cwd, 'server.properties'), serverProperties(port));
      const env = {
        PATH: bin + delimiter + process.env['PATH'],
        OTTLA: join(repository, 'bin/ottla'),
        TOOL: `${tool}.sh`,
        BROKER: broker.bootstrap,
        PORT: String(port),
        TOPIC: `topic-${port}`,
      };
      const script = [FUNCTIONS, TOOLS[tool], idiom.script].join('\n');
      const { stdout, stderr } = await run('bash', ['--norc', '-c', script], { cwd, env, timeoutMs: 140_000 });
      const ottlaOutput = product === 'ottla' && tool === 'kafka-server-start' ? idiom.ottlaServerOutput : undefined;
      expect(stdout.trim().replaceAll('\n', ' '), stderr).toBe(
        ottlaOutput ?? idiom.outputByTool?.[tool] ?? idiom.expectedOutput,
      );
    });
  });
}

function serverProperties(port: number): string {
  return `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:${port + 1}
log.dirs=data
`;
}
