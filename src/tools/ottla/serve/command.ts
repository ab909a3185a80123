import { Option } from 'commander';
import { defaultFolder } from '../../../base/system/files/user-folders.ts';
import { addContainerOptions } from '../../shared/options/container-options.ts';
import { faultOption } from '../../shared/options/fault-option.ts';
import {
  collect,
  collectPairs,
  type Example,
  notEmpty,
  ottlaProgram,
  outputFormat,
  runAction,
  wholeNumber,
} from '../../shared/options/ottla-command.ts';
import { addOpeningOptions, addSecurityOptions } from '../../shared/options/security-options.ts';
import type { Tool, ToolIo } from '../../shared/tool.ts';
import { initialControllers } from './initial-controllers.ts';
import type { ServeOptions } from './properties.ts';

const EXAMPLES: readonly Example[] = [
  { does: 'a broker on 127.0.0.1:9092 that keeps its data', line: 'ottla serve' },
  {
    does: 'one for a test: any free port, nothing left behind',
    line: 'ottla serve --port 0 --ephemeral --topic orders:3',
  },
  { does: 'only for alice, and encrypted; it asks for her password', line: 'ottla serve --user alice --tls' },
  {
    does: "with Kafka's own configuration",
    line: 'ottla serve --config server.properties --override num.partitions=3',
  },
];

async function run(argv: readonly string[], io: ToolIo): Promise<number> {
  const dataDir = defaultFolder('broker', io.env) ?? 'ottla/broker in your data folder';
  const program = ottlaProgram('ottla serve', 'Runs a Kafka broker.', EXAMPLES, io);
  program
    .option('--port <port>', 'port to listen on, 0 for a free one (default: 9092)', wholeNumber(0, 65_535))
    .option('--host <host>', 'address to listen on; 0.0.0.0 for all (default: 127.0.0.1)', notEmpty)
    .option('--data-dir <dir>', `folder of the data (default: ${dataDir})`, notEmpty)
    .option('--ephemeral', 'keep the data in a temporary folder and remove it at the end')
    .addOption(faultOption())
    .option('--allow-control', 'let tests clear the data, add faults and force actions, although the data is kept')
    .option('--config <file>', "Kafka's server.properties", notEmpty)
    .option('--override <key=value>', 'a broker property; repeatable', collectPairs, {})
    .option(
      '--topic <name[:partitions[:rf[:key=value,...]]]>',
      'a topic to create before ready; repeatable',
      collect,
      [],
    )
    .option('--seed <file>', 'a YAML or JSON file with topics, schemas, records and offsets to write once', notEmpty);
  addSecurityOptions(program);
  addOpeningOptions(program);
  addContainerOptions(program, '20000 above --port');
  program
    .option('--cluster-id <id>', 'cluster id of a new folder (default: random)', notEmpty)
    .option(
      '--directory-id <id>',
      'directory id of a new folder; it identifies a voter of the quorum (default: random)',
    )
    .option(
      '--initial-controllers <id@host:port:directory-id,...>',
      'the first voters of a new cluster (default: only this node)',
      initialControllers,
    )
    .option('--page', 'show the page also to other machines that reach the port')
    .option('--no-page', 'serve no page, no schema registry and no metrics')
    .option('--allowed-host <name>', 'a host name that browsers may use for the page; repeatable', collect, [])
    .addOption(
      new Option(
        '--schema-registry [port]',
        'serve the schema registry also on its usual port, 8081, or on another one; repeatable',
      )
        .preset('8081')
        .default([])
        .argParser((text, previous: readonly number[]) => [...previous, wholeNumber(0, 65_535)(text)]),
    )
    .option('--like-kafka', 'answer as Apache Kafka does where ottla is friendlier')
    .option('--verbose', 'report clients, topics, rebalances and refused requests on stderr')
    .option('--exit-with-parent', 'stop when the process that started it ends for any reason')
    .option('--until-stdin-ends', 'stop when stdin ends')
    .addOption(
      new Option('--open-schema-registry <port>', 'a port for the registry that is as open as the PLAINTEXT listener')
        .argParser((text, previous: readonly number[] = []) => [...previous, wholeNumber(0, 65_535)(text)])
        .hideHelp(),
    )
    .addOption(new Option('--cluster-dir <dir>', 'the folder of the cluster that this node belongs to').hideHelp())
    .addOption(new Option('--faults <file>', 'a file with the nodes from which this one is cut off').hideHelp())
    .addOption(
      new Option('--controllers-at <id@host:port:directory-id,...>', 'the present addresses of the controllers')
        .argParser(initialControllers)
        .hideHelp(),
    )
    .addOption(new Option('--unsynced', 'never sync, because the launcher removes the data').hideHelp())
    .addOption(new Option('--log-times', 'begin each message with its time').hideHelp())
    .option('--output <format>', 'text or json', outputFormat, 'text')
    .addHelpText(
      'after',
      '\nKAFKA_* variables of the official image (KAFKA_NUM_PARTITIONS=3) set properties too. Later ones win: file,\nvariables, --override, then the options above.\n',
    );
  return runAction(program, argv, io, async (options: ServeOptions) => {
    const { serve } = await import('./serve.ts');
    return serve(options, io);
  });
}

export const tool: Tool = { name: 'serve', run };
