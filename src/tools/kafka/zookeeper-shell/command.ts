import { createInterface } from 'node:readline';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { examplesText } from '../../framework/options/examples.ts';
import { warn } from '../../framework/warnings.ts';
import { messageAndTrace, printFailure } from '../runner/failures.ts';
import type { Tool } from '../runner/tool.ts';
import type { ShellTarget } from './shell.ts';

const SUMMARY = 'Show brokers, topics and the controller as znodes';
const EXAMPLES = {
  'localhost:2181 ls /brokers/ids': 'List the brokers',
  'localhost:2181 get /brokers/topics/orders': 'Show the replicas of a topic',
  'localhost:2181/kafka': 'Read commands from stdin, under a chroot',
};
const USAGE =
  'USAGE: zookeeper-shell host:port[/chroot] [--bootstrap-server host:port]\n                       [ls [-R] PATH | get PATH]\n';

/** Scripts skip these lines of ZooKeeper's shell by their number. */
const WELCOME = 'Welcome to ZooKeeper!\nJLine support is disabled\n';
const CONNECTED = '\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null\n';

const OPTION = /^--?(?:zk-tls-config-file|bootstrap-server)$/;

/** As in ZooKeeper's shell, a missing znode does not change the exit code. A rejected command fails a script. */
async function runLines(target: ShellTarget, io: CommandContext): Promise<number> {
  const { execute } = await import('./shell.ts');
  const prompt = () => io.terminal.stdin && io.stderr.write(`[zk: ${target.connect}] `);
  let exitCode = 0;
  prompt();
  for await (const line of createInterface({ input: io.stdin })) {
    const words: string[] = line.match(/[^\s"']+/g) ?? [];
    if (words[0] === 'quit') break;
    try {
      if (words.length > 0) await execute(target, words, io);
    } catch (error) {
      exitCode = printFailure(io, messageAndTrace(error));
    }
    await io.stdout.drained();
    prompt();
  }
  io.stdin.destroy();
  return io.terminal.stdin ? 0 : exitCode;
}

async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  const [connect, ...words] = argv.filter((word, i) => !OPTION.test(word) && !OPTION.test(argv[i - 1] ?? ''));
  if (connect === undefined || argv.includes('--help')) {
    io.stdout.write(`${examplesText(EXAMPLES, io.calledAs)}\n${SUMMARY}.\n\n${USAGE}`);
    return connect === undefined ? 1 : 0;
  }
  if (/^-|^(?:ls|get)$/.test(connect))
    throw usageError("the first argument must be ZooKeeper's address, such as localhost:2181");
  const target = { connect, bootstrapServer: argv.find((_, i) => argv[i - 1]?.endsWith('-bootstrap-server')) };
  warn(io, "ottla runs no ZooKeeper; ls and get are answered from the local cluster's metadata.");
  if (!io.terminal.stdout)
    io.stdout.write(`Connecting to ${connect}\n${words.length === 0 ? WELCOME : ''}${CONNECTED}`);
  if (words.length === 0) return runLines(target, io);
  return (await (await import('./shell.ts')).execute(target, words, io)) ? 0 : 1;
}

export const tool: Tool = {
  name: 'zookeeper-shell',
  summary: SUMMARY,
  examples: EXAMPLES,
  failure: messageAndTrace,
  run,
};
