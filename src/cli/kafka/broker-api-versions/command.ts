import { describeApiVersions } from '../../../client/admin/cluster/cluster.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { CommandContext } from '../../framework/context.ts';
import { JavaException } from '../../java/errors.ts';
import { printColoured, terminalTable } from '../../terminal/terminal.ts';
import { withAdmin } from '../admin/admin-session.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { apiVersionsOf, nodeText, nodeVersionsJson, nodeVersionsText } from '../versions/api-versions-text.ts';
import { BROKER_API_VERSIONS_OPTIONS } from './options.ts';

type ApiVersionsCommandLine = CommandLine<typeof BROKER_API_VERSIONS_OPTIONS>;

const SPEC: CommandLineSpec<typeof BROKER_API_VERSIONS_OPTIONS> = {
  name: 'kafka-broker-api-versions',
  summary: 'Show the API versions of brokers',
  supportsJsonOutput: true,
  options: BROKER_API_VERSIONS_OPTIONS,
  helpMessage: 'This tool helps to retrieve broker version information.',
  parserErrors: 'message and trace',
  connects: {},
  mapError: errorWithStackTrace,
  examples: {
    '--bootstrap-server localhost:9092': 'Show the API versions of each broker',
  },
};

/** The timeout of Kafka's tool; it is shorter than that of an admin client. */
const TIMEOUT_MS = 5000;

async function printVersions(line: ApiVersionsCommandLine, io: CommandContext): Promise<void> {
  const bootstrapServer = line.valueOf('bootstrap-server') ?? '';
  await withAdmin(io, { bootstrapServer }, async (admin) => {
    const nodes = await describeApiVersions(admin, { timeoutMs: TIMEOUT_MS }).catch((error: unknown) => {
      const addresses = bootstrapServer
        .split(',')
        .map((host, i) => `${host} (id: ${-1 - i} rack: null isFenced: false)`);
      const text = `Request METADATA failed on brokers [${addresses.join(', ')}]`;
      throw new JavaException('java.lang.RuntimeException', text, { cause: error });
    });
    if (line.output === 'json') return printJson(io, nodes.map(nodeVersionsJson));
    for (const { node, versions } of nodes) {
      if (io.terminal.stdout && !(versions instanceof Error)) {
        const rows = apiVersionsOf(versions).map((api) => [String(api.key), api.name, api.versions, api.usable]);
        const table = await terminalTable(['Key', 'Request', 'Versions', 'Usable'], rows, io.columns);
        printColoured(io, `${safeLine(nodeText(node))}\n${table}`);
      } else io.stdout.write(nodeVersionsText({ node, versions }));
    }
  });
}

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('bootstrap-server');
  await printVersions(line, io);
});
