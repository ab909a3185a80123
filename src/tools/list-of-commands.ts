import { examplesText } from './shared/options/examples.ts';
import { wrappedLines } from './shared/terminal/table-width.ts';

/** All commands with their lines in `ottla help --all`. The lines are here so that the help does not load every command. */
export const COMMAND_GROUPS: readonly {
  readonly title: string;
  readonly commands: Readonly<Record<string, string>>;
}[] = [
  {
    title: 'Run a broker',
    commands: {
      serve: 'run a broker',
      ps: 'list your brokers, clusters and compose projects',
      stop: 'stop one of them',
      logs: 'print the output of one of them',
      purge: 'remove one of them with all its data',
      exec: 'run a command, as a test suite, with a fresh broker',
      ready: 'check whether a broker is ready, or wait for it',
      doctor: 'say what is wrong, why, and what mends it',
      'kafka-server-start': 'run a broker from a server.properties',
      'kafka-server-stop': 'stop the nodes that run on this machine',
    },
  },
  {
    title: 'Run a cluster',
    commands: {
      cluster: 'run a real cluster of several brokers on this machine',
      compose: 'run the Kafka services of a compose file without Docker',
    },
  },
  {
    title: 'Control a broker from a test',
    commands: {
      wait: 'wait for records in a topic, for a group, or for a fault',
      seed: 'write the topics, schemas, records and offsets of a file',
      clear: 'remove all records, faults and idle groups',
      force: 'rebalance, compact, expire or move a leader now',
      fault: 'fail, delay, disconnect or count chosen requests',
      requests: 'list the requests that clients have sent',
    },
  },
  {
    title: 'Topics and records',
    commands: {
      topics: 'create, list, describe, alter, empty and delete topics',
      produce: 'send lines as records, or records from JSON',
      consume: 'show the records of topics, find some, back them up',
      ui: 'show any Kafka in the browser',
      'kafka-topics': 'create, list, describe, extend and delete topics',
      'kafka-console-producer': 'send each line of the input as a record',
      'kafka-console-consumer': 'print the records of topics',
      'kafka-console-share-consumer': 'print records as a member of a share group, like from a queue',
      'kafka-get-offsets': 'print the offsets of partitions',
      'kafka-delete-records': 'delete the oldest records of partitions',
    },
  },
  {
    title: 'Groups',
    commands: {
      groups: 'show groups with their lag, reset their offsets, delete them',
      'kafka-groups': 'list groups of every type',
      'kafka-consumer-groups': 'list, describe and delete consumer groups, reset or delete their offsets',
      'kafka-share-groups': 'list, describe and delete share groups, reset or delete their offsets',
      'kafka-streams-groups': 'list, describe and delete streams groups, reset or delete their offsets',
      'kafka-streams-application-reset': 'reset a streams application, so that it processes its input again',
    },
  },
  {
    title: 'Configuration and security',
    commands: {
      'kafka-configs': 'describe and change the configs of topics, brokers, groups, users and clients',
      'kafka-acls': 'say who may do what',
      'kafka-client-metrics': 'say which metrics clients should send',
      'kafka-delegation-tokens': 'create, renew and expire delegation tokens',
    },
  },
  {
    title: 'Brokers and controllers',
    commands: {
      'kafka-cluster': 'show the id and the nodes of a cluster, unregister nodes',
      'kafka-broker-api-versions': 'show which requests brokers understand',
      'kafka-features': 'show and change the feature levels of a cluster',
      'kafka-metadata-quorum': 'show and change the quorum of controllers',
      'kafka-leader-election': 'elect leaders of partitions',
      'kafka-reassign-partitions': 'move partitions between brokers',
      'kafka-replica-verification': 'compare the replicas of topics',
      'kafka-log-dirs': 'show how much disk each partition takes',
      'kafka-transactions': 'show transactions and end those that hang',
    },
  },
  {
    title: 'Data folders',
    commands: {
      'kafka-storage': "prepare and inspect a node's data folders",
      'kafka-dump-log': 'show the records and indexes in data files',
    },
  },
  {
    title: 'Your shell',
    commands: {
      profile: 'give names to other Kafka clusters, each with its own login',
      completion: 'teach bash, zsh or fish to complete commands, options, topics and groups',
      'kafka-run-class': 'name the command that does the work of a Java class',
    },
  },
  {
    title: 'Measure and test',
    commands: {
      'kafka-producer-perf-test': 'measure how fast records can be produced',
      'kafka-consumer-perf-test': 'measure how fast records can be consumed',
      'kafka-share-consumer-perf-test': 'measure how fast a share group consumes records',
      'kafka-e2e-latency': 'measure how long a record takes from producer to consumer',
      'kafka-verifiable-producer': 'send increasing numbers and report on each',
      'kafka-verifiable-consumer': 'consume and report on what happens',
      'kafka-verifiable-share-consumer': 'consume in a share group and report on what happens',
    },
  },
];

const EXAMPLES = [
  { does: 'a test suite with a fresh broker', line: 'ottla exec --topic orders:3 -- npm test' },
  { does: 'the brokers of a compose file, without Docker', line: 'ottla compose up -d' },
  { does: "one of Kafka's tools, on the broker that runs here", line: 'ottla get-offsets --topic orders' },
];

/** Names that keep their `kafka-`, because ottla has its own command with the short name. */
const TAKEN = new Set(['kafka-cluster', 'kafka-groups', 'kafka-topics']);

/** Returns the shorter name that `ottla` also accepts. */
function shortName(name: string): string {
  return TAKEN.has(name) ? name : name.replace(/^kafka-/, '');
}

/** The text of `ottla --help`. With the prompts before and after it, it fits a screen of 24 lines and 80 columns. */
export const FIRST_HELP = `Examples:
  ottla serve                        # run a broker on 127.0.0.1:9092
  ottla topics create orders -p 3    # create a topic with three partitions
  ottla produce orders               # send each line that you type
  ottla consume orders -g billing    # show its records, as a member of a group
  ottla topics                       # all topics, and who reads them
  ottla groups                       # all groups, and how far behind they are
  ottla cluster start                # run three brokers instead of one
  ottla cluster kill 2               # crash one of them, and see a failover
  ottla doctor                       # say what is wrong, and what mends it
  ottla ps                           # list your brokers; serve -d starts one

Usage: ottla <command> [options]

A command finds the broker that runs here; -b or --profile names another Kafka.
Kafka's own tools are here, too: kafka-topics, kafka-console-consumer and more.

  ottla help <command>               # the examples and options of one command
  ottla help --all                   # all commands, also those for tests
`;

/** The text of `ottla help --all` for a terminal with `columns` columns. */
export function listOfCommands(columns: number): string {
  const names = COMMAND_GROUPS.flatMap(({ commands }) => Object.keys(commands).map(shortName));
  const width = Math.max(...names.map(({ length }) => length));
  const groups = COMMAND_GROUPS.map(({ title, commands }) => {
    const indent = `\n${' '.repeat(width + 4)}`;
    const lines = Object.entries(commands).map(
      ([name, does]) => `  ${shortName(name).padEnd(width)}  ${wrappedLines(does, columns - width - 5).join(indent)}\n`,
    );
    return `${title}:\n${lines.join('')}`;
  });
  return (
    `${examplesText(EXAMPLES)}\nUsage: ottla <command> [options]\n\n${groups.join('\n')}\n` +
    "Kafka's tools are also available as kafka-topics and kafka-topics.sh.\n" +
    'ottla help <command> explains one.\n'
  );
}
