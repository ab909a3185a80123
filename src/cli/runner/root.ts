import { defineCommand } from '../framework/declaration.ts';
import { option } from '../framework/options/option.ts';

/** With the prompts before and after it, this fits a screen of 24 lines and 80 columns. */
export const SHORT_HELP = `ottla is Kafka for development and tests: brokers and tools without a JVM.

  ottla start                        # run a broker on 127.0.0.1:9092
  ottla start --brokers 3            # or a cluster; try ottla cluster kill 2
  ottla compose up -d                # or the brokers of a compose file
  ottla status                       # show its nodes and the URL of its web UI
  ottla topics create orders -p 3    # create a topic with three partitions
  ottla produce orders               # send each line that you type
  ottla tail orders                  # print its newest records
  ottla consume orders -g billing    # read its records in a consumer group
  ottla topics                       # list topics with their consumer groups
  ottla groups                       # list consumer groups with their lag
  ottla doctor                       # diagnose problems
  ottla stop                         # stop it; also restart, logs, ps, purge

Usage: ottla <command> [options]
More commands: serve (in the foreground), ui, configs, acls, users, schemas.
Commands use the local broker; -b or --profile selects another cluster.
Kafka's own tools are here, too: kafka-topics, kafka-console-consumer and more.

  ottla help <command>               # the examples and options of one command
  ottla help --all                   # all commands, also those for tests
`;

export const ROOT = defineCommand({
  name: 'ottla',
  summary: 'Run Kafka brokers and tools without a JVM',
  arguments: { '[command...]': 'The command with its arguments' },
  options: () => [option('-V, --version'), option('-v').implies({ version: true })],
  examples: {
    'ottla exec --topic orders:3 -- npm test': 'Run a test suite with a fresh broker',
    'ottla compose up -d': 'Run the brokers of a compose file without Docker',
    'ottla get-offsets --topic orders': "Run one of Kafka's tools on the local broker",
  },
  connects: true,
  json: 'lines',
  configure: (command) => command.passThroughOptions().helpOption(false).allowUnknownOption(),
});
