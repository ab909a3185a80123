import { createInterface } from 'node:readline';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { scriptHelp } from '../../framework/examples.ts';
import { printMessage } from '../../framework/render.ts';
import type { Tool } from '../../framework/tool.ts';
import { warn } from '../../framework/warnings.ts';
import { errorWithStackTrace, printFailure } from '../output/failures.ts';

const SUMMARY = 'Show brokers, topics and the controller as znodes';
const EXAMPLES = {
  'localhost:2181 ls /brokers/ids': 'List the brokers',
  'localhost:2181 get /brokers/topics/orders': 'Show the replicas of a topic',
  'localhost:2181/kafka': 'Read commands from stdin, under a chroot',
};
const USAGE = 'USAGE: zookeeper-shell host:port[/chroot] [ls [-R] PATH | get PATH]';

/** The banner of ZooKeeper's shell. Scripts skip a fixed number of lines, so it must be printed. */
const WELCOME = 'Welcome to ZooKeeper!\nJLine support is disabled\n';
const CONNECTED = '\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null\n';

const IGNORED_OPTION = /^--?zk-tls-config-file$/;

/** As in ZooKeeper's shell, a missing znode does not change the exit code. A rejected command fails a script. */
async function runLines(connect: string, io: CommandContext): Promise<number> {
  const { execute } = await import('./shell.ts');
  const prompt = () => io.terminal.stdin && io.stderr.write(`[zk: ${connect}] `);
  let exitCode = 0;
  prompt();
  for await (const line of createInterface({ input: io.stdin })) {
    const args: string[] = line.match(/[^\s"']+/g) ?? [];
    if (args[0] === 'quit') break;
    try {
      if (args.length > 0) await execute(connect, args, io);
    } catch (error) {
      exitCode = printFailure(io, errorWithStackTrace(error));
    }
    await io.stdout.drained();
    prompt();
  }
  io.stdin.destroy();
  return io.terminal.stdin ? 0 : exitCode;
}

async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  const [connect, ...args] = argv.filter(
    (arg, i) => !IGNORED_OPTION.test(arg) && !IGNORED_OPTION.test(argv[i - 1] ?? ''),
  );
  if (connect === undefined || argv.includes('--help')) {
    io.stdout.write(scriptHelp({ examples: EXAMPLES, description: `${SUMMARY}.`, usage: USAGE }, io));
    return connect === undefined ? 1 : 0;
  }
  if (/^-|^(?:ls|get)$/.test(connect))
    throw usageError("the first argument must be ZooKeeper's address, such as localhost:2181");
  warn(io, "ottla runs no ZooKeeper; ls and get are answered from the cluster's metadata.");
  if (!io.terminal.stdout)
    printMessage(io, `Connecting to ${connect}\n${args.length === 0 ? WELCOME : ''}${CONNECTED}`);
  if (args.length === 0) return runLines(connect, io);
  return (await (await import('./shell.ts')).execute(connect, args, io)) ? 0 : 1;
}

export const tool: Tool = {
  name: 'zookeeper-shell',
  summary: SUMMARY,
  examples: EXAMPLES,
  takesTarget: true,
  mapError: errorWithStackTrace,
  run,
};
