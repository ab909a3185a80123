import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { scriptHelp } from '../../framework/examples.ts';
import type { Tool } from '../../framework/tool.ts';
import { KAFKA_VERSION } from '../../java/kafka-version.ts';

const EXAMPLES = {
  'zookeeper.properties': 'Run the controller until Ctrl-C',
  '-daemon zookeeper.properties': 'Run it in the background, until zookeeper-server-stop',
};

const USAGE = 'USAGE: zookeeper-server-start [-daemon] zookeeper.properties';

const HELP = {
  examples: EXAMPLES,
  description:
    "Runs a KRaft controller in ZooKeeper's place, at the file's clientPort and with its data in dataDir/ottla. New brokers whose zookeeper.connect names it join one cluster. It answers ruok, srvr and stat, but not ZooKeeper's own protocol.",
  usage: USAGE,
};

/** The script of Kafka 3.9 and earlier. As there, `-daemon` must be the first argument. */
async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  const isDaemon = argv[0] === '-daemon';
  const [file, ...rest] = argv.slice(isDaemon ? 1 : 0);
  if (argv.includes('--help') || argv.includes('--version')) {
    io.stdout.write(argv.includes('--help') ? scriptHelp(HELP, io) : `${KAFKA_VERSION}\n`);
    return 0;
  }
  if (file === undefined) {
    io.stdout.write(io.terminal.stdout ? scriptHelp(HELP, io) : `${USAGE}\n`);
    return 1;
  }
  if (!isDaemon && argv.some((arg) => /^--?daemon$/.test(arg)))
    throw usageError('-daemon is misspelt or in the wrong place', 'Write -daemon, with one dash, before the file.');
  const unexpected = rest.find(
    (arg, i) => !/^--(?:override(?:=|$)|verbose$)/.test(arg) && rest[i - 1] !== '--override',
  );
  if (unexpected !== undefined)
    throw usageError(
      `unexpected argument ${JSON.stringify(unexpected)}`,
      'Change the file, or use --override NAME=VALUE.',
    );
  const { startNode } = await import('../server-start/start-node.ts');
  return startNode(['--config', file, ...rest], isDaemon, io, { isZooKeeper: true });
}

export const tool: Tool = {
  name: 'zookeeper-server-start',
  summary: "Run a KRaft controller in ZooKeeper's place",
  examples: EXAMPLES,
  run,
};
