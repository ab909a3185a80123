import type { Tool, ToolIo } from '../tool.ts';

/** Kafka tools that connect to no broker. */
const WITHOUT_BROKER = /^kafka-(?:dump-log|server-start|server-stop|storage)$/;
/** Arguments that a tool answers without a broker. */
const WITHOUT_BROKER_WORDS = new Set([
  '--help',
  '-h',
  '--version',
  '--validate-regex',
  'version-mapping',
  'feature-dependencies',
]);
/** Options that name brokers or controllers. Kafka's parser accepts `--boot` for `--bootstrap-server`. */
const ADDRESS = /^(?:--boot[a-z-]*|--zookeeper|-b|-C)(?:=|$)/;
const BROKER_LIST = /^--broker-list(?:=|$)/;
/** Other ways to pass an address to kafka-producer-perf-test. */
const PROPERTIES = /^--(?:command-config|producer\.config)(?:=|$)|bootstrap\.servers/;

function namesBrokers({ name }: Tool, argv: readonly string[]): boolean {
  // In these two tools `--broker-list` is a list of broker IDs, not of addresses.
  const hasBrokerList = name !== 'kafka-log-dirs' && name !== 'kafka-reassign-partitions';
  return argv.some(
    (word) =>
      ADDRESS.test(word) ||
      (hasBrokerList && BROKER_LIST.test(word)) ||
      (name === 'kafka-producer-perf-test' && PROPERTIES.test(word)),
  );
}

/** Options that name a file of client settings. kafka-cluster has other names for it. */
const SETTINGS_FILE = /^--(?:command-c[a-z]*|(?:producer|consumer|admin)\.config|config-file)(?:=(.*))?$/s;
const CLUSTER_SETTINGS_FILE = /^(?:--command-config|--config|-c)(?:=(.*))?$/s;

function settingsFileIn({ name }: Tool, argv: readonly string[]): string | undefined {
  const option = name === 'kafka-cluster' ? CLUSTER_SETTINGS_FILE : SETTINGS_FILE;
  const at = argv.findIndex((word) => option.test(word));
  return at < 0 ? undefined : (option.exec(argv[at] ?? '')?.[1] ?? argv[at + 1]);
}

/**
 * Adds the default address to the command line of a Kafka tool that names no broker. A script that calls the tool by Kafka's name
 * gets Kafka's error instead, unless OTTLA_BOOTSTRAP_SERVERS is set.
 */
export async function withAddress(
  tool: Tool,
  argv: readonly string[],
  io: ToolIo,
  isCalledByOurName = false,
): Promise<readonly string[]> {
  const needsAddress = isCalledByOurName || io.terminal.stderr || (io.env['OTTLA_BOOTSTRAP_SERVERS'] ?? '') !== '';
  if (!needsAddress || !tool.name.startsWith('kafka-') || WITHOUT_BROKER.test(tool.name)) return argv;
  // A tool without arguments prints its help.
  if (argv.length === 0 || argv.some((word) => WITHOUT_BROKER_WORDS.has(word)) || namesBrokers(tool, argv)) return argv;
  const { chooseAddress } = await import('../connection/default-address.ts');
  const option = tool.name === 'kafka-replica-verification' ? '--broker-list' : '--bootstrap-server';
  const address = [option, await chooseAddress(io, settingsFileIn(tool, argv))];
  // kafka-cluster has a subcommand, which must come first; the address is an option of the subcommand.
  return tool.name === 'kafka-cluster' ? [...argv, ...address] : [...address, ...argv];
}
