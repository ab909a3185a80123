import { randomUuid } from '../../../common/base/random.ts';
import { printJson } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import { printFeatureDependencies, printVersionMapping } from '../versions/feature-commands.ts';
import { STORAGE_PARSER } from './options.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-storage',
  summary: "Prepare and inspect a node's log directories",
  supportsJsonOutput: true,
  parser: STORAGE_PARSER,
  helpExitCode: 0,
  examples: {
    'random-uuid': 'Generate a cluster ID',
    'format --standalone -t CLUSTER_ID -c server.properties': 'Format the log directories of a single node',
    'info -c server.properties': 'Describe the log directories',
  },
};

/** kafka-storage. It works on a node's directories and needs no broker. */
export const tool = argparseTool(SPEC, async (parsed, io) => {
  switch (parsed.subcommand) {
    case 'random-uuid': {
      const uuid = randomUuid(io.random);
      if (parsed.output === 'json') printJson(io, { uuid });
      else io.stdout.write(`${uuid}\n`);
      return 0;
    }
    case 'version-mapping':
      printVersionMapping(parsed.valueOf('release-version'), parsed.output, io);
      return 0;
    case 'feature-dependencies':
      printFeatureDependencies(parsed.valuesOf('feature'), parsed.output, io);
      return 0;
    case 'info': {
      const { printInfo } = await import('./info.ts');
      return printInfo(parsed, io);
    }
    default: {
      const { format } = await import('./format.ts');
      return format(parsed, io);
    }
  }
});
